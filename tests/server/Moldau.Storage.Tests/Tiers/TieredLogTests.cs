using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Tests.Tiers;

/// <summary>
/// Tests logs with two starts. The log has the segments 0, 2, 4 and 6, in the epochs 1 and 3. A transaction of producer 7 begins at offset
/// 1, and stays open.
/// </summary>
public sealed class TieredLogTests
{
    private static readonly LogConfig Tiered = new()
    {
        IsTiered = true,
        LocalRetentionBytes = 1,
        RetentionMs = -1,
    };
    private static readonly EpochStart[] Epochs = [new((LeaderEpoch)1, 0), new((LeaderEpoch)3, 3)];

    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task Local_retention_removes_only_what_the_tier_has_and_keeps_the_start()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        Assert.Equal(0, log.DeleteOldSegments());

        new LocalPart(log).ConfirmTiered(5, log.Epochs);

        Assert.Equal(2, log.DeleteOldSegments());
        Assert.Equal((0, 4), (log.LogStartOffset.Value, log.LocalStartOffset.Value));
        Assert.Equal(Epochs, log.Epochs);
        Assert.Equal(ErrorCode.OffsetOutOfRange, log.Read((Offset)3, 100, log.LogEndOffset, true).Error);
    }

    [Fact]
    public async Task A_confirmation_by_outdated_epochs_has_no_effect()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        IReadOnlyList<EpochStart> before = log.Epochs;
        log.AssignEpoch((LeaderEpoch)4);
        new LocalPart(log).ConfirmTiered(4, before);
        Assert.Equal(0, log.DeleteOldSegments());
    }

    [Fact]
    public async Task An_active_segment_that_is_due_is_rolled_for_its_copy_and_stays()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        log.Config = Tiered with { LocalRetentionBytes = 0 };
        new LocalPart(log).ConfirmTiered(7, log.Epochs);
        log.DeleteOldSegments();
        Assert.Equal([6, 7], new LocalPart(log).SegmentsFrom(0).Select(static each => each.BaseOffset));
    }

    [Fact]
    public async Task With_copying_disabled_the_whole_retention_moves_the_start()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        log.Config = Tiered with { IsCopyDisabled = true, RetentionBytes = 1 };
        log.DeleteOldSegments();
        Assert.Equal((6, 6), (log.LogStartOffset.Value, log.LocalStartOffset.Value));
    }

    [Theory]
    [InlineData(1, -1)]
    [InlineData(-1, 0)]
    public async Task With_copying_disabled_the_start_does_not_pass_records_that_are_only_in_the_tier(long bytes, long ms)
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Offload(Fill(store));
        log.Config = Tiered with { IsCopyDisabled = true, RetentionBytes = bytes, RetentionMs = ms };
        store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal((0, 0), (log.DeleteOldSegments(), log.LogStartOffset.Value));

        log.DeleteRecords((Offset)4);
        log.DeleteOldSegments();
        Assert.InRange(log.LogStartOffset.Value, 6, 7);
    }

    [Fact]
    public async Task A_log_that_is_no_longer_tiered_starts_with_its_local_part()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Offload(Fill(store));
        log.Config = LogConfig.Default;
        Assert.Equal(4, log.LogStartOffset.Value);
        Assert.Equal([new EpochStart((LeaderEpoch)3, 4)], log.Epochs);
    }

    [Theory]
    [InlineData(FlushPolicy.Fsync, true)]
    [InlineData(FlushPolicy.Fsync, false)]
    [InlineData(FlushPolicy.PageCache, false)]
    public async Task Start_epochs_and_open_transactions_survive_without_their_segments(FlushPolicy policy, bool isClean)
    {
        TestStore store = await TestStore.Open(disk, "/data", Tiered, policy);
        PartitionLog log = Fill(store);
        log.DeleteRecords((Offset)1);
        // A recovery has removed the snapshots.
        RemoveSnapshots(log.State);
        Offload(log);
        disk.FlushDirectory("/data/t-0");
        SimulatedDisk after = isClean ? disk : disk.Clone(2);
        await store.Close();
        after.PowerCut();

        await using TestStore again = await TestStore.Open(after, "/data", Tiered, policy);
        log = again["t", 0];
        Assert.Equal((1, 4), (log.LogStartOffset.Value, log.LocalStartOffset.Value));
        Assert.Equal([Epochs[0] with { StartOffset = 1 }, Epochs[1]], log.Epochs);
        Assert.Equal(1, log.LastStableOffset.Value);
        Assert.Equal(1, OffsetCheckpointFile.Read(after, "/data", OffsetCheckpointFile.LogStart)[log.Partition]);
    }

    [Fact]
    public async Task An_open_transaction_survives_a_crash_at_any_step_of_local_retention()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        new LocalPart(log).ConfirmTiered(6, log.Epochs);
        List<SimulatedDisk> images = [];
        disk.BeforeOperation += _ => images.Add(disk.Clone((ulong)images.Count));
        Assert.Equal(3, log.DeleteOldSegments());

        foreach (SimulatedDisk image in images.ToList())
        {
            await using TestStore again = await TestStore.Open(image, "/data", Tiered);
            Assert.True(again["t", 0].HasOngoingTransaction((ProducerId)7));
        }
    }

    [Fact]
    public async Task A_move_keeps_both_starts()
    {
        await using TestStore store = await TestStore.Open(disk, "/one,/two", Tiered);
        PartitionLog log = Offload(Fill(store));
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
        for (int i = 0; move.Outcome == MoveOutcome.Copied && i < 100; i++)
            move.Step(300);
        Assert.Equal(("/two", 0, 4), (log.Directory.Path, log.LogStartOffset.Value, log.LocalStartOffset.Value));
        log.TruncateTo((Offset)4);
        Assert.True(log.HasOngoingTransaction((ProducerId)7));
    }

    [Fact]
    public async Task A_truncation_into_the_tier_empties_the_log_at_its_start()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Offload(Fill(store));
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)3));
        Assert.Equal((0, 0), (log.LogStartOffset.Value, log.LogEndOffset.Value));
    }

    [Fact]
    public async Task A_crash_while_the_log_is_emptied_leaves_its_first_segments_and_their_producers()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog emptied = Offload(Fill(store));
        disk.FlushDirectory("/data/t-0");
        List<SimulatedDisk> images = [];
        disk.BeforeOperation += _ => images.Add(disk.Clone((ulong)images.Count));
        emptied.TruncateTo((Offset)3);

        foreach (SimulatedDisk image in images.ToArray())
        {
            image.Kill();
            await using TestStore again = await TestStore.Open(image, "/data", Tiered);
            PartitionLog log = again["t", 0];
            if (log.LogEndOffset > 0)
                Assert.Equal((4, true), (log.LocalStartOffset.Value, log.HasOngoingTransaction((ProducerId)7)));
        }
    }

    [Fact]
    public async Task A_closed_segment_has_its_epochs_and_the_producers_at_its_end()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        Assert.Null(ClosedSegment.Open(log, 6));
        using ClosedSegment segment = ClosedSegment.Open(log, 3)!;
        Assert.Equal((2, 4), (segment.Extent.BaseOffset, segment.Extent.NextOffset));
        Assert.Equal([Epochs[0] with { StartOffset = 2 }, Epochs[1]], segment.Epochs);
        Assert.Equal("0\n2\n1 0\n3 3\n", Encoding.UTF8.GetString(segment.LeaderEpochs));
        Assert.Equal(1, Assert.Single(ProducerSnapshotFile.Decode(segment.ProducerSnapshot)!).TransactionStart);
        Assert.True(segment.IsIntact);
        log.TruncateTo((Offset)3);
        Assert.False(segment.IsIntact);
    }

    [Fact]
    public async Task A_segment_without_a_producer_snapshot_gets_one_for_its_copy()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        RemoveSnapshots(log.State);
        using ClosedSegment segment = ClosedSegment.Open(log, 2)!;
        Assert.Equal(1, BoundarySnapshots.StableEnd(segment.ProducerSnapshot, 4));
    }

    [Fact]
    public async Task A_replica_starts_after_a_remote_segment_without_a_producer_snapshot()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = store.Create("t", Tiered);
        Assert.Equal(ErrorCode.None, new TieredStart(0, 4, "0\n1\n1 0\n"u8.ToArray(), null).Apply(log, 3));
        Assert.Equal((0, 4, 0), (log.LogStartOffset.Value, log.LogEndOffset.Value, log.ProducerCount));
        Assert.Null(BoundarySnapshots.StableEnd([], 4));
    }

    [Fact]
    public async Task After_a_power_cut_a_new_replica_is_empty_or_has_the_whole_state_from_the_tier()
    {
        TieredStart start;
        await using (TestStore leader = await TestStore.Open(new SimulatedDisk(9), "/data", Tiered))
        {
            using ClosedSegment segment = ClosedSegment.Open(Fill(leader), 2)!;
            start = new TieredStart(1, 4, segment.LeaderEpochs, segment.ProducerSnapshot);
        }

        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog follower = store.Create("t", Tiered);
        follower.AppendAsFollower(TestBatch.At(0, 1, 0, "a"));
        List<SimulatedDisk> images = [];
        disk.BeforeOperation += _ => images.AddRange(Enumerable.Range(0, 4).Select(seed => disk.Clone((ulong)(images.Count + seed))));
        Assert.Equal(ErrorCode.None, start.Apply(follower, 3));
        SimulatedDisk[] cuts = [.. images, disk.Clone(1)];

        foreach (SimulatedDisk image in cuts)
        {
            image.PowerCut();
            await using TestStore again = await TestStore.Open(image, "/data", Tiered);
            PartitionLog log = again["t", 0];
            if (log.LogEndOffset <= 1 && image != cuts[^1])
                continue;
            Assert.Equal((1, 4, 4), (log.LogStartOffset.Value, log.LocalStartOffset.Value, log.LogEndOffset.Value));
            Assert.Equal([Epochs[0] with { StartOffset = 1 }, Epochs[1]], log.Epochs);
            Assert.True(log.HasOngoingTransaction((ProducerId)7));
        }
    }

    [Theory]
    [InlineData("0\n2\n0 0\n3 3\n")]
    [InlineData("0\n2\n1 0\n3 2\n")]
    [InlineData("0\n2\n1 0\n")]
    [InlineData("")]
    public async Task Damaged_epochs_of_tiered_records_are_restored(string damaged)
    {
        TestStore written = await TestStore.Open(disk, "/data", Tiered);
        Offload(Fill(written));
        await written.Close();
        AtomicFile.Write(disk, "/data/t-0", LeaderEpochCheckpointFile.Name, damaged);

        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);

        Assert.Equal(Epochs, store["t", 0].Epochs);
        Assert.Equal(Epochs, LeaderEpochCheckpointFile.Read(disk, "/data/t-0"));
    }

    private static PartitionLog Offload(PartitionLog log)
    {
        new LocalPart(log).ConfirmTiered(4, log.Epochs);
        log.DeleteOldSegments();
        return log;
    }

    private static PartitionLog Fill(TestStore store)
    {
        PartitionLog log = store.Create("t", Tiered);
        long nowMs = store.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int offset = 0; offset < 7; offset++)
        {
            byte[] batch = offset == 1 ? TestBatch.Idempotent(7, 0, 0, 1, transactional: true, nowMs) : TestBatch.Of(nowMs, "a");
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)(offset < 3 ? 1 : 3))).Error);
            if (offset % 2 == 1)
                log.Roll();
        }

        log.SetHighWatermark(log.LogEndOffset);
        return log;
    }

    private static void RemoveSnapshots(LogState log)
    {
        lock (log.Gate)
            LogDeletion.DeleteSnapshotsAbove(log, long.MinValue);
    }
}
