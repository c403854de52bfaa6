using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Storage;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Changes the log of a follower for the leader of an epoch. The log itself refuses a change once a later epoch has begun, so that a
/// fetcher that is still running cannot change the log of a new leader. Thread-safe.
/// </summary>
internal sealed class PartitionFollower(HostedPartition partition, GuardedState shared, BrokerId self)
{
    private readonly PartitionLog log = partition.Log;
    private readonly PartitionState state = shared.State;
    private volatile bool isFreshCopy;

    /// <summary>
    /// Gets whether the whole log was copied from the current leader, and this replica has yet to join the ISR. Until then that leader
    /// keeps the tombstones and markers that the copy needs (docs/design/replication.md#tombstones).
    /// </summary>
    public bool IsFreshCopy => isFreshCopy;

    /// <summary>Gets from where this node continues to fetch; null if it leads, nobody leads, or the replica may not follow.</summary>
    public FollowerPosition? FollowerPosition
    {
        get
        {
            lock (shared.Gate)
            {
                if (state.IsLeader || state.Leader == BrokerId.None || partition.Check(ReplicaUse.Follow).IsRefused)
                    return null;
                return new FollowerPosition(state.Leader, state.LeaderEpoch, log.LogStartOffset, log.LogEndOffset, log.LatestEpoch);
            }
        }
    }

    /// <summary>Called when the log is empty, and is copied from the leader of an epoch. Ignored if a later epoch has begun.</summary>
    public void CopyBegins(LeaderEpoch leaderEpoch)
    {
        lock (shared.Gate)
            isFreshCopy |= state.LeaderEpoch == leaderEpoch;
    }

    /// <summary>
    /// Called for each response of the leader of an epoch: takes over its high watermark and log start, as far as this log reaches. Ignored
    /// if this node no longer follows that leader.
    /// </summary>
    public void LeaderReported(long leaderHighWatermark, long leaderLogStart, LeaderEpoch leaderEpoch)
    {
        bool hasAdvanced;
        lock (shared.Gate)
        {
            if (state.IsLeader || state.LeaderEpoch != leaderEpoch)
                return;
            state.Appended(log.LogEndOffset, shared.NowMs);
            hasAdvanced = state.LeaderHighWatermark((Offset)leaderHighWatermark) && shared.Publish();
            if (isFreshCopy && state.LogEnd >= leaderHighWatermark && state.Isr.Contains(self))
                isFreshCopy = false;
        }

        if (leaderLogStart > log.LogStartOffset)
            log.DeleteRecords((Offset)Math.Min(leaderLogStart, partition.HighWatermark));
        if (hasAdvanced)
            partition.Watchers.Wake();
    }

    /// <summary>
    /// Appends batches that were fetched from the leader of an epoch. Returns FENCED_LEADER_EPOCH if this node no longer follows that
    /// leader: nothing was appended. Other errors are those of <see cref="PartitionLog.AppendAsFollower"/>.
    /// </summary>
    /// <exception cref="RecordFormatException">A batch is damaged. Nothing was appended.</exception>
    /// <exception cref="UnexpectedAppendOffsetException">The first offset is below the log end. Nothing was appended.</exception>
    public ErrorCode AppendAsFollower(ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch) =>
        Follows(leaderEpoch) ? log.AppendAsFollower(records, leaderEpoch).Error : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes everything from an offset on, because the leader of an epoch has other records there. Returns FENCED_LEADER_EPOCH as
    /// <see cref="AppendAsFollower"/> does. Blocks on the disk.
    /// </summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public ErrorCode TruncateAsFollower(Offset end, LeaderEpoch leaderEpoch) =>
        Follows(leaderEpoch) ? Complete(log.TruncateTo(end, leaderEpoch), leaderEpoch) : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes all records and continues at an offset, because the leader of an epoch no longer has what follows the log end. Errors and
    /// exceptions as <see cref="TruncateAsFollower"/>.
    /// </summary>
    public ErrorCode RestartAsFollower(Offset start, LeaderEpoch leaderEpoch) =>
        Follows(leaderEpoch) ? Complete(log.TruncateFullyAndStartAt(start, leaderEpoch), leaderEpoch) : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes all records and continues after a segment in the tier. Errors and exceptions as <see cref="TruncateAsFollower"/>.
    /// </summary>
    public ErrorCode RestartAsFollower(TieredStart start, LeaderEpoch leaderEpoch) =>
        Follows(leaderEpoch) ? Complete(start.Apply(log, leaderEpoch), leaderEpoch) : ErrorCode.FencedLeaderEpoch;

    /// <summary>Called with the lock held, before the state takes a change of the metadata.</summary>
    public void MetadataChanging(PartitionRegistration next) => isFreshCopy = isFreshCopy && ContinuesCopy(next);

    private bool Follows(LeaderEpoch leaderEpoch)
    {
        lock (shared.Gate)
            return !partition.Check(ReplicaUse.Finish).IsRefused && !state.IsLeader && state.LeaderEpoch == leaderEpoch;
    }

    /// <summary>
    /// Called when the log was truncated for the leader of an epoch. Returns FENCED_LEADER_EPOCH if a later epoch has begun since, which
    /// has read the offsets of the truncated log.
    /// </summary>
    private ErrorCode Truncated(LeaderEpoch leaderEpoch)
    {
        lock (shared.Gate)
        {
            if (state.LeaderEpoch != leaderEpoch)
                return ErrorCode.FencedLeaderEpoch;
            state.Truncated(log.LogEndOffset);
            shared.Publish();
        }

        partition.WakeAll();
        return ErrorCode.None;
    }

    // Another node may have led in an epoch that was skipped. The entry into the ISR cannot wait for the leader's next response: an idle
    // partition has none.
    private bool ContinuesCopy(PartitionRegistration next) =>
        next.Leader == state.Leader && next.LeaderEpoch <= state.LeaderEpoch + 1 && (state.Isr.Contains(self) || !next.Isr.Contains(self));

    private ErrorCode Complete(ErrorCode error, LeaderEpoch leaderEpoch) => error == ErrorCode.None ? Truncated(leaderEpoch) : error;
}
