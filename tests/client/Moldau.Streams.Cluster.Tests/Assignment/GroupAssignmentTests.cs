using Moldau.Client.Groups;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Cluster.Tests.Assignment;

public sealed class GroupAssignmentTests
{
    private const long Large = 1_000_000;

    public static TheoryData<int> AllSeeds => Seeds.OfCost(1);

    [Fact]
    public void A_member_with_another_topology_gets_tasks_when_the_last_of_the_running_one_has_gone()
    {
        Member old = new("z", Plan(2)),
            first = new("a", Plan(2, fingerprint: 2)),
            second = new("b", Plan(2, fingerprint: 2));
        Settle(old);
        Settle(old, first, second);
        Assert.Equal((4, Verdict.OtherTopology, 0), (old.Tasks.Length, first.Share!.Verdict, first.Tasks.Length));
        Settle(first, second);
        Assert.Equal((2, 2), (first.Tasks.Length, second.Tasks.Length));
    }

    [Fact]
    public void Members_that_know_fewer_partitions_than_others_or_than_the_leader_have_to_look_again()
    {
        Member outdated = new("a", Plan(2)),
            current = new("b", Plan(3));
        Settle(outdated);
        Rebalance([outdated, current]);
        Assert.Equal((Verdict.MorePartitions, Verdict.Run), (outdated.Share!.Verdict, current.Share!.Verdict));
        Assert.Empty(current.Tasks);
        Rebalance([current], new() { ["orders"] = 4 });
        Assert.Equal(Verdict.MorePartitions, current.Share.Verdict);
    }

    [Fact]
    public void A_task_with_state_moves_only_after_its_new_member_has_caught_up()
    {
        Member first = new("a", Plan(2)),
            second = new("b", Plan(2));
        Settle(first);
        first.CatchUp();
        Settle(first, second);
        Assert.All(second.Tasks, static task => Assert.Equal(1, task.SubTopology));
        TaskId warm = Assert.Single(second.Share!.WarmUps);
        Assert.Equal([warm], second.Share.Standbys);
        // The owner has gone on since: the word of the new member counts, and not its offsets.
        second.State[warm] = new TaskProgress(warm, Large / 2, IsCurrent: true);
        Settle(first, second);
        Assert.Contains(warm, second.Tasks);
        Assert.Equal((2, 2), (first.Tasks.Length, second.Tasks.Length));
    }

    [Fact]
    public void Tasks_of_a_lost_member_go_to_their_standbys_in_one_rebalance()
    {
        Member[] members = [.. "abcd".Select(static name => new Member($"{name}", Plan(8), standbys: 1))];
        Converge(members);
        TaskId[] lost = [.. members[0].Tasks.Where(static task => task.SubTopology == 0)];
        Member[] standbys = [.. lost.Select(task => members.Single(member => member.Share!.Standbys.Contains(task)))];
        Rebalance(members[1..]);
        Assert.Equal(2, lost.Length);
        Assert.All(lost.Zip(standbys), static each => Assert.Contains(each.First, each.Second.Tasks));
    }

    [Fact]
    public void After_a_restart_of_all_members_each_gets_the_tasks_whose_state_it_has()
    {
        Member[] members = [.. "abc".Select(static name => new Member($"{name}", Plan(6)))];
        foreach (int partition in Enumerable.Range(0, 6))
            members[2 - (partition / 2)].State[new(0, partition)] = new TaskProgress(new(0, partition), 5, IsCurrent: false);
        Rebalance(members);
        Assert.All(members, static member => Assert.Equal(member.State.Keys, member.Tasks.Where(static task => task.SubTopology == 0)));
    }

