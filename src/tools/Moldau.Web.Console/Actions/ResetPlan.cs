using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Web.Pages;

namespace Moldau.Web.Actions;

/// <summary>Represents the reset of one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Before">The present offset; negative if there is none.</param>
/// <param name="After">The new offset.</param>
/// <param name="Start">The first offset of the log.</param>
internal sealed record OffsetMove(TopicPartition Partition, long Before, long After, long Start)
{
    /// <summary>Gets the number of unread records that the group will not get.</summary>
    public long Skipped => Math.Max(0, After - Math.Max(Before, Start));

    /// <summary>Gets the number of records that the group will get a second time.</summary>
    public long Repeated => Math.Max(0, Before - After);
}

/// <summary>Represents where a group would read after the reset that a request names.</summary>
/// <param name="Group">The group.</param>
/// <param name="Position">The position, as it was understood.</param>
/// <param name="Moves">The partitions, in order.</param>
/// <param name="Warnings">The warnings of <c>moldau group reset --dry-run</c>, as phrases.</param>
internal sealed record ResetPlan(string Group, OffsetArgument Position, OffsetMove[] Moves, string[] Warnings)
{
    /// <summary>The offset of a partition in which the group has none.</summary>
    public const long NoOffset = -1;

    private const string To = "To";

    /// <summary>Returns the offsets of a group in the topics that the reader may describe.</summary>
    public static async Task<Dictionary<TopicPartition, long>> OffsetsOfAsync(GroupPositions positions) =>
        (await positions.ReadVisibleAsync()).ToDictionary(static each => each.Partition, static each => each.Offset);

    /// <summary>Finds the new offsets.</summary>
    /// <exception cref="PageException">A field is invalid, or the group has no such offsets.</exception>
    public static async Task<ResetPlan> FindAsync(PageRequest page)
    {
        IClusterAccess cluster = page.Cluster;
        string group = page.Required("id");
        OffsetArgument position = page.Parse("to", text => OffsetArgument.Parse(To, text, cluster.Time));
        GroupPositions positions = await GroupPositions.OpenAsync(cluster, group);
        Dictionary<TopicPartition, long> before = await SelectAsync(page, group, positions);
        position = await position.OrMillisecondsAsync(cluster, before.Keys);
        List<CommittedOffset> after = await FindOffsetsAsync(cluster, before.Keys, position);
        Dictionary<TopicPartition, long> starts = await LogOffsets.ListAsync(cluster, before.Keys, OffsetSpec.Earliest);
        string?[] warnings =
        [
            position.FindFutureWarning(To, cluster.Time),
            after.Find(each => each.Offset > position.Offset) is { } late
                ? $"{late.Partition}: offset {position.Offset} is before the beginning of the log, so the new offset is {late.Offset}"
                : null,
            positions.HasMembers ? $"group '{group}' has members: the reset is refused until its consumers have stopped" : null,
        ];
        IEnumerable<OffsetMove> moves = after
            .OrderBy(static each => each.Partition, TopicOrder.Partitions)
            .Select(each => new OffsetMove(each.Partition, before[each.Partition], each.Offset, starts[each.Partition]));
        return new ResetPlan(group, position, [.. moves], [.. warnings.OfType<string>()]);
    }

    // Returns the present offsets. As with the command, a topic includes the partitions in which the group has none yet.
    private static async Task<Dictionary<TopicPartition, long>> SelectAsync(PageRequest page, string group, GroupPositions positions)
    {
        if (page["topic"].Length == 0)
        {
            IReadOnlyList<CommittedOffset> all = await positions.ReadAsync();
            return all.Count > 0
                ? all.ToDictionary(static each => each.Partition, static each => each.Offset)
                : throw new PageException(404, $"Group '{group}' has no offsets.");
        }

        (string name, int[]? numbers) = page.Parse("topic", PartitionText.Parse);
        Dictionary<TopicPartition, long> present = await OffsetsOfAsync(positions);
        if (present.Keys.All(each => each.Topic != name))
            throw PageRequest.Mistake("topic", $"Group '{group}' has no offsets for topic '{name}'.", 404);
        TopicMetadata topic = await RecordSelection.FindTopicAsync(page.Cluster, name, "topic");
        return TopicActions
            .PartitionsOf(topic, "topic", numbers)
            .ToDictionary(static each => each, each => present.GetValueOrDefault(each, NoOffset));
    }

    private static async Task<List<CommittedOffset>> FindOffsetsAsync(
        IClusterAccess cluster,
        IReadOnlyCollection<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        try
        {
            return await LogOffsets.OfAsync(cluster, To, partitions, position);
        }
        catch (UsageException e)
        {
            throw PageRequest.Mistake("to", e.Message);
        }
    }
}
