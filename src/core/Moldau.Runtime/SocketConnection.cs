using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>A TCP connection on the runtime's asynchronous sockets. Receives and sends allocate nothing in steady state.</summary>
internal sealed class SocketConnection : TcpConnection
{
    private readonly SocketBytes bytes;
    private readonly SocketSend send;

    public SocketConnection(Socket socket, BufferPool buffers, DiskReads? disk = null)
        : base(socket)
    {
        InlineCompletions.Apply(socket);
        bytes = new SocketBytes(socket, CountSent);
        send = new SocketSend(socket, bytes, buffers, disk);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        try
        {
            await Socket.ReceiveAsync(Memory<byte>.Empty, SocketFlags.None, cancellation);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        try
        {
            return await Socket.ReceiveAsync(target, SocketFlags.None, cancellation);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        try
        {
            await send.SendAsync(segments, cancellation);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    protected override void Closed() => bytes.Dispose();
}
