using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Broker.Insight;

/// <summary>
/// Follows the partitions in which a consumer has got OFFSET_OUT_OF_RANGE on a connection, until its next fetch tells where it goes on.
/// </summary>
internal sealed class PositionResets(ClientIdentity client)
{
    private const int PartitionsMax = 1000;

    private readonly Dictionary<(string? Topic, Uuid TopicId, int Partition), long> refused = [];

    /// <summary>Gets whether no partition is followed.</summary>
    public bool IsEmpty => refused.Count == 0;

    /// <summary>Notes the offset that a partition does not have. The request names its topic, or has its id.</summary>
    public void Refused((string?, Uuid, int) key, long offset)
    {
        if (refused.Count < PartitionsMax)
            refused[key] = offset;
    }

    /// <summary>Returns the event for a fetch that was served; null unless it is the first one after a reset.</summary>
    public Occurrence? Served((string?, Uuid, int) key, TopicPartition partition, long offset, long logStart)
    {
        if (!refused.Remove(key, out long asked) || asked == offset || asked < 0)
            return null;
        // The log has grown past that offset since, and the consumer has read on at another replica.
        if (asked >= logStart && offset > asked)
            return null;
        return EventCatalog
            .PositionReset.Of(partition.Topic)
            .With(EventField.Partition, partition.Partition)
            .With(EventField.FirstOffset, asked)
            .With(EventField.Offset, offset)
            .With(EventField.Records, offset > asked ? offset - asked : null)
            .With(EventField.Retained, offset > asked ? Math.Clamp(offset - logStart, 0, offset - asked) : null)
            .With(EventField.Client, client.ClientId)
            .With(EventField.User, client.User)
            .With(EventField.Address, client.Address);
    }
}
