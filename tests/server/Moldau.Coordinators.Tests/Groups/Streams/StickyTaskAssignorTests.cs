using CsCheck;
using Moldau.Coordinators.Groups.Streams;

namespace Moldau.Coordinators.Tests.Groups.Streams;

public sealed class StickyTaskAssignorTests
{
    /// <summary>Generates groups of new members on up to four processes.</summary>
    private static readonly Gen<StreamsGroupTasks> Groups = Gen.Select(
            Gen.Int[0, 3].Array[1, 8],
            Gen.Select(Gen.Int[1, 9], Gen.Bool).Array[1, 4],
            Gen.Int[0, 3]
        )
        .Select(
            (processes, subtopologies, replicas) =>
                new StreamsGroupTasks(
                    [.. processes.Select((process, index) => Member($"m{index}", $"p{process}"))],
                    [.. subtopologies.Select((part, index) => new SubtopologyTasks($"{index}", part.Item1, part.Item2))],
                    replicas,
                    []
                )
        );

    [Fact]
    public void A_group_without_members_or_tasks_has_an_empty_assignment()
    {
        Assert.Empty(StickyTaskAssignor.Assign(new([], [new("0", 3, true)], 1, [])));
        Assert.Equal("a: -", Text(StickyTaskAssignor.Assign(new([Member("a", "p")], [], 1, []))));
    }

    [Fact]
    public void New_members_get_the_same_partitions_of_each_subtopology() =>
        Assert.Equal("a:0_0,0_2,1_0,1_2 - b:0_1,0_3,1_1,1_3 -", Text(Assign([Member("a", "p"), Member("b", "q")], "0:4 1:4", replicas: 0)));

    [Fact]
    public void Active_tasks_stay_as_far_as_a_new_member_gets_its_share() =>
        Assert.Equal(
            "a:0_0,0_2 - b:0_1,0_3 - c:0_4,0_5 -",
            Text(Assign([Member("a", "p", "0_0 0_2 0_4"), Member("b", "q", "0_1 0_3 0_5"), Member("c", "r")], "0:6", replicas: 0))
        );

    [Theory]
    [InlineData("p")]
    [InlineData("q")]
    public void Members_with_the_same_load_take_turns(string process) =>
        Assert.Equal("a:0_1 - b:0_0,0_2 -", Text(Assign([Member("a", "p"), Member("b", process, "0_0")], "0:3", replicas: 0)));

    [Fact]
    public void A_task_moves_to_its_standby_replica_when_the_active_one_is_gone() =>
        Assert.Equal(
            "a:0_0,0_1 - b:0_2,0_3 -",
            Text(Assign([Member("a", "p", "0_0", "0_1 0_2"), Member("b", "q", "0_3", "0_2")], "0:4", replicas: 0))
        );

    [Fact]
    public void After_a_restart_tasks_return_to_the_most_recent_state()
    {
        TaskReceiver[] members =
        [
            Member("a", "p") with
            {
                Offsets = new Dictionary<TaskId, long> { [new("0", 0)] = 10, [new("0", 1)] = 20 },
            },
            Member("b", "q") with
            {
                Offsets = new Dictionary<TaskId, long> { [new("0", 0)] = 20, [new("0", 1)] = 10 },
            },
        ];
        Assert.Equal("a:0_1 - b:0_0 -", Text(Assign(members, "0:2", replicas: 0)));
    }

    [Fact]
    public void Standby_replicas_are_in_other_zones_if_tags_are_configured()
    {
        TaskReceiver[] members =
        [
            .. "1122".Select(
                (zone, index) =>
                    Member($"m{index}", $"p{index}") with
                    {
                        ClientTags = new Dictionary<string, string> { ["zone"] = $"{zone}" },
                    }
            ),
        ];
        IReadOnlyDictionary<string, MemberTasks> assignment = StickyTaskAssignor.Assign(new(members, [new("0", 8, true)], 1, ["zone"]));
        foreach (IGrouping<TaskId, string> task in Replicas(assignment).GroupBy(replica => replica.Task, replica => replica.Member))
            Assert.Single(task, member => member is "m0" or "m1");
    }

