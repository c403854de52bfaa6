using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Logs;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Moves;

/// <summary>
/// Tests background work that waits for a lock of a log while the log is moved: it has to hold the lock of the new state.
/// </summary>
public sealed class MovedLogTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Producers_expire_under_the_lock_of_the_new_state()
    {
        var time = new ObservedTime();
        await RunAsync(
            time,
            new SimulatedDisk(1),
            static state => state.Gate,
            (log, note) =>
            {
                time.Read = note;
                log.Directory.Housekeeping.ExpireProducers();
            }
        );
    }

    [Fact]
    public async Task Segments_are_removed_under_the_lock_of_the_new_state()
    {
        var disk = new SimulatedDisk(1);
        await RunAsync(
            new ObservedTime(),
            disk,
            static state => state.SwapGate,
            (log, note) =>
            {
                disk.BeforeOperation += _ => note();
                Housekeeping.Retain(log, NullLogger.Instance, TestStore.Epoch.ToUnixTimeMilliseconds());
            }
        );
    }

    [Fact]
    public async Task Settings_changed_while_the_copy_takes_over_apply_to_the_moved_log()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/one,/two");
        PartitionLog log = store.Create("t");
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.First(directory => directory != log.Directory));
        var changed = new LogConfig { RetentionMs = -1 };
        var publisher = new Thread(() =>
        {
            log.Config = changed;
            log.FlushOnAppend = false;
        });
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind != DiskOperationKind.Rename || operation.Path != log.State.Folder)
                return;
            publisher.Start();
            Assert.True(
                SpinWait.SpinUntil(() => (publisher.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0, Patience)
            );
        };
        while (move.Outcome == MoveOutcome.Copied)
            move.Step(1000);
        Assert.True(publisher.Join(Patience));
        Assert.Equal((MoveOutcome.Moved, false), (move.Outcome, log.FlushOnAppend));
        Assert.Same(changed, log.Config);
    }

    [Fact]
    public async Task A_log_that_is_moved_during_a_cleaning_is_cleaned_in_its_new_directory()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/one,/two");
        var log = new CompactedLog(store, store.Create("t", CompactedLog.Config));
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        using ManualResetEventSlim isFlushing = new(),
            isRenamed = new(),
            isContinued = new();
        Task<int>? cleaning = null;
        var cleaner = new Thread(() => cleaning = store.Clean());
        disk.BeforeOperation += operation =>
        {
            if (Thread.CurrentThread == cleaner && operation.Kind == DiskOperationKind.Flush && !isFlushing.IsSet)
            {
                isFlushing.Set();
                Assert.True(isRenamed.Wait(Patience));
                isContinued.Set();
            }
            else if (
                Thread.CurrentThread != cleaner
                && operation.Kind == DiskOperationKind.FlushDirectory
                && !disk.DirectoryExists("/one/t-0")
                && !isRenamed.IsSet
            )
            {
                isRenamed.Set();
                Assert.True(
                    SpinWait.SpinUntil(
                        () => isContinued.IsSet && (cleaner.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0,
                        Patience
                    )
                );
            }
        };
        cleaner.Start();
        Assert.True(isFlushing.Wait(Patience));
        LogMove move = store.Logs.Moves.Begin(log.Log, store.Logs.Directories[1]);
        while (move.Outcome == MoveOutcome.Copied)
            move.Step(1000);
        Assert.True(cleaner.Join(Patience));
        Assert.Equal((MoveOutcome.Moved, 0), (move.Outcome, await cleaning!));
        log.Roll();
        Assert.Equal(1, await store.Clean());
        Assert.Equal(["1:a=2"], log.Contents());
        Assert.Empty(store.Failures);
    }

    // Runs work that begins before a move and continues after it. Asserts that the work notes something while it holds the lock.
    private static async Task RunAsync(
        FakeTimeProvider time,
        SimulatedDisk disk,
        Func<LogState, Lock> gate,
        Action<PartitionLog, Action> work
    )
    {
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/one", "/two"] },
            disk,
            new InlineScheduler(time),
            NullLogger.Instance
        );
        PartitionLog log = store.Create(
            new TopicPartition("t", 0),
            new Uuid(1, 1),
            new LogConfig
            {
                SegmentBytes = 300,
                RetentionMs = -1,
                RetentionBytes = 0,
            }
        );
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Idempotent(7, 0, i, 1), Client);
        log.SetHighWatermark(log.LogEndOffset);
        LogMove move = store.Moves.Begin(log, store.Directories.First(directory => directory != log.Directory));
        bool isHeld = false;
        Thread? worker = null;
        worker = new Thread(() => work(log, () =>
            {
                if (Thread.CurrentThread == worker && gate(log.State).IsHeldByCurrentThread)
                    isHeld = true;
            }));
        lock (gate(log.State))
        {
            worker.Start();
            SpinWait.SpinUntil(() => worker.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            while (move.Outcome == MoveOutcome.Copied)
                move.Step(1000);
        }

        worker.Join();
        Assert.Equal((MoveOutcome.Moved, true), (move.Outcome, isHeld));
        await store.CloseAsync(clean: false);
    }

    private sealed class ObservedTime() : FakeTimeProvider(TestStore.Epoch)
    {
        public Action? Read { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            Read?.Invoke();
            return base.GetUtcNow();
        }
    }
}
