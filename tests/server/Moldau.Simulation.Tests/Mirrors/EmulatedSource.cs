using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation.Tests.Lies;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Specifies what a source lacks that Apache Kafka has, and a consumer does without.</summary>
[Flags]
internal enum Lacks
{
    Nothing = 0,

    /// <summary>The versions after Kafka 2.8, and so topic ids in Fetch, and several groups in OffsetFetch.</summary>
    NewVersions = 1,
    Epochs = 2,
    TopicIds = 4,

    /// <summary>The batches of the producers: it builds its own for each fetch.</summary>
    StoredBatches = 8,
    OffsetsTopic = 16,
    Configs = 32,
    GroupApis = 64,
}

/// <summary>Makes a cluster whose hosts begin with <c>old</c> look like another product, by changing its responses.</summary>
internal sealed class EmulatedSource(Lacks lacks)
{
    private static readonly Dictionary<ApiKey, short> VersionsOfKafka28 = new()
    {
        [ApiKey.Fetch] = 12,
        [ApiKey.ListOffsets] = 6,
        [ApiKey.Metadata] = 11,
        [ApiKey.OffsetFetch] = 7,
        [ApiKey.FindCoordinator] = 3,
        [ApiKey.ListGroups] = 4,
        [ApiKey.DescribeGroups] = 5,
    };

    private readonly Dictionary<Uuid, string?> names = [];

    /// <summary>Gets the topics whose fetches fail, so that their copies lag.</summary>
    public HashSet<string> Failing { get; } = [];

    /// <summary>Returns the network of a node of the destination.</summary>
    public ITransport Wrap(ITransport network, MessageLie? lie = null)
    {
        MessageLie?[] all =
        [
            new(ApiKey.ApiVersions) { Answered = (_, response) => Change((ApiVersionsResponse)response) },
            new(ApiKey.Metadata) { Answered = (_, response) => Change((MetadataResponse)response) },
            new(ApiKey.Fetch) { Answered = (_, response) => Change((FetchResponse)response) },
            lie,
        ];
        return new TwoWays(network, all.OfType<MessageLie>().Aggregate(network, static (inner, each) => new LyingTransport(inner, each)));
    }

    // Merges the leading batches that belong to no transaction.
    private static byte[] Merged(ReadOnlyMemory<byte> bytes)
    {
        var walk = new RecordBatchEnumerator(bytes.Span);
        if (!walk.MoveNext())
            return bytes.ToArray();
        (LeaderEpoch epoch, int end) = (walk.Current.LeaderEpoch, 0);
        using var merged = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = walk.Current.BaseOffset, LeaderEpoch = epoch });
        do
        {
            if (walk.Current.IsTransactional || walk.Current.LeaderEpoch != epoch || walk.Current.Count <= walk.Current.LastOffsetDelta)
                break;
            foreach (Record record in RecordReader.Open(bytes.Slice(walk.Position, walk.CurrentBytes.Length)))
                merged.AppendAt(record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers.ToArray());
            end = walk.Position + walk.CurrentBytes.Length;
        } while (walk.MoveNext());

        return end == 0 ? bytes.ToArray() : [.. merged.Build().Span, .. bytes.Span[end..]];
    }

    private void Change(ApiVersionsResponse response)
    {
        response.ApiKeys =
        [
            .. response.ApiKeys.Where(each =>
                (ApiKey)each.ApiKey switch
                {
                    ApiKey.OffsetForLeaderEpoch => !lacks.HasFlag(Lacks.Epochs),
                    ApiKey.DescribeConfigs => !lacks.HasFlag(Lacks.Configs),
                    ApiKey.ListGroups or ApiKey.DescribeGroups or ApiKey.ConsumerGroupDescribe => !lacks.HasFlag(Lacks.GroupApis),
                    _ => true,
                }
            ),
        ];
        foreach (var api in response.ApiKeys.Where(_ => (lacks & (Lacks.NewVersions | Lacks.TopicIds)) != 0))
            api.MaxVersion = VersionsOfKafka28.GetValueOrDefault((ApiKey)api.ApiKey, api.MaxVersion);
    }

    private void Change(MetadataResponse response)
    {
        foreach (var topic in response.Topics)
        {
            names[topic.TopicId] = topic.Name;
            if (lacks.HasFlag(Lacks.TopicIds))
                topic.TopicId = Uuid.Zero;
            if (lacks.HasFlag(Lacks.OffsetsTopic) && topic.Name == "__consumer_offsets")
                (topic.ErrorCode, topic.Partitions) = ((short)ErrorCode.UnknownTopicOrPartition, []);
        }
    }

    private void Change(FetchResponse response)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (Failing.Contains(topic.Topic.Length > 0 ? topic.Topic : names.GetValueOrDefault(topic.TopicId) ?? ""))
                    (partition.ErrorCode, partition.Records) = ((short)ErrorCode.KafkaStorageError, RecordBytes.Empty);
                else if (lacks.HasFlag(Lacks.StoredBatches))
                    partition.Records = new RecordBytes(Merged(partition.Records.ToMemory()));
            }
        }
    }

    private sealed class TwoWays(ITransport network, ITransport toSource) : ITransport
    {
        public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            (host.StartsWith("old", StringComparison.Ordinal) ? toSource : network).ConnectAsync(host, port, cancellation);

        public IReadOnlyList<System.Net.IPAddress> AddressesOf(string host) => network.AddressesOf(host);

        public IListener Listen(string host, int port) => network.Listen(host, port);
    }
}
