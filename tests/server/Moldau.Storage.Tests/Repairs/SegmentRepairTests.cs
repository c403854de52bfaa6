using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;
using Moldau.Storage.Repairs;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Tests.Repairs;

/// <summary>Damages one of two equal logs, and repairs it from the other.</summary>
public sealed class SegmentRepairTests
{
    private const string Middle = "/data/t-0/00000000000000000004.log",
        Last = "/data/t-0/00000000000000000008.log";

    private static readonly LogConfig Config = new() { IndexIntervalBytes = 100, RetentionMs = -1 };

    [Theory]
    [InlineData(Middle, true)]
    [InlineData(Middle, false)]
    [InlineData(Last, true)]
    [InlineData(Last, false)]
    public async Task A_flipped_bit_in_any_byte_is_found_and_never_read(string path, bool isClean)
    {
        SimulatedDisk written = await WrittenAsync(isClean);
        await using TestStore intact = await TestStore.Open(written.Clone(1), "/data", Config);
        byte[] bytes = written.Damage.Read(path);
        // Each kind of start takes one half of the file.
        for (int position = 0; position < bytes.Length / 2; position++)
        {
            SimulatedDisk disk = written.Clone(2);
            disk.Damage.FlipBit(path, isClean ? position : bytes.Length - 1 - position, position * 5 % 8);
            disk.Damage.Evict(path);
            await using TestStore store = await TestStore.Open(disk, "/data", Config);
            PartitionLog log = store["t", 0];

            Assert.Equal((position, 12), (position, log.LogEndOffset.Value));
            for (long offset = 0; offset < 12; offset++)
            {
                LogReadResult read = log.Read((Offset)offset, 1, log.LogEndOffset, atLeastOneBatch: true);
                Assert.True(
                    read.Error == ErrorCode.CorruptMessage || LogReading.Bytes(read).SequenceEqual(BatchOf(intact["t", 0], offset)),
                    $"byte {position}"
                );
            }

            Assert.True(log.Damage.Count > 0, $"byte {position}");
            Repair(log, intact["t", 0]);
            Assert.Equal((position, 0), (position, log.Damage.Count));
            AssertSame(intact["t", 0], log);
        }
    }

