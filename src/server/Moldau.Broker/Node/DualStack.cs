using System.Net;
using System.Net.Sockets;
using Moldau.Broker.Requests.Connections;
using Moldau.Runtime;

namespace Moldau.Broker.Node;

/// <summary>
/// Lets a listener on 0.0.0.0 accept IPv6 too, if clients are sent to an IPv6 address. Java does so for every such listener, which would
/// open ports that a firewall for IPv4 does not cover.
/// </summary>
internal static class DualStack
{
    /// <summary>How long the start waits for the name service.</summary>
    private static readonly TimeSpan LookupTime = TimeSpan.FromSeconds(5);

    /// <summary>Binds a listener, and returns its endpoint with the actual port.</summary>
    public static async Task<ListenerEndpoint> BindAsync(
        NodeContext node,
        NetworkServer network,
        ListenerOptions listener,
        ListenerEndpoint endpoint
    )
    {
        if (!IsCandidate(listener, node.Options.Listeners))
            return network.Bind(endpoint);
        bool hasIPv6 = false;
        Task lookup = node.Scheduler.RunBlocking(() => hasIPv6 = node.Transport.AddressesOf(listener.AdvertisedHost).Any(NeedsIPv6));
        if (!await lookup.EndsWithinAsync(LookupTime, node.Scheduler))
            return BindIPv4($"the lookup of {listener.AdvertisedHost} takes too long");
        if (!hasIPv6)
            return network.Bind(endpoint);
        try
        {
            ListenerEndpoint bound = network.Bind(endpoint with { Host = "::" });
            node.Logger.ServingIPv6(listener.Name, bound.Port, listener.AdvertisedHost);
            return bound;
        }
        catch (IOException e)
        {
            return BindIPv4(e.Message);
        }

        // Only this node reaches its controller at localhost, and it does so with IPv4 too.
        bool NeedsIPv6(IPAddress address) => IsIPv6(address) && (listener.ServesBroker || !IPAddress.IsLoopback(address));

        ListenerEndpoint BindIPv4(string reason)
        {
            ListenerEndpoint bound = network.Bind(endpoint);
            node.Logger.NotServingIPv6(listener.Name, reason);
            return bound;
        }
    }

    // A listener that shares the port is the one for IPv6.
    private static bool IsCandidate(ListenerOptions listener, IEnumerable<ListenerOptions> all) =>
        listener is { Host: "0.0.0.0" } and ({ IsAdvertised: true } or { ServesController: true })
        && (listener.Port == 0 || all.Count(each => each.Port == listener.Port) == 1);

    // No client connects to a link-local address, which most machines have.
    private static bool IsIPv6(IPAddress address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false };
}
