using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Journaling;
using Moldau.Storage.Verification;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Damages the journal that a crash has left.</summary>
public sealed class JournalDamageTests
{
    private const int Records = 8;

    private static readonly int BatchBytes = TestBatch.Of(0, "old00").Length;

    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task A_flipped_bit_in_the_middle_does_not_replace_the_records_of_a_recreated_topic()
    {
        TestStore killed = await TestStore.Open(disk, "/one", journalBytes: 64 << 20);
        await killed.Logs.Runs.RegisteredAsync(7, new Uuid(1, 1));
        TopicPartition[] partitions = [.. Enumerable.Range(0, 16).Select(static index => new TopicPartition("a", index))];
        Array.ForEach(partitions, each => killed.Logs.Create(each, new Uuid(1, 1), LogConfig.Default).Write("old", 40));
        Array.ForEach(partitions, each => killed.Logs.Delete(each));
        Array.ForEach(partitions, each => killed.Logs.Create(each, new Uuid(2, 2), LogConfig.Default).Write("new", 40));
        disk.Kill();
        disk.FlipBit(First, disk.Frames()[60].End - 1);

        VerifyReport report = await LogDirectoryVerifier.RunAsync(disk, ["/one"], new InlineScheduler(new FakeTimeProvider()));
        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Contains(report.Findings, static finding => finding is { IsDamage: true, Damage.Path: First });
        string[] expected = [.. Enumerable.Range(0, 40).Select(static offset => $"new{offset:D2}")];
        Assert.All(partitions, each => Assert.Equal(expected, store["a", each.Partition].Values()));
        Assert.Equal(-1, store.Logs.Runs.PreviousBrokerEpoch);
    }

    [Theory]
    [InlineData("another topic")]
    [InlineData("the same topic again")]
    [InlineData("truncation")]
    public async Task No_flipped_bit_brings_back_records_that_were_replaced(string replacement)
    {
        PartitionLog log = await ReplaceRecordsAsync(replacement);
        List<string> expected = log.Values();
        disk.Kill();
        IReadOnlyList<StoredFrame> frames = disk.Frames();

        // The last frame is the only one whose damage looks like a torn write.
        foreach (
            int position in frames.SelectMany(static each =>
                Enumerable.Range(each.Position, each.Bytes.Length).Where(at => each.Position == 0 || at % 7 == 0)
            )
        )
        {
            SimulatedDisk damaged = disk.Clone(1);
            damaged.FlipBit(First, position);
            await using TestStore store = await TestStore.Open(damaged, "/one");
            Assert.Equal(expected, store["a", 0].Values());
            Assert.Equal((position, position < frames[^1].Position ? -1 : 7), (position, store.Logs.Runs.PreviousBrokerEpoch));
        }
    }

    [Theory]
    [InlineData("another topic")]
    [InlineData("the same topic again")]
    [InlineData("truncation")]
    public async Task After_a_power_cut_entries_are_void_even_if_the_frame_that_says_so_is_damaged(string replacement)
    {
        PartitionLog log = await ReplaceRecordsAsync(replacement);
        List<string> expected = log.Values();
        CutPower(log);
        disk.FlipBit(First, disk.Frames().Single(static frame => frame.Entries([]) is [{ Kind: EntryKind.Forget }]).End - 1);

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal(expected, store["a", 0].Values());
    }

    [Theory]
    [InlineData("flipped bit", First)]
    [InlineData("zeroed start", First)]
    [InlineData("zeroed start", Second)]
    [InlineData("cut between frames", First)]
    [InlineData("emptied", First)]
    [InlineData("deleted", First)]
    [InlineData("deleted", Second)]
    [InlineData("both deleted", First)]
    [InlineData("copy of the other", First)]
    public async Task Corruption_is_reported_and_the_node_admits_a_possible_loss(string damage, string path)
    {
        CutPower(await WriteAsync());
        Damage(damage, path);
        var scheduler = new InlineScheduler(new FakeTimeProvider());
        VerifyReport report = await LogDirectoryVerifier.RunAsync(disk, ["/one"], scheduler);

        LogStore store = await LogStore.OpenAsync(new LogStoreOptions { Directories = ["/one"] }, disk, scheduler, NullLogger.Instance);
        var reports = new Reports();
        store.Listener = reports;

        Assert.Contains(report.Findings, finding => finding.IsDamage && finding.Damage.Path == path);
        Assert.Contains(reports.Files, file => file.Path == path && !file.IsRepaired);
        Assert.Equal((-1, true), (store.Runs.PreviousBrokerEpoch, store.Runs.FirstLoss.HasValue));
        Assert.Empty(store.Runs.Unanswered);
    }

