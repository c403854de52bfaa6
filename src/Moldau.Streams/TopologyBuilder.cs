using Moldau.Client.Serialization;

namespace Moldau.Streams;

/// <summary>Builds the topology of an application. Not thread-safe.</summary>
/// <param name="applicationId">The name of the application: its consumer group, and the prefix of its internal topics.</param>
/// <param name="serdes">The serializers of keys and values; by default <see cref="SerdeSet.Default"/>.</param>
public sealed class TopologyBuilder(string applicationId, SerdeSet? serdes = null)
{
    internal SerdeSet Serdes { get; } = serdes ?? SerdeSet.Default;

    /// <summary>Returns the topology.</summary>
    /// <exception cref="TopologyException">The topology is invalid.</exception>
    public Topology Build() => new(applicationId);
}
