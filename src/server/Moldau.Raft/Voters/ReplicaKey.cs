using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// Identifies a replica of the metadata log by node id and directory id, so that a node with a new disk is a different replica (KIP-853).
/// </summary>
/// <param name="Id">The node id.</param>
/// <param name="DirectoryId">The id of the directory; <see cref="Uuid.Zero"/> if it is unknown (kraft.version 0).</param>
public readonly record struct ReplicaKey(int Id, Uuid DirectoryId) : IComparable<ReplicaKey>
{
    /// <summary>Gets whether the directory id is known.</summary>
    public bool HasDirectory => DirectoryId != Uuid.Zero;

    public int CompareTo(ReplicaKey other)
    {
        int id = Id.CompareTo(other.Id);
        return id != 0 ? id : DirectoryId.CompareTo(other.DirectoryId);
    }

    public override string ToString() => HasDirectory ? $"{Id}:{DirectoryId}" : $"{Id}";
}
