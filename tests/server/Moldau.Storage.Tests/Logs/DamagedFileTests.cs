using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests files that are damaged, missing or left over.</summary>
public sealed class DamagedFileTests
{
    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 2000,
        IndexIntervalBytes = 200,
        RetentionMs = -1,
    };
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Theory]
    [InlineData(".index")]
    [InlineData(".timeindex")]
    [InlineData(".snapshot")]
    public async Task A_missing_or_damaged_index_or_snapshot_changes_nothing_for_readers(string suffix)
    {
        foreach (string damage in new[] { "missing", "empty", "zeros", "ones", "odd" })
        {
            SimulatedDisk disk = await Written(clean: damage != "zeros");
            foreach (string name in disk.ListFiles("/data/t-0").Where(name => name.EndsWith(suffix, StringComparison.Ordinal)).ToArray())
                Damage(disk, $"/data/t-0/{name}", damage);
            await using TestStore store = await TestStore.Open(disk, "/data", Small);
            PartitionLog log = store["t", 0];
            Assert.Equal(40, LogReading.Consume(log, log.LogEndOffset).Count);
            for (int i = 0; i < 40; i++)
                Assert.Equal(i, log.OffsetForTimestamp(1000 + i)!.Value.Offset.Value);
            Assert.Empty(store.Failures);
            log.AppendAsLeader(TestBatch.Sized(300), Client);
            Assert.Equal(41, log.LogEndOffset.Value);
        }
    }

    [Fact]
    public async Task A_damaged_index_does_not_stop_a_truncation()
    {
        SimulatedDisk disk = await Written(clean: true);
        Damage(disk, "/data/t-0/00000000000000000000.index", "ones");
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        Assert.Equal(ErrorCode.None, store["t", 0].TruncateTo((Offset)3));
        Assert.Empty(store.Failures);
        Assert.Equal(3, LogReading.Consume(store["t", 0], store["t", 0].LogEndOffset).Count);
    }

    [Fact]
    public async Task A_log_is_truncated_at_the_first_torn_batch_above_the_recovery_point()
    {
        for (int offset = 0; offset < 40; offset += 3)
        {
            SimulatedDisk disk = await Written(clean: false);
            disk.DeleteFile("/data/" + OffsetCheckpointFile.RecoveryPoint);
            disk.DeleteFile(TestStore.Manifest);
            (string path, int position) = await PlaceOf(disk.Clone(9), offset);
            using (IFile file = disk.Open(path, FileOpen.ReadWrite))
                file.Write(position, new byte[512 - (position % 512)]);
            await using TestStore store = await TestStore.Open(disk, "/data", Small);
            Assert.Equal(offset, store["t", 0].LogEndOffset.Value);
            LogAudit.AssertConsistent(store["t", 0], wholeFromStart: true);
            Assert.Equal(offset, store["t", 0].AppendAsLeader(TestBatch.Sized(300), Client).BaseOffset.Value);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batches_of_any_size_are_checked_to_their_last_byte(bool isDamaged)
    {
        int[] sizes =
        [
            300,
            Limits.ScanWindowBytes,
            300,
            3 * Limits.ScanWindowBytes,
            Limits.ScanWindowBytes - 700,
            300,
            2 * Limits.ScanWindowBytes,
            300,
        ];
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t");
            foreach (int size in sizes)
                log.AppendAsLeader(TestBatch.Sized(size), Client);
            await store.Close(clean: false);
        }

        disk.DeleteFile("/data/" + OffsetCheckpointFile.RecoveryPoint);
        (string path, int behind) = await PlaceOf(disk.Clone(9), 4);
        if (isDamaged)
        {
            using IFile file = disk.Open(path, FileOpen.ReadWrite);
            file.Write(behind - 1, [0xff]);
        }

        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(sizes.Length, again["t", 0].LogEndOffset.Value);
        Assert.Equal(isDamaged ? [(3, 4)] : [], again["t", 0].Damage.Select(static range => ((int)range.From, (int)range.To)));
    }

    [Fact]
    public async Task Damage_below_the_recovery_point_fails_only_reads_of_that_batch()
    {
        SimulatedDisk disk = await Written(clean: true);
        (string path, int position) = await PlaceOf(disk.Clone(9), 3);
        using (IFile file = disk.Open(path, FileOpen.ReadWrite))
            file.Write(position + 8, [0xff, 0xff, 0xff, 0xff]);
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        PartitionLog log = store["t", 0];
        Assert.Equal(ErrorCode.CorruptMessage, log.Read((Offset)3, 100, log.LogEndOffset, true).Error);
        Assert.Equal(ErrorCode.None, log.Read((Offset)20, 100, log.LogEndOffset, true).Error);
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task Batches_after_a_damaged_one_stay_readable_and_the_index_is_rebuilt_once()
    {
        LogConfig large = Small with { SegmentBytes = 1 << 20 };
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data", large);
        PartitionLog log = store.Create("t", large);
        for (int i = 0; i < 400; i++)
            log.AppendAsLeader(TestBatch.Sized(300, 1000 + i), Client);
        log.Roll();
        LogReadResult damaged = log.Read((Offset)3, 1, log.LogEndOffset, true);
        int position = (int)damaged.Records.Region!.Value.Position;
        LogReading.Bytes(damaged);
        using (IFile file = disk.Open("/data/t-0/00000000000000000000.log", FileOpen.ReadWrite))
            file.Write(position + 8, [0xff, 0xff, 0xff, 0xff]);
        Assert.Equal(ErrorCode.CorruptMessage, log.Read((Offset)3, 100, log.LogEndOffset, true).Error);
        int reads = 0;
        disk.BeforeOperation += operation => reads += operation.Kind == DiskOperationKind.Read ? 1 : 0;
        Assert.Equal(ErrorCode.CorruptMessage, log.Read((Offset)3, 100, log.LogEndOffset, true).Error);
        Assert.Equal(0, reads);
        LogReadResult behind = log.Read((Offset)200, 100, log.LogEndOffset, true);
        Assert.Equal(ErrorCode.None, behind.Error);
        Assert.NotEmpty(LogReading.Bytes(behind));
        Assert.DoesNotContain(disk.ListFiles("/data/t-0"), static name => name.EndsWith(".tmp", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_index_is_rebuilt_only_where_blocking_is_allowed_and_without_the_lock()
    {
        SimulatedDisk disk = await Written(clean: true);
        Damage(disk, "/data/t-0/00000000000000000000.index", "ones");
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        PartitionLog log = store["t", 0];
        int reads = 0;
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind != DiskOperationKind.Read || !operation.Path.EndsWith("00000000000000000000.log", StringComparison.Ordinal))
                return;
            reads++;
            Assert.False(log.State.Gate.IsHeldByCurrentThread);
        };
        Assert.True(log.Read(Offset.Zero, 100, log.LogEndOffset, true, mayWait: false).NeedsDisk);
        Assert.Equal(0, reads);
        Assert.NotEmpty(LogReading.Bytes(log.Read((Offset)3, 100, log.LogEndOffset, true)));
        Assert.True(reads > 0);
        LogReadResult again = log.Read((Offset)3, 100, log.LogEndOffset, true, mayWait: false);
        Assert.False(again.NeedsDisk);
        Assert.NotEmpty(LogReading.Bytes(again));
    }

    [Fact]
    public async Task A_search_on_a_failing_disk_returns_an_error_instead_of_no_result()
    {
        SimulatedDisk disk = await Written(clean: true);
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        disk.Faults.FailReads("/data/t-0/");
        Assert.Null(store["t", 0].OffsetForTimestamp(1003, out ErrorCode error));
        Assert.Equal(ErrorCode.KafkaStorageError, error);
        Assert.Null(store["t", 0].OffsetOfMaxTimestamp(out error));
        Assert.Equal(ErrorCode.KafkaStorageError, error);
    }

    [Fact]
    public async Task An_unreadable_index_is_an_error_when_aborted_transactions_are_requested()
    {
        // The index has several pages, so that the end of the read is in one that the search for its start does not load.
        LogConfig indexed = new() { IndexIntervalBytes = 0 };
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data", indexed))
        {
            PartitionLog log = store.Create("t", indexed);
            log.AppendAsLeader(TestBatch.Idempotent(7, 0, 0, 1, transactional: true), new((LeaderEpoch)0, AppendOrigin.Client, 13));
            log.AppendAsLeader(TestBatch.Marker(7, 0, commit: false), new((LeaderEpoch)0, AppendOrigin.Coordinator, 13));
            for (int i = 0; i < 8000; i++)
                log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
            await store.Close();
        }

        await using TestStore again = await TestStore.Open(disk, "/data", indexed);
        PartitionLog reopened = again["t", 0];
        LogReadResult read = reopened.Read(Offset.Zero, (int)reopened.SizeInBytes * 2 / 3, reopened.LogEndOffset, true);
        disk.Faults.FailReads(".index");
        Assert.Empty(reopened.AbortedTransactions(Offset.Zero, (Offset)long.MaxValue, read, mayWait: true, out ErrorCode error)!);
        Assert.Equal(ErrorCode.KafkaStorageError, error);
        LogReading.Bytes(read);
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 40)]
    public async Task A_log_is_truncated_at_a_gap_between_unflushed_segments_unless_kafka_wrote_it(bool preallocated, long expectedEnd)
    {
        SimulatedDisk disk = await Written(clean: false);
        disk.DeleteFile("/data/" + OffsetCheckpointFile.RecoveryPoint);
        disk.DeleteFile(TestStore.Manifest);
        (string path, int position) = await PlaceOf(disk.Clone(9), 3);
        using (IFile file = disk.Open(path, FileOpen.ReadWrite))
            file.SetLength(position);
        string active = disk.ListFiles("/data/t-0").Last(static name => name.EndsWith(".log", StringComparison.Ordinal));
        if (preallocated)
        {
            using IFile index = disk.Open("/data/t-0/" + Path.ChangeExtension(active, ".index"), FileOpen.OpenOrCreate);
            index.SetLength(65536);
        }

        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        Assert.Equal(expectedEnd, store["t", 0].LogEndOffset.Value);
        LogAudit.AssertConsistent(store["t", 0], wholeFromStart: true);
    }

    [Fact]
    public async Task A_gap_in_replicated_offsets_is_not_between_segments()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data", Small))
        {
            PartitionLog log = store.Create("t", Small);
            for (int i = 0; i < 20; i++)
                log.AppendAsFollower(TestBatch.At(10 * i, 0, 1000 + i, new string('x', 200)));
            Assert.True(log.SegmentCount > 3);
        }

        disk.PowerCut();
        await using TestStore again = await TestStore.Open(disk, "/data", Small);
        Assert.Equal(191, again["t", 0].LogEndOffset.Value);
        Assert.Equal(20, LogReading.Consume(again["t", 0], (Offset)191).Count);
    }

    [Fact]
    public async Task A_log_that_ends_below_its_start_is_reset_to_its_start()
    {
        SimulatedDisk disk = await Written(clean: true);
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.LogStart, [new(new TopicPartition("t", 0), 100)]);
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        Assert.Equal((100L, 100L), (store["t", 0].LogStartOffset.Value, store["t", 0].LogEndOffset.Value));
        Assert.Equal(100, store["t", 0].AppendAsLeader(TestBatch.Sized(300), Client).BaseOffset.Value);
    }

    [Fact]
    public async Task Unfinished_cleaning_is_undone_and_finished_cleaning_is_completed()
    {
        SimulatedDisk disk = await Written(clean: true);
        string first = "/data/t-0/00000000000000000000";
        long second = long.Parse(
            disk.ListFiles("/data/t-0").Where(static name => name.EndsWith(".log", StringComparison.Ordinal)).ElementAt(1)[..20]
        );
        Copy(disk, first + ".log", first + ".log.cleaned");
        await using (TestStore store = await TestStore.Open(disk, "/data", Small))
        {
            Assert.Equal(40, LogReading.Consume(store["t", 0], (Offset)40).Count);
            await store.Close();
        }

        Assert.False(disk.FileExists(first + ".log.cleaned"));
        // The first two segments were cleaned into one with a single remaining record.
        using (IFile file = disk.Open(first + ".log.swap", FileOpen.CreateEmpty))
            file.Write(0, TestBatch.At(second, 0, 1000 + second, "survivor"));
        await using TestStore again = await TestStore.Open(disk, "/data", Small);
        Assert.Equal("survivor", System.Text.Encoding.UTF8.GetString(LogReading.Consume(again["t", 0], (Offset)40)[0].Value!));
        Assert.False(disk.FileExists($"/data/t-0/{second:D20}.log"));
        Assert.Equal(40, again["t", 0].LogEndOffset.Value);
    }

    [Fact]
    public async Task An_index_without_log_file_is_deleted()
    {
        SimulatedDisk disk = await Written(clean: true);
        disk.Open("/data/t-0/00000000000000000777.index", FileOpen.CreateEmpty).Dispose();
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        Assert.DoesNotContain("00000000000000000777.index", disk.ListFiles("/data/t-0"));
    }

    [Fact]
    public async Task A_foreign_folder_is_ignored()
    {
        SimulatedDisk disk = await Written(clean: true);
        disk.CreateDirectory("/data/lost+found");
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        Assert.Single(store.Logs.Logs);
        Assert.True(disk.DirectoryExists("/data/lost+found"));
    }

    private static async Task<SimulatedDisk> Written(bool clean)
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/data", Small);
        PartitionLog log = store.Create("t", Small);
        for (int i = 0; i < 40; i++)
            log.AppendAsLeader(TestBatch.Sized(300, 1000 + i), Client);
        Assert.True(log.SegmentCount > 5);
        await store.Close(clean);
        return disk;
    }

    private static async Task<(string Path, int Position)> PlaceOf(SimulatedDisk disk, long offset)
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Small);
        LogReadResult read = store["t", 0].Read((Offset)offset, 1, (Offset)(offset + 1), true);
        int position = (int)read.Records.Region!.Value.Position;
        LogReading.Bytes(read);
        long segment = store["t", 0].State.Segments.Last(candidate => candidate.BaseOffset <= offset).BaseOffset;
        return ($"/data/t-0/{segment:D20}.log", position);
    }

    private static void Damage(SimulatedDisk disk, string path, string damage)
    {
        long length = disk.FileLength(path);
        if (damage == "missing")
            disk.DeleteFile(path);
        using IFile file = damage == "missing" ? disk.Open("/unused", FileOpen.OpenOrCreate) : disk.Open(path, FileOpen.ReadWrite);
        if (damage == "missing")
            return;
        if (damage == "empty")
            file.SetLength(0);
        if (damage == "odd")
            file.Write(length, [7, 7, 7]);
        byte[] bytes = new byte[length];
        if (damage == "ones")
            Array.Fill(bytes, (byte)0xff);
        if (damage is "zeros" or "ones")
            file.Write(0, bytes);
    }

    private static void Copy(SimulatedDisk disk, string from, string to)
    {
        using IFile source = disk.Open(from, FileOpen.Read);
        byte[] bytes = new byte[source.Length];
        source.Read(0, bytes);
        using IFile target = disk.Open(to, FileOpen.CreateEmpty);
        target.Write(0, bytes);
    }
}
