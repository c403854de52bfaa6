using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using Npgsql.Replication.PgOutput;
using NpgsqlTypes;

namespace Moldau.Connect.Postgres;

/// <summary>Receives the messages of a replication slot, one at a time, and confirms positions to it.</summary>
/// <remarks>While nobody takes a message, the socket's buffer holds the server up.</remarks>
internal sealed class SlotReceiver : IAsyncDisposable
{
    private const int BufferBytes = 16 * 1024;

    private readonly LogicalReplicationConnection connection;
    private readonly CancellationTokenSource closing = new();
    private readonly IAsyncEnumerator<XLogDataMessage> messages;
    private byte[] buffer = new byte[BufferBytes];
    private int length;
    private Task? receiving;
    private volatile bool isWithinMessage;
    private volatile PostgresNotice? skipped;
    private long confirmed;

    /// <param name="connection">A connection, which the receiver then owns.</param>
    /// <param name="start">The LSN from which on commits are wanted.</param>
    public SlotReceiver(LogicalReplicationConnection connection, Settings settings, long start)
    {
        this.connection = connection;
        // From version 18 on, PostgreSQL skips a change at which the publication did not exist, and only warns. The text is localized.
        NpgsqlInternals.ConnectionOf(connection).Notice += (_, sent) =>
            skipped ??= sent.Notice.Routine == "LoadPublications" ? sent.Notice : null;
        messages = connection
            .StartLogicalReplication(
                new PgOutputReplicationSlot(Database.Identifier(settings.Slot.Name)),
                closing.Token,
                new NpgsqlLogSequenceNumber((ulong)start),
                OptionsOf(settings, connection.PostgreSqlVersion.Major)
            )
            .GetAsyncEnumerator();
    }

    /// <summary>Gets a task that completes when <see cref="Message"/> has the next message.</summary>
    public Task Arrival => receiving ??= ReceiveAsync();

    public ReadOnlyMemory<byte> Message => buffer.AsMemory(0, length);

    public long MessageLsn { get; private set; }

    /// <summary>Gets whether a message has begun to arrive, and has not been passed.</summary>
    public bool IsWithinMessage => isWithinMessage;

    /// <summary>Gets the highest LSN of keepalives and messages together. Npgsql raises it before it delivers a message.</summary>
    public long ReceivedLsn => (long)(ulong)connection.LastReceivedLsn;

    /// <summary>Opens a connection that allows for the server's silences.</summary>
    /// <remarks>While the server decodes a transaction of which it sends nothing, it answers only after half of its timeout, or never.</remarks>
    public static async Task<LogicalReplicationConnection> ConnectAsync(Database database, CancellationToken cancellation)
    {
        const long leastMs = 60_000;
        const string query = "SELECT setting FROM pg_settings WHERE name = 'wal_sender_timeout'";
        long ms = Database.Number(await database.ScalarAsync(query, cancellation));
        LogicalReplicationConnection connection = await database.OpenReplicationAsync(cancellation);
        connection.WalReceiverTimeout = ms == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(ms, leastMs));
        return connection;
    }

    /// <summary>Makes room for the next message.</summary>
    public void PassMessage()
    {
        receiving = null;
        isWithinMessage = false;
    }

    /// <summary>Throws if the server has skipped a change. Its warning precedes every message and keepalive beyond that change.</summary>
    public void ThrowIfSkipped()
    {
        if (skipped is { } warning)
            throw new ConnectException(WithoutPublication(warning.MessageText));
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
        closing.Dispose();
    }

    // The values are escaped for single quotes.
    private static Dictionary<string, string?> OptionsOf(Settings settings, int majorVersion)
    {
        string publication = Database.Identifier(settings.Publication.Name).Replace("'", "''", StringComparison.Ordinal);
        Dictionary<string, string?> options = new() { ["proto_version"] = "1", ["publication_names"] = publication };
        if (majorVersion >= 14)
            options["messages"] = "true";
        return options;
    }

    private static string WithoutPublication(string message) =>
        $"PostgreSQL: {message}. A slot cannot send changes that are older than the publication, even if that exists now. "
        + "Drop the slot; the next start names the remedies for the gap.";

    private async Task ReceiveAsync()
    {
        try
        {
            if (!await messages.MoveNextAsync())
                throw new EndOfStreamException("The server has ended the stream");
            isWithinMessage = true;
            XLogDataMessage message = messages.Current;
            MessageLsn = (long)(ulong)message.WalStart;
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
