using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Runtime.Tls;

/// <summary>
/// The encrypted side of a <see cref="TlsConnection"/> as a stream. SslStream reads and writes one TLS record of 16 KiB at a time; buffers
/// combine them into few system calls, and are held only while they contain bytes.
/// </summary>
internal sealed class ConnectionStream(IConnection connection, BufferPool buffers) : Stream
{
    private const byte AlertRecord = 21,
        HandshakeRecord = 22;

    // That of the owner, such as a simulated node; null in production.
    private readonly SynchronizationContext? context = SynchronizationContext.Current;
    private readonly WireSegment[] segment = new WireSegment[1];
    private PooledBuffer? input,
        output;
    private int start,
        end,
        written;
    private int preferredBytes = TransportLimits.TlsSmallestReadBytes;
    private bool hasBegun,
        isEstablished;

    /// <summary>
    /// Gets or sets whether the handshake is in progress. Its steps continue on the thread pool: their cryptography takes about a
    /// millisecond, which a socket thread must not spend.
    /// </summary>
    public bool IsHandshaking { get; set; } = true;

    /// <summary>Gets whether SslStream has sent the alert of a failed handshake itself, as it does on Windows.</summary>
    public bool HasSentAlert { get; private set; }

    /// <summary>Gets the number of received bytes that have not been decrypted.</summary>
    public int HeldBytes => end - start;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>
    /// Reads at least one byte. A read without room completes when there is something to read, and holds no buffer meanwhile.
    /// </summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (HeldBytes > 0)
            return new ValueTask<int>(Take(buffer.Span));
        SynchronizationContext? outside = Enter();
        ValueTask<int> read =
            IsHandshaking && written > 0 ? ReceiveReplyAsync(buffer, cancellationToken) : ReceiveAsync(buffer, cancellationToken);
        ValueTask<int> result = CompletesInPlace(read.IsCompleted) ? read : new ValueTask<int>(Detached.RunAsync(read));
        Leave(outside);
        return result;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        SynchronizationContext? outside = Enter();
        ValueTask write = output is null ? SendAsync(buffer, cancellationToken) : CollectAsync(buffer, cancellationToken);
        ValueTask result = CompletesInPlace(write.IsCompleted) ? write : new ValueTask(Detached.RunAsync(write));
        Leave(outside);
        return result;
    }

    /// <summary>Sends the alert of a failed handshake, for which SslStream does not wait.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (buffer.IsEmpty)
            return;
        HasSentAlert = true;
        SynchronizationContext? outside = Enter();
        _ = SendLastAsync(buffer.ToArray());
        Leave(outside);
    }

    /// <summary>Collects what is written from now on, until <see cref="SendCollectedAsync"/>.</summary>
    public void Collect(long expectedBytes) =>
        output = buffers.RentUpTo(
            (int)Math.Min(expectedBytes + Math.Min(expectedBytes, TransportLimits.TlsRecordBytes), TransportLimits.CopiedRegionBytes),
            IsHandshaking ? TransportLimits.TlsRecordBytes : TransportLimits.SmallestBufferBytes
        );

    /// <summary>Sends what was collected.</summary>
    public ValueTask SendCollectedAsync(CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> collected = output!.Memory[..written];
        written = 0;
        return collected.IsEmpty ? default : SendAsync(collected, cancellation);
    }

    /// <summary>Ends the collection. Nothing is being written.</summary>
    public void EndCollection()
    {
        output?.Dispose();
        output = null;
        written = 0;
    }

    public override void Flush() { }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private bool CompletesInPlace(bool isCompleted) => isCompleted || (!IsHandshaking && context is null);

    // SslStream calls from continuations without the context, which the operations of the connection need to stay on their thread.
    private SynchronizationContext? Enter()
    {
        SynchronizationContext? outside = SynchronizationContext.Current;
        if (outside != context)
            SynchronizationContext.SetSynchronizationContext(context);
        return outside;
    }

    private void Leave(SynchronizationContext? outside)
    {
        if (outside != context)
            SynchronizationContext.SetSynchronizationContext(outside);
    }

    private async Task SendLastAsync(byte[] alert)
    {
        try
        {
            await SendAsync(alert, CancellationToken.None);
        }
        catch (IOException)
        {
            // The peer has left.
        }
    }

    private int Take(Span<byte> target)
    {
        int count = Math.Min(HeldBytes, target.Length);
        input!.Span.Slice(start, count).CopyTo(target);
        start += count;
        if (HeldBytes == 0)
            Release();
        return count;
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        int count = -1;
        while (count < 0)
        {
            await connection.WaitReadableAsync(cancellation);
            if (target.IsEmpty)
                return 0;
            input = buffers.RentUpTo(preferredBytes, TransportLimits.TlsSmallestReadBytes);
            try
            {
                count = await connection.ReceiveIfAnyAsync(input, cancellation);
            }
            finally
            {
                if (count <= 0)
                    Release();
            }
        }

        if (count == 0)
            return 0;
        PooledBuffer filled = input!;
        if (IsHandshaking && !hasBegun)
            CheckFirstByte(filled.Span[0]);
        if (!IsHandshaking && !isEstablished)
            CheckRefusal(filled.Span[..count]);
        // Follows the traffic: four times as much while buffers get full, and back to the smallest size when little arrives.
        preferredBytes =
            count == filled.Capacity ? Math.Min(4 * filled.Capacity, TransportLimits.CopiedRegionBytes)
            : count < TransportLimits.TlsSmallestReadBytes / 2 ? TransportLimits.TlsSmallestReadBytes
            : preferredBytes;
        end = count;
        return Take(target.Span);
    }

    // SslStream would wait for as many bytes as those of another protocol seem to announce.
    private void CheckFirstByte(byte first)
    {
        hasBegun = true;
        if (first is HandshakeRecord or AlertRecord)
            return;
        Release();
        throw new TlsHandshakeException(TlsFailure.NotTls, "the peer does not use TLS");
    }

    // With TLS 1.3 the server refuses a client after the client's handshake. See TlsConnection.Refuse.
    private void CheckRefusal(ReadOnlySpan<byte> received)
    {
        if (received.Length >= PlainAlert.Length && PlainAlert.Read(received[^PlainAlert.Length..]) is { } alert)
        {
            Release();
            throw new TlsHandshakeException(TlsFailure.Refused, $"the peer has refused the connection: {alert}") { Alert = alert };
        }

        isEstablished = true;
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    private async ValueTask<int> ReceiveReplyAsync(Memory<byte> target, CancellationToken cancellation)
    {
        await SendCollectedAsync(cancellation);
        return await ReceiveAsync(target, cancellation);
    }

    private ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        segment[0] = new WireSegment(bytes);
        return connection.SendAsync(segment, cancellation);
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask CollectAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (written + bytes.Length > output!.Capacity)
            await SendCollectedAsync(cancellation);
        if (bytes.Length > output.Capacity)
        {
            await SendAsync(bytes, cancellation);
            return;
        }

        bytes.CopyTo(output.Memory[written..]);
        written += bytes.Length;
    }

    private void Release()
    {
        input?.Dispose();
        input = null;
        start = end = 0;
    }
}
