using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Runs group commits on the simulated scheduler, where flushes take time and the order of events depends on the seed.</summary>
public sealed class GroupCommitTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    [InlineData(4UL)]
    public void Requests_during_a_flush_are_flushed_together(ulong seed)
    {
        using var world = new SimulatedWorld(seed);
        SimulatedHost host = world.AddHost("node");
        int flushes = 0;
        host.Disk.BeforeOperation += operation =>
            flushes += operation.Kind == DiskOperationKind.Flush && operation.Path.EndsWith(".log", StringComparison.Ordinal) ? 1 : 0;
        var listener = new Waiting();
        world.Run(async () =>
        {
            SimulatedProcess process = host.Start();
            LogStore store = await LogStore.OpenAsync(
                new LogStoreOptions { Directories = ["/data"], JournalBytes = 0 },
                process.Files,
                process.Scheduler,
                NullLogger.Instance
            );
            store.Listener = listener;
            PartitionLog[] logs =
            [
                .. Enumerable.Range(0, 3).Select(i => store.Create(new TopicPartition("t", i), new Uuid(1, 1), LogConfig.Default)),
            ];
            Task[] writers =
            [
                .. Enumerable.Range(0, 30).Select(i => process.Scheduler.Start($"writer-{i}", () => WriteAsync(logs[i % 3], listener, 10))),
            ];
            foreach (Task writer in writers)
                await writer;
            Assert.All(logs, static log => Assert.Equal((100L, 100L), (log.LogEndOffset.Value, log.FlushedOffset.Value)));
            await store.CloseAsync(clean: true);
        });
        Assert.InRange(flushes, 10, 150);
    }

    [Fact]
    public void A_waiting_append_is_notified_if_a_checkpoint_flushed_the_log_first() =>
        SimulatedStore.Run(async store =>
        {
            var listener = new Waiting();
            store.Logs.Listener = listener;
            PartitionLog log = store.Create("t");
            await WriteAsync(log, listener, 1);
            long told = listener.Told;
            log.AppendAsLeader(TestBatch.Of(5, "x"), Client);
            // Flushes as a recovery checkpoint does, before the round of the group commit starts.
            LogFlush.Run(log.State, FlushScope.All);
            Assert.Equal((2L, told), (log.FlushedOffset.Value, listener.Told));
            await store.Pass(TimeSpan.FromSeconds(5));
            Assert.Equal(told + 1, listener.Told);
        });

    [Fact]
    public void A_failed_flush_is_never_reported_as_done()
    {
        using var world = new SimulatedWorld(5);
        SimulatedHost host = world.AddHost("node");
        var listener = new Waiting();
        world.Run(async () =>
        {
            SimulatedProcess process = host.Start();
            LogStore store = await LogStore.OpenAsync(
                new LogStoreOptions { Directories = ["/data"], JournalBytes = 0 },
                process.Files,
                process.Scheduler,
                NullLogger.Instance
            );
            store.Listener = listener;
            PartitionLog log = store.Create(new TopicPartition("t", 0), new Uuid(1, 1), LogConfig.Default);
            await WriteAsync(log, listener, 1);
            host.Disk.Faults.FailFlush(pathContains: ".log");
            long told = listener.Told;
            log.AppendAsLeader(TestBatch.Of(5, "x"), Client);
            await process.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal((told, 1L, 1), (listener.Told, log.FlushedOffset.Value, listener.Failures));
            await store.CloseAsync(clean: true);
        });
    }

    [Fact]
    public async Task A_hanging_directory_delays_no_flush_in_another()
    {
        var scheduler = new HangingScheduler();
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/hung", "/sound"] },
            new SimulatedDisk(1),
            scheduler,
            NullLogger.Instance
        );
        PartitionLog hung = store.Create(new TopicPartition("a", 0), new Uuid(1, 1), LogConfig.Default),
            sound = store.Create(new TopicPartition("b", 0), new Uuid(1, 2), LogConfig.Default);
        Assert.Equal(("/hung", "/sound"), (hung.Directory.Path, sound.Directory.Path));
        scheduler.Hung = "/hung";
        hung.AppendAsLeader(TestBatch.Of(5, "x"), Client);
        sound.AppendAsLeader(TestBatch.Of(5, "x"), Client);
        Assert.Equal((0L, 1L), (hung.FlushedOffset.Value, sound.FlushedOffset.Value));
    }

    private static async Task WriteAsync(PartitionLog log, Waiting listener, int records)
    {
        for (int i = 0; i < records; i++)
        {
            AppendResult result = log.AppendAsLeader(TestBatch.Of(5, "value"), Client);
            Assert.Equal(ErrorCode.None, result.Error);
            while (log.FlushedOffset <= result.LastOffset)
                await listener.Next();
        }
    }

    private sealed class Waiting : ILogListener
    {
        private TaskCompletionSource next = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Told { get; private set; }

        public int Failures { get; private set; }

        public Task Next() => next.Task;

        public void Appended(PartitionLog log) { }

        public void Flushed(PartitionLog log)
        {
            Told++;
            TaskCompletionSource done = next;
            next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            done.SetResult();
        }

        public void Failed(LogDirectory directory, Exception cause) => Failures++;
    }

    /// <summary>
    /// Runs all work on the caller's stack, except for the hanging directory. The shared threads hang as well, as if all of them were
    /// waiting for that directory.
    /// </summary>
    private sealed class HangingScheduler : IScheduler
    {
        private readonly InlineScheduler inline = new(new FakeTimeProvider(TestStore.Epoch));

        public string? Hung { get; set; }

        public TimeProvider Time => inline.Time;

        public void FillRandom(Span<byte> target) => inline.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inline.Start(name, loop);

        public Task RunBlocking(Action work) => Hung is null ? inline.RunBlocking(work) : new TaskCompletionSource().Task;

        public Task RunBlockingOn(string device, Action work) =>
            Hung is not null && device.EndsWith(Hung, StringComparison.Ordinal)
                ? new TaskCompletionSource().Task
                : inline.RunBlocking(work);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inline.Delay(delay, cancellation);
    }
}
