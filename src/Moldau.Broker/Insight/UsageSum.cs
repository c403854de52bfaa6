using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Insight;

/// <summary>Sums up the counts of several connections of a client. Not thread-safe.</summary>
internal sealed class UsageSum
{
    private readonly Dictionary<ApiKey, long> apis = [];
    private readonly Dictionary<string, RecordFlow> topics = [];
    private RecordFlow unlisted;

    /// <summary>Gets or sets a bit for each <see cref="CompressionType"/> in use.</summary>
    public int Codecs { get; set; }

    public void Add(ApiKey api, long requests) => apis[api] = apis.GetValueOrDefault(api) + requests;

    /// <summary>Adds records. Those without a topic, or of one beyond the limit, count for the client only.</summary>
    public void Add(string? topic, in RecordFlow flow)
    {
        if (topic is not null && (topics.Count < Limits.TopicsPerClient || topics.ContainsKey(topic)))
            topics[topic] = topics.GetValueOrDefault(topic).Plus(flow);
        else
            unlisted = unlisted.Plus(flow);
    }

    public UsageSum Copy()
    {
        var copy = new UsageSum { Codecs = Codecs, unlisted = unlisted };
        foreach ((ApiKey api, long requests) in apis)
            copy.apis.Add(api, requests);
        foreach ((string topic, RecordFlow flow) in topics)
            copy.topics.Add(topic, flow);
        return copy;
    }

    /// <summary>Returns the totals.</summary>
    /// <param name="identity">The client.</param>
    /// <param name="others">What is not counted for each connection.</param>
    public ClientActivity ToActivity(ClientIdentity identity, RequestFlow others) =>
        new(identity)
        {
            Requests = others with { Requests = apis.Values.Sum(), ProduceRequests = apis.GetValueOrDefault(ApiKey.Produce) },
            Records = topics.Values.Aggregate(unlisted, static (sum, flow) => sum.Plus(flow)),
            Apis = [.. apis.Select(static api => new ApiActivity(api.Key.ToString(), api.Value))],
            Topics = [.. topics.Select(static topic => new TopicActivity(topic.Key, topic.Value))],
            Compression =
            [
                .. Enum.GetValues<CompressionType>()
                    .Where(codec => (Codecs & (1 << (int)codec)) != 0)
                    .Select(static codec => codec.KafkaName()),
            ],
        };
}
