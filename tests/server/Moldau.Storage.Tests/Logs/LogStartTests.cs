using Moldau.Protocol;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

public sealed class LogStartTests
{
    [Fact]
    public async Task Records_deleted_up_to_a_segment_boundary_do_not_reappear_after_a_power_cut()
    {
        var disk = new SimulatedDisk(1);
        var config = new LogConfig { SegmentBytes = 300, RetentionMs = -1 };
        TestStore store = await TestStore.Open(disk, "/data", config);
        PartitionLog log = store.Create("t", config);
        for (int i = 0; i < 6; i++)
            log.AppendAsLeader(TestBatch.Sized(250), new AppendContext((LeaderEpoch)0));
        log.SetHighWatermark(log.LogEndOffset);
        Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)4));
        Assert.Equal(ErrorCode.None, log.PersistLogStart());
        Assert.Equal(2, log.SegmentCount);
        // The next checkpoint is written before the removal of the files is durable.
        Directories.OffsetCheckpointsProbe.WriteAll(store);
        for (ulong fate = 0; fate < 20; fate++)
        {
            SimulatedDisk cut = disk.Clone(fate);
            cut.PowerCut();
            await using TestStore again = await TestStore.Open(cut, "/data", config);
            Assert.Equal((4L, 6L), (again["t", 0].LogStartOffset.Value, again["t", 0].LogEndOffset.Value));
        }

        await store.Close();
    }

    /// <summary>A follower can be truncated below its first segment after an unclean election.</summary>
    [Fact]
    public async Task Records_after_a_truncation_below_the_first_segment_survive_a_power_cut()
    {
        var disk = new SimulatedDisk(1);
        var config = new LogConfig { SegmentBytes = 300, RetentionMs = -1 };
        await using TestStore store = await TestStore.Open(disk, "/data", config);
        PartitionLog log = store.Create("t", config);
        for (int i = 0; i < 6; i++)
            log.AppendAsLeader(TestBatch.Sized(250), new AppendContext((LeaderEpoch)0));
        log.SetHighWatermark(log.LogEndOffset);
        log.DeleteRecords((Offset)4);
        log.PersistLogStart();
        Directories.OffsetCheckpointsProbe.WriteAll(store);
        log.TruncateTo((Offset)2);
        for (int i = 2; i < 4; i++)
            log.AppendAsFollower(TestBatch.At(i, 1, 5, "later"));
        Assert.Equal(4, log.FlushedOffset.Value);
        disk.PowerCut();
        await using TestStore again = await TestStore.Open(disk, "/data", config);
        Assert.Equal((2L, 4L), (again["t", 0].LogStartOffset.Value, again["t", 0].LogEndOffset.Value));
    }

    [Fact]
    public async Task The_last_stable_offset_is_not_below_the_log_start()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 3, transactional: true), new AppendContext((LeaderEpoch)0));
        log.SetHighWatermark(log.LogEndOffset);
        Assert.Equal(0, log.LastStableOffset.Value);
        log.DeleteRecords((Offset)2);
        Assert.Equal(2, log.LastStableOffset.Value);
    }
}
