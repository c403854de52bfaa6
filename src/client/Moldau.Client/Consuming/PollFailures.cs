using Moldau.Client.Telemetry;

namespace Moldau.Client.Consuming;

/// <summary>
/// Holds the failures that polls have to throw, at most one for each partition. A poll with records returns them, and the next poll throws.
/// </summary>
/// <param name="group">The group of the consumer, for metrics.</param>
internal sealed class PollFailures(string? group)
{
    private readonly UnreadableRecords unreadable = new(group);
    private readonly List<(AssignedPartition Partition, int Revision, KafkaException Reason)> failures = [];

    public void Add(AssignedPartition partition, KafkaException reason)
    {
        if (reason is CorruptRecordsException damage)
            unreadable.Count(damage);
        failures.RemoveAll(each => each.Partition == partition);
        failures.Add((partition, partition.Revision, reason));
    }

    /// <summary>Throws the oldest failure, unless its partition was removed or repositioned since.</summary>
    /// <exception cref="KafkaException">There is a failure.</exception>
    public void Throw(Func<AssignedPartition, bool> isAssigned)
    {
        while (failures.Count > 0)
        {
            (AssignedPartition partition, int revision, KafkaException reason) = failures[0];
            failures.RemoveAt(0);
            if (isAssigned(partition) && revision == partition.Revision)
                throw reason;
        }
    }
}
