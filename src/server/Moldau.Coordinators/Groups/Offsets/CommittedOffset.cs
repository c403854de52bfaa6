using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Represents the committed offset of a partition.</summary>
/// <param name="Offset">The next offset to read. As in Kafka, clients may commit any number, -1 included.</param>
/// <param name="LeaderEpoch">The leader epoch of the last record read, or -1 if it is unknown.</param>
/// <param name="Metadata">The client's metadata.</param>
/// <param name="CommitTimestampMs">The time of the commit.</param>
/// <param name="ExpireTimestampMs">The time at which the offset expires if the client has set a retention time, or -1.</param>
/// <param name="TopicId">The id of the topic, or zero if it was unknown.</param>
/// <param name="RecordOffset">The offset of the record in <c>__consumer_offsets</c>, or -1 before it is written.</param>
internal sealed record CommittedOffset(
    long Offset,
    int LeaderEpoch,
    string Metadata,
    long CommitTimestampMs,
    long ExpireTimestampMs,
    Uuid TopicId,
    long RecordOffset = -1
)
{
    public const long NoExpireTimestamp = -1;

    /// <summary>Returns the offset in the value of a record; null for a tombstone.</summary>
    public static CommittedOffset? FromRecord(IMessage? value, long recordOffset) =>
        value switch
        {
            OffsetCommitValue v => new(v.Offset, v.LeaderEpoch, v.Metadata, v.CommitTimestamp, v.ExpireTimestamp, v.TopicId, recordOffset),
            LegacyOffsetCommitValue v => new(v.Offset, -1, v.Metadata, v.CommitTimestamp, NoExpireTimestamp, Uuid.Zero, recordOffset),
            _ => null,
        };

    /// <summary>
    /// Returns whether the offset was committed for another topic of the same name, which existed before or after this one.
    /// </summary>
    public bool IsOfAnotherTopic(Uuid topicId) => TopicId != Uuid.Zero && topicId != Uuid.Zero && TopicId != topicId;
}
