using CsCheck;
using Moldau.Coordinators.Groups.Assignment;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups.Assignment;

/// <summary>Represents a group that is assigned again and again.</summary>
internal sealed record RandomGroup(FixedCluster Cluster, IReadOnlyList<AssignedMember> Members)
{
    /// <summary>Generates groups whose members subscribe to all topics.</summary>
    public static Gen<RandomGroup> Homogeneous { get; } = Groups(Gen.Const(-1));

    /// <summary>Generates groups whose members subscribe to some of the topics.</summary>
    public static Gen<RandomGroup> Heterogeneous { get; } = Groups(Gen.Int[1, 31]);

    public static Uuid Topic(int number) => new(1, number);

    /// <summary>Returns the group with an assignment as its current one.</summary>
    public RandomGroup With(IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> assignment) =>
        this with
        {
            Members = [.. Members.Select(member => member with { Current = assignment.GetValueOrDefault(member.Id, member.Current) })],
        };

    /// <summary>Returns all pairs of a partition and an owner.</summary>
    public static HashSet<(string Member, Uuid Topic, int Partition)> Flatten(
        IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> assignment
    ) => [.. from member in assignment from topic in member.Value from partition in topic.Value select (member.Key, topic.Key, partition)];

    private static Gen<RandomGroup> Groups(Gen<int> subscriptions) =>
        Gen.Select(Gen.Int[0, 12].Array[1, 5], subscriptions.Array[1, 12])
            .Select(
                (partitions, subscribed) =>
                    new RandomGroup(
                        new FixedCluster([
                            .. partitions.Select((count, number) => new FixedTopic($"topic-{number}", Topic(number), count)),
                        ]),
                        [.. subscribed.Select((topics, number) => Member($"member-{number}", topics, partitions.Length))]
                    )
            );

    /// <summary>Returns a new member.</summary>
    /// <param name="id">The member id.</param>
    /// <param name="subscribed">A bit for each topic.</param>
    /// <param name="topics">The number of topics.</param>
    private static AssignedMember Member(string id, int subscribed, int topics) =>
        new(
            id,
            null,
            null,
            Enumerable.Range(0, topics).Where(topic => (subscribed & (1 << topic)) != 0).Select(Topic).ToHashSet(),
            new Dictionary<Uuid, int[]>()
        );
}
