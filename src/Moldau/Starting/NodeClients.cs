using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Client;
using Moldau.Hosting;
using Moldau.Metadata.Configuration;

namespace Moldau.Starting;

/// <summary>Returns how clients in this process connect to a started node.</summary>
internal static class NodeClients
{
    /// <summary>Returns the options with which other nodes connect to this one.</summary>
    public static ClientOptions AsNode(BrokerNode started, ConfigValues values) =>
        At(started, NodeSecurity.ListenerOfBrokers(values)) with
        {
            Security = NodeSecurity.ToBrokers(values),
        };

    /// <summary>Returns the options for a listener, without a login.</summary>
    public static ClientOptions At(BrokerNode started, string listener) =>
        ClientOptions.For(
            ClientAddress.Of(started.Listeners.First(each => each.Name.Equals(listener, StringComparison.OrdinalIgnoreCase)))
        );
}
