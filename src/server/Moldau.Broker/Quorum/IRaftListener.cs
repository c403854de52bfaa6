using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Represents a state machine over the metadata log. A node has two: the controller, and the publisher that applies the metadata to this
/// node. Each listener receives the log at its own pace and in order: the next call is made when the task of the previous one has
/// completed. Listeners may append to the log during a call.
/// </summary>
public interface IRaftListener
{
    /// <summary>Handles a committed batch. Batches arrive in offset order without gaps; control batches are empty.</summary>
    ValueTask HandleCommitAsync(CommittedBatch batch);

    /// <summary>
    /// Replaces the listener's state by a snapshot, at the start or when the log no longer contains the next batch. The reader is closed
    /// after the call.
    /// </summary>
    ValueTask HandleSnapshotAsync(SnapshotReader snapshot);

    /// <summary>
    /// Handles a change of the leader or the epoch, at its place between the committed batches. When this node becomes the leader, the
    /// listener has received everything that was committed before.
    /// </summary>
    /// <param name="leaderId">The leader's node id; -1 if there is none.</param>
    /// <param name="epoch">The epoch.</param>
    ValueTask HandleLeaderChangeAsync(int leaderId, int epoch);
}

/// <summary>Represents a committed batch of the metadata log.</summary>
/// <param name="BaseOffset">The first offset.</param>
/// <param name="LastOffset">The last offset.</param>
/// <param name="Epoch">The leader epoch of the append.</param>
/// <param name="AppendTimestampMs">The time of the append.</param>
/// <param name="SizeInBytes">The size in the log.</param>
/// <param name="Records">The metadata records; empty for a control batch.</param>
public sealed record CommittedBatch(
    long BaseOffset,
    long LastOffset,
    int Epoch,
    long AppendTimestampMs,
    int SizeInBytes,
    IReadOnlyList<MetadataRecord> Records
);
