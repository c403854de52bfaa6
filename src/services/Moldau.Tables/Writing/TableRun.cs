using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Runtime;
using Moldau.Schemas;
using Moldau.Tables.Definitions;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Replay;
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
    private readonly RowLayout layout;
    private readonly TableClaim claim;
    private readonly TableProgress progress;
    private readonly TopicGuard topic;
    private readonly TableWriter writer;
    private readonly ErrorTable errors;
    private readonly TopicReader reader;
    private readonly RecordRouter router;
    private readonly ColumnSteps columns;
    private DateTimeOffset? commitDue;

    private TableRun(RowLayout layout, TableClaim claim, TableProgress progress, TopicGuard topic, TableWriter writer, ErrorTable errors)
    {
        (context, this.layout, this.claim, this.progress) = (writer.Lake.Context, layout, claim, progress);
        (this.topic, this.writer, this.errors) = (topic, writer, errors);
        (reader, router) = (new TopicReader(context, writer.Committed), new RecordRouter(context, layout, writer, errors));
        columns = new ColumnSteps(router, writer, FlushAsync);
    }

    private TableDefinition Definition => layout.Definition;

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
        TopicGuard topic = await TopicGuard.OpenAsync(context, table, progress, cancellation);
        var claim = new TableClaim(
            table,
            (await context.Client.Admin.Cluster.DescribeAsync(cancellation: cancellation)).ClusterId,
            topic.Id
        );
        // First, so that a failure names the destination and not that of the errors, and that another cluster's table is not changed.
        TableMetadata? existing = await context.OpenCatalog(definition.Destination).LoadAsync(cancellation);
        if (existing is not null && Checkpoint.Of(existing) is var found && found.Topic == definition.Topic)
        {
            if (found.ClusterId is { } owner && owner != claim.ClusterId)
                claim = claim with { Replaced = await ReplacedLog.FindAsync(context.Topics, owner, topic.Id, cancellation) };
            claim.Check(found);
        }
        RowLayout layout = RowLayout.For(definition, existing);
        ErrorTable errors = await ErrorTable.OpenAsync(context, definition, topic.Id, cancellation);
        TableWriter writer = (await TableWriter.OpenAsync(context, layout, creates: true, cancellation))!;
        claim.Check(writer.Committed);
        await new TableRun(layout, claim, progress, topic, writer, errors).RunAsync(choresDue, cancellation);
    }

    private async Task RunAsync(Dictionary<string, DateTimeOffset> choresDue, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task chores = Task.CompletedTask;
        try
        {
            await StartAsync(cancellation);
            var upkeep = new TableUpkeep(Definition.Name, progress, writer.Lake, () => errors.Lake);
            chores = context.Scheduler.Start("table maintenance", () => upkeep.RunAsync(choresDue, ending.Token));
            await WorkAsync(cancellation);
        }
        finally
        {
            ending.Cancel();
            await chores;
            await reader.DisposeAsync();
        }
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        errors.Align(writer);
        await AdoptColumnsAsync(cancellation);
        progress.Show(writer.Committed, writer.Lake.Metadata);
        List<TableGap> gaps = await TombstoneCheck.FindAsync(
            context,
            await topic.DescribeAsync(cancellation),
            writer.Committed,
            cancellation
        );
        await CommitAsync(
            gaps,
            cancellation,
            isForced: writer.Committed.TopicId is not null && writer.Committed.ClusterId != claim.ClusterId
        );
        if (layout.IsUpsert)
            await ConvertDeletesAsync(cancellation);
        await new ColumnRewrite(writer).RepairAsync(cancellation);
        if (layout.IsDebezium && writer.Committed is { Rows: > 0, Events.HasEnvelopes: null })
            await FindSourceTablesAsync(cancellation);
        await CheckAsync(cancellation);
        context.Logger.TableOpened(Definition.Name, writer.Lake.Metadata.Location);
        progress.Succeed(isProven: false);
        if (claim.Table.RetryMs != 0 && claim.Table.RetryMs != writer.Committed.RetryMs)
            await RetryAsync(cancellation);
        if (layout.IsDebezium && writer.Committed.ErrorRows > 0)
            await NewReplay(cancellation).FindFailedKeysAsync(cancellation);
    }

    private async Task AdoptColumnsAsync(CancellationToken cancellation)
    {
        if (layout.IsLegacy && (router.Values.Json?.IsInferred == true || router.Keys.Json?.IsInferred == true))
            await LegacyText.RecordAsync(
                writer.Lake,
                router.Keys.Json?.IsInferred == true,
                router.Values.Json?.IsInferred == true,
                cancellation
            );
        try
        {
            IcebergType schema = writer.Lake.Metadata.Schema;
            await writer.EvolveAsync(router.Keys.Given(schema), router.Values.Given(schema), cancellation);
        }
        catch (SchemaDataException e)
        {
            throw new TableException(TableFailure.Table, $"the schema does not fit the table at {Definition.Destination}: {e.Message}");
        }
    }

    // Earlier versions have not recorded whether a topic has several database tables, which decides what a truncation does to their rows.
    private async Task FindSourceTablesAsync(CancellationToken cancellation)
    {
        TopicSample sample = await TopicSample.TakeAsync(context.Client, await topic.DescribeAsync(cancellation), cancellation);
        foreach (ConsumedRecord record in sample.Records.Where(static each => each.Value.HasValue))
        {
            string? table = (await columns.PeekAsync(record, cancellation))?.Order.Source?.Table;
            writer.Batch.Events = writer.Batch.Events.With(table);
        }
        if (writer.Batch.Events != writer.Committed.Events)
            await CommitAsync([], cancellation, isForced: true);
    }

    // If this is not possible, each merge reports why.
    private async Task ConvertDeletesAsync(CancellationToken cancellation)
    {
        FileInventory files = await FileInventory.TakeSmallAsync(writer.Lake, writer.Lake.Metadata, cancellation);
        if (files.EqualityDeletes.Count > 0)
            await new EqualityConversion(writer.Lake, files).TryRunAsync(cancellation);
    }

    private ErrorReplay NewReplay(CancellationToken cancellation) =>
        new(writer, errors, router, columns, () => CommitAsync([], cancellation, isForced: true));

    private async Task RetryAsync(CancellationToken cancellation)
    {
        (long remaining, Checkpoint before) = (await NewReplay(cancellation).RunAsync(cancellation), writer.Committed);
        // Includes the steps of a run that has failed since.
        long moved = Math.Max(0, errors.RetriedRows - before.RetriedRows);
        await writer.CommitAsync(
            before with
            {
                RetryMs = claim.Table.RetryMs,
                Rows = before.Rows + moved,
                ErrorRows = Math.Max(0, before.ErrorRows - moved),
                RetriedRows = before.RetriedRows + moved,
            },
            cancellation
        );
        context.Logger.Retried(Definition.Name, moved, remaining);
        progress.Show(writer.Committed, writer.Lake.Metadata);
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
            commitDue ??= context.Now + Definition.CommitInterval;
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
                commitDue ??= context.Now + Definition.CommitInterval;
                (next, Obstacle obstacle) = await context.ComputeAsync(() => router.Take(records, next, reader));
                if (obstacle != Obstacle.None)
                    await ClearAsync(obstacle, records.Skip(next), cancellation);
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

    private async Task ClearAsync(Obstacle obstacle, IEnumerable<ConsumedRecord> upcoming, CancellationToken cancellation)
    {
        int schemaId = writer.Batch.Table.SchemaId;
        await (
            obstacle switch
            {
                Obstacle.NoErrorTable => errors.CreateAsync(cancellation),
                Obstacle.ErrorsFull => CommitAsync([], cancellation),
                _ => columns.ClearAsync(obstacle, upcoming, cancellation),
            }
        );
        if (writer.Batch.Table.SchemaId != schemaId)
            progress.Show(writer.Committed, writer.Lake.Metadata);
    }

    // The deletes of a batch name committed rows, so an upsert table has one batch in each commit.
    private Task FlushAsync(bool commits, CancellationToken cancellation) =>
        commits || layout.IsUpsert || writer.PendingFiles >= PendingFilesMax
            ? CommitAsync([], cancellation)
            : writer.FlushAsync(cancellation);

    private async Task CommitAsync(List<TableGap> gaps, CancellationToken cancellation, bool isForced = false)
    {
        commitDue = null;
        if (reader.IsAt(writer.Committed) && gaps.Count == 0 && !writer.HasPending && !isForced)
            return;
        await topic.DescribeAsync(cancellation);
        (Checkpoint before, PendingCount pending) = (writer.Committed, router.Pending);
        await errors.CommitAsync(writer, cancellation);
        writer.Upserts?.Lag = progress.Status.Lag;
        await writer.CommitAsync(
            claim.Mark(reader.Mark(before with { Events = writer.Batch.Events })).With(gaps) with
            {
                Rows = before.Rows + pending.Rows,
                ErrorRows = before.ErrorRows + pending.Errors,
                RescuedRows = before.RescuedRows + pending.Rescued,
                RescuedFields = router.Rescued.AddTo(before.RescuedFields),
            },
            cancellation
        );
        router.Pending = default;
        router.Rescued.Clear();
        errors.Align(writer);
        progress.Show(writer.Committed, writer.Lake.Metadata);
        foreach (TableGap gap in gaps)
            context.Logger.GapFound(Definition.Name, gap);
        foreach (
            RescuedField field in writer.Committed.RescuedFields.ExceptBy(before.RescuedFields.Select(static f => f.Path), static f =>
                f.Path
            )
        )
            context.Logger.ValueRescued(Definition.Name, field.Path);
        if ((router.Values.Refusal ?? router.Keys.Refusal) is { } refusal)
            progress.Warn(
                "schemas",
                new TableException(TableFailure.Topic, refusal),
                Definition.CommitInterval + (context.Pacing.Check * 2)
            );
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
        {
            await FlushAsync(commits: false, cancellation);
            await writer.EvolveAsync(null, null, cancellation);
            progress.Show(writer.Committed, writer.Lake.Metadata);
        }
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
        await ConfirmAsync(metadata, cancellation);
        await topic.RenewAsync(writer.Committed, cancellation);
    }

    private async Task ConfirmAsync(TopicMetadata metadata, CancellationToken cancellation)
    {
        try
        {
            await reader.RefreshEndsAsync(metadata, cancellation);
            // A partition without a leader may have any number of records that the table lacks.
            if (metadata.Partitions.All(static partition => partition.LeaderId >= 0))
                progress.Confirm();
        }
        catch (KafkaException e)
        {
            context.Logger.ChoreFailed(Definition.Name, "measure its lag", e.Message);
        }
    }

    private void WarnOfPartitioning()
    {
        if (writer.Batch.Plan.Problem is { } problem && writer.Committed.Rows > 0)
            Warn("partitioning", TableFailure.Invalid, $"rows are written without partitions: {problem}");
    }

    private void Warn(string part, TableFailure cause, string message) =>
        progress.Warn(part, new TableException(cause, message), context.Pacing.Check * 2);
}