    [Theory, MemberData(nameof(AllSeeds))]
    public void Whoever_comes_and_goes_the_group_ends_balanced_and_stable_and_no_task_is_shared(int seed)
    {
        var random = new SeededRandom((ulong)seed);
        (int partitions, int standbys) = (1 + random.Below(9), random.Below(3));
        List<Member> members = [];
        for (int change = 0; change < 8; change++)
        {
            var instance = new Member($"{change}", Plan(partitions), standbys);
            if (members.Count > 2 && random.Chance(400))
                members.Remove(random.Pick(members));
            else
                members.AddRange(random.Chance(300) ? [instance, instance.Sibling()] : [instance]);
            Converge([.. members]);
            Assert.Equal(2 * partitions, members.Sum(static member => member.Tasks.Length));
            Assert.InRange(members.Max(static member => member.Tasks.Length) - members.Min(static member => member.Tasks.Length), 0, 1);
            IGrouping<Guid, Member>[] instances = [.. members.GroupBy(static member => member.Instance)];
            Assert.Equal(
                partitions * Math.Min(standbys, instances.Length - 1),
                instances.Sum(static each => each.First().Share!.Standbys.Length)
            );
            Assert.All(instances, static each =>
                Assert.Empty(each.SelectMany(static member => member.Tasks).Intersect(each.First().Share!.Standbys))
            );
        }
    }

    private static GroupPlan Plan(int partitions, long fingerprint = 1) =>
        new(
            fingerprint,
            [new(IsStateful: true, [("orders", partitions), ("customers", partitions)]), new(IsStateful: false, [("clicks", partitions)])]
        );

    private static void Converge(Member[] members)
    {
        for (int round = 0; ; round++)
        {
            Assert.True(round < 4, "the warm-ups do not end");
            Settle(members);
            foreach (Member member in members)
                member.CatchUp();
            if (members.All(static member => member.Share!.WarmUps.Length == 0))
                break;
        }

        TaskId[][] before = [.. members.Select(static member => member.Tasks.OrderBy(static task => $"{task}").ToArray())];
        Rebalance(members);
        Assert.Equal(before, members.Select(static member => member.Tasks.OrderBy(static task => $"{task}").ToArray()));
    }

    // Members that have given up partitions join again.
    private static void Settle(params Member[] members)
    {
        for (int round = 0; Rebalance(members); round++)
            Assert.True(round < 2, "the revocations do not end");
    }

    private static bool Rebalance(Member[] members, Dictionary<string, int>? partitions = null)
    {
        Dictionary<string, MemberAssignment> shares = GroupAssignment.Compute(
            partitions ?? [],
            [.. members.Select(static member => member.Join())]
        );
        foreach (Member member in members)
            Assert.Empty(
                shares[member.Id].Partitions.Intersect(members.Where(other => other != member).SelectMany(static other => other.Owned))
            );
        Assert.Distinct(shares.Values.SelectMany(static share => share.Partitions));
        bool hasRevoked = members.Any(member => member.Owned.Except(shares[member.Id].Partitions).Any());
        foreach (Member member in members)
            (member.Owned, member.Share) = (shares[member.Id].Partitions, MemberShare.Read(shares[member.Id].UserData));
        return hasRevoked;
    }

    private sealed class Member(string id, GroupPlan plan, int standbys = 0)
    {
        public string Id => id;

        public Guid Instance { get; private init; } = Guid.NewGuid();

        public Dictionary<TaskId, TaskProgress> State { get; private init; } = [];

        public IReadOnlyList<TopicPartition> Owned { get; set; } = [];

        public MemberShare? Share { get; set; }

        public TaskId[] Tasks => Share?.Active ?? [];

        public Member Sibling() => new($"{id}+", plan, standbys) { Instance = Instance, State = State };

        public void CatchUp()
        {
            foreach (TaskId task in Tasks.Concat(Share!.Standbys).Where(plan.IsStateful))
                State[task] = new TaskProgress(task, Large, IsCurrent: true);
        }

        public GroupMember Join() =>
            new(id, null, [], Owned, 1)
            {
                UserData = new MemberReport(new InstanceAddress(Instance, id[..1]), 7, plan, standbys, Tasks, [.. State.Values]).ToBytes(),
            };
    }
}
