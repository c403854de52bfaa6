using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Asks the transaction coordinators which markers they have yet to write into a partition. A refill must not abort those transactions:
/// their commit may have been acknowledged. Thread-safe.
/// </summary>
internal sealed class OwedMarkers(MetadataCache metadata, BrokerChannel brokers)
{
    /// <summary>Returns those of the producers whose transaction a coordinator will end.</summary>
    /// <param name="saved">The description of the partition.</param>
    /// <param name="producers">The producers with a transaction that is open at its end.</param>
    /// <exception cref="BackupException">A coordinator does not tell at present.</exception>
    public async Task<IReadOnlySet<ProducerId>> FindAsync(SavedLog saved, ProducerId[] producers)
    {
        HashSet<ProducerId> owed = [];
        foreach (int broker in Coordinators(metadata.Image))
        {
            try
            {
                foreach (DescribeTransactionsResponse.TransactionStateEntry each in await DescribeAsync(new BrokerId(broker), producers))
                {
                    bool hasPartition = each.Topics.Any(topic =>
                        topic.Topic == saved.Partition.Topic && topic.Partitions.Contains(saved.Partition.Partition)
                    );
                    // One that has begun later is another transaction, whose marker would also decide the saved one.
                    if (hasPartition && each.TransactionStartTimeMs <= saved.SavedAtMs)
                        owed.Add((ProducerId)each.ProducerId);
                }
            }
            catch (KafkaException failure)
            {
                throw new BackupException($"broker {broker} does not tell how its open transactions end: {failure.Message}", failure);
            }
        }

        return owed;
    }

    // A partition that has no leader although all its brokers run has lost its state.
    private static IEnumerable<int> Coordinators(MetadataImage image)
    {
        PartitionRegistration[] shards = [.. image.Topics.Find(TopicNames.TransactionState)?.Partitions.Values ?? []];
        IEnumerable<int> awaited =
            from shard in shards
            where !shard.HasLeader
            from id in shard.Replicas
            where image.Cluster.Broker(id) is not null && !image.Cluster.IsActive(id)
            select id;
        return awaited.ToArray() is [var down, ..]
            ? throw new BackupException($"broker {down} is down, and may know how its open transactions end. Start it, or unregister it")
            : shards.Where(static shard => shard.HasLeader).Select(static shard => shard.Leader).Distinct().Order();
    }

    private static void Require(short error)
    {
        if ((ErrorCode)error is not (ErrorCode.None or ErrorCode.TransactionalIdNotFound) and var code)
            throw KafkaException.Of(code, "the request");
    }

    private async Task<List<DescribeTransactionsResponse.TransactionStateEntry>> DescribeAsync(BrokerId broker, ProducerId[] producers)
    {
        ListTransactionsResponse listed = await brokers.SendAsync(
            broker,
            new ListTransactionsRequest { DurationFilter = -1, ProducerIdFilters = [.. producers.Select(static each => each.Value)] }
        );
        Require(listed.ErrorCode);
        if (listed.TransactionStates.Count == 0)
            return [];
        DescribeTransactionsResponse described = await brokers.SendAsync(
            broker,
            new DescribeTransactionsRequest { TransactionalIds = [.. listed.TransactionStates.Select(static each => each.TransactionalId)] }
        );
        List<DescribeTransactionsResponse.TransactionStateEntry> states = [.. described.TransactionStates];
        states.ForEach(static each => Require(each.ErrorCode));
        return states;
    }
}
