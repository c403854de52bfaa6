using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Metadata.Image;

/// <summary>Represents the change of a partition between two images.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="TopicId">The topic's id.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="Before">The previous state; null if the partition was created.</param>
/// <param name="After">The new state; null if the partition was deleted.</param>
public sealed record PartitionChange(
    string Topic,
    Uuid TopicId,
    int Partition,
    PartitionRegistration? Before,
    PartitionRegistration? After
);

/// <summary>Represents the changes that concern the replicas of one broker. Each partition is in at most one of the lists.</summary>
/// <param name="Leaders">Changed partitions that the broker leads.</param>
/// <param name="Followers">Changed partitions that the broker follows.</param>
/// <param name="Deletes">Partitions whose replica on the broker was removed.</param>
public sealed record LocalReplicaChanges(
    ImmutableArray<PartitionChange> Leaders,
    ImmutableArray<PartitionChange> Followers,
    ImmutableArray<PartitionChange> Deletes
);

/// <summary>Represents the differences between the topics of two images.</summary>
/// <param name="Created">Created topics, ordered by id. A topic that was deleted and created again is also in
/// <paramref name="Deleted"/>.</param>
/// <param name="Deleted">Deleted topics, ordered by id.</param>
/// <param name="Partitions">Partitions that were created, changed or deleted, ordered by topic id and number.</param>
public sealed record TopicsDelta(
    ImmutableArray<TopicImage> Created,
    ImmutableArray<TopicImage> Deleted,
    ImmutableArray<PartitionChange> Partitions
)
{
    /// <summary>A delta without changes.</summary>
    public static readonly TopicsDelta None = new([], [], []);

    /// <summary>Returns the changes that concern the replicas of a broker.</summary>
    public LocalReplicaChanges LocalChanges(int broker)
    {
        var leaders = ImmutableArray.CreateBuilder<PartitionChange>();
        var followers = ImmutableArray.CreateBuilder<PartitionChange>();
        var deletes = ImmutableArray.CreateBuilder<PartitionChange>();
        foreach (PartitionChange change in Partitions)
        {
            bool holds = change.After?.Replicas.Contains(broker) ?? false;
            bool held = change.Before?.Replicas.Contains(broker) ?? false;
            if (!holds)
            {
                if (held)
                    deletes.Add(change);
            }
            else if (change.After!.Leader == broker)
            {
                leaders.Add(change);
            }
            else
            {
                followers.Add(change);
            }
        }

        return new LocalReplicaChanges(leaders.ToImmutable(), followers.ToImmutable(), deletes.ToImmutable());
    }

    /// <summary>Returns the differences between two images.</summary>
    /// <param name="before">The previous image.</param>
    /// <param name="after">The new image.</param>
    /// <param name="candidates">The topics that may have changed, in order, each with the partitions that may have; null for all. A topic
    /// can have thousands.</param>
    internal static TopicsDelta Between(TopicsImage before, TopicsImage after, IEnumerable<KeyValuePair<Uuid, List<int>?>> candidates)
    {
        var created = ImmutableArray.CreateBuilder<TopicImage>();
        var deleted = ImmutableArray.CreateBuilder<TopicImage>();
        var partitions = ImmutableArray.CreateBuilder<PartitionChange>();
        foreach ((Uuid id, List<int>? numbers) in candidates)
        {
            TopicImage? old = before.Find(id),
                now = after.Find(id);
            if (ReferenceEquals(old, now))
                continue;
            if (old is null)
                created.Add(now!);
            if (now is null)
                deleted.Add(old!);
            TopicImage topic = (now ?? old)!;
            foreach (int number in numbers?.Distinct().Order() ?? Numbers(old, now))
            {
                PartitionRegistration? last = old?.Partition(number),
                    next = now?.Partition(number);
                if (!Equals(last, next))
                    partitions.Add(new PartitionChange(topic.Name, id, number, last, next));
            }
        }

        return new TopicsDelta(created.ToImmutable(), deleted.ToImmutable(), partitions.ToImmutable());
    }

    private static IEnumerable<int> Numbers(TopicImage? old, TopicImage? now) =>
        old is null ? now!.Partitions.Keys
        : now is null ? old.Partitions.Keys
        : old.Partitions.Keys.Union(now.Partitions.Keys).Order();
}
