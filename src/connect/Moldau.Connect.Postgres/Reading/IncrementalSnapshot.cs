using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Reads tables in chunks while the stream goes on, and finds the place of each chunk in the stream. Not thread-safe.</summary>
/// <remarks>
/// <para>
/// The watermarks of a chunk are those of its transaction's snapshot, so nothing is written to the database. A chunk is sent when the
/// stream has passed the end of the WAL at that snapshot, or just before the first change of its table that it does not show, whichever
/// comes first. Every later change therefore follows the chunk, and no row has to be compared or dropped.
/// </para>
/// <para>
/// A change of the table that arrives while the chunk is being read waits for it. If that takes too long, the change goes on and the chunk
/// is read again.
/// </para>
/// </remarks>
internal sealed class IncrementalSnapshot(TaskParts parts) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PatienceMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WatermarkPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan WaitPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(10);

    private readonly ChunkReader reader = new(parts.Settings, parts.Context, parts.Rules);
    private readonly TableStates states = parts.Watch.States;
    private readonly CancellationTokenSource closing = new();
    private readonly Dictionary<string, DateTimeOffset> deferred = [];
    private Attempt? attempt;
    private ChunkPlan? plan;
    private TimeSpan patience = FirstPatience;
    private int rowsMax = parts.Settings.Snapshot.ChunkRows;

    /// <summary>Gets the LSN for which a chunk waits, or null.</summary>
    public long? Watermark => attempt?.Rows?.Visibility.Lsn;

    private TimeProvider Time => parts.Context.Time;

    /// <summary>Returns whether a chunk may have to be sent before a change, which <see cref="GoFirstAsync"/> decides.</summary>
    public bool MayPrecede(string table, uint xid) =>
        attempt is { IsOvertaken: false } open && open.Order.Table.FullName == table && open.Rows?.Visibility.Horizon.Sees(xid) != true;

    /// <summary>Sends the chunk now if it does not show a transaction, of which a change is about to be sent.</summary>
    public async Task GoFirstAsync(uint xid, Position position, CancellationToken cancellation)
    {
        Attempt open = attempt!;
        try
        {
            await open.Reading.WaitAsync(patience, Time, cancellation);
        }
        catch (TimeoutException) when (!open.Reading.IsFaulted)
        {
            open.IsOvertaken = true;
            patience = patience * 2 < PatienceMax ? patience * 2 : PatienceMax;
            return;
        }
        if (open.Rows is { } rows && !rows.Visibility.Horizon.Sees(xid))
            Finish(open, rows, position);
    }

    /// <summary>Sends a chunk that is due, and begins to read the next one.</summary>
    /// <param name="reachedLsn">How far the stream has come, or 0 within a transaction.</param>
    /// <returns>A task that completes when this method has more to do, or null if it has nothing to do before the next tick.</returns>
    public async ValueTask<Task?> AdvanceAsync(long reachedLsn, Position position, CancellationToken cancellation)
    {
        if (attempt is { Reading.IsCompleted: true } done)
            await SettleAsync(done, reachedLsn, position, cancellation);
        if (attempt is null && states.State is { Reads.IsEmpty: false, IsPaused: false })
            attempt = Begin();
        if (attempt is null)
        {
            if (states.State.Reads.IsEmpty)
                await reader.DisposeAsync();
            return null;
        }
        // Npgsql has no event for the keepalives that tell how far a quiet stream has come.
        return attempt.Reading.IsCompleted ? Task.Delay(WatermarkPause, Time, cancellation) : attempt.Reading;
    }

    public async ValueTask DisposeAsync()
    {
        closing.Cancel();
        // The outcome is the cancellation, or a failure that no longer matters.
        if (attempt is not null)
            _ = (await Task.WhenAny(attempt.Reading)).Exception;
        await reader.DisposeAsync();
        closing.Dispose();
    }

    private Attempt? Begin()
    {
        DateTimeOffset now = Time.GetUtcNow();
        foreach (ReadRequest request in states.State.Reads)
        {
            TableRecord? record = states.Find(request.Table);
            if (
                record?.Stores is null
                || deferred.GetValueOrDefault(request.Table) > now
                || parts.Watch.Survey.FindCaptured(request.Table) is not { } table
            )
                continue;
            deferred.Remove(request.Table);
            long[]? stores = request.IsAsked ? null : record.UnreadStores;
            bool fits = plan is not null && Target.Of(table).IsSameAs(plan.Layout.Target);
            ChunkOrder order = new(request, parts.Watch.Survey, table, stores, fits ? plan : null, rowsMax, parts.Commits.ToArray());
            return new(order, reader.ReadAsync(order, closing.Token));
        }
        return null;
    }

    private async Task SettleAsync(Attempt done, long reachedLsn, Position position, CancellationToken cancellation)
    {
        ChunkOrder order = done.Order;
        switch (await done.Reading)
        {
            case ChunkRows rows:
                if (done.IsOvertaken || rows.Visibility.Lsn <= reachedLsn)
                    Finish(done, rows, position);
                return;
            case ChunkNeedsPlan needed:
                plan = new(needed.Selection, parts.LayoutOf(order.Table, needed.Selection));
                break;
            case ChunkWaits wait:
                Defer(order.Table, new(wait.Cause, IsFailure: false), WaitPause);
                if (wait.IsSurveyOld)
                    await parts.Watch.RefreshAsync(cancellation);
                break;
            case ChunkFailed { BlamesRequest: true } failure:
                states.Cancel(read => ReferenceEquals(read, order.Request));
                parts.Notes.Set(order.Table.FullName, new($"The last snapshot was given up. {failure.Cause}", IsFailure: false));
                parts.Context.Logger.SnapshotGivenUp(order.Table.FullName, failure.Cause);
                break;
            case ChunkFailed failure:
                Defer(order.Table, new(failure.Cause, IsFailure: true), FailurePause);
                break;
        }
        attempt = null;
    }

    private void Defer(Table table, ReadNote note, TimeSpan pause)
    {
        parts.Notes.Set(table.FullName, note);
        deferred[table.FullName] = Time.GetUtcNow() + pause;
    }

    // A chunk is dropped if the stream has sent a change that it may not show, or if its snapshot was stopped or has begun again.
    private void Finish(Attempt done, ChunkRows chunk, Position position)
    {
        attempt = null;
        parts.Commits.Forget(chunk.Visibility);
        ReadRequest request = done.Order.Request;
        if (done.IsOvertaken || !states.IsCurrent(request) || states.State.IsPaused)
            return;
        if (request.Progress is null)
        {
            parts.Context.Logger.ReadingTable(request.Table, "in chunks");
            if (request.Condition is null && done.Order.Stores is null)
                states.ClearDamage(request.Table);
        }
        if (chunk.Rows.Count > 0)
            states.NoteRecords(request.Table);
        AddRows(done.Order.Plan!, chunk.Rows, position);
        parts.Notes.Set(request.Table, null);
        states.Advance(request, chunk.Progress);
        parts.Batch.Records.Add(SourceRecord.OffsetOnly(parts.Settings.Partition, position with { Tables = states.Stored }));
        patience = FirstPatience;
        rowsMax = chunk.IsCut ? chunk.Rows.Count : (int)Math.Min(2L * rowsMax, parts.Settings.Snapshot.ChunkRows);
        if (chunk.Progress is null)
            parts.Context.Logger.TableRead(request.Table);
    }

    private void AddRows(ChunkPlan used, List<string?[]> rows, Position position)
    {
        RecordBatch batch = parts.Batch;
        TableLayout layout = used.Layout;
        Struct source = batch.IncrementalSource(layout, position.Start);
        object?[] cells = new object?[layout.Columns.Count];
        foreach (string?[] row in rows)
        {
            for (int cell = 0; cell < cells.Length; cell++)
            {
                cells[cell] = row[cell] is { } text ? layout.Parse(cell, Encoding.UTF8.GetBytes(text)) : null;
                batch.Bytes += row[cell]?.Length ?? 0;
            }
            layout = layout.Admitting(cells);
            batch.Records.Add(batch.Change(layout, null, layout.Key(cells), batch.Envelope(layout, "r", null, layout.Row(cells), source)));
        }
    }

    private sealed class Attempt(ChunkOrder order, Task<ChunkOutcome> reading)
    {
        public ChunkOrder Order => order;

        public Task<ChunkOutcome> Reading => reading;

        public ChunkRows? Rows => reading.IsCompletedSuccessfully ? reading.Result as ChunkRows : null;

        /// <summary>Gets or sets whether a change of the table was sent without waiting for the chunk.</summary>
        public bool IsOvertaken { get; set; }
    }
}