    [Fact]
    public void Each_task_is_active_once_and_has_one_replica_in_a_process() =>
        Groups.Sample(
            group =>
            {
                IReadOnlyDictionary<string, MemberTasks> assignment = StickyTaskAssignor.Assign(group);
                Dictionary<string, string> processes = group.Members.ToDictionary(member => member.Id, member => member.ProcessId);
                ILookup<TaskId, string> replicas = Replicas(assignment)
                    .ToLookup(replica => replica.Task, replica => processes[replica.Member]);
                int most = Math.Min(group.StandbyReplicas + 1, processes.Values.Distinct().Count());
                foreach (SubtopologyTasks part in group.Subtopologies)
                {
                    Assert.Equal(
                        Enumerable.Range(0, part.Tasks),
                        assignment.Values.SelectMany(tasks => tasks.Active.GetValueOrDefault(part.Id, [])).Order()
                    );
                    for (int partition = 0; partition < part.Tasks; partition++)
                    {
                        string[] owners = [.. replicas[new TaskId(part.Id, partition)]];
                        Assert.Equal(part.IsStateful ? most : 1, owners.Length);
                        Assert.Distinct(owners);
                    }
                }
            },
            iter: 500
        );

    [Fact]
    public void An_assignment_is_not_changed_by_the_next_one() =>
        Groups.Sample(
            group =>
            {
                group = group with { Members = [.. group.Members.Select(member => member with { ProcessId = member.Id })] };
                IReadOnlyDictionary<string, MemberTasks> first = StickyTaskAssignor.Assign(group);
                TaskReceiver[] members = [.. group.Members.Select(member => member with { Current = first[member.Id] }).Reverse()];
                Assert.Equal(Text(first), Text(StickyTaskAssignor.Assign(group with { Members = members })));
            },
            iter: 500
        );

    [Fact]
    public void Active_tasks_of_members_with_a_process_each_differ_by_at_most_one() =>
        Gen.Select(Groups, Groups)
            .Sample(
                (former, group) =>
                {
                    IReadOnlyDictionary<string, MemberTasks> before = StickyTaskAssignor.Assign(former);
                    TaskReceiver[] members =
                    [
                        .. group.Members.Select(member =>
                            member with
                            {
                                ProcessId = member.Id,
                                Current = before.GetValueOrDefault(member.Id, MemberTasks.None),
                            }
                        ),
                    ];
                    int[] loads =
                    [
                        .. StickyTaskAssignor
                            .Assign(group with { Members = members })
                            .Values.Select(tasks => tasks.Active.Values.Sum(owned => owned.Length)),
                    ];
                    Assert.InRange(loads.Max() - loads.Min(), 0, 1);
                },
                iter: 500
            );

    private static IEnumerable<(string Member, TaskId Task)> Replicas(IReadOnlyDictionary<string, MemberTasks> assignment) =>
        from member in assignment
        from tasks in member.Value.Active.Concat(member.Value.Standby)
        from partition in tasks.Value
        select (member.Key, new TaskId(tasks.Key, partition));

    private static IReadOnlyDictionary<string, MemberTasks> Assign(TaskReceiver[] members, string subtopologies, int replicas) =>
        StickyTaskAssignor.Assign(
            new(
                members,
                [.. subtopologies.Split(' ').Select(part => new SubtopologyTasks(part[..1], int.Parse(part[2..]), true))],
                replicas,
                []
            )
        );

    private static TaskReceiver Member(string id, string process, string active = "", string standby = "") =>
        new(
            id,
            process,
            new Dictionary<string, string>(),
            MemberTasks.None with
            {
                Active = Tasks(active),
                Standby = Tasks(standby),
            },
            new Dictionary<TaskId, long>()
        );

    private static Dictionary<string, int[]> Tasks(string text) =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .GroupBy(task => task[..1], task => int.Parse(task[2..]))
            .ToDictionary(part => part.Key, part => part.ToArray());

    private static string Text(IReadOnlyDictionary<string, MemberTasks> assignment) =>
        string.Join(
            ' ',
            assignment
                .OrderBy(member => member.Key, StringComparer.Ordinal)
                .Select(member =>
                    $"{member.Key}:{Text(member.Value.Active)} {(member.Value.Standby.Count == 0 ? "-" : Text(member.Value.Standby))}"
                )
        );

    private static string Text(IReadOnlyDictionary<string, int[]> tasks) =>
        string.Join(',', tasks.OrderBy(part => part.Key).SelectMany(part => part.Value.Select(partition => $"{part.Key}_{partition}")));
}
