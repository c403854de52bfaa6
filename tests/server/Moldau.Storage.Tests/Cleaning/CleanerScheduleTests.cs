using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Cleaning;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>Tests which logs are cleaned and when, and the cleaner's checkpoint.</summary>
public sealed class CleanerScheduleTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly LogConfig WithDeadline = CompactedLog.Config with { MinCleanableDirtyRatio = 1, MaxCompactionLagMs = 10_000 };

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(65)] // a record
    [InlineData(70)] // the second batch's offset, which no checksum covers
    [InlineData(79)] // its length
    [InlineData(130)]
    public async Task A_damaged_log_is_not_cleaned_while_others_are(int damagedAt)
    {
        CompactedLog log = await CompactedLog.New(disk);
        var other = new CompactedLog(log.Store, log.Store.Create("other", CompactedLog.Config));
        foreach (CompactedLog each in new[] { log, other })
        {
            each.Write(("a", "1"));
            each.Write(("a", "2"));
            each.Roll();
        }

        using (IFile file = disk.Open("/data/t-0/00000000000000000000.log", FileOpen.ReadWrite))
            file.Write(damagedAt, new byte[] { 0x55 });
        await log.Store.Clean();
        Assert.Equal(["1:a=2"], other.Contents());
        Assert.Equal(-1, log.Log.State.CleanedTo);
        Assert.Empty(log.Store.Failures);
        Assert.DoesNotContain(disk.ListFiles("/data/t-0"), static name => name.EndsWith(".cleaned", StringComparison.Ordinal));
        Assert.Equal(0, await log.Store.Clean());
        Assert.Equal(ErrorCode.None, log.Write(("a", "3")).Error);
    }

    [Fact]
    public async Task A_log_that_is_not_compacted_is_not_cleaned()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { Compact = false });
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        Assert.Equal(0, await log.Store.Clean());
    }

    [Theory]
    [InlineData(DiskOperationKind.Create)]
    [InlineData(DiskOperationKind.Flush)]
    public async Task A_cleaning_ends_when_the_log_is_no_longer_compacted(DiskOperationKind during)
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind == during && operation.Path.EndsWith(".cleaned", StringComparison.Ordinal))
                log.Log.Config = CompactedLog.Config with { Compact = false, Delete = true };
        };
        Assert.Equal(0, await log.Store.Clean());
        Assert.Equal(["0:a=1", "1:a=2"], log.Contents());
        Assert.DoesNotContain(disk.ListFiles("/data/t-0"), static name => name.EndsWith(".cleaned", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Cleaning_waits_for_the_dirty_ratio()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { MinCleanableDirtyRatio = 0.5 });
        log.Write(("a", new string('1', 1000)));
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        log.Write(("a", new string('2', 100)));
        log.Roll();
        Assert.Equal(0, await log.Store.Clean());
        log.Write(("b", new string('2', 2000)));
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
    }

    [Fact]
    public async Task Records_older_than_max_compaction_lag_ms_are_cleaned_whatever_the_ratio()
    {
        CompactedLog log = await CompactedLog.New(
            disk,
            CompactedLog.Config with
            {
                MinCleanableDirtyRatio = 1,
                MaxCompactionLagMs = 10_000,
            }
        );
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        log.Store.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(0, await log.Store.Clean());
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a=2"], log.Contents());
    }

    [Fact]
    public async Task A_log_that_is_truncated_while_the_cleaner_reads_its_age_is_cleaned_later()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { MaxCompactionLagMs = 10_000 });
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        log = await log.Reopen(disk);
        bool isTruncated = false;
        disk.BeforeOperation += operation =>
        {
            if (isTruncated || operation.Kind != DiskOperationKind.Read)
                return;
            isTruncated = true;
            log.Log.TruncateTo(Offset.Zero);
        };
        Assert.Equal((0, true), (await log.Store.Clean(), isTruncated));
        log.Write(("a", "3"), ("a", "4"));
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a=4"], log.Contents());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3_000_000)]
    public async Task A_replaced_value_is_removed_after_max_compaction_lag_ms_without_further_appends(long aheadMs)
    {
        CompactedLog log = await CompactedLog.New(disk, WithDeadline);
        log.Append(TestBatch.Keyed(log.NowMs + aheadMs, ("a", "1"), ("a", null)));
        log.Commit();
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(10_000));
        Assert.Equal((0, 1), (await log.Store.Clean(), log.Log.SegmentCount));
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a="], log.Contents());

        long operations = disk.OperationCount;
        log.Store.Time.Advance(TimeSpan.FromDays(1));
        Assert.Equal((0, operations), (await log.Store.Clean(), disk.OperationCount));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restart_does_not_postpone_max_compaction_lag_ms(bool clean)
    {
        var dated = new SimulatedDisk(1, new FakeTimeProvider(TestStore.Epoch));
        CompactedLog log = await CompactedLog.New(dated, WithDeadline);
        log.Write(("a", "1"), ("a", "2"));
        log.Commit();
        log.Store.Time.Advance(TimeSpan.FromSeconds(11));
        log = await log.Reopen(dated, clean);
        log.Log.SetHighWatermark(log.Log.LogEndOffset);
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a=2"], log.Contents());
    }

    [Fact]
    public async Task With_both_lags_a_timestamp_in_the_future_waits_only_for_the_minimum_since_its_write()
    {
        var dated = new SimulatedDisk(1, new FakeTimeProvider(TestStore.Epoch));
        CompactedLog log = await CompactedLog.New(dated, WithDeadline with { MinCleanableDirtyRatio = 0, MinCompactionLagMs = 5000 });
        log.Append(TestBatch.Keyed(log.NowMs + 3_000_000, ("a", "1"), ("a", null)));
        log.Roll();
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(4999));
        Assert.Equal(0, await log.Store.Clean());
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a="], log.Contents());
    }

    [Fact]
    public async Task A_record_with_an_old_timestamp_is_compacted_after_a_tenth_of_max_compaction_lag_ms()
    {
        CompactedLog log = await CompactedLog.New(disk, WithDeadline);
        log.Append(TestBatch.Keyed(log.NowMs - 60_000, ("a", "1"), ("a", "2")));
        log.Commit();
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Equal(0, await log.Store.Clean());
        Assert.Null(log.Log.FindOverdueCompaction(log.NowMs));
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await log.Store.Clean());
    }

    [Fact]
    public async Task An_idle_log_without_max_compaction_lag_ms_is_not_touched()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("a", "2"));
        log.Commit();
        long operations = disk.OperationCount;
        log.Store.Time.Advance(TimeSpan.FromDays(400));
        Assert.Equal((0, operations), (await log.Store.Clean(), disk.OperationCount));
    }

    [Fact]
    public async Task An_overdue_compaction_tells_its_delay_until_it_is_done()
    {
        CompactedLog log = await CompactedLog.New(disk, WithDeadline);
        log.Write(("a", "1"), ("a", "2"));
        log.Commit();
        log.Store.Time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(new OverdueCompaction(5000, CompactionDelay.Cleaner), log.Log.FindOverdueCompaction(log.NowMs));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Null(log.Log.FindOverdueCompaction(log.NowMs));

        log.Write(("a", "3"));
        log.Commit();
        log.Store.Logs.LogCleaner.Logs.Postpone(log.Log);
        log.Store.Time.Advance(TimeSpan.FromSeconds(12));
        Assert.Equal(0, await log.Store.Clean());
        Assert.Equal(new OverdueCompaction(2000, CompactionDelay.Damage), log.Log.FindOverdueCompaction(log.NowMs));
    }

    [Fact]
    public async Task Records_younger_than_min_compaction_lag_ms_are_not_cleaned()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { MinCompactionLagMs = 10_000 });
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        log.Store.Time.Advance(TimeSpan.FromSeconds(5));
        log.Write(("a", "3"), ("a", "4"));
        log.Roll();
        Assert.Equal(0, await log.Store.Clean());
        log.Store.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:a=2", "2:a=3", "3:a=4"], log.Contents());
    }

    [Fact]
    public async Task Records_without_timestamps_have_the_age_of_their_file()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { MinCompactionLagMs = 10_000 });
        log.Append(TestBatch.Keyed(-1, ("a", "1"), ("a", "2")));
        log.Roll();
        disk.SetLastModified("/data/t-0/00000000000000000000.log", TestStore.Epoch);
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(9_999));
        Assert.Equal(0, await log.Store.Clean());
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await log.Store.Clean());
    }

    [Fact]
    public async Task The_cleaned_offset_is_in_the_checkpoint_after_a_restart()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(2, OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.Cleaner)[Partition]);
        log = await log.Reopen(disk, clean: false);
        Assert.Equal(2, log.Log.State.CleanedTo);
    }

    [Fact]
    public async Task Records_appended_after_a_truncation_are_dirty()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"));
        log.Write(("b", "1"));
        log.Roll();
        await log.Store.Clean();
        log.Log.TruncateTo((Offset)1);
        Assert.Equal(1, OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.Cleaner)[Partition]);
        log.Write(("b", "2"));
        log.Write(("b", "3"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["0:a=1", "2:b=3"], log.Contents());
    }

    [Fact]
    public async Task A_cleaner_checkpoint_above_the_log_end_is_ignored()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        log.Log.State.CleanedTo = 50;
        Assert.False(DirtySection.MayExist(log.Log.State));
        log.Log.State.CleanedTo = 0;
        Assert.Equal(0, DirtySection.Of(log.Log.State, log.NowMs).FirstDirty);
    }

    [Fact]
    public async Task A_recreated_log_does_not_inherit_the_checkpoint()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"));
        log.Roll();
        await log.Store.Clean();
        log.Store.Logs.Delete(Partition);
        log.Store.Create("t", CompactedLog.Config);
        Assert.Empty(OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.Cleaner));
    }

    [Fact]
    public async Task Cleaning_starts_at_a_log_start_above_the_checkpoint()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("b", "1"));
        log.Roll();
        await log.Store.Clean();
        for (int i = 0; i < 4; i++)
        {
            log.Write(("a", $"{i}"), ("b", $"{i}"));
            log.Roll();
        }

        Assert.Equal(ErrorCode.None, log.Log.DeleteRecords((Offset)5));
        Assert.Equal(ErrorCode.None, log.Log.PersistLogStart());
        await log.Store.Clean();
        Assert.Equal(["8:a=3", "9:b=3"], log.Contents());
        Assert.Equal(10, log.Log.State.CleanedTo);
        Assert.Equal(5, log.Log.LogStartOffset.Value);
    }

    [Fact]
    public async Task Retention_bytes_applies_to_compacted_logs_with_delete_policy()
    {
        CompactedLog log = await CompactedLog.New(
            disk,
            CompactedLog.Config with
            {
                Delete = true,
                RetentionBytes = 300,
                SegmentBytes = 400,
            }
        );
        for (int i = 0; i < 6; i++)
        {
            log.Write(($"k{i}", new string('v', 150)));
            log.Commit();
        }

        log.Roll();
        await log.Store.Clean();
        Assert.True(log.Log.DeleteOldSegments() > 0);
        Assert.True(log.Log.LogStartOffset > 0);
        Assert.Equal("5", log.Contents()[^1][..1]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-24)]
    public void The_cleaner_runs_periodically_and_within_its_io_budget(int clockMovedByHours) =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Cleaner = new CleanerOptions { BackoffMs = 1000, IoBytesPerSecondMax = 10_000 };
                var config = CompactedLog.Config with { SegmentBytes = 1 << 20 };
                PartitionLog log = store.Create("t", config);
                for (int i = 0; i < 200; i++)
                    log.AppendAsLeader(
                        TestBatch.Keyed(store.NowMs, ($"k{i % 3}", new string('v', 1000))),
                        new AppendContext((LeaderEpoch)1)
                    );
                log.Roll();
                log.RequestFlush();
                while (log.FlushedOffset < log.LogEndOffset)
                    await store.Pass(TimeSpan.FromMilliseconds(10));
                log.SetHighWatermark(log.LogEndOffset);
                store.Logs.Start();
                // 200 kB are read twice, which takes 40 seconds. Each pause follows its step.
                await store.Pass(TimeSpan.FromSeconds(25));
                Assert.Equal(-1, log.State.CleanedTo);
                store.MoveClock(TimeSpan.FromHours(clockMovedByHours));
                await store.Pass(TimeSpan.FromSeconds(60));
                Assert.Equal(200, log.State.CleanedTo);
                Assert.Equal(3, LogReading.Consume(log, log.LogEndOffset).Count);
            },
            limit: TimeSpan.FromMinutes(10)
        );

    [Fact]
    public void A_cleaning_continues_after_the_files_it_replaced_are_deleted() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Cleaner = new CleanerOptions
                {
                    BackoffMs = 1000,
                    IoBytesPerSecondMax = 2000,
                    IoBufferBytes = 1,
                };
                PartitionLog log = store.Create("t", CompactedLog.Config with { SegmentBytes = 1000, FileDeleteDelayMs = 0 });
                store.Logs.Start();
                for (int round = 1; round < 3; round++)
                {
                    for (int i = 0; i < 20; i++)
                        log.AppendAsLeader(
                            TestBatch.Keyed(store.NowMs, ($"k{i}", new string('v', 300))),
                            new AppendContext((LeaderEpoch)1)
                        );
                    log.Roll();
                    log.RequestFlush();
                    while (log.FlushedOffset < log.LogEndOffset)
                        await store.Pass(TimeSpan.FromMilliseconds(10));
                    log.SetHighWatermark(log.LogEndOffset);
                    await store.Pass(TimeSpan.FromMinutes(2));
                    Assert.Equal(20 * round, log.State.CleanedTo);
                }

                Assert.Equal(20, LogReading.Consume(log, log.LogEndOffset).Count);
            },
            limit: TimeSpan.FromMinutes(20)
        );

    [Fact]
    public void Deleting_a_log_during_its_cleaning_is_no_failure() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Cleaner = new CleanerOptions { BackoffMs = 100, IoBytesPerSecondMax = 50_000 };
                PartitionLog log = store.Create("t", CompactedLog.Config);
                PartitionLog other = store.Create("other", CompactedLog.Config);
                foreach (PartitionLog each in new[] { log, other })
                {
                    for (int i = 0; i < 100; i++)
                        each.AppendAsLeader(
                            TestBatch.Keyed(store.NowMs, ("k", new string('v', each == log ? 2000 : 1000))),
                            new AppendContext((LeaderEpoch)1)
                        );
                    each.Roll();
                    each.RequestFlush();
                    while (each.FlushedOffset < each.LogEndOffset)
                        await store.Pass(TimeSpan.FromMilliseconds(10));
                    each.SetHighWatermark(each.LogEndOffset);
                }

                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(2));
                store.Logs.Delete(Partition);
                await store.Pass(TimeSpan.FromSeconds(60));
                Assert.False(other.Directory.IsOffline);
                Assert.Equal(100, other.State.CleanedTo);
            },
            limit: TimeSpan.FromMinutes(10)
        );
}
