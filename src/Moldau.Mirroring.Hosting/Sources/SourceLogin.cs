using Moldau.Broker;
using Moldau.Client;

namespace Moldau.Mirroring.Hosting.Sources;

/// <summary>Turns the properties of a source into the options of a client.</summary>
internal static class SourceLogin
{
    /// <summary>Returns options with the security of the source.</summary>
    /// <exception cref="MirrorException">The properties are invalid, or refer to what this node does not allow or have.</exception>
    public static ClientOptions ApplyTo(ClientOptions options, MirrorDefinition definition, BrokerNode node) =>
        definition.SourceConfig.Count == 0
            ? options
            : throw MirrorException.Invalid($"node {node.Options.NodeId} cannot resolve the properties of the source");
}
