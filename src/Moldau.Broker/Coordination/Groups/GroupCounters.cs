using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Counts commits and rebalances by the records that the shards of the group coordinator write. Thread-safe.</summary>
internal sealed class GroupCounters
{
    private long offsets,
        classicAssignments,
        consumerEpochs,
        shareEpochs,
        streamsEpochs;

    /// <summary>Gets the number of offsets that were committed, also in transactions.</summary>
    public long Offsets => Interlocked.Read(ref offsets);

    /// <summary>Gets how often a classic group was stored with the assignments of its members.</summary>
    public long ClassicAssignments => Interlocked.Read(ref classicAssignments);

    /// <summary>Gets the number of epochs that consumer groups have begun.</summary>
    public long ConsumerEpochs => Interlocked.Read(ref consumerEpochs);

    /// <summary>Gets the number of epochs that share groups have begun.</summary>
    public long ShareEpochs => Interlocked.Read(ref shareEpochs);

    /// <summary>Gets the number of epochs that streams groups have begun.</summary>
    public long StreamsEpochs => Interlocked.Read(ref streamsEpochs);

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
        }
    }
}
