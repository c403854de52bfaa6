using System.Buffers.Binary;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>
/// Chooses the partition of a record by the hash of its key. Records without a key go to a random partition, which changes after the bytes
/// of one batch, so that batches are filled (KIP-794). Guarded by the accumulator's lock.
/// </summary>
/// <param name="scheduler">Provides random numbers.</param>
/// <param name="stickyBytes">The bytes after which records without a key change their partition.</param>
/// <param name="isNear">Returns whether a broker is in the rack of a rack-aware producer (KIP-1123); null for other producers.</param>
internal sealed class Partitioner(IScheduler scheduler, int stickyBytes, Predicate<int>? isNear = null)
{
    private readonly Dictionary<string, Sticky> topics = new(StringComparer.Ordinal);

    /// <exception cref="KafkaException">The topic has no such partition.</exception>
    public int Choose(TopicMetadata topic, in ProducerRecord record, int bytes)
    {
        if (record.Partition is { } given)
        {
            return topic.Partition(given) is not null
                ? given
                : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic '{topic.Name}' has no partition {given}");
        }

        if (topic.Partitions.Count == 0)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"a broker has named no partition of topic '{topic.Name}'");
        if (record.Key.HasValue)
            return Murmur2.Partition(record.Key.Span, topic.Partitions.Count);
        Sticky sticky = topics.GetValueOrDefault(topic.Name, new Sticky(-1, 0));
        if (sticky.Partition < 0 || sticky.Bytes >= stickyBytes || sticky.Partition >= topic.Partitions.Count)
            sticky = new Sticky(Pick(topic), 0);
        topics[topic.Name] = sticky with { Bytes = sticky.Bytes + bytes };
        return sticky.Partition;
    }

    private int Pick(TopicMetadata topic)
    {
        List<PartitionMetadata> available = [.. topic.Partitions.Where(static partition => partition.LeaderId >= 0)];
        if (isNear is not null && available.FindAll(partition => isNear(partition.LeaderId)) is [_, ..] near)
            available = near;
        Span<byte> random = stackalloc byte[sizeof(uint)];
        scheduler.FillRandom(random);
        uint number = BinaryPrimitives.ReadUInt32LittleEndian(random);
        return available.Count > 0 ? available[(int)(number % (uint)available.Count)].Number : (int)(number % (uint)topic.Partitions.Count);
    }

    private readonly record struct Sticky(int Partition, long Bytes);
}
