using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Journaling;
using Moldau.Storage.Logs;
using Moldau.Storage.Tests.Crash;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Tests the entries for rolls and leader epochs, whose files are flushed only by the release.</summary>
public sealed class RollAndEpochTests
{
    private const int RingBytes = 1 << 20;

    private readonly SimulatedDisk disk = new(1);

    public static TheoryData<ulong> Seeds => CrashSeeds.All;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_power_cut_at_any_write_keeps_records_and_epochs_and_is_no_damage(ulong seed)
    {
        foreach (bool preallocates in (bool[])[false, true])
            Assert.Null(await FindLossAsync(seed, preallocates, hidden: null));
    }

    /// <summary>The planted bug: a replay that does not know one kind of entry.</summary>
    [Theory]
    [InlineData(nameof(EntryKind.Roll))]
    [InlineData(nameof(EntryKind.Epochs))]
    public async Task The_power_cuts_notice_if_a_kind_of_entry_is_not_replayed(string kind) =>
        Assert.NotNull(await FindLossAsync(1, preallocates: false, Enum.Parse<EntryKind>(kind)));

    [Fact]
    public async Task A_roll_and_a_new_epoch_of_many_logs_wait_for_nothing_but_frames()
    {
        await using TestStore store = await TestStore.Open(disk, "/one", journalBytes: 64 << 20);
        PartitionLog[] logs = [.. Enumerable.Range(0, 20).Select(i => store.Create($"t{i}"))];
        Array.ForEach(logs, static log => log.Write("v", 2));
        HashSet<string> flushed = [];
        disk.BeforeOperation += operation => flushed.UnionWith(IsFlush(operation) ? [operation.Path] : []);

        foreach (PartitionLog log in logs)
            RollAndAppend(log);

        Assert.Equal([First], flushed);
        Assert.All(logs, static log => Assert.Equal(3, log.FlushedOffset.Value));
    }

    [Fact]
    public async Task After_the_truncation_of_recent_records_the_next_epoch_waits_for_nothing_but_a_frame()
    {
        await using TestStore store = await TestStore.Open(disk, "/one", journalBytes: 64 << 20);
        PartitionLog log = store.Create("t");
        log.Write("v", 3);
        log.TruncateTo((Offset)2);
        HashSet<string> flushed = [];
        disk.BeforeOperation += operation => flushed.UnionWith(IsFlush(operation) ? [operation.Path] : []);

        Append(log, epoch: 2);

        Assert.Equal([First], flushed);
        SimulatedDisk cut = disk.Clone(1);
        cut.PowerCut();
        await using TestStore restarted = await TestStore.Open(cut, "/one");
        Assert.Equal(3, restarted["t", 0].LogEndOffset.Value);
        Assert.Equal(log.Epochs, restarted["t", 0].Epochs);
    }

    /// <summary>Apache Kafka takes an epoch from a batch only if it is later than those in the file.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_truncated_epoch_leaves_its_file_before_records_of_an_earlier_one_are_durable(bool hasRecords)
    {
        await using TestStore store = await TestStore.Open(disk, "/one", journalBytes: 64 << 20);
        PartitionLog log = store.Create("t");
        Append(log, epoch: 4);
        log.AssignEpoch((LeaderEpoch)5);
        if (hasRecords)
            Append(log, epoch: 5);
        log.TruncateTo((Offset)1);

        log.AppendAsFollower(TestBatch.At(offset: 1, epoch: 4, 0, "value"));

        Assert.Equal(2, log.FlushedOffset.Value);
        Assert.Equal([4], LeaderEpochCheckpointFile.Read(disk, log.FolderPath).Select(static each => (int)each.Epoch));
    }

    [Fact]
    public async Task A_replay_does_not_take_back_epochs_that_were_flushed_in_place_later()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        log.AppendAsLeader(TestBatch.Sized(300_000), new AppendContext((LeaderEpoch)3));
        log.Directory.Checkpoints.WriteRecoveryPointFile();
        EpochStart[] epochs = [.. log.Epochs];
        disk.PowerCut();

        Replay();

