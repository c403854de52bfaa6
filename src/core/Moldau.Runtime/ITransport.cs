using System.Net;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>Opens and accepts network connections. Sockets in production, a simulated network in tests.</summary>
public interface ITransport
{
    /// <summary>Opens a connection. Throws <see cref="IOException"/> if the connection cannot be established.</summary>
    ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation);

    /// <summary>
    /// Gets the same network with outgoing connections that the threads of accepted connections serve, where there are such threads. They
    /// are for the data path: a disk that hangs can delay and close them.
    /// </summary>
    internal ITransport OnLoops => this;

    /// <summary>Returns the IP addresses of a host, given by name or address; empty when the name cannot be resolved. Blocking.</summary>
    IReadOnlyList<IPAddress> AddressesOf(string host) => IPAddress.TryParse(host, out IPAddress? address) ? [address] : [];

    /// <summary>
    /// Gets the number of connections whose data waits for a thread that serves another connection; 0 where connections share no threads.
    /// </summary>
    int WaitingConnections => 0;

    /// <summary>
    /// Binds an address and listens. Port 0 selects a free port. Throws <see cref="IOException"/> if the address is in use or not local.
    /// </summary>
    IListener Listen(string host, int port);

    /// <summary>
    /// Replaces the threads that have served one connection for more than a second, because a disk hangs. Their connections are closed, so
    /// that clients open others. Call it repeatedly, since it compares with the previous call.
    /// </summary>
    void ReplaceBlockedThreads() { }
}

/// <summary>A bound address that accepts connections until it is disposed.</summary>
public interface IListener : IDisposable
{
    /// <summary>Gets the bound address, with the actual port.</summary>
    IPEndPoint Local { get; }

    /// <summary>Returns the next connection, or null once the listener is disposed.</summary>
    ValueTask<IConnection?> AcceptAsync(CancellationToken cancellation);
}

/// <summary>
/// A bidirectional, ordered byte stream. One receive and one send may be in progress at a time, each from its own loop.
/// Every network failure is an <see cref="IOException"/>. After a failure or <see cref="Abort"/> the connection cannot be used any more.
/// </summary>
public interface IConnection : IAsyncDisposable
{
    /// <summary>Gets the address of the peer.</summary>
    EndPoint Remote { get; }

    /// <summary>Gets the local address.</summary>
    EndPoint Local { get; }

    /// <summary>
    /// Gets the number of bytes that the system has accepted for the peer, including those of a send in progress. Shows whether a slow peer
    /// still reads. 0 where it is not counted.
    /// </summary>
    long SentBytes => 0;

    /// <summary>Gets whether a <see cref="PollLoop"/> serves the connection.</summary>
    internal bool IsOnLoop => false;

    /// <summary>Gets whether the host has other addresses, so that another connection can reach another server.</summary>
    bool HasOtherAddresses => false;

    /// <summary>Notes that the server does not answer. The next connection to the host begins with the address after this one.</summary>
    void MarkSilent() { }

    /// <summary>
    /// Completes when data or the end of the stream can be received. The caller needs no buffer until then, so an idle connection holds
    /// none.
    /// </summary>
    ValueTask WaitReadableAsync(CancellationToken cancellation);

    /// <summary>Receives at least one byte. Returns 0 when the peer has closed its side.</summary>
    ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation);

    /// <summary>
    /// Receives after <see cref="WaitReadableAsync"/>. Returns -1 if there is no data after all, so that the caller can return its buffer
    /// before it waits again.
    /// </summary>
    ValueTask<int> ReceiveIfAnyAsync(PooledBuffer target, CancellationToken cancellation) => ReceiveAsync(target.Memory, cancellation);

    /// <summary>
    /// Sends all segments in order, coalesced, and file regions with sendfile where the system has it. Does not release the regions. The
    /// caller may reuse the segments afterwards.
    /// </summary>
    ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation);

    /// <summary>
    /// Defers work, such as sending a response, until the calling thread has served all connections that are ready. Waking a peer for each
    /// single response costs more than the response itself. Returns false if the thread serves no other connection at present: the caller
    /// then does the work at once.
    /// </summary>
    bool TryPutOff(IPutOff work) => false;

    /// <summary>
    /// Gets how long the calling thread has served the current connection while others may be waiting; zero where connections do not share
    /// threads. Beyond <see cref="TransportLimits.LongestTurn"/> the caller should await <see cref="YieldAsync"/>.
    /// </summary>
    TimeSpan TurnTime => TimeSpan.Zero;

    /// <summary>
    /// Gets how long the data that the current turn began with has waited, for the calling thread and within the turn. An estimate: the
    /// system does not say when data has arrived.
    /// </summary>
    TimeSpan WaitTime => TurnTime;

    /// <summary>Completes after the calling thread has served its other connections.</summary>
    ValueTask YieldAsync() => default;

    /// <summary>Closes the connection at once. Pending calls fail.</summary>
    void Abort();

    /// <summary>
    /// As <see cref="Abort"/>, and discards what the peer has not received yet. Otherwise the system could deliver it much later, when a
    /// network is whole again.
    /// </summary>
    void Discard() => Abort();

    /// <summary>
    /// Gets whether the peer has closed its side and everything that it has sent was received. False where it is not known.
    /// </summary>
    bool HasPeerClosed => false;

    /// <summary>
    /// As <see cref="HasPeerClosed"/>, but ignores up to <paramref name="unreadBytes"/> that were not received: an encrypted connection
    /// ends with a message of its own.
    /// </summary>
    bool HasPeerEnded(int unreadBytes) => HasPeerClosed;
}

/// <summary>Work that is deferred with <see cref="IConnection.TryPutOff"/>.</summary>
public interface IPutOff
{
    /// <summary>Does the work. Must not block or throw.</summary>
    void Run();
}
