using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Compares the logs that may be of another history with the leader's, before a fetch can let them join the ISR (docs/adr/0042). Used by
/// the loop of a fetcher, which passes the function that lets a partition wait.
/// </summary>
internal sealed class HistoryComparison(
    LeaderConnection leader,
    FollowerServices services,
    Action<FollowedPartition, FetchOutcome, ErrorCode> delay
)
{
    // The other partitions of the fetcher wait while both brokers read the batches.
    private const int PartitionsAtOnce = 64;

    private readonly DirectoryThreads threads = new(services.Scheduler);

    /// <summary>Compares some of the partitions, and removes those from the list that may not be fetched yet.</summary>
    /// <exception cref="Client.KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task RunAsync(List<NextFetch> ready)
    {
        FollowedPartition[] due =
        [
            .. ready.Select(static each => each.Followed).Where(static each => !each.IsCompared).Take(PartitionsAtOnce),
        ];
        LastBatch?[] own = await Task.WhenAll(due.Select(each => LastBatch.ReadAsync(each.Partition.Log, threads)));
        ReplicaRecords[] answers = await new ReplicaReader(leader).ReadAsync([
            .. own.OfType<LastBatch>().Select(static each => each.Range),
        ]);
        bool hadRoom = Array.TrueForAll(answers, static each => each.Records.IsEmpty);
        int answered = 0;
        foreach ((FollowedPartition followed, LastBatch? last) in due.Zip(own))
        {
            ReplicaRecords answer = last is null ? default : answers[answered++];
            PartitionLog log = followed.Partition.Log;
            HistoryVerdict verdict = last?.Judge(answer, hadRoom) ?? HistoryVerdict.Unknown;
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
            else if (
                verdict == HistoryVerdict.Unknown
                && followed is { IsCompared: true, Errors: 0 }
                && log.LogEndOffset > log.LocalStartOffset
            )
                services.Logger.HistoryNotCompared(followed.ToString(), followed.Leader);
        }

        ready.RemoveAll(static each => !each.Followed.IsCompared);
    }
}
