using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>Counts the records of a consumer that are damaged, or that its deserializers refuse. Thread-safe.</summary>
internal sealed class UnreadableRecords(string? group)
{
    private static readonly Counter<long> Unreadable = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.unreadable.messages",
        "{message}",
        "Number of messages that are damaged or cannot be deserialized."
    );

    private readonly Dictionary<TopicPartition, long> last = [];

    /// <summary>Counts unreadable records, unless they are the last ones again: a consumer stays at them until its caller seeks.</summary>
    public void Count(TopicPartition partition, long offset, long records, Exception cause)
    {
        lock (last)
        {
            if (last.GetValueOrDefault(partition, -1) == offset)
                return;
            last[partition] = offset;
        }

        var tags = new TagList { { MessagingTags.Destination, partition.Topic }, { MessagingTags.Error, cause.GetType().FullName } };
        if (group is not null)
            tags.Add(MessagingTags.Group, group);
        ClientGauges.Count(Unreadable, records, tags);
    }

    /// <summary>Counts the records of a damaged batch.</summary>
    public void Count(CorruptRecordsException damage) =>
        Count(damage.Partition, damage.Offset, Math.Max(1, damage.NextOffset - damage.Offset), damage);
}
