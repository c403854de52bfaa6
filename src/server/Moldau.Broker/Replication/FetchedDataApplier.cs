using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Recovery;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Replication;

/// <summary>Specifies how a partition continues after a response.</summary>
internal enum FetchOutcome
{
    /// <summary>The partition is fetched again at once.</summary>
    Continue,

    /// <summary>The leader has not applied the latest metadata yet. The partition is fetched again soon.</summary>
    RetrySoon,

    /// <summary>The leader refused the fetch. The partition is fetched again after <c>replica.fetch.backoff.ms</c>.</summary>
    BackOff,

    /// <summary>This node could not apply the response. The partition is fetched again after <c>replica.fetch.backoff.ms</c>.</summary>
    Failed,

    /// <summary>The fetch offset is not in the leader's log, or the epochs of the records do not fit that of the leader.</summary>
    OutOfRange,

    /// <summary>The leader has the fetch offset only in the tier.</summary>
    MovedToTier,
}

/// <summary>Applies what leaders have sent to the logs of this node. An error concerns one partition.</summary>
internal sealed class FetchedDataApplier(CutRecords cuts, IScheduler scheduler, ILogger logger)
{
    /// <summary>Pause before a follower tries again to save the start of a log.</summary>
    private static readonly TimeSpan LogStartRetry = TimeSpan.FromSeconds(1);

    // A log with records of a later epoch than that of its leader shows that the metadata quorum was lost: the epochs continue from an
    // older state of the metadata, and have been used before for other records. Followers then copy the whole log, and take records of the
    // leader for those of its own epoch. A leader and a controller that were cut off look the same, but not for as long as these retries
    // take.
    private const int ErrorsOfOutdatedLeader = 20;

    /// <summary>Appends the records of a response, or truncates the log if it differs from the leader's.</summary>
    public async ValueTask<FetchOutcome> ApplyAsync(FollowedPartition followed, FetchResponse.PartitionData data)
    {
        if (followed.IsStartingFromTier)
            return FetchOutcome.RetrySoon;
        if (data.ErrorCode != 0)
            return OutcomeOf((ErrorCode)data.ErrorCode);
        try
        {
            if (data.DivergingEpoch.EndOffset < 0 && FetchedBatches.BeginAfter(data.Records.Memory, followed.Epoch))
                return FetchOutcome.OutOfRange;
            if (data.DivergingEpoch is not { EndOffset: >= 0 } end)
                return OutcomeOfChange(await AppendAsync(followed, data, Plausible(followed, data.Records.Memory)));
            Offset cut = Truncations.DivergenceFrom(followed.Partition.Log, (LeaderEpoch)end.Epoch, (Offset)end.EndOffset);
            return AwaitsRepair(followed, Math.Min(cut, end.EndOffset))
                ? FetchOutcome.RetrySoon
                : OutcomeOfChange(await TruncateAsync(followed, cut));
        }
        catch (Exception failure) when (failure is RecordFormatException or IOException)
        {
            return Failed(followed, failure);
        }
    }

    /// <summary>
    /// Continues a partition whose fetch offset is not in the leader's log: at the end of the leader's log if that is shorter (after an
    /// unclean election), or at its start if the leader has deleted what would follow here.
    /// </summary>
    /// <exception cref="Client.KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<FetchOutcome> ResetAsync(FollowedPartition followed, FetchResponse.PartitionData data, LeaderConnection leader)
    {
        HostedPartition partition = followed.Partition;
        try
        {
            (ErrorCode error, Offset end) = await leader.FindOffsetAsync(followed, SpecialOffsets.Latest);
            if (error != ErrorCode.None)
                return OutcomeOf(error);
            // The leader is still in its epoch, so that its log did have the records when it sent them.
            bool hasLaterRecords = data.ErrorCode == 0,
                isLater = partition.Log.LatestEpoch > followed.Epoch;
            if ((hasLaterRecords || isLater) && followed.Errors < ErrorsOfOutdatedLeader)
                return FetchOutcome.RetrySoon;
            if (hasLaterRecords)
                error = await AppendAsync(followed, data, FetchedBatches.InEpoch(data.Records.Memory, followed.Epoch));
            else if (end < partition.Log.LogEndOffset && !isLater)
                error = await TruncateAsync(followed, end);
            else if (isLater && Truncations.UncommittedAfter(partition.Log, followed.Epoch, partition.HighWatermark) is { } late)
                error = await TruncateAsync(followed, late);
            else
            {
                (error, Offset start) = await leader.FindOffsetAsync(followed, SpecialOffsets.Earliest);
                if (error != ErrorCode.None)
                    return OutcomeOf(error);
                // The leader's log has changed since the fetch. If the next one fails too, it must not be repeated without a pause.
                if (start <= partition.Log.LogEndOffset && !isLater)
                    return FetchOutcome.RetrySoon;
                error = await RestartAsync(followed, start);
            }

            return OutcomeOfChange(error);
        }
        catch (Exception failure) when (failure is RecordFormatException or IOException)
        {
            return Failed(followed, failure);
        }
    }

