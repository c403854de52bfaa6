using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>
/// Applies consecutive partition records to an image, so that its trees are copied once and not for each record. The restart of a broker
/// changes each of its partitions twice.
/// </summary>
internal sealed class TopicsBuilder(TopicsImage image)
{
    private readonly Dictionary<Uuid, ImmutableSortedDictionary<int, PartitionRegistration>.Builder> open = [];

    /// <summary>Returns a partition after the records so far; null if it does not exist.</summary>
    internal PartitionRegistration? Partition(Uuid topicId, int number) =>
        open.TryGetValue(topicId, out ImmutableSortedDictionary<int, PartitionRegistration>.Builder? partitions)
            ? partitions.GetValueOrDefault(number)
            : image.Partition(topicId, number);

    internal void Replay(PartitionRecord record) =>
        Open(record.TopicId, nameof(PartitionRecord))[record.PartitionId] = PartitionRegistration.From(record);

    internal void Replay(PartitionChangeRecord record)
    {
        ImmutableSortedDictionary<int, PartitionRegistration>.Builder partitions = Open(record.TopicId, nameof(PartitionChangeRecord));
        if (!partitions.TryGetValue(record.PartitionId, out PartitionRegistration? partition))
            throw new MetadataReplayException(
                $"PartitionChangeRecord for {image.Find(record.TopicId)!.Name}-{record.PartitionId}, which does not exist"
            );
        partitions[record.PartitionId] = partition.Merge(record);
    }

    /// <summary>Returns the changed image. The builder must not be used afterwards.</summary>
    internal TopicsImage ToImage() => image.With(open);

    private ImmutableSortedDictionary<int, PartitionRegistration>.Builder Open(Uuid topicId, string record)
    {
        if (open.TryGetValue(topicId, out ImmutableSortedDictionary<int, PartitionRegistration>.Builder? partitions))
            return partitions;
        TopicImage topic = image.Find(topicId)
            ?? throw new MetadataReplayException($"{record} for topic id {topicId}, which does not exist");
        return open[topicId] = topic.Partitions.ToBuilder();
    }
}
