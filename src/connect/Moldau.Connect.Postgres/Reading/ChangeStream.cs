using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using Npgsql.Replication.PgOutput;
using NpgsqlTypes;

namespace Moldau.Connect.Postgres;

/// <summary>Receives the messages of a replication slot, and confirms positions to it.</summary>
/// <remarks>
/// At most one message is being received between polls, and none is decoded then. While nobody polls, the socket's buffer holds the server
/// up.
/// </remarks>
internal sealed class ChangeStream : IAsyncDisposable
{
    private const int BufferBytes = 16 * 1024;

    private readonly LogicalReplicationConnection connection;
    private readonly RecordBatch batch;
    private readonly ChangeDecoder decoder;
    private readonly CancellationTokenSource closing = new();
    private readonly IAsyncEnumerator<XLogDataMessage> messages;
    private byte[] buffer = new byte[BufferBytes];
    private int length;
    private long lsn;
    private Task? receiving;
    private volatile bool isWithinMessage;
    private volatile PostgresNotice? skipped;
    private long announced;
    private long confirmed;

    // A second connection to a standby, whose timeline can change while the stream goes on.
    private LogicalReplicationConnection? witness;

    private ChangeStream(LogicalReplicationConnection connection, TaskParts parts, WalIdentity wal, Position from)
    {
        Settings settings = parts.Settings;
        this.connection = connection;
        batch = parts.Batch;
        decoder = new(parts, wal, from);
        Wal = wal;
        // From version 18 on, PostgreSQL skips a change at which the publication did not exist, and only warns. The text is localized.
        NpgsqlInternals.ConnectionOf(connection).Notice += (_, sent) =>
            skipped ??= sent.Notice.Routine == "LoadPublications" ? sent.Notice : null;
        messages = connection
            .StartLogicalReplication(
                new PgOutputReplicationSlot(Database.Identifier(settings.Slot.Name)),
                closing.Token,
                new NpgsqlLogSequenceNumber((ulong)from.Start),
                OptionsOf(settings, connection.PostgreSqlVersion.Major)
            )
            .GetAsyncEnumerator();
    }

    public Position Position => decoder.Position;

    public WalIdentity Wal { get; }

    /// <summary>Gets an LSN before which all transactions have been decoded, or 0 within a transaction.</summary>
    /// <remarks>It may be that of a message which has not been decoded yet, so it orders snapshots but is never stored.</remarks>
    public long ReachedLsn => decoder.IsBetweenTransactions ? Math.Max(Position.Start, (long)(ulong)connection.LastReceivedLsn) : 0;

    /// <summary>Returns the options for <c>pgoutput</c>, escaped for single quotes.</summary>
    public static Dictionary<string, string?> OptionsOf(Settings settings, int majorVersion)
    {
        string publication = Database.Identifier(settings.Publication.Name).Replace("'", "''", StringComparison.Ordinal);
        Dictionary<string, string?> options = new() { ["proto_version"] = "1", ["publication_names"] = publication };
        if (majorVersion >= 14)
            options["messages"] = "true";
        return options;
    }