    /// <summary>Marks the log as uncompared, like the leader's, so that what it cuts off is kept. Returns false if that fails.</summary>
    public Task<bool> TryMarkAsync(FollowedPartition followed) => TryAsync(followed, async () =>
        {
            await followed.Partition.Uncompared!.MarkAsync(followed.Partition.Log);
            return ErrorCode.None;
        });

    /// <summary>Puts the log aside from where the epoch of an offset begins. Returns false if that fails.</summary>
    public Task<bool> TryDropEpochAsync(FollowedPartition followed, Offset offset)
    {
        PartitionLog log = followed.Partition.Log;
        long start = Math.Max(log.Epochs.LastOrDefault(each => each.StartOffset <= offset).StartOffset, log.LocalStartOffset);
        followed.IsAccepted = false;
        return TryAsync(followed, () => TruncateAsync(followed, (Offset)start));
    }

    /// <summary>Lets a log without records begin at the earlier start of its leader. Returns false if that fails.</summary>
    public Task<bool> TryStartAtAsync(FollowedPartition followed, Offset start)
    {
        logger.StartGivenUp(followed.ToString(), followed.Leader, followed.Partition.Log.LogStartOffset, start);
        return TryAsync(followed, () => RestartAsync(followed, start));
    }

    /// <summary>Ends the question to the leader. A log that never had the last deleted record takes its epoch from the answer.</summary>
    public async Task LeaderAnsweredAsync(FollowedPartition followed, ReplicaRecords answer)
    {
        followed.MustAskLeader = false;
        if (followed.Partition.Log is var log && log.TakeStartEpoch(answer.LogStart, answer.StartEpoch))
            await scheduler.ComputeOn(log.Directory.Path, log.PersistLogStart);
    }

