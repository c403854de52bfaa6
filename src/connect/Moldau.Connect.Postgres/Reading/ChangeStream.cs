using System.Runtime.CompilerServices;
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

    private ChangeStream(LogicalReplicationConnection connection, ChangeDecoder decoder, Settings settings, long start)
    {
        (this.connection, this.decoder) = (connection, decoder);
        // From version 18 on, PostgreSQL skips a change at which the publication did not exist, and only warns. The text is localized.
        InnerConnection(connection).Notice += (_, sent) => skipped ??= sent.Notice.Routine == "LoadPublications" ? sent.Notice : null;
        string publication = Database.Identifier(settings.PublicationName).Replace("'", "''", StringComparison.Ordinal);
        Dictionary<string, string?> options = new() { ["proto_version"] = "1", ["publication_names"] = publication };
        if (connection.PostgreSqlVersion.Major >= 14)
            options["messages"] = "true";
        messages = connection
            .StartLogicalReplication(
                new PgOutputReplicationSlot(Database.Identifier(settings.SlotName)),
                closing.Token,
                new NpgsqlLogSequenceNumber((ulong)start),
                options
            )
            .GetAsyncEnumerator();
    }

    public Position Position => decoder.Position;

    public static async Task<ChangeStream> OpenAsync(
        Database database,
        Catalog catalog,
        Settings settings,
        ITaskContext context,
        Position from,
        CancellationToken cancellation
    )
    {
        LogicalReplicationConnection connection = await database.OpenReplicationAsync(cancellation);
        try
        {
            // A snapshot or a pause may have taken long. Whether a gap is real follows from the stored offset, which a new task reads.
            Slot slot = new(database, settings, context);
            await slot.InspectAsync(connection, cancellation);
            if (await slot.FindGapAsync(connection, from, cancellation) is { } gap)
                throw new RetriableException($"The stream cannot continue: {gap}.");
            context.Logger.Streaming(settings.SlotName, Database.LsnText(from.Start));
            return new(connection, new(catalog, settings, context, slot.Position.Wal!, from), settings, from.Start);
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
    public async ValueTask ReadAsync(RecordBatch batch, Task until, CancellationToken cancellation)
    {
        do
        {
            receiving ??= ReceiveAsync();
            if (!receiving.IsCompleted && (batch.Records.Count > 0 || await Task.WhenAny(receiving, until) != receiving))
                return;
            await receiving;
            receiving = null;
            ThrowIfSkipped();
            while (!decoder.TryDecode(buffer.AsSpan(0, length), lsn, batch))
                await decoder.DescribeAsync(cancellation);
            batch.Bytes += length;
            isWithinMessage = false;
        } while (!batch.IsFull && !until.IsCompleted);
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
        closing.Dispose();
    }

    // Npgsql has no event for the notices of a replication connection.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_npgsqlConnection")]
    private static extern ref NpgsqlConnection InnerConnection(ReplicationConnection connection);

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
            (lsn, length) = ((long)(ulong)message.WalStart, (int)message.Data.Length);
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
