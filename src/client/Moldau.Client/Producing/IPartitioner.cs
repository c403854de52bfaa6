using System.IO.Hashing;
using Moldau.Client.Clusters;

namespace Moldau.Client.Producing;

/// <summary>Chooses partitions instead of the producer (<c>partitioner.class</c>). Thread-safe, and fast: records wait for it.</summary>
public interface IPartitioner
{
    /// <summary>Returns the partition of a record without a given one; null to leave the choice to the producer.</summary>
    int? Choose(TopicMetadata topic, in ProducerRecord record);
}

/// <summary>
/// Chooses the partition of a key as librdkafka does by default (<c>partitioner=consistent_random</c>), on which Confluent.Kafka and the
/// clients for Python and Go are based. So services can change their client one by one, while each key stays in its partition.
/// </summary>
public sealed class LibrdkafkaPartitioner : IPartitioner
{
    /// <inheritdoc/>
    public int? Choose(TopicMetadata topic, in ProducerRecord record) =>
        record.Key.Length == 0 ? null : (int)(Crc32.HashToUInt32(record.Key.Span) % (uint)topic.Partitions.Count);
}
