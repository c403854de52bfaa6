using Moldau.Runtime;

namespace Moldau.Storage.Scheduling;

/// <summary>
/// Notices that the kernel makes writes to the page cache wait, as it does at its limit of dirty pages. Thread-safe; takes no lock.
/// </summary>
/// <remarks>
/// A write is blocked if it lasts long and its thread sleeps in it. The clock alone would take a busy processor for a slow disk. Counting
/// the sleeps costs a system call for each write, so they are counted only for a while after a long write.
/// </remarks>
internal sealed class BlockedWrites(IScheduler scheduler)
{
    // Writing 1 MiB to the page cache takes about 0.5 ms.
    private static readonly TimeSpan LongWrite = TimeSpan.FromMilliseconds(10);

    // The longest pause that Linux imposes on a writer.
    private static readonly TimeSpan LikelyTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan CountingTime = TimeSpan.FromSeconds(1);

    private readonly long createdAt = scheduler.Time.GetTimestamp();

    // Ticks of Now.
    private long countsUntil,
        likelyUntil;

    /// <summary>Gets whether a write was blocked so recently that the next one is likely to be.</summary>
    public bool AreLikely => Volatile.Read(ref likelyUntil) is > 0 and var until && Now.Ticks < until;

    private TimeSpan Now => scheduler.Time.GetElapsedTime(createdAt);

    /// <summary>Called before a write.</summary>
    public WriteStart Begin()
    {
        TimeSpan now = Now;
        return new WriteStart(now, now.Ticks < Volatile.Read(ref countsUntil) ? scheduler.CountSleeps() : null);
    }

    /// <summary>Called after a write, on the same thread.</summary>
    public void End(in WriteStart start)
    {
        TimeSpan now = Now;
        if (now - start.Time <= LongWrite)
            return;
        Volatile.Write(ref countsUntil, (now + CountingTime).Ticks);
        // Where the system does not count sleeps, the clock decides.
        if (scheduler.CountSleeps() is not { } sleeps || sleeps > start.Sleeps)
            Volatile.Write(ref likelyUntil, (now + LikelyTime).Ticks);
    }
}

/// <summary>Represents the beginning of a write to the page cache.</summary>
/// <param name="Time">The time.</param>
/// <param name="Sleeps">How often the thread had slept; null if that was not counted.</param>
internal readonly record struct WriteStart(TimeSpan Time, long? Sleeps);
