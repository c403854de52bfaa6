namespace Moldau.Insight;

/// <summary>Identifies a client. Processes that agree in all of this count as one.</summary>
/// <param name="User">The name of its principal, such as <c>alice</c>; <c>ANONYMOUS</c> without a login.</param>
/// <param name="ClientId">Its <c>client.id</c>.</param>
/// <param name="Address">Its IP address.</param>
/// <param name="Software">The name of its library; <c>unknown</c> if it has not said so.</param>
/// <param name="Version">The version of its library, or <c>unknown</c>.</param>
public sealed record ClientIdentity(string User, string ClientId, string Address, string Software, string Version);

/// <summary>Represents what a client does, at one broker or summed over all.</summary>
/// <remarks>
/// Totals are since <see cref="FirstMs"/>. Rates are those of the last 30 to 60 seconds, or of the time since a younger client appeared.
/// All lists are bounded.
/// </remarks>
/// <param name="Identity">The client.</param>
public sealed record ClientActivity(ClientIdentity Identity)
{
    /// <summary>Gets or sets the ids of the brokers that it has used.</summary>
    public IReadOnlyList<int> Nodes { get; set; } = [];

    /// <summary>Gets or sets whether it is a node of the cluster, such as a follower.</summary>
    public bool IsNode { get; set; }

    /// <summary>Gets or sets the <c>client.rack</c> of its Fetch requests: empty for none; null if it has not fetched, or that is not reported.</summary>
    public string? Rack { get; set; }

    /// <summary>Gets or sets the number of its open connections; 0 if it has left. Brokers remember such clients for an hour.</summary>
    public int Connections { get; set; }

    /// <summary>Gets or sets the time of its first request, in milliseconds since 1970.</summary>
    public long FirstMs { get; set; }

    /// <summary>Gets or sets the last time at which it was connected.</summary>
    public long LastMs { get; set; }

    /// <summary>Gets or sets the totals of its requests.</summary>
    public RequestFlow Requests { get; set; }

    /// <summary>Gets or sets the rates of its requests.</summary>
    public RequestFlow RequestsPerSecond { get; set; }

    /// <summary>Gets or sets the totals of its records.</summary>
    public RecordFlow Records { get; set; }

    /// <summary>Gets or sets the rates of its records.</summary>
    public RecordFlow RecordsPerSecond { get; set; }

    /// <summary>Gets or sets its requests by API, the most frequent first.</summary>
    public IReadOnlyList<ApiActivity> Apis { get; set; } = [];

    /// <summary>Gets or sets the topics that it has written or received records of, the busiest first.</summary>
    public IReadOnlyList<TopicActivity> Topics { get; set; } = [];

    /// <summary>Gets or sets the codecs of its batches, as in <c>compression.type</c>: <c>none</c>, <c>lz4</c> and so on.</summary>
    public IReadOnlyList<string> Compression { get; set; } = [];

    /// <summary>Gets or sets the latest transactional ids with which it has produced, or committed offsets.</summary>
    public IReadOnlyList<string> TransactionalIds { get; set; } = [];

    /// <summary>Gets or sets the latest groups for which it has committed offsets.</summary>
    public IReadOnlyList<string> Groups { get; set; } = [];

    /// <summary>Gets or sets the values of <c>acks</c> with which its records were stored; -1 stands for <c>all</c>.</summary>
    public IReadOnlyList<int> Acks { get; set; } = [];

    /// <summary>Gets or sets the records that were stored with an implausible timestamp, the latest first.</summary>
    public IReadOnlyList<MisdatedRecords> Misdated { get; set; } = [];

    /// <summary>Gets or sets the errors in its responses, the latest first.</summary>
    public IReadOnlyList<ClientError> Errors { get; set; } = [];

    /// <summary>Gets or sets why its records were refused, the latest first.</summary>
    public IReadOnlyList<RecordRefusal> Refusals { get; set; } = [];

    /// <summary>Gets or sets the quotas that have throttled it, the latest first.</summary>
    public IReadOnlyList<Throttling> Throttles { get; set; } = [];

