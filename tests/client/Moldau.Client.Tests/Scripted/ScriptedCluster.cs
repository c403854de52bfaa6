using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Scripted;

/// <summary>Represents brokers in the simulated world whose responses a test defines. Time is virtual.</summary>
internal sealed class ScriptedCluster
{
    public const int Port = 9092;
    private long ids;

    public ScriptedCluster(SimulatedWorld world, int brokers = 1, string name = "broker")
    {
        world.Weather.LatencyMax = TimeSpan.FromMicroseconds(200);
        world.Weather.SpikePermille = 0;
        world.Weather.WindowBytes = 1024 * 1024;
        world.Weather.PacketBytesMax = 64 * 1024;
        Brokers = [.. Enumerable.Range(1, brokers).Select(id => new ScriptedBroker(id, world.AddHost($"{name}-{id}"), this))];
        Group = new ScriptedGroup(Brokers[0]);
    }

    public IReadOnlyList<ScriptedBroker> Brokers { get; }

    public string Id { get; set; } = "scripted";

    public ScriptedGroup Group { get; }

    public Dictionary<string, ScriptedTopic> Topics { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets or sets whether a metadata request may create topics.</summary>
    public bool CreatesTopics { get; set; }

    /// <summary>Gets all requests with the ids of the brokers that received them.</summary>
    public List<(int Broker, IRequest Request)> Asked { get; } = [];

    /// <summary>Gets or sets the responses that a test defines; null for the default response.</summary>
    public Func<int, IRequest, IResponse?> Special { get; set; } = static (_, _) => null;

    /// <summary>Gets or sets how long brokers take for a request.</summary>
    public Func<IRequest, TimeSpan> Delay { get; set; } = static _ => default;

    public ScriptedTopic Add(string name, int partitions = 1) =>
        Topics[name] = new ScriptedTopic(
            name,
            new Uuid(1, ++ids),
            [.. Enumerable.Range(0, partitions).Select(static _ => new ScriptedPartition())]
        );

    /// <summary>Creates a client that bootstraps from the first broker.</summary>
    public KafkaClient Client(SimulatedWorld world, Func<ClientOptions, ClientOptions>? change = null)
    {
        ClientOptions options = ClientOptions.For($"broker-1:{Port}");
        return new KafkaClient(change is null ? options : change(options), world.Driver.Transport, world.Driver.Scheduler);
    }

    public IResponse Answer(int broker, IRequest request, short version)
    {
        Asked.Add((broker, request));
        return Special(broker, request)
            ?? request switch
            {
                ApiVersionsRequest => Versions(),
                MetadataRequest metadata => Metadata(metadata, version, Brokers[broker - 1].OldTopics ?? Topics),
                ListOffsetsRequest list => ListOffsets(list, Brokers[broker - 1].OldTopics ?? Topics),
                ProduceRequest produce => Accept(produce),
                _ => Group.Answer(request),
            };
    }

    /// <summary>
    /// Returns the versions of all APIs that the client knows, except those for its metrics: a broker without a subscription does not offer them.
    /// </summary>
    public static ApiVersionsResponse Versions()
    {
        var versions = new ApiVersionsResponse();
        foreach (MessageSchema schema in MessageCatalog.All.Where(IsOffered))
        {
            versions.ApiKeys.Add(
                new ApiVersionsResponse.ApiVersion
                {
                    ApiKey = schema.Key!.Value,
                    MinVersion = schema.Versions.Lowest,
                    MaxVersion = schema.HighestStableVersion,
                }
            );
        }

        return versions;
    }

    private static bool IsOffered(MessageSchema schema) =>
        schema is { Type: "request", Versions.IsEmpty: false }
        && (ApiKey)schema.Key!.Value is not (ApiKey.GetTelemetrySubscriptions or ApiKey.PushTelemetry);

    private MetadataResponse Metadata(MetadataRequest request, short version, Dictionary<string, ScriptedTopic> topics)
    {
        var response = new MetadataResponse { ClusterId = Id, ControllerId = 1 };
        foreach (ScriptedBroker broker in Brokers.Where(static broker => broker.IsAlive))
        {
            response.Brokers.Add(
                new MetadataResponse.MetadataResponseBroker
                {
                    NodeId = broker.Id,
                    Host = broker.Address,
                    Port = Port,
                }
            );
        }

        foreach (
            MetadataRequest.MetadataRequestTopic asked in request.Topics
                ?? [.. topics.Keys.Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })]
        )
        {
            string? name = asked.Name ?? topics.Values.FirstOrDefault(topic => topic.Id == asked.TopicId)?.Name;
            if (name is not null && !topics.ContainsKey(name) && CreatesTopics && request.AllowAutoTopicCreation)
                Add(name);
            var entry = new MetadataResponse.MetadataResponseTopic { Name = name, TopicId = asked.TopicId };
            if (name is null)
                entry.ErrorCode = (short)ErrorCode.UnknownTopicId;
            else if (!topics.TryGetValue(name, out ScriptedTopic? topic))
                entry.ErrorCode = (short)ErrorCode.UnknownTopicOrPartition;
            else
                Describe(topic, entry, version);
            response.Topics.Add(entry);
        }

        return response;
    }

    private void Describe(ScriptedTopic topic, MetadataResponse.MetadataResponseTopic entry, short version)
    {
        entry.TopicId = version >= 10 ? topic.Id : Uuid.Zero;
        entry.ErrorCode = (short)topic.Error;
        int[] replicas = [.. Brokers.Select(static broker => broker.Id)];
        for (int i = 0; i < topic.Partitions.Length; i++)
        {
            int leader = topic.Partitions[i].Leader;
            entry.Partitions.Add(
                new MetadataResponse.MetadataResponsePartition
                {
                    PartitionIndex = i,
                    LeaderId = leader,
                    LeaderEpoch = topic.Partitions[i].LeaderEpoch,
                    ErrorCode = (short)(leader < 0 ? ErrorCode.LeaderNotAvailable : ErrorCode.None),
                    ReplicaNodes = [.. replicas],
                    IsrNodes = [.. replicas],
                }
            );
        }
    }

    private static ProduceResponse Accept(ProduceRequest request)
    {
        var response = new ProduceResponse();
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            ProduceResponse.TopicProduceResponse entry = response.Responses.Add();
            entry.Name = topic.Name;
            entry.TopicId = topic.TopicId;
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
                entry.PartitionResponses.Add(new ProduceResponse.PartitionProduceResponse { Index = partition.Index });
        }

        return response;
    }

    private static ListOffsetsResponse ListOffsets(ListOffsetsRequest request, Dictionary<string, ScriptedTopic> topics)
    {
        var response = new ListOffsetsResponse();
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in request.Topics)
        {
            ListOffsetsResponse.ListOffsetsTopicResponse entry = response.Topics.Add();
            entry.Name = topic.Name;
            foreach (ListOffsetsRequest.ListOffsetsPartition partition in topic.Partitions)
            {
                long offset = partition.Timestamp == -2 ? 0 : topics[topic.Name].Partitions[partition.PartitionIndex].End;
                entry.Partitions.Add(
                    new ListOffsetsResponse.ListOffsetsPartitionResponse
                    {
                        PartitionIndex = partition.PartitionIndex,
                        Offset = offset,
                        LeaderEpoch = 0,
                    }
                );
            }
        }

        return response;
    }
}
