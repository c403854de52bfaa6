using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Tests.Groups.Assignment;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups.Kafka;

/// <summary>Compares assignments with those of Apache Kafka, for groups whose members, topics and subscriptions have changed.</summary>
[Trait("category", "full")]
public sealed class KafkaAssignorTests
{
    private const int Seed = 17;
    private const int GroupsOfEach = 300;

    /// <summary>
    /// Single groups may differ, because Kafka chooses between equal members in the order of its hash tables. In share groups, Kafka also leaves
    /// members partitions of topics to which they no longer subscribe.
    /// </summary>
    [Fact]
    public void Assignments_are_as_balanced_and_as_sticky_as_those_of_Kafka()
    {
        var random = new Random(Seed);
        string[] assignors = ["range", "uniform", "simple", "sticky"];
        KafkaGroup[] groups = [.. assignors.SelectMany(assignor => Enumerable.Range(0, GroupsOfEach).Select(_ => Next(random, assignor)))];
        foreach (var compared in groups.Zip(KafkaAssignors.Assign(groups)).GroupBy(pair => pair.First.Assignor))
        {
            (long squares, long kept, long kafkaSquares, long kafkaKept) = (0, 0, 0, 0);
            foreach ((KafkaGroup group, OwnedPartitions[] kafka) in compared)
            {
                OwnedPartitions[] ours = Assign(group);
                if (group.Assignor == "range")
                    Assert.Equal(Text(kafka), Text(ours));
                squares += Squares(ours);
                kept += Kept(group, ours);
                kafkaSquares += Squares(kafka);
                kafkaKept += Kept(group, kafka);
            }

            Assert.True(squares <= kafkaSquares * 1.01, $"{compared.Key}: the squares of all loads are {squares}, in Kafka {kafkaSquares}");
            Assert.True(kept >= kafkaKept * 0.99, $"{compared.Key}: members keep {kept} partitions, in Kafka {kafkaKept}");
        }
    }

    /// <summary>Returns a number that is the smaller the more equal the loads are.</summary>
    private static long Squares(OwnedPartitions[] assignment) => assignment.Sum(member => (long)member.Count * member.Count);

    private static int Kept(KafkaGroup group, OwnedPartitions[] assignment) =>
        assignment
            .Join(
                group.Members,
                owned => owned.Member,
                member => member.Current.Member,
                (owned, member) => owned.CountCommon(member.Current)
            )
            .Sum();

    private static string Text(OwnedPartitions[] assignment) =>
        string.Join('\n', assignment.OrderBy(owned => owned.Member, StringComparer.Ordinal).Select(owned => $"{owned.Member} {owned}"));

    /// <summary>Returns a group with the assignment that it had before members, topics or subscriptions changed.</summary>
    private static KafkaGroup Next(Random random, string assignor)
    {
        KafkaGroup former = New(random, assignor);
        Dictionary<string, OwnedPartitions> current = Assign(former).ToDictionary(owned => owned.Member);
        KafkaGroup next = random.Next(3) == 0 ? New(random, assignor) : former;
        return next with
        {
            Partitions = former.Partitions.ToDictionary(topic => topic.Key, topic => topic.Value + random.Next(2)),
            Members =
            [
                .. next
                    .Members.Where(_ => random.Next(6) > 0)
                    .Concat(New(random, assignor).Members.Where(_ => random.Next(6) == 0))
                    .DistinctBy(member => member.Current.Member)
                    .DefaultIfEmpty(next.Members[0])
                    .OrderBy(member => member.Current.Member, StringComparer.Ordinal)
                    .Select(member => member with { Current = current.GetValueOrDefault(member.Current.Member, member.Current) }),
            ],
        };
    }

    private static KafkaGroup New(Random random, string assignor)
    {
        int topics = 3;
        bool isMixed = random.Next(2) == 0;
        return new(
            assignor,
            random.Next(3),
            Enumerable.Range(0, topics).ToDictionary(topic => topic, _ => random.Next(1, 9)),
            [
                .. Enumerable
                    .Range(0, random.Next(1, 10))
                    .Select(number => new KafkaMember(
                        assignor == "sticky" ? $"p{number / 2}" : null,
                        Enumerable.Range(0, topics).Where(_ => !isMixed || random.Next(2) == 0).ToHashSet(),
                        new OwnedPartitions($"m{number}", [], [])
                    )),
            ]
        );
    }

    private static OwnedPartitions[] Assign(KafkaGroup group) => group.Assignor == "sticky" ? AssignTasks(group) : AssignPartitions(group);

    private static OwnedPartitions[] AssignPartitions(KafkaGroup group)
    {
        IPartitionAssignor assignor = group.Assignor switch
        {
            "uniform" => new UniformAssignor(),
            "range" => new RangeAssignor(),
            _ => new SimpleAssignor(),
        };
        var cluster = new FixedCluster([
            .. group.Partitions.Select(topic => new FixedTopic($"{topic.Key}", RandomGroup.Topic(topic.Key), topic.Value)),
        ]);
        AssignedMember[] members =
        [
            .. group.Members.Select(member => new AssignedMember(
                member.Current.Member,
                member.InstanceOrProcess,
                null,
                member.Topics.Select(RandomGroup.Topic).ToHashSet(),
                member
                    .Current.Active.GroupBy(owned => RandomGroup.Topic(owned.Topic), owned => owned.Partition)
                    .ToDictionary(topic => topic.Key, topic => topic.ToArray())
            )),
        ];
        return
        [
            .. assignor
                .Assign(members, cluster)
                .Select(member => new OwnedPartitions(
                    member.Key,
                    [.. member.Value.SelectMany(topic => topic.Value.Select(partition => ((int)topic.Key.LeastSignificant, partition)))],
                    []
                )),
        ];
    }

    private static OwnedPartitions[] AssignTasks(KafkaGroup group)
    {
        TaskReceiver[] members =
        [
            .. group.Members.Select(member => new TaskReceiver(
                member.Current.Member,
                member.InstanceOrProcess!,
                new Dictionary<string, string>(),
                MemberTasks.None with
                {
                    Active = BySubtopology(member.Current.Active),
                    Standby = BySubtopology(member.Current.Standby),
                },
                new Dictionary<TaskId, long>()
            )),
        ];
        SubtopologyTasks[] subtopologies =
        [
            .. group.Partitions.Select(part => new SubtopologyTasks($"{part.Key}", part.Value, part.Key % 2 == 0)),
        ];
        return
        [
            .. StickyTaskAssignor
                .Assign(new(members, subtopologies, group.StandbyReplicas, []))
                .Select(member => new OwnedPartitions(member.Key, Flatten(member.Value.Active), Flatten(member.Value.Standby))),
        ];
    }

    private static Dictionary<string, int[]> BySubtopology((int Topic, int Partition)[] tasks) =>
        tasks.GroupBy(task => $"{task.Topic}", task => task.Partition).ToDictionary(part => part.Key, part => part.ToArray());

    private static (int Topic, int Partition)[] Flatten(IReadOnlyDictionary<string, int[]> tasks) =>
        [.. tasks.SelectMany(part => part.Value.Select(partition => (int.Parse(part.Key), partition)))];
}
