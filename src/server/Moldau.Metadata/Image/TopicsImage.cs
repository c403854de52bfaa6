using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Represents a topic and its partitions. Immutable.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The id. A topic that is deleted and created again gets a new one.</param>
/// <param name="Partitions">The partitions by number.</param>
public sealed record TopicImage(string Name, Uuid Id, ImmutableSortedDictionary<int, PartitionRegistration> Partitions)
{
    /// <summary>Returns the partition with a number; null if it does not exist.</summary>
    public PartitionRegistration? Partition(int number) => Partitions.GetValueOrDefault(number);
}

/// <summary>Represents all topics by name and id. Immutable; a change copies only one path of a tree.</summary>
public sealed class TopicsImage
{
    /// <summary>An image without topics.</summary>
    public static readonly TopicsImage Empty = new(
        ImmutableSortedDictionary.Create<string, Uuid>(StringComparer.Ordinal),
        ImmutableDictionary<Uuid, TopicImage>.Empty
    );

    // Never enumerated, because the order of a hashed map is not deterministic.
    private readonly ImmutableDictionary<Uuid, TopicImage> byId;

    private TopicsImage(ImmutableSortedDictionary<string, Uuid> ids, ImmutableDictionary<Uuid, TopicImage> byId)
    {
        Ids = ids;
        this.byId = byId;
    }

    /// <summary>Gets the topic ids by name, in ordinal order.</summary>
    public ImmutableSortedDictionary<string, Uuid> Ids { get; }

    /// <summary>Gets the number of topics.</summary>
    public int Count => Ids.Count;

    /// <summary>Gets all topics in ordinal order of their names.</summary>
    public IEnumerable<TopicImage> All => Ids.Values.Select(id => byId[id]);

    /// <summary>Gets the topic with a name.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out TopicImage? topic)
    {
        topic = null;
        return Ids.TryGetValue(name, out Uuid id) && byId.TryGetValue(id, out topic);
    }

    /// <summary>Gets the topic with an id.</summary>
    public bool TryGet(Uuid id, [NotNullWhen(true)] out TopicImage? topic) => byId.TryGetValue(id, out topic);

    /// <summary>Returns the topic with a name; null if it does not exist.</summary>
    public TopicImage? Find(string name) => TryGet(name, out TopicImage? topic) ? topic : null;

    /// <summary>Returns the topic with an id; null if it does not exist.</summary>
    public TopicImage? Find(Uuid id) => byId.GetValueOrDefault(id);

    /// <summary>Returns a partition; null if it does not exist.</summary>
    public PartitionRegistration? Partition(Uuid topicId, int number) => Find(topicId)?.Partition(number);

    internal TopicsImage Replay(TopicRecord record)
    {
        if (Ids.TryGetValue(record.Name, out Uuid existing))
        {
            throw new MetadataReplayException(
                $"TopicRecord for {record.Name} with id {record.TopicId}: the topic exists with id {existing}"
            );
        }

        var topic = new TopicImage(record.Name, record.TopicId, ImmutableSortedDictionary<int, PartitionRegistration>.Empty);
        return new TopicsImage(Ids.Add(record.Name, record.TopicId), byId.Add(record.TopicId, topic));
    }

    /// <summary>Returns the image with the partitions of some topics replaced.</summary>
    internal TopicsImage With(Dictionary<Uuid, ImmutableSortedDictionary<int, PartitionRegistration>.Builder> partitions)
    {
        ImmutableDictionary<Uuid, TopicImage> next = byId;
        foreach ((Uuid id, ImmutableSortedDictionary<int, PartitionRegistration>.Builder changed) in partitions)
            next = next.SetItem(id, next[id] with { Partitions = changed.ToImmutable() });
        return new TopicsImage(Ids, next);
    }

    internal TopicsImage Replay(RemoveTopicRecord record, out string name)
    {
        TopicImage topic = Find(record.TopicId)
            ?? throw new MetadataReplayException($"{nameof(RemoveTopicRecord)} for topic id {record.TopicId}, which does not exist");
        name = topic.Name;
        return new TopicsImage(Ids.Remove(topic.Name), byId.Remove(topic.Id));
    }

    internal TopicsImage Replay(ClearElrRecord record)
    {
        if (record.TopicName.Length > 0)
        {
            return WithoutElr(
                Find(record.TopicName)
                    ?? throw new MetadataReplayException($"ClearElrRecord for topic {record.TopicName}, which does not exist")
            );
        }

        TopicsImage image = this;
        foreach (TopicImage topic in All)
            image = image.WithoutElr(topic);
        return image;
    }

    private TopicsImage WithoutElr(TopicImage topic)
    {
        ImmutableSortedDictionary<int, PartitionRegistration>.Builder? partitions = null;
        foreach ((int number, PartitionRegistration partition) in topic.Partitions)
        {
            PartitionRegistration cleared = partition.WithoutElr();
            if (!ReferenceEquals(cleared, partition))
                (partitions ??= topic.Partitions.ToBuilder())[number] = cleared;
        }

        return partitions is null
            ? this
            : new TopicsImage(Ids, byId.SetItem(topic.Id, topic with { Partitions = partitions.ToImmutable() }));
    }
}
