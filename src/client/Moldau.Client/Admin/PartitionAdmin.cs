using System.Collections.Concurrent;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Specifies an offset of a partition: the start or end of the log, or the first record at or after a time.</summary>
/// <param name="TimestampMs">The time in milliseconds since 1970, or a negative constant of the Kafka protocol.</param>
public readonly record struct OffsetSpec(long TimestampMs)
{
    /// <summary>The end of the log, which is the last stable offset with read_committed.</summary>
    public static readonly OffsetSpec Latest = new(-1);

    /// <summary>The start of the log.</summary>
    public static readonly OffsetSpec Earliest = new(-2);

    /// <summary>The record with the largest timestamp (KIP-734).</summary>
    public static readonly OffsetSpec MaxTimestamp = new(-3);

    /// <summary>The first offset on the leader's disk (KIP-405). It is the start of the log unless the topic is tiered.</summary>
    public static readonly OffsetSpec EarliestLocal = new(-4);

    /// <summary>The last offset in tiered storage (KIP-1005). The result is -1 if there is none.</summary>
    public static readonly OffsetSpec LatestTiered = new(-5);

    /// <summary>The first offset that is not in tiered storage yet (KIP-1023). The result is -1 if the topic is not tiered.</summary>
    public static readonly OffsetSpec EarliestPendingUpload = new(-6);

    /// <summary>Returns the specification of the first record at or after a time.</summary>
    public static OffsetSpec At(DateTimeOffset time) => new(Math.Max(0, time.ToUnixTimeMilliseconds()));
}

/// <summary>Defines which records of transactions a consumer returns. The values are those of the Kafka protocol.</summary>
public enum IsolationLevel : sbyte
{
    /// <summary>All records up to the high watermark.</summary>
    ReadUncommitted = 0,

    /// <summary>Records of committed transactions and records outside of transactions, up to the first open transaction.</summary>
    ReadCommitted = 1,
}

/// <summary>Represents the result of an offset look-up.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset; -1 after an error, or if all records are older than the requested time.</param>
/// <param name="TimestampMs">The timestamp of the record; -1 for the start or end of the log.</param>
/// <param name="LeaderEpoch">The leader epoch of the record; -1 if unknown.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the error for this partition.</param>
public sealed record ListedOffset(TopicPartition Partition, long Offset, long TimestampMs, int LeaderEpoch, ErrorCode Error)
{
    /// <summary>Throws if the call has failed for the partition.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, Partition.ToString());
    }
}

/// <summary>Represents the state of an idempotent or transactional producer in a partition.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="Epoch">The producer epoch.</param>
/// <param name="LastSequence">The last sequence number.</param>
/// <param name="LastTimestampMs">The timestamp of the last record.</param>
/// <param name="CoordinatorEpoch">The epoch of the transaction coordinator; -1 without transactions.</param>
/// <param name="TransactionStart">The first offset of the open transaction; -1 if there is none.</param>
public sealed record ActiveProducer(
    long ProducerId,
    int Epoch,
    int LastSequence,
    long LastTimestampMs,
    int CoordinatorEpoch,
    long TransactionStart
);

/// <summary>Looks up offsets, describes producers and deletes records of partitions. See <see cref="AdminClient"/>.</summary>
public sealed class PartitionAdmin
{
    // One partition can have thousands of producers.
    private const int PartitionsPerRequest = 500;

    private readonly LeaderRequests leaders;
    private readonly Cluster cluster;

    internal PartitionAdmin(Cluster cluster)
    {
        this.cluster = cluster;
        leaders = new LeaderRequests(cluster);
    }

