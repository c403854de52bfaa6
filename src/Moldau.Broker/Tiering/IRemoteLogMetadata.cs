using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Represents <c>__remote_log_metadata</c> for one node. The node reads a partition of that topic while it follows a partition whose
/// records go there, or leads it; it then knows the segments of all partitions whose records go there. Thread-safe.
/// </summary>
internal interface IRemoteLogMetadata
{
    /// <summary>
    /// Occurs when <see cref="Find"/> has a new result for a followed partition, also the first one, unless it had that when the partition
    /// was followed. Handlers run on the scheduler, perhaps at the same time; they must neither block nor throw.
    /// </summary>
    event Action<RemotePartition>? Changed;

    /// <summary>Keeps the metadata of a partition up to date until the result is disposed.</summary>
    IDisposable Follow(RemotePartition partition);

    /// <summary>Returns the segments of a partition as they are known now; null until its metadata has been read to the end once.</summary>
    RemoteLog? Find(RemotePartition partition);

    /// <summary>Returns the segments of a followed partition, with every change that was committed before the call.</summary>
    /// <exception cref="TierException">The topic could not be read in time.</exception>
    Task<RemoteLog> ReadLatestAsync(RemotePartition partition, CancellationToken cancellation);

    /// <summary>
    /// Records the state of a segment: the whole segment for <see cref="RemoteSegmentState.CopyStarted"/>, otherwise the change. Returns
    /// when the record is committed and <see cref="Find"/> has seen it, which ignores a change that the segment's state no longer allows.
    /// </summary>
    /// <param name="segment">The segment in its new state, of a followed or led partition.</param>
    /// <param name="leaderEpoch">The epoch in which this node leads the segment's partition, or the last one known.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TierException">The record may or may not have been written.</exception>
    Task WriteAsync(RemoteSegment segment, int leaderEpoch, CancellationToken cancellation);

    /// <summary>
    /// Returns the partitions that have segments, and whose metadata is in a partition of the topic that this node leads.
    /// </summary>
    IReadOnlyList<RemotePartition> Led();
}