    /// <summary>Gets the average number of stored records in its Produce requests; null if it has sent none.</summary>
    public double? RecordsPerProduceRequest => Requests.ProduceRequests > 0 ? Records.RecordsIn / Requests.ProduceRequests : null;

    /// <summary>Returns a copy with the rates since earlier totals.</summary>
    /// <param name="earlier">The same client at the same broker; null if it was not there yet.</param>
    /// <param name="seconds">The time between the two.</param>
    public ClientActivity WithRatesSince(ClientActivity? earlier, double seconds)
    {
        // The broker has forgotten the client meanwhile, or has started again.
        if (earlier is null || earlier.FirstMs != FirstMs)
            earlier = new ClientActivity(Identity);
        double RequestsBefore(string api) => earlier.Apis.FirstOrDefault(each => each.Api == api)?.Requests ?? 0;
        ILookup<string, RecordFlow> topics = earlier.Topics.ToLookup(static each => each.Topic, static each => each.Records);
        RecordFlow RecordsBefore(string topic) => topics[topic].FirstOrDefault();
        return this with
        {
            RequestsPerSecond = Requests.RateSince(earlier.Requests, seconds),
            RecordsPerSecond = Records.RateSince(earlier.Records, seconds),
            Apis = [.. Apis.Select(api => api with { PerSecond = Math.Max(0, api.Requests - RequestsBefore(api.Api)) / seconds })],
            Topics = [.. Topics.Select(topic => topic with { PerSecond = topic.Records.RateSince(RecordsBefore(topic.Topic), seconds) })],
        };
    }
}

/// <summary>Represents the requests of a client for one API.</summary>
/// <param name="Api">Kafka's name of the API, such as <c>Metadata</c>.</param>
/// <param name="Requests">Their number.</param>
/// <param name="PerSecond">Their rate.</param>
public sealed record ApiActivity(string Api, double Requests = 0, double PerSecond = 0);

/// <summary>Represents the records of a client in one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Records">The totals.</param>
/// <param name="PerSecond">The rates.</param>
public sealed record TopicActivity(string Topic, RecordFlow Records = default, RecordFlow PerSecond = default);

/// <summary>Represents the responses to a client that had one error. Some are routine, such as MEMBER_ID_REQUIRED.</summary>
/// <param name="Api">Kafka's name of the API.</param>
/// <param name="Error">Kafka's name of the error.</param>
/// <param name="Count">The number of responses.</param>
/// <param name="LastMs">The time of the last one.</param>
public sealed record ClientError(string Api, string Error, long Count, long LastMs)
{
    /// <summary>Gets or sets what the last request has asked for, such as <c>topic orders</c>; null if that is not known.</summary>
    public string? Subject { get; set; }
}

/// <summary>Represents the records of a client that a topic has refused with one error.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Error">Kafka's name of the error, such as <c>MESSAGE_TOO_LARGE</c>.</param>
/// <param name="Records">The number of records, those sent again included.</param>
/// <param name="LastMs">The time of the last batch.</param>
public sealed record RecordRefusal(string Topic, string Error, long Records, long LastMs)
{
    /// <summary>Gets or sets the size of the last batch.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets what was wrong with the last batch; null if the error says it all.</summary>
    public string? Reason { get; set; }

    /// <summary>Gets or sets the setting of the topic that refuses it, such as <c>max.message.bytes</c>; null if none does.</summary>
    public string? Setting { get; set; }

    /// <summary>Gets or sets the value of <see cref="Setting"/>.</summary>
    public string? Limit { get; set; }
}

/// <summary>Represents the pauses that one quota has imposed on a client.</summary>
/// <param name="Quota">The key of the quota, such as <c>producer_byte_rate</c>.</param>
/// <param name="Limit">Its value at each broker; null if it is not known.</param>
/// <param name="Count">The number of pauses.</param>
/// <param name="TotalMs">Their sum.</param>
/// <param name="LastMs">The time at which the last one began.</param>
public sealed record Throttling(string Quota, double? Limit, long Count, long TotalMs, long LastMs);