    [Theory]
    [InlineData("flipped bit")]
    [InlineData("both deleted")]
    public async Task A_power_cut_at_any_point_of_the_start_does_not_make_the_node_forget_the_corruption(string damage)
    {
        CutPower(await WriteAsync());
        Damage(damage, First);
        List<SimulatedDisk> images = [];
        disk.BeforeOperation += operation =>
            images.AddRange(operation.Kind == DiskOperationKind.Read ? [] : [disk.Clone((ulong)images.Count)]);
        await using TestStore first = await TestStore.Open(disk, "/one");

        foreach (SimulatedDisk image in (SimulatedDisk[])[.. images, disk.Clone(0)])
        {
            image.PowerCut();
            await using TestStore second = await TestStore.Open(image, "/one");
            Assert.Equal((-1, first["a", 0].LogEndOffset), (second.Logs.Runs.PreviousBrokerEpoch, second["a", 0].LogEndOffset));
        }
    }

    [Fact]
    public async Task Frames_after_a_damaged_one_are_replayed_and_prove_what_was_flushed()
    {
        PartitionLog log = await WriteAsync();
        byte[] whole = disk.Bytes(SegmentOf("a"));
        CutPower(log);
        Damage("flipped bit", First);

        var restore = new LogRestore(disk, "/one/a-0", JournalMark.FindIn(disk, "/one/a-0"), EpochTrust.Doubtful);
        restore.Write(disk.Journal().ReadEntries().Single()[log.Partition], flushes: true);

        Array.Clear(whole, 3 * BatchBytes, BatchBytes);
        Assert.Equal(whole, disk.Bytes(SegmentOf("a")));
        Assert.Equal(Records, restore.ProvenEnd);
    }

    [Fact]
    public async Task An_intact_batch_is_not_replaced_by_a_different_one()
    {
        await WriteAsync();
        disk.Kill();
        disk.Change(SegmentOf("a"), static file => file.Write(2 * BatchBytes, TestBatch.At(2, 1, 0, "new02")));

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal(
            ("new02", Records, -1),
            (store["a", 0].Values()[2], store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch)
        );
    }

    [Fact]
    public async Task The_journal_repairs_any_bit_of_a_batch_that_it_has()
    {
        List<string> expected = (await WriteAsync()).Values();
        byte[] whole = disk.Bytes(SegmentOf("a"));
        disk.Kill();
        for (int position = 2 * BatchBytes; position < 3 * BatchBytes; position++)
        {
            SimulatedDisk damaged = disk.Clone(1);
            damaged.FlipBit(SegmentOf("a"), position);
            await using TestStore store = await TestStore.Open(damaged, "/one");
            Assert.Equal(whole, damaged.Bytes(SegmentOf("a")));
            Assert.Equal((expected.Count, 7), (store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch));
        }
    }

    [Fact]
    public async Task A_record_that_contains_the_journal_is_not_taken_for_frames_when_its_own_is_torn()
    {
        PartitionLog log = await WriteAsync();
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(0, NullableBytes.Null, disk.Bytes(First)[..disk.Frames()[^1].End]);
        log.AppendAsLeader(builder.BuildArray(), new AppendContext((LeaderEpoch)1));
        CutPower(log);
        int torn = disk.Frames()[^1].Position;
        disk.Change(First, file => file.Write(torn, new byte[JournalFrame.EntriesAt]));

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal((Records, 7), (store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch));
    }

