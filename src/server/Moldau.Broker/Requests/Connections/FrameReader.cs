using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Reads the frames of a connection: four bytes of size, then that many bytes. Holds a buffer only while it contains bytes, and sizes it by
/// the frames that this connection sends.
/// Memory for a large frame is taken as its bytes arrive, not when its size is announced. Used by the read loop only.
/// </summary>
/// <remarks>
/// A frame that outgrows the buffer first gets a lease for all of its size. Nothing behind that frame is received into its buffer, so that
/// the reader holds no lease when it waits for the next one.
/// </remarks>
/// <param name="connection">The connection.</param>
/// <param name="buffers">The pool of buffers.</param>
/// <param name="pause">Called when the first bytes of a frame can be received. They are received when the task has completed.</param>
/// <param name="leases">Takes the memory of large frames; null: they need no lease.</param>
internal sealed class FrameReader(IConnection connection, BufferPool buffers, Func<Task>? pause = null, ConnectionLeases? leases = null)
    : IDisposable
{
    /// <summary>Number of frames after which a connection's receive buffer is resized to the largest of them.</summary>
    private const int FramesPerFit = 64;

    private PooledBuffer? buffer;
    private Transfer? leased;
    private int start,
        end;
    private int preferredBytes = Limits.ReceiveBufferBytes;
    private int framesInWindow,
        largestInWindow;

    /// <summary>Gets the number of bytes received so far.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Gets whether all received bytes have been taken.</summary>
    public bool IsEmpty => start == end;

    /// <summary>Gets whether the frame in the buffer has a lease for all of its size.</summary>
    public bool HasLease => leased is not null;

    /// <summary>Takes the next frame if all of it has arrived.</summary>
    /// <param name="maxBytes">The largest size allowed.</param>
    /// <param name="frame">The frame without its size; valid until <see cref="FillAsync"/> or <see cref="ReleaseIfEmpty"/> is
    /// called.</param>
    /// <exception cref="InvalidFrameException">The size is negative or beyond <paramref name="maxBytes"/>.</exception>
    public bool TryTake(int maxBytes, out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        if (!TryPeekSize(maxBytes, out int size) || end - start - sizeof(int) < size)
            return false;
        frame = buffer!.Memory.Slice(start + sizeof(int), size);
        start += sizeof(int) + size;
        leased?.Complete();
        AdaptBuffer(sizeof(int) + size);
        return true;
    }

    /// <summary>Returns the size of the next frame, which may still have to arrive. False if the size itself has not arrived.</summary>
    /// <exception cref="InvalidFrameException">The size is negative or beyond <paramref name="maxBytes"/>.</exception>
    public bool TryPeekSize(int maxBytes, out int size)
    {
        if (!TryReadSize(out size))
            return false;
        return size >= 0 && size <= maxBytes ? true : throw new InvalidFrameException(size, maxBytes);
    }

    /// <summary>
    /// Receives more bytes; false when the client has closed its side. Frames that were taken before are invalid afterwards.
    /// </summary>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    public async ValueTask<bool> FillAsync()
    {
        int count = -1;
        if (!IsEmpty)
        {
            int frame = TryReadSize(out int size) ? (int)Math.Min(sizeof(int) + (long)size, Array.MaxLength) : sizeof(int);
            if (leases is not null && leased is null && MustGrow(frame))
                leased = await leases.TakeForRequestAsync(PeekKey(), frame);
            MakeRoom(frame);
            int limit = leased is null ? buffer!.Capacity : Math.Min(buffer!.Capacity, start + frame);
            count = await connection.ReceiveAsync(buffer.Memory[end..limit], CancellationToken.None);
        }

        while (count < 0)
        {
            Release();
            await connection.WaitReadableAsync(CancellationToken.None);
            if (pause is not null)
                await pause();
            buffer = buffers.RentUpTo(preferredBytes, Limits.ReceiveBufferBytes);
            count = await connection.ReceiveIfAnyAsync(buffer, CancellationToken.None);
        }

        end += count;
        ReceivedBytes += count;
        return count > 0;
    }

    /// <summary>Returns an empty buffer to the pool. Called before a wait.</summary>
    public void ReleaseIfEmpty()
    {
        if (IsEmpty)
            Release();
    }

    /// <summary>Moves the received bytes to a smaller buffer, if one holds them. Called before a long wait.</summary>
    public void Shrink()
    {
        int held = end - start,
            bytes = Math.Max(held, Limits.ReceiveBufferBytes);
        if (buffer is null || BufferPool.CapacityFor(bytes) >= buffer.Capacity)
            return;
        PooledBuffer smaller = buffers.RentUpTo(bytes, Limits.ReceiveBufferBytes);
        if (smaller.Capacity >= held)
            Move(smaller, held);
        else
            smaller.Dispose();
    }

    public void Dispose() => Release();

    private bool TryReadSize(out int size)
    {
        size = 0;
        if (end - start < sizeof(int))
            return false;
        size = BinaryPrimitives.ReadInt32BigEndian(buffer!.Span[start..]);
        return true;
    }

    private ApiKey PeekKey() => (ApiKey)BinaryPrimitives.ReadInt16BigEndian(buffer!.Span[(start + sizeof(int))..]);

    private bool MustGrow(int frame) =>
        frame > buffer!.Capacity
        && end - start >= (buffer.Capacity < TransportLimits.LargestBufferBytes ? buffer.Capacity / 2 : buffer.Capacity);

    // A buffer that is half full grows in proportion to the bytes that have arrived, not to the announced size: 200 silent connections that
    // had announced a large request took 2 MiB each. A factor of four keeps receives and copies few. When the largest buffer of the pool is
    // full, the frame gets its whole size: further steps would need up to twice that.
    private void MakeRoom(int frame)
    {
        const int Largest = TransportLimits.LargestBufferBytes;
        int held = end - start;
        if (MustGrow(frame))
        {
            Move(buffers.Rent(held >= Largest ? frame : Math.Min(frame, Math.Min(4 * held, Largest))), held);
            return;
        }

        if (start > 0 && (buffer!.Capacity - start < frame || end == buffer.Capacity))
            MoveDown(held);
    }

    private void Move(PooledBuffer other, int held)
    {
        buffer!.Span[start..end].CopyTo(other.Span);
        buffer.Dispose();
        buffer = other;
        (start, end) = (0, held);
    }

    private void MoveDown(int held)
    {
        buffer!.Span[start..end].CopyTo(buffer.Span);
        (start, end) = (0, held);
    }

    // The next buffer holds the largest frame of the last window, so that large produce requests are received without a copy.
    private void AdaptBuffer(int bytes)
    {
        largestInWindow = Math.Max(largestInWindow, bytes);
        if (bytes > preferredBytes)
            preferredBytes = Math.Min(bytes, TransportLimits.LargestBufferBytes);
        if (++framesInWindow < FramesPerFit)
            return;
        preferredBytes = Math.Clamp(largestInWindow, Limits.ReceiveBufferBytes, TransportLimits.LargestBufferBytes);
        framesInWindow = largestInWindow = 0;
    }

    private void Release()
    {
        buffer?.Dispose();
        buffer = null;
        leased?.Dispose();
        leased = null;
        start = end = 0;
    }
}

/// <summary>Thrown for a frame size that is negative or too large. The connection cannot continue.</summary>
internal sealed class InvalidFrameException(int size, int maxBytes)
    : IOException(
        IsTlsRecord(size)
            ? "the client uses TLS, but this listener does not; set security.protocol on the client as in listener.security.protocol.map"
        : size < 0 ? $"negative frame size {size}"
        : $"frame of {size} bytes, {maxBytes} allowed"
    )
{
    /// <summary>Gets the largest size that was allowed.</summary>
    public int MaxBytes => maxBytes;

    /// <summary>Gets whether the client began a TLS handshake.</summary>
    public bool IsTls => IsTlsRecord(size);

    // The type of the record (handshake) and the major version, read as the first bytes of a size.
    private static bool IsTlsRecord(int size) => size >> 16 == 0x1603;
}
