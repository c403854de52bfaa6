using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents what a shard does for a streams group beside its records. Not durable.</summary>
internal sealed class StreamsActivity : GroupWork<TaskRequest>
{
    private (StreamsGroupTopologyValue Topology, CheckedTopology Result, long Hash)? known;

    /// <summary>Gets or sets when the first assignment of a group may begin that had no members.</summary>
    public long DelayedUntilMs { get; set; }

    /// <summary>Returns whether the first assignment waits for more members. The clock may have been set back.</summary>
    public bool IsDelayed(long nowMs, int delayMs) => nowMs < DelayedUntilMs && DelayedUntilMs - nowMs <= delayMs;

    /// <summary>Gets or sets when the last member has joined; null if none has since the load.</summary>
    public long? JoinedMs { get; set; }

    /// <summary>Returns how long the next assignment has to wait; null if the group needs none.</summary>
    public long? UntilAssignmentMs(StreamsGroup group, StreamsGroupSettings settings, long nowMs) =>
        group.AssignmentEpoch >= group.Epoch ? null
        : IsDelayed(nowMs, settings.InitialRebalanceDelayMs) ? DelayedUntilMs - nowMs
        : settings.Pace.UntilAssignmentMs(nowMs - group.AssignmentTimestampMs, LastAssignment);

    /// <summary>Gets or sets the outcome of the check of the topology at the last heartbeat, so that only changes are events.</summary>
    public (TopologyStatus Status, string? Detail)? ReportedTopology { get; set; }

    /// <summary>Gets whether a member wants the whole application to shut down.</summary>
    public ShutdownRequest Shutdown { get; } = new();

    /// <summary>Gets or sets the number of changes of the endpoints or their tasks. Members say which one they know.</summary>
    public int EndpointEpoch { get; set; }

    /// <summary>Gets how far the state of each member's tasks has come, as the members have reported.</summary>
    public Dictionary<string, StateOffsets> Offsets { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the check of the group's topology with the current topics.</summary>
    public CheckedTopology TopologyOf(StreamsGroupTopologyValue topology, IClusterView cluster) => Check(topology, cluster).Result;

    /// <summary>Returns the hash of the topics, which is expensive for topics with many partitions.</summary>
    public long MetadataHashOf(StreamsGroupTopologyValue topology, IClusterView cluster) => Check(topology, cluster).Hash;

    /// <summary>Called when topics of the group have changed.</summary>
    public void TopicsChanged() => known = null;

    private (CheckedTopology Result, long Hash) Check(StreamsGroupTopologyValue topology, IClusterView cluster)
    {
        if (known is not { } current || !ReferenceEquals(current.Topology, topology))
        {
            current = (topology, TopologyCheck.Run(topology, cluster), new MetadataHash().Of(cluster, TopologyCheck.TopicsOf(topology)));
            known = current;
        }

        return (current.Result, current.Hash);
    }
}

/// <summary>Represents how far the state of a member's tasks has come, as sums over the partitions of their changelog topics.</summary>
/// <param name="Current">The offsets up to which the member has restored or written the state.</param>
/// <param name="End">The ends of the changelog topics.</param>
internal sealed record StateOffsets(IReadOnlyDictionary<TaskId, long> Current, IReadOnlyDictionary<TaskId, long> End)
{
    public static readonly StateOffsets None = new(new Dictionary<TaskId, long>(), new Dictionary<TaskId, long>());
}
