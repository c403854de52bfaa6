using Moldau.Broker;

namespace Moldau.Hosting;

/// <summary>Finds the address at which clients reach a node.</summary>
internal static class ClientAddress
{
    /// <summary>Returns the address that a started node gives to clients.</summary>
    public static string Of(BrokerNode node) => Of(node.Listeners.First(IsForClients));

    /// <summary>Returns the address that a listener gives to clients.</summary>
    public static string Of(ListenerOptions listener) =>
        $"{Bracket(listener.AdvertisedHost)}:{(listener.AdvertisedPort == 0 ? listener.Port : listener.AdvertisedPort)}";

    /// <summary>Returns whether clients use a listener.</summary>
    public static bool IsForClients(ListenerOptions listener) => listener is { ServesBroker: true, IsAdvertised: true };

    private static string Bracket(string host) => host.Contains(':') ? $"[{host}]" : host;
}
