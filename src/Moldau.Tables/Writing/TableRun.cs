using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol.Transport;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Moves the records of a topic into a table, from the table's checkpoint on, until something fails. It keeps nothing that the next run needs.
/// </summary>
internal sealed class TableRun
{
    // Bounds the list of manifests that waits for a commit.
    private const int PendingFilesMax = 20_000;

    private readonly WorkerContext context;
    private readonly TableDefinition definition;
    private readonly TableProgress progress;
    private readonly TopicGuard topic;
    private readonly TableWriter writer;
    private readonly ErrorTable errors;
    private readonly TopicReader reader;
    private readonly RecordRouter router;
    private DateTimeOffset? commitDue;

    private TableRun(RowLayout layout, TableProgress progress, TopicGuard topic, TableWriter writer, ErrorTable errors)
    {
        (context, definition, this.progress, this.topic, this.writer, this.errors) = (
            writer.Lake.Context,
            layout.Definition,
            progress,
            topic,
            writer,
            errors
        );
        (reader, router) = (new TopicReader(context, writer.Committed), new RecordRouter(context, layout, writer, errors));
    }

    /// <summary>Runs until it is cancelled or fails, and throws in both cases.</summary>
    public static async Task RunAsync(
        WorkerContext context,
        StoredTable table,
        TableProgress progress,
        Dictionary<string, DateTimeOffset> choresDue,
        CancellationToken cancellation
    )
    {
        TableDefinition definition = await context.ComputeAsync(() => DefinitionCheck.Normalize(table.Definition));
        if (
            context.Options.Registry is null
            && ColumnFormat.Registry is var registry
            && (definition.KeyFormat == registry || definition.ValueFormat == registry)
        )
            throw new TableException(
                TableFailure.Registry,
                "the table needs a schema registry, and the worker has none: give it the address of one"
            );
        TopicGuard topic = await TopicGuard.OpenAsync(context, table, cancellation);
        var layout = new RowLayout(definition);
        // So that a failure names the destination, and not that of the errors.
        await context.OpenCatalog(definition.Destination).LoadAsync(cancellation);
        ErrorTable errors = await ErrorTable.OpenAsync(context, definition, topic.Id, cancellation);
        TableWriter writer = (await TableWriter.OpenAsync(context, layout, creates: true, cancellation))!;
        var run = new TableRun(layout, progress, topic, writer, errors);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var upkeep = new TableUpkeep(definition.Name, progress, writer.Lake, writer.Batch.Keys?.Children[0].Field, () => errors.Lake);
        Task chores = context.Scheduler.Start("table upkeep", () => upkeep.RunAsync(choresDue, ending.Token));
        try
        {
            await run.StartAsync(cancellation);
            await run.WorkAsync(cancellation);
        }
        finally
        {
            ending.Cancel();
            await chores;
            await run.reader.DisposeAsync();
        }
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            await writer.EvolveAsync(router.Keys.Given, router.Values.Given, cancellation);
        }
        catch (SchemaDataException e)
        {
            throw new TableException(TableFailure.Table, $"the schema does not fit the table at {definition.Destination}: {e.Message}");
        }
        errors.Align(writer);
        progress.Show(writer.Committed, writer.Lake.Metadata);
        await CommitAsync(
            await TombstoneCheck.FindAsync(context, await topic.DescribeAsync(cancellation), writer.Committed, cancellation),
            cancellation
        );
        await CheckAsync(cancellation);
        context.Logger.TableOpened(definition.Name, writer.Lake.Metadata.Location);
        progress.Succeed(isProven: false);
    }

    private async Task WorkAsync(CancellationToken cancellation)
    {
        (DateTimeOffset checkDue, DateTimeOffset measureDue) = (context.Now + context.Pacing.Check, context.Now);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            if (context.Now >= commitDue)
            {
                reader.CatchUp();
                await CommitAsync([], cancellation);
                progress.Succeed(isProven: true);
                measureDue = context.Now;
            }
            if (context.Now >= measureDue)
            {
                Measure();
                measureDue = context.Now + context.Pacing.Poll;
            }
            if (!await ReadAsync(cancellation) || context.Now >= checkDue)
            {
                await CheckAsync(cancellation);
                checkDue = context.Now + context.Pacing.Check;
            }
        }
    }

    private void Measure()
    {
        (long committed, long end) = (
            Math.Max(reader.StartSum, writer.Committed.Offsets.Sum(static offset => Math.Max(0, offset))),
            reader.CatchUp()
        );
        progress.Measure(committed, end);
        if (!reader.IsAt(writer.Committed))
            commitDue ??= context.Now + definition.CommitInterval;
        else if (end == committed)
            progress.Succeed(isProven: true);
    }

    // Returns false if a partition must be assigned again.
    private async Task<bool> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            long waitTicks = Math.Clamp(
                (commitDue - context.Now)?.Ticks ?? long.MaxValue,
                TimeSpan.TicksPerMillisecond,
                context.Pacing.Poll.Ticks
            );
            if (await reader.PollAsync(TimeSpan.FromTicks(waitTicks), cancellation) is not { } records)
                return false;
            for (int next = 0; next < records.Count; )
            {
                commitDue ??= context.Now + definition.CommitInterval;
                (next, Obstacle obstacle) = await context.ComputeAsync(() => router.Take(records, next, reader));
                if (obstacle != Obstacle.None)
                    await ClearAsync(obstacle, records[next], cancellation);
            }
            return true;
        }
        catch (KafkaException)
        {
            // The records before one that has to wait, for its schema perhaps, need not wait too.
            await CommitAsync([], cancellation);
            throw;
        }
    }

    private Task ClearAsync(Obstacle obstacle, ConsumedRecord record, CancellationToken cancellation) =>
        obstacle switch
        {
            Obstacle.KeySchema => router.Keys.LoadAsync(record, key => EvolveAsync(key, null, cancellation), cancellation),
            Obstacle.ValueSchema => router.Values.LoadAsync(record, value => EvolveAsync(null, value, cancellation), cancellation),
            Obstacle.NoErrorTable => errors.CreateAsync(cancellation),
            Obstacle.RowsFull => FlushAsync(cancellation),
            _ => CommitAsync([], cancellation),
        };

    private async Task EvolveAsync(RecordDecoder? key, RecordDecoder? value, CancellationToken cancellation)
    {
        await FlushAsync(cancellation);
        await writer.EvolveAsync(key, value, cancellation);
        progress.Show(writer.Committed, writer.Lake.Metadata);
    }

    // Deletes do not apply to rows of their own commit, so a latest-row table has one batch in each.
    private async Task FlushAsync(CancellationToken cancellation)
    {
        if (writer.Batch.Keys is not null || writer.PendingFiles >= PendingFilesMax)
            await CommitAsync([], cancellation);
        await writer.FlushAsync(cancellation);
    }

    private async Task CommitAsync(List<TableGap> gaps, CancellationToken cancellation)
    {
        commitDue = null;
        if (reader.IsAt(writer.Committed) && gaps.Count == 0)
            return;
        await topic.DescribeAsync(cancellation);
        (Checkpoint before, (long rows, long errorRows)) = (writer.Committed, router.Pending);
        await errors.CommitAsync(writer, cancellation);
        await writer.CommitAsync(
            reader.Mark(before).With(gaps) with
            {
                Rows = before.Rows + rows,
                ErrorRows = before.ErrorRows + errorRows,
            },
            cancellation
        );
        router.Pending = default;
        errors.Align(writer);
        progress.Show(writer.Committed, writer.Lake.Metadata);
        foreach (TableGap gap in gaps)
            context.Logger.GapFound(definition.Name, gap);
        foreach (string field in router.Keys.TakeUnknownFields().Concat(router.Values.TakeUnknownFields()))
            context.Logger.FieldUnknown(definition.Name, field);
        router.Keys.ForgetProblems();
        router.Values.ForgetProblems();
        WarnOfPartitioning();
        await topic.RenewAsync(writer.Committed, cancellation);
    }

    // Follows what others have done to the topic and the table.
    private async Task CheckAsync(CancellationToken cancellation)
    {
        TopicMetadata metadata = await topic.DescribeAsync(cancellation);
        await writer.RefreshAsync(cancellation);
        if (writer.Lake.Metadata.SchemaId != writer.Batch.Table.SchemaId)
            await EvolveAsync(null, null, cancellation);
        if (reader.Lacks(metadata))
        {
            if (router.Pending != default)
                await CommitAsync([], cancellation);
            if (await reader.AssignAsync(metadata, cancellation) is { Count: > 0 } gaps)
                await CommitAsync(gaps, cancellation);
        }
        if (metadata.Partitions.FirstOrDefault(static partition => partition.LeaderId < 0) is { } offline)
            Warn(
                "leaders",
                TableFailure.Topic,
                $"partition {offline.Number} of '{metadata.Name}' has no leader; its rows follow when it has one"
            );
        WarnOfPartitioning();
        await topic.RenewAsync(writer.Committed, cancellation);
    }

    private void WarnOfPartitioning()
    {
        if (writer.Batch.Plan.Problem is { } problem && writer.Committed.Rows > 0)
            Warn("partitioning", TableFailure.Invalid, $"rows are written without partitions: {problem}");
    }

    private void Warn(string part, TableFailure cause, string message) =>
        progress.Warn(part, new TableException(cause, message), context.Pacing.Check * 2);
}
