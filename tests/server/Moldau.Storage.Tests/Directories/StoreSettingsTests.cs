using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests settings that apply from the opening of a store, and its messages about directories.</summary>
public sealed class StoreSettingsTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 500,
        RetentionMs = -1,
        RetentionBytes = 0,
    };

    [Theory]
    [InlineData(1_000)]
    [InlineData(200_000)]
    public void Removed_files_are_deleted_after_the_delay_of_their_topic_also_after_a_restart(long delayMs) =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Find(new TopicPartition("t", 0))!.Config = Small with { FileDeleteDelayMs = delayMs };
                store.Logs.Start();
                await store.Pass(TimeSpan.FromMilliseconds(delayMs * 0.9));
                Assert.Contains(store.Disk.ListFiles("/data/t-0"), IsRemoved);
                await store.Pass(TimeSpan.FromMilliseconds(delayMs * 0.2));
                Assert.DoesNotContain(store.Disk.ListFiles("/data/t-0"), IsRemoved);
            },
            on: disk =>
            {
                // This completes synchronously, since the scheduler of the store runs all work on the caller's stack.
                Assert.True(RemoveSegmentsAsync(disk).IsCompletedSuccessfully);
                disk.Kill();
            }
        );

    private static bool IsRemoved(string name) => name.EndsWith(SegmentNames.Deleted, StringComparison.Ordinal);

    private static async Task RemoveSegmentsAsync(SimulatedDisk disk)
    {
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", Small);
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Sized(400), Client);
        log.SetHighWatermark(log.LogEndOffset);
        Assert.True(log.DeleteOldSegments() > 0);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Folders_that_Windows_cannot_flush_are_reported_once(bool lacksFlush, int warnings)
    {
        var disk = new SimulatedDisk(1) { HoldsOpenFiles = true, LacksFolderFlush = lacksFlush };
        var lines = new LoggedLines();
        IFileSystem files = ReopeningFileSystem.Over(disk, new InlineScheduler(new FakeTimeProvider()), lines);
        files.CreateDirectory("/data");
        files.FlushDirectory("/data");
        files.FlushDirectory("/data");
        Assert.Equal(warnings, lines.Text.Count(static line => line.StartsWith("/data cannot be flushed", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_directory_for_the_metadata_log_alone_gets_no_partition() =>
        SimulatedStore.Run(
            store =>
            {
                Assert.Equal(["/data"], store.Logs.Directories.Select(static directory => directory.Path));
                foreach (string topic in (string[])["a", "bb", "ccc"])
                    Assert.Equal("/data", store.Create(topic).Directory.Path);
                // An earlier configuration had partitions in this directory.
                Assert.Null(store.Logs.Find(new TopicPartition("old", 0)));
                Assert.True(store.Disk.DirectoryExists("/metadata/old-0"));
                return Task.CompletedTask;
            },
            with: static options => options with { MetadataDirectory = "/metadata" },
            on: static disk => disk.CreateDirectory("/metadata/old-0")
        );

    [Fact]
    public void Retention_begins_after_the_initial_delay() =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog log = store.Create("t", Small);
                for (int i = 0; i < 5; i++)
                    log.AppendAsLeader(TestBatch.Sized(400, 5), Client);
                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(1));
                log.SetHighWatermark(log.LogEndOffset);
                Assert.Equal(0, log.LogStartOffset.Value);
                await store.Pass(TimeSpan.FromSeconds(2));
                Assert.Equal(5, log.LogStartOffset.Value);
            },
            with: static options => options with { InitialTaskDelayMs = 2000 }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Logs_are_opened_and_closed_by_the_configured_number_of_threads_per_directory(int threads)
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/one,/two"))
        {
            for (int i = 0; i < 10; i++)
                store.Create($"t{i}");
        }

        disk.Kill();
        var scheduler = new CountingScheduler();
        var options = new LogStoreOptions { Directories = ["/one", "/two"], ThreadsPerDirectory = threads };
        LogStore logs = await LogStore.OpenAsync(options, disk, scheduler, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        Assert.Equal(10, logs.Logs.Count());
        Assert.Equal(
            [("/one", threads), ("/two", threads)],
            scheduler.Works.CountBy(static device => device).Select(static count => (count.Key, count.Value))
        );
        scheduler.Works.Clear();
        logs.ThreadsPerDirectory = threads + 1;
        await logs.CloseAsync(clean: false);
        Assert.Equal(
            [("/one", threads + 1), ("/two", threads + 1)],
            scheduler.Works.CountBy(static device => device).Select(static count => (count.Key, count.Value)).Order()
        );
    }

    [Fact]
    public async Task Opening_reports_whether_a_directory_is_new_or_was_stopped_cleanly()
    {
        var disk = new SimulatedDisk(1);
        Assert.Contains("in a new directory", await OpenAndDescribeAsync(disk, clean: false), StringComparison.Ordinal);
        Assert.Contains("after an unclean stop", await OpenAndDescribeAsync(disk, clean: true), StringComparison.Ordinal);
        Assert.Contains("after a clean stop", await OpenAndDescribeAsync(disk, clean: true), StringComparison.Ordinal);
    }

    private static async Task<string> OpenAndDescribeAsync(SimulatedDisk disk, bool clean)
    {
        var lines = new LoggedLines();
        LogStore logs = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"] },
            disk,
            new InlineScheduler(new FakeTimeProvider(TestStore.Epoch)),
            lines
        );
        if (logs.Find(new TopicPartition("t", 0)) is null)
            logs.Create(new TopicPartition("t", 0), new Uuid(1, 1), LogConfig.Default);
        await logs.CloseAsync(clean);
        return Assert.Single(lines.Text);
    }

    private sealed class CountingScheduler : IScheduler
    {
        private readonly InlineScheduler inline = new(new FakeTimeProvider(TestStore.Epoch));

        public List<string> Works { get; } = [];

        public TimeProvider Time => inline.Time;

        public void FillRandom(Span<byte> target) => inline.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inline.Start(name, loop);

        public Task RunBlocking(Action work) => inline.RunBlocking(work);

        public Task RunBlockingOn(string device, Action work)
        {
            Works.Add(device);
            return inline.RunBlocking(work);
        }

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inline.Delay(delay, cancellation);
    }
}
