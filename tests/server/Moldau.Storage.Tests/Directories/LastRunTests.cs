using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Tests.Directories;

/// <summary>After a crash, a node tells the controller its last broker epoch only if it has lost nothing that was acknowledged.</summary>
public sealed class LastRunTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private readonly SimulatedDisk disk = new(1);

    private static Uuid IdOf(int directory) => new(0x4444, directory);

    private void Format(string path, int id)
    {
        disk.CreateDirectory(path);
        new MetaProperties("cluster", (BrokerId)1, IdOf(id)).Write(disk, path);
    }

    private async Task RunAsync(long epoch, string directories = "/a,/b", FlushPolicy policy = FlushPolicy.Fsync, bool isAnswered = true)
    {
        TestStore store = await TestStore.Open(disk, directories, policy: policy);
        foreach (LogDirectory directory in store.Logs.Directories)
        {
            var name = new TopicPartition("t" + directory.Path[1..], 0);
            PartitionLog log = store.Logs.Find(name) ?? store.Logs.Create(name, new Uuid(1, 1), LogConfig.Default, directory.Id);
            log.AppendAsLeader(TestBatch.Of(5, "acknowledged"), Client);
            log.SetHighWatermark(log.FlushedOffset);
        }

        await store.Logs.Runs.BeginAsync(new Uuid(0x5555, epoch));
        if (isAnswered)
            await store.Logs.Runs.RegisteredAsync(epoch, new Uuid(0x5555, epoch));
        OffsetCheckpointsProbe.WriteAll(store);
        disk.PowerCut();
    }

    private async Task<long> RestartAsync(string directories = "/a,/b")
    {
        await using TestStore store = await TestStore.Open(disk, directories);
        return store.Logs.Runs.PreviousBrokerEpoch;
    }

    private async Task<string[]> OutdatedAsync(long epoch, long run)
    {
        await using TestStore store = await TestStore.Open(disk, "/a,/b");
        return
        [
            .. store.Logs.Runs.FindOutdated(epoch, new Uuid(0x5555, run), [IdOf(1), IdOf(2)]).Select(static directory => directory.Path),
        ];
    }

    private async Task CrashAsync(params long[] epochs)
    {
        Format("/a", 1);
        Format("/b", 2);
        foreach (long epoch in epochs)
            await RunAsync(epoch);
    }

    [Fact]
    public async Task A_power_cut_leaves_the_epoch_of_the_last_registration()
    {
        await CrashAsync(5, 9);
        Assert.Equal(9, await RestartAsync());
        disk.PowerCut();
        Assert.Equal(9, await RestartAsync());
    }

    /// <summary>The controller may have accepted these registrations. The metadata have their epochs.</summary>
    [Fact]
    public async Task Runs_that_ended_before_their_registration_was_answered_are_known()
    {
        await CrashAsync(5);
        await RunAsync(6, isAnswered: false);
        await RunAsync(7, isAnswered: false);
        await using TestStore store = await TestStore.Open(disk, "/a,/b");
        Assert.Equal(5, store.Logs.Runs.PreviousBrokerEpoch);
        Assert.Equal([new Uuid(0x5555, 5), new Uuid(0x5555, 6), new Uuid(0x5555, 7)], store.Logs.Runs.Unanswered);
    }

    [Fact]
    public async Task The_answer_may_be_stored_in_one_directory_only()
    {
        await CrashAsync(5);
        await RunAsync(9, isAnswered: false);
        string before = AtomicFile.Read(disk, "/b", BrokerEpochFile.Name, 1000)!;
        await RunAsync(9);
        AtomicFile.Write(disk, "/b", BrokerEpochFile.Name, before);
        Assert.Equal(9, await RestartAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Committed_records_are_not_missed_after_a_kill_at_any_step_of_their_truncation(long start)
    {
        await CrashAsync(5, 6, 7);
        await using TestStore store = await TestStore.Open(disk, "/a,/b");
        Assert.Equal(ErrorCode.None, store["ta", 0].DeleteRecords((Offset)start));
        List<SimulatedDisk> images = [];
        disk.BeforeOperation += _ => images.Add(disk.Clone(1));
        store["ta", 0].TruncateTo((Offset)1);
        foreach (SimulatedDisk image in images.ToArray())
        {
            image.Kill();
            await using TestStore again = await TestStore.Open(image, "/a,/b");
            Assert.Empty(again["ta", 0].Damage);
            Assert.Equal(7, again.Logs.Runs.PreviousBrokerEpoch);
        }
    }

    /// <summary>A follower fetches ahead of its flushes below the high watermark, and does not acknowledge these records.</summary>
    [Fact]
    public async Task Committed_records_that_a_follower_has_not_flushed_are_not_missed()
    {
        await CrashAsync(5);
        TestStore store = await TestStore.Open(disk, "/a,/b");
        PartitionLog log = store["ta", 0];
        log.PrepareFirstAppend();
        disk.Faults.Rule = static operation =>
            operation.Kind == DiskOperationKind.Flush && operation.Path.EndsWith(".log", StringComparison.Ordinal)
                ? DiskFailure.Exhausted
                : null;
        log.AppendAsLeader(TestBatch.Of(5, "in the cache only"), Client);
        log.SetHighWatermark(log.LogEndOffset);
        Assert.True(log.FlushedOffset < log.HighWatermark);
        OffsetCheckpointsProbe.WriteAll(store);
        disk.PowerCut();
        disk.Faults.Clear();
        Assert.Equal(5, await RestartAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tails_are_in_doubt_after_a_clean_stop_if_the_recovery_points_are_lost(bool areLost)
    {
        await CrashAsync(5);
        await (await TestStore.Open(disk, "/a,/b")).Logs.CloseAsync(clean: true, brokerEpoch: 5);
        if (areLost)
            disk.Damage.Lose($"/b/{OffsetCheckpointFile.RecoveryPoint}");

        await using TestStore store = await TestStore.Open(disk, "/a,/b");
        Assert.Equal(!areLost, store.Logs.Runs.WasClosedComplete);
    }

    [Fact]
    public async Task A_directory_that_was_added_changes_nothing()
    {
        await CrashAsync(5);
        Format("/c", 3);
        Assert.Equal(5, await RestartAsync("/a,/b,/c"));
    }

    [Fact]
    public async Task A_log_that_was_moved_to_another_directory_is_not_lost()
    {
        await CrashAsync(5);
        disk.CreateDirectory("/b/ta-0");
        foreach (string name in disk.ListFiles("/a/ta-0"))
        {
            using IFile from = disk.Open("/a/ta-0/" + name, FileOpen.Read);
            using IFile to = disk.Open("/b/ta-0/" + name, FileOpen.OpenOrCreate);
            to.Write(0, AtomicFile.ReadAll(from, name, 1_000_000));
        }

        disk.DeleteDirectory("/a/ta-0");
        Assert.Equal(5, await RestartAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_vanished_log_is_remembered_until_the_metadata_has_accounted_for_it(bool hasStray)
    {
        await CrashAsync(5);
        var name = new TopicPartition("ta", 0);
        disk.DeleteDirectory("/a/ta-0");
        Assert.Equal(-1, await RestartAsync());
        if (hasStray)
            disk.CreateDirectory("/a/ta-0.1-stray");

        await using TestStore store = await TestStore.Open(disk, "/a,/b");

        Assert.Equal(!hasStray, store.Logs.Vanished.IsUnexplained(name, LogConfig.Default, IdOf(1)));
        Assert.Equal((1, true), store.Logs.Vanished.Find(name, new Uuid(1, 1), LogConfig.Default, IdOf(1)));
        Assert.Null(store.Logs.Vanished.Find(name, new Uuid(2, 2), LogConfig.Default, IdOf(1)));
        Assert.Equal(1, store.Logs.Vanished.OpenAsDamaged(name, new Uuid(1, 1), LogConfig.Default).LogEndOffset.Value);
        Assert.Empty(store.Logs.Vanished.Partitions);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_checkpoint_without_topic_ids_is_trusted_unless_a_log_was_removed(bool hasStray)
    {
        await CrashAsync(5);
        var name = new TopicPartition("ta", 0);
        OffsetCheckpointFile.Write(disk, "/a", OffsetCheckpointFile.HighWatermark, [new(name, 1)]);
        disk.Rename("/a/ta-0", hasStray ? "/a/ta-0.1-stray" : "/a/elsewhere");

        await using TestStore store = await TestStore.Open(disk, "/a,/b");

        Assert.Equal((1, !hasStray), store.Logs.Vanished.Find(name, new Uuid(1, 1), LogConfig.Default, IdOf(1)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("0\n7\n")]
    public async Task The_recovery_points_show_a_vanished_log_if_the_high_watermarks_are_lost(string? watermarks)
    {
        await CrashAsync(5);
        await (await TestStore.Open(disk, "/a,/b")).Logs.CloseAsync(clean: true, brokerEpoch: 5);
        disk.DeleteDirectory("/a/ta-0");
        disk.DeleteFile($"/a/{OffsetCheckpointFile.HighWatermark}");
        if (watermarks is not null)
            AtomicFile.Write(disk, "/a", OffsetCheckpointFile.HighWatermark, watermarks);

        for (int start = 0; start < 2; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/a,/b");
            Assert.Equal((1, true), store.Logs.Vanished.Find(new("ta", 0), new Uuid(1, 1), LogConfig.Default, IdOf(1)));
            Assert.Equal(-1, store.Logs.Runs.PreviousBrokerEpoch);
        }
    }

    [Theory]
    [InlineData("/a")]
    [InlineData("/b")]
    public async Task A_folder_has_the_high_watermark_of_its_own_topic_and_does_not_hide_that_of_another(string directory)
    {
        await CrashAsync(5);
        (TopicPartition name, Uuid other) = (new("ta", 0), new(7, 7));
        List<CheckpointEntry> entries = [];
        OffsetCheckpointFile.Read(disk, directory, OffsetCheckpointFile.HighWatermark, entries);
        OffsetCheckpointFile.Write(disk, directory, OffsetCheckpointFile.HighWatermark, [.. entries, new(name, 500, other)]);

        await using TestStore store = await TestStore.Open(disk, "/a,/b");

        Assert.Equal(1, store["ta", 0].LogEndOffset.Value);
        Assert.Equal((500, true), store.Logs.Vanished.Find(name, other, LogConfig.Default, null));
    }

    [Theory]
    [InlineData(null, "/a/aside")]
    [InlineData("0\n7\n", "/a/aside")]
    [InlineData(null, "/a/ta-0.77777777777777777777777777777777-future")]
    public async Task A_recovery_point_does_not_become_the_high_watermark_of_a_folder_that_returns(string? watermarks, string folder)
    {
        await CrashAsync(5);
        TestStore first = await TestStore.Open(disk, "/a,/b");
        first["ta", 0].AppendAsLeader(TestBatch.Of(5, "uncommitted"), Client);
        await first.Close();
        disk.Rename("/a/ta-0", folder);
        disk.DeleteFile($"/a/{OffsetCheckpointFile.HighWatermark}");
        if (watermarks is not null)
            AtomicFile.Write(disk, "/a", OffsetCheckpointFile.HighWatermark, watermarks);
        if (folder == "/a/aside")
        {
            // A damaged file is replaced at the start, and a missing one at a clean stop.
            await (await TestStore.Open(disk, "/a,/b")).Close(clean: watermarks is null);
            disk.Rename(folder, "/a/ta-0");
        }
        else
            MarkerFile.MoveComplete.WriteDurably(disk, folder);

        await using TestStore store = await TestStore.Open(disk, "/a,/b");

        Assert.Equal((2, 0), (store["ta", 0].LogEndOffset.Value, store["ta", 0].HighWatermark.Value));
    }

    [Fact]
    public async Task A_log_with_the_longer_folder_of_another_topic_in_its_place_is_remembered()
    {
        await CrashAsync(5);
        var name = new TopicPartition("ta", 0);
        await using (TestStore earlier = await TestStore.Open(disk, "/a,/b"))
        {
            PartitionLog other = earlier.Logs.Create(new("other", 0), new Uuid(2, 2), LogConfig.Default, IdOf(1));
            other.AppendAsLeader(TestBatch.Of(5, "of", "another", "topic"), Client);
        }

        disk.DeleteDirectory("/a/ta-0");
        disk.Rename("/a/other-0", "/a/ta-0");

        for (int start = 0; start < 2; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/a,/b");
            Assert.Equal((1, true), store.Logs.Vanished.Find(name, new Uuid(1, 1), LogConfig.Default, IdOf(1)));
        }
    }

    [Fact]
    public async Task A_lost_manifest_is_replaced_durably_because_it_guards_the_topic_id()
    {
        await CrashAsync(5);
        await (await TestStore.Open(disk, "/a,/b")).Logs.CloseAsync(clean: true, brokerEpoch: 5);
        disk.Damage.Lose(ManifestFile.PathOf("/a/ta-0", new Uuid(1, 1)));

        await using TestStore store = await TestStore.Open(disk, "/a,/b");

        // Whether a name survives without an fsync depends on the seed.
        for (ulong seed = 0; seed < 20; seed++)
        {
            SimulatedDisk crashed = disk.Clone(seed);
            crashed.PowerCut();
            crashed.Damage.Lose("/a/ta-0/partition.metadata");
            await using TestStore restarted = await TestStore.Open(crashed, "/a,/b");
            Assert.Equal(new Uuid(1, 1), restarted["ta", 0].TopicId);
        }
    }

    [Fact]
    public async Task A_deleted_topic_is_not_lost()
    {
        await CrashAsync(5);
        await using (TestStore store = await TestStore.Open(disk, "/a,/b"))
            Assert.True(store.Logs.Delete(new TopicPartition("ta", 0)));
        Assert.Equal(5, await RestartAsync());
    }

    [Fact]
    public async Task A_run_without_flushes_leaves_no_epoch()
    {
        Format("/a", 1);
        await RunAsync(5, "/a", FlushPolicy.PageCache);
        Assert.Equal(-1, await RestartAsync("/a"));
    }

    [Fact]
    public async Task A_failed_flush_leaves_no_epoch()
    {
        Format("/a", 1);
        await using (TestStore store = await TestStore.Open(disk, "/a"))
        {
            await store.Logs.Runs.RegisteredAsync(5, new Uuid(1, 1));
            disk.Faults.FailFlush(pathContains: ".log");
            store.Create("t").AppendAsLeader(TestBatch.Of(5, "in the cache only"), Client);
        }

        Assert.Equal(-1, await RestartAsync("/a"));
    }

    [Fact]
    public async Task A_missing_directory_leaves_no_epoch()
    {
        await CrashAsync(5);
        Assert.Equal(-1, await RestartAsync("/a"));
    }

    [Fact]
    public async Task An_exchanged_disk_leaves_no_epoch()
    {
        await CrashAsync(5);
        disk.Rename("/b", "/broken");
        Format("/b", 3);
        Assert.Equal(-1, await RestartAsync());
    }

    [Fact]
    public async Task An_old_copy_of_a_directory_leaves_no_epoch()
    {
        await CrashAsync(5);
        string before = AtomicFile.Read(disk, "/b", BrokerEpochFile.Name, 1000)!;
        await RunAsync(9);
        AtomicFile.Write(disk, "/b", BrokerEpochFile.Name, before);
        Assert.Equal(-1, await RestartAsync());
    }

    [Fact]
    public async Task Directories_without_the_registered_run_are_older_copies()
    {
        await CrashAsync(5);
        Assert.Equal(["/a", "/b"], await OutdatedAsync(epoch: 9, run: 9));
    }

    [Theory]
    [InlineData("ta-0")]
    [InlineData(OffsetCheckpointFile.HighWatermark)]
    public async Task An_older_copy_that_is_also_incomplete_is_recognized_by_every_start(string lost)
    {
        await CrashAsync(5);
        disk.Rename($"/a/{lost}", "/a/lost");

        for (int start = 0; start < 2; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/a,/b");
            Assert.Equal(
                (-1, 2),
                (store.Logs.Runs.PreviousBrokerEpoch, store.Logs.Runs.FindOutdated(9, new Uuid(0x5555, 9), [IdOf(1), IdOf(2)]).Count)
            );
            disk.PowerCut();
        }

        // Earlier releases would take it for a registration that has lost nothing.
        Assert.DoesNotContain("\"epoch\"", AtomicFile.Read(disk, "/a", BrokerEpochFile.Name, 1000), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_copy_on_a_full_disk_is_recognized_by_every_start()
    {
        await CrashAsync(5);
        string before = AtomicFile.Read(disk, "/b", BrokerEpochFile.Name, 1000)!;
        await RunAsync(9);
        AtomicFile.Write(disk, "/b", BrokerEpochFile.Name, before);
        disk.Faults.Rule = static each =>
            each.Kind == DiskOperationKind.Write && each.Path.StartsWith($"/b/{BrokerEpochFile.Name}", StringComparison.Ordinal)
                ? DiskFailure.Full
                : null;

        Assert.Equal(-1, await RestartAsync());

        Assert.Equal(["/b"], await OutdatedAsync(epoch: 9, run: 9));
        await using TestStore store = await TestStore.Open(disk, "/a,/b");
        Assert.Equal((-1, 9), (store.Logs.Runs.PreviousBrokerEpoch, store.Logs.Directories[0].RecordedBrokerEpoch));
    }

    [Fact]
    public async Task A_run_that_admits_a_loss_and_ends_before_it_registers_makes_no_directory_an_older_copy()
    {
        await CrashAsync(5);
        disk.Rename("/b", "/broken");
        Format("/b", 3);
        // The first start makes the registration void, so that the second one does not continue it.
        await RestartAsync();
        await RunAsync(9, isAnswered: false);
        Assert.Empty(await OutdatedAsync(epoch: 5, run: 5));
    }

    [Fact]
    public async Task A_late_registration_of_an_earlier_run_makes_no_directory_an_older_copy()
    {
        await CrashAsync(5);
        await RunAsync(6, isAnswered: false);
        await RunAsync(7);
        await RunAsync(8, isAnswered: false);
        Assert.Empty(await OutdatedAsync(epoch: 9, run: 6));
    }

    [Fact]
    public async Task A_long_series_of_starts_without_an_answer_makes_no_directory_an_older_copy()
    {
        await CrashAsync(5);
        for (long run = 6; run < 50; run++)
            await RunAsync(run, isAnswered: false);
        Assert.Empty(await OutdatedAsync(epoch: 6, run: 6));
    }

    [Fact]
    public async Task A_log_that_somebody_has_deleted_leaves_no_epoch()
    {
        await CrashAsync(5);
        disk.DeleteDirectory("/a/ta-0");
        Assert.Equal(-1, await RestartAsync());
    }

    /// <summary>The folder that an earlier move has left must not explain why the log is missing.</summary>
    [Fact]
    public async Task An_incomplete_copy_without_its_log_leaves_no_epoch()
    {
        await CrashAsync(5);
        disk.DeleteDirectory("/a/ta-0");
        disk.CreateDirectory($"/b/ta-0.{new string('6', 32)}-delete");
        disk.CreateDirectory($"/b/ta-0.{new string('7', 32)}-future");
        await using TestStore store = await TestStore.Open(disk, "/a,/b", waitsForMetadata: true);
        Assert.Equal(-1, store.Logs.Runs.PreviousBrokerEpoch);
    }

    /// <summary>The checkpoints of that run no longer name the missing log, and the mark of a failed flush is removed.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_that_ends_before_it_registers_does_not_hide_a_loss(bool isLogMissing)
    {
        await CrashAsync(5);
        if (isLogMissing)
            disk.DeleteDirectory("/a/ta-0");
        else
            MarkerFile.FailedFlush.Write(disk, "/a");
        await using (TestStore store = await TestStore.Open(disk, "/a,/b"))
        {
            OffsetCheckpointsProbe.WriteAll(store);
            disk.PowerCut();
        }

        Assert.Equal(-1, await RestartAsync());
    }

    [Theory]
    [InlineData("/a")]
    [InlineData("/b")]
    public async Task A_directory_that_somebody_has_cleared_leaves_no_epoch(string directory)
    {
        await CrashAsync(5);
        foreach (string folder in disk.ListDirectories(directory))
            disk.DeleteDirectory($"{directory}/{folder}");
        foreach (string name in disk.ListFiles(directory).Where(static name => name.EndsWith("-checkpoint", StringComparison.Ordinal)))
            disk.DeleteFile($"{directory}/{name}");
        Assert.Equal(-1, await RestartAsync());
    }

    [Fact]
    public async Task A_power_cut_before_the_first_checkpoint_leaves_the_epoch()
    {
        Format("/a", 1);
        await using (TestStore store = await TestStore.Open(disk, "/a"))
        {
            store.Create("t").AppendAsLeader(TestBatch.Of(5, "acknowledged"), Client);
            await store.Logs.Runs.RegisteredAsync(5, new Uuid(1, 1));
            disk.PowerCut();
        }

        Assert.Equal(5, await RestartAsync("/a"));
    }

    [Fact]
    public async Task A_log_that_ends_below_its_high_watermark_leaves_no_epoch()
    {
        await CrashAsync(5, 9);
        string log = "/a/ta-0/" + disk.ListFiles("/a/ta-0").Single(static name => name.EndsWith(".log", StringComparison.Ordinal));
        using (IFile file = disk.Open(log, FileOpen.OpenOrCreate))
            file.SetLength(10);
        Assert.Equal(-1, await RestartAsync());
    }

    [Fact]
    public async Task A_changed_digit_leaves_no_epoch()
    {
        await CrashAsync(5);
        foreach (string directory in (string[])["/a", "/b"])
        {
            string text = AtomicFile.Read(disk, directory, BrokerEpochFile.Name, 1000)!;
            AtomicFile.Write(disk, directory, BrokerEpochFile.Name, text.Replace("\"epoch\":5", "\"epoch\":7", StringComparison.Ordinal));
        }

        Assert.Equal(-1, await RestartAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("[1]")]
    [InlineData("{\"brokerEpoch\":5,\"runs\":[],\"directories\":[]}")]
    [InlineData("{\"brokerEpoch\":5,\"runs\":[],\"directories\":7}")]
    [InlineData("{\"brokerEpoch\":5,\"runs\":[null],\"directories\":[]}")]
    [InlineData("{\"brokerEpoch\":5,")]
    public async Task A_damaged_file_leaves_no_epoch(string text)
    {
        await CrashAsync(5);
        AtomicFile.Write(disk, "/a", BrokerEpochFile.Name, text);
        AtomicFile.Write(disk, "/b", BrokerEpochFile.Name, text);
        Assert.Equal(-1, await RestartAsync());
    }
}
