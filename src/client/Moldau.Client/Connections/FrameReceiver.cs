using System.Buffers;
using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Connections;

/// <summary>Splits the byte stream of a connection into frames. Used by the connection's receive loop only.</summary>
internal sealed class FrameReceiver(IConnection connection, TimeProvider time)
{
    private const byte TlsAlert = 21,
        TlsHandshake = 22,
        TlsMajorVersion = 3;

    private readonly byte[] ahead = new byte[Limits.ReceiveBufferBytes];
    private int start;
    private int end;
    private bool hasReceived;
    private long receivedAt = time.GetTimestamp();

    /// <summary>Gets when bytes have last arrived, as a timestamp of the clock. Any thread may read it.</summary>
    public long ReceivedAt => Volatile.Read(ref receivedAt);

    /// <summary>Gets the correlation id of the response whose size was just received with it.</summary>
    public int CorrelationId => BinaryPrimitives.ReadInt32BigEndian(ahead.AsSpan(start));

    /// <summary>Receives the size of the next frame; -1 if the peer has closed the connection between two frames.</summary>
    /// <exception cref="IOException">The connection ended inside a frame.</exception>
    /// <exception cref="WireFormatException">The bytes are not a Kafka frame.</exception>
    /// <exception cref="EncryptionRequiredException">The broker has answered with TLS.</exception>
    public async ValueTask<int> ReceiveSizeAsync()
    {
        // The first frame is judged by its size alone, because the server may speak another protocol.
        int headBytes = hasReceived ? MessageFrame.SizeBytes + sizeof(int) : MessageFrame.SizeBytes;
        while (end - start < headBytes)
        {
            if (start > 0)
            {
                ahead.AsSpan(start, end - start).CopyTo(ahead);
                (start, end) = (0, end - start);
            }

            int count = await connection.ReceiveAsync(ahead.AsMemory(end), CancellationToken.None);
            if (count == 0)
                return start == end ? -1 : throw new EndOfStreamException("the broker closed the connection inside a frame");
            end += count;
            Volatile.Write(ref receivedAt, time.GetTimestamp());
        }

        int size = BinaryPrimitives.ReadInt32BigEndian(ahead.AsSpan(start));
        // The first four bytes of a TLS alert, read as a frame size, would be 352 MB.
        if (!hasReceived && ahead[start] is TlsAlert or TlsHandshake && ahead[start + 1] == TlsMajorVersion)
        {
            throw new EncryptionRequiredException();
        }

        // The first response lists the supported APIs and has a few kilobytes.
        if (size < 0 || size > (hasReceived ? Limits.FrameBytes : Limits.FirstFrameBytes))
            throw new WireFormatException("frame", $"a frame size of {size} bytes: the server is not a Kafka broker", 0);
        hasReceived = true;
        start += MessageFrame.SizeBytes;
        return size;
    }

    /// <summary>Receives the rest of a frame into <paramref name="frame"/>.</summary>
    public async ValueTask ReceiveAsync(Memory<byte> frame)
    {
        int held = Math.Min(end - start, frame.Length);
        ahead.AsMemory(start, held).CopyTo(frame);
        start += held;
        frame = frame[held..];
        while (!frame.IsEmpty)
        {
            int count = await connection.ReceiveAsync(frame, CancellationToken.None);
            if (count == 0)
                throw new EndOfStreamException("the broker closed the connection inside a frame");
            frame = frame[count..];
            Volatile.Write(ref receivedAt, time.GetTimestamp());
        }
    }

    /// <summary>Returns a buffer for a frame, from the pool unless the decoded response keeps the buffer.</summary>
    public static byte[] Rent(int size, bool isKept) =>
        isKept ? GC.AllocateUninitializedArray<byte>(size) : ArrayPool<byte>.Shared.Rent(size);

    public static void Return(byte[] buffer, bool isKept)
    {
        if (!isKept)
            ArrayPool<byte>.Shared.Return(buffer);
    }
}

/// <summary>Thrown when a connection without TLS has reached a listener that requires it.</summary>
internal sealed class EncryptionRequiredException()
    : IOException("the broker requires an encrypted connection (TLS); set security.protocol=SSL or SASL_SSL");
