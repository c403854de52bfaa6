using System.Net;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Requests;

/// <summary>
/// A connection that receives the same bytes a number of times, each time in one receive if the buffer is large enough, and counts what is
/// sent. Every operation completes synchronously.
/// </summary>
internal sealed class ScriptedConnection(byte[] bytes, int times, int warmUp = 0) : IConnection
{
    private int given,
        offset;
    private long allocatedBefore;

    /// <summary>Gets or sets the time that the thread pretends to have spent on this connection.</summary>
    public TimeSpan TurnTime { get; set; }

    /// <summary>Gets the exception that every send throws; null if sends succeed.</summary>
    public Exception? SendFailure { get; init; }

    public int Sends { get; private set; }

    public int Yields { get; private set; }

    public long SentBytes { get; private set; }

    /// <summary>Gets the bytes that the receiving thread has allocated since the warm-up.</summary>
    public long AllocatedBytes { get; private set; }

    public EndPoint Remote { get; init; } = new IPEndPoint(IPAddress.Loopback, 1);

    public EndPoint Local { get; } = new IPEndPoint(IPAddress.Loopback, 2);

    public ValueTask WaitReadableAsync(CancellationToken cancellation) => ValueTask.CompletedTask;

    public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        if (given == warmUp && offset == 0)
            allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        if (given == times)
        {
            AllocatedBytes = GC.GetAllocatedBytesForCurrentThread() - allocatedBefore;
            return ValueTask.FromResult(0);
        }

        int count = Math.Min(target.Length, bytes.Length - offset);
        bytes.AsSpan(offset, count).CopyTo(target.Span);
        offset += count;
        if (offset == bytes.Length)
        {
            offset = 0;
            given++;
        }

        return ValueTask.FromResult(count);
    }

    public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        if (SendFailure is not null)
            throw SendFailure;
        Sends++;
        for (int i = 0; i < segments.Count; i++)
            SentBytes += segments[i].Length;
        return ValueTask.CompletedTask;
    }

    public ValueTask YieldAsync()
    {
        Yields++;
        return ValueTask.CompletedTask;
    }

    public void Abort() { }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
