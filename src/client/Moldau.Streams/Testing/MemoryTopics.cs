using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Streams.Testing;

/// <summary>The committed records of all topics of a test.</summary>
internal sealed class MemoryTopics
{
    private readonly Dictionary<TopicPartition, List<ConsumedRecord>> partitions = [];
    private readonly Dictionary<string, List<ConsumedRecord>> topics = [];

    public List<ConsumedRecord> Of(TopicPartition partition) =>
        partitions.TryGetValue(partition, out var records) ? records : partitions[partition] = [];

    /// <summary>Returns the records of all partitions in the order in which they were written.</summary>
    public List<ConsumedRecord> Of(string topic) => topics.TryGetValue(topic, out var records) ? records : topics[topic] = [];

    /// <summary>Appends a record; without a partition, to partition 0.</summary>
    public void Append(in ProducerRecord record, DateTimeOffset now)
    {
        var partition = new TopicPartition(record.Topic, record.Partition ?? 0);
        List<ConsumedRecord> log = Of(partition);
        var appended = new ConsumedRecord(partition, log.Count, record.Key, record.Value, record.Headers.Span, record.Timestamp ?? now);
        log.Add(appended);
        Of(record.Topic).Add(appended);
    }
}
