using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Changes the log of a follower for the leader of an epoch. The log itself refuses a change once a later epoch has begun, so that a
/// fetcher that is still running cannot change the log of a new leader.
/// </summary>
internal static class FollowerLog
{
    /// <summary>
    /// Appends batches that were fetched from the leader of an epoch. Returns FENCED_LEADER_EPOCH if this node no longer follows that
    /// leader: nothing was appended. Other errors are those of <see cref="PartitionLog.AppendAsFollower"/>.
    /// </summary>
    /// <exception cref="RecordFormatException">A batch is damaged. Nothing was appended.</exception>
    /// <exception cref="UnexpectedAppendOffsetException">The first offset is below the log end. Nothing was appended.</exception>
    public static ErrorCode AppendAsFollower(this HostedPartition partition, ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch) =>
        partition.Follows(leaderEpoch) ? partition.Log.AppendAsFollower(records, leaderEpoch).Error : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes everything from an offset on, because the leader of an epoch has other records there. Returns FENCED_LEADER_EPOCH as
    /// <see cref="AppendAsFollower"/> does. Blocks on the disk.
    /// </summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public static ErrorCode TruncateAsFollower(this HostedPartition partition, Offset end, LeaderEpoch leaderEpoch) =>
        partition.Follows(leaderEpoch)
            ? Complete(partition, partition.Log.TruncateTo(end, leaderEpoch), leaderEpoch)
            : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes all records and continues at an offset, because the leader of an epoch no longer has what follows the log end. Errors and
    /// exceptions as <see cref="TruncateAsFollower"/>.
    /// </summary>
    public static ErrorCode RestartAsFollower(this HostedPartition partition, Offset start, LeaderEpoch leaderEpoch) =>
        partition.Follows(leaderEpoch)
            ? Complete(partition, partition.Log.TruncateFullyAndStartAt(start, leaderEpoch), leaderEpoch)
            : ErrorCode.FencedLeaderEpoch;

    /// <summary>
    /// Removes all records and continues after a segment in the tier. Errors and exceptions as <see cref="TruncateAsFollower"/>.
    /// </summary>
    public static ErrorCode RestartAsFollower(this HostedPartition partition, TieredStart start, LeaderEpoch leaderEpoch) =>
        partition.Follows(leaderEpoch)
            ? Complete(partition, start.Apply(partition.Log, leaderEpoch), leaderEpoch)
            : ErrorCode.FencedLeaderEpoch;

    private static ErrorCode Complete(HostedPartition partition, ErrorCode error, LeaderEpoch leaderEpoch) =>
        error == ErrorCode.None ? partition.Truncated(leaderEpoch) : error;
}