    /// <summary>They refuse a file that begins with an intact frame of another version, and take any other for empty.</summary>
    [Fact]
    public async Task Both_files_always_begin_with_a_frame_that_earlier_versions_refuse()
    {
        TestStore store = await TestStore.Open(disk, "/one", journalBytes: 1 << 20);
        PartitionLog log = store.Create("a");
        for (int turn = 0; turn < 3; turn++)
        {
            log.Write("old", 3);
            Assert.All((string[])[First, Second], path => Assert.Equal(3, StoredFrame.At(disk.Bytes(path), 0)?.Version));
            log.Directory.Checkpoints.WriteRecoveryPoints();
        }
    }

    [Theory]
    [InlineData("last frame of a full file")]
    [InlineData("file with the last frames")]
    public async Task A_loss_at_the_end_of_a_file_is_noticed_in_a_ring_that_has_grown(string lost)
    {
        PartitionLog log = await WriteAsync();
        log.Write("more", 70);
        CutPower(log);
        string last = JournalNames
            .PathsIn("/one")
            .Last(path => disk.FileExists(path) && StoredJournalFile.Read(disk, path, true).Frames.Count > 1);
        if (lost == "last frame of a full file")
            disk.FlipBit(First, disk.Frames()[^1].End - 1);
        else
            Array.ForEach([.. JournalNames.PathsIn("/one").SkipWhile(path => path != last)], disk.DeleteFile);

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.DoesNotContain(last, (string[])[First, Second]);
        Assert.Equal(-1, store.Logs.Runs.PreviousBrokerEpoch);
    }

    // The first record is flushed in place, each of the others has a frame.
    private async Task<PartitionLog> WriteAsync() => (await OpenAndWriteAsync())["a", 0];

    private async Task<TestStore> OpenAndWriteAsync()
    {
        TestStore store = await TestStore.Open(disk, "/one", journalBytes: 1 << 20);
        await store.Logs.Runs.RegisteredAsync(7, new Uuid(1, 1));
        store.Create("a").Write("old", Records);
        return store;
    }

    // With fewer records, so that old entries also lie beyond the end of the log.
    private async Task<PartitionLog> ReplaceRecordsAsync(string replacement)
    {
        TestStore store = await OpenAndWriteAsync();
        PartitionLog log = store["a", 0];
        if (replacement == "truncation")
        {
            log.TruncateTo((Offset)1);
        }
        else
        {
            store.Logs.Delete(log.Partition);
            log = store.Logs.Create(log.Partition, replacement == "another topic" ? new Uuid(2, 2) : log.TopicId, LogConfig.Default);
        }

        log.Write("new", 4);
        return log;
    }

    // Takes from the segment all that a power cut can.
    private void CutPower(PartitionLog log)
    {
        int flushed = log.State.Flush.InPlace.Position;
        disk.PowerCut();
        disk.Change(SegmentOf("a"), file => file.SetLength(flushed));
    }

    private void Damage(string kind, string path)
    {
        IReadOnlyList<StoredFrame> frames = disk.Frames();
        if (kind.EndsWith("deleted", StringComparison.Ordinal))
        {
            Array.ForEach<string>(kind == "deleted" ? [path] : [First, Second], disk.DeleteFile);
            disk.FlushDirectory("/one");
        }
        else if (kind == "flipped bit")
            disk.FlipBit(path, frames[3].End - 1);
        else if (kind == "zeroed start")
            disk.Change(path, static file => file.Write(0, new byte[512]));
        else if (kind == "copy of the other")
            disk.Change(path, file => file.Write(0, disk.Bytes(Second)));
        else
            disk.Change(path, file => file.SetLength(kind == "emptied" ? 0 : frames[^2].End));
    }

    private sealed class Reports : ILogListener
    {
        public List<DamagedFile> Files { get; } = [];

        public void FileDamaged(DamagedFile file) => Files.Add(file);

        public void Appended(PartitionLog log) { }

        public void Flushed(PartitionLog log) { }

        public void Failed(LogDirectory directory, Exception cause) => Assert.Fail(cause.Message);
    }
}
