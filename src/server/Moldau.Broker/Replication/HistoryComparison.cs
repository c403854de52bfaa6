using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Compares a log with the leader's if either may be of another history, before a fetch can let it join the ISR
/// (docs/design/damage.md#two-histories). Used by the loop of a fetcher, which passes the function that lets a partition wait.
/// </summary>
internal sealed class HistoryComparison(
    LeaderConnection leader,
    FollowerServices services,
    Action<FollowedPartition, FetchOutcome, ErrorCode> delay
)
{
    // The other partitions of the fetcher wait while logs are marked, and while both brokers read the batches.
    private const int PartitionsAtOnce = 64;

    private readonly DirectoryThreads threads = new(services.Scheduler);
    private readonly ReplicaReader reader = new(leader);

    /// <summary>Compares some of the partitions, and removes those from the list that may not be fetched yet.</summary>
    /// <exception cref="Client.KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task RunAsync(List<NextFetch> ready)
    {
        ILookup<bool, FollowedPartition> byStep = ready
            .Select(static each => each.Followed)
            .Where(static each => !each.IsCompared)
            .ToLookup(static each => each.MustAskLeader);
        if (byStep.Contains(true))
            await AskAsync([.. byStep[true]]);
        if (byStep.Contains(false))
            await CompareAsync([.. byStep[false].Take(PartitionsAtOnce)]);
        ready.RemoveAll(static each => !each.Followed.IsCompared);
    }

    // No log has these offsets, so no disk is read. Beyond the log end, the leader answers where the given epoch ends.
    private static ReplicaRange QuestionOf(FollowedPartition followed) =>
        followed.HasOnlyStart
            ? new(followed.Partition.Name, followed.Key.TopicId, long.MaxValue, Math.Max(0, followed.Partition.Log.StartEpoch), MaxBytes: 0)
            : new(followed.Partition.Name, followed.Key.TopicId, From: -1, LastEpoch: 0, MaxBytes: 0);

    // An unclean election may have put other records below the start. No fetch would show that, because an empty log has nothing to compare.
    private static bool HasUnprovenStart(FollowedPartition followed, in ReplicaRecords answer) =>
        followed is { HasOnlyStart: true, Partition: { Log: var log, IsHistoryUnknown: var isMarked } }
        && answer.LogStart < log.LogStartOffset
        && (isMarked || answer.Divergence is not { } end || end.Epoch != log.StartEpoch || end.StartOffset < log.LogStartOffset);

    // The mark goes with the records, because this replica may lead before the others have compared.
    private async Task AskAsync(FollowedPartition[] due)
    {
        ReplicaRange[] questions = Array.ConvertAll(due, QuestionOf);
        int marked = 0;
        foreach (
            (FollowedPartition followed, ReplicaRange asked, ReplicaRecords answer) in due.Zip(questions, await reader.ReadAsync(questions))
        )
        {
            followed.LeaderInSyncSince = answer.InSyncSince;
            // The leader has taken this broker for a consumer.
            if (answer is { IsUncompared: null, Error: ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.TopicAuthorizationFailed })
                delay(followed, FetchOutcome.BackOff, ErrorCode.ClusterAuthorizationFailed);
            else if (answer.IsUncompared is null || answer.LeadsIn != followed.Epoch)
                delay(followed, FetchOutcome.RetrySoon, answer.LogStart < 0 ? answer.Error : ErrorCode.NotLeaderOrFollower);
            else if (answer.IsUncompared is true && ++marked > PartitionsAtOnce)
                continue;
            else if (answer.IsUncompared is true && !await services.Logs.TryMarkAsync(followed))
                delay(followed, FetchOutcome.Failed, ErrorCode.None);
            else if (asked.From < 0 || !HasUnprovenStart(followed, answer))
                await services.Logs.LeaderAnsweredAsync(followed, answer);
            // After a restart the leader is asked again, which drops the prepared fetch with the old log end.
            else if (!await services.Logs.TryStartAtAsync(followed, (Offset)answer.LogStart))
                delay(followed, FetchOutcome.Failed, ErrorCode.None);
        }
    }

    private async Task CompareAsync(FollowedPartition[] due)
    {
        LastBatch?[] own = await Task.WhenAll(due.Select(each => LastBatch.ReadAsync(each.Partition.Log, threads)));
        ReplicaRecords[] answers = await reader.ReadAsync([.. own.OfType<LastBatch>().Select(static each => each.Range)]);
        int answered = 0;
        foreach ((FollowedPartition followed, LastBatch? last) in due.Zip(own))
        {
            ReplicaRecords answer = last is null ? default : answers[answered++];
            PartitionLog log = followed.Partition.Log;
            // In the ISR, this replica would be trusted for the repair of the very batch that could not be compared.
            HistoryVerdict? verdict = answer.Error == ErrorCode.CorruptMessage ? HistoryVerdict.Again : last?.Judge(answer);
            // A log that the leader's cleaner has passed is copied again. No election counts on one that ends below the high watermark.
            bool isOvertaken = log.Config.Compact && answer.Error == ErrorCode.None && log.LogEndOffset < answer.HighWatermark;
            Offset? dropped = verdict switch
            {
                HistoryVerdict.Other => last!.Identity.LastOffset,
                HistoryVerdict.Unknown when isOvertaken => last!.Identity.LastOffset,
                // The fetch would name an epoch without records, which hides where that of the last record ends.
                HistoryVerdict.Same when log.Epochs is [.., var latest] && latest.StartOffset == log.LogEndOffset => log.LogEndOffset,
                _ => null,
            };
            followed.IsCompared = dropped is null && verdict != HistoryVerdict.Again;
            if (dropped is { } offset && !await services.Logs.TryDropEpochAsync(followed, offset))
                delay(followed, FetchOutcome.Failed, ErrorCode.None);
            else if (verdict == HistoryVerdict.Again && answer.Error != ErrorCode.None)
                delay(followed, FetchOutcome.RetrySoon, answer.Error);
            bool isVain = verdict is HistoryVerdict.Unknown or null && followed.IsCompared && log.LogEndOffset > log.LocalStartOffset;
            if (isVain && ++followed.VainComparisons == 1)
                services.Logger.HistoryNotCompared(log.Partition.ToString(), "this broker", followed.Leader);
        }
    }
}
