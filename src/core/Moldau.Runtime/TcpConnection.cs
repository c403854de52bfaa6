using System.Net;
using System.Net.Sockets;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>Common part of TCP connections: addresses, closing, and the count of sent bytes.</summary>
internal abstract class TcpConnection(Socket socket) : IConnection
{
    private int closed;
    private long sentBytes;

    public EndPoint Remote { get; } = socket.RemoteEndPoint!;

    public EndPoint Local { get; } = socket.LocalEndPoint!;

    public long SentBytes => Volatile.Read(ref sentBytes);

    /// <summary>Gets what is called if the server does not answer; null if the host has no other address.</summary>
    public Action? Silent { get; init; }

    public bool HasOtherAddresses => Silent is not null;

    bool IConnection.IsOnLoop => this is PolledConnection;

    protected internal Socket Socket => socket;

    public abstract ValueTask WaitReadableAsync(CancellationToken cancellation);

    public abstract ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation);

    public abstract ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation);

    public virtual ValueTask<int> ReceiveIfAnyAsync(PooledBuffer target, CancellationToken cancellation) =>
        ReceiveAsync(target.Memory, cancellation);

    public void MarkSilent() => Silent?.Invoke();

    public virtual bool TryPutOff(IPutOff work) => false;

    public virtual TimeSpan TurnTime => TimeSpan.Zero;

    public virtual TimeSpan WaitTime => TimeSpan.Zero;

    public virtual ValueTask YieldAsync() => default;

    /// <summary>Counts bytes that the socket accepted. One send is in progress at a time, so there is only one writer.</summary>
    public void CountSent(int bytes) => Volatile.Write(ref sentBytes, sentBytes + bytes);

    public void Abort() => Close();

    public void Discard()
    {
        try
        {
            socket.LingerState = new LingerOption(enable: true, seconds: 0);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Closed already.
        }

        Close();
    }

    public bool HasPeerClosed
    {
        get
        {
            try
            {
                return socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    public virtual bool HasPeerEnded(int unreadBytes) => HasPeerClosed;

    public ValueTask DisposeAsync()
    {
        // A last response may still be in the system's send buffer. Shutdown lets the system deliver it before the socket closes.
        if (Volatile.Read(ref closed) == 0)
        {
            try
            {
                socket.Shutdown(SocketShutdown.Send);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The peer has already closed the connection.
            }
        }

        Close();
        return ValueTask.CompletedTask;
    }

    /// <summary>Called once, when the socket has been closed.</summary>
    protected abstract void Closed();

    protected static IOException Broken(Exception cause) => new($"connection lost: {cause.Message}", cause);

    private void Close()
    {
        if (Interlocked.Exchange(ref closed, 1) != 0)
            return;
        socket.Dispose();
        Closed();
    }
}
