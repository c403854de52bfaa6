using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime;

/// <summary>Accepts TCP connections on a socket.</summary>
/// <param name="socket">A bound, listening socket.</param>
/// <param name="buffers">Buffers for the sends of its connections.</param>
/// <param name="nextLoop">Returns the loop that serves the next connection. Used on Linux only.</param>
internal sealed class SocketListener(Socket socket, BufferPool buffers, Func<PollLoop> nextLoop) : IListener
{
    private volatile bool disposed;

    internal Socket Socket => socket;

    /// <inheritdoc cref="SocketTransport.Descriptors"/>
    public DescriptorBudget? Descriptors { get; init; }

    /// <summary>Gets the reader for file regions that are not in the page cache. Null: the socket threads read them.</summary>
    public DiskReads? Disk { get; init; }

    /// <inheritdoc cref="SocketTransport.FitsSendBuffers"/>
    public bool FitsSendBuffers { get; init; }

    public IPEndPoint Local { get; } = (IPEndPoint)socket.LocalEndPoint!;

    public async ValueTask<IConnection?> AcceptAsync(CancellationToken cancellation)
    {
        try
        {
            Socket accepted = await socket.AcceptAsync(cancellation);
            try
            {
                if (Descriptors is { } budget && !OperatingSystem.IsWindows() && accepted.Handle >= budget.ConnectionsBelow)
                    throw new OutOfDescriptorsException(budget.Limit);
                accepted.NoDelay = true;
                if (FitsSendBuffers)
                    SendBuffers.Fit(accepted, ((IPEndPoint)accepted.RemoteEndPoint!).Address);
                return OperatingSystem.IsLinux()
                    ? new PolledConnection(accepted, buffers, nextLoop(), Disk)
                    : new SocketConnection(accepted, buffers, Disk);
            }
            catch
            {
                accepted.Dispose();
                throw;
            }
        }
        catch (Exception e) when (disposed && e is SocketException or ObjectDisposedException)
        {
            return null;
        }
        catch (SocketException e)
        {
            throw new IOException($"cannot accept on {Local}: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        disposed = true;
        socket.Dispose();
    }
}
