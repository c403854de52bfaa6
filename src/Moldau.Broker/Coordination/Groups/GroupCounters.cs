using System.Globalization;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Counts offsets and rebalances by the records and events of the group coordinator's shards. Thread-safe.</summary>
internal sealed class GroupCounters
{
    /// <summary>Maximum number of groups whose rebalances are counted. Beyond it, the half that was calm for longest is dropped.</summary>
    private const int CountedGroups = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<string, (long Count, long Last)> rebalances = new(StringComparer.Ordinal);
    private long offsets,
        expiredOffsets,
        deletedOffsets,
        allRebalances,
        classicAssignments,
        consumerEpochs,
        shareEpochs,
        streamsEpochs;

    /// <summary>Gets the number of offsets that were committed, also in transactions.</summary>
    public long Offsets => Interlocked.Read(ref offsets);

    /// <summary>Gets the number of offsets that have expired.</summary>
    public long ExpiredOffsets => Interlocked.Read(ref expiredOffsets);

    /// <summary>Gets the number of offsets that were deleted with OffsetDelete.</summary>
    public long DeletedOffsets => Interlocked.Read(ref deletedOffsets);

    /// <summary>Gets how often a classic group was stored with the assignments of its members.</summary>
    public long ClassicAssignments => Interlocked.Read(ref classicAssignments);

    /// <summary>Gets the number of epochs that consumer groups have begun.</summary>
    public long ConsumerEpochs => Interlocked.Read(ref consumerEpochs);

    /// <summary>Gets the number of epochs that share groups have begun.</summary>
    public long ShareEpochs => Interlocked.Read(ref shareEpochs);

    /// <summary>Gets the number of epochs that streams groups have begun.</summary>
    public long StreamsEpochs => Interlocked.Read(ref streamsEpochs);

    /// <summary>Returns the number of rebalances that each group has begun at this node.</summary>
    public IReadOnlyList<(string Group, long Count)> Rebalances()
    {
        lock (gate)
            return [.. rebalances.Select(static group => (group.Key, group.Value.Count))];
    }

    public void Count(Occurrence occurrence)
    {
        if (ReferenceEquals(occurrence.Kind, EventCatalog.RebalanceStarted))
            CountRebalance(occurrence.Subject);
        else if (ReferenceEquals(occurrence.Kind, EventCatalog.OffsetsExpired))
            Interlocked.Add(ref expiredOffsets, OffsetsIn(occurrence));
        else if (
            ReferenceEquals(occurrence.Kind, EventCatalog.OffsetsDeleted)
            && occurrence.Fields[EventField.Reason] == GroupEvents.OnRequest
        )
            Interlocked.Add(ref deletedOffsets, OffsetsIn(occurrence));
    }

    public void Count(CoordinatorRecord record)
    {
        switch (record.Value)
        {
            case OffsetCommitValue:
                Interlocked.Increment(ref offsets);
                break;
            case GroupMetadataValue { Members.Count: > 0 }:
                Interlocked.Increment(ref classicAssignments);
                break;
            case ConsumerGroupMetadataValue:
                Interlocked.Increment(ref consumerEpochs);
                break;
            case ShareGroupMetadataValue:
                Interlocked.Increment(ref shareEpochs);
                break;
            case StreamsGroupMetadataValue:
                Interlocked.Increment(ref streamsEpochs);
                break;
            case null when GroupOf(record.Key) is { } deleted:
                lock (gate)
                    rebalances.Remove(deleted);
                break;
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

    private void CountRebalance(string group)
    {
        lock (gate)
        {
            rebalances[group] = (rebalances.GetValueOrDefault(group).Count + 1, ++allRebalances);
            if (rebalances.Count <= CountedGroups)
                return;
            foreach (
                string calm in rebalances
                    .OrderBy(static each => each.Value.Last)
                    .Take(CountedGroups / 2)
                    .Select(static each => each.Key)
                    .ToArray()
            )
                rebalances.Remove(calm);
        }
    }
}
