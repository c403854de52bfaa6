using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// A TCP connection that is served by a <see cref="PollLoop"/>. A small request costs one receive and one send, both on the stack of the
/// loop. The runtime's sockets need another receive after each one, and cannot combine the calls of several connections.
/// </summary>
internal sealed class PolledConnection : TcpConnection, ISocketBytes
{
    private readonly Readiness readable = new(),
        writable = new();
    private readonly SafeSocketHandle handle;
    private readonly SocketSend send;
    private readonly BatchedCall batchedReceive,
        batchedSend;
    private readonly PollLoop loop;
    private readonly long id;
    private ReadOnlyMemory<byte> batched;
    private CancellationToken batchedCancellation;
    private volatile bool hasEnded;
    private Readiness? turn;

    public PolledConnection(Socket socket, BufferPool buffers, PollLoop loop, DiskReads? disk)
        : base(socket)
    {
        this.loop = loop;
        socket.Blocking = false;
        handle = socket.SafeHandle;
        send = new SocketSend(socket, this, buffers, disk);
        batchedReceive = new BatchedCall(handle, Received);
        batchedSend = new BatchedCall(handle, Sent);
        id = loop.Watch(this, handle);
    }

    public override ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        PollLoop.RunDue();
        return readable.WaitAsync(cancellation);
    }

    public override ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        int count = TryReceive(target.Span);
        return count >= 0 ? new ValueTask<int>(count) : WaitAndReceiveAsync(target, cancellation);
    }

    public override ValueTask<int> ReceiveIfAnyAsync(PooledBuffer target, CancellationToken cancellation)
    {
        readable.Clear();
        return PollLoop.TryBatch(batchedReceive, target) ? batchedReceive.CountAsync() : new ValueTask<int>(TryReceive(target.Span));
    }

    public override ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        if (segments.Count != 1 || segments[0].Region is not null)
            return SendSegmentsAsync(segments, cancellation);
        ReadOnlyMemory<byte> bytes = segments[0].Memory;
        if (bytes.IsEmpty || !PollLoop.TryBatch(batchedSend, bytes.Span))
            return SendAsync(bytes, cancellation);
        (batched, batchedCancellation) = (bytes, cancellation);
        return batchedSend.WaitAsync();
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) => SendAsync(bytes, more: false, cancellation);

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    public async ValueTask SendAsync(List<ArraySegment<byte>> pieces, CancellationToken cancellation)
    {
        for (int i = 0; i < pieces.Count; i++)
            await SendAsync(pieces[i], more: i + 1 < pieces.Count, cancellation);
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    public async ValueTask<int> SendFileAsync(FileRegion region, CancellationToken cancellation)
    {
        while (true)
        {
            writable.Clear();
            int sent = SendFile.TrySend(Socket, region);
            if (sent >= 0)
                return sent;
            await writable.WaitAsync(cancellation);
        }
    }

    public override bool TryPutOff(IPutOff work) => PollLoop.TryPutOff(work);

    public override TimeSpan TurnTime => PollLoop.TurnTime;

    public override TimeSpan WaitTime => PollLoop.WaitTime;

    public override ValueTask YieldAsync()
    {
        turn ??= new Readiness();
        turn.Clear();
        return PollLoop.TryYield(turn) ? turn.WaitAsync(CancellationToken.None) : default;
    }

    public override bool HasPeerEnded(int unreadBytes)
    {
        try
        {
            return hasEnded && Socket.Available <= unreadBytes;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return true;
        }
    }

    /// <summary>Called by the loop when the state of the socket has changed.</summary>
    public void OnEvents(SocketEvents events)
    {
        loop.BeginTurn();
        bool ends = (events & SocketEvents.Ends) != 0;
        if (ends)
            hasEnded = true;
        if (ends || (events & SocketEvents.Writable) != 0)
            writable.Set();
        if (ends || (events & SocketEvents.Readable) != 0)
            readable.Set();
    }

    protected override void Closed()
    {
        loop.Forget(id);
        readable.Close();
        writable.Close();
        turn?.Close();
    }

    // Returns -1 if there is no data.
    private int TryReceive(Span<byte> target)
    {
        readable.Clear();
        try
        {
            int count = SocketCalls.TryReceive(handle, target);
            // A receive that does not fill the target took everything, and the loop reports new data. It reports the end of the stream only
            // once, perhaps before this receive.
            if (count == target.Length || hasEnded)
                readable.Set();
            return count;
        }
        catch (ObjectDisposedException e)
        {
            throw Broken(e);
        }
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    private async ValueTask<int> WaitAndReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        int count;
        do
        {
            await readable.WaitAsync(cancellation);
            count = TryReceive(target.Span);
        } while (count < 0);
        return count;
    }

    // Returns -1 if the send buffer is full.
    private int TrySend(ReadOnlySpan<byte> bytes, bool more)
    {
        writable.Clear();
        try
        {
            int sent = SocketCalls.TrySend(handle, bytes, more);
            if (sent > 0)
                CountSent(sent);
            return sent;
        }
        catch (ObjectDisposedException e)
        {
            throw Broken(e);
        }
    }

    private ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more, CancellationToken cancellation)
    {
        if (bytes.IsEmpty)
            return default;
        int sent = TrySend(bytes.Span, more);
        return sent == bytes.Length ? default : SendRestAsync(bytes[Math.Max(0, sent)..], more, cancellation);
    }

    // Completes a batched receive; see TryReceive for when the socket stays readable. After a failure the next ordinary receive reports the
    // reason.
    private void Received(int count)
    {
        loop.BeginTurn();
        if (count < 0 || count == batchedReceive.Length || hasEnded)
            readable.Set();
        batchedReceive.Complete(Math.Max(-1, count));
    }

    private void Sent(int count)
    {
        if (count > 0)
            CountSent(count);
        if (count == batched.Length)
            batchedSend.Complete(count);
        else
            _ = SendBatchedRestAsync(batched[Math.Max(0, count)..]);
    }

    private async Task SendBatchedRestAsync(ReadOnlyMemory<byte> rest)
    {
        try
        {
            await SendRestAsync(rest, more: false, batchedCancellation);
            batchedSend.Complete(batched.Length);
        }
        catch (Exception e)
        {
            batchedSend.Fail(e);
        }
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask SendRestAsync(ReadOnlyMemory<byte> rest, bool more, CancellationToken cancellation)
    {
        while (rest.Length > 0)
        {
            int sent = TrySend(rest.Span, more);
            if (sent >= 0)
                rest = rest[sent..];
            else
                await writable.WaitAsync(cancellation);
        }
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask SendSegmentsAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        try
        {
            await send.SendAsync(segments, cancellation);
        }
        catch (ObjectDisposedException e)
        {
            throw Broken(e);
        }
    }
}
