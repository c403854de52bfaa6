using Moldau.Broker.Partitions;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Checks that a replica knows the leader epochs and the producers of all its records, also of those that it never had.</summary>
internal static class ReplicaAuditor
{
    /// <summary>Holds the state of a replica against the records that it serves.</summary>
    public static void Check(string name, HostedPartition replica, IEnumerable<FetchedRecord> records)
    {
        HashSet<long> producers = [.. replica.Writer.ActiveProducers().Select(static each => each.ProducerId.Value)];
        // Retention may have moved the start since the records were read.
        foreach (FetchedRecord record in records.Where(each => each.Offset >= replica.LogStartOffset))
        {
            int epoch = replica.Log.Epochs.LastOrDefault(each => each.StartOffset <= record.Offset).Epoch.Value;
            if (epoch != record.Epoch)
                throw new BrokenPromiseException($"{name} serves {record} at offset {record.Offset}, which it has in epoch {epoch}");
            if (!producers.Contains(record.Producer))
                throw new BrokenPromiseException($"{name} has forgotten the producer of offset {record.Offset}");
        }
    }
}
