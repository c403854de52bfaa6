using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Directories;

namespace Moldau.Broker.Replication;

/// <summary>
/// Keeps what a follower truncates in a stray folder, if it may have been acknowledged: the leader may have gone back in time, and this
/// replica be the only witness (docs/design/damage.md#late-witnesses).
/// </summary>
/// <param name="allowsUncleanElection">Returns whether a topic accepts such losses.</param>
/// <param name="logger">Gets the offsets and the folder.</param>
internal sealed class CutRecords(Func<string, bool> allowsUncleanElection, ILogger logger)
{
    /// <summary>Returns whether a log is marked as one that may be of another history than its leader's.</summary>
    public static bool IsMarked(HostedPartition partition) => partition.ReturnMark is not null || partition.IsHistoryUnknown;

    /// <summary>Called before a log is truncated to an offset, or begins again there. Blocking.</summary>
    /// <param name="followed">The replica.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="isLastCopy">Whether tiered storage is known to lack some of the records from there on.</param>
    /// <exception cref="IOException">The directory is offline or lacks the space. The log must not be changed.</exception>
    public void KeepFrom(FollowedPartition followed, long offset, bool isLastCopy = false)
    {
        HostedPartition partition = followed.Partition;
        // A log that begins again also drops the records before the offset. Retention or a trim has passed those on the leader.
        long from = Math.Max(offset, partition.Log.LocalStartOffset),
            end = Math.Min(partition.KeptFrom, partition.Log.LogEndOffset);
        if (from >= end || !(isLastCopy || (!followed.IsAccepted && (IsMarked(partition) || MayBeAcknowledged(followed, from)))))
            return;
        string folder = StrayTail.Keep(partition.Log, from);
        partition.KeptFrom = from;
        if (isLastCopy)
            logger.LastCopyKept(partition.Name.ToString(), from, end - 1, folder);
        else if (partition.ReturnMark is not null)
            logger.ReturnedRecordsKept(partition.Name.ToString(), from, end - 1, folder);
        else if (partition.IsHistoryUnknown)
            logger.OtherHistoryKept(partition.Name.ToString(), from, end - 1, folder);
        else
            logger.CutRecordsKept(partition.Name.ToString(), from, end - 1, folder);
    }

    // The high watermark is seconds old after a crash. A leader that was in sync when the records were written has the committed ones.
    private bool MayBeAcknowledged(FollowedPartition followed, long from)
    {
        PartitionLog log = followed.Partition.Log;
        return (from < followed.Partition.HighWatermark || log.EpochForOffset((Offset)from).Value < followed.LeaderInSyncSince)
            && log.FlushOnAppend
            && !allowsUncleanElection(log.Partition.Topic);
    }
}
