namespace Moldau.Coordinators.Groups;

/// <summary>
/// Represents what an assignment costs: its computation, and the record with which each member enters the new epoch. Estimated from sizes,
/// because a shard has no clock. Only the order of magnitude matters.
/// </summary>
internal readonly record struct AssignmentCost(long TimeUs)
{
    private const long MemberUs = 20,
        PartitionUs = 2,
        TaskUs = 10;

    /// <summary>A group that changes all the time spends about a tenth of the time on assignments.</summary>
    private const long PauseToCost = 10;

    /// <summary>Gets the pause that the assignment is worth.</summary>
    public long PauseMs => TimeUs * PauseToCost / 1_000;

    /// <summary>Returns the cost for members with a number of subscribed topics, each of which counts as a partition, and their targets.</summary>
    public static AssignmentCost OfPartitions(IEnumerable<(int Topics, IEnumerable<int[]> Target)> members) =>
        new(members.Sum(static member => MemberUs + PartitionUs * (member.Topics + member.Target.Sum(static topic => topic.Length))));

    /// <summary>Returns the cost for the members of a streams group, by their numbers of tasks.</summary>
    public static AssignmentCost OfTasks(IEnumerable<int> members) => new(members.Sum(static tasks => MemberUs + TaskUs * tasks));
}
