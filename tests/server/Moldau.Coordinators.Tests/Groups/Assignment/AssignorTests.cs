using CsCheck;
using Moldau.Coordinators.Groups.Assignment;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups.Assignment;

public sealed class AssignorTests
{
    private static readonly UniformAssignor Uniform = new();
    private static readonly RangeAssignor Range = new();
    private static readonly SimpleAssignor Simple = new();

    [Fact]
    public void A_group_without_members_or_topics_has_an_empty_assignment()
    {
        foreach (IPartitionAssignor assignor in (IPartitionAssignor[])[Uniform, Range, Simple])
        {
            Assert.Empty(assignor.Assign([], new FixedCluster()));
            Assert.Equal("a:", Text(assignor.Assign([Member("a", "")], new FixedCluster())));
        }
    }

    [Theory]
    [InlineData("a b", "a:1/0,1/1 b:1/2,2/0,2/1")]
    [InlineData("a b c", "a:1/0 b:1/1,1/2 c:2/0,2/1")]
    [InlineData("a b c d e f", "a: b:1/0 c:1/1 d:1/2 e:2/0 f:2/1")]
    public void Uniform_gives_new_members_partitions_in_order(string members, string expected) =>
        Assert.Equal(expected, Text(Uniform.Assign([.. members.Split(' ').Select(id => Member(id, "12"))], Cluster(3, 2))));

    [Fact]
    public void Uniform_moves_only_what_balance_needs()
    {
        AssignedMember[] members = [Member("a", "1", "1/0 1/3 1/5"), Member("b", "1", "1/1 1/2 1/4 1/6"), Member("c", "1")];
        Assert.Equal("a:1/0,1/3,1/5 b:1/1,1/2 c:1/4,1/6", Text(Uniform.Assign(members, Cluster(7))));
    }

    [Fact]
    public void Uniform_ignores_partitions_that_were_lost_or_are_owned_twice()
    {
        AssignedMember[] members = [Member("a", "1", "1/0 1/9 2/0"), Member("b", "1", "1/0 1/1")];
        Assert.Equal("a:1/0 b:1/1", Text(Uniform.Assign(members, Cluster(2, 1))));
    }

    [Fact]
    public void Uniform_balances_members_with_different_subscriptions()
    {
        AssignedMember[] members = [Member("a", "1", "1/0 1/1 1/2 1/3"), Member("b", "12"), Member("c", "2")];
        Assert.Equal("a:1/0,1/1,1/2 b:1/3,2/0 c:2/1", Text(Uniform.Assign(members, Cluster(4, 2))));
    }

    [Theory]
    [InlineData("a b", "a:1/0,1/1,2/0,2/1 b:1/2,2/2")]
    [InlineData("a b c d", "a:1/0,2/0 b:1/1,2/1 c:1/2,2/2 d:")]
    public void Range_gives_members_the_same_partitions_of_each_topic(string members, string expected) =>
        Assert.Equal(expected, Text(Range.Assign([.. members.Split(' ').Select(id => Member(id, "12"))], Cluster(3, 3))));

    [Fact]
    public void Range_keeps_the_partitions_of_static_members_with_new_ids()
    {
        AssignedMember[] members =
        [
            Member("x", "1") with
            {
                InstanceId = "2",
            },
            Member("y", "1") with
            {
                InstanceId = "1",
            },
            Member("a", "1"),
        ];
        Assert.Equal("a:1/4 x:1/2,1/3 y:1/0,1/1", Text(Range.Assign(members, Cluster(5))));
    }

    [Fact]
    public void Range_divides_a_topic_among_its_subscribers()
    {
        AssignedMember[] members = [Member("a", "1"), Member("b", "12"), Member("c", "2")];
        Assert.Equal("a:1/0,1/1 b:1/2,2/0 c:2/1", Text(Range.Assign(members, Cluster(3, 2))));
    }

    [Theory]
    [InlineData("a b", "a:1/0,1/2 b:1/1")]
    [InlineData("a b c d", "a:1/0,1/2 b:1/0,1/2 c:1/1 d:1/1")]
    [InlineData("a b c d e f g", "a:1/0,1/2 b:1/0,1/2 c:1/0 d:1/1 e:1/1 f:1/1 g:1/2")]
    public void Simple_shares_partitions_if_there_are_more_members(string members, string expected) =>
        Assert.Equal(expected, Text(Simple.Assign([.. members.Split(' ').Select(id => Member(id, "1"))], Cluster(3))));

    [Fact]
    public void Every_partition_has_exactly_one_owner_that_subscribes_to_it() =>
        Gen.OneOf(RandomGroup.Homogeneous, RandomGroup.Heterogeneous)
            .Sample(
                group =>
                {
                    foreach (IPartitionAssignor assignor in (IPartitionAssignor[])[Uniform, Range])
                    {
                        var owners = Owners(assignor, group);
                        Assert.Equal(Subscribed(group), owners.Select(owner => (owner.Topic, owner.Partition)).Order());
                    }
                },
                iter: 500
            );

    [Fact]
    public void Loads_differ_by_at_most_one_if_all_subscribe_to_the_same() =>
        Gen.Select(RandomGroup.Homogeneous, RandomGroup.Homogeneous)
            .Sample(
                (former, group) =>
                {
                    group = group.With(Uniform.Assign(former.Members, former.Cluster));
                    int[] loads =
                    [
                        .. Uniform.Assign(group.Members, group.Cluster).Values.Select(topics => topics.Values.Sum(owned => owned.Length)),
                    ];
                    Assert.InRange(loads.Max() - loads.Min(), 0, 1);
                },
                iter: 500
            );

