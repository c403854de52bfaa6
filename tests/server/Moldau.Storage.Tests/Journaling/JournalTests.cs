using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Journaling;
using Moldau.Storage.Verification;

namespace Moldau.Storage.Tests.Journaling;

public sealed class JournalTests
{
    private const string Segment = "/one/a-0/00000000000000000000.log";
    private const int Records = 5;

    private static readonly AppendContext Client = new((LeaderEpoch)1);

    private SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(10)]
    [InlineData(300)]
    public void A_round_is_one_flush_however_many_logs_it_has(int count) =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog[] logs = [.. Enumerable.Range(0, count).Select(i => store.Create($"t{i}"))];
            List<string> flushed = [];
            for (int round = 0; round < 4; round++)
            {
                // The first ones make the names of the logs durable, and create the journal.
                if (round == 3)
                    store.Disk.BeforeOperation += operation =>
                        flushed.AddRange(operation.Kind >= DiskOperationKind.Flush ? [operation.Path] : []);
                Array.ForEach(logs, log => log.AppendAsLeader(TestBatch.Sized(200, store.NowMs), Client));
                while (Array.Exists(logs, static log => log.FlushedOffset < log.LogEndOffset))
                    await store.Pass(TimeSpan.FromMilliseconds(1));
            }

            // The first log may be flushed before the others are appended to.
            Assert.InRange(flushed.Count, 1, 2);
            Assert.Contains("/data/moldau.journal-0", flushed);
        });

    [Fact]
    public async Task A_new_ring_is_small_and_frames_overwrite_whole_blocks_that_were_written_before()
    {
        await using TestStore store = await WriteAsync(journalBytes: 512 << 20);
        Assert.Equal(1 << 20, disk.RingOf("/one").Sum(static file => file.Length));
        List<bool> extends = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind != DiskOperationKind.Write || !IsOfJournal(operation.Path))
                return;
            Assert.Equal(0, (operation.Position | (long)operation.Length) % Limits.BlockBytes);
            if (operation.Length < 110_000)
                extends.Add(operation.Position + operation.Length > disk.FileLength(operation.Path));
        };

        for (int i = 0; i < 50; i++)
            store["a", 0].AppendAsLeader(TestBatch.Sized(100_000), Client);

        Assert.Equal([false], extends.Distinct());
        Assert.Equal(1, store["a", 0].State.Flush.InPlace.Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("category", "full")]
    public async Task A_ring_grows_by_its_stored_frames_and_is_replayed_in_parts(bool isCompressible)
    {
        PartitionLog log = (await WriteAsync(journalBytes: 512 << 20))["a", 0];
        for (int i = 0; i < 250; i++)
            log.AppendAsLeader(isCompressible ? TestBatch.Sized(200_000) : JournalDisk.Noise(200_000), Client);
        Assert.Equal(isCompressible, log.Directory.Journal.Usage.TotalBytes < log.SizeInBytes / 5);
        CutPower(log);

        Assert.Equal(2, disk.Journal().ReadEntries().Count());
        Assert.Equal(Records + 250, await EndAfterStartAsync());
    }

    [Theory]
    [InlineData(1, 1_000_000)]
    [InlineData(3, 1_000_000)]
    public void Large_appends_are_not_written_twice(int count, int bytes) =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog[] logs = [.. Enumerable.Range(0, count).Select(i => store.Create($"t{i}"))];
            for (int round = 0; round < 5; round++)
            {
                Array.ForEach(logs, log => log.AppendAsLeader(TestBatch.Sized(bytes, store.NowMs), Client));
                await store.Pass(TimeSpan.FromMilliseconds(100));
            }

            Assert.All(logs, static log => Assert.Equal(5, log.FlushedOffset.Value));
            Assert.DoesNotContain(store.Files.ListFiles("/data"), IsOfJournal);
        });

    [Fact]
    public async Task A_clean_stop_leaves_nothing_of_the_journal()
    {
        TestStore store = await WriteAsync();
        Assert.Contains(disk.ListFiles("/one"), IsOfJournal);
        await store.Close();
        disk.PowerCut();
        Assert.DoesNotContain(disk.ListFiles("/one"), IsOfJournal);
        Assert.Equal(Records, await EndAfterStartAsync());
    }

    [Fact]
    public async Task The_files_of_the_journal_stay_within_their_size()
    {
        await using TestStore store = await WriteAsync(journalBytes: 4 << 20);
        for (int i = 0; i < 200; i++)
            store["a", 0].AppendAsLeader(TestBatch.Sized(100_000), Client);
        Assert.InRange(disk.RingOf("/one").Sum(static file => file.Length), 2 << 20, 4 << 20);
    }

    [Fact]
    public async Task The_recovery_point_has_only_what_is_flushed_in_place_and_follows_with_the_next_checkpoint()
    {
        await using TestStore store = await WriteAsync();
        PartitionLog log = store["a", 0];
        foreach (long expected in (long[])[1, Records])
        {
            log.Directory.Checkpoints.WriteRecoveryPoints();
            Assert.Equal(expected, OffsetCheckpointFile.Read(disk, "/one", OffsetCheckpointFile.RecoveryPoint)[log.Partition]);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_journal_tells_the_end_of_a_log_whose_folder_is_lost(int checkpointed)
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        OffsetCheckpointFile.Write(disk, "/one", OffsetCheckpointFile.HighWatermark, [new(log.Partition, checkpointed)]);
        CutPower(log);
        disk.DeleteDirectory("/one/a-0");

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal(Records, store.Logs.Vanished.Find(log.Partition, log.TopicId, LogConfig.Default, null)?.End);
        Assert.True(store.Logs.Vanished.FollowsCrash(log.Partition));
    }

    [Fact]
    public async Task A_lost_folder_of_which_only_the_journal_knows_is_noticed_wherever_a_start_is_interrupted()
    {
        bool isInterrupted = true;
        for (int operations = 0; isInterrupted; operations++)
        {
            disk = new SimulatedDisk((ulong)operations);
            PartitionLog log = (await WriteAsync())["a", 0];
            CutPower(log);
            disk.DeleteDirectory("/one/a-0");
            disk.FlushDirectory("/one");
            isInterrupted = await InterruptStartAsync(operations);

            await using TestStore store = await TestStore.Open(disk, "/one");

            Assert.Equal((Records, true), store.Logs.Vanished.Find(log.Partition, log.TopicId, LogConfig.Default, null));
        }
    }

    [Fact]
    public async Task A_lost_folder_that_is_put_back_after_an_interrupted_start_keeps_its_offsets()
    {
        await CrashAsync();
        disk.Rename("/one/a-0", "/one/aside");
        SimulatedDisk? interrupted = null;
        disk.BeforeOperation += _ => interrupted ??= disk.FileExists(JournalDisk.First) ? null : disk.Clone(1);
        await using TestStore first = await TestStore.Open(disk, "/one");
        interrupted!.Kill();
        interrupted.Rename("/one/aside", "/one/a-0");

        await using TestStore store = await TestStore.Open(interrupted, "/one");

        Assert.Equal((Records, 0), (store["a", 0].LogEndOffset.Value, store.Logs.Vanished.Partitions.Count()));
    }

    [Theory]
    [InlineData("/one")]
    [InlineData("/two")]
    public async Task What_is_left_of_an_earlier_topic_does_not_hide_a_lost_folder(string directory)
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        CutPower(log);
        disk.DeleteDirectory("/one/a-0");
        disk.CreateDirectory("/one/a-0.1-stray");
        disk.CreateDirectory("/two");
        var earlier = new Uuid(7, 7);
        OffsetCheckpointFile.Write(disk, directory, OffsetCheckpointFile.HighWatermark, [new(log.Partition, 9, earlier)]);

        // A run that has ended before it got the metadata.
        await (await TestStore.Open(disk, "/one,/two")).DisposeAsync();

        await using TestStore store = await TestStore.Open(disk, "/one,/two");

        VanishedLogs vanished = store.Logs.Vanished;
        Assert.Equal((Records, true), vanished.Find(log.Partition, log.TopicId, LogConfig.Default, null));
        // The metadata may as well have the other one.
        vanished.Retain(log.Partition, earlier);
        Assert.Equal((9, true), vanished.Find(log.Partition, earlier, LogConfig.Default, null));
        vanished.Retain(log.Partition, new Uuid(8, 8));
        Assert.Empty(vanished.Partitions);
    }

    [Fact]
    public async Task The_end_in_the_journal_does_not_become_the_high_watermark_of_a_folder_that_returns()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        OffsetCheckpointFile.Write(disk, "/one", OffsetCheckpointFile.HighWatermark, [new(log.Partition, 1, log.TopicId)]);
        disk.Kill();
        disk.Rename("/one/a-0", "/one/aside");
        for (int start = 0; start < 2; start++)
            await (await TestStore.Open(disk, "/one")).Close(clean: start == 1);
        disk.Rename("/one/aside", "/one/a-0");

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal((Records, 1), (store["a", 0].LogEndOffset.Value, store["a", 0].HighWatermark.Value));
    }

    [Fact]
    public async Task Verification_reports_a_lost_folder_of_which_only_the_journal_knows()
    {
        await CrashAsync();
        disk.DeleteDirectory("/one/a-0");

        VerifyReport report = await LogDirectoryVerifier.RunAsync(disk, ["/one"], new InlineScheduler(new FakeTimeProvider()));

        Assert.Contains(report.Findings, static finding => finding is { IsDamage: true, Damage.Path: "/one/a-0" });
    }

    [Fact]
    public async Task A_deleted_log_does_not_count_as_lost()
    {
        TestStore first = await WriteAsync();
        first.Logs.Delete(new TopicPartition("a", 0));
        disk.FlushDirectory("/one");
        disk.PowerCut();

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal((0, 7), (store.Logs.Vanished.Partitions.Count(), store.Logs.Runs.PreviousBrokerEpoch));
    }

    [Fact]
    public async Task A_folder_from_before_a_truncation_keeps_the_later_offsets_wherever_a_start_is_interrupted()
    {
        bool isInterrupted = true;
        for (int operations = 0; isInterrupted; operations++)
        {
            disk = new SimulatedDisk((ulong)operations);
            await PutBackFolderFromBeforeTruncationAsync();
            isInterrupted = await InterruptStartAsync(operations);

            await using TestStore store = await TestStore.Open(disk, "/one");

            Assert.Equal((Records + 3, -1), (store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch));
            Assert.Equal(Records + 3, Assert.Single(store["a", 0].Damage).To);
        }
    }

    [Fact]
    public async Task An_older_folder_keeps_the_later_offsets_also_right_after_an_adoption()
    {
        disk.CreateDirectory("/one");
        AtomicFile.Write(disk, "/one", OffsetCheckpointFile.RecoveryPoint, "0\n0\n");
        AtomicFile.Write(disk, "/one", OffsetCheckpointFile.HighWatermark, "0\n0\n");
        await PutBackFolderFromBeforeTruncationAsync();

        Assert.Equal(Records + 3, await EndAfterStartAsync());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, Records)]
    public async Task A_log_that_another_program_has_opened_gets_no_replay_and_the_node_admits_a_possible_loss(bool hasRun, int end)
    {
        await CrashAsync();
        // A program that has written its checkpoints may have truncated the log.
        if (hasRun)
            AtomicFile.Write(disk, "/one", OffsetCheckpointFile.RecoveryPoint, "0\n1\na 0 1\n");
        // As Apache Kafka and earlier versions do when they open a log.
        disk.DeleteFile(
            Path.Join("/one/a-0", disk.ListFiles("/one/a-0").Single(static name => name.EndsWith(".cleaned", StringComparison.Ordinal)))
        );
        await using TestStore store = await TestStore.Open(disk, "/one");
        Assert.Equal((end, -1), (store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch));
    }

    [Fact]
    public async Task After_a_replay_the_node_has_lost_nothing_but_earlier_versions_cannot_claim_that()
    {
        await CrashAsync();
        Assert.DoesNotContain("brokerEpoch", AtomicFile.Read(disk, "/one", BrokerEpochFile.Name, 1000), StringComparison.Ordinal);
        await using TestStore store = await TestStore.Open(disk, "/one");
        Assert.Equal((Records, 7), (store["a", 0].LogEndOffset.Value, store.Logs.Runs.PreviousBrokerEpoch));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_log_whose_file_has_a_wrong_topic_id_gets_its_records(bool hasManifest)
    {
        await CrashAsync();
        foreach (
            string name in disk.ListFiles("/one/a-0").Where(name => !hasManifest && name.Contains("manifest", StringComparison.Ordinal))
        )
            disk.DeleteFile($"/one/a-0/{name}");
        AtomicFile.Write(disk, "/one/a-0", PartitionMetadataFile.Name, PartitionMetadataFile.Format(new Uuid(7, 7)));

        Assert.Equal(Records, await EndAfterStartAsync("/one"));
    }

    [Fact]
    public async Task A_folder_that_was_moved_after_the_crash_gets_its_records()
    {
        await CrashAsync();
        Copy("/one/a-0", "/two/a-0");
        disk.DeleteDirectory("/one/a-0");
        Assert.Equal(Records, await EndAfterStartAsync("/one,/two"));
    }

    [Fact]
    public async Task Verification_counts_the_journal_and_changes_nothing()
    {
        await CrashAsync();
        long length = disk.FileLength(Segment);
        VerifyReport report = await LogDirectoryVerifier.RunAsync(disk, ["/one"], new InlineScheduler(new FakeTimeProvider()));
        Assert.Contains(report.Findings, static finding =>
            finding.Damage.Problem.Contains("bytes that the segments lack", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(report.Findings, static finding =>
            finding.IsDamage && !finding.Damage.Path.EndsWith("meta.properties", StringComparison.Ordinal)
        );
        Assert.Equal(length, disk.FileLength(Segment));
    }

    [Fact]
    public async Task A_late_truncation_of_a_deleted_log_leaves_the_entries_of_its_successor()
    {
        TestStore store = await WriteAsync();
        PartitionLog old = store["a", 0];
        store.Logs.Delete(old.Partition);
        PartitionLog log = store.Create("a");
        for (int i = 0; i < 3; i++)
            log.AppendAsLeader(TestBatch.Sized(200), Client);
        Assert.Throws<LogUnavailableException>(() => old.TruncateTo(Offset.Zero));
        CutPower(log);
        Assert.Equal(3, await EndAfterStartAsync());
    }

    [Fact]
    public async Task A_log_that_is_put_aside_is_flushed_in_place()
    {
        await using TestStore store = await WriteAsync();
        PartitionLog log = store["a", 0];
        store.Logs.PutAside(log.Partition);
        Assert.Equal(Records, log.State.Flush.InPlace.Offset);
    }

    [Fact]
    public async Task Without_space_for_the_journal_a_log_is_flushed_in_place()
    {
        await using TestStore store = await WriteAsync();
        disk.Faults.Rule = static operation =>
            operation.Kind == DiskOperationKind.Write && IsOfJournal(operation.Path) ? DiskFailure.Full : null;
        store["a", 0].AppendAsLeader(TestBatch.Sized(200), Client);
        Assert.Equal(Records + 1, store["a", 0].State.Flush.InPlace.Offset);
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task A_failed_flush_of_the_journal_acknowledges_nothing_and_takes_the_directory_offline()
    {
        await using TestStore store = await WriteAsync();
        disk.Faults.FailFlush(pathContains: "moldau.journal");
        store["a", 0].AppendAsLeader(TestBatch.Sized(200), Client);
        Assert.Equal((Records, true), (store["a", 0].FlushedOffset.Value, store["a", 0].Directory.IsOffline));
    }

    private static bool IsOfJournal(string name) => name.Contains("moldau.journal", StringComparison.Ordinal);

    // The first record is flushed in place, the others are in the journal.
    private async Task<TestStore> WriteAsync(int journalBytes = 1 << 20)
    {
        TestStore store = await TestStore.Open(disk, "/one", journalBytes: journalBytes);
        await store.Logs.Runs.RegisteredAsync(7, new Uuid(1, 1));
        PartitionLog log = store.Create("a");
        for (int i = 0; i < Records; i++)
            log.AppendAsLeader(TestBatch.Sized(200), Client);
        Assert.Equal((1, Records), (log.State.Flush.InPlace.Offset, log.FlushedOffset.Value));
        return store;
    }

    private async Task PutBackFolderFromBeforeTruncationAsync()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        Copy("/one/a-0", "/copy");
        log.TruncateTo((Offset)(Records - 1));
        for (int i = 0; i < 4; i++)
            log.AppendAsLeader(TestBatch.Sized(200), Client);
        disk.PowerCut();
        disk.DeleteDirectory("/one/a-0");
        Copy("/copy", "/one/a-0");
    }

    private async Task CrashAsync() => CutPower((await WriteAsync())["a", 0]);

    // Takes from the segment all that a power cut can.
    private void CutPower(PartitionLog log)
    {
        int flushed = log.State.Flush.InPlace.Position;
        disk.PowerCut();
        using IFile file = disk.Open(Segment, FileOpen.ReadWrite);
        file.SetLength(flushed);
    }

    private void Copy(string folder, string target)
    {
        disk.CreateDirectory(target);
        foreach (string name in disk.ListFiles(folder))
        {
            using IFile from = disk.Open($"{folder}/{name}", FileOpen.Read),
                to = disk.Open($"{target}/{name}", FileOpen.CreateEmpty);
            to.Write(0, AtomicFile.ReadAll(from, name, int.MaxValue));
            to.Flush();
        }

        disk.FlushDirectory(target);
        disk.FlushDirectory(Path.GetDirectoryName(target)!);
    }

    // Cuts the power after a number of operations of a start, or after its end. Returns whether the start had more.
    private async Task<bool> InterruptStartAsync(int operations)
    {
        long cut = disk.OperationCount + operations + 1;
        disk.CutAt(cut);
        try
        {
            await TestStore.Open(disk, "/one");
        }
        catch (PowerCutException)
        {
            // The cut that is the subject.
        }

        bool hadMore = disk.OperationCount >= cut;
        disk.CutAt(long.MaxValue);
        disk.PowerCut();
        return hadMore;
    }

    private async Task<long> EndAfterStartAsync(string directories = "/one")
    {
        await using TestStore store = await TestStore.Open(disk, directories);
        return store["a", 0].LogEndOffset;
    }
}
