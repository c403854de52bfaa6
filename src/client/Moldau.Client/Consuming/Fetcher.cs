using Moldau.Client.Clusters;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Fetches records for a consumer: one request at a time to each broker, for partitions with the records of at most one fetch in the
/// buffer.
/// Used by the consumer's caller, except that background tasks add their results to a queue.
/// </summary>
internal sealed class Fetcher(
    Cluster cluster,
    ConsumerOptions options,
    int owner,
    Signal work,
    ConsumerMetadata metadata,
    ConsumerMeter meter
)
{
    private readonly Dictionary<int, BrokerFetcher> fetchers = [];
    private readonly Queue<FetchedPartition> buffered = new();
    private readonly Queue<FetchResult> results = new();
    private readonly Lock gate = new();
    private readonly PollFailures failures = new(options.GroupId);
    private readonly FetchResultReader reader = new(cluster, options, metadata);

    /// <summary>Sends fetch requests to all brokers that have none in progress.</summary>
    public void Send(IEnumerable<AssignedPartition> assigned)
    {
        metadata.RefreshIfDue();
        ClusterSnapshot known = cluster.Snapshot;
        Dictionary<int, List<AssignedPartition>>? ready = null;
        foreach (AssignedPartition partition in assigned)
        {
            if (
                partition.Position < 0
                || partition.IsHeld
                || !partition.CanFetch
                || metadata.IsBackingOff(partition)
                || metadata.IsOutdated(partition, known)
            )
                continue;
            if (PreferredReplica.SourceOf(partition, known) is not { } broker)
            {
                metadata.RequestRefresh();
                continue;
            }

            ready ??= [];
            if (!ready.TryGetValue(broker.Id, out List<AssignedPartition>? partitions))
                ready[broker.Id] = partitions = [];
            partitions.Add(partition);
        }

        if (ready is null || buffered.Count >= Limits.BufferedFetches)
            return;
        foreach ((int broker, List<AssignedPartition> partitions) in ready)
        {
            BrokerFetcher fetcher = FetcherFor(known.Broker(broker)!);
            // Partitions with many buffered records are not part of the request. If the broker waited for records of the others, it would
            // delay the next fetch of these partitions.
            bool mayWait = !buffered.Any(fetched =>
                fetched.Broker == broker && fetched.IsCurrent && !fetched.Partition.IsHeld && !fetched.Partition.CanFetch
            );
            if (fetcher.IsBusy && partitions.Exists(static partition => partition.HasLostSource))
                fetcher.EndLongWait();
            if (fetcher.IsBusy || (!mayWait && !fetcher.CanFetchMeanwhile(partitions)))
                continue;
            foreach (AssignedPartition partition in partitions)
                (partition.IsFetching, partition.HasLostSource) = (true, false);
            Task<FetchResult> fetch = fetcher.FetchAsync(partitions, known, mayWait);
            _ = cluster.Scheduler.Start("fetch", () => ReceiveAsync(fetch));
        }
    }

    /// <summary>Returns fetched records, up to <see cref="ConsumerOptions.PollRecordsMax"/>.</summary>
    /// <param name="isAssigned">Returns whether a partition is still assigned.</param>
    /// <param name="records">An empty list for the records.</param>
    /// <exception cref="KafkaException">A partition cannot be read, or its position is not in the log and <see cref="OffsetReset.None"/> is
    /// set. No records are lost.</exception>
    public void Collect(Func<AssignedPartition, bool> isAssigned, List<ConsumedRecord> records)
    {
        while (TakeResult() is { } result)
            reader.Read(result, isAssigned, buffered, failures);
        failures.Throw(isAssigned);
        // A response can decompress to many times its size.
        long bytes = Math.Max(options.FetchBytesMax, Limits.PollBytesMin);
        for (int left = buffered.Count; left > 0 && records.Count < options.PollRecordsMax; left--)
        {
            FetchedPartition fetched = buffered.Peek();
            bool isWanted = isAssigned(fetched.Partition) && fetched.IsCurrent;
            if (isWanted && fetched.Partition.IsHeld)
            {
                buffered.Enqueue(buffered.Dequeue());
                continue;
            }

            if (isWanted && fetched.Take(records, options.PollRecordsMax - records.Count, ref bytes))
                break;
            buffered.Dequeue();
            if (isWanted && fetched is { Damage: null, Following: { } following })
            {
                // In an old generation, the link would keep all later records until the next full collection.
                fetched.Following = null;
                following.IsFirst = true;
                buffered.Enqueue(following);
                left++;
                continue;
            }

            // After a seek, the partition can have other records in the buffer.
            if (isWanted || !fetched.Partition.HasFetched)
                fetched.Partition.LastFetched = null;
            if (fetched.Damage is not { } damage)
                continue;
            // The records are fetched again, because another leader may have an undamaged copy.
            failures.Add(fetched.Partition, damage);
            metadata.BackOff(fetched.Partition);
        }

        if (records.Count > 0)
            return;
        failures.Throw(isAssigned);
        metadata.ThrowFailure();
    }

    private async Task ReceiveAsync(Task<FetchResult> fetch)
    {
        FetchResult result = await fetch;
        lock (gate)
            results.Enqueue(result);
        work.Set();
    }

    private FetchResult? TakeResult()
    {
        lock (gate)
            return results.TryDequeue(out FetchResult? result) ? result : null;
    }

    private BrokerFetcher FetcherFor(BrokerEndpoint broker)
    {
        if (fetchers.TryGetValue(broker.Id, out BrokerFetcher? fetcher) && fetcher.Broker == broker)
            return fetcher;
        return fetchers[broker.Id] = new BrokerFetcher(broker, cluster, owner, options, meter);
    }
}