    /// <summary>Looks up an offset in each partition (ListOffsets).</summary>
    public async Task<IReadOnlyList<ListedOffset>> ListOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetSpec> partitions,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted,
        CancellationToken cancellation = default
    ) => await OffsetLookup.RunAsync(leaders, partitions, isolation, cluster.Options.OperationTimeout, cancellation);

    /// <summary>Looks up offsets with the same specification in several partitions (ListOffsets).</summary>
    public Task<IReadOnlyList<ListedOffset>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted,
        CancellationToken cancellation = default
    ) => ListOffsetsAsync(partitions.ToDictionary(static partition => partition, _ => spec), isolation, cancellation);

    /// <summary>Looks up offsets that may depend on an object store. Brokers and retries both end after the time.</summary>
    internal Task<IReadOnlyList<ListedOffset>> ListOffsetsWithinAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        TimeSpan time,
        CancellationToken cancellation
    ) =>
        OffsetLookup.RunAsync(
            leaders,
            partitions.ToDictionary(static partition => partition, _ => spec),
            IsolationLevel.ReadUncommitted,
            time,
            cancellation
        );

    /// <summary>Returns the producers whose state a partition has (DescribeProducers).</summary>
    /// <exception cref="KafkaException">The partition does not exist or has no leader.</exception>
    public async Task<IReadOnlyList<ActiveProducer>> DescribeProducersAsync(
        TopicPartition partition,
        CancellationToken cancellation = default
    ) => (await DescribeProducersAsync([partition], cancellation))[partition];

    /// <summary>Returns the producers whose state partitions have (DescribeProducers).</summary>
    /// <exception cref="KafkaException">A partition does not exist or has no leader.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, IReadOnlyList<ActiveProducer>>> DescribeProducersAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation = default
    )
    {
        ConcurrentDictionary<TopicPartition, IReadOnlyList<ActiveProducer>> found = [];
        foreach (TopicPartition[] chunk in partitions.Chunk(PartitionsPerRequest))
        {
            Dictionary<TopicPartition, ErrorCode> errors = await leaders.RunAsync(
                chunk,
                "producers",
                cluster.Options.OperationTimeout,
                async (connection, requested, token) =>
                    ReadProducers(await connection.SendAsync(ProducersRequest(requested), cancellation: token), found),
                cancellation
            );
            foreach ((TopicPartition partition, ErrorCode error) in errors)
            {
                if (error != ErrorCode.None)
                    throw KafkaException.Of(error, $"producers of {partition}", ApiKey.DescribeProducers);
            }
        }

        return found;
    }

    /// <summary>Deletes all records before an offset in each partition (DeleteRecords). An offset of -1 means the high watermark.</summary>
    /// <returns>The new start of each log, or the error.</returns>
    public async Task<IReadOnlyList<ListedOffset>> DeleteRecordsAsync(
        IReadOnlyDictionary<TopicPartition, long> before,
        CancellationToken cancellation = default
    )
    {
        Dictionary<TopicPartition, long> starts = [];
        Dictionary<TopicPartition, ErrorCode> errors = await leaders.RunAsync(
            [.. before.Keys],
            "delete records",
            cluster.Options.OperationTimeout,
            async (connection, requested, token) =>
            {
                var request = new DeleteRecordsRequest { TimeoutMs = (int)cluster.Options.RequestTimeout.TotalMilliseconds };
                foreach (IGrouping<string, TopicPartition> group in requested.GroupBy(static partition => partition.Topic))
                {
                    DeleteRecordsRequest.DeleteRecordsTopic topic = request.Topics.Add();
                    topic.Name = group.Key;
                    foreach (TopicPartition partition in group)
                    {
                        DeleteRecordsRequest.DeleteRecordsPartition entry = topic.Partitions.Add();
                        entry.PartitionIndex = partition.Partition;
                        entry.Offset = before[partition];
                    }
                }

                DeleteRecordsResponse response = await connection.SendAsync(request, cancellation: token);
                List<(TopicPartition, ErrorCode)> results = [];
                // Requests to several brokers run concurrently.
                lock (starts)
                {
                    foreach (DeleteRecordsResponse.DeleteRecordsTopicResult topic in response.Topics)
                    {
                        foreach (DeleteRecordsResponse.DeleteRecordsPartitionResult partition in topic.Partitions)
                        {
                            var at = new TopicPartition(topic.Name, partition.PartitionIndex);
                            starts[at] = partition.LowWatermark;
                            results.Add((at, (ErrorCode)partition.ErrorCode));
                        }
                    }
                }

                return results;
            },
            cancellation
        );
        return
        [
            .. errors.Select(each => new ListedOffset(each.Key, each.Value == ErrorCode.None ? starts[each.Key] : -1, -1, -1, each.Value)),
        ];
    }

    private static DescribeProducersRequest ProducersRequest(List<TopicPartition> partitions)
    {
        var request = new DescribeProducersRequest();
        foreach (IGrouping<string, TopicPartition> group in partitions.GroupBy(static partition => partition.Topic))
        {
            DescribeProducersRequest.TopicRequest topic = request.Topics.Add();
            topic.Name = group.Key;
            foreach (TopicPartition partition in group)
                topic.PartitionIndexes.Add(partition.Partition);
        }

        return request;
    }

    private static List<(TopicPartition Partition, ErrorCode Error)> ReadProducers(
        DescribeProducersResponse response,
        ConcurrentDictionary<TopicPartition, IReadOnlyList<ActiveProducer>> target
    )
    {
        List<(TopicPartition, ErrorCode)> results = [];
        foreach (DescribeProducersResponse.TopicResponse topic in response.Topics)
        {
            foreach (DescribeProducersResponse.PartitionResponse partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, partition.PartitionIndex);
                target[name] =
                [
                    .. partition.ActiveProducers.Select(static each => new ActiveProducer(
                        each.ProducerId,
                        each.ProducerEpoch,
                        each.LastSequence,
                        each.LastTimestamp,
                        each.CoordinatorEpoch,
                        each.CurrentTxnStartOffset
                    )),
                ];
                results.Add((name, (ErrorCode)partition.ErrorCode));
            }
        }

        return results;
    }
}
