using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage;
using Moldau.Tiering.Backups;
using Described = Moldau.Protocol.Messages.DescribeTransactionsResponse.TransactionStateEntry;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Asks the transaction coordinators which markers they have yet to write into a partition. A refill must not abort those transactions:
/// their commit may have been acknowledged. Thread-safe.
/// </summary>
/// <param name="nodeId">The id of this broker.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="brokers">The connections to the coordinators.</param>
/// <param name="shardOf">Returns the partition of a transactional id among a number of them.</param>
internal sealed class OwedMarkers(int nodeId, MetadataCache metadata, BrokerChannel brokers, Func<string, int, int> shardOf)
{
    /// <summary>Returns whether this broker has started, and has published the change for which a partition is filled.</summary>
    public bool CanAsk(PartitionChange change) =>
        metadata.Image is var image
        && image.Cluster.IsActive(nodeId)
        && image.Topics.Partition(change.TopicId, change.Partition)?.PartitionEpoch >= change.After!.PartitionEpoch;

    /// <summary>Returns those of the producers whose transaction a coordinator will end.</summary>
    /// <param name="saved">The description of the partition.</param>
    /// <param name="open">The producers with a transaction that is open at its end.</param>
    /// <exception cref="BackupException">A coordinator does not tell at present.</exception>
    public async Task<IReadOnlySet<ProducerId>> FindAsync(SavedLog saved, ProducerInfo[] open)
    {
        List<Described> described = [];
        foreach (IGrouping<int, string> probes in ProbesByCoordinator(metadata.Image))
        {
            try
            {
                described.AddRange(await ListAsync(new BrokerId(probes.Key), [.. probes], open));
            }
            catch (KafkaException failure)
            {
                throw new BackupException($"broker {probes.Key} does not tell how its open transactions end: {failure.Message}", failure);
            }
        }

        return open.Where(producer => described.Exists(each => Ends(each, producer, saved)))
            .Select(static each => each.ProducerId)
            .ToHashSet();
    }

    // The log would refuse the marker of an earlier transaction, and that of a later one would also decide the saved one. With
    // transaction.version 2 the marker has the next epoch; with version 1 only the time tells the transactions of an epoch apart.
    private static bool Ends(Described known, ProducerInfo open, SavedLog saved) =>
        known.ProducerId == open.ProducerId.Value
        && known.Topics.Any(topic => topic.Topic == saved.Partition.Topic && topic.Partitions.Contains(saved.Partition.Partition))
        && (known.TransactionState, known.ProducerEpoch - open.ProducerEpoch) switch
        {
            ("PrepareAbort", 0 or 1) => true,
            ("Ongoing", 0) or ("PrepareCommit", 0 or 1) => known.TransactionStartTimeMs <= saved.SavedAtMs,
            _ => false,
        };

    private static void Require(short error)
    {
        if ((ErrorCode)error is not (ErrorCode.None or ErrorCode.TransactionalIdNotFound) and var code)
            throw KafkaException.Of(code, "the request");
    }

    // Returns a transactional id of each shard that has a leader. One without, although all its replicas are online, has lost its state.
    private IEnumerable<IGrouping<int, string>> ProbesByCoordinator(MetadataImage image)
    {
        if (image.Topics.Find(TopicNames.TransactionState)?.Partitions is not { } shards)
            return [];
        IEnumerable<int> awaited =
            from shard in shards.Values
            where !shard.HasLeader
            from id in shard.Replicas
            let broker = image.Cluster.Broker(id)
            where broker is not null && !(image.Cluster.IsActive(id) && broker.HasOnlineDirectory(shard.DirectoryOf(id)!.Value))
            select id;
        if (awaited.ToArray() is [var down, ..])
            throw new BackupException(
                $"broker {down} may know how its open transactions end, but its replica of {TopicNames.TransactionState} is offline. "
                    + "Bring it back, or unregister the broker"
            );
        IEnumerable<string> ids = Enumerable.Range(0, int.MaxValue).Select(static number => $"moldau-{number}");
        return from probe in ids.DistinctBy(id => shardOf(id, shards.Count)).Take(shards.Count)
            let leader = shards[shardOf(probe, shards.Count)].Leader
            where leader >= 0
            group probe by leader;
    }

    // A listing silently leaves out the shards that the broker does not have yet or any more, and the ids that this node may not describe.
    // The description of the probes fails in these cases.
    private async Task<List<Described>> ListAsync(BrokerId broker, string[] probes, ProducerInfo[] open)
    {
        await DescribeAsync(broker, probes);
        ListTransactionsResponse listed = await brokers.SendAsync(
            broker,
            new ListTransactionsRequest { DurationFilter = -1, ProducerIdFilters = [.. open.Select(static each => each.ProducerId.Value)] }
        );
        Require(listed.ErrorCode);
        return await DescribeAsync(broker, probes.Union(listed.TransactionStates.Select(static each => each.TransactionalId)));
    }

    private async Task<List<Described>> DescribeAsync(BrokerId broker, IEnumerable<string> ids)
    {
        List<Described> states =
        [
            .. (await brokers.SendAsync(broker, new DescribeTransactionsRequest { TransactionalIds = [.. ids] })).TransactionStates,
        ];
        states.ForEach(static each => Require(each.ErrorCode));
        return states;
    }
}
