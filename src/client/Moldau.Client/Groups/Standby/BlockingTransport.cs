using System.Net;
using System.Net.Sockets;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Groups.Standby;

/// <summary>
/// Opens connections whose calls block a thread each, because asynchronous sockets complete on the thread pool. For a few small requests.
/// </summary>
internal sealed class BlockingTransport : ITransport
{
    /// <summary>Runs a blocking call on a new thread, on which continuations without a context run too, such as those of TLS.</summary>
    public static Task<T> RunAsync<T>(Func<T> call)
    {
        var result = new TaskCompletionSource<T>();
        new Thread(Run) { IsBackground = true, Name = "moldau-heartbeat-io" }.UnsafeStart();
        return result.Task;

        void Run()
        {
            try
            {
                result.TrySetResult(call());
            }
            catch (Exception e)
            {
                result.TrySetException(e is SocketException or ObjectDisposedException ? new IOException(e.Message, e) : e);
            }
        }
    }

    public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        new(RunAsync(() => Connect(host, port, cancellation)));

    public IListener Listen(string host, int port) => throw new NotSupportedException("a client does not listen");

    private static IConnection Connect(string host, int port, CancellationToken cancellation)
    {
        IPAddress[] addresses = Dns.GetHostAddresses(host);
        for (int i = 0; i < addresses.Length; i++)
        {
            var socket = new Socket(addresses[i].AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                using CancellationTokenRegistration closing = cancellation.Register(socket.Dispose);
                socket.Connect(addresses[i], port);
                return new Connection(socket);
            }
            catch (SocketException)
            {
                socket.Dispose();
                if (i == addresses.Length - 1)
                    throw;
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }

    private sealed class Connection(Socket socket) : TcpConnection(socket)
    {
        public override ValueTask WaitReadableAsync(CancellationToken cancellation) =>
            new(CallAsync(() => Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead), cancellation));

        public override ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) =>
            new(CallAsync(() => target.IsEmpty ? 0 : Socket.Receive(target.Span), cancellation));

        public override ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
        {
            byte[] bytes = [.. segments.SelectMany(static segment => segment.Memory.ToArray())];
            return new(CallAsync(() => Socket.Send(bytes), cancellation));
        }

        protected override void Closed() { }

        private Task<T> CallAsync<T>(Func<T> call, CancellationToken cancellation) =>
            RunAsync(() =>
            {
                using CancellationTokenRegistration closing = cancellation.Register(Abort);
                return call();
            });
    }
}
