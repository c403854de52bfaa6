using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Journaling;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Verification;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Tests a journal on a volume of its own, which can be missing, or from another time than its log directory.</summary>
public sealed class JournalVolumeTests
{
    private const string Volume = "/journals";
    private const int Records = 8,
        BrokerEpoch = 7;

    private static readonly string Folder = Path.Join(Volume, new Uuid(9, 0).ToString());

    private SimulatedDisk disk = new(1);
    private ulong runs;

    public JournalVolumeTests()
    {
        disk.Format("/one,/two");
        MountEmpty(Volume);
    }

    [Fact]
    public async Task Frames_go_to_the_other_volume_and_are_replayed_from_there()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        HashSet<string> flushed = [];
        disk.BeforeOperation += operation => flushed.UnionWith(operation.Kind >= DiskOperationKind.Flush ? [operation.Path] : []);
        log.Write("v", 1);
        Assert.Equal([JournalNames.PathOf(Folder, 0)], flushed);
        CutPower(log);

        // 0.3.0 refuses a first file of this version, and so does not start without the records.
        Assert.Equal(3, StoredFrame.At(Assert.Single(disk.RingOf("/one")), 0)?.Version);
        Assert.Equal((Records + 1, BrokerEpoch), await StartAsync());
        Assert.Empty(disk.RingOf("/one").Concat(disk.RingOf(Folder)));
    }

    [Fact]
    public async Task The_directories_of_a_node_share_half_of_the_volume()
    {
        disk.CapacityBytes = 400 << 20;
        await using TestStore store = await TestStore.Open(disk, "/one,/two", journalBytes: 512 << 20, journalDirectory: Volume);
        store.Create("a").Write("v", 3);
        store.Create("b").Write("v", 3);

        Assert.All(store.Logs.Directories, static each => Assert.Equal(100 << 20, each.Journal.Usage.Capacity));
        Assert.Equal(2, disk.ListDirectories(Volume).Count(name => disk.RingOf(Path.Join(Volume, name)).Any()));
    }

    [Theory]
    [InlineData(null, Volume)]
    [InlineData(Volume, null)]
    [InlineData(Volume, "/other")]
    public async Task After_a_clean_stop_the_journal_can_move_or_be_lost(string? before, string? after)
    {
        await (await WriteAsync(before)).Close();
        Assert.Empty(disk.RingOf("/one").Concat(disk.RingOf(Folder)));
        MountEmpty(after ?? Volume);

        TestStore moved = await OpenAsync(after);
        Assert.Equal(BrokerEpoch, moved.Logs.Runs.PreviousBrokerEpoch);
        moved["a", 0].Write("v", 3);
        CutPower(moved["a", 0]);

        Assert.Equal((Records + 3, BrokerEpoch), await StartAsync(after));
    }

    [Fact]
    public async Task A_missing_folder_is_not_created_and_the_stop_stays_clean()
    {
        await (await WriteAsync()).Close();
        disk.DeleteDirectory(Volume);

        JournalVolumeException refusal = await Assert.ThrowsAsync<JournalVolumeException>(() => OpenAsync());

        Assert.Contains($"{Volume}, but there is no such folder", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((false, true), (disk.DirectoryExists(Volume), CleanShutdownFile.Exists(disk, "/one")));
    }

    [Fact]
    public async Task Giving_a_journal_up_does_not_create_a_missing_folder()
    {
        await CrashAndReplaceVolumeAsync("not mounted");
        string code = (await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync())).Code;

        await Assert.ThrowsAsync<JournalVolumeException>(() => OpenAsync(givenUp: code));

        Assert.False(disk.DirectoryExists(Volume));
        Assert.Equal(code, (await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync())).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_journal_that_was_given_up_proves_nothing_when_its_volume_returns(bool isKilled)
    {
        SimulatedDisk crashed = await CrashAndReplaceVolumeAsync("empty");
        string code = (await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync())).Code;
        TestStore without = await OpenAsync(givenUp: code);
        await without.Logs.Runs.RegisteredAsync(BrokerEpoch, new Uuid(2, 2));
        await without.Close();
        if (isKilled)
            await (await OpenAsync()).Close(clean: false);
        SimulatedDisk control = Snapshot();

        PutBack(crashed, Volume);
        (long End, long Epoch) withOldVolume = await StartAsync();

        Assert.Empty(disk.RingOf(Folder));
        disk = control;
        Assert.Equal(await StartAsync(), withOldVolume);
        Assert.Equal(Records, withOldVolume.End);
    }

    [Fact]
    public async Task A_start_with_an_older_copy_of_the_log_directory_keeps_the_journal_of_the_latest()
    {
        await (await WriteAsync()).Close();
        SimulatedDisk older = Snapshot();
        PartitionLog log = (await OpenAsync())["a", 0];
        log.Write("v", 3);
        CutPower(log);
        SimulatedDisk latest = Snapshot();
        PutBack(older, "/one");
        await using (TestStore mistaken = await OpenAsync())
            mistaken["a", 0].Write("w", 5);

        PutBack(latest, "/one");
        JournalMissingException refusal = await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync());

        string stray = Path.Join(Volume, Assert.Single(disk.ListDirectories(Volume), static name => name.Contains('.')));
        Assert.Contains($"has moved it to {stray}. Replace {Folder} with that folder", refusal.Message, StringComparison.Ordinal);
        disk.DeleteDirectory(Folder);
        disk.Rename(stray, Folder);
        Assert.Equal((Records + 3, BrokerEpoch), await StartAsync());
    }

    [Fact]
    public async Task A_journal_that_a_crash_has_left_in_the_log_directory_is_replayed_before_the_move()
    {
        CutPower((await WriteAsync(journal: null))["a", 0]);
        Assert.Equal((Records, BrokerEpoch), await StartAsync());
    }

    [Fact]
    public async Task The_volume_may_be_mounted_elsewhere_after_a_crash()
    {
        CutPower((await WriteAsync())["a", 0]);
        disk.Rename(Volume, "/rescue");
        Assert.Equal((Records, BrokerEpoch), await StartAsync("/rescue"));
    }

    [Theory]
    [InlineData("not mounted", "has no journal")]
    [InlineData("empty", "has no journal")]
    [InlineData("of another node", "has no journal")]
    [InlineData("of an earlier run", "has the journal of another run")]
    [InlineData("not configured", "moldau.journal.dir is not set")]
    public async Task After_a_crash_a_node_without_its_journal_does_not_start_until_that_is_back(string volume, string finding)
    {
        SimulatedDisk crashed = await CrashAndReplaceVolumeAsync(volume);
        string? configured = volume == "not configured" ? null : Volume;
        string[] files = [.. disk.Damage.ListFiles()];

        JournalMissingException refusal = await Assert.ThrowsAsync<JournalMissingException>(() =>
            OpenAsync(configured, givenUp: "1a2b3c4d")
        );

        Assert.Contains(finding, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(Folder, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(files, disk.Damage.ListFiles());
        PutBack(crashed, Volume);
        Assert.Equal((Records + 3, BrokerEpoch), await StartAsync());
    }

    [Theory]
    [InlineData("empty", Volume)]
    [InlineData("of an earlier run", Volume)]
    [InlineData("empty", null)]
    public async Task A_journal_that_is_given_up_is_a_loss_and_its_code_covers_no_later_one(string volume, string? configured)
    {
        await CrashAndReplaceVolumeAsync(volume);
        string code = (await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync(configured))).Code;

        await using (TestStore store = await OpenAsync(configured, code))
            Assert.Equal((true, -1), (store["a", 0].Directory.HasLostJournal, store.Logs.Runs.PreviousBrokerEpoch));

        PartitionLog log = (await OpenAsync())["a", 0];
        log.Write("v", 3);
        CutPower(log);
        disk.DeleteDirectory(Volume);
        await Assert.ThrowsAsync<JournalMissingException>(() => OpenAsync(givenUp: code));
    }

    [Theory]
    [InlineData(Volume, "time", "the journal is an older copy")]
    [InlineData(Volume, "release", "the journal is an older copy")]
    [InlineData("/one", "release", "the log directory is an older copy")]
    public async Task An_older_copy_of_one_volume_from_the_same_run_is_a_loss(string older, string after, string problem)
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        SimulatedDisk snapshot = Snapshot();
        log.Write("v", 3);
        (after == "time" ? (Action)log.Directory.Journal.Check : log.Directory.Journal.ReleaseForCheckpoint)();
        disk.PowerCut();
        PutBack(snapshot, older);

        VerifyReport report = await VerifyAsync();
        (long end, long epoch) = await StartAsync();

        Assert.Contains(report.Findings, finding =>
            finding.IsDamage && finding.Damage.Problem.StartsWith(problem, StringComparison.Ordinal)
        );
        Assert.Equal(-1, epoch);
        // The runbook takes the snapshot of the journal first.
        Assert.InRange(end, older == Volume ? Records : 1, Records + 3);
    }

    [Fact]
    public async Task A_journal_that_is_behind_unnoticed_does_not_take_the_epochs_back()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        log.AppendAsLeader(TestBatch.Sized(200), new AppendContext((LeaderEpoch)2));
        SimulatedDisk snapshot = Snapshot();
        log.AppendAsLeader(TestBatch.Sized(300_000), new AppendContext((LeaderEpoch)3));
        disk.PowerCut();
        PutBack(snapshot, Volume);

        JournalContent journal = JournalContent.Read(disk, JournalSite.Find(disk, "/one", Folder))!;
        new JournalRestore(disk, "/one", journal, wasClean: false, []).Run(static _ => ["/one/a-0"], Array.ForEach);

        Assert.Empty(journal.Damage);
        Assert.Equal(log.Epochs, LeaderEpochCheckpointFile.Read(disk, "/one/a-0"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_an_intact_pointer_the_journal_is_replayed_and_doubted(bool isDeleted)
    {
        CutPower((await WriteAsync())["a", 0]);
        if (isDeleted)
            disk.DeleteFile(First);
        else
            disk.FlipBit(First, 50);

        Assert.Equal((Records, -1), await StartAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_power_cut_at_any_point_of_the_replay_loses_nothing_and_needs_no_operator(bool isKilled)
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        (isKilled ? (Action)disk.Kill : () => CutPower(log))();
        List<SimulatedDisk> images = [];
        SimulatedDisk first = disk;
        first.BeforeOperation += operation =>
            images.AddRange(operation.Kind == DiskOperationKind.Read ? [] : [first.Clone((ulong)images.Count)]);
        await StartAsync();

        foreach (SimulatedDisk image in images)
        {
            disk = image;
            disk.PowerCut();
            Assert.Equal((Records, BrokerEpoch), await StartAsync());
            Assert.Empty(disk.RingOf("/one").Concat(disk.RingOf(Folder)));
        }
    }

    [Fact]
    public async Task Verification_finds_the_journal_without_a_configuration_and_says_if_it_is_missing()
    {
        CutPower((await WriteAsync())["a", 0]);
        Assert.Contains((await VerifyAsync()).Findings, static each =>
            each.Damage.Problem.Contains("bytes that the segments lack", StringComparison.Ordinal)
        );
        Assert.NotEmpty(disk.RingOf(Folder));

        disk.DeleteDirectory(Volume);

        Finding missing = Assert.Single((await VerifyAsync()).Findings, static each => each.Damage.Path == First);
        Assert.Equal((true, $"the journal that was in {Folder} is missing"), (missing.IsDamage, missing.Damage.Problem));
        Assert.Contains("the node does not start", missing.Recovery, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_copy_of_the_log_directory_does_not_take_the_journal_of_its_running_original()
    {
        await using TestStore original = await WriteAsync();
        Copy(Snapshot(), "/one", "/copy");

        DiskException taken = await Assert.ThrowsAsync<DiskException>(() => TestStore.Open(disk, "/copy", journalDirectory: Volume));

        Assert.Equal(DiskFailure.Taken, taken.Failure);
        await Assert.ThrowsAsync<JournalMissingException>(() => TestStore.Open(disk, "/copy"));
        Assert.NotEmpty(disk.RingOf(Folder));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_volume_of_the_journal_does_not_make_the_log_directory_full(bool hasRing)
    {
        await using TestStore store = await OpenAsync();
        PartitionLog log = store.Create("a");
        log.Write("v", hasRing ? 3 : 0);
        disk.Faults.Rule = static each => each.Kind == DiskOperationKind.Write && IsOnVolume(each.Path) ? DiskFailure.Full : null;

        log.Write("v", 3);

        Assert.Equal(log.State.End, log.State.Flush.InPlace);
        Assert.Equal((true, false), (log.Directory.CanStoreRecords, log.Directory.Space.WasRefused));
    }

    [Fact]
    public async Task A_failing_volume_of_the_journal_acknowledges_nothing_and_takes_the_directory_offline()
    {
        await using TestStore store = await WriteAsync();
        disk.Faults.FailFlush(pathContains: Volume);
        store["a", 0].Write("v", 1);
        Assert.Equal((Records, true), (store["a", 0].FlushedOffset.Value, store["a", 0].Directory.IsOffline));
    }

    [Fact]
    public async Task The_progress_of_one_volume_does_not_hide_a_stall_of_the_other()
    {
        await using TestStore store = await WriteAsync();
        LogDirectory directory = store["a", 0].Directory;
        TimeSpan stall = TimeSpan.FromSeconds(3),
            ofJournal = TimeSpan.Zero;
        using (directory.Io.BeginAwaited())
        {
            store.Time.Advance(stall);
            store["a", 0].Write("v", 1);
            Assert.Equal(stall, directory.StalledFor);
        }

        disk.BeforeOperation += operation =>
        {
            if (operation.Kind != DiskOperationKind.Flush || !IsOnVolume(operation.Path))
                return;
            store.Time.Advance(stall);
            directory.Io.Progressed();
            ofJournal = directory.StalledFor;
        };
        store["a", 0].Write("v", 1);
        Assert.Equal((stall, TimeSpan.Zero), (ofJournal, directory.StalledFor));
    }

    [Fact]
    public async Task The_release_also_yields_to_producers_whose_frames_go_to_the_other_volume()
    {
        await using TestStore store = await WriteAsync();
        IoScheduler io = store["a", 0].Directory.Io;
        store.Time.Advance(TimeSpan.FromSeconds(6));
        IoShare idle = io.ShareOf(IoClass.Release);

        store["a", 0].Write("v", 1);

        Assert.InRange(io.ShareOf(IoClass.Release).Bytes, 1, idle.Bytes / 8);
    }

    private static bool IsOnVolume(string path) => path.StartsWith(Volume, StringComparison.Ordinal);

    private Task<TestStore> OpenAsync(string? journal = Volume, string? givenUp = null) =>
        TestStore.Open(disk, "/one", journalBytes: 1 << 20, seed: ++runs, journalDirectory: journal, givenUpJournal: givenUp);

    // The first record is flushed in place, the others are in the journal.
    private async Task<TestStore> WriteAsync(string? journal = Volume)
    {
        TestStore store = await OpenAsync(journal);
        await store.Logs.Runs.RegisteredAsync(BrokerEpoch, new Uuid(1, 1));
        PartitionLog log = store.Create("a");
        log.Write("v", Records);
        Assert.Equal((1, Records), (log.State.Flush.InPlace.Offset, log.FlushedOffset.Value));
        return store;
    }

    // Returns the end of the log, and the epoch with which the broker would claim to have lost nothing.
    private async Task<(long End, long Epoch)> StartAsync(string? journal = Volume)
    {
        await using TestStore store = await OpenAsync(journal);
        return (store["a", 0].LogEndOffset, store.Logs.Runs.PreviousBrokerEpoch);
    }

    private Task<VerifyReport> VerifyAsync() => LogDirectoryVerifier.RunAsync(disk, ["/one"], new InlineScheduler(new FakeTimeProvider()));

    // Returns the disk as the crash has left it. Only its journal has the last three records.
    private async Task<SimulatedDisk> CrashAndReplaceVolumeAsync(string volume)
    {
        TestStore first = await WriteAsync();
        SimulatedDisk earlier = Snapshot();
        await first.Close();
        PartitionLog log = (await OpenAsync())["a", 0];
        log.Write("v", 3);
        CutPower(log);
        SimulatedDisk crashed = Snapshot();
        if (volume == "not mounted")
            disk.DeleteDirectory(Volume);
        else if (volume == "empty")
            MountEmpty(Volume);
        else if (volume == "of another node")
            disk.Rename(Folder, Path.Join(Volume, new Uuid(8, 8).ToString()));
        else if (volume == "of an earlier run")
            PutBack(earlier, Volume);
        return crashed;
    }

    // Takes from the segment all that a power cut can.
    private void CutPower(PartitionLog log)
    {
        int flushed = log.State.Flush.InPlace.Position;
        disk.PowerCut();
        disk.Change(SegmentOf("a"), file => file.SetLength(flushed));
    }

    private SimulatedDisk Snapshot()
    {
        SimulatedDisk snapshot = disk.Clone(1);
        snapshot.PowerCut();
        return snapshot;
    }

    private void MountEmpty(string folder)
    {
        disk.DeleteDirectory(folder);
        disk.CreateDirectory(folder);
        disk.FlushDirectory("/");
    }

    private void PutBack(SimulatedDisk snapshot, string folder)
    {
        disk.DeleteDirectory(folder);
        Copy(snapshot, folder, folder);
    }

    private void Copy(SimulatedDisk snapshot, string folder, string target)
    {
        disk.CreateDirectory(target);
        foreach (string name in snapshot.ListFiles(folder))
            disk.Change($"{target}/{name}", file => file.Write(0, snapshot.Bytes($"{folder}/{name}")));
        foreach (string name in snapshot.ListDirectories(folder))
            Copy(snapshot, $"{folder}/{name}", $"{target}/{name}");
        disk.FlushDirectory(target);
        disk.FlushDirectory("/");
    }
}
