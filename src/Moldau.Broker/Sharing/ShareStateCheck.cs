using Microsoft.Extensions.Logging;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Sets the state of a share partition back after an unclean election, which gives the offsets of processed records to new ones. The state
/// has the epoch of the last leader that has read it, and so cannot reach beyond the end of that epoch in the same log. Thread-safe.
/// </summary>
internal sealed class ShareStateCheck(ShareStateClient states, ILogger logger)
{
    /// <summary>Checks the state before a leader reads it, which replaces that epoch. Returns the error of the coordinator.</summary>
    public async Task<ErrorCode> RunAsync(SharePartitionKey key, IPartition log, LeaderEpoch leaderEpoch)
    {
        if (leaderEpoch == 0)
            return ErrorCode.None;
        ShareStateAnswer answer = await states.AskAsync(new SummarizeShareState(key));
        if (
            answer is not { Error: ErrorCode.None, State: { LeaderEpoch: >= 0, StartOffset: >= 0 } summary }
            || summary.LeaderEpoch >= leaderEpoch
            || log.EndOffsetForEpoch(new LeaderEpoch(summary.LeaderEpoch)) is not { StartOffset: >= 0 and var epochEnd }
        )
            return answer.Error;
        // Only the whole state has the records after the start: those that were processed, released or rejected.
        answer = await states.AskAsync(new ReadShareState(key, summary.LeaderEpoch));
        if (answer is not { Error: ErrorCode.None, State: { } state })
            return answer.Error;
        long end = state.Batches is [.., var last] ? last.LastOffset + 1 : state.StartOffset;
        if (end <= epochEnd)
            return ErrorCode.None;

        // Apache Kafka and earlier releases do not tell a reset from a state that was read in epoch 0.
        if (summary is { LeaderEpoch: 0, HasEpoch: false } && state.Batches is [] && end <= log.LogEndOffset)
        {
            logger.ShareStartInDoubt(key.GroupId, log.Name.ToString(), end, epochEnd);
            return ErrorCode.None;
        }

        long start = Math.Min(state.StartOffset, epochEnd);
        answer = await states.AskAsync(new InitializeShareState(key, state.StateEpoch, start));
        if (answer.Error == ErrorCode.None)
            logger.ShareStateTruncated(key.GroupId, log.Name.ToString(), epochEnd, end, start);
        return answer.Error;
    }
}
