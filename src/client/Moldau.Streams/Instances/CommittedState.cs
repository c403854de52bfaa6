using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Instances;

/// <summary>The offsets of partitions as their tasks have committed them, completed from the <see cref="CheckpointTopic"/>.</summary>
/// <param name="Offsets">The offsets of the partitions that have one.</param>
/// <param name="Recovered">What had happened to those that come from a checkpoint.</param>
internal sealed record CommittedState(IReadOnlyList<TaskOffset> Offsets, IReadOnlyDictionary<TopicPartition, string> Recovered)
{
    /// <summary>Returns the offsets that the group has, of some partitions or of all.</summary>
    public static async Task<IReadOnlyList<TaskOffset>> ReadOffsetsAsync(
        InstanceContext context,
        IReadOnlyCollection<TopicPartition>? partitions,
        bool isStable,
        CancellationToken cancellation
    )
    {
        GroupAdmin groups = context.Client.Admin.Groups;
        IReadOnlyList<CommittedOffset> found = await (
            isStable
                ? groups.StableOffsetsAsync(context.ApplicationId, partitions!, cancellation)
                : groups.OffsetsAsync(context.ApplicationId, partitions, cancellation)
        );
        foreach (CommittedOffset offset in found.Where(static offset => offset.Error != ErrorCode.None))
            new ItemResult($"the committed offset of {offset.Partition}", offset.Error, null).ThrowIfFailed();
        return
        [
            .. found
                .Where(static each => each.Offset >= 0)
                .Select(static each => new TaskOffset(each.Partition, each.Offset, each.Metadata)),
        ];
    }

    /// <summary>Completes the offsets of the group. Reads the checkpoints only if an offset is missing, or was set by a tool.</summary>
    /// <param name="context">The instance.</param>
    /// <param name="offsets">The offsets of the group.</param>
    /// <param name="partitions">The partitions that need one.</param>
    /// <param name="idOf">Returns the id of a topic; null if it does not exist.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="TopologyException">An offset was moved back, before records that the state has.</exception>
    public static async Task<CommittedState> CompleteAsync(
        InstanceContext context,
        IReadOnlyList<TaskOffset> offsets,
        IEnumerable<TopicPartition> partitions,
        Func<string, Uuid?> idOf,
        CancellationToken cancellation
    )
    {
        Dictionary<TopicPartition, TaskOffset> all = offsets.ToDictionary(static offset => offset.Partition);
        Dictionary<TopicPartition, string> recovered = [];
        TopicPartition[] bare =
        [
            .. partitions.Where(each => OffsetMetadata.Parse(all.GetValueOrDefault(each).Metadata) == OffsetMetadata.None),
        ];
        if (bare.Length == 0 || idOf(context.Checkpoints.Name) is null)
            return new(offsets, recovered);
        Dictionary<TopicPartition, OffsetCopy> copies = await context.Checkpoints.ReadAsync(context, cancellation);
        foreach (TopicPartition partition in bare.Where(copies.ContainsKey))
        {
            long? moved = all.TryGetValue(partition, out TaskOffset own) ? own.Offset : null;
            if (Recover(context.Topology, copies[partition], moved, idOf(partition.Topic)) is var (offset, change))
                (all[partition], recovered[partition]) = (offset, change);
        }

        return new([.. all.Values], recovered);
    }

    private static (TaskOffset, string)? Recover(Topology topology, OffsetCopy copy, long? moved, Uuid? topicId)
    {
        TaskOffset last = copy.Offset;
        if (copy.TopicId != $"{topicId}")
        {
            // A repartition topic that was deleted on purpose starts empty, together with the stores behind it.
            bool continues =
                !topology.Graph.RepartitionNames.TryGetValue(last.Partition.Topic, out string? name) || topology.Forgotten.Contains(name);
            return continues ? (last with { Offset = moved ?? 0 }, "was deleted with its topic") : null;
        }

        if (moved is not { } offset)
            return (last, "has expired or was deleted");
        if (offset < last.Offset && StateCheck.NamesIn(OffsetMetadata.Parse(last.Metadata)).Any())
            throw new TopologyException(
                $"the offset of {last.Partition} was moved back to {offset}, but the state has its records up to {last.Offset} and would count them twice: "
                    + $"move it to {last.Offset} again, or reset the application (StreamsInstance.ResetAsync)"
            );
        return (last with { Offset = offset }, $"was moved from {last.Offset}");
    }
}
