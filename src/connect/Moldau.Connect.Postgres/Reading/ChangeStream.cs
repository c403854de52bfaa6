using Npgsql.Replication;

namespace Moldau.Connect.Postgres;

/// <summary>Turns what a replication slot sends into the records of a poll, and keeps the position.</summary>
/// <remarks>At most one message is being received between polls, and none is decoded then.</remarks>
internal sealed class ChangeStream : IAsyncDisposable
{
    private readonly SlotReceiver receiver;
    private readonly RecordBatch batch;
    private readonly ChangeDecoder decoder;
    private long announced;

    // A second connection to a standby, whose timeline can change while the stream goes on.
    private LogicalReplicationConnection? witness;

    private ChangeStream(LogicalReplicationConnection connection, TaskParts parts, WalIdentity wal, long walEnd, Position from)
    {
        receiver = new(connection, parts.Settings, from.Start);
        batch = parts.Batch;
        Wal = wal;
        decoder = new(parts, wal, from, walEnd);
    }

    public Position Position => decoder.Position;

    public WalIdentity Wal { get; }

    /// <summary>Gets an LSN before which all transactions have been decoded, or 0 within a transaction.</summary>
    /// <remarks>It may be that of a message which has not been decoded yet, so it orders snapshots but is never stored.</remarks>
    public long ReachedLsn => decoder.IsBetweenTransactions ? Math.Max(Position.Start, receiver.ReceivedLsn) : 0;

    public static async Task<ChangeStream> OpenAsync(TaskParts parts, Position from, CancellationToken cancellation)
    {
        Database database = parts.Database;
        LogicalReplicationConnection connection = await SlotReceiver.ConnectAsync(database, cancellation);
        try
        {
            // Before the timeline is read, so that a promotion in between is not missed.
            bool isStandby = await database.IsStandbyAsync(cancellation);
            // A snapshot or a pause may have taken long. Whether a gap is real follows from the stored offset, which a new task reads.
            Slot slot = new(database, parts.Settings, parts.Context);
            await slot.InspectAsync(connection, cancellation);
            if (await slot.FindGapAsync(connection, from, cancellation) is { } gap)
                throw new RetriableException($"The stream cannot continue: {gap}.");
            parts.Context.Logger.Streaming(parts.Settings.Slot.Name, Database.LsnText(from.Start));
            LogicalReplicationConnection? witness = isStandby ? await database.OpenReplicationAsync(cancellation) : null;
            // A standby may still be replaying what the connector has read before.
            long walEnd = isStandby ? long.MaxValue : slot.WalEnd;
            return new(connection, parts, slot.Position.Wal!, walEnd, from) { witness = witness };
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Waits for records, and adds those that have arrived. It returns when <paramref name="until"/> completes, at the latest.
    /// </summary>
    /// <param name="watermark">An LSN after which it returns between two transactions, or null.</param>
    public async ValueTask ReadAsync(Task until, long? watermark, CancellationToken cancellation)
    {
        do
        {
            Task arrival = receiver.Arrival;
            if (!arrival.IsCompleted && (batch.Records.Count > 0 || await Task.WhenAny(arrival, until) != arrival))
                return;
            await arrival;
            receiver.ThrowIfSkipped();
            await decoder.DecodeAsync(receiver.Message, receiver.MessageLsn, cancellation);
            batch.Bytes += receiver.Message.Length;
            receiver.PassMessage();
        } while (!batch.IsFull && !until.IsCompleted && (watermark is null || ReachedLsn < watermark));
    }

    /// <summary>Checks that the positions so far lie on the timeline that they name. Call it before they are returned.</summary>
    /// <exception cref="RetriableException">The standby has been promoted, or follows a new primary.</exception>
    public async ValueTask CheckTimelineAsync(CancellationToken cancellation)
    {
        if (witness is null)
            return;
        long timeline = (await witness.IdentifySystem(cancellation)).Timeline;
        if (timeline != Wal.Timeline)
            throw new RetriableException(Invariant($"The server has moved on to timeline {timeline}, where the stream continues."));
    }

    /// <summary>Moves the position over WAL that the server has read without finding anything to send, and returns it.</summary>
    /// <remarks>An LSN is taken one call late, when any message that carried it has been decoded.</remarks>
    public Position PassQuietWal()
    {
        receiver.ThrowIfSkipped();
        if (!receiver.IsWithinMessage)
            decoder.PassTo(announced);
        announced = receiver.ReceivedLsn;
        return Position;
    }

    /// <inheritdoc cref="SlotReceiver.ConfirmAsync"/>
    public Task ConfirmAsync(long start) => receiver.ConfirmAsync(start);

    public async ValueTask DisposeAsync()
    {
        await receiver.DisposeAsync();
        if (witness is not null)
            await witness.DisposeAsync();
    }
}
