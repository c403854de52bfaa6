using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Records;
using static Moldau.Tiering.RemoteSegmentState;

namespace Moldau.Tiering.Tests.Records;

public sealed class RemoteLogReplayTests
{
    private static readonly RemotePartition Events = new(new Uuid(1, 2), "events", 0);

    private readonly RemoteLogReplay replay = new();

    [Theory]
    [InlineData(OddRecordKind.Repeated, CopyStarted, CopyStarted, CopyStarted)]
    [InlineData(OddRecordKind.Repeated, CopyFinished, CopyStarted, CopyFinished, CopyFinished)]
    [InlineData(OddRecordKind.Disallowed, CopyFinished, CopyStarted, CopyFinished, CopyStarted)]
    [InlineData(OddRecordKind.Disallowed, CopyFinished, CopyStarted, CopyFinished, DeleteFinished)]
    [InlineData(OddRecordKind.Disallowed, DeleteStarted, CopyStarted, DeleteStarted, CopyFinished)]
    [InlineData(OddRecordKind.Disallowed, null, CopyStarted, DeleteStarted, DeleteFinished, CopyFinished)]
    [InlineData(OddRecordKind.Disallowed, null, CopyStarted, DeleteStarted, DeleteFinished, CopyStarted)]
    [InlineData(OddRecordKind.Disallowed, null, DeleteStarted, DeleteFinished, CopyStarted)]
    [InlineData(OddRecordKind.Repeated, null, CopyStarted, DeleteStarted, DeleteFinished, DeleteFinished)]
    [InlineData(OddRecordKind.UnknownSegment, null, CopyFinished)]
    public void Repeated_late_and_unknown_records_are_reported_and_change_no_state(
        OddRecordKind last,
        RemoteSegmentState? state,
        params RemoteSegmentState[] records
    )
    {
        foreach (bool publishesEach in new[] { false, true })
        {
            var own = new RemoteLogReplay();
            OddRecord? odd = null;
            foreach (RemoteSegmentState record in records)
            {
                odd = own.Replay(Value(1, record));
                if (publishesEach)
                    own.Publish();
            }

            own.Publish();
            Assert.Equal(last, odd?.Kind);
            Assert.Equal(state, own.Logs.GetValueOrDefault(Events)?.Segments.Single().State);
        }
    }

    [Fact]
    public void Records_that_cannot_be_read_are_reported_and_change_nothing()
    {
        byte[] whole = Value(1, CopyStarted);
        IMessage finished = RecordFraming.ReadRemoteLog(whole, out _),
            restarted = RecordFraming.ReadRemoteLog(Value(1, CopyFinished), out _);
        ((RemoteLogSegmentMetadataRecord)finished).RemoteLogSegmentState = 1;
        ((RemoteLogSegmentMetadataUpdateRecord)restarted).RemoteLogSegmentState = 0;
        byte[][] values =
        [
            .. Enumerable.Range(0, whole.Length).Select(length => whole[..length]),
            [1, 9, 0],
            [1, 0, 1, .. whole[3..]],
            Value(finished),
            Value(restarted),
            Value(new RemoteLogSegmentMetadataRecord()),
            Value(new RemoteLogSegmentMetadataSnapshotRecord()),
            Value(new RemotePartitionDeleteMetadataRecord { RemotePartitionDeleteState = 3 }),
        ];
        Assert.All(values, value => Assert.Equal(OddRecordKind.Unreadable, replay.Replay(value)?.Kind));
        Assert.Empty(replay.Publish());
    }

    [Fact]
    public void Only_the_finished_deletion_of_a_partition_removes_its_segments()
    {
        var deletion = new RemotePartitionDeleteMetadataRecord();
        (deletion.TopicIdPartition.Id, deletion.TopicIdPartition.Name, deletion.TopicIdPartition.Partition) = Events;
        for (sbyte state = 0; state < 3; state++)
        {
            deletion.RemotePartitionDeleteState = state;
            replay.Replay(Value(state, CopyStarted));
            Assert.Null(replay.Replay(Value(deletion)));
            Assert.Equal([Events], replay.Publish());
            Assert.Equal(state < 2 ? state + 1 : null, replay.Logs.GetValueOrDefault(Events)?.Segments.Count);
        }
    }

    [Fact]
    public void A_hundred_thousand_segments_are_loaded_with_little_work_and_share_their_name()
    {
        const int count = 100_000;
        byte[][] values = [.. Enumerable.Range(0, 2 * count).Select(static i => Value(i / 2, (RemoteSegmentState)(i % 2)))];
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < values.Length; i++)
        {
            replay.Replay(values[i]);
            if (i % 5000 == 4999)
                replay.Publish();
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / count, 0, 3000);
        RemoteLog log = replay.Logs[Events];
        Assert.Equal(count, log.Segments.Count(static segment => segment.State == CopyFinished));
        Assert.Same(log.Segments[0].Partition.Topic, log.Segments[^1].Partition.Topic);
    }

    private static byte[] Value(int number, RemoteSegmentState state) =>
        SegmentRecords.Encode(
            new RemoteSegment
            {
                Partition = Events,
                Id = new Uuid(7, number),
                StartOffset = number * 10,
                EndOffset = (number * 10) + 9,
                MaxTimestampMs = 1,
                SizeBytes = 100,
                Epochs = [new(0, number * 10)],
                State = state,
            }
        );

    private static byte[] Value(IMessage record)
    {
        using var writer = new WireWriter();
        RecordFraming.WriteMetadata(writer, record, 0);
        return writer.ToArray();
    }
}
