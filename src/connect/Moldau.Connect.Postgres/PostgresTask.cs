namespace Moldau.Connect.Postgres;

/// <summary>Reads the snapshot, and then the stream with the chunks of incremental snapshots. The worker's polls drive all the work.</summary>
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
    private Database? database;
    private TaskParts parts = null!;
    private Chores chores = null!;
    private SignalConsumer? signals;
    private SnapshotReader? snapshot;
    private CatchUp? catchUp;
    private ChangeStream? stream;
    private ITimer? unpolled;
    private Task? tick;
    private Position position = null!;
    private Position? reported;
    private volatile Position? committed;
    private bool isHealthy;

    private Settings Settings => parts.Settings;

    private TableStates States => parts.Watch.States;

    private bool IsSnapshotRunning => snapshot is not null || States.State.IsSnapshotPending;

    public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
    {
        Settings settings = new(config);
        try
        {
            database = await Database.OpenAsync(settings.Connection, context, cancellation);
            (parts, position, committed, snapshot) = settings.IsStreaming
                ? await TaskStart.WithSlotAsync(settings, context, database, cancellation)
                : await TaskStart.WithoutSlotAsync(settings, context, database, cancellation);
        }
        catch (Exception failure) when (Database.Translate(failure) is { } translated)
        {
            throw translated;
        }
        chores = new(parts);
        if (settings is { IsStreaming: true, Signals.Topic: { } topic })
            signals = new(topic, parts);
        ReportTables();
        unpolled = context.Time.CreateTimer(state => _ = LeaveSlotAsync(), null, UnpolledMax, Timeout.InfiniteTimeSpan);
        isHealthy = true;
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
    {
        await gate.WaitAsync(cancellation);
        try
        {
            parts.Batch.Clear();
            await FillAsync(cancellation);
            return parts.Batch.Records;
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

    public override async ValueTask RequestSnapshotAsync(SnapshotRequest request, CancellationToken cancellation)
    {
        if (!Settings.IsStreaming)
            throw new ConfigException("snapshot.mode", "with initial_only there is no stream, which an incremental snapshot needs");
        await gate.WaitAsync(cancellation);
        try
        {
            await parts.Signals.RequestAsync(request, cancellation);
            ReportTables();
        }
        catch (Exception failure) when (Database.Translate(failure) is { } translated)
        {
            throw translated;
        }
        finally
        {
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
        foreach (IAsyncDisposable? part in (IAsyncDisposable?[])[snapshot, signals, parts?.Chunks])
            await (part?.DisposeAsync() ?? default);
        if (isHealthy && parts?.Settings is { Slot.IsDroppedOnStop: true, IsStreaming: true } settings)
            await new Slot(database!, settings, parts.Context).DropOnStopAsync();
        if (database is not null)
            await database.DisposeAsync();
        gate.Release();
        await base.DisposeAsync();
    }

    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        List<SourceRecord> records = parts.Batch.Records;
        tick ??= Task.Delay(Settings.Tick, parts.Context.Time, cancellation);
        // The first offset is returned alone, so that it is stored even if the first record fails.
        if (reported is not null)
            await ReadAsync(tick, cancellation);
        bool isTick = reported is not null && tick.IsCompleted;
        if (isTick)
            await TickAsync(cancellation);
        if (stream is not null)
            await stream.CheckTimelineAsync(cancellation);

        if (!isTick && records.Count == 0 && reported?.Tables == States.Stored)
            return;
        Position? last = records.Count == 0 ? reported : records[^1].SourceOffset as Position;
        reported = position.Tables == States.Stored ? position : position with { Tables = States.Stored };
        if (reported != last)
            records.Add(SourceRecord.OffsetOnly(Settings.Partition, reported));
    }

    private async Task TickAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        tick = null;
        catchUp?.Tick();
        position = stream?.PassQuietWal() ?? position;
        await ConfirmAsync();
        if (Settings.IsStreaming)
            await chores.RunAsync(position, Math.Max(position.Start, stream?.ReachedLsn ?? 0), cancellation);
        if (signals is not null)
            await signals.RunAsync(cancellation);
        ReportTables();
    }

    private void ReportTables()
    {
        if (!IsSnapshotRunning)
            parts.Watch.QueueRepairs();
        parts.Report.Publish(IsSnapshotRunning);
    }

    private async ValueTask ReadAsync(Task until, CancellationToken cancellation)
    {
        if (snapshot is not null)
        {
            await ReadSnapshotAsync(snapshot, cancellation);
            return;
        }
        if (!Settings.IsStreaming)
        {
            await until;
            return;
        }
        stream ??= await ChangeStream.OpenAsync(parts, position, cancellation);
        if (States.State.IsSnapshotPending)
        {
            await CatchUpAsync(stream, until, cancellation);
            return;
        }
        Task? chunk = await parts.Chunks.AdvanceAsync(stream.ReachedLsn, stream.Position, cancellation);
        await stream.ReadAsync(chunk is null ? until : Task.WhenAny(until, chunk), parts.Chunks.Watermark, cancellation);
        position = stream.Position;
    }

    private async ValueTask ReadSnapshotAsync(SnapshotReader reader, CancellationToken cancellation)
    {
        await reader.ReadAsync(cancellation);
        position = reader.Position;
        if (position.Snapshot is not null)
            return;
        snapshot = null;
        await reader.DisposeAsync();
        ReportTables();
    }

    private async Task CatchUpAsync(ChangeStream open, Task until, CancellationToken cancellation)
    {
        catchUp ??= await CatchUp.BeginAsync(parts, cancellation);
        await open.ReadAsync(until, catchUp.Watermark, cancellation);
        position = open.Position;
        if (position.Operation is not null || !await catchUp.IsOverAsync(open.ReachedLsn, cancellation))
            return;
        await open.CheckTimelineAsync(cancellation);
        Position origin = position with { Wal = open.Wal };
        catchUp = null;
        await CloseStreamAsync();
        await new Slot(parts.Database, Settings, parts.Context).AwaitReleaseAsync(cancellation);
        await parts.Watch.RefreshAsync(cancellation);
        snapshot = await SnapshotReader.BeginAsync(parts, origin, exported: null, cancellation);
        position = snapshot.Position;
    }

    private Task ConfirmAsync() =>
        stream is not null && Settings.Slot.IsConfirmed && committed is { } stored ? stream.ConfirmAsync(stored.Start) : Task.CompletedTask;

    private async Task LeaveSlotAsync()
    {
        if (!await gate.WaitAsync(0))
            return;
        try
        {
            if (stream is not null)
                parts.Context.Logger.SlotLeft(Settings.Slot.Name, UnpolledMax.TotalSeconds);
            await CloseStreamAsync();
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task CloseStreamAsync()
    {
        if (stream is not { } open)
            return;
        await ConfirmAsync();
        stream = null;
        await open.DisposeAsync();
    }
}
