using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Insight;

/// <summary>Sums up the counts of several connections of a client. Not thread-safe.</summary>
internal sealed class UsageSum
{
    private const int MisdatedMax = 16;

    private readonly Dictionary<ApiKey, long> apis = [];
    private readonly Dictionary<string, (RecordFlow Flow, long Turn)> topics = [];
    private RecordFlow unlisted;
    private MisdatedRecords[] misdated = [];

    // The number of calls of Shorten.
    private long turn;

    /// <summary>Gets or sets a bit for each <see cref="CompressionType"/> in use.</summary>
    public int Codecs { get; set; }

    /// <summary>Gets or sets a bit for each value of <c>acks</c> in use, from -1 on.</summary>
    public int Acks { get; set; }

    public void Add(MisdatedRecords records) => misdated = [.. MisdatedRecords.Sum([records, .. misdated]).Take(MisdatedMax)];

    public void Add(ApiKey api, long requests) => apis[api] = apis.GetValueOrDefault(api) + requests;

    /// <summary>Adds records. Those without a topic, or of one beyond the limit, count for the client only.</summary>
    public void Add(string? topic, in RecordFlow flow)
    {
        if (topic is not null && (topics.Count < Limits.TopicsPerClient || topics.ContainsKey(topic)))
            topics[topic] = (topics.GetValueOrDefault(topic).Flow.Plus(flow), turn);
        else
            unlisted = unlisted.Plus(flow);
    }

    /// <summary>Keeps some topics: those that were added to since the last call come first, and then the busiest.</summary>
    public void Shorten(int kept)
    {
        turn++;
        if (topics.Count <= kept)
            return;
        foreach (
            (string topic, (RecordFlow flow, _)) in topics
                .OrderByDescending(static each => (each.Value.Turn, each.Value.Flow.BytesIn + each.Value.Flow.BytesOut))
                .Skip(kept)
                .ToArray()
        )
        {
            topics.Remove(topic);
            unlisted = unlisted.Plus(flow);
        }

        // Not to the exact size, which the next topic would exceed.
        topics.TrimExcess(2 * kept);
    }

    /// <inheritdoc cref="ClientTable.Sweep"/>
    public void Sweep(Func<string, bool> topicExists)
    {
        foreach ((string topic, (RecordFlow flow, _)) in topics.Where(each => !topicExists(each.Key)))
        {
            topics.Remove(topic);
            unlisted = unlisted.Plus(flow);
        }

        if (!Array.TrueForAll(misdated, each => topicExists(each.Topic)))
            misdated = Array.FindAll(misdated, each => topicExists(each.Topic));
    }

    public UsageSum Copy()
    {
        var copy = new UsageSum
        {
            Codecs = Codecs,
            Acks = Acks,
            unlisted = unlisted,
            misdated = misdated,
        };
        foreach ((ApiKey api, long requests) in apis)
            copy.apis.Add(api, requests);
        foreach ((string topic, (RecordFlow flow, _)) in topics)
            copy.Add(topic, flow);
        return copy;
    }

    /// <summary>Returns the totals.</summary>
    /// <param name="identity">The client.</param>
    /// <param name="others">What is not counted for each connection.</param>
    public ClientActivity ToActivity(ClientIdentity identity, RequestFlow others) =>
        new(identity)
        {
            Requests = others with { Requests = apis.Values.Sum(), ProduceRequests = apis.GetValueOrDefault(ApiKey.Produce) },
            Records = topics.Values.Aggregate(unlisted, static (sum, topic) => sum.Plus(topic.Flow)),
            Apis = [.. apis.Select(static api => new ApiActivity(api.Key.ToString(), api.Value))],
            Topics = [.. topics.Select(static topic => new TopicActivity(topic.Key, topic.Value.Flow))],
            Acks = [.. Enumerable.Range(-1, 3).Where(value => (Acks & (1 << (value + 1))) != 0)],
            Misdated = misdated,
            Compression =
            [
                .. Enum.GetValues<CompressionType>()
                    .Where(codec => (Codecs & (1 << (int)codec)) != 0)
                    .Select(static codec => codec.KafkaName()),
            ],
        };
}