        Assert.Equal(epochs, LeaderEpochCheckpointFile.Read(disk, "/one/a-0"));
    }

    [Fact]
    public async Task An_epoch_that_begins_while_a_log_leaves_the_journal_is_not_replayed_over_a_later_one()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        disk.BeforeOperation += operation =>
        {
            if (operation.Path == First && log.LatestEpoch.Value == 2)
                log.AssignEpoch((LeaderEpoch)3);
        };
        lock (log.State.Flush.Gate)
            log.Directory.Journal.Leave(log.State);
        log.AppendAsLeader(TestBatch.Sized(300_000), new AppendContext((LeaderEpoch)4));
        disk.Kill();

        Replay();

        Assert.Equal(log.Epochs, LeaderEpochCheckpointFile.Read(disk, "/one/a-0"));
    }

    [Fact]
    public async Task Epochs_are_replayed_on_a_full_volume()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        disk.Kill();
        disk.Faults.Rule = static operation =>
            operation.Path.EndsWith(".tmp", StringComparison.Ordinal) ? Moldau.Runtime.Files.DiskFailure.Full : null;

        Replay();

        Assert.Equal(log.Epochs, LeaderEpochCheckpointFile.Read(disk, "/one/a-0"));
    }

    [Fact]
    public async Task A_segment_that_retention_has_removed_is_not_created_again()
    {
        PartitionLog log = (await WriteAsync())["a", 0];
        RollAndAppend(log);
        log.SetHighWatermark(log.LogEndOffset);
        log.DeleteRecords((Offset)log.State.Active.BaseOffset);
        log.PersistLogStart();
        disk.Kill();

        Replay();

        Assert.Single(disk.ListFiles("/one/a-0"), static name => name.EndsWith(".log", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_log_with_very_many_epochs_flushes_a_new_one_in_place()
    {
        await using TestStore store = await WriteAsync();
        PartitionLog log = store["a", 0];
        lock (log.State.Gate)
            log.State.Epochs = new EpochTable(
                [.. Enumerable.Range(0, 100_000).Select(static i => new EpochStart((LeaderEpoch)i, 0))],
                dirty: true
            );

        Append(log, epoch: 100_000);

        Assert.Equal(100_001, LeaderEpochCheckpointFile.Read(disk, "/one/a-0").Length);
        Assert.Equal(log.State.End, log.State.Flush.InPlace);
    }

    [Theory]
    [InlineData("clean stop")]
    [InlineData("move")]
    [InlineData("tier")]
    [InlineData("large append")]
    public async Task What_only_the_ring_has_is_flushed_before_anything_else_relies_on_the_files(string step)
    {
        TestStore store = await WriteAsync("/one,/two");
        PartitionLog log = store["a", 0];
        log.SetHighWatermark(log.LogEndOffset);
        if (step == "clean stop")
            await store.Close();
        else if (step == "tier")
            new Storage.Tiers.LocalPart(log).ConfirmTiered(log.LogEndOffset, log.Epochs);
        else if (step == "large append")
            log.AppendAsLeader(TestBatch.Sized(300_000), new AppendContext((LeaderEpoch)2));
        else
        {
            for (LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]); move.Outcome == MoveOutcome.Copied; )
                move.Step(4000);
        }

        for (ulong seed = 0; seed < 8; seed++)
        {
            SimulatedDisk image = disk.Clone(seed);
            image.PowerCut();
            Assert.Equal(log.Epochs, LeaderEpochCheckpointFile.Read(image, log.FolderPath));
            Assert.Equal(log.State.Segments[0].Size, image.FileLength(log.State.Segments[0].Log.Path));
            Assert.True(image.FileExists(log.State.Active.Log.Path));
        }
    }

    private static bool IsFlush(DiskOperation operation) => operation.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory;

    private static void Append(PartitionLog log, int epoch) =>
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(0, "value"), new AppendContext((LeaderEpoch)epoch)).Error);

    // As if the background had not got to the flush of the roll yet.
    private static void RollAndAppend(PartitionLog log)
    {
        FlushTicket ticket = log.State.Ticket;
        log.Roll();
        ticket.Covered = FlushScope.Rolled;
        Append(log, epoch: 2);
        Assert.Equal(FlushScope.Rolled, ticket.Asked);
        (ticket.Covered, ticket.Asked) = (null, null);
    }

    // Returns the first power cut after which something is missing or damaged.
    private static async Task<string?> FindLossAsync(ulong seed, bool preallocates, EntryKind? hidden)
    {
        // A large ring keeps entries for long, a small one is released often.
        var workload = new CrashWorkload(seed, preallocate: preallocates, journalBytes: seed % 2 == 1 ? 256 * 1024 : 1);
        foreach (CrashImage image in await workload.Run(steps: 70))
        {
            SimulatedDisk cut = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation);
            cut.PowerCut();
            if (hidden is { } kind)
                cut.RemoveEntries("/data", kind);
            try
            {
                await AssertWholeAsync(cut, image);
            }
            catch (Xunit.Sdk.XunitException loss)
            {
                return $"seed {seed}, preallocates {preallocates}, operation {image.Operation}: {loss}";
            }
        }

        return null;
    }

    private static async Task AssertWholeAsync(SimulatedDisk cut, CrashImage image)
    {
        await using TestStore store = await TestStore.Open(cut, "/data");
        Assert.Empty(store.Failures);
        Assert.False(store.Logs.Runs.FirstLoss.HasValue, $"a crash was taken for corruption: {store.Logs.Runs.FirstLoss}");
        foreach (LogPromise promise in image.Promises.Where(static promise => promise.Acknowledged > 0))
        {
            PartitionLog log = store[promise.Name, 0];
            Assert.Empty(log.Damage);
            LogAudit.AssertKeeps(log, promise);
            LogAudit.AssertConsistent(log, wholeFromStart: promise.Start == 0);
            foreach (Storage.Segments.LogSegment segment in log.State.Segments)
            {
                for (
                    var batches = new Protocol.Batches.RecordBatchEnumerator(cut.Bytes(segment.Log.Path).AsSpan(0, segment.Size));
                    batches.MoveNext();

                )
                {
                    if (batches.Current.BaseOffset >= promise.Start)
                        Assert.Equal(batches.Current.LeaderEpoch, log.EpochForOffset(batches.Current.BaseOffset));
                }
            }
        }
    }

    private void Replay() =>
        new JournalRestore(disk, "/one", disk.Journal(), wasClean: false, []).Run(static _ => ["/one/a-0"], Array.ForEach);

    // Only the ring has the second record, the roll after it, and epoch 2 with its record.
    private async Task<TestStore> WriteAsync(string directories = "/one")
    {
        TestStore store = await TestStore.Open(disk, directories, journalBytes: RingBytes);
        PartitionLog log = store.Create("a");
        log.Write("v", 2);
        RollAndAppend(log);
        Assert.Equal((1, 3), (log.State.Flush.InPlace.Offset, log.FlushedOffset.Value));
        return store;
    }
}