    /// <summary>No single move to a subscriber with fewer partitions would improve the balance.</summary>
    [Fact]
    public void No_member_has_two_partitions_more_than_another_that_could_take_one() =>
        RandomGroup.Heterogeneous.Sample(
            group =>
            {
                var assignment = Uniform.Assign(group.Members, group.Cluster);
                Dictionary<string, int> loads = assignment.ToDictionary(
                    entry => entry.Key,
                    entry => entry.Value.Values.Sum(owned => owned.Length)
                );
                foreach ((string owner, Uuid topic, int _) in RandomGroup.Flatten(assignment))
                    Assert.All(group.Members.Where(member => member.Topics.Contains(topic)), member =>
                        Assert.True(loads[owner] - loads[member.Id] <= 1)
                    );
            },
            iter: 500
        );

    [Fact]
    public void An_assignment_is_not_changed_by_the_next_one() =>
        Gen.OneOf(RandomGroup.Homogeneous, RandomGroup.Heterogeneous)
            .Sample(
                group =>
                {
                    foreach (IPartitionAssignor assignor in (IPartitionAssignor[])[Uniform, Range, Simple])
                    {
                        var first = assignor.Assign(group.Members, group.Cluster);
                        RandomGroup reversed = group.With(first) with { Members = [.. group.With(first).Members.Reverse()] };
                        Assert.Equal(Text(first), Text(assignor.Assign(reversed.Members, group.Cluster)));
                    }
                },
                iter: 500
            );

    [Fact]
    public void A_member_that_leaves_moves_only_its_partitions() =>
        RandomGroup.Homogeneous.Sample(
            group =>
            {
                group = group.With(Uniform.Assign(group.Members, group.Cluster));
                AssignedMember[] left = [.. group.Members.Skip(1)];
                var before = RandomGroup.Flatten(left.ToDictionary(member => member.Id, member => member.Current));
                Assert.Subset(RandomGroup.Flatten(Uniform.Assign(left, group.Cluster)), before);
            },
            iter: 500
        );

    [Fact]
    public void In_a_share_group_every_partition_and_every_subscriber_has_a_part() =>
        Gen.Select(Gen.OneOf(RandomGroup.Homogeneous, RandomGroup.Heterogeneous), RandomGroup.Heterogeneous)
            .Sample(
                (group, former) =>
                {
                    group = group.With(Simple.Assign(former.Members, former.Cluster));
                    var assignment = Simple.Assign(group.Members, group.Cluster);
                    var owners = RandomGroup.Flatten(assignment);
                    Assert.Equal(Subscribed(group), owners.Select(owner => (owner.Topic, owner.Partition)).Distinct().Order());
                    Assert.All(owners, owner =>
                        Assert.Contains(owner.Topic, group.Members.Single(member => member.Id == owner.Member).Topics)
                    );
                    if (Subscribed(group).Any() && group.Members.All(member => member.Topics.SetEquals(group.Members[0].Topics)))
                        Assert.All(assignment.Values, topics => Assert.NotEmpty(topics));
                },
                iter: 500
            );

    private static HashSet<(string Member, Uuid Topic, int Partition)> Owners(IPartitionAssignor assignor, RandomGroup group)
    {
        var owners = RandomGroup.Flatten(assignor.Assign(group.Members, group.Cluster));
        Assert.All(owners, owner => Assert.Contains(owner.Topic, group.Members.Single(member => member.Id == owner.Member).Topics));
        return owners;
    }

    /// <summary>Returns all partitions of topics to which a member subscribes.</summary>
    private static IEnumerable<(Uuid Topic, int Partition)> Subscribed(RandomGroup random) =>
        from topic in random.Members.SelectMany(member => member.Topics).Distinct().Order()
        from partition in Enumerable.Range(0, random.Cluster.Find(topic)!.PartitionCount)
        select (topic, partition);

    private static FixedCluster Cluster(params int[] partitions) =>
        new([.. partitions.Select((count, index) => new FixedTopic($"{index + 1}", RandomGroup.Topic(index + 1), count))]);

    /// <summary>Returns a member.</summary>
    /// <param name="id">The member id.</param>
    /// <param name="topics">The numbers of its topics, one digit each.</param>
    /// <param name="current">Its partitions, such as <c>1/0 1/1</c>.</param>
    private static AssignedMember Member(string id, string topics, string current = "") =>
        new(
            id,
            null,
            null,
            topics.Select(topic => RandomGroup.Topic(topic - '0')).ToHashSet(),
            current
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .GroupBy(partition => RandomGroup.Topic(partition[0] - '0'), partition => int.Parse(partition[2..]))
                .ToDictionary(topic => topic.Key, topic => topic.ToArray())
        );

    private static string Text(IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> assignment) =>
        string.Join(
            ' ',
            assignment
                .OrderBy(member => member.Key, StringComparer.Ordinal)
                .Select(member =>
                    member.Key
                    + ":"
                    + string.Join(
                        ',',
                        member
                            .Value.OrderBy(topic => topic.Key)
                            .SelectMany(topic => topic.Value.Select(partition => $"{topic.Key.LeastSignificant}/{partition}"))
                    )
                )
        );
}
