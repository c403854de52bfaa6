using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>Provides what tiered storage must ask the backup, which shares its objects. Thread-safe.</summary>
internal interface ITierBackup
{
    /// <summary>Gets whether restore points may need objects that the tier no longer has. The backup then deletes them.</summary>
    bool HasRestorePoints { get; }

    /// <summary>Returns whether a deleted topic keeps its segments, because it can be restored.</summary>
    bool KeepsDeleted(Uuid topicId);

    /// <summary>Returns whether a leader deletes no segments, because the backup has their last copy.</summary>
    bool KeepsSegments(HostedPartition partition);

    /// <summary>Leaves the objects with a path to the backup.</summary>
    Task ReleaseAsync(string path, CancellationToken cancellation);

    /// <summary>Returns the segments of a partition that the store has and its metadata lack, in the order of their offsets.</summary>
    /// <exception cref="TierException">The store has failed.</exception>
    Task<IEnumerable<RemoteSegment>> FindUnrecordedAsync(RemotePartition partition, RemoteLog recorded, CancellationToken cancellation);
}
