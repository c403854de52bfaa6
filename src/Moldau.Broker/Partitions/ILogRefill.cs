using Moldau.Metadata.Image;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Fills logs from the backup, before their partitions are served.</summary>
internal interface ILogRefill
{
    /// <summary>Returns whether a node that has no complete log of a partition gets it from the backup.</summary>
    bool IsFor(PartitionRegistration partition, int node);

    /// <summary>Returns whether the backup may have records for an empty replica, whose log has not just been filled.</summary>
    bool MayHaveRecords(HostedPartition replica);

    /// <summary>
    /// Returns whether the backup has a later history than the log of a new leader. Returns null until the backup has been read for that
    /// leader epoch; the caller asks again.
    /// </summary>
    bool? HasGoneOnWithout(PartitionLog log, PartitionChange partition);

    /// <summary>Returns whether a log is being filled.</summary>
    bool IsRunning(PartitionLog log);

    /// <summary>Begins to fill a new log that has no topic id, and gives it the id at the end.</summary>
    /// <param name="log">The log.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="isWanted">Returns whether the node still has the log.</param>
    void Begin(PartitionLog log, PartitionChange partition, Func<bool> isWanted);
}
