using Moldau.Commands.Storage;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Topics;

/// <summary>Says what unclean elections lose in a cluster with a backup.</summary>
internal static class ElectionLoss
{
    /// <summary>Returns the sentences for each partition without a leader of which a broker reports a replica.</summary>
    public static Dictionary<TopicPartition, string> Of(IEnumerable<KeyValuePair<int, RefillReport?>> reports) =>
        (
            from answer in reports
            from replica in answer.Value?.Leaderless ?? []
            group (Broker: answer.Key, Replica: replica) by new TopicPartition(replica.Topic, replica.Partition)
        ).ToDictionary(static partition => partition.Key, static partition => Describe([.. partition]));

    private static string Describe((int Broker, SavedReplica Replica)[] replicas)
    {
        // Brokers read the backup at different times.
        SavedReplica saved = replicas.Select(static each => each.Replica).MaxBy(static each => each.SavedAtMs);
        IEnumerable<string> outcomes =
            from each in replicas
            group each.Broker by each.Replica.EndOffset into same
            select $"If broker {string.Join(" or ", same)} leads, {Outcome(same.Key, saved)}.";
        return string.Join(' ', outcomes);
    }

    private static string Outcome(long endOffset, SavedReplica saved)
    {
        long nowMs = OfflineNode.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        bool hasTime = saved.SavedAtMs > 0 && !PointRules.IsFuture(saved.SavedAtMs, nowMs);
        string time = hasTime ? $", which has everything up to {PointName.Format(saved.SavedAtMs)}" : "";
        return endOffset == 0 && saved.SavedFrom < saved.SavedTo
                ? $"any records from offset {saved.SavedTo} on are lost: it is empty, and gets the offsets {saved.SavedFrom} to {saved.SavedTo - 1} from the backup{time}"
            : endOffset > 0 && endOffset < saved.SavedTo
                ? $"the records from offset {endOffset} on are lost, and only restore points keep those up to offset {saved.SavedTo - 1}"
            : $"any records from offset {Math.Max(endOffset, saved.SavedTo)} on are lost";
    }
}
