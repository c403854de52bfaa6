using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Consuming;

/// <summary>Sends the fetch requests of a consumer to one broker, one at a time.</summary>
internal sealed class BrokerFetcher(BrokerEndpoint broker, Cluster cluster, int owner, ConsumerOptions options, ConsumerMeter meter)
{
    private const short FirstVersionWithLastEpoch = 12;
    private const short FirstVersionByTopicId = 13;
    private readonly FetchSession session = new() { IsOff = options.FetchOwner is not null };
    private HashSet<AssignedPartition> empty = [];
    private long emptySince;
    private KafkaConnection? waiting;
    private int isWaitEnded;

    public BrokerEndpoint Broker => broker;

    /// <summary>Gets whether a fetch is in progress, or its response has not been read.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>
    /// Returns whether to send a fetch that does not wait, while records of other partitions are buffered. Partitions without records in
    /// the last response are fetched again only after <c>fetch.max.wait.ms</c>. With a <c>fetch.min.bytes</c> above 1 there is no such
    /// fetch, because it would return less.
    /// </summary>
    public bool CanFetchMeanwhile(List<AssignedPartition> partitions) =>
        options.FetchBytesMin <= 1
        && (!partitions.TrueForAll(empty.Contains) || cluster.Scheduler.Time.GetElapsedTime(emptySince) >= options.FetchWaitMax);

    /// <summary>Fetches partitions. Failures are part of the result.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="known">The metadata.</param>
    /// <param name="mayWait">Whether the broker may wait for records.</param>
    public async Task<FetchResult> FetchAsync(List<AssignedPartition> partitions, ClusterSnapshot known, bool mayWait)
    {
        (IsBusy, isWaitEnded) = (true, 0);
        var memory = new FetchMemory();
        Dictionary<TopicPartition, FetchPosition> wanted = [];
        Dictionary<TopicPartition, (AssignedPartition Partition, int Revision)> requested = [];
        foreach (AssignedPartition partition in partitions)
        {
            PartitionMetadata? metadata = known.Partition(partition.Partition);
            Uuid topicId = known.Topic(partition.Partition.Topic)?.Id ?? Uuid.Zero;
            (long offset, int epoch) = partition.NextFetch;
            wanted[partition.Partition] = new FetchPosition(topicId, offset, epoch, metadata?.LeaderEpoch ?? -1, options.PartitionBytesMax);
            if (partition.HighWatermark < 0)
                session.Require(partition.Partition);
            requested[partition.Partition] = (partition, partition.Revision);
        }

        try
        {
            KafkaConnection connection = await cluster.Links.ConnectAsync(broker, LinkPurpose.Fetch, owner, CancellationToken.None);
            // Either this call sees the flag, or EndLongWait sees the connection.
            Interlocked.Exchange(ref waiting, mayWait ? connection : null);
            bool hasIds = wanted.Values.All(static position => position.TopicId != Uuid.Zero);
            short version = connection.VersionOf(ApiKey.Fetch, hasIds ? short.MaxValue : (short)(FirstVersionByTopicId - 1));
            var request = new FetchRequest
            {
                MaxWaitMs = mayWait && Volatile.Read(ref isWaitEnded) == 0 ? (int)options.FetchWaitMax.TotalMilliseconds : 0,
                MinBytes = options.FetchBytesMin,
                MaxBytes = options.FetchBytesMax,
                IsolationLevel = (sbyte)options.IsolationLevel,
                // For a consumer with a rack, the leader names a replica without looking at its own log.
                RackId = partitions.Exists(static partition => partition.NeedsLeader) ? "" : options.Rack ?? "",
            };
            session.Fill(request, wanted, version >= FirstVersionByTopicId);
            if (version < FirstVersionWithLastEpoch)
                RemoveLastEpochs(request);
            long began = cluster.Scheduler.Time.GetTimestamp();
            FetchResponse response = await connection.FetchAsync(
                request,
                memory.Buffer,
                cluster.Options.RequestTimeout + options.FetchWaitMax,
                version
            );
            Volatile.Write(ref waiting, null);
            meter.Fetches.Add(cluster.Scheduler.Time.GetElapsedTime(began));
            return new FetchResult(
                this,
                requested,
                wanted,
                memory,
                session.Handle(response) ? response : null,
                (ErrorCode)response.ErrorCode,
                null
            );
        }
        catch (Exception e)
        {
            session.Restart();
            KafkaException failure = KafkaException.ToCaller(e, "a fetch");
            return new FetchResult(this, requested, wanted, memory, null, failure.Code, failure);
        }
    }

    /// <summary>
    /// Ends the fetch in progress if it may wait for long, so that the next one can include further partitions. Only closing its connection
    /// does that.
    /// </summary>
    public void EndLongWait()
    {
        if (options.FetchWaitMax <= Limits.ShortFetchWait || Interlocked.Exchange(ref isWaitEnded, 1) == 1)
            return;
        // With this code the next fetch begins a session, without a backoff.
        Volatile.Read(ref waiting)?.Fail(new KafkaException(ErrorCode.FetchSessionIdNotFound, "the fetch was ended for other partitions"));
    }

    /// <summary>Ends a fetch after its result was read.</summary>
    /// <param name="result">The result.</param>
    /// <param name="filled">The partitions with records in the response.</param>
    public void Complete(FetchResult result, HashSet<AssignedPartition> filled)
    {
        IsBusy = false;
        empty =
        [
            .. result.Requested.Values.Select(static requested => requested.Partition).Where(partition => !filled.Contains(partition)),
        ];
        emptySince = cluster.Scheduler.Time.GetTimestamp();
    }

    // Brokers before Kafka 2.7 do not compare epochs in a fetch. A truncated log then shows only as an offset that is out of range.
    private static void RemoveLastEpochs(FetchRequest request)
    {
        foreach (FetchRequest.FetchPartition partition in request.Topics.SelectMany(static topic => topic.Partitions))
            partition.LastFetchedEpoch = -1;
    }
}

/// <summary>Represents the result of a fetch.</summary>
/// <param name="Source">The sender of the request.</param>
/// <param name="Requested">The requested partitions with their revisions at that time.</param>
/// <param name="Positions">The requested positions.</param>
/// <param name="Memory">The memory of the response.</param>
/// <param name="Response">The response; null if the request failed as a whole.</param>
/// <param name="Error">The error code of the request.</param>
/// <param name="Failure">The exception, if there was one.</param>
internal sealed record FetchResult(
    BrokerFetcher Source,
    Dictionary<TopicPartition, (AssignedPartition Partition, int Revision)> Requested,
    Dictionary<TopicPartition, FetchPosition> Positions,
    FetchMemory Memory,
    FetchResponse? Response,
    ErrorCode Error,
    KafkaException? Failure
);
