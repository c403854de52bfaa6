using Moldau.Broker.Tests.Node;

namespace Moldau.Broker.Tests;

/// <summary>Opens a node to tests.</summary>
internal static class BrokerNodeExtensions
{
    extension(BrokerNode node)
    {
        public NodeServices Services => new(node);
    }
}
