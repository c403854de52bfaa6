using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.ObjectStores;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;

namespace Moldau.Tables.Working;

/// <summary>Collects the status of a table across its runs. Thread-safe.</summary>
internal sealed class TableProgress(WorkerContext context, TableDefinition definition, TableStatus? earlier)
{
    /// <summary>The time without a check of the topic, or without a report, after which a running table is stalled.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(60);

    private const int MarksMax = 1024;

    private readonly Lock gate = new();

    // When the sum of the end offsets first had a value. The oldest one beyond the table's offsets gives the lag in time, whatever
    // timestamps the records have.
    private readonly List<(DateTimeOffset Time, long End)> marks = [];
    private readonly Dictionary<string, (TableProblem Problem, DateTimeOffset Until)> warnings = [];
    private TableStatus status = (earlier ?? new TableStatus()) with
    {
        State = definition.IsPaused ? TableState.Paused : TableState.Pending,
        Owner = context.Options.Name,
        Problem = null,
        OwnerUnchecked = null,
    };

    private DateTimeOffset confirmed;
    private DateTimeOffset? inherited = earlier is { LagRecords: > 0 } ? earlier.Reported - earlier.Lag : null;

    /// <summary>Gets a number that rises with each change that is published at once.</summary>
    public int Version { get; private set; }

    /// <summary>Gets when the worker began with this revision of the table.</summary>
    public DateTimeOffset Began { get; } = context.Now;

    /// <summary>Gets when the lag was last measured.</summary>
    public DateTimeOffset Measured { get; private set; }

    public TableStatus Status
    {
        get
        {
            lock (gate)
            {
                DateTimeOffset now = context.Now;
                bool isStalled = status.State == TableState.Running && now - confirmed > StallTime;
                TableProblem? stall = isStalled
                    ? new(
                        TableFailure.Topic,
                        "the worker is busy with one step or waits for the cluster, and has not looked at the topic: the lag may be higher",
                        confirmed
                    )
                    : null;
                return status with
                {
                    State = isStalled ? TableState.Stalled : status.State,
                    Reported = now,
                    Lag = marks.Count > 0 && now > marks[0].Time ? now - marks[0].Time : TimeSpan.Zero,
                    Problem = status.Problem ?? warnings.Values.FirstOrDefault(warning => warning.Until > now).Problem ?? stall,
                };
            }
        }
    }

    /// <summary>Returns the cause of a failure.</summary>
    public static TableFailure CauseOf(Exception failure) =>
        failure switch
        {
            TableException table => table.Failure,
            SchemaRegistryException => TableFailure.Registry,
            KafkaException => TableFailure.Topic,
            ObjectStoreException => TableFailure.Store,
            InvalidDataException or UnmergeableException => TableFailure.Table,
            _ => TableFailure.Internal,
        };

    /// <summary>Records what the table has, when it is opened and after each commit.</summary>
    public void Show(Checkpoint checkpoint, TableMetadata metadata)
    {
        lock (gate)
        {
            status = status with
            {
                Location = metadata.Location,
                Rows = checkpoint.Rows,
                ErrorRows = checkpoint.ErrorRows,
                RescuedRows = checkpoint.RescuedRows,
                RescuedFields = checkpoint.RescuedFields,
                RetriedRows = checkpoint.RetriedRows,
                LastRetry = checkpoint.RetryMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(checkpoint.RetryMs),
                LastCommit = checkpoint.Time,
                Gaps = checkpoint.Gaps,
                GapCount = checkpoint.GapCount,
                Columns = TableColumn.AllOf(metadata.Schema),
            };
            Version++;
        }
    }

    /// <summary>Records the result of a check of the owner.</summary>
    public void Show(OwnerVerdict verdict)
    {
        lock (gate)
        {
            string? holder = verdict.HasAcl ? definition.Owner : status.AclHolder;
            string? denied = verdict.IsLost ? definition.Owner : null;
            string? doubt = verdict.IsLost ? null : verdict.Unchecked;
            if ((holder, denied, doubt) == (status.AclHolder, status.DeniedOwner, status.OwnerUnchecked))
                return;
            if (doubt is not null)
                context.Logger.OwnerUnchecked(definition.Name, doubt);
            status = status with { AclHolder = holder, DeniedOwner = denied, OwnerUnchecked = doubt };
            Version++;
        }
    }

    /// <summary>Records that the table works. A failing one has to commit or catch up for that, so that its state does not flap.</summary>
    public void Succeed(bool isProven)
    {
        lock (gate)
        {
            if (status.State == TableState.Running || (status.State == TableState.Failing && !isProven))
                return;
            (status, confirmed) = (status with { State = TableState.Running, Problem = null }, context.Now);
            Version++;
        }
    }

    /// <summary>Records that the run has asked the leaders of the topic for their end offsets.</summary>
    public void Confirm()
    {
        lock (gate)
        {
            Version += context.Now - confirmed > StallTime ? 1 : 0;
            confirmed = context.Now;
        }
    }

    /// <summary>Records the sums of the table's offsets and of the topic's end offsets.</summary>
    public void Measure(long committed, long end)
    {
        lock (gate)
        {
            marks.RemoveAll(mark => mark.End <= committed || end <= committed);
            if (end > committed && (marks.Count == 0 || marks[^1].End < end))
                marks.Add((inherited ?? context.Now, end));
            if (marks.Count > MarksMax)
            {
                // Joins neighbours, which keeps the earlier time of each pair.
                (DateTimeOffset, long)[] joined = [.. marks.Chunk(2).Select(static pair => (pair[0].Time, pair[^1].End))];
                marks.Clear();
                marks.AddRange(joined);
            }
            (inherited, Measured) = (null, context.Now);
            long lag = Math.Max(0, end - committed);
            Version += (lag == 0) != (status.LagRecords == 0) ? 1 : 0;
            status = status with { LagRecords = lag };
        }
    }

    /// <summary>Records why a run has ended.</summary>
    public void Fail(Exception failure)
    {
        lock (gate)
        {
            TableProblem problem = Describe(failure, status.Problem);
            Version += problem == status.Problem ? 0 : 1;
            status = status with
            {
                State = problem.Cause == TableFailure.Access ? TableState.Paused : TableState.Failing,
                Problem = problem,
            };
        }
    }

    /// <summary>Records what hinders a part of the work, for a time.</summary>
    public void Warn(string part, Exception failure, TimeSpan time)
    {
        lock (gate)
        {
            TableProblem? before = warnings.TryGetValue(part, out var known) && known.Until > context.Now ? known.Problem : null;
            warnings[part] = (Describe(failure, before), context.Now + time);
            Version += before is null ? 1 : 0;
        }
    }

    private TableProblem Describe(Exception failure, TableProblem? before)
    {
        TableFailure cause = CauseOf(failure);
        string message = cause switch
        {
            TableFailure.Internal => $"the worker has a defect ({failure.GetType().Name}); see its log",
            _ when failure is InvalidDataException => $"a file of {definition.Destination} cannot be read: {failure.Message}",
            _ => (failure as UnmergeableException)?.Advice ?? failure.Message,
        };
        if (message != before?.Message)
            context.Logger.TableHindered(cause == TableFailure.Internal ? failure : null, definition.Name, message);
        return new TableProblem(cause, message, before?.Cause == cause ? before.Since : context.Now);
    }
}