    public static async Task<ChangeStream> OpenAsync(TaskParts parts, Position from, CancellationToken cancellation)
    {
        Database database = parts.Database;
        LogicalReplicationConnection connection = await database.OpenReplicationAsync(cancellation);
        try
        {
            // Before the timeline is read, so that a promotion in between is not missed.
            bool isStandby = await database.IsStandbyAsync(cancellation);
            // A snapshot or a pause may have taken long. Whether a gap is real follows from the stored offset, which a new task reads.
            Slot slot = new(database, parts.Settings, parts.Context);
            await slot.InspectAsync(connection, cancellation);
            if (await slot.FindGapAsync(connection, from, cancellation) is { } gap)
                throw new RetriableException($"The stream cannot continue: {gap}.");
            connection.WalReceiverTimeout = await SilenceMaxAsync(database, cancellation);
            parts.Context.Logger.Streaming(parts.Settings.Slot.Name, Database.LsnText(from.Start));
            LogicalReplicationConnection? witness = isStandby ? await database.OpenReplicationAsync(cancellation) : null;
            return new(connection, parts, slot.Position.Wal!, from) { witness = witness };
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
            receiving ??= ReceiveAsync();
            if (!receiving.IsCompleted && (batch.Records.Count > 0 || await Task.WhenAny(receiving, until) != receiving))
                return;
            await receiving;
            receiving = null;
            ThrowIfSkipped();
            await decoder.DecodeAsync(buffer.AsMemory(0, length), lsn, cancellation);
            batch.Bytes += length;
            isWithinMessage = false;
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
    /// <remarks>
    /// Npgsql shows only the highest LSN of keepalives and messages together, and raises it before it delivers a message. An LSN is
    /// therefore taken one call late, when any message that carried it has been decoded.
    /// </remarks>
    public Position PassQuietWal()
    {
        ThrowIfSkipped();
        if (!isWithinMessage)
            decoder.PassTo(announced);
        announced = (long)(ulong)connection.LastReceivedLsn;
        return Position;
    }

    /// <summary>Lets the server discard the WAL before an LSN.</summary>
    public async Task ConfirmAsync(long start)
    {
        if (start <= confirmed || connection.LastReceivedLsn == NpgsqlLogSequenceNumber.Invalid)
            return;
        try
        {
            connection.SetReplicationStatus(new((ulong)start));
            await connection.SendStatusUpdate();
            confirmed = start;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NullReferenceException)
        {
            // The stream has just ended, which Npgsql reports to the receiver.
        }
        finally
        {
            // A server that shuts down waits until the flushed position reaches its end, unless none is reported.
            connection.SetReplicationStatus(NpgsqlLogSequenceNumber.Invalid);
        }
    }

    public async ValueTask DisposeAsync()
    {
        closing.Cancel();
        // The outcome is the cancellation, or a failure that no longer matters.
        if (receiving is not null)
            _ = (await Task.WhenAny(receiving)).Exception;
        await connection.DisposeAsync();
        if (witness is not null)
            await witness.DisposeAsync();
        closing.Dispose();
    }

    // While the server decodes a transaction of which it sends nothing, it answers only after half of wal_sender_timeout, or never.
    private static async Task<TimeSpan> SilenceMaxAsync(Database database, CancellationToken cancellation)
    {
        const long leastMs = 60_000;
        long ms = Database.Number(
            await database.ScalarAsync("SELECT setting FROM pg_settings WHERE name = 'wal_sender_timeout'", cancellation)
        );
        return ms == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(ms, leastMs));
    }

    private static string WithoutPublication(string message) =>
        $"PostgreSQL: {message}. A slot cannot send changes that are older than the publication, even if that exists now. "
        + "Drop the slot; the next start names the remedies for the gap.";

    // The warning arrives before every message and keepalive that would move the position past the skipped change.
    private void ThrowIfSkipped()
    {
        if (skipped is { } warning)
            throw new ConnectException(WithoutPublication(warning.MessageText));
    }

    private async Task ReceiveAsync()
    {
        try
        {
            if (!await messages.MoveNextAsync())
                throw new EndOfStreamException("The server has ended the stream");
            isWithinMessage = true;
            XLogDataMessage message = messages.Current;
            lsn = (long)(ulong)message.WalStart;
            length = (int)message.Data.Length;
            if (length > buffer.Length || buffer.Length > 64 * Math.Max(length, BufferBytes))
                buffer = new byte[Math.Max(length, BufferBytes)];
            await message.Data.ReadExactlyAsync(buffer.AsMemory(0, length));
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.UndefinedObject)
        {
            throw new ConnectException(WithoutPublication(failure.MessageText), failure);
        }
        catch (Exception failure) when (failure is not (PostgresException or OutOfMemoryException))
        {
            // A server that shuts down ends the stream with a message that Npgsql does not expect. If a confirmation notices a broken
            // connection first, Npgsql's receiver fails on the missing connection.
            string cause = failure is NullReferenceException ? "the connection is broken" : failure.Message;
            throw new RetriableException($"The replication stream has ended: {cause}", failure);
        }
    }
}
