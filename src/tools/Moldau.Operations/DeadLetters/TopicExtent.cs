using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Operations.Groups;
using Moldau.Protocol;

namespace Moldau.Operations.DeadLetters;

/// <summary>Represents the committed records that a topic had at one time. They can be read more than once.</summary>
internal sealed class TopicExtent
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    private static readonly ConsumerOptions Options = new()
    {
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
        IsolationLevel = IsolationLevel.ReadCommitted,
        AllowTopicCreation = false,
        FetchWaitMax = PollTimeout,
    };

    private readonly IClusterAccess cluster;
    private readonly Dictionary<TopicPartition, long> ends;

    private TopicExtent(IClusterAccess cluster, Dictionary<TopicPartition, long> starts, Dictionary<TopicPartition, long> ends)
    {
        this.cluster = cluster;
        this.ends = ends;
        Starts = starts;
    }

    /// <summary>Gets the first offset of each partition.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Starts { get; }

    /// <summary>Returns the extent of a topic; null if it does not exist.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="isolation">Whether the extent ends before open transactions. Otherwise a read waits for them.</param>
    /// <exception cref="KafkaException">The user may not describe the topic, or a partition has no leader.</exception>
    public static async Task<TopicExtent?> FindAsync(
        IClusterAccess cluster,
        string topic,
        IsolationLevel isolation = IsolationLevel.ReadCommitted
    )
    {
        TopicMetadata described = (await cluster.Admin.Topics.DescribeAsync([topic], cluster.Cancellation))[0];
        if (described.Error == ErrorCode.UnknownTopicOrPartition)
            return null;
        if (described.Error != ErrorCode.None)
            throw KafkaException.Of(described.Error, $"topic '{topic}'", ApiKey.Metadata);
        return await OfAsync(
            cluster,
            [.. Enumerable.Range(0, described.Partitions.Count).Select(each => new TopicPartition(topic, each))],
            isolation
        );
    }

    /// <summary>Returns the extent of partitions that exist, although a broker may not know of them yet.</summary>
    /// <exception cref="KafkaException">A partition has no leader.</exception>
    public static async Task<TopicExtent> OfAsync(IClusterAccess cluster, TopicPartition[] partitions, IsolationLevel isolation)
    {
        Dictionary<TopicPartition, long> starts = await LogOffsets.ListAsync(cluster, partitions, OffsetSpec.Earliest);
        Dictionary<TopicPartition, long> ends = [];
        foreach (
            ListedOffset end in await cluster.Admin.Partitions.ListOffsetsAsync(
                partitions,
                OffsetSpec.Latest,
                isolation,
                cluster.Cancellation
            )
        )
            ends[end.Partition] =
                end.Error == ErrorCode.None
                    ? end.Offset
                    : throw KafkaException.Of(end.Error, $"the end of {end.Partition}", ApiKey.ListOffsets);
        return new TopicExtent(cluster, starts, ends);
    }

    /// <summary>Returns the records, those of each partition in their order.</summary>
    /// <exception cref="KafkaException">A partition cannot be read, or has given no record for the time of an operation.</exception>
    public async IAsyncEnumerable<ConsumedRecord> ReadAsync()
    {
        Dictionary<TopicPartition, long> open = Starts.Where(each => each.Value < ends[each.Key]).ToDictionary();
        if (open.Count == 0)
            yield break;
        await using var consumer = new Consumer(cluster.Client, Options);
        consumer.Assign(open.Keys);
        long progressAt = cluster.Time.GetTimestamp();
        while (open.Count > 0)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(PollTimeout, cluster.Cancellation))
            {
                if (record.Offset < ends[record.Partition])
                    yield return record;
            }

            if (Advance(consumer, open))
                progressAt = cluster.Time.GetTimestamp();
            else if (cluster.Time.GetElapsedTime(progressAt) > cluster.Timeout)
                throw new KafkaTimeoutException($"{open.Keys.First()} cannot be read: {consumer.Stall ?? "no records have arrived"}");
        }
    }

    // Returns whether the position in a partition has moved.
    private bool Advance(Consumer consumer, Dictionary<TopicPartition, long> open)
    {
        bool hasMoved = false;
        foreach ((TopicPartition partition, long before) in open.ToArray())
        {
            long position = consumer.Position(partition) ?? before;
            hasMoved |= position != before;
            open[partition] = position;
            if (position < ends[partition])
                continue;
            open.Remove(partition);
            consumer.Pause(partition);
        }

        return hasMoved;
    }
}
