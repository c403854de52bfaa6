using Npgsql.Replication;

namespace Moldau.Connect.Postgres;

/// <summary>Reads the snapshot, and then the stream. It has no thread of its own: the worker's polls do all the work.</summary>
/// <remarks>
/// The slot is confirmed only up to an offset that Kafka has stored. A slot that lies beyond the stored offset therefore proves that
/// changes are missing. A failure ends the instance, and the worker starts another from the stored offset.
/// </remarks>
internal sealed class PostgresTask : SourceTask
{
    // PostgreSQL does not shut down while its sender waits for a reader, so a task that is paused or held up by Kafka leaves the slot.
    private static readonly TimeSpan UnpolledMax = TimeSpan.FromSeconds(20);

    // Held by a poll, and while the stream is closed.
    private readonly SemaphoreSlim gate = new(1);
    private ISourceTaskContext context = null!;
    private Settings settings = null!;
    private RecordBatch batch = null!;
    private Catalog catalog = null!;
    private Chores chores = null!;
    private Database? database;
    private SnapshotReader? snapshot;
    private ChangeStream? stream;
    private ITimer? unpolled;
    private Task? tick;
    private Position position = null!;
    private Position? reported;
    private volatile Position? committed;
    private bool isHealthy;

    public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
    {
        (this.context, settings) = (context, new(config));
        batch = new(settings, context);
        try
        {
            database = await Database.OpenAsync(settings, context, cancellation);
            catalog = await Catalog.ReadAsync(database, settings, context.Logger, cancellation);
            await (settings.IsStreaming ? OpenSlotAsync(database, cancellation) : OpenWithoutSlotAsync(database, cancellation));
            foreach (ConfigProblem warning in await catalog.FindWarningsAsync(cancellation))
                context.Logger.Caution(warning.Key, warning.Message);
        }
        catch (Exception failure) when (Database.Translate(failure) is { } translated)
        {
            throw translated;
        }
        chores = new(database, settings, context);
        unpolled = context.Time.CreateTimer(state => _ = LeaveSlotAsync(), null, UnpolledMax, Timeout.InfiniteTimeSpan);
        isHealthy = true;
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
    {
        await gate.WaitAsync(cancellation);
        try
        {
            batch.Clear();
            await FillAsync(cancellation);
            return batch.Records;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            isHealthy = false;
            if (Database.Translate(failure) is { } translated)
                throw translated;
            throw;
        }
        finally
        {
            unpolled!.Change(UnpolledMax, Timeout.InfiniteTimeSpan);
            gate.Release();
        }
    }

    public override ValueTask CommitAsync(IReadOnlyList<SourcePosition> committed, CancellationToken cancellation)
    {
        if (committed is [.., { Offset: Position latest }])
            this.committed = latest;
        return default;
    }

    public override async ValueTask DisposeAsync()
    {
        if (unpolled is not null)
            await unpolled.DisposeAsync();
        await gate.WaitAsync();
        await CloseStreamAsync();
        if (snapshot is not null)
            await snapshot.DisposeAsync();
        if (isHealthy && settings is { DropsSlotOnStop: true, IsStreaming: true })
            await new Slot(database!, settings, context).DropOnStopAsync();
        if (database is not null)
            await database.DisposeAsync();
        gate.Release();
        await base.DisposeAsync();
    }

    private async Task OpenSlotAsync(Database database, CancellationToken cancellation)
    {
        await using LogicalReplicationConnection replication = await database.OpenReplicationAsync(cancellation);
        Slot slot = new(database, settings, context);
        // The slot comes first: an earlier instance stores an offset before it confirms it.
        await slot.InspectAsync(replication, cancellation);
        Position? stored = await ReadOffsetAsync(cancellation);
        if (stored is null && await slot.FindSharingAsync(cancellation) is { } sharing)
            context.Logger.Caution(sharing.Key, sharing.Message);
        string? gap = stored is null ? null : await slot.FindGapAsync(replication, stored, cancellation);
        Publication publication = new(database, settings);
        if (gap is not null)
            slot.AcceptOrRefuse(gap, stored!);
        else if (stored is not null)
            await publication.RequireAsync(cancellation);
        await publication.ApplyAsync(catalog, context.Logger, cancellation);
        string? exported = await slot.CreateIfUnusableAsync(replication, cancellation);

        committed = gap is null ? stored : null;
        position = committed is null ? slot.Position : committed with { Wal = committed.Wal is null ? null : slot.Position.Wal };
        if (settings.NeedsSnapshot(isFinished: stored is { Snapshot: null }, hasGap: gap is not null))
            await BeginSnapshotAsync(
                new(slot.Position.Wal, position.Start) { Snapshot = position.Snapshot, Row = position.Row },
                exported,
                cancellation
            );
        else
            position = position with { Snapshot = null };
    }

    private async Task OpenWithoutSlotAsync(Database database, CancellationToken cancellation)
    {
        position = await ReadOffsetAsync(cancellation)
            ?? new(null, await database.CurrentLsnAsync(cancellation)) { Snapshot = new("", null) };
        if (position.Snapshot is not null)
            await BeginSnapshotAsync(position, exported: null, cancellation);
    }

    private async Task<Position?> ReadOffsetAsync(CancellationToken cancellation) =>
        await context.ReadOffsetAsync(settings.Partition, cancellation) is { } offset ? Position.Parse(offset) : null;

    private async Task BeginSnapshotAsync(Position from, string? exported, CancellationToken cancellation)
    {
        snapshot = new(await Database.OpenAsync(settings, context, cancellation), settings, context, from);
        await snapshot.BeginAsync(exported, cancellation);
        position = snapshot.Position;
    }

    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        // The first offset is returned alone, so that it is stored even if the first record fails.
        bool isDue = reported is null;
        tick ??= Task.Delay(settings.Tick, context.Time, cancellation);
        if (!isDue)
            await ReadAsync(tick, cancellation);
        if (!isDue && tick.IsCompleted)
        {
            cancellation.ThrowIfCancellationRequested();
            (tick, isDue) = (null, true);
            position = stream?.PassQuietWal() ?? position;
            await ConfirmAsync();
            await chores.RunAsync(batch, position, cancellation);
        }
        if (batch.Records is [.., var last])
            (reported, isDue) = (last.SourceOffset as Position, true);
        if (isDue && !ReferenceEquals(position, reported))
            batch.Records.Add(SourceRecord.OffsetOnly(settings.Partition, reported = position));
    }

    private async ValueTask ReadAsync(Task until, CancellationToken cancellation)
    {
        if (snapshot is not null)
        {
            await snapshot.ReadAsync(batch, cancellation);
            position = snapshot.Position;
            if (position.Snapshot is null)
                await Interlocked.Exchange(ref snapshot, null).DisposeAsync();
        }
        else if (settings.IsStreaming)
        {
            stream ??= await ChangeStream.OpenAsync(database!, catalog, settings, context, position, cancellation);
            await stream.ReadAsync(batch, until, cancellation);
            position = stream.Position;
        }
        else
        {
            await until;
        }
    }

    private Task ConfirmAsync() =>
        settings.ConfirmsSlot && stream is not null && committed is { } stored ? stream.ConfirmAsync(stored.Start) : Task.CompletedTask;

    private async Task LeaveSlotAsync()
    {
        if (!await gate.WaitAsync(0))
            return;
        try
        {
            if (stream is not null)
                context.Logger.SlotLeft(settings.SlotName, UnpolledMax.TotalSeconds);
            await CloseStreamAsync();
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task CloseStreamAsync()
    {
        if (stream is null)
            return;
        await ConfirmAsync();
        await Interlocked.Exchange(ref stream, null).DisposeAsync();
    }
}
