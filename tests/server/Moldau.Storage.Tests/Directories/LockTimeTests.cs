using System.Runtime.InteropServices;
using Moldau.Protocol;
using Moldau.Storage.Directories;
using Moldau.Storage.Tests.Cleaning;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Tests.Directories;

/// <summary>
/// Measures for how much CPU time an operation on 20,000 segments holds the lock of their log, on a real file system.
/// <see cref="ManySegmentsTests"/> counts the calls instead.
/// </summary>
[Trait("category", "long")]
[CollectionDefinition(nameof(LockTimeTests), DisableParallelization = true), Collection(nameof(LockTimeTests))]
public sealed partial class LockTimeTests : IDisposable
{
    private const int Segments = 20_000;

    private static readonly LogConfig Plain = CompactedLog.Config with { Compact = false, Delete = true, FileDeleteDelayMs = 60_000 };

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-lock-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData(1, -1)]
    [InlineData(-1, 1)]
    public async Task Retention_holds_the_lock_briefly(long bytes, long ms)
    {
        await using TestStore store = await FillAsync(Plain);
        PartitionLog log = store["t", 0];
        store.Time.Advance(TimeSpan.FromSeconds(1));
        log.Config = Plain with { RetentionBytes = bytes, RetentionMs = ms };

        Measure(log, () => Housekeeping.Retain(log, log.Directory.Logger, log.Directory.NowMs));

        Assert.InRange(log.SegmentCount, 1, 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Truncations_hold_the_lock_briefly(bool hasSnapshots)
    {
        await using TestStore store = await FillAsync(Plain);
        PartitionLog log = store["t", 0];
        if (!hasSnapshots)
            ManySegmentsTests.DeleteSnapshots(log);

        Measure(log, () => Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)(Segments / 2))));
        Measure(log, () => Assert.Equal(ErrorCode.None, log.TruncateFullyAndStartAt((Offset)Segments)));

        Assert.Equal(1, log.SegmentCount);
    }

    [Fact]
    public async Task Compaction_holds_the_lock_briefly()
    {
        await using TestStore store = await FillAsync(Plain with { Compact = true, Delete = false });
        PartitionLog log = store["t", 0];

        Measure(log, () => Assert.True(store.Clean().IsCompletedSuccessfully));

        Assert.Single(new CompactedLog(store, log).Contents());
    }

    [Fact]
    public async Task Tiering_holds_the_lock_briefly()
    {
        await using TestStore store = await FillAsync(Plain with { IsTiered = true, LocalRetentionBytes = 1 });
        PartitionLog log = store["t", 0];

        Measure(log, () => new LocalPart(log).ConfirmTiered(Segments, log.Epochs));
        Measure(log, () => Housekeeping.Retain(log, log.Directory.Logger, log.Directory.NowMs));

        Assert.Equal((0, Segments - 1), (log.LogStartOffset.Value, log.LocalStartOffset.Value));
    }

    [Fact]
    public async Task A_move_and_a_deletion_hold_the_lock_briefly()
    {
        // The copy is rolled by the timestamps of its records.
        await using TestStore store = await FillAsync(Plain with { SegmentMs = 1 });
        PartitionLog log = store["t", 0];
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.Single(directory => directory != log.Directory));

        Measure(log, () =>
        {
            while (move.Outcome == MoveOutcome.Copied)
                move.Step(1 << 20);
        });

        Assert.Equal((MoveOutcome.Moved, Segments), (move.Outcome, log.SegmentCount));
        Measure(log, () => Assert.True(store.Logs.Delete(log.Partition)));
    }

    // Another thread takes the lock every millisecond. The CPU time of this one in between is an upper bound for its holds. A garbage
    // collection stops all threads, with or without the lock, and is therefore subtracted.
    private static void Measure(PartitionLog log, Action operation)
    {
        Assert.Equal(0, GetCpuClock(GetThread(), out int clock));
        List<(double CpuMs, double CollectionMs)> marks = [Mark(clock)];
        using var done = new ManualResetEventSlim();
        var probe = new Thread(() =>
        {
            while (!done.Wait(1))
            {
                lock (log.State.Gate)
                    marks.Add(Mark(clock));
            }
        });
        probe.Start();
        try
        {
            operation();
        }
        finally
        {
            done.Set();
            probe.Join();
        }

        marks.Add(Mark(clock));
        var gaps = marks.Zip(marks.Skip(1), static (from, to) =>
            (CpuMs: to.CpuMs - from.CpuMs, CollectionMs: to.CollectionMs - from.CollectionMs)
        );
        double longestMs = gaps.Max(static gap => gap.CpuMs - gap.CollectionMs);
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"at most {longestMs:0.0} ms, with garbage collections {gaps.Max(static gap => gap.CpuMs):0.0} ms, "
                + $"of {marks[^1].CpuMs - marks[0].CpuMs:0} ms"
        );
        Assert.InRange(longestMs, 0, 50);
    }

    private static (double CpuMs, double CollectionMs) Mark(int clock)
    {
        Span<long> time = stackalloc long[2];
        Assert.Equal(0, GetTime(clock, time));
        return (time[0] * 1e3 + time[1] / 1e6, GC.GetTotalPauseDuration().TotalMilliseconds);
    }

    [LibraryImport("libc", EntryPoint = "pthread_self")]
    private static partial nint GetThread();

    [LibraryImport("libc", EntryPoint = "pthread_getcpuclockid")]
    private static partial int GetCpuClock(nint thread, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, Span<long> time);

    private async Task<TestStore> FillAsync(LogConfig config)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "not on this machine: the CPU time of a thread is read as on Linux");
        TestStore store = await TestStore.Open(
            new UnflushedFileSystem(),
            $"{folder}/a,{folder}/b",
            config,
            FlushPolicy.PageCache,
            pauses: true
        );
        ManySegmentsTests.Fill(new CompactedLog(store, store.Create("t", config)), Segments);
        return store;
    }
}
