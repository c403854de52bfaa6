using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Represents what the metadata of a partition say about its replica on this node.</summary>
internal readonly struct OwnReplica(PartitionRegistration known, int nodeId, LogStore store)
{
    /// <summary>Gets the directory from the metadata if this node has it and it is online.</summary>
    public Uuid? Directory =>
        known.DirectoryOf(nodeId) is { } id && store.Directories.Any(directory => directory.Id == id && !directory.IsOffline) ? id : null;

    /// <summary>Gets whether the replica was in a directory that this node no longer has.</summary>
    public bool IsDirectoryGone =>
        Directory is null && known.DirectoryOf(nodeId) is { } id && id != Uuid.UnassignedDirectory && id != Uuid.MigratingDirectory;

    /// <summary>
    /// Gets whether the log may exist in an offline directory. A new empty log in its place would make this node a leader without the
    /// records.
    /// </summary>
    public bool MayBeOffline =>
        Directory is null
        && known.DirectoryOf(nodeId) != Uuid.UnassignedDirectory
        && store.Directories.Any(static directory => directory.IsOffline);

    /// <summary>Gets whether the replica will lead whatever its log has, and the others will follow it.</summary>
    public bool IsLastCandidate =>
        known.Replicas.Length == 1
        || (known.Isr.IsEmpty && known.Elr.IsEmpty ? known.LastKnownElr : known.Isr.Concat(known.Elr)).SequenceEqual([nodeId]);

    /// <summary>Gets whether the replica has won an unclean election.</summary>
    public bool LeadsUncleanly => known is { RecoveryState: LeaderRecoveryState.Recovering, Replicas.Length: > 1 } && IsLastCandidate;

    /// <summary>Returns whether the replica has been given up for lack of space (<see cref="ReplicaSuspension"/>), and still lacks it.</summary>
    public bool IsSuspended(PartitionLog log) => known.DirectoryOf(nodeId) == Uuid.LostDirectory && !log.CanStoreRecords;
}