    /// <summary>Returns how a partition continues after an error of its leader.</summary>
    public static FetchOutcome OutcomeOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.OffsetMovedToTieredStorage => FetchOutcome.MovedToTier,
            ErrorCode.OffsetOutOfRange => FetchOutcome.OutOfRange,
            ErrorCode.UnknownLeaderEpoch
            or ErrorCode.NotLeaderOrFollower
            or ErrorCode.UnknownTopicId
            or ErrorCode.UnknownTopicOrPartition => FetchOutcome.RetrySoon,
            _ => FetchOutcome.BackOff,
        };

    // A fenced epoch is no failure: the metadata publisher is about to remove the partition.
    private static FetchOutcome OutcomeOfChange(ErrorCode error) =>
        error is ErrorCode.None or ErrorCode.FencedLeaderEpoch ? FetchOutcome.Continue : FetchOutcome.Failed;

    private async Task<bool> TryAsync(FollowedPartition followed, Func<Task<ErrorCode>> change)
    {
        try
        {
            return await change() == ErrorCode.None;
        }
        catch (IOException failure)
        {
            Failed(followed, failure);
            return false;
        }
    }

    private FetchOutcome Failed(FollowedPartition followed, Exception failure)
    {
        logger.ReplicaNotUpdated(followed.ToString(), followed.Leader, failure.Message);
        return FetchOutcome.Failed;
    }

    // The epoch of committed records may be lost with them, and their repair brings it back. A replica that dropped their offsets instead
    // could be elected without knowing that it lacks them.
    private static bool AwaitsRepair(FollowedPartition followed, long divergence) =>
        divergence < followed.Partition.HighWatermark
        && followed.Errors < ErrorsOfOutdatedLeader
        && followed.Partition.Damage.AwaitsEpochAt(divergence);

    // A leader validates the batches that a follower fetches again. If the same ones come a second time, they are what its log has.
    private static ReadOnlyMemory<byte> Plausible(FollowedPartition followed, ReadOnlyMemory<byte> records)
    {
        PartitionLog log = followed.Partition.Log;
        if (records.IsEmpty || followed.DoubtedOffset == log.LogEndOffset)
            return records;
        int bytes = FetchedBatches.PlausibleBytes(records, log.LogEndOffset, log.LatestEpoch);
        if (bytes == 0)
            followed.DoubtedOffset = log.LogEndOffset;
        return records[..bytes];
    }

    private async ValueTask<ErrorCode> AppendAsync(
        FollowedPartition followed,
        FetchResponse.PartitionData data,
        ReadOnlyMemory<byte> records
    )
    {
        HostedPartition partition = followed.Partition;
        (followed.IsAccepted, partition.KeptFrom) = (true, long.MaxValue);
        if (Truncations.StartInDamagedEnd(records, partition.Log) is { } overlap)
            return await TruncateAsync(followed, overlap);
        if (partition.Log.LogEndOffset == Offset.Zero)
            partition.Follower.CopyBegins(followed.Epoch);
        if (
            !partition.Follower.IsFreshCopy
            && IsBehind(followed, data)
            && FetchedBatches.HaveGap(records, partition.Log.LogEndOffset, partition.Log.Config.Compact)
            && await Truncations.MayMissDeletionsAsync(partition.Log, scheduler)
        )
            return await CopyAfreshAsync(followed, (Offset)data.LogStartOffset);
        ErrorCode error = ErrorCode.None;
        if (FetchedBatches.StartWithin(records, partition.Log.LogStartOffset, partition.Log.LogEndOffset) is { } start)
            error = await RestartAsync(followed, start);
        if (error == ErrorCode.None && !records.IsEmpty)
        {
            partition.Log.IsCatchingUp = IsFarBehind(partition, data);
            if (partition.Log.IsAppendSlow(records.Span))
                await scheduler.RunBlockingOn(partition.Log.Directory.Path, () =>
                    error = partition.Follower.AppendAsFollower(records, followed.Epoch)
                );
            else
                error = partition.Follower.AppendAsFollower(records, followed.Epoch);
        }

        // A full volume does not take the records, but gets space if the leader has deleted others.
        if (error != ErrorCode.None && (error != ErrorCode.KafkaStorageError || partition.Log.Directory.IsOffline))
            return error;
        Offset before = partition.Log.LogStartOffset;
        partition.Follower.LeaderReported(data.HighWatermark, data.LogStartOffset, followed.Epoch);
        if (partition.Log.FlushOnAppend && partition.Log.LogStartOffset > before)
            SaveStart(followed);
        if (partition.ReturnMark is { } mark && partition.Log.LogEndOffset >= data.HighWatermark)
            await scheduler.RunBlockingOn(partition.Log.Directory.Path, mark.Remove);
        if (!followed.HasCaughtUp && partition.Log.LogEndOffset >= data.HighWatermark)
        {
            followed.HasCaughtUp = true;
            await partition.Log.ReleaseBehindHoleAsync(followed.LeaderInSyncSince);
        }

        return error;
    }

    // Returns whether a replica is in neither ISR nor ELR, and is not about to join. The high watermark of a new leader may be old, but it
    // admits no replica that lacks records of earlier leaders. Their epochs are later ones if the epochs have started over.
    private static bool IsBehind(FollowedPartition followed, FetchResponse.PartitionData data) =>
        followed.Partition.Log.LogEndOffset < data.HighWatermark
        || (!followed.Partition.IsCandidate && FetchedBatches.HaveOtherEpoch(data.Records.Memory, followed.Epoch));

    // No election counts on the records that are dropped.
    private async Task<ErrorCode> CopyAfreshAsync(FollowedPartition followed, Offset leaderStart)
    {
        PartitionLog log = followed.Partition.Log;
        if (log.LogStartOffset < log.LogEndOffset)
        {
            logger.ReplicaCopiedAfresh(followed.ToString(), followed.Leader, log.LogEndOffset, leaderStart);
            // The end goes first: a crash while all segments are removed could leave the later ones without the earlier ones.
            ErrorCode error = await ChangeAsync(followed, log.LogStartOffset, followed.Partition.Follower.TruncateAsFollower);
            if (error != ErrorCode.None)
                return error;
        }

        return await RestartAsync(followed, leaderStart);
    }

    // The leader learns of the new start once it is durable. Otherwise deleted records would reappear if this node became the leader after
    // a power cut.
    private void SaveStart(FollowedPartition followed)
    {
        PartitionLog log = followed.Partition.Log;
        followed.IsSavingStart = true;
        _ = scheduler.Start("log start of a follower", async () =>
        {
            // The volume may be full for a while.
            while (await scheduler.ComputeOn(log.Directory.Path, log.PersistLogStart) == ErrorCode.KafkaStorageError)
                if (log.Directory.IsOffline || followed.IsRemoved || !await followed.Fetcher.PauseAsync(NextTurn.After(LogStartRetry)))
                    break;
            followed.IsSavingStart = false;
            // The call reads whether the fetcher waits. Without the barrier, it may read that before others see the change above.
            Interlocked.MemoryBarrier();
            followed.Fetcher.Flushed(followed);
        });
    }

    // Returns whether the log will still end below the high watermark after a response. No acknowledgement waits for such a replica.
    private static bool IsFarBehind(HostedPartition partition, FetchResponse.PartitionData data)
    {
        long end = partition.Log.LogEndOffset;
        for (var walk = new RecordBatchEnumerator(data.Records.Memory.Span); end < data.HighWatermark && walk.MoveNext(); )
            end = walk.Current.LastOffset + 1;
        return end < data.HighWatermark;
    }

    // Truncates the log, or at its end only forgets a leader epoch in which nothing was written.
    private Task<ErrorCode> TruncateAsync(FollowedPartition followed, Offset to)
    {
        (long end, long highWatermark) = (followed.Partition.Log.LogEndOffset, followed.Partition.HighWatermark);
        bool isUnknown = followed.Partition.IsHistoryUnknown;
        if (to < highWatermark && (!isUnknown || followed.IsAccepted))
            logger.ReplicaCutBelowHighWatermark(followed.ToString(), followed.Leader, followed.Epoch, end, to, highWatermark);
        else if (to < end)
            logger.ReplicaCut(followed.ToString(), followed.Leader, followed.Epoch, to, end - 1);
        // The cleaner may have removed records below the cut in favour of those after it. A leader of the same history still has them.
        PartitionLog log = followed.Partition.Log;
        Offset start = log.LogStartOffset;
        bool isCleaned = CutRecords.IsMarked(followed.Partition) && start < to && to < new LocalPart(log).CleanedTo;
        Offset cut = isCleaned ? start : to;
        followed.MustAskLeader |= followed.CanAskLeader && cut > 0 && cut <= start;
        return ChangeAsync(followed, isUnknown ? cut : to, (_, epoch) => followed.Partition.Follower.TruncateAsFollower(cut, epoch));
    }

    private async Task<ErrorCode> RestartAsync(FollowedPartition followed, Offset start)
    {
        PartitionLog log = followed.Partition.Log;
        if (log.LogStartOffset < log.LogEndOffset)
            logger.ReplicaRestarted(followed.ToString(), followed.Leader, log.LogEndOffset, start);
        ErrorCode error = await ChangeAsync(followed, start, followed.Partition.Follower.RestartAsFollower);
        if (error == ErrorCode.None)
            followed.Partition.Follower.CopyBegins(followed.Epoch);
        followed.MustAskLeader |= followed.CanAskLeader && start > 0;
        return error;
    }

    // Truncations block on the disk. While it hangs, another fetcher may take the partition over in the same epoch.
    private async Task<ErrorCode> ChangeAsync(FollowedPartition followed, Offset to, Func<Offset, LeaderEpoch, ErrorCode> change)
    {
        ErrorCode error = ErrorCode.FencedLeaderEpoch;
        await scheduler.RunBlockingOn(followed.Partition.Log.Directory.Path, () =>
        {
            if (followed.IsRemoved)
                return;
            cuts.KeepFrom(followed, to);
            error = change(to, followed.Epoch);
        });
        followed.RenewFlushRequest();
        return error;
    }
}
