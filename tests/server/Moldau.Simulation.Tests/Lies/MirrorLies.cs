using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Changes of what a mirror and its clients are told, with the effects that bugs of the mirror would have.</summary>
internal static class MirrorLies
{
    // What a mirror adds to the producer ids of the source (docs/design/mirrors-and-tables.md#copied-batches).
    private const long ProducerIdShift = 1L << 56;

    public static IReadOnlyList<Lie> All { get; } =
    [
        Of("missed-truncation", "is of no single history", MissedTruncation),
        Of("missing-record", "and no loss is reported", static () =>
            Without(static (batch, record) => !batch.IsControl && record.Offset.Value % 16 == 7)
        ),
        Of("missing-marker", "to read_committed, and the source does not", static () =>
            Without(static (batch, record) => batch.IsControl && record.ControlType == ControlRecordType.Abort)
        ),
        Of("missing-tombstone", "keeps a deleted key", static () => Without(static (_, record) => !record.Value.HasValue)),
        Of("colliding-producer", "is taken for a mirrored one", CollidingProducer),
        Of("wrong-offset", "after the promotion", WrongOffset),
        Of("early-offset", "never gets its output", EarlyOffset),
    ];

    private static Lie Of(string name, string finding, Func<MessageLie> messages) =>
        new(name, finding, DiskLie.None) { Messages = messages };

    // Every leader of the source seems to have all records of the epoch that it is asked for.
    private static MessageLie MissedTruncation() =>
        new(ApiKey.OffsetForLeaderEpoch)
        {
            Answered = static (request, response) =>
            {
                foreach (var topic in ((OffsetForLeaderEpochResponse)response).Topics)
                {
                    var asked = ((OffsetForLeaderEpochRequest)request).Topics.First(each => each.Topic == topic.Topic).Partitions;
                    foreach (var answer in topic.Partitions)
                        (answer.LeaderEpoch, answer.EndOffset) = (
                            asked.First(each => each.Partition == answer.Partition).LeaderEpoch,
                            int.MaxValue
                        );
                }
            },
        };

    // Drops the batches that have only such records.
    private static MessageLie Without(Func<RecordBatchHeader, Record, bool> isDropped) =>
        new(ApiKey.Fetch)
        {
            Answered = (_, response) =>
            {
                foreach (var partition in ((FetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
                {
                    ReadOnlyMemory<byte> bytes = partition.Records.ToMemory();
                    List<byte> kept = [];
                    for (var batches = new RecordBatchEnumerator(bytes.Span); batches.MoveNext(); )
                    {
                        bool isKept = batches.Current.Count == 0;
                        using RecordReader reader = RecordReader.Open(bytes.Slice(batches.Position, batches.CurrentBytes.Length));
                        foreach (Record record in reader)
                            isKept |= !isDropped(batches.Current, record);
                        if (isKept)
                            kept.AddRange(batches.CurrentBytes);
                    }

                    partition.Records = new RecordBytes(kept.ToArray());
                }
            },
        };

    // The destination gives an idempotent producer the id that a copied transaction has there.
    private static MessageLie CollidingProducer()
    {
        long? copied = null;
        bool isGiven = false;
        return new(ApiKey.InitProducerId)
        {
            Answered = (request, response) =>
            {
                if ((InitProducerIdResponse)response is not { ErrorCode: 0 } given)
                    return;
                if (((InitProducerIdRequest)request).TransactionalId is not null)
                    copied ??= given.ProducerId;
                else if (copied is not null && !isGiven)
                    (given.ProducerId, isGiven) = (copied.Value + ProducerIdShift, true);
            },
        };
    }

    // The job's offset arrives before the output of its last input.
    private static MessageLie EarlyOffset() =>
        new(ApiKey.OffsetFetch)
        {
            Answered = static (_, response) =>
            {
                foreach (var group in ((OffsetFetchResponse)response).Groups.Where(static each => each.GroupId == Mirrors.JobModel.Group))
                {
                    foreach (var each in group.Topics.SelectMany(static topic => topic.Partitions))
                        each.CommittedOffset += each.CommittedOffset > 0 ? 100 : 0;
                }
            },
        };

    // The source's groups seem to be one record behind.
    private static MessageLie WrongOffset() =>
        new(ApiKey.OffsetFetch)
        {
            Answered = static (_, response) =>
            {
                foreach (
                    var each in ((OffsetFetchResponse)response)
                        .Groups.SelectMany(static group => group.Topics)
                        .SelectMany(static topic => topic.Partitions)
                )
                    each.CommittedOffset -= each.CommittedOffset > 0 ? 1 : 0;
            },
        };
}
