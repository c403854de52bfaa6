using Moldau.Fixtures;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;
using Moldau.Storage.Repairs;
using Moldau.Storage.Scrubbing;
using Moldau.Storage.Segments;
using Moldau.Storage.Tests.Cleaning;
using Moldau.Storage.Tests.Facts;
using Moldau.Storage.Tiers;
using Moldau.Storage.Verification;

namespace Moldau.Storage.Tests.Manifests;

/// <summary>Tests that files of an earlier time, or of another place, do not pass for those that a log has written.</summary>
public sealed class ManifestTests
{
    private const string Folder = "/data/t-0",
        First = Folder + "/00000000000000000000";

    private static readonly LogConfig Plain = CompactedLog.Config with { Compact = false };

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(2, true)]
    [InlineData(2, false)]
    [InlineData(30, true)]
    [InlineData(30, false)]
    public async Task Yesterdays_first_segment_of_a_compacted_log_is_not_served(int deletedKeys, bool clean)
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(deletedKeys);
        long next = log.Log.State.Segments[1].BaseOffset;
        await log.Store.Close(clean);
        PutBack(yesterday, First);

        Assert.Contains((await VerifyAsync()).Findings, static finding => finding is { IsDamage: true, Damage.Path: First + ".log" });
        for (int start = 0; start < 2; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);
            Assert.Equal([(0, next, DamageKind.Foreign)], DamageOf(store));
            Assert.Equal(ErrorCode.CorruptMessage, store["t", 0].Read(Offset.Zero, 1000, (Offset)next, atLeastOneBatch: true).Error);
        }
    }

    [Fact]
    public async Task The_right_segment_is_recognized_after_a_wrong_one()
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(30);
        string[] contents = log.Contents();
        await log.Store.Close();
        SimulatedDisk today = disk.Clone(1);
        PutBack(yesterday, First);
        await (await TestStore.Open(disk, "/data", CompactedLog.Config)).Close();
        PutBack(today, First + ".log");

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Empty(DamageOf(store));
        Assert.Equal(contents, new CompactedLog(store, store["t", 0]).Contents());
    }

    [Fact]
    public async Task A_segment_that_the_cleaner_has_merged_away_does_not_return()
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(2);
        string[] contents = log.Contents();
        await log.Store.Close();
        PutBack(yesterday, $"{Folder}/{SegmentNames.File(30, ".")}");

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Equal((0, 1), (store["t", 0].Damage.Count, store.Logs.Directories[0].DamagedFiles));
        string kept = Assert.Single(disk.ListFiles("/data"), static name => name.StartsWith(Quarantine.Prefix, StringComparison.Ordinal));
        Assert.Equal(yesterday.Damage.Read($"{Folder}/{SegmentNames.File(30, SegmentNames.Log)}"), disk.Damage.Read($"/data/{kept}"));
        Assert.Equal(contents, new CompactedLog(store, store["t", 0]).Contents());
    }

    [Fact]
    public async Task Yesterdays_manifest_does_not_condemn_what_was_compacted_since()
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(2);
        string[] contents = log.Contents();
        await log.Store.Close();
        PutBack(yesterday, TestStore.Manifest);

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);
        Scrub(store);

        Assert.Empty(DamageOf(store));
        Assert.Equal(contents, new CompactedLog(store, store["t", 0]).Contents());
    }

    [Theory]
    [InlineData(First, 44)]
    [InlineData(Folder + "/0", 40)]
    public async Task Yesterdays_segments_are_not_served_together_with_their_manifest(string segments, long damagedTo)
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(2);
        await log.Store.Close();
        PutBack(yesterday, segments);
        PutBack(yesterday, TestStore.Manifest);

        Assert.True((await VerifyAsync()).HasDamage);
        for (int start = 0; start < 2; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);
            (long From, long To, DamageKind)[] damage = DamageOf(store);
            Assert.Equal((0, damagedTo), (damage[0].From, damage[^1].To));
            Assert.Equal(ErrorCode.CorruptMessage, store["t", 0].Read(Offset.Zero, 1000, (Offset)damagedTo, atLeastOneBatch: true).Error);
        }
    }

    [Theory]
    [InlineData(8)]
    [InlineData(1000)]
    public async Task A_checkpoint_of_the_cleaner_that_is_ahead_of_a_true_manifest_condemns_nothing(long cleanedTo)
    {
        await (await WriteAsync(disk, "a")).Store.Close();
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.Cleaner, [new(new TopicPartition("t", 0), cleanedTo)]);

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Empty(DamageOf(store));
    }

    [Fact]
    public async Task Yesterdays_manifest_does_not_delete_a_log_that_has_started_over_below_it()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        Trim(log.Log, 8);
        SimulatedDisk yesterday = disk.Clone(1);
        Assert.Equal(ErrorCode.None, log.Log.TruncateFullyAndStartAt((Offset)2));
        log.Write(("k", "new"));
        await log.Store.Close();
        PutBack(yesterday, TestStore.Manifest);

        await using TestStore store = await TestStore.Open(disk, "/data", Plain);

        Assert.Equal(["2:k=new"], new CompactedLog(store, store["t", 0]).Contents());
    }

    [Theory]
    [InlineData("scrub")]
    [InlineData("cleaner")]
    [InlineData("upload")]
    [InlineData("move")]
    [InlineData("verify")]
    public async Task Other_batches_of_the_same_size_are_found_by_the_checksum(string finder)
    {
        await (await WriteAsync(disk, "a")).Store.Close();
        await ReplaceFirstAsync();
        if (finder == "verify")
        {
            Assert.Contains((await VerifyAsync()).Findings, static finding => finding is { IsDamage: true, Damage.Path: First + ".log" });
            return;
        }

        await using TestStore store = await TestStore.Open(disk, "/data,/other", CompactedLog.Config);
        PartitionLog log = store["t", 0];
        Assert.Empty(DamageOf(store));
        if (finder == "scrub")
            Scrub(store);
        else if (finder == "cleaner")
            await store.Clean();
        else if (finder == "upload")
            Assert.Throws<DamagedRangeException>(() => ClosedSegment.Open(log, 0));
        else
        {
            LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
            for (int step = 0; step < 10; step++)
                move.Step(1000);
            Assert.Equal("/data", log.Directory.Path);
        }

        Assert.Equal([(0, 4, DamageKind.Foreign)], DamageOf(store));
    }

    [Fact]
    public async Task An_adopted_segment_gets_its_checksum_from_the_scrubber()
    {
        await (await WriteAsync(disk, "a")).Store.Close();
        Manifest written = Recorded();
        disk.DeleteFile(TestStore.Manifest);
        await using TestStore store = await TestStore.Open(disk, "/data", Plain);
        Assert.Equal(written.Segments.Select(static each => each with { Checksum = null }), Recorded().Segments);

        Scrub(store);

        Assert.Equal(written.Format(), Recorded().Format());
        Assert.Equal(0, store.Logs.Directories[0].DamagedFiles);
    }

    [Theory]
    [InlineData("moved", true)]
    [InlineData("moved", false)]
    [InlineData("older checkpoint", true)]
    [InlineData("older checkpoint", false)]
    public async Task Deleted_records_stay_deleted(string change, bool clean)
    {
        CompactedLog log = await WriteAsync(disk, "a");
        Trim(log.Log, 1);
        SimulatedDisk yesterday = disk.Clone(1);
        Trim(log.Log, 6);
        string[] contents = log.Contents();
        await log.Store.Close(clean);
        if (change == "moved")
            MoveByHand();
        else
            PutBack(yesterday, "/data/" + OffsetCheckpointFile.LogStart);

        TestStore store = await TestStore.Open(disk, "/data,/other", Plain);
        Scrub(store);

        Assert.Equal(contents, new CompactedLog(store, store["t", 0]).Contents());
        Assert.Equal((6, 0), (store["t", 0].LogStartOffset.Value, store.Logs.Directories.Sum(static each => each.DamagedFiles)));
        string directory = store["t", 0].Directory.Path;
        await store.Close();
        Assert.Equal(6, Assert.Single(OffsetCheckpointFile.Read(disk, directory, OffsetCheckpointFile.LogStart)).Value);
    }

    [Fact]
    public async Task A_compacted_log_that_is_moved_by_hand_keeps_its_compacted_offset()
    {
        (CompactedLog log, _) = await CompactAsync(2);
        long cleanedTo = log.Log.State.CleanedTo;
        await log.Store.Close(clean: false);
        MoveByHand();

        await using TestStore store = await TestStore.Open(disk, "/data,/other", Plain);
        Scrub(store);

        Assert.Equal((cleanedTo, 0), (store["t", 0].State.CleanedTo, store["t", 0].Damage.Count));
    }

    // Either program compacts the log and leaves the manifest as it is.
    [Theory]
    [InlineData("Apache Kafka")]
    [InlineData("the last release without manifests")]
    public async Task A_log_that_another_program_has_run_on_is_adopted_again(string program)
    {
        (CompactedLog log, SimulatedDisk yesterday) = await CompactAsync(2);
        string[] contents = log.Contents();
        await log.Store.Close();
        PutBack(yesterday, TestStore.Manifest);
        disk.DeleteFile("/data/" + OffsetCheckpointFile.Cleaner);
        if (program == "Apache Kafka")
            AtomicFile.Write(disk, "/data", OffsetCheckpointFile.HighWatermark, "0\n0\n");
        else
            AtomicFile.Write(disk, Folder, EarlierMarks.TopicIdPrefix + new Uuid(1, 1), "");

        for (int start = 0; start < 2; start++)
        {
            TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);
            Scrub(store);
            Assert.Equal((0, 0), (store["t", 0].Damage.Count, store.Logs.Directories[0].DamagedFiles));
            Assert.Equal(contents, new CompactedLog(store, store["t", 0]).Contents());
            await store.Close(clean: start == 1);
        }

        Assert.Equal(TestStore.Manifest, $"{Folder}/{Assert.Single(disk.ListFiles(Folder), static name => name.StartsWith('m'))}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_files_of_the_last_release_without_manifests_are_taken_over(bool isDamaged)
    {
        CompactedLog log = await WriteAsync(disk, "a");
        Trim(log.Log, 1);
        int size = log.Log.State.Segments[0].Size;
        await log.Store.Close();
        disk.DeleteFile(TestStore.Manifest);
        AtomicFile.Write(disk, Folder, $"moldau.topic-id.{new Uuid(1, 1)}", "");
        AtomicFile.Write(disk, Folder, "moldau.segments", TextChecksum.Seal("t-0", $"0 {size}\n4 {size}\n8 {size + 2}\nepochs 12 1 1\n"));
        OffsetCheckpointFile.Write(disk, "/data", "moldau.log-start-offset-checkpoint", [new(log.Log.Partition, 1)]);
        string[] lost = ["/data/" + OffsetCheckpointFile.LogStart, $"{Folder}/partition.metadata", $"{Folder}/{SegmentNames.File(4, ".")}"];
        foreach (string path in disk.Damage.ListFiles().Where(path => isDamaged && lost.Any(path.StartsWith)))
            disk.DeleteFile(path);

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Equal((new Uuid(1, 1), 1), (store["t", 0].TopicId, store["t", 0].LogStartOffset.Value));
        Assert.Equal(isDamaged ? [(4, 8, DamageKind.Missing)] : [], DamageOf(store));
        Assert.Equal(
            $"log 1 0 12 -1 -1\nepochs 1 1\nsegment 0 4 {size}\nsegment 4 8 {size}\nsegment 8 12 {size + 2}\n",
            Recorded().Format()
        );
        Assert.DoesNotContain(disk.Damage.ListFiles(), static path =>
            EarlierMarks.HasName(Path.GetFileName(path)) || path.Contains("moldau.log-start", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_power_cut_at_any_point_of_a_change_leaves_a_true_manifest()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        List<(string Operation, SimulatedDisk Disk)> images = [];
        disk.BeforeOperation += operation => images.Add(($"{operation}", disk.Clone((ulong)images.Count)));
        log.Write(("k0", "b"), ("k5", "b"));
        log.Roll();
        Trim(log.Log, 5);
        await log.Store.Clean();
        for (int i = 0; i < 2; i++)
        {
            log.Write(("k", "c"));
            log.Log.Roll();
        }

        log.Log.RequestFlush();
        Assert.Equal(ErrorCode.None, log.Log.TruncateTo(log.Log.HighWatermark));
        Assert.Equal(ErrorCode.None, log.Log.TruncateFullyAndStartAt((Offset)100));

        foreach ((string operation, SimulatedDisk image) in images.ToArray())
        {
            image.PowerCut();
            await using TestStore store = await TestStore.Open(image, "/data", CompactedLog.Config);
            // As a node does when no other replica has them.
            store["t", 0].DropDoubtfulStart();
            Scrub(store);
            Assert.Equal((operation, "", 0), (operation, string.Join(", ", store["t", 0].Damage), store.Logs.Directories[0].DamagedFiles));
        }
    }

    [Fact]
    public async Task A_log_that_is_deleted_while_its_start_is_recorded_does_not_fail_the_directory()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        LogDirectory directory = log.Log.Directory;
        disk.BeforeOperation += operation =>
        {
            if (operation.Path == TestStore.Manifest + ".tmp" && !log.Log.State.Closed)
                LogRemoval.Run(log.Log, "t-0.0-delete", isStray: false);
        };

        Assert.Equal(ErrorCode.None, log.Log.DeleteRecords((Offset)1));

        Assert.Equal((ErrorCode.NotLeaderOrFollower, false), (log.Log.PersistLogStart(), directory.IsOffline));
    }

    [Fact]
    public async Task A_power_cut_while_a_compacted_log_starts_over_at_0_raises_no_alarm()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        await log.Store.Clean();
        log.Write(("k", "b"));
        log.Roll();
        List<(string Operation, SimulatedDisk Disk)> images = [];
        disk.BeforeOperation += operation => images.Add(($"{operation}", disk.Clone((ulong)images.Count)));

        Assert.Equal(ErrorCode.None, log.Log.TruncateFullyAndStartAt(Offset.Zero));

        foreach ((string operation, SimulatedDisk image) in images.ToArray())
        {
            image.PowerCut();
            await using TestStore store = await TestStore.Open(image, "/data", CompactedLog.Config);
            store["t", 0].DropDoubtfulStart();
            Assert.Equal((operation, ""), (operation, string.Join(", ", store["t", 0].Damage)));
        }
    }

    [Fact]
    public async Task A_list_that_the_last_release_without_manifests_left_during_retention_raises_no_alarm()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        int size = log.Log.State.Segments[0].Size;
        Trim(log.Log, 8);
        await log.Store.Close(clean: false);
        disk.DeleteFile(TestStore.Manifest);
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.LogStart, []);
        AtomicFile.Write(disk, Folder, $"moldau.topic-id.{new Uuid(1, 1)}", "");
        AtomicFile.Write(disk, Folder, "moldau.segments", TextChecksum.Seal("t-0", $"0 {size}\nepochs 4 1 0\n"));

        await using TestStore store = await TestStore.Open(disk, "/data", Plain);

        Assert.Empty(DamageOf(store));
        Assert.Equal((8, 0), (store["t", 0].LogStartOffset.Value, store.Logs.Directories[0].DamagedFiles));
    }

    [Fact]
    public async Task Deleting_the_checkpoint_of_the_cleaner_has_the_log_compacted_again()
    {
        (CompactedLog log, _) = await CompactAsync(2);
        long cleanedTo = log.Log.State.CleanedTo;
        await log.Store.Close();
        disk.DeleteFile("/data/" + OffsetCheckpointFile.Cleaner);
        await (await TestStore.Open(disk, "/data", CompactedLog.Config)).Close();

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Equal(cleanedTo, Recorded().CleanedTo);
        Assert.Equal((1, 0), (await store.Clean(), await store.Clean()));
        Assert.Equal(cleanedTo, Assert.Single(OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.Cleaner)).Value);
        log = new CompactedLog(store, store["t", 0]);
        log.Write(("new", "1"));
        Assert.Equal(40, log.Contents().Length);
    }

    [Fact]
    public async Task An_emptied_first_segment_that_is_lost_with_the_manifest_in_a_crash_does_not_move_the_log_start()
    {
        (CompactedLog log, _) = await CompactAsync(2);
        await log.Store.Close(clean: false);
        disk.Open(First + ".timeindex", FileOpen.CreateEmpty).Dispose();
        disk.DeleteFile(First + ".log");
        disk.DeleteFile(ManifestFile.PathOf(Folder, new Uuid(1, 1)));

        await using TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);

        Assert.Equal((0, DamageKind.Start), (store["t", 0].LogStartOffset.Value, Assert.Single(store["t", 0].Damage).Kind));
    }

    [Fact]
    public async Task A_file_is_rebuilt_once_the_directory_in_its_place_is_moved_out()
    {
        using var folder = new TemporaryFolder();
        var files = new PhysicalFileSystem();
        string data = Path.Join(folder.Path, "data"),
            epochs = Path.Join(data, "t-0", LeaderEpochCheckpointFile.Name);
        TestStore first = await TestStore.Open(files, data, Plain);
        new CompactedLog(first, first.Create("t", Plain)).Write(("old", "1"));
        await first.Close();
        File.Delete(epochs);
        Directory.CreateDirectory(epochs);
        await Assert.ThrowsAsync<IOException>(() => TestStore.Open(files, data, Plain));

        Directory.Move(epochs, Path.Join(folder.Path, "moved"));

        await using TestStore store = await TestStore.Open(files, data, Plain);
        var log = new CompactedLog(store, store["t", 0]);
        log.Write(("new", "1"));
        Assert.Equal(2, log.Contents().Length);
        Assert.NotEmpty(log.Log.Epochs);
    }

    [Fact]
    public async Task Appends_and_new_leader_epochs_do_not_write_the_manifest()
    {
        CompactedLog log = await WriteAsync(disk, "a");
        List<string> paths = [];
        disk.BeforeOperation += operation => paths.Add(operation.Path);

        log.Log.AppendAsLeader(TestBatch.Keyed(log.NowMs, ("k", "v")), new AppendContext((LeaderEpoch)2, AppendOrigin.Client));
        log.Commit();

        Assert.Equal(log.Log.LogEndOffset, log.Log.FlushedOffset);
        Assert.DoesNotContain(paths, static path => path.Contains(ManifestFile.Prefix, StringComparison.Ordinal));
    }

    private static void Scrub(TestStore store)
    {
        foreach (LogDirectory directory in store.Logs.Directories)
        {
            using var pass = new ScrubPass(store.Logs, directory, ScrubPosition.Start, new ScrubProgress(directory.Path));
            pass.Run(long.MaxValue);
        }
    }

    private static (long, long, DamageKind)[] DamageOf(TestStore store) =>
        [.. store["t", 0].Damage.Select(static range => (range.From, range.To, range.Kind))];

    private static void Trim(PartitionLog log, long start) =>
        Assert.Equal((ErrorCode.None, ErrorCode.None), (log.DeleteRecords((Offset)start), log.PersistLogStart()));

    // Three closed segments of four batches.
    private static async Task<CompactedLog> WriteAsync(SimulatedDisk disk, string value)
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 12; i++)
        {
            log.Write(($"k{i}", value));
            if (i % 4 == 3)
                log.Roll();
        }

        return log;
    }

    // Yesterday the log had two closed segments. Since then keys were deleted, and the cleaner has merged all and removed the tombstones.
    // The more were deleted, the smaller today's first segment is.
    private async Task<(CompactedLog Log, SimulatedDisk Yesterday)> CompactAsync(int deletedKeys)
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 40; i++)
        {
            log.Write(($"k{i}", "1"));
            if (i is 29 or 39)
                log.Roll();
        }

        SimulatedDisk yesterday = disk.Clone(1);
        for (int i = 0; i < deletedKeys; i++)
            log.Write(($"k{i}", null));
        for (int pass = 0; pass < 2; pass++)
        {
            log.Write(("last", $"{pass}"));
            log.Roll();
            Assert.Equal(1, await log.Store.Clean());
            log.Store.Time.Advance(TimeSpan.FromMinutes(2));
        }

        log.Log.Directory.Deletions.Run(long.MaxValue);
        Assert.Equal(41 - deletedKeys, log.Contents().Length);
        return (log, yesterday);
    }

    private async Task ReplaceFirstAsync()
    {
        var other = new SimulatedDisk(1);
        await (await WriteAsync(other, "b")).Store.Close();
        PutBack(other, First + ".log");
    }

    private void PutBack(SimulatedDisk from, string prefix)
    {
        foreach (string path in from.Damage.ListFiles().Where(path => path.StartsWith(prefix, StringComparison.Ordinal)))
        {
            disk.Open(path, FileOpen.OpenOrCreate).Dispose();
            DiskLieCatalog.Change(disk, [path], _ => from.Damage.Read(path));
        }
    }

    private void MoveByHand()
    {
        disk.CreateDirectory("/other/t-0");
        foreach (string name in disk.ListFiles(Folder))
        {
            using IFile copy = disk.Open($"/other/t-0/{name}", FileOpen.CreateEmpty);
            copy.Write(0, disk.Damage.Read($"{Folder}/{name}"));
        }

        disk.DeleteDirectory(Folder);
    }

    private Manifest Recorded() => Manifest.Parse(ManifestFile.Read(disk, Folder, new TopicPartition("t", 0), new Uuid(1, 1))!);

    private Task<VerifyReport> VerifyAsync() => LogDirectoryVerifier.RunAsync(disk, ["/data"], new InlineScheduler(new()));
}
