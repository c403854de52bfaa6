using System.Text.Json.Serialization;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service;

/// <summary>Identifies a partition of this cluster.</summary>
internal readonly record struct PartitionKey(string TopicId, int Partition);

/// <summary>Represents what a leader tells the coordinator about a partition.</summary>
/// <param name="Key">The partition.</param>
/// <param name="LeaderEpoch">The epoch in which the sender leads it.</param>
/// <param name="Position">The position to record; null to read the recorded one, and to fence earlier leaders.</param>
internal sealed record PositionUpdate(PartitionKey Key, int LeaderEpoch, CopyPosition? Position);

/// <summary>Represents a position that is committed.</summary>
internal sealed record RecordedPosition(PartitionKey Key, CopyPosition Position);

/// <summary>Represents the state of a partition on its leader.</summary>
/// <param name="Key">The partition.</param>
/// <param name="Mirror">The name of its mirror.</param>
/// <param name="Topic">The name of its topic.</param>
/// <param name="Status">The state.</param>
internal sealed record PartitionReport(PartitionKey Key, string Mirror, string Topic, PartitionStatus Status)
{
    /// <summary>Returns whether the partition waits for consent. Only the coordinator gives a recreated topic its stop.</summary>
    public bool IsStopped() => Status is { Stop: not null } or { Problem: SourceFetcher.OtherTopic };
}

/// <summary>Represents a request of one broker to another. Properties may be added, and are never renamed.</summary>
/// <param name="Updates">For the coordinator: the positions. Null asks a worker for its report.</param>
/// <param name="Mirror">For a worker: the mirror to report on; null for all.</param>
/// <param name="Wakes">For a worker: whether it reads the definitions first.</param>
internal sealed record NodeRequest(IReadOnlyList<PositionUpdate>? Updates, string? Mirror = null, bool Wakes = false)
{
    /// <summary>The name of the service that answers.</summary>
    public const string Service = "mirror-nodes";

    private const int UpdateLink = -1,
        ReportLink = -2;

    /// <summary>Gets the mirror whose schemas the sender waits for. The coordinator copies them, and answers without waiting.</summary>
    public string? SchemasOf { get; init; }

    /// <summary>Gets the schema ids in the waiting records, if the mirror reads its registry by URL.</summary>
    public IReadOnlyList<int>? SchemaIds { get; init; }

    /// <summary>Sends the request to a broker, once.</summary>
    public async Task<NodeAnswer> SendAsync(MirrorHost host, int broker, CancellationToken cancellation)
    {
        Cluster cluster = host.Here.Cluster;
        if (cluster.Snapshot.Broker(broker) is null)
            await cluster.RefreshAsync(cancellation);
        BrokerEndpoint target = cluster.Snapshot.Broker(broker)
            ?? throw new MirrorException(ErrorCode.BrokerNotAvailable, $"broker {broker} is not running");
        // A broker answers the requests of a connection in turn, and the report of a worker may wait for its update.
        int link = Updates is null ? ReportLink : UpdateLink;
        KafkaConnection connection = await cluster.Links.ConnectAsync(target, LinkPurpose.Fetch, link, cancellation);
        return await ServiceCall.SendAsync(
            connection,
            Service,
            (this, NodeJson.Default.NodeRequest),
            NodeJson.Default.NodeAnswer,
            Limits.RequestTime,
            cancellation
        );
    }
}

/// <summary>Represents the answer to a <see cref="NodeRequest"/>.</summary>
/// <param name="Mirrors">From the coordinator: all mirrors.</param>
/// <param name="Positions">From the coordinator: the positions of the updates that it has accepted.</param>
/// <param name="Reports">From a worker: the partitions that it leads.</param>
internal sealed record NodeAnswer(
    IReadOnlyList<Mirror> Mirrors,
    IReadOnlyList<RecordedPosition> Positions,
    IReadOnlyList<PartitionReport> Reports
)
{
    /// <summary>Gets, from the coordinator, what the workers of each mirror wait for; null from 2dbd0536.</summary>
    public IReadOnlyDictionary<string, FollowerAges>? Ages { get; init; }

    /// <summary>Gets, from the coordinator, the endings of the topics that are still read-only, by topic id; null from 2dbd0536.</summary>
    public IReadOnlyDictionary<string, Ending>? Endings { get; init; }

    /// <summary>Gets whether records with the <see cref="NodeRequest.SchemaIds"/> must wait for a reading that begins after this answer.</summary>
    public bool? HasUnknownIds { get; init; }
}

/// <summary>Tells how old the copied schemas and offsets are; null if there are none yet. Ages need no common clock.</summary>
internal readonly record struct FollowerAges(long? SchemasMs, long? OffsetsMs)
{
    /// <summary>Gets the time since the copied sweep of a registry with a URL began; null if there is none.</summary>
    public long? SweptMs { get; init; }
}

/// <summary>Writes and reads the messages between brokers, and the records of the coordinator.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(NodeRequest))]
[JsonSerializable(typeof(NodeAnswer))]
[JsonSerializable(typeof(Ending))]
[JsonSerializable(typeof(RecordedPoint))]
internal sealed partial class NodeJson : JsonSerializerContext;
