using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime;

/// <summary>
/// TCP over sockets. On Linux, accepted connections and those of followers are served by a <see cref="PollLoop"/>. All other
/// connections use the runtime's asynchronous sockets. With <see cref="InlineCompletions"/> their continuations run on a socket thread too.
/// Code that runs there must not block.
/// </summary>
public sealed class SocketTransport : ITransport
{
    private readonly BufferPool buffers;
    private readonly HostConnector hosts = new(Dns.GetHostAddressesAsync);

    /// <summary>Initializes a transport. Its sends take their buffers from <paramref name="buffers"/>, or from a pool of its own.</summary>
    public SocketTransport(BufferPool? buffers = null) => this.buffers = buffers ?? new BufferPool();

    /// <summary>
    /// Gets the send buffer size of accepted connections in bytes (SO_SNDBUF); 0 or less keeps the system's default. A small buffer keeps
    /// sendfile from running far ahead of the client. Long-distance connections need a large one.
    /// </summary>
    public int AcceptedSendBufferBytes { get; init; }

    /// <summary>
    /// Gets whether peers on this machine get a small send buffer, and others one that the system sizes. For use instead of
    /// <see cref="AcceptedSendBufferBytes"/>.
    /// </summary>
    public bool FitsSendBuffers { get; init; }

    /// <summary>Gets the receive buffer size of accepted connections in bytes (SO_RCVBUF); 0 or less keeps the system's default.</summary>
    public int AcceptedReceiveBufferBytes { get; init; }

    /// <summary>Gets the send buffer size of outgoing connections in bytes (SO_SNDBUF); 0 or less keeps the system's default.</summary>
    public int OutgoingSendBufferBytes { get; init; }

    /// <summary>Gets the maximum length of the accept queue. The system limits it to net.core.somaxconn.</summary>
    public int Backlog { get; init; } = TransportLimits.Backlog;

    /// <summary>
    /// Gets whether small receives and sends of several connections may be combined with Linux's io_uring. The first listener of the
    /// process decides for all, since they share their threads.
    /// </summary>
    public bool UsesIoUring { get; init; } = true;

    /// <summary>
    /// Gets the function that runs blocking work, such as <see cref="IScheduler.RunColdRead"/>. Accepted connections use it to read file
    /// regions that are not in the page cache. Null: socket threads read them.
    /// </summary>
    public Func<Action, Task>? RunBlocking { get; init; }

    /// <summary>
    /// Gets the budget of file descriptors. Connections beyond their share are refused with an <see cref="OutOfDescriptorsException"/>.
    /// Null: no limit but the system's.
    /// </summary>
    public DescriptorBudget? Descriptors { get; init; }

    /// <summary>
    /// Gets the threads that serve accepted connections on Linux. All transports of the process share them; tests use their own.
    /// </summary>
    internal PollLoopPool Loops { get; init; } = PollLoopPool.Shared;

    /// <inheritdoc/>
    public int WaitingConnections => Loops.Waiting;

    ITransport ITransport.OnLoops => OperatingSystem.IsLinux() ? new PolledTransport(this) : this;

    /// <inheritdoc/>
    public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        ConnectAsync(host, port, isPolled: false, cancellation);

    /// <inheritdoc/>
    public IListener Listen(string host, int port)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                Loops.UsesIoUring = UsesIoUring;
                Loops.Create();
            }

            return new SocketListener(Bind(host, port), buffers, Loops.Next)
            {
                Descriptors = Descriptors,
                FitsSendBuffers = FitsSendBuffers,
                Disk = RunBlocking is { } run ? new DiskReads(run, buffers) : null,
            };
        }
        catch (SocketException e)
        {
            string reason =
                e.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? "another program uses this port. Stop it, or choose another port"
                    : e.Message;
            throw new IOException($"cannot listen on {host}:{port}: {reason}", e);
        }
    }

    /// <inheritdoc/>
    public void ReplaceBlockedThreads() => Loops.ReplaceBlocked(TransportLimits.BlockedTurn);

    /// <inheritdoc/>
    public IReadOnlyList<IPAddress> AddressesOf(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    private async ValueTask<IConnection> ConnectAsync(string host, int port, bool isPolled, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            socket = await hosts.ConnectAsync(host, port, cancellation, isPolled);
            if (OutgoingSendBufferBytes > 0)
                socket.SendBufferSize = OutgoingSendBufferBytes;
            return isPolled
                ? new PolledConnection(socket, buffers, Loops.Next(), disk: null) { Silent = hosts.MarkerOf(host, socket) }
                : new SocketConnection(socket, buffers) { Silent = hosts.MarkerOf(host, socket) };
        }
        catch (Exception e) when (e is SocketException or ArgumentException or IOException)
        {
            socket?.Dispose();
            // Metadata from a server that is not a broker can contain invalid host names and ports.
            throw new IOException($"cannot connect to {host}:{port}: {e.Message.TrimEnd('.')}", e);
        }
    }

    // The runtime sets SO_REUSEADDR for every bound TCP socket on Unix, so that a restarted node can bind while old connections are in
    // TIME_WAIT.
    // Setting the option explicitly would set SO_REUSEPORT instead, and two nodes could share the port unnoticed.
    private Socket Bind(string host, int port)
    {
        if (host.Length > 0)
            return Bind(new IPEndPoint(Resolve(host), port));
        try
        {
            return Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable)
        {
            return Bind(new IPEndPoint(IPAddress.Any, port));
        }
    }

    private Socket Bind(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            InlineCompletions.Apply(socket);
            if (address.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            // Accepted sockets inherit these options. With the system's defaults, keep-alive detects a vanished peer after two hours.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            if (AcceptedSendBufferBytes > 0)
                socket.SendBufferSize = AcceptedSendBufferBytes;
            if (AcceptedReceiveBufferBytes > 0)
                socket.ReceiveBufferSize = AcceptedReceiveBufferBytes;
            socket.Bind(address);
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static IPAddress Resolve(string host)
    {
        if (IPAddress.TryParse(host, out IPAddress? address))
            return address;
        IPAddress[] found = Dns.GetHostAddresses(host);
        return Array.Find(found, candidate => candidate.AddressFamily == AddressFamily.InterNetwork) ?? found[0];
    }

    private sealed class PolledTransport(SocketTransport sockets) : ITransport
    {
        public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            sockets.ConnectAsync(host, port, isPolled: true, cancellation);

        public IListener Listen(string host, int port) => sockets.Listen(host, port);
    }
}
