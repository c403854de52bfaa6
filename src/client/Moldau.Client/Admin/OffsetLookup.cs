using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Looks up offsets by time (ListOffsets), for admin calls and for consumers without a position.</summary>
internal static class OffsetLookup
{
    private const short FirstVersionWithIsolation = 2;

    // Replica ids with a special meaning. Brokers answer the debugging replica for partitions that they follow too, with the log end offset
    // instead of the high watermark.
    private const int Consumer = -1;

    private const short FirstVersionWithTags = 6;

    // Earlier brokers would take these constants for a time, and answer with the start of the log.
    private static readonly (OffsetSpec Spec, short FirstVersion, string Name)[] LaterSpecs =
    [
        (OffsetSpec.MaxTimestamp, 7, "the largest timestamp"),
        (OffsetSpec.EarliestLocal, 8, "the first local offset"),
        (OffsetSpec.LatestTiered, 9, "the last tiered offset"),
        (OffsetSpec.EarliestPendingUpload, 11, "the first offset that is not tiered"),
    ];

    public static async Task<IReadOnlyList<ListedOffset>> RunAsync(
        LeaderRequests leaders,
        IReadOnlyDictionary<TopicPartition, OffsetSpec> partitions,
        IsolationLevel isolation,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        Dictionary<TopicPartition, ListedOffset> found = [];
        Dictionary<TopicPartition, ErrorCode> errors = await leaders.RunAsync(
            [.. partitions.Keys],
            "offsets",
            timeout,
            async (connection, requested, token) =>
            {
                Dictionary<TopicPartition, ListedOffset> results = await SendAsync(
                    connection,
                    requested,
                    partitions,
                    isolation,
                    timeout,
                    token
                );
                // Requests to several brokers run concurrently.
                lock (found)
                {
                    foreach ((TopicPartition partition, ListedOffset result) in results)
                        found[partition] = result;
                }

                return [.. results.Values.Select(static result => (result.Partition, result.Error))];
            },
            cancellation
        );
        return
        [
            .. errors.Select(each => each.Value == ErrorCode.None ? found[each.Key] : new ListedOffset(each.Key, -1, -1, -1, each.Value)),
        ];
    }

    /// <summary>Sends one request to a broker, for partitions that it leads.</summary>
    /// <exception cref="KafkaException">There is no response, or the broker does not support one of the specifications.</exception>
    public static async Task<Dictionary<TopicPartition, ListedOffset>> SendAsync(
        KafkaConnection connection,
        List<TopicPartition> requested,
        IReadOnlyDictionary<TopicPartition, OffsetSpec> specs,
        IsolationLevel isolation,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        short version = connection.VersionOf(ApiKey.ListOffsets);
        foreach ((OffsetSpec spec, short firstVersion, string name) in LaterSpecs)
        {
            if (version < firstVersion && requested.Exists(partition => specs[partition] == spec))
                throw new UnsupportedApiException(ApiKey.ListOffsets, $"the broker does not support the look-up of {name}");
        }

        ListOffsetsRequest request = Request(
            requested,
            specs,
            version >= FirstVersionWithIsolation ? isolation : IsolationLevel.ReadUncommitted
        );
        request.TimeoutMs = (int)timeout.TotalMilliseconds;
        return Read(await connection.SendAsync(request, version: version, cancellation: cancellation));
    }

    /// <summary>Returns the log end offsets of the replicas on a broker, also where it is a follower.</summary>
    public static async Task<Dictionary<TopicPartition, ListedOffset>> LogEndsAsync(
        AdminRequests requests,
        int broker,
        IReadOnlyCollection<TopicPartition> replicas,
        CancellationToken cancellation
    ) => Read(await AskLogEndsAsync(requests, broker, replicas, cancellation));

    /// <summary>Returns the response for <see cref="LogEndsAsync"/>, in which Moldau also tells the epochs of the last records.</summary>
    public static Task<ListOffsetsResponse> AskLogEndsAsync(
        AdminRequests requests,
        int broker,
        IReadOnlyCollection<TopicPartition> replicas,
        CancellationToken cancellation
    )
    {
        Dictionary<TopicPartition, OffsetSpec> specs = replicas.ToDictionary(static replica => replica, static _ => OffsetSpec.Latest);
        ListOffsetsRequest request = Request([.. specs.Keys], specs, IsolationLevel.ReadUncommitted, SpecialReplicaId.Debugging);
        request.TimeoutMs = requests.TimeoutMs;
        return requests.BrokerAsync(
            $"log end offsets of broker {broker}",
            broker,
            ApiKey.ListOffsets,
            version =>
            {
                request.IncludeLastEpoch = version >= FirstVersionWithTags;
                return request;
            },
            static _ => ErrorCode.None,
            cancellation
        );
    }

    private static ListOffsetsRequest Request(
        List<TopicPartition> requested,
        IReadOnlyDictionary<TopicPartition, OffsetSpec> specs,
        IsolationLevel isolation,
        int replica = Consumer
    )
    {
        ListOffsetsRequest request = OffsetQuestions.For(each => specs[each].TimestampMs, requested.Select(static each => (each, -1)));
        (request.ReplicaId, request.IsolationLevel) = (replica, (sbyte)isolation);
        return request;
    }

    private static Dictionary<TopicPartition, ListedOffset> Read(ListOffsetsResponse response)
    {
        Dictionary<TopicPartition, ListedOffset> found = [];
        foreach (ListOffsetsResponse.ListOffsetsTopicResponse topic in response.Topics)
        {
            foreach (ListOffsetsResponse.ListOffsetsPartitionResponse partition in topic.Partitions)
            {
                var at = new TopicPartition(topic.Name, partition.PartitionIndex);
                found[at] = new ListedOffset(
                    at,
                    partition.Offset,
                    partition.Timestamp,
                    partition.LeaderEpoch,
                    (ErrorCode)partition.ErrorCode
                );
            }
        }

        return found;
    }
}