    [Fact]
    public async Task A_raised_base_offset_is_found_if_that_of_its_successor_is_lowered()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: false);
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        disk.Damage.FlipBit(Last, 0, 3);
        disk.Damage.FlipBit(Last, BatchOf(intact["t", 0], 8).Length + sizeof(long) - 1, 3);
        disk.Damage.Evict(Last);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);

        store["t", 0].Inspect((Offset)8);
        Assert.Equal((12, 8), (store["t", 0].LogEndOffset.Value, store["t", 0].Damage[0].From));
        Repair(store["t", 0], intact["t", 0]);
        AssertSame(intact["t", 0], store["t", 0]);
    }

    [Fact]
    public async Task No_flipped_bit_in_an_offset_index_in_use_moves_the_end_of_a_read_or_hides_an_aborted_transaction()
    {
        const string Index = "/data/t-0/00000000000000000000.index";
        SimulatedDisk written = await WrittenAsync(isClean: true);
        for (int bit = 0; bit < 8 * written.FileLength(Index); bit++)
        {
            SimulatedDisk disk = written.Clone(1);
            await using TestStore store = await TestStore.Open(disk, "/data", Config);
            PartitionLog log = store["t", 0];
            log.State.Segments[0].IndexesTrusted = true;
            disk.Damage.FlipBit(Index, bit / 8, bit % 8);
            disk.Damage.Evict(Index);

            Assert.Equal(BatchOf(log, 0), LogReading.Bytes(log.Read(Offset.Zero, 1000, (Offset)1, atLeastOneBatch: true)));
            Assert.DoesNotContain(LogReading.Consume(log, (Offset)12, committed: true), static record => (long)record.Offset is 2 or 3);
        }
    }

    [Fact]
    public async Task A_time_index_that_is_lost_after_the_start_leaves_the_directory_online()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        _ = log.State.Active.Times.File.Count;
        disk.Damage.Lose(Path.ChangeExtension(Last, ".timeindex"));

        byte[] batch = TestBatch.Of(TestStore.Epoch.ToUnixTimeMilliseconds() + 12, new string('v', 200));
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)4)).Error);
        Assert.False(log.Directory.IsOffline);
    }

    [Fact]
    public async Task A_time_index_that_is_damaged_after_the_start_does_not_fail_a_roll()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        string index = Path.ChangeExtension(Last, ".timeindex");
        disk.Damage.FlipBit(index, (int)disk.FileLength(index) - 3, 3);
        disk.Damage.Evict(index);

        PartitionLog log = store["t", 0];
        log.AppendAsLeader(TestBatch.Of(TestStore.Epoch.ToUnixTimeMilliseconds() + 12, "v12"), new AppendContext((LeaderEpoch)4));
        log.Roll();
        Assert.Equal(12, LogReading.Consume(log, log.LogEndOffset)[^1].Offset.Value);
    }

    [Theory]
    [InlineData("flipped")]
    [InlineData("shortened")]
    [InlineData("lost")]
    public async Task A_power_cut_during_a_repair_leaves_the_range_repaired_or_damaged(string damage)
    {
        SimulatedDisk written = await WrittenAsync(isClean: true);
        await using TestStore intact = await TestStore.Open(written.Clone(1), "/data", Config);
        Damage(written, damage);
        List<SimulatedDisk> moments = [];
        await using (TestStore store = await TestStore.Open(written, "/data", Config))
        {
            store["t", 0].Inspect((Offset)4);
            written.BeforeOperation += _ => moments.Add(written.Clone((ulong)moments.Count));
            Repair(store["t", 0], intact["t", 0]);
        }

        foreach (SimulatedDisk disk in moments)
        {
            disk.PowerCut();
            await using TestStore store = await TestStore.Open(disk, "/data", Config);
            store["t", 0].Inspect((Offset)4);
            Repair(store["t", 0], intact["t", 0]);
            AssertSame(intact["t", 0], store["t", 0]);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_whose_marker_is_lost_is_undecided_until_the_repair(bool hasChecksums)
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        Damage(disk, "lost");
        if (!hasChecksums)
            ForgetAborted(disk);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];

        LogReadResult read = log.Read(Offset.Zero, 1000, log.LogEndOffset, atLeastOneBatch: true);
        log.AbortedTransactions(Offset.Zero, (Offset)long.MaxValue, read, mayWait: true, out ErrorCode error);
        LogReading.Bytes(read);
        Assert.Equal(ErrorCode.CorruptMessage, error);
        log.FinishRepairs();
        Assert.Equal((2, long.MaxValue), (log.DecidedEnd(Offset.Zero), log.DecidedEnd((Offset)8)));
        Repair(log, intact["t", 0]);

        Assert.Equal(long.MaxValue, log.DecidedEnd(Offset.Zero));
        AssertSame(intact["t", 0], log);
    }

    [Fact]
    public async Task Epochs_that_are_rebuilt_include_that_of_a_damaged_batch()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        disk.Damage.FlipBit(Middle, TestBatch.Of(0, "v4").Length + RecordBatchLayout.HeaderBytes + 6, 0);
        disk.Damage.Evict(Middle);
        disk.Damage.Lose("/data/t-0/leader-epoch-checkpoint");
        await using TestStore store = await TestStore.Open(disk, "/data", Config);

        Assert.Equal(2, store["t", 0].EpochForOffset((Offset)5).Value);
    }

    [Fact]
    public async Task What_a_repair_has_brought_back_is_decided_while_the_rest_is_missing()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        disk.Damage.Shorten(Last, 0);
        disk.Damage.Evict(Last);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        Assert.Equal(8, log.DecidedEnd(Offset.Zero));
        using (SegmentRepair repair = SegmentRepair.Begin(log, 8)!)
        {
            Assert.True(repair.Add(BatchOf(intact["t", 0], 8), committedEnd: 12));
            repair.Skip(12);
            Assert.True(repair.Commit());
        }

        log.FinishRepairs();
        Assert.Equal(9, log.DecidedEnd(Offset.Zero));
    }

    [Fact]
    public async Task An_abort_behind_a_missing_marker_does_not_hide_a_committed_transaction_before_it()
    {
        var disk = new SimulatedDisk(1);
        TestStore written = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = written.Create("t", Config);
        void Append(byte[] batch, AppendOrigin origin) =>
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)0, origin, 13)).Error);
        Append(TestBatch.Idempotent(7, 0, 0, 1, transactional: true), AppendOrigin.Client);
        log.Roll();
        Append(TestBatch.Marker(7, 0, commit: true), AppendOrigin.Coordinator);
        Append(TestBatch.Idempotent(7, 0, 1, 1, transactional: true), AppendOrigin.Client);
        Append(TestBatch.Marker(7, 0, commit: false), AppendOrigin.Coordinator);
        await written.Close();
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        disk.Damage.Lose("/data/t-0/00000000000000000001.log");
        disk.Damage.Lose("/data/t-0/00000000000000000004.snapshot");
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        log = store["t", 0];
        // The coordinator repeats its marker.
        Append(TestBatch.Marker(7, 0, commit: false), AppendOrigin.Coordinator);
        using (SegmentRepair repair = SegmentRepair.Begin(log, 1)!)
        {
            Assert.True(repair.Add(BatchOf(intact["t", 0], 1), committedEnd: 3) && repair.Add(BatchOf(intact["t", 0], 2), committedEnd: 3));
            repair.Skip(4);
            Assert.True(repair.Commit());
        }

        log.FinishRepairs();

        Assert.Equal(2, log.DecidedEnd(Offset.Zero));
        Assert.Single(LogReading.Consume(log, (Offset)2, committed: true));
        // Reads of the tier ask in this way.
        Assert.Empty(new LocalPart(log).AbortedFrom(0, beganBefore: 2, out ErrorCode decided));
        new LocalPart(log).AbortedFrom(0, beganBefore: 3, out ErrorCode undecided);
        Assert.Equal((ErrorCode.None, ErrorCode.CorruptMessage), (decided, undecided));
        // The markers that have decided the first transactions may be among those that are cut off.
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)2));
        Assert.Equal(0, log.DecidedEnd(Offset.Zero));
    }

    [Fact]
    public async Task An_aborted_transaction_that_a_repair_has_restored_is_guarded_at_once()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        Damage(disk, "lost");
        ForgetAborted(disk);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        Repair(store["t", 0], intact["t", 0]);

        SimulatedDisk crashed = disk.Clone(2);
        crashed.PowerCut();
        crashed.Damage.Lose(Path.ChangeExtension(Middle, ".txnindex"));
        await using TestStore again = await TestStore.Open(crashed, "/data", Config);
        AssertSame(intact["t", 0], again["t", 0]);
    }

    [Fact]
    public async Task Records_that_are_given_up_leave_a_batch_without_records()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        Damage(disk, "flipped");
        await using (TestStore store = await TestStore.Open(disk, "/data", Config))
        {
            store["t", 0].Inspect((Offset)4);
            using SegmentRepair repair = SegmentRepair.Begin(store["t", 0], 4)!;
            Assert.False(repair.Salvage());
            repair.GiveUp(repair.NextSalvageable());
            Assert.True(repair.Commit());
        }

        await using TestStore again = await TestStore.Open(disk, "/data", Config);
        again["t", 0].Inspect((Offset)4);
        Assert.Empty(again["t", 0].Damage);
        Assert.Equal(
            [0, 1, 5, 7, 8, 9, 10, 11],
            LogReading.Consume(again["t", 0], (Offset)12, committed: true).Select(static record => (long)record.Offset)
        );
    }

    [Fact]
    public async Task A_batch_that_is_given_up_before_it_is_committed_can_be_sent_again()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        (PartitionLog log, var client) = (store["t", 0], new AppendContext((LeaderEpoch)4));
        log.AppendAsLeader(TestBatch.Idempotent(9, 0, 0, 1), client);
        log.Roll();
        disk.Damage.FlipBit(Last, (int)disk.FileLength(Last) - 1, 0);
        disk.Damage.Evict(Last);
        log.Inspect((Offset)8);
        using (SegmentRepair repair = SegmentRepair.Begin(log, 8)!)
        {
            repair.GiveUp(13);
            Assert.True(repair.Commit());
        }

        log.FinishRepairs();
        Assert.Equal(13, log.AppendAsLeader(TestBatch.Idempotent(9, 0, 0, 1), client).BaseOffset.Value);
    }

    [Fact]
    public async Task An_abort_marker_that_is_given_up_is_written_again()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        disk.Damage.FlipBit(Middle, 2 * TestBatch.Of(0, "v4").Length + RecordBatchLayout.HeaderBytes, 0);
        disk.Damage.Evict(Middle);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        (PartitionLog log, PartitionLog follower) = (store["t", 0], store.Create("copy", Config));
        log.Inspect((Offset)4);
        using (SegmentRepair repair = SegmentRepair.Begin(log, 4)!)
        {
            Assert.Equal((6, 7), (repair.Range!.From, repair.Range.To));
            repair.GiveUp(7);
            Assert.True(repair.Commit());
        }

        for (int offset = 0; offset < 12; offset++)
            follower.AppendAsFollower(BatchOf(log, offset));
        Assert.Single(follower.AbortedTransactions(Offset.Zero, (Offset)12));
        AssertSame(log, follower);
    }

    [Fact]
    public async Task A_batch_after_a_missing_tail_survives_a_crash()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        disk.Damage.Shorten(Last, TestBatch.Of(0, "v8").Length);
        await using (TestStore store = await TestStore.Open(disk, "/data", new LogConfig { RetentionMs = -1 }))
            store["t", 0].AppendAsFollower(TestBatch.At(12, 4, 1000, "v12"));

        await using TestStore again = await TestStore.Open(disk, "/data", Config);
        Assert.Equal(13, again["t", 0].LogEndOffset.Value);
        Assert.Equal([(9L, 12L)], again["t", 0].Damage.Select(static range => (range.From, range.To)));
        Assert.Equal(TestBatch.At(12, 4, 1000, "v12"), BatchOf(again["t", 0], 12));
    }

    [Fact]
    public async Task A_step_succeeds_if_the_log_start_has_passed_the_range()
    {
        await using TestStore store = await OpenFlippedAsync(await WrittenAsync(isClean: true));
        using SegmentRepair repair = SegmentRepair.Begin(store["t", 0], 4)!;
        Assert.Equal(ErrorCode.None, store["t", 0].DeleteRecords((Offset)6));

        Assert.True(repair.Add(ReadOnlyMemory<byte>.Empty, long.MaxValue));
        Assert.Null(repair.Range);
    }

    [Fact]
    public async Task A_segment_that_is_removed_during_its_repair_leaves_the_directory_online()
    {
        await using TestStore store = await OpenFlippedAsync(await WrittenAsync(isClean: true));
        using SegmentRepair repair = SegmentRepair.Begin(store["t", 0], 4)!;
        Assert.Equal((ErrorCode.None, ErrorCode.None), (store["t", 0].DeleteRecords((Offset)8), store["t", 0].PersistLogStart()));

        Assert.Throws<LogUnavailableException>(() => repair.NextSalvageable());
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task An_attempt_without_progress_writes_nothing()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await OpenFlippedAsync(disk);
        List<DiskOperation> operations = [];
        disk.BeforeOperation += operations.Add;

        store["t", 0].FinishRepairs();
        Assert.DoesNotContain(operations, static each => each.Kind is DiskOperationKind.Write or DiskOperationKind.Flush);
    }

    [Fact]
    public async Task The_active_segment_is_replaced_whole_while_batches_are_appended()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        using SegmentRepair repair = SegmentRepair.Begin(log, 8, isWhole: true)!;
        while (repair.Range is not null)
            Assert.True(repair.Add(BatchOf(log, repair.NextOffset), long.MaxValue));
        log.AppendAsFollower(TestBatch.At(12, 4, 1000, "v12"));

        Assert.True(repair.Commit());
        Assert.Equal([8, 9, 10, 11, 12], LogReading.Consume(log, (Offset)13).TakeLast(5).Select(static record => (long)record.Offset));
    }

    [Fact]
    public async Task A_log_that_was_emptied_has_no_segment_to_replace_whole()
    {
        await using TestStore store = await TestStore.Open(await WrittenAsync(isClean: true), "/data", Config);
        PartitionLog log = store["t", 0];
        Assert.Equal(ErrorCode.None, log.TruncateFullyAndStartAt((Offset)0));

        // Its replacement would be empty, and would take the batches that are appended meanwhile with it.
        Assert.Null(SegmentRepair.Begin(log, 0, isWhole: true));
    }

    [Fact]
    public async Task Damage_that_the_rebuild_of_the_producers_meets_has_them_rebuilt_again()
    {
        const string First = "/data/t-0/00000000000000000000.log";
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore intact = await TestStore.Open(disk.Clone(1), "/data", Config);
        disk.Damage.Shorten(Middle, 0);
        disk.Damage.Lose(Path.ChangeExtension(Middle, ".snapshot"));
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        // The first batch of the transaction.
        disk.Damage.FlipBit(First, 2 * TestBatch.Of(0, "v0").Length + RecordBatchLayout.HeaderBytes, 0);
        disk.Damage.Evict(First);

        RepairSegment(store["t", 0], 4, intact["t", 0]);
        store["t", 0].FinishRepairs();
        Repair(store["t", 0], intact["t", 0]);
        AssertSame(intact["t", 0], store["t", 0]);
    }

    [Fact]
    public async Task The_lost_file_of_an_empty_segment_is_replaced_before_the_next_append()
    {
        const string Empty = "/data/t-0/00000000000000000012.log";
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        log.Roll();
        disk.Damage.Lose(Empty);

        log.Inspect((Offset)12);
        log.AppendAsFollower(TestBatch.At(12, 4, 1000, "v12"));
        Assert.Equal(TestBatch.At(12, 4, 1000, "v12"), disk.Damage.Read(Empty));
        Assert.False(log.NeedsRepair());
    }

    [Fact]
    public async Task A_truncation_during_a_read_is_no_damage()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        BatchOf(log, 11);
        bool isCut = false;
        disk.BeforeOperation += operation =>
        {
            if (isCut || operation is not { Kind: DiskOperationKind.Read, Path: Last, Position: > 0 })
                return;
            isCut = true;
            log.TruncateTo((Offset)8);
            log.AppendAsFollower(TestBatch.At(8, 5, 1000, new string('x', 500)));
        };

        Assert.Equal(ErrorCode.OffsetOutOfRange, log.Read((Offset)11, 1, (Offset)12, atLeastOneBatch: true).Error);
        Assert.Equal(0, log.Directory.DamagedFiles);
    }

    [Fact]
    public async Task The_batch_of_another_history_is_refused()
    {
        SimulatedDisk disk = await WrittenAsync(isClean: true);
        Damage(disk, "flipped");
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        store["t", 0].Inspect((Offset)4);
        using SegmentRepair repair = SegmentRepair.Begin(store["t", 0], 4)!;

        Assert.False(repair.Add(TestBatch.At(4, 1, 1000, "other"), long.MaxValue));
        Assert.False(repair.Commit());
    }

    // Three segments of four batches, in epochs 0, 2 and 4. The transaction that begins at offset 2 is aborted at offset 6.
    private static async Task<SimulatedDisk> WrittenAsync(bool isClean)
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store.Create("t", Config);
        for (int offset = 0; offset < 12; offset++)
        {
            if (offset is 4 or 8)
                log.Roll();
            byte[] batch = offset switch
            {
                2 or 3 => TestBatch.Idempotent(7, 0, offset - 2, 1, transactional: true),
                6 => TestBatch.Marker(7, 0, commit: false),
                _ => TestBatch.Of(TestStore.Epoch.ToUnixTimeMilliseconds() + offset, $"v{offset}"),
            };
            var context = new AppendContext(
                (LeaderEpoch)(offset / 5 * 2),
                offset == 6 ? AppendOrigin.Coordinator : AppendOrigin.Client,
                13
            );
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, context).Error);
        }

        await store.Close();
        // A second run that is killed leaves recovery points, and no mark of a clean stop.
        if (!isClean)
            await (await TestStore.Open(disk, "/data", Config)).Close(clean: false);
        return disk;
    }

    // The batch at offset 4 is known to be damaged, and all are committed.
    private static async Task<TestStore> OpenFlippedAsync(SimulatedDisk disk)
    {
        Damage(disk, "flipped");
        TestStore store = await TestStore.Open(disk, "/data", Config);
        store["t", 0].SetHighWatermark((Offset)12);
        store["t", 0].Inspect((Offset)4);
        return store;
    }

    private static void Damage(SimulatedDisk disk, string damage)
    {
        if (damage == "flipped")
            disk.Damage.FlipBit(Middle, RecordBatchLayout.HeaderBytes + 6, 0);
        else if (damage == "shortened")
            disk.Damage.Shorten(Middle, 100);
        else
            Array.ForEach([".log", ".index", ".timeindex", ".txnindex", ".snapshot"], suffix =>
                disk.Damage.Lose(Path.ChangeExtension(Middle, suffix))
            );
        if (damage != "lost")
            disk.Damage.Evict(Middle);
    }

    // As before the first checkpoint after the aborts.
    private static void ForgetAborted(SimulatedDisk disk)
    {
        (TopicPartition partition, Uuid id) = (new("t", 0), new(1, 1));
        Manifest recorded = Manifest.Parse(ManifestFile.Read(disk, "/data/t-0", partition, id)!);
        ManifestFile.Write(disk, "/data/t-0", partition, id, (recorded with { Aborted = "" }).Format());
    }

    private static byte[] BatchOf(PartitionLog log, long offset) =>
        LogReading.Bytes(log.Read((Offset)offset, 1, log.LogEndOffset, atLeastOneBatch: true));

    private static void Repair(PartitionLog log, PartitionLog source)
    {
        foreach (DamagedRange range in log.Damage.DistinctBy(static range => range.SegmentBase))
            RepairSegment(log, range.SegmentBase, source);
        log.FinishRepairs();
        Assert.False(log.NeedsRepair());
    }

    private static void RepairSegment(PartitionLog log, long segmentBase, PartitionLog source)
    {
        using SegmentRepair repair = SegmentRepair.Begin(log, segmentBase)!;
        while (repair.Range is { } range)
            Assert.True(repair.Add(BatchOf(source, repair.NextOffset), long.MaxValue), $"{range}");
        Assert.True(repair.Commit());
    }

    private static void AssertSame(PartitionLog expected, PartitionLog actual)
    {
        Assert.All(Enumerable.Range(0, 12), offset => Assert.Equal(BatchOf(expected, offset), BatchOf(actual, offset)));
        Assert.Equal(expected.Epochs, actual.Epochs);
        Assert.Equal(expected.AbortedTransactions(Offset.Zero, (Offset)12), actual.AbortedTransactions(Offset.Zero, (Offset)12));
        Assert.False(actual.HasOngoingTransaction((ProducerId)7));
    }
}
