using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime;

/// <summary>
/// Connects to a host that can have several addresses. Tries them in turn, and the next one too while an address does not respond, because
/// the system gives up a silent address only after two minutes. Later connections begin with the address after it. Thread-safe.
/// </summary>
/// <param name="resolve">Returns the addresses of a host.</param>
internal sealed class HostConnector(Func<string, CancellationToken, Task<IPAddress[]>> resolve)
{
    private readonly BlockingThreads connecting = new(TransportLimits.ConnectingThreads);
    private readonly ConcurrentDictionary<string, IPAddress> silent = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> severalAddresses = new(StringComparer.Ordinal);

    /// <summary>Opens a connection.</summary>
    /// <param name="host">The name or address.</param>
    /// <param name="port">The port.</param>
    /// <param name="cancellation">Ends the attempts.</param>
    /// <param name="isPolled">Whether the socket is for a <see cref="PollLoop"/>.</param>
    /// <exception cref="SocketException">The host is unknown, or refuses the connection at all addresses.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation, bool isPolled = false)
    {
        IPAddress[] addresses = IPAddress.TryParse(host, out IPAddress? single) ? [single] : await resolve(host, cancellation);
        if (addresses.Length == 0)
            throw new SocketException((int)SocketError.HostNotFound);
        if (addresses.Length == 1)
            return await ConnectAsync(addresses[0], port, isPolled, cancellation);
        if (severalAddresses.Count >= TransportLimits.SilentHosts)
            severalAddresses.Clear();
        severalAddresses[host] = addresses.Length;
        int first = silent.TryGetValue(host, out IPAddress? last) ? Array.IndexOf(addresses, last) + 1 : 0;
        return await ConnectFirstAsync(host, [.. addresses[first..], .. addresses[..first]], port, isPolled, cancellation);
    }

    /// <summary>
    /// Returns what notes that the server of a connection is silent, so that the next connection begins with the address after it; null if
    /// the host has a single address.
    /// </summary>
    public Action? MarkerOf(string host, Socket connected)
    {
        if (!severalAddresses.ContainsKey(host) || connected.RemoteEndPoint is not IPEndPoint { Address: var address })
            return null;
        return () => Remember(host, address);
    }

    private async Task<Socket> ConnectFirstAsync(
        string host,
        IPAddress[] addresses,
        int port,
        bool isPolled,
        CancellationToken cancellation
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Socket>> attempts = [];
        try
        {
            for (int next = 0; ; )
            {
                if (next < addresses.Length)
                    attempts.Add(ConnectAsync(addresses[next++], port, isPolled, ended.Token));
                TimeSpan patience = next < addresses.Length ? TransportLimits.SilentAddressTime : Timeout.InfiniteTimeSpan;
                Task<Socket> done;
                try
                {
                    done = await Task.WhenAny(attempts).WaitAsync(patience, cancellation);
                }
                catch (Exception e) when (e is TimeoutException or OperationCanceledException)
                {
                    Remember(host, addresses[next - 1]);
                    cancellation.ThrowIfCancellationRequested();
                    continue;
                }

                attempts.Remove(done);
                if (done.IsCompletedSuccessfully || (attempts.Count == 0 && next == addresses.Length))
                    return await done;
            }
        }
        finally
        {
            ended.Cancel();
            foreach (Task<Socket> attempt in attempts)
                _ = DiscardAsync(attempt);
        }
    }

    private void Remember(string host, IPAddress address)
    {
        if (silent.Count >= TransportLimits.SilentHosts)
            silent.Clear();
        silent[host] = address;
    }

    private static async Task DiscardAsync(Task<Socket> attempt)
    {
        try
        {
            (await attempt).Dispose();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // Another address was faster.
        }
    }

    private async Task<Socket> ConnectAsync(IPAddress address, int port, bool isPolled, CancellationToken cancellation)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            KeepAlive(socket);
            if (isPolled)
                await ConnectUnwatchedAsync(socket, new IPEndPoint(address, port), cancellation);
            else
                await socket.ConnectAsync(address, port, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // After an asynchronous call the runtime watches a socket for good, and its thread would be woken beside the loop for each response.
    private async Task ConnectUnwatchedAsync(Socket socket, IPEndPoint address, CancellationToken cancellation)
    {
        try
        {
            await using (cancellation.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket))
                await connecting.Run(() => socket.Connect(address));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException && cancellation.IsCancellationRequested)
        {
            // Closing the socket has ended the call.
        }

        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Keeps an idle connection alive, because load balancers and firewalls forget one that is silent for some minutes, without telling its
    /// ends. Not every system has all of these options; the connection then lives without them.
    /// </summary>
    internal static void KeepAlive(Socket socket)
    {
        Set(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, 1);
        Set(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, TransportLimits.KeepAliveSeconds);
        Set(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, TransportLimits.KeepAliveIntervalSeconds);
        Set(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, TransportLimits.KeepAliveProbes);

        void Set(SocketOptionLevel level, SocketOptionName name, int value)
        {
            try
            {
                socket.SetSocketOption(level, name, value);
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ProtocolOption or SocketError.OperationNotSupported)
            {
                // Wine, for example, lacks the options of TCP.
            }
        }
    }
}
