using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Insight;

/// <summary>Counts what a client does on one connection.</summary>
/// <remarks>
/// A connection handles one request at a time, so there is one writer, and counting takes plain additions: no lock, no clock, no memory
/// that other connections write. Only a topic or API that is new to the connection takes the lock of the account, under which others read.
/// </remarks>
internal sealed class ConnectionUsage(ClientAccount account)
{
    private (ApiKey Api, long Requests)[] apis = [];
    private Dictionary<string, TopicUsage>? topics;
    private TopicUsage? lastTopic;
    private string? transactionalId,
        group;

    // The records of topics beyond the limit.
    private RecordFlow unlisted;
    private int codecs,
        acks;

    public ClientAccount Account => account;

    /// <summary>Gets or sets the partitions in which the client has to reset its position; null if there are none.</summary>
    public PositionResets? Resets { get; set; }

    /// <summary>Gets or sets how <see cref="CommitOverlaps"/> knows the connection; null until it commits without being a member.</summary>
    public Committer? Committer { get; set; }

    /// <summary>Counts a request.</summary>
    public void Requested(ApiKey api)
    {
        foreach (ref (ApiKey Api, long Requests) known in apis.AsSpan())
        {
            if (known.Api != api)
                continue;
            known.Requests++;
            return;
        }

        lock (account.Gate)
            apis = [.. apis, (api, 1)];
    }

    /// <summary>Counts a batch that was stored.</summary>
    public void Produced(string topic, long records, int bytes, CompressionType codec)
    {
        ref RecordFlow flow = ref FlowOf(topic);
        flow.RecordsIn += records;
        flow.BytesIn += bytes;
        flow.BatchesIn++;
        if (codec == CompressionType.None)
            flow.UncompressedBytesIn += bytes;
        codecs |= 1 << (int)codec;
    }

    /// <summary>Notes the <c>acks</c> of a request whose records were stored: -1, 0 or 1.</summary>
    public void Acknowledged(short value) => acks |= 1 << (value + 1);

    /// <summary>Counts the records of a batch with an implausible timestamp, after <see cref="Produced"/>.</summary>
    public void Misdated(string topic, long records, long timestampMs, long nowMs)
    {
        if (lastTopic is not { } usage || usage.Name != topic)
            return;
        ref (long Records, long TimestampMs, long LastMs) count = ref timestampMs > nowMs ? ref usage.Ahead : ref usage.Behind;
        count = (count.Records + records, timestampMs, nowMs);
        account.HasMisdated = true;
    }

    /// <summary>Counts records that were refused.</summary>
    public void Refused(string topic, long records) => FlowOf(topic).RefusedRecords += records;

    /// <summary>Counts the bytes of batches in a response.</summary>
    public void Fetched(string topic, int bytes)
    {
        if (bytes > 0)
            FlowOf(topic).BytesOut += bytes;
    }

    /// <summary>Notes the transactional id of a request.</summary>
    public void Uses(string id)
    {
        if (id == transactionalId)
            return;
        transactionalId = id;
        account.Uses(id);
    }

    /// <summary>Notes the group of a commit.</summary>
    public void Commits(string id)
    {
        if (id == group)
            return;
        group = id;
        account.Commits(id);
    }

    /// <summary>Adds the counts to a sum. Called with the lock of the account.</summary>
    public void AddTo(UsageSum sum)
    {
        foreach ((ApiKey api, long requests) in apis)
            sum.Add(api, requests);
        foreach (TopicUsage topic in topics?.Values ?? Enumerable.Empty<TopicUsage>())
        {
            sum.Add(topic.Name, topic.Flow);
            foreach ((long records, long timestampMs, long lastMs) in (ReadOnlySpan<(long, long, long)>)[topic.Behind, topic.Ahead])
            {
                if (records > 0)
                    sum.Add(new MisdatedRecords(topic.Name, records, timestampMs, lastMs));
            }
        }

        sum.Add(null, unlisted);
        sum.Codecs |= codecs;
        sum.Acks |= acks;
    }

    /// <summary>
    /// Moves the records of topics that are gone to the totals of a sum. A topic stays while the client keeps trying to write to it. Called
    /// with the lock of the account.
    /// </summary>
    public void Sweep(Func<string, bool> topicExists, UsageSum sum)
    {
        Dictionary<string, TopicUsage>? kept = null;
        foreach (TopicUsage topic in topics?.Values ?? Enumerable.Empty<TopicUsage>())
        {
            bool isIdle = topic.Flow == topic.Swept;
            topic.Swept = topic.Flow;
            if (!isIdle || topicExists(topic.Name))
                continue;
            sum.Add(null, topic.Flow);
            // A copy, because the connection reads the table without the lock.
            (kept ??= new Dictionary<string, TopicUsage>(topics!)).Remove(topic.Name);
        }

        if (kept is not null)
            (topics, lastTopic) = (kept, null);
    }

    private ref RecordFlow FlowOf(string topic)
    {
        if (lastTopic is { } last && last.Name == topic)
            return ref last.Flow;
        TopicUsage? found = topics?.GetValueOrDefault(topic) ?? Add(topic);
        if (found is null)
            return ref unlisted;
        lastTopic = found;
        return ref found.Flow;
    }

    private TopicUsage? Add(string topic)
    {
        if (topics?.Count >= Limits.TopicsPerClient || topic.Length > Limits.ClientNameLength)
            return null;
        var added = new TopicUsage(topic);
        lock (account.Gate)
            (topics ??= []).Add(topic, added);
        return added;
    }

    private sealed class TopicUsage(string name)
    {
        public RecordFlow Flow,
            Swept;
        public (long Records, long TimestampMs, long LastMs) Behind,
            Ahead;

        public string Name => name;
    }
}
