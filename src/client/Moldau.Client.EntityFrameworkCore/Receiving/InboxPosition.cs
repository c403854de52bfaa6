using System.Globalization;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Represents the identity of a record for a group: the key of a <see cref="Tables.KafkaInboxRecord"/>.</summary>
internal readonly record struct InboxPosition(long PartitionId, long Offset, long Fingerprint)
{
    // With the prefix that a worker replaces when it passes a record on.
    private const string OriginHeader = "__dlq.errors.retry.inbox";

    public static long IdOf(string group, TopicPartition partition, Uuid topicId) =>
        StableHash.Of($"{group} {partition.Topic} {topicId} {partition.Partition}");

    public static long SubscriptionOf(string group, string topic) => StableHash.Of($"{group} {topic}");

    public static InboxPosition Of(string group, in ConsumedRecord record) =>
        new(
            IdOf(group, record.Partition, record.Source.TopicId),
            record.Offset,
            StableHash.Of($"{record.TimestampMs}", record.Key, record.Value)
        );

    /// <summary>Returns the position of the original of a record in a retry topic; null if a worker without an inbox has written it.</summary>
    public static InboxPosition? OriginOf(in ConsumedRecord copy) =>
        copy.Headers.GetText(OriginHeader)?.Split(' ') is [var partition, var offset, var fingerprint]
        && long.TryParse(partition, CultureInfo.InvariantCulture, out long partitionId)
        && long.TryParse(offset, CultureInfo.InvariantCulture, out long at)
        && long.TryParse(fingerprint, CultureInfo.InvariantCulture, out long hash)
            ? new InboxPosition(partitionId, at, hash)
            : null;

    public RecordHeader ToOriginHeader() =>
        RecordHeader.FromText(OriginHeader, FormattableString.Invariant($"{PartitionId} {Offset} {Fingerprint}"));
}
