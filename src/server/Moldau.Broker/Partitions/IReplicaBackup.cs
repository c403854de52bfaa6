using Moldau.Metadata.Image;
using Moldau.Replication.Opening;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Represents the backup as the replicas on this node need it. Called by the metadata publisher.</summary>
internal interface IReplicaBackup
{
    /// <summary>Returns what the backup has of a partition, as far as it has been read for this state of the partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="end">The offset up to which the replica is known to have had records.</param>
    /// <param name="returned">Its log, if that has returned with records. Their epochs are compared, and a loss is logged.</param>
    BackupCopy Compare(PartitionChange partition, long end, PartitionLog? returned);

    /// <summary>Has the backup read for <see cref="Compare"/>, in the background.</summary>
    void Read(PartitionChange partition);

    /// <summary>Returns whether this run is filling a log, or has filled it.</summary>
    RefillStage StageOf(PartitionLog log);

    /// <summary>Begins to fill a log. One with a topic id is continued, and a new one gets the id at the end.</summary>
    /// <param name="log">The log.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="isWanted">Returns whether the node still has the log.</param>
    void Fill(PartitionLog log, PartitionChange partition, Func<bool> isWanted);

    /// <summary>Called before the log of a deleted topic is closed. Blocking.</summary>
    void Deleting(HostedPartition partition);
}
