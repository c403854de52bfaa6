using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests missing descriptors and memory: operations are retried or refused, and the directory stays online.</summary>
public sealed class ShortageTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly LogConfig Small = new() { SegmentBytes = 4000, RetentionMs = -1 };

    [Fact]
    public void Operations_refused_for_milliseconds_are_retried() =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t", Small);
            int refused = 0,
                opened = 0;
            store.Disk.Faults.Opening = _ =>
                ++opened % 4 == 0 ? null
                : ++refused > 0 ? DiskFailure.Exhausted
                : null;
            for (int i = 0; i < 20; i++)
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(1000, 5), Client).Error);
            await store.Pass(TimeSpan.FromMinutes(2));
            Assert.True(refused > 20, $"{refused} refused");
            Assert.Equal(20, log.FlushedOffset.Value);
            Assert.False(log.Directory.IsOffline);
        });

    [Fact]
    public void Operations_refused_for_long_succeed_later() =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t", Small);
            log.AppendAsLeader(TestBatch.Of(5, "before"), Client);
            store.Disk.Faults.Opening = static _ => DiskFailure.Exhausted;
            int taken = 1;
            for (int i = 0; i < 100; i++)
            {
                if (log.AppendAsLeader(TestBatch.Sized(1000, 5), Client).Error == ErrorCode.None)
                    taken++;
                await store.Pass(TimeSpan.FromSeconds(1));
            }

            Assert.False(log.Directory.IsOffline);
            store.Disk.Faults.Clear();
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(1000, 5), Client).Error);
            await store.Pass(TimeSpan.FromSeconds(1));
            Assert.Equal(taken + 1, log.FlushedOffset.Value);
            log.SetHighWatermark(log.LogEndOffset);
            Assert.Equal(taken + 1, LogReading.Consume(log, log.LogEndOffset).Count);
        });

    [Fact]
    public void A_log_that_cannot_be_created_at_first_gets_the_directory_that_was_chosen_for_it() =>
        SimulatedStore.Run(
            store =>
            {
                store.Logs.Prefer(new TopicPartition("t", 0), store.Logs.Directories[1]);
                store.Disk.Faults.Opening = static _ => DiskFailure.Exhausted;
                Assert.Throws<DiskException>(() => store.Create("t"));
                store.Disk.Faults.Clear();
                Assert.Equal("/two", store.Create("t").Directory.Path);
                return Task.CompletedTask;
            },
            with: static options => options with { Directories = ["/one", "/two"] }
        );

    [Fact]
    public async Task A_follower_that_cannot_start_over_keeps_its_log_and_starts_over_later()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", Small);
        for (int i = 0; i < 10; i++)
            log.AppendAsLeader(TestBatch.Sized(1000, 5), Client);
        disk.Faults.Opening = static path => path.Contains("1000.log", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
        Assert.Throws<LogUnavailableException>(() => log.TruncateFullyAndStartAt((Offset)1000));
        Assert.Equal(10, LogReading.Consume(log, log.LogEndOffset).Count);
        disk.Faults.Clear();
        Assert.Equal(ErrorCode.None, log.TruncateFullyAndStartAt((Offset)1000));
        Assert.Equal((1000L, 1000L), (log.LogStartOffset.Value, log.LogEndOffset.Value));
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task A_log_can_start_over_at_the_offset_of_one_of_its_segments()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t", Small);
            for (int i = 0; i < 5; i++)
                log.AppendAsLeader(TestBatch.Sized(1000, 5), Client);
            log.Roll();
            log.AppendAsLeader(TestBatch.Of(5, "before"), Client);
            Assert.Equal(ErrorCode.None, log.TruncateFullyAndStartAt((Offset)5));
            log.AppendAsLeader(TestBatch.Of(5, "after"), Client);
        }

        disk.PowerCut();
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal("after", System.Text.Encoding.UTF8.GetString(Assert.Single(LogReading.Consume(again["t", 0], (Offset)6)).Value!));
    }

    [Fact]
    public async Task A_truncation_that_cannot_read_the_producers_is_repeated_and_keeps_them()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Idempotent(7, 0, 0, 2), Client);
        log.Roll();
        log.AppendAsLeader(TestBatch.Idempotent(7, 0, 2, 2), Client);
        log.AppendAsLeader(TestBatch.Of(5, "diverged"), Client);
        disk.Faults.Opening = static path => path.EndsWith(".snapshot", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
        Assert.Throws<LogUnavailableException>(() => log.TruncateTo((Offset)4));
        disk.Faults.Clear();
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)4));
        Assert.Equal(4, log.LogEndOffset.Value);
        Assert.True(log.AppendAsLeader(TestBatch.Idempotent(7, 0, 2, 2), Client).IsDuplicate);
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task Files_of_removed_segments_do_not_count_as_closed()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        for (int i = 0; i < 40; i++)
            store.Create($"t{i}").AppendAsLeader(TestBatch.Of(5, "a"), Client);
        for (int i = 0; i < 20; i++)
            store.Logs.Delete(new TopicPartition($"t{i}", 0));
        store.Logs.Handles.CloseIdle();
        Assert.Equal(20 - Limits.DescriptorsReclaimed, store.Logs.Handles.Count);
    }

    [Fact]
    public async Task All_idle_files_can_be_closed()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        for (int i = 0; i < 2; i++)
            store.Create($"t{i}").AppendAsLeader(TestBatch.Of(5, "a"), Client);
        store.Logs.Handles.CloseIdle();
        Assert.Equal(0, store.Logs.Handles.Count);
    }

    [Fact]
    public async Task Idle_files_are_closed_where_descriptors_are_missing()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        for (int i = 0; i < 40; i++)
            store.Create($"t{i}").AppendAsLeader(TestBatch.Of(5, "a"), Client);
        int open = store.Logs.Handles.Count;
        int refusals = 1;
        disk.Faults.Opening = _ => refusals-- > 0 ? DiskFailure.Exhausted : null;
        store.Create("next").AppendAsLeader(TestBatch.Of(5, "a"), Client);
        Assert.True(store.Logs.Handles.Count < open, $"{store.Logs.Handles.Count} of {open} files are open");
        Assert.All(store.Logs.Logs, static log => Assert.Equal(1, log.FlushedOffset.Value));
    }
}
