using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Broker.Peers;

/// <summary>
/// Connects to other nodes, at the last known address of a host while DNS fails or is slow. Many connections are opened on first use, and
/// would otherwise fail although the nodes reach each other. The handshake detects an address that another node has got. Thread-safe.
/// </summary>
internal sealed class PeerTransport(ITransport network, IScheduler scheduler) : ITransport
{
    /// <summary>Maximum number of hosts whose addresses are kept.</summary>
    private const int HostsMax = 4096;

    /// <summary>When the last known address is tried too. Resolvers wait 5 s for a server, and a request to a voter has 2 s.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private ConcurrentDictionary<string, KnownHost> Hosts { get; init; } = new(StringComparer.Ordinal);

    // The transport on the loops resolves no names for its callers.
    private ITransport? Resolver { get; init; }

    ITransport ITransport.OnLoops => new PeerTransport(network.OnLoops, scheduler) { Hosts = Hosts, Resolver = Resolver ?? network };

    public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        Task<IConnection> byName = ConnectByNameAsync(host, port, cancellation);
        if (!Hosts.TryGetValue(host, out KnownHost? known))
            return await byName;
        if (!await byName.EndsWithinAsync(Patience, scheduler))
            Refresh(host, known);
        else if (!IsUnresolved(byName.Exception?.InnerException))
            return await byName;
        Task<IConnection> byAddress = network.ConnectAsync(known.Address.ToString(), port, cancellation).AsTask();
        IConnection first = await Race.FirstSuccess(byName, byAddress);
        _ = CloseUnlessAsync(first, byName);
        _ = CloseUnlessAsync(first, byAddress);
        return first;
    }

    public IListener Listen(string host, int port) => network.Listen(host, port);

    private static bool IsUnresolved(Exception? failure) =>
        failure?.GetBaseException()
            is SocketException
            {
                SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery
            };

    private static async Task CloseUnlessAsync(IConnection used, Task<IConnection> attempt)
    {
        try
        {
            if (await attempt is { } other && other != used)
                await other.DisposeAsync();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The other attempt has succeeded.
        }
    }

    private async Task<IConnection> ConnectByNameAsync(string host, int port, CancellationToken cancellation)
    {
        IConnection connection = await network.ConnectAsync(host, port, cancellation);
        if (Hosts.Count > HostsMax)
            Hosts.Clear();
        if (!IPAddress.IsValid(host) && connection.Remote is IPEndPoint remote)
            Hosts[host] = new KnownHost { Address = remote.Address };
        return connection;
    }

    // The caller cancels the slower attempt. Without a lookup of its own, a slow DNS server could never correct the address.
    private void Refresh(string host, KnownHost known)
    {
        if (!known.Lookup.IsCompleted)
            return;
        known.Lookup = scheduler.RunBlockingOn("dns", () =>
        {
            if ((Resolver ?? network).AddressesOf(host) is [var first, ..] all && !all.Contains(known.Address))
                known.Address = first;
        });
    }

    private sealed class KnownHost
    {
        public required IPAddress Address { get; set; }

        public Task Lookup { get; set; } = Task.CompletedTask;
    }
}
