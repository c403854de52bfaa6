using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>An endpoint of a voter.</summary>
/// <param name="Listener">Name of the listener in upper case.</param>
/// <param name="Host">Host name or address.</param>
/// <param name="Port">TCP port.</param>
public readonly record struct VoterEndpoint(string Listener, string Host, int Port);

/// <summary>An entry of a voter set. Immutable.</summary>
/// <param name="Key">Node id and directory id.</param>
/// <param name="Endpoints">The controller listeners in the order of the configuration.</param>
/// <param name="MinKRaftVersion">Lowest supported kraft.version.</param>
/// <param name="MaxKRaftVersion">Highest supported kraft.version.</param>
public sealed record VoterNode(ReplicaKey Key, IReadOnlyList<VoterEndpoint> Endpoints, short MinKRaftVersion, short MaxKRaftVersion)
{
    /// <summary>Gets the node id.</summary>
    public int Id => Key.Id;

    /// <summary>
    /// Returns whether <paramref name="key"/> identifies this voter. A voter without a directory id is identified by its node id alone.
    /// </summary>
    public bool Is(ReplicaKey key) => key.Id == Key.Id && (!Key.HasDirectory || Key.DirectoryId == key.DirectoryId);

    /// <summary>Returns whether the voter supports a level of kraft.version.</summary>
    public bool Supports(short kraftVersion) => kraftVersion >= MinKRaftVersion && kraftVersion <= MaxKRaftVersion;

    // Kafka writes the endpoints in any order.
    public bool Equals(VoterNode? other) =>
        other is not null
        && Key == other.Key
        && MinKRaftVersion == other.MinKRaftVersion
        && MaxKRaftVersion == other.MaxKRaftVersion
        && Endpoints.Count == other.Endpoints.Count
        && Endpoints.All(other.Endpoints.Contains);

    public override int GetHashCode() => Key.Id;
}
