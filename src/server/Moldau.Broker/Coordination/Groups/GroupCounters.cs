using System.Globalization;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Specifies what the group coordinator counts.</summary>
internal enum GroupCount
{
    /// <summary>Offsets that were committed, also in transactions.</summary>
    Offsets,
    ExpiredOffsets,

    /// <summary>Offsets that were deleted with OffsetDelete.</summary>
    DeletedOffsets,

    /// <summary>How often a classic group was stored with the assignments of its members.</summary>
    ClassicAssignments,
    ConsumerEpochs,
    ShareEpochs,
    StreamsEpochs,
}

/// <summary>Counts offsets and rebalances by the records and events of the group coordinator's shards. Thread-safe.</summary>
internal sealed class GroupCounters
{
    /// <summary>Maximum number of groups whose rebalances are counted. Beyond it, the half that was calm for longest is dropped.</summary>
    private const int CountedGroups = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<string, (long Count, long Last)> rebalances = new(StringComparer.Ordinal);
    private readonly long[] counts = new long[Enum.GetValues<GroupCount>().Length];
    private long allRebalances;

    public long this[GroupCount count] => Interlocked.Read(ref counts[(int)count]);

    /// <summary>Returns the number of rebalances that each group has begun at this node.</summary>
    public IReadOnlyList<(string Group, long Count)> Rebalances()
    {
        lock (gate)
            return [.. rebalances.Select(static group => (group.Key, group.Value.Count))];
    }

    /// <summary>Forgets the rebalances of groups that this node no longer coordinates.</summary>
    public void Forget(Func<string, bool> hasMoved)
    {
        lock (gate)
        {
            foreach (string group in rebalances.Keys.Where(hasMoved))
                rebalances.Remove(group);
        }
    }

    public void Count(Occurrence occurrence)
    {
        if (ReferenceEquals(occurrence.Kind, EventCatalog.RebalanceStarted))
            CountRebalance(occurrence.Subject);
        else if (ReferenceEquals(occurrence.Kind, EventCatalog.OffsetsExpired))
            Add(GroupCount.ExpiredOffsets, OffsetsIn(occurrence));
        else if (
            ReferenceEquals(occurrence.Kind, EventCatalog.OffsetsDeleted)
            && occurrence.Fields[EventField.Reason] == GroupEvents.OnRequest
        )
            Add(GroupCount.DeletedOffsets, OffsetsIn(occurrence));
    }

    public void Count(CoordinatorRecord record)
    {
        GroupCount? count = record.Value switch
        {
            OffsetCommitValue => GroupCount.Offsets,
            GroupMetadataValue { Members.Count: > 0 } => GroupCount.ClassicAssignments,
            ConsumerGroupMetadataValue => GroupCount.ConsumerEpochs,
            ShareGroupMetadataValue => GroupCount.ShareEpochs,
            StreamsGroupMetadataValue => GroupCount.StreamsEpochs,
            _ => null,
        };
        if (count is not null)
            Add(count.Value, 1);
        else if (record.Value is null && GroupOf(record.Key) is { } deleted)
        {
            lock (gate)
                rebalances.Remove(deleted);
        }
    }

    // The keys whose tombstone deletes a group. A group that changes its protocol begins to count again.
    private static string? GroupOf(IMessage key) =>
        key switch
        {
            GroupMetadataKey classic => classic.Group,
            ConsumerGroupMetadataKey consumer => consumer.GroupId,
            ShareGroupMetadataKey share => share.GroupId,
            StreamsGroupMetadataKey streams => streams.GroupId,
            _ => null,
        };

    private static long OffsetsIn(Occurrence occurrence) => long.Parse(occurrence.Fields[EventField.Offsets], CultureInfo.InvariantCulture);

    private void Add(GroupCount count, long amount) => Interlocked.Add(ref counts[(int)count], amount);

    private void CountRebalance(string group)
    {
        lock (gate)
        {
            rebalances[group] = (rebalances.GetValueOrDefault(group).Count + 1, ++allRebalances);
            if (rebalances.Count <= CountedGroups)
                return;
            foreach ((string calm, _) in rebalances.OrderBy(static each => each.Value.Last).Take(CountedGroups / 2).ToArray())
                rebalances.Remove(calm);
        }
    }
}
