using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests what follows from the answers without records.</summary>
public sealed class LastBatchTests
{
    private static readonly LastBatch Last = new(null!, new BatchIdentity((Offset)11, (LeaderEpoch)3, Crc: 1, Bytes: 100));

    [Theory]
    [InlineData(ErrorCode.KafkaStorageError, HistoryVerdict.Again)]
    [InlineData(ErrorCode.UnknownTopicId, HistoryVerdict.Again)]
    [InlineData(ErrorCode.OffsetOutOfRange, HistoryVerdict.Same)]
    [InlineData(ErrorCode.CorruptMessage, HistoryVerdict.Unknown)]
    [InlineData(ErrorCode.TopicAuthorizationFailed, HistoryVerdict.Unknown)]
    public void An_error_is_no_match_unless_the_fetch_will_get_it_too(ErrorCode error, HistoryVerdict expected) =>
        Assert.Equal(expected, Last.Judge(new ReplicaRecords(error) { HadRoom = true }));

    [Theory]
    [InlineData(3, true, false, HistoryVerdict.Other)]
    [InlineData(3, false, true, HistoryVerdict.Other)]
    [InlineData(3, false, false, HistoryVerdict.Again)]
    [InlineData(4, true, false, HistoryVerdict.Same)]
    [InlineData(4, false, true, HistoryVerdict.Same)]
    public void A_leader_that_lacks_records_of_its_own_epoch_is_of_another_history(
        int leadsIn,
        bool diverges,
        bool hadRoom,
        HistoryVerdict expected
    )
    {
        var answer = new ReplicaRecords(ErrorCode.None)
        {
            HadRoom = hadRoom,
            LeadsIn = (LeaderEpoch)leadsIn,
            Divergence = diverges ? new EpochStart((LeaderEpoch)3, 10) : null,
        };
        Assert.Equal(expected, Last.Judge(answer));
    }
}
