using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Permissions;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Finds the transactions that hold back the readers of partitions.</summary>
internal static class TransactionSearch
{
    private const int DescribedMax = 200;

    private static readonly TransactionFilter Open = new() { States = ["Ongoing", "PrepareCommit", "PrepareAbort"] };

    /// <summary>Returns the transactions, the oldest first.</summary>
    public static async Task<IReadOnlyList<LastingTransaction>> RunAsync(
        Probe probe,
        IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions
    )
    {
        TopicPartition[] held = [.. partitions.Where(static each => each.Value.HeldAt is not null).Select(static each => each.Key)];
        if (held.Length == 0)
            return [];
        IClusterAccess cluster = probe.Cluster;
        // The producers first: a transaction that ends meanwhile is then known to its coordinator, and does not count as hanging.
        OpenTransaction[] holding = await HoldingAsync(probe, held, partitions);
        TransactionFilter filter =
            holding.Length == 0 ? Open : new() { ProducerIds = [.. holding.Select(static each => each.Producer.ProducerId).Distinct()] };
        TransactionListing[] listed = await probe.FromEachAsync("the transactions", broker =>
            cluster.Admin.Transactions.ListAtAsync(broker, filter, cluster.Cancellation)
        );
        if (listed.Length > DescribedMax)
            probe.Skip(Numbers.Of(listed.Length - DescribedMax, "transaction"), $"at most {DescribedMax} are examined");
        List<LastingTransaction> found = [];
        foreach (TransactionListing each in listed.Take(DescribedMax))
        {
            if (
                await probe.TryAsync(each.Coordinator, $"transaction {each.Id}", () =>
                    cluster.Admin.Transactions.DescribeAsync(each.Id, cluster.Cancellation)
                ) is
                { StartedAt: { } begun } open
            )
                found.Add(
                    new(open.Id, open.ProducerId, begun.ToUnixTimeMilliseconds(), [.. open.Partitions.Intersect(held)])
                    {
                        Timeout = open.Timeout,
                    }
                );
        }

        found.AddRange(await UnknownAsync(probe, holding, found, partitions));
        return [.. found.Where(static each => each.Partitions.Count > 0).OrderBy(static each => each.SinceMs)];
    }

    // DescribeProducers needs the permission to read.
    private static async Task<OpenTransaction[]> HoldingAsync(
        Probe probe,
        TopicPartition[] held,
        IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions
    )
    {
        try
        {
            OpenTransaction[] open =
            [
                .. from partition in await probe.Cluster.Admin.Partitions.DescribeProducersAsync(held, probe.Cluster.Cancellation)
                from producer in partition.Value
                where producer.TransactionStart >= 0 && producer.TransactionStart <= partitions[partition.Key].HeldAt
                select new OpenTransaction(partition.Key, producer),
            ];
            return [.. await probe.Cluster.Admin.Transactions.WithoutCopiedAsync(open, probe.Cluster.Cancellation)];
        }
        catch (KafkaException e)
        {
            probe.Skip("hanging transactions", e.Message);
            return [];
        }
    }

    // Those that still hold their partition, although no coordinator has told of them.
    private static async Task<IEnumerable<LastingTransaction>> UnknownAsync(
        Probe probe,
        OpenTransaction[] holding,
        List<LastingTransaction> known,
        IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions
    )
    {
        OpenTransaction[] unknown =
        [
            .. holding.Where(open =>
                !known.Exists(each => each.ProducerId == open.Producer.ProducerId && each.Partitions.Contains(open.Partition))
            ),
        ];
        Dictionary<TopicPartition, long> stable = await probe.OffsetsAsync(
            OffsetSpec.Latest,
            unknown.Select(static each => each.Partition).Distinct(),
            IsolationLevel.ReadCommitted
        );
        LastingTransaction[] hanging =
        [
            .. from open in unknown
            where stable.GetValueOrDefault(open.Partition, -1) == partitions[open.Partition].HeldAt
            select new LastingTransaction(null, open.Producer.ProducerId, open.Producer.LastTimestampMs, [open.Partition]),
        ];
        return hanging.Length == 0 ? [] : await probe.TryAsync("hanging transactions", async () =>
            {
                await Visibility.RequireTransactionsAsync(probe.Cluster);
                return hanging;
            }) ?? [];
    }
}
