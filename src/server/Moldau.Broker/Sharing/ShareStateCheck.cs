using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Sets the state of a share partition back after an unclean election, which gives the offsets of processed records to new ones. The state
/// has the epoch of the last leader that has read it, and so cannot reach beyond the end of that epoch in the same log. Thread-safe.
/// </summary>
internal sealed class ShareStateCheck(Func<ShareStateRequest, Task<ShareStateAnswer>> ask, ILogger logger)
{
    /// <summary>Returns where the epoch of a leader begins, which the state keeps for the check of the next one.</summary>
    public static EpochOrigin? OriginOf(IPartition log, LeaderEpoch leaderEpoch) =>
        log.Reader.EndOffsetForEpoch(new LeaderEpoch(leaderEpoch.Value - 1)) is { } former
            ? new(former.StartOffset > log.LogStartOffset ? former.Epoch.Value : -1, former.StartOffset)
            : null;

    /// <summary>Checks the state before a leader reads it, which replaces that epoch. Returns the error of the coordinator.</summary>
    public async Task<ErrorCode> RunAsync(SharePartitionKey key, IPartition log, LeaderEpoch leaderEpoch)
    {
        if (leaderEpoch == 0)
            return ErrorCode.None;
        ShareStateAnswer answer = await ask(new SummarizeShareState(key));
        if (
            answer is not { Error: ErrorCode.None, State: { LeaderEpoch: >= 0, StartOffset: >= 0 } summary }
            || summary.LeaderEpoch >= leaderEpoch
            || log.Reader.EndOffsetForEpoch(new LeaderEpoch(summary.LeaderEpoch)) is not { StartOffset: >= 0 and var epochEnd } found
        )
            return answer.Error;
        // Only the whole state has the records after the start: those that were processed, released or rejected.
        answer = await ask(new ReadShareState(key, summary.LeaderEpoch));
        bool mayBeReset = summary is { LeaderEpoch: 0, IsOfFirstEpoch: false };
        // Apache Kafka shows epoch 0 after a reset, and goes on fencing with the epoch that the state had before.
        if (mayBeReset && answer.Error == ErrorCode.FencedLeaderEpoch)
            answer = await ask(new ReadShareState(key, leaderEpoch));
        if (answer is not { Error: ErrorCode.None, State: { } state })
            return answer.Error;
        long end = state.Batches is [.., var last] ? last.LastOffset + 1 : state.StartOffset;
        bool isInDoubt = false;
        // A log without the epoch has at most the records before it in common with the one that the group has read.
        if (found.Epoch != summary.LeaderEpoch && summary.Origin is { } origin)
        {
            EpochStart? former = log.Reader.EndOffsetForEpoch(new LeaderEpoch(origin.FormerEpoch));
            epochEnd = Math.Min(origin.Offset, former?.StartOffset ?? epochEnd);
            isInDoubt = former?.Epoch.Value != origin.FormerEpoch && Math.Min(end, epochEnd) > log.LogStartOffset;
            if (isInDoubt)
                logger.ShareStartInDoubt(key.GroupId, log.Name.ToString(), end, log.LogStartOffset);
        }

        if (end <= epochEnd)
            return ErrorCode.None;

        // Going back would deliver everything since epoch 0 again.
        if (mayBeReset && end <= log.LogEndOffset)
        {
            logger.ShareStartInDoubt(key.GroupId, log.Name.ToString(), end, epochEnd);
            return ErrorCode.None;
        }

        long start = Math.Min(state.StartOffset, epochEnd);
        answer = await ask(new InitializeShareState(key, state.StateEpoch, start));
        // One slow record may be followed by millions of finished ones, which the logs still have in common.
        if (answer.Error == ErrorCode.None && !isInDoubt && start < epochEnd)
            answer = await ask(WriteOfCommonPart(key, state, leaderEpoch, epochEnd));
        if (answer.Error != ErrorCode.None)
            return answer.Error;
        logger.ShareStateTruncated(key.GroupId, log.Name.ToString(), epochEnd, end, start);
        // The log forgets where an epoch has ended when its records are deleted.
        if (epochEnd > 0 && epochEnd <= log.LogStartOffset)
            logger.ShareTruncationDeleted(key.GroupId, log.Name.ToString(), epochEnd);
        return ErrorCode.None;
    }

    private static WriteShareState WriteOfCommonPart(SharePartitionKey key, ShareState state, LeaderEpoch leaderEpoch, long before)
    {
        DeliveryBatch[] common =
        [
            .. state
                .Batches.Where(batch => batch.FirstOffset < before)
                .Select(batch => batch with { LastOffset = Math.Min(batch.LastOffset, before - 1) }),
        ];
        long finished = common
            .Where(static batch => batch.State is DeliveryState.Acknowledged or DeliveryState.Archived)
            .Sum(static batch => batch.LastOffset - batch.FirstOffset + 1);
        return new WriteShareState(key, state.StateEpoch, leaderEpoch, state.StartOffset, int.CreateSaturating(finished), common);
    }
}
