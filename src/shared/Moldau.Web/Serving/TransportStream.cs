using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Web.Serving;

/// <summary>
/// A connection as an asynchronous stream. An operation that had to wait continues on the thread pool: it was completed by a socket thread,
/// which serves the clients of the node too, and must not render pages or parse schemas.
/// </summary>
internal sealed class TransportStream(IConnection connection) : Stream
{
    private volatile bool isLost;

    /// <summary>
    /// Gets whether the connection was aborted, or a write has failed. Kestrel would hide an exception from the application.
    /// </summary>
    public bool IsLost => isLost;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Closes the connection at once. A pending read fails.</summary>
    public void Abort()
    {
        isLost = true;
        connection.Abort();
    }

    /// <summary>Reads at least one byte. A read without room completes when there is something to read.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ValueTask<int> read = buffer.IsEmpty ? WaitReadableAsync(cancellationToken) : connection.ReceiveAsync(buffer, cancellationToken);
        bool waits = !read.IsCompleted;
        try
        {
            return await read;
        }
        finally
        {
            if (waits)
                await Task.Yield();
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ValueTask write = connection.SendAsync([new WireSegment(buffer)], cancellationToken);
        bool waits = !write.IsCompleted;
        try
        {
            await write;
        }
        catch (IOException)
        {
            Abort();
        }

        if (waits)
            await Task.Yield();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private async ValueTask<int> WaitReadableAsync(CancellationToken cancellation)
    {
        await connection.WaitReadableAsync(cancellation);
        return 0;
    }
}
