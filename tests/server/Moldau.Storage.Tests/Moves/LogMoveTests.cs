using System.Text;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Moves;

public sealed class LogMoveTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)2);

    [Fact]
    public async Task A_cancelled_move_leaves_the_log_in_its_directory() =>
        await Play(
            async (store, log, _) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                move.Step(100);
                move.Cancel();
                Assert.Equal((MoveOutcome.Cancelled, 0), (move.Outcome, move.Step(100)));
                Assert.Null(store.Logs.Moves.Find(log.Partition));
                Assert.Equal("/one", log.Directory.Path);
                Assert.Equal(20, LogReading.Consume(log, log.LogEndOffset).Count);
                await Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_damaged_batch_fails_the_move_but_no_directory() =>
        await Play(
            (store, log, disk) =>
            {
                using (IFile file = disk.Open("/one/t-0/00000000000000000000.log", FileOpen.ReadWrite))
                    file.Write(100, [0xff, 0xff, 0xff]);
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                Finish(move);
                Assert.Equal(MoveOutcome.Failed, move.Outcome);
                Assert.Empty(store.Failures);
                Assert.Equal("/one", log.Directory.Path);
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_move_starts_over_when_a_repair_replaces_a_whole_segment_that_it_has_copied() =>
        await Play(
            (store, log, _) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                while (move.SizeInBytes == 0)
                    move.Step(100);
                using (SegmentRepair repair = SegmentRepair.Begin(log, 0, isWhole: true)!)
                {
                    // The cleaner of the other replica has removed the first record.
                    Assert.True(repair.Add(GapBatch.Create(0, 1, log.LatestEpoch), long.MaxValue), "the emptied batch");
                    Assert.True(
                        repair.Add(LogReading.Bytes(log.Read((Offset)1, 1000, log.LogEndOffset, true)), long.MaxValue),
                        "the others"
                    );
                    Assert.True(repair.Commit());
                }

                Finish(move);

                Assert.Equal(MoveOutcome.Moved, move.Outcome);
                Assert.Equal(
                    Enumerable.Range(1, 19),
                    LogReading.Consume(log, log.LogEndOffset).Select(static record => (int)record.Offset)
                );
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_log_that_is_deleted_when_its_copy_takes_over_fails_the_move_but_no_directory() =>
        await Play(
            (store, log, disk) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                disk.BeforeOperation += operation =>
                {
                    // Such a deletion began before the move, and does not cancel it.
                    if (operation.Kind == DiskOperationKind.Flush && operation.Path.StartsWith("/two", StringComparison.Ordinal))
                        log.State.Closed = true;
                };
                Finish(move);
                Assert.Equal(MoveOutcome.Failed, move.Outcome);
                Assert.Empty(store.Failures);
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_log_that_is_truncated_when_its_copy_takes_over_is_copied_again() =>
        await Play(
            (store, log, disk) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                bool isTruncated = false;
                disk.BeforeOperation += operation =>
                {
                    if (
                        isTruncated
                        || move.OffsetLag > 0
                        || operation.Kind != DiskOperationKind.Flush
                        || !operation.Path.StartsWith("/two", StringComparison.Ordinal)
                    )
                        return;
                    isTruncated = true;
                    log.TruncateTo((Offset)5);
                    for (int i = 0; i < 15; i++)
                        log.AppendAsLeader(TestBatch.Of(5, $"new {i}"), Client);
                };
                Finish(move);
                Assert.Equal((MoveOutcome.Moved, true, "/two"), (move.Outcome, isTruncated, log.Directory.Path));
                IEnumerable<string> expected =
                [
                    .. Enumerable.Range(0, 5).Select(static i => $"v{i}"),
                    .. Enumerable.Range(0, 15).Select(static i => $"new {i}"),
                ];
                Assert.Equal(
                    expected,
                    LogReading.Consume(log, log.LogEndOffset).Select(static record => Encoding.UTF8.GetString(record.Value!))
                );
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task Missing_descriptors_fail_the_move_but_no_directory() =>
        await Play(
            (store, log, disk) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                move.Step(100);
                disk.Faults.Opening = static path => path.StartsWith("/two", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
                Finish(move);
                Assert.Equal(MoveOutcome.Failed, move.Outcome);
                Assert.Empty(store.Failures);
                Assert.Equal("/one", log.Directory.Path);
                return Task.CompletedTask;
            }
        );

    [Fact]
    public void A_complete_copy_is_deleted_if_the_move_was_cancelled() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t");
                log.AppendAsLeader(TestBatch.Of(5, "before"), Client);
                Assert.Equal("/one", log.Directory.Path);
                LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
                // The log has lost its name when the descriptor is missing.
                store.Disk.Faults.Opening = path =>
                    path == "/one" && !store.Disk.DirectoryExists("/one/t-0") ? DiskFailure.Exhausted : null;
                Finish(move);
                Assert.Equal((MoveOutcome.Failed, "/one"), (move.Outcome, log.Directory.Path));
                Assert.Single(store.Disk.ListDirectories("/two"));
                await store.Pass(TimeSpan.FromMinutes(5));
                // Otherwise a start without the other directory would use the outdated copy.
                Assert.Empty(store.Disk.ListDirectories("/two"));
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(5, "after"), Client).Error);
                Assert.All(store.Logs.Directories, static directory => Assert.False(directory.IsOffline));
            },
            with: static options => options with { Directories = ["/one", "/two"] }
        );

    [Fact]
    public void A_complete_copy_is_deleted_if_its_new_name_cannot_be_flushed() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t");
                log.AppendAsLeader(TestBatch.Of(5, "before"), Client);
                LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
                store.Disk.Faults.Opening = path => path == "/two" && store.Disk.DirectoryExists("/two/t-0") ? DiskFailure.Exhausted : null;
                Finish(move);
                Assert.Equal((MoveOutcome.Failed, "/one"), (move.Outcome, log.Directory.Path));
                Assert.Equal(["t-0"], store.Disk.ListDirectories("/two"));
                await store.Pass(TimeSpan.FromMinutes(5));
                Assert.Empty(store.Disk.ListDirectories("/two"));
                Assert.All(store.Logs.Directories, static directory => Assert.False(directory.IsOffline));
            },
            with: static options => options with { Directories = ["/one", "/two"] }
        );

    /// <summary>
    /// Its folder has the name of the log and no records. The log must not get there before the copy is discarded, or it would be discarded
    /// with it.
    /// </summary>
    [Fact]
    public void A_log_is_not_moved_again_before_the_copy_of_the_failed_move_is_discarded() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t");
                LogMove first = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
                store.Disk.Faults.Opening = path =>
                    path is "/one" or "/two" && store.Disk.DirectoryExists("/two/t-0") ? DiskFailure.Exhausted : null;
                Finish(first);
                Assert.Equal(["t-0"], store.Disk.ListDirectories("/two"));
                store.Disk.Faults.Opening = null;
                LogMove second = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
                Finish(second);
                Assert.Equal((MoveOutcome.Failed, "/one"), (second.Outcome, log.Directory.Path));
                await store.Pass(TimeSpan.FromMinutes(3));
                LogMove third = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
                Finish(third);
                await store.Pass(TimeSpan.FromMinutes(3));
                Assert.Equal((MoveOutcome.Moved, "/two"), (third.Outcome, log.Directory.Path));
                Assert.Equal(["t-0"], store.Disk.ListDirectories("/two"));
            },
            with: static options => options with { Directories = ["/one", "/two"] }
        );

    [Fact]
    public async Task A_log_replaces_the_folder_that_its_failed_creation_has_left()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, MoveWorkload.Directories))
        {
            store.Logs.Prefer(new TopicPartition("t", 0), Two(store));
            disk.Faults.Rule = static operation =>
                operation.Kind == DiskOperationKind.Write && operation.Path.StartsWith("/two/t-0", StringComparison.Ordinal)
                    ? DiskFailure.Full
                    : null;
            Assert.Throws<DiskException>(() => store.Create("t"));
            disk.Faults.Clear();
            store.Logs.Prefer(new TopicPartition("t", 0), store.Logs.Directories[0]);
            PartitionLog log = Fill(store);
            Assert.Equal(("/one", true), (log.Directory.Path, disk.DirectoryExists("/two/t-0")));
            LogMove move = store.Logs.Moves.Begin(log, Two(store));
            Finish(move);
            Assert.Equal((MoveOutcome.Moved, "/two"), (move.Outcome, log.Directory.Path));
            Assert.Empty(store.Failures);
        }

        disk.PowerCut();
        await using TestStore again = await TestStore.Open(disk, MoveWorkload.Directories);
        Assert.Equal(("/two", 20L), (again["t", 0].Directory.Path, again["t", 0].LogEndOffset.Value));
    }

    [Fact]
    public async Task A_log_is_not_cleaned_while_it_moves() =>
        await Play(
            async (store, log, _) =>
            {
                log.Config = CompactedLog.Config;
                log.Roll();
                log.RequestFlush();
                log.SetHighWatermark(log.LogEndOffset);
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                Assert.Equal(0, await store.Clean());
                move.Cancel();
                Assert.Equal(1, await store.Clean());
            }
        );

    [Fact]
    public async Task A_moved_log_is_cleaned_in_its_new_directory() =>
        await Play(
            async (store, log, disk) =>
            {
                log.Config = CompactedLog.Config;
                log.Roll();
                log.RequestFlush();
                log.SetHighWatermark(log.LogEndOffset);
                Finish(store.Logs.Moves.Begin(log, Two(store)));
                Assert.Equal("/two", log.Directory.Path);
                log.Roll();
                log.RequestFlush();
                log.SetHighWatermark(log.LogEndOffset);
                Assert.True(await store.Clean() > 0);
                Assert.Equal(20, LogReading.Consume(log, log.LogEndOffset).Count);
                Assert.Equal(log.LogEndOffset.Value, log.State.CleanedTo);
                Assert.True(disk.FileExists("/two/cleaner-offset-checkpoint"));
            }
        );

    [Fact]
    public async Task Deleting_a_log_cancels_its_move_and_deletes_the_copy() =>
        await Play(
            (store, log, disk) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                move.Step(100);
                Assert.True(store.Logs.Delete(log.Partition));
                Assert.Equal(MoveOutcome.Cancelled, move.Outcome);
                Assert.All([.. disk.ListDirectories("/one"), .. disk.ListDirectories("/two")], static name =>
                    Assert.EndsWith("-delete", name, StringComparison.Ordinal)
                );
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_moved_log_keeps_its_state_and_accepts_appends() =>
        await Play(
            async (store, log, disk) =>
            {
                log.SetHighWatermark(log.FlushedOffset);
                Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)3));
                Assert.Equal(ErrorCode.None, log.PersistLogStart());
                log.AssignEpoch((LeaderEpoch)9);
                LogMove move = store.Logs.Moves.Begin(log, Two(store));
                Assert.Equal(20, move.OffsetLag);
                int steps = 0;
                while (move.Outcome == MoveOutcome.Copied)
                {
                    move.Step(200);
                    if (++steps <= 3)
                        log.AppendAsLeader(TestBatch.Of(5, "meanwhile"), Client with { LeaderEpoch = (LeaderEpoch)9 });
                }

                Assert.Equal(MoveOutcome.Moved, move.Outcome);
                Assert.True(steps > 5);
                Assert.Equal("/two", log.Directory.Path);
                Assert.Equal((3L, 23L, 23L), (log.LogStartOffset.Value, log.LogEndOffset.Value, log.FlushedOffset.Value));
                Assert.Equal(9, log.LatestEpoch.Value);
                Assert.Equal(20, LogReading.Consume(log, log.LogEndOffset).Count);
                AppendResult repeated = log.AppendAsLeader(TestBatch.Idempotent(7, 0, 4, 2), Client);
                Assert.Equal((true, 14), (repeated.IsDuplicate, repeated.BaseOffset.Value));
                Assert.Equal(
                    23,
                    log.AppendAsLeader(TestBatch.Of(5, "after"), Client with { LeaderEpoch = (LeaderEpoch)9 }).BaseOffset.Value
                );
                Assert.Equal(24, log.FlushedOffset.Value);
                Assert.Equal(["t-0"], disk.ListDirectories("/two"));
                Assert.EndsWith("-delete", Assert.Single(disk.ListDirectories("/one")), StringComparison.Ordinal);
                disk.PowerCut();
                await using TestStore again = await TestStore.Open(disk, MoveWorkload.Directories);
                Assert.Equal("/two", again["t", 0].Directory.Path);
                Assert.Equal((3L, 24L), (again["t", 0].LogStartOffset.Value, again["t", 0].LogEndOffset.Value));
                Assert.Equal("after", Encoding.UTF8.GetString(LogReading.Consume(again["t", 0], (Offset)24)[^1].Value!));
            }
        );

    [Fact]
    public async Task Checkpoints_written_while_the_copy_takes_over_contain_the_log_start() =>
        await Play(
            async (store, log, disk) =>
            {
                log.SetHighWatermark(log.FlushedOffset);
                log.DeleteRecords((Offset)3);
                log.PersistLogStart();
                disk.BeforeOperation += operation =>
                {
                    if (operation.Kind == DiskOperationKind.Rename && operation.Path.EndsWith("-future", StringComparison.Ordinal))
                        Two(store).Checkpoints.WriteAll();
                };
                Finish(store.Logs.Moves.Begin(log, Two(store)));
                disk.Kill();
                await using TestStore again = await TestStore.Open(disk, MoveWorkload.Directories);
                Assert.Equal(("/two", 3L), (again["t", 0].Directory.Path, again["t", 0].LogStartOffset.Value));
            }
        );

    [Fact]
    public async Task A_transaction_started_below_the_log_start_stays_aborted_after_a_move() =>
        await Play(
            (store, _, _) =>
            {
                PartitionLog log = store.Create("tx", new LogConfig { SegmentBytes = 400 });
                log.AppendAsLeader(TestBatch.Idempotent(9, 0, 0, 1, transactional: true), Client);
                for (int i = 1; i < 8; i++)
                    log.AppendAsLeader(TestBatch.Idempotent(9, 0, i, 1, transactional: true), Client);
                log.AppendAsLeader(
                    TestBatch.Marker(9, 0, commit: false),
                    new AppendContext((LeaderEpoch)2, Moldau.Protocol.Batches.AppendOrigin.Coordinator)
                );
                log.SetHighWatermark(log.FlushedOffset);
                log.DeleteRecords((Offset)5);
                log.PersistLogStart();
                Assert.Empty(LogReading.Consume(log, log.LogEndOffset, committed: true));
                LogDirectory target = store.Logs.Directories.First(directory => directory != log.Directory);
                Finish(store.Logs.Moves.Begin(log, target));
                Assert.Equal(target, log.Directory);
                Assert.Empty(LogReading.Consume(log, log.LogEndOffset, committed: true));
                return Task.CompletedTask;
            }
        );

    [Fact]
    public async Task A_move_interrupted_by_a_stop_is_reported_and_its_copy_deleted()
    {
        var disk = new SimulatedDisk(1);
        await InterruptAsync(disk);
        Assert.EndsWith("-future", Assert.Single(disk.ListDirectories("/two")), StringComparison.Ordinal);
        await using TestStore again = await TestStore.Open(disk, MoveWorkload.Directories);
        Assert.Equal("/one", again["t", 0].Directory.Path);
        Assert.Equal(Two(again), again.Logs.Moves.TakeInterrupted(new TopicPartition("t", 0)));
        Assert.Null(again.Logs.Moves.TakeInterrupted(new TopicPartition("t", 0)));
    }

    [Fact]
    public async Task An_interrupted_move_is_forgotten_with_its_log()
    {
        var disk = new SimulatedDisk(1);
        await InterruptAsync(disk);
        await using TestStore store = await TestStore.Open(disk, MoveWorkload.Directories);
        Assert.True(store.Logs.PutAside(new TopicPartition("t", 0)));
        store.Create("t");
        Assert.Null(store.Logs.Moves.TakeInterrupted(new TopicPartition("t", 0)));
    }

    [Fact]
    public async Task A_copy_whose_log_is_lost_is_renamed_and_kept()
    {
        var disk = new SimulatedDisk(1);
        await InterruptAsync(disk);
        await using TestStore store = await TestStore.Open(disk, "/two");
        string aside = Assert.Single(disk.ListDirectories("/two"));
        Assert.EndsWith("-stray", aside, StringComparison.Ordinal);
        Assert.True(disk.FileLength($"/two/{aside}/00000000000000000000.log") > 0);
        Assert.Empty(store.Logs.Logs);
    }

    [Fact]
    public async Task A_move_to_the_directory_of_the_log_has_ended() =>
        await Play(
            (store, log, _) =>
            {
                LogMove move = store.Logs.Moves.Begin(log, log.Directory);
                Assert.Equal((MoveOutcome.Moved, 0), (move.Outcome, move.Step(100)));
                Assert.Null(store.Logs.Moves.Find(log.Partition));
                Assert.Equal(20, LogReading.Consume(log, log.LogEndOffset).Count);
                return Task.CompletedTask;
            }
        );

    [Fact]
    public void After_a_move_the_next_high_watermark_checkpoint_of_the_source_does_not_name_the_log() =>
        SimulatedStore.Run(
            static async store =>
            {
                PartitionLog log = store.Create("t");
                log.AppendAsLeader(TestBatch.Of(store.NowMs, "a"), Client);
                log.RequestFlush();
                while (log.FlushedOffset < log.LogEndOffset)
                    await store.Pass(TimeSpan.FromMilliseconds(10));
                store.Logs.Start();
                log.SetHighWatermark(log.LogEndOffset);
                await store.Pass(TimeSpan.FromSeconds(7));
                LogDirectory source = log.Directory,
                    target = store.Logs.Directories.Single(directory => directory != source);
                Assert.Equal((true, false), (Names(source), Names(target)));

                await target.RunBlocking(() => Finish(store.Logs.Moves.Begin(log, target)));
                await store.Pass(TimeSpan.FromSeconds(7));

                Assert.Equal((false, true), (Names(source), Names(target)));

                bool Names(LogDirectory directory) =>
                    OffsetCheckpointFile.Read(store.Files, directory.Path, OffsetCheckpointFile.HighWatermark).ContainsKey(log.Partition);
            },
            with: static options => options with { Directories = ["/one", "/two"] }
        );

    private static async Task InterruptAsync(SimulatedDisk disk)
    {
        await using TestStore store = await TestStore.Open(disk, MoveWorkload.Directories);
        LogMove move = store.Logs.Moves.Begin(Fill(store), Two(store));
        while (move.SizeInBytes == 0)
            move.Step(100);
        await store.Close();
    }

    private static LogDirectory Two(TestStore store) => store.Logs.Directories.Single(static directory => directory.Path == "/two");

    private static void Finish(LogMove move)
    {
        for (int i = 0; move.Outcome == MoveOutcome.Copied && i < 1000; i++)
            move.Step(300);
    }

    private static PartitionLog Fill(TestStore store)
    {
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 500, IndexIntervalBytes = 100 });
        for (int i = 0; i < 10; i++)
            log.AppendAsLeader(TestBatch.Of(5, $"v{i}"), Client);
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Idempotent(7, 0, i * 2, 2), Client);
        return log;
    }

    private static async Task Play(Func<TestStore, PartitionLog, SimulatedDisk, Task> scenario)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, MoveWorkload.Directories);
        await scenario(store, Fill(store), disk);
    }
}
