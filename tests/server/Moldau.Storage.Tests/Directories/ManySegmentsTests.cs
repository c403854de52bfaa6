using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Segments;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests that the work under the lock of a log does not grow with the number of segments that an operation removes.</summary>
public sealed class ManySegmentsTests
{
    private const int Segments = 400;

    // A segment has up to five files, and a swap renames those of the cleaned one too.
    private const int OperationsMax = 6 * Limits.SegmentsPerStep;

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData("retention.bytes", Segments - 1)]
    [InlineData("retention.ms", Segments)]
    [InlineData("trim", Segments - 2)]
    public async Task The_first_segments_are_removed_in_steps(string cause, long start)
    {
        CompactedLog log = await FillAsync(CompactedLog.Config with { Compact = false, Delete = true });
        log.Store.Time.Advance(TimeSpan.FromSeconds(1));
        Dictionary<LogSegment[], int> steps = CountOperationsUnderLock(log.Log);

        if (cause == "trim")
            log.Log.DeleteRecords((Offset)start);
        else
            log.Log.Config = cause == "retention.ms" ? log.Log.Config with { RetentionMs = 1 } : log.Log.Config with { RetentionBytes = 1 };
        Storage.Directories.Housekeeping.Retain(log.Log, log.Log.Directory.Logger, log.NowMs);

        Assert.InRange(steps.Values.Max(), 1, OperationsMax);
        Assert.Equal((start, start), (log.Log.State.Segments[0].BaseOffset, log.Log.State.Recovery.Snapshots[0]));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(0, true)]
    [InlineData(1000, true)]
    public async Task A_truncation_removes_segments_in_steps(long offset, bool isFull)
    {
        CompactedLog log = await FillAsync(CompactedLog.Config with { Compact = false });
        Dictionary<LogSegment[], int> steps = CountOperationsUnderLock(log.Log);

        Assert.Equal(ErrorCode.None, isFull ? log.Log.TruncateFullyAndStartAt((Offset)offset) : log.Log.TruncateTo((Offset)offset));

        Assert.InRange(steps.Values.Max(), 1, OperationsMax);
        log = await log.Reopen(disk, clean: false);
        Assert.Equal((offset, isFull ? 0 : 3), (log.Log.LogEndOffset.Value, log.Contents().Length));
        Assert.Empty(log.Log.Damage);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(Segments - 3, false)]
    [InlineData(1000, true)]
    public async Task A_log_without_snapshots_is_truncated_in_steps_and_keeps_its_producers(long offset, bool isFull)
    {
        CompactedLog log = await FillAsync(CompactedLog.Config with { Compact = false });
        DeleteSnapshots(log.Log);
        Dictionary<LogSegment[], int> steps = CountOperationsUnderLock(log.Log);

        Assert.Equal(ErrorCode.None, isFull ? log.Log.TruncateFullyAndStartAt((Offset)offset) : log.Log.TruncateTo((Offset)offset));

        Assert.InRange(steps.Values.Max(), 1, OperationsMax);
        Assert.Equal(isFull ? [] : [(int)offset - 1], log.Log.ActiveProducers().Select(static producer => producer.LastSequence));
        log = await log.Reopen(disk, clean: false);
        Assert.Equal((offset, isFull ? 0 : offset), (log.Log.LogEndOffset.Value, log.Contents().Length));
        Assert.Empty(log.Log.Damage);
    }

    [Fact]
    public async Task A_log_that_starts_over_removes_the_segments_below_its_start_in_steps()
    {
        CompactedLog log = await FillAsync(CompactedLog.Config with { Compact = false });
        log.Log.DeleteRecords((Offset)(Segments - 2));
        Dictionary<LogSegment[], int> steps = CountOperationsUnderLock(log.Log);

        Assert.Equal(ErrorCode.None, log.Log.TruncateFullyAndStartAt((Offset)1000));

        Assert.InRange(steps.Values.Max(), 1, OperationsMax);
        log = await log.Reopen(disk, clean: false);
        Assert.Equal((1000, 1000), (log.Log.LogStartOffset.Value, log.Log.LogEndOffset.Value));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_epoch_that_begins_between_two_steps_of_a_truncation_continues_a_whole_log(bool hasSnapshots)
    {
        CompactedLog log = await FillAsync(CompactedLog.Config with { Compact = false });
        if (!hasSnapshots)
            DeleteSnapshots(log.Log);
        Offset end = Offset.None;
        disk.BeforeOperation += _ =>
        {
            if (end == Offset.None && log.Log.LogEndOffset < Segments && !log.Log.State.Gate.IsHeldByCurrentThread)
                log.Log.TryBeginEpoch((LeaderEpoch)2, out end);
        };

        Assert.Equal(ErrorCode.FencedLeaderEpoch, log.Log.TruncateTo((Offset)3, leaderEpoch: 1));

        Assert.InRange(end.Value, 4, Segments - 1);
        Assert.Equal(end.Value - 1, Assert.Single(log.Log.ActiveProducers()).LastSequence);
        AppendResult appended = log.Log.AppendAsLeader(TestBatch.Keyed(log.NowMs, ("new", "1")), new AppendContext((LeaderEpoch)2));
        Assert.Equal(end, appended.BaseOffset);
        log.Commit();
        disk.PowerCut();
        await using TestStore restarted = await TestStore.Open(disk, "/data", log.Log.Config);
        string[] contents = new CompactedLog(restarted, restarted["t", 0]).Contents();
        Assert.Equal([.. Enumerable.Range(0, (int)end.Value).Select(static i => $"{i}:k={i}"), $"{end.Value}:new=1"], contents);
    }

    [Fact]
    public async Task The_cleaner_swaps_small_segments_in_steps()
    {
        CompactedLog log = await FillAsync(CompactedLog.Config);
        Dictionary<LogSegment[], int> steps = CountOperationsUnderLock(log.Log);

        Assert.Equal(1, await log.Store.Clean());

        Assert.InRange(steps.Values.Max(), 1, OperationsMax);
        Assert.Equal([$"{Segments - 1}:k={Segments - 1}"], log.Contents());
    }

    private async Task<CompactedLog> FillAsync(LogConfig config)
    {
        CompactedLog log = await CompactedLog.New(disk, config with { FileDeleteDelayMs = 60_000 });
        Fill(log, Segments);
        return log;
    }

    /// <summary>Appends segments with one record of an idempotent producer each.</summary>
    internal static void Fill(CompactedLog log, int segments)
    {
        for (int i = 0; i < segments; i++)
        {
            var producer = new RecordBatchOptions
            {
                ProducerId = (ProducerId)7,
                ProducerEpoch = 0,
                BaseSequence = i,
            };
            log.Append(TestBatch.Keyed(producer, log.NowMs - 2 * (segments - i), ("k", $"{i}")));
            log.Log.Roll();
        }

        log.Commit();
    }

    /// <summary>Leaves only the latest producer snapshot, as Apache Kafka before 2.8 did.</summary>
    internal static void DeleteSnapshots(PartitionLog log)
    {
        lock (log.State.Gate)
            Storage.Recovery.StraySnapshots.Delete(log.State, offset => offset < log.LogEndOffset);
    }

    // Each step replaces the list of segments.
    private Dictionary<LogSegment[], int> CountOperationsUnderLock(PartitionLog log)
    {
        Dictionary<LogSegment[], int> steps = [];
        disk.BeforeOperation += _ =>
        {
            if (log.State.Gate.IsHeldByCurrentThread)
                steps[log.State.Segments] = steps.GetValueOrDefault(log.State.Segments) + 1;
        };
        return steps;
    }
}
