using System.Text;

namespace Moldau.Coordinators.Tests.Groups.Kafka;

/// <summary>Runs the assignors of Apache Kafka 4.4, with <c>KafkaAssignors.java</c>.</summary>
internal static class KafkaAssignors
{
    /// <summary>Returns the assignment of each group. Skips the test if Kafka or a JDK is missing.</summary>
    public static IReadOnlyList<OwnedPartitions[]> Assign(IReadOnlyList<KafkaGroup> groups)
    {
        string[] results = KafkaProgram
            .Run("KafkaAssignors.java", string.Concat(groups))
            .Split("end\n", StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(groups.Count, results.Length);
        return
        [
            .. results.Select(result => result.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(OwnedPartitions.Parse).ToArray()),
        ];
    }
}

/// <summary>Represents a group for any assignor. Topics have numbers; those of a streams group are its subtopologies.</summary>
internal sealed record KafkaGroup(
    string Assignor,
    int StandbyReplicas,
    IReadOnlyDictionary<int, int> Partitions,
    IReadOnlyList<KafkaMember> Members
)
{
    public override string ToString()
    {
        var text = new StringBuilder($"group {Assignor} {StandbyReplicas}\n");
        foreach ((int topic, int partitions) in Partitions)
            text.Append($"topic {topic} {partitions}\n");
        foreach (KafkaMember member in Members)
        {
            string topics = member.Topics.Count == 0 ? "-" : string.Join(',', member.Topics.Order());
            text.Append($"member {member.Current.Member} {member.InstanceOrProcess ?? "-"} {topics} {member.Current}\n");
        }

        return text.Append("end\n").ToString();
    }
}

/// <summary>Represents a member of a <see cref="KafkaGroup"/>.</summary>
internal sealed record KafkaMember(string? InstanceOrProcess, IReadOnlySet<int> Topics, OwnedPartitions Current);

/// <summary>Represents what a member has: partitions, or active and standby tasks.</summary>
internal sealed record OwnedPartitions(string Member, (int Topic, int Partition)[] Active, (int Topic, int Partition)[] Standby)
{
    public int Count => Active.Length + Standby.Length;

    public static OwnedPartitions Parse(string line)
    {
        string[] fields = line.Split(' ');
        return new(fields[0], Partitions(fields[1]), Partitions(fields[2]));
    }

    /// <summary>Returns how many of another assignment's partitions the member has too, in the same role.</summary>
    public int CountCommon(OwnedPartitions other) => Active.Intersect(other.Active).Count() + Standby.Intersect(other.Standby).Count();

    public override string ToString() => $"{Text(Active)} {Text(Standby)}";

    private static (int Topic, int Partition)[] Partitions(string text) =>
        text == "-"
            ? []
            : [.. text.Split(',').Select(partition => partition.Split('/')).Select(parts => (int.Parse(parts[0]), int.Parse(parts[1])))];

    private static string Text((int Topic, int Partition)[] partitions) =>
        partitions.Length == 0 ? "-" : string.Join(',', partitions.Order().Select(partition => $"{partition.Topic}/{partition.Partition}"));
}
