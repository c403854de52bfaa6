using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Once a leader epoch has begun, nothing that belongs to an earlier one changes the log.</summary>
public sealed class LeaderEpochFenceTests
{
    private static readonly AppendContext Old = new((LeaderEpoch)4),
        New = new((LeaderEpoch)5);

    [Fact]
    public async Task Appends_and_truncations_of_an_earlier_leader_epoch_are_refused()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a", "b"), Old);
        Assert.True(log.TryBeginEpoch((LeaderEpoch)5, out Offset end));
        Assert.Equal(2, end.Value);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, log.AppendAsLeader(TestBatch.Of(5, "late"), Old).Error);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, log.AppendAsFollower(TestBatch.At(2, 4, 5, "late"), 4).Error);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, log.TruncateTo((Offset)1, 4));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, log.TruncateFullyAndStartAt((Offset)9, 4));
        Assert.Equal((2L, 2L), (log.LogEndOffset.Value, log.FlushedOffset.Value));
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(5, "c"), New).Error);
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)1, 5));
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(TestBatch.At(log.LogEndOffset, 5, 5, "d"), 5).Error);
    }

    /// <summary>
    /// A leader sends regions of its files. If it loses the lead before they are sent and follows the next leader, they contain that
    /// leader's records. Behind records that only the old leader had, their epoch would hide the difference from every later fetch
    /// (KAFKA-18723).
    /// </summary>
    [Fact]
    public async Task Records_of_a_later_leader_epoch_than_that_of_the_fetch_are_left_out()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        log.TryBeginEpoch((LeaderEpoch)4, out _);
        Assert.Equal(
            ErrorCode.None,
            log.AppendAsFollower(
                (byte[])
                    [
                        .. TestBatch.At(0, 3, 5, "a"),
                        .. TestBatch.At(1, 4, 5, "b"),
                        .. TestBatch.At(2, 5, 5, "c"),
                        .. TestBatch.At(3, 4, 5, "d"),
                    ],
                4
            ).Error
        );
        Assert.Equal((2L, 4), (log.LogEndOffset.Value, log.LatestEpoch.Value));
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(TestBatch.At(2, 5, 5, "c"), 4).Error);
        Assert.Equal(2, log.LogEndOffset.Value);
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(TestBatch.At(2, 5, 5, "c"), 5).Error);
        Assert.Equal(3, log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_moved_log_refuses_earlier_leader_epochs_too()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/one,/two");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a"), Old);
        log.TryBeginEpoch((LeaderEpoch)5, out _);
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.Single(directory => directory != log.Directory));
        while (move.Outcome == MoveOutcome.Copied)
            move.Step(1000);
        Assert.Equal(MoveOutcome.Moved, move.Outcome);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, log.AppendAsLeader(TestBatch.Of(5, "late"), Old).Error);
    }

    /// <summary>
    /// After an unclean election a follower may have to remove records below its log start, and gets others at the same offsets.
    /// </summary>
    [Fact]
    public async Task Records_after_a_truncation_below_the_log_start_are_found_after_a_power_cut()
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Of(5, "a"), Old);
        log.SetHighWatermark((Offset)5);
        Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)4));
        Assert.Equal(ErrorCode.None, log.PersistLogStart());
        log.TruncateTo((Offset)2);
        for (int i = 2; i < 8; i++)
            log.AppendAsFollower(TestBatch.At(i, 5, 5, "b"));
        Assert.Equal(8, log.FlushedOffset.Value);
        disk.PowerCut();
        await using TestStore next = await TestStore.Open(disk, "/data");
        PartitionLog found = next.Logs.Find(log.Partition)!;
        Assert.Equal((2L, 8L), (found.LogStartOffset.Value, found.LogEndOffset.Value));
    }

    /// <summary>
    /// The file with the epochs is written after the records are flushed, so that a power cut can leave an epoch in it whose records were
    /// truncated.
    /// </summary>
    [Fact]
    public async Task Recovery_takes_the_epochs_from_the_records()
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a", "b"), new AppendContext((LeaderEpoch)3));
        log.AppendAsLeader(TestBatch.Of(5, "c"), new AppendContext((LeaderEpoch)5));
        Assert.Equal(3, log.FlushedOffset.Value);
        byte[] epochs = Read(disk, "/data/t-0/leader-epoch-checkpoint");
        log.TruncateTo((Offset)0);
        log.AppendAsFollower(
            (byte[])
                [.. TestBatch.At(0, 3, 5, "a"), .. TestBatch.At(1, 4, 5, "b"), .. TestBatch.At(2, 4, 5, "c"), .. TestBatch.At(3, 6, 5, "d")]
        );
        IReadOnlyList<EpochStart> expected = log.Epochs;
        Assert.Equal(3, expected.Count);
        disk.PowerCut();
        using (IFile file = disk.Open("/data/t-0/leader-epoch-checkpoint", FileOpen.CreateEmpty))
        {
            file.Write(0, epochs);
            file.Flush();
        }

        await using TestStore next = await TestStore.Open(disk, "/data");
        Assert.Equal(expected, next.Logs.Find(log.Partition)!.Epochs);
    }

    private static byte[] Read(SimulatedDisk disk, string path)
    {
        using IFile file = disk.Open(path, FileOpen.Read);
        byte[] content = new byte[file.Length];
        Assert.Equal(content.Length, file.Read(0, content));
        return content;
    }

    /// <summary>
    /// The read finds the end of the file, or the middle of a batch that was appended after the truncation. Neither is a failure of the
    /// disk.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_read_that_races_a_truncation_is_repeated(bool appendsAgain)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Of(5, new string('a', 100 + i)), New);
        bool hasTruncated = false;
        disk.BeforeOperation += operation =>
        {
            if (hasTruncated || operation.Kind != DiskOperationKind.Read)
                return;
            hasTruncated = true;
            log.TruncateTo((Offset)1);
            if (appendsAgain)
                log.AppendAsLeader(TestBatch.Of(5, new string('b', 350), new string('c', 350), new string('d', 350)), New);
        };
        LogReadResult read = log.Read((Offset)3, 10_000, (Offset)5, atLeastOneBatch: true);
        Assert.True(hasTruncated);
        Assert.Empty(store.Failures);
        Assert.Equal(appendsAgain ? ErrorCode.None : ErrorCode.OffsetOutOfRange, read.Error);
        read.Records.Region?.File.Release();
    }
}
