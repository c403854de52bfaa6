using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Working;

/// <summary>
/// Owns one revision of a table: starts a <see cref="TableRun"/> again after each failure, and publishes the status. Every exception of a run
/// ends here, also that of a defect, so that one table cannot stop the others or the node.
/// </summary>
internal sealed class TableJob(WorkerContext context, StoredTable table, TableStatus? earlier, Producer producer)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(15),
        StorePatience = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource stopping = new();
    private readonly TableProgress progress = new(context, table.Definition, earlier);

    // Outlasts the runs, so that a table that fails every minute is still merged.
    private readonly Dictionary<string, DateTimeOffset> choresDue = [];
    private Task loops = Task.CompletedTask;

    public StoredTable Table => table;

    public TableStatus Status => progress.Status;

    public void Start() =>
        loops = Task.WhenAll(
            context.Scheduler.Start("table", () => WriteAsync(stopping.Token)),
            context.Scheduler.Start("table status", () => ReportAsync(stopping.Token))
        );

    public async Task StopAsync()
    {
        stopping.Cancel();
        await loops;
    }

    /// <summary>Removes the status and the group of a deleted table.</summary>
    public Task ForgetAsync(CancellationToken cancellation) => TryAsync("remove its status and its group", async () =>
        {
            await producer.ProduceAsync(TableTopics.StatusRecord(table, default), cancellation);
            (await context.Client.Admin.Groups.DeleteAsync(ReadGrant.GroupOf(table), cancellation)).ThrowIfFailed();
        });

    private async Task WriteAsync(CancellationToken cancellation)
    {
        int failures = 0;
        while (!table.Definition.IsPaused && !cancellation.IsCancellationRequested)
        {
            try
            {
                await TableRun.RunAsync(context, table, progress, choresDue, cancellation);
            }
            catch (SupersededException e)
            {
                context.Logger.Superseded(table.Name, e.Message);
                failures = 1;
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                failures = Status.State is TableState.Failing or TableState.Paused ? failures + 1 : 1;
                progress.Fail(e);
            }
            catch (Exception)
            {
                return;
            }
            await context.Scheduler.PauseAsync(context.Pacing.PauseAfter(failures), cancellation);
        }
    }

    private async Task ReportAsync(CancellationToken cancellation)
    {
        (int version, DateTimeOffset due) = (0, table.Definition.IsPaused ? default : context.Now + ReportInterval);
        while (await context.Scheduler.PauseAsync(context.Pacing.Poll, cancellation))
        {
            WatchStore();
            if (context.Retention.Problem is { } problem)
                progress.Warn("ledger", new TableException(TableFailure.Topic, problem), ReportInterval);
            if (progress.Version == version && context.Now < due)
                continue;
            // A run measures its own lag, unless it waits for a store.
            if (context.Now >= due && context.Now - progress.Measured > ReportInterval)
                await TryAsync("measure its lag", () => MeasureAsync(cancellation));
            (version, due) = (progress.Version, context.Now >= due ? context.Now + ReportInterval : due);
            ProducerRecord record = TableTopics.StatusRecord(table, new StoredStatus(table.Revision, Status).ToBytes());
            await TryAsync("publish its status", () => producer.ProduceAsync(record, cancellation));
        }
    }

    private void WatchStore()
    {
        if (context.Places.FindSilent(Status.Location ?? table.Definition.Destination, StorePatience) is not { } place)
            return;
        string message =
            $"a request to {place} has had no answer for over {StorePatience.TotalSeconds} s. Check the object store and the network to it";
        // Lasts until the repetition of a request that has timed out is overdue too.
        progress.Warn("store", new TableException(TableFailure.Store, message), StorePatience + ReportInterval);
    }

    private async Task MeasureAsync(CancellationToken cancellation)
    {
        if (await context.Topics.FindAsync(table.Definition.Topic, cancellation) is not { } topic)
            return;
        if (
            topic.Partitions.Any(static each => each.LeaderId < 0)
            || !await new ReadGrant(context.Client, table, topic.Id).IsGivenAsync(cancellation)
        )
            return;
        TopicPartition[] all = [.. topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))];
        IReadOnlyList<CommittedOffset> committed = await context.Client.Admin.Groups.OffsetsAsync(
            ReadGrant.GroupOf(table),
            all,
            cancellation
        );
        Dictionary<TopicPartition, long> ends = await context.Topics.ListOffsetsAsync(
            all,
            OffsetSpec.Latest,
            IsolationLevel.ReadCommitted,
            cancellation
        );
        progress.Measure(committed.Sum(static each => Math.Max(0, each.Offset)), ends.Values.Sum());
    }

    private async Task TryAsync(string task, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (KafkaException e)
        {
            context.Logger.ChoreFailed(table.Name, task, e.Message);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The job is stopping, which is no failure of the table.
        }
    }
}
