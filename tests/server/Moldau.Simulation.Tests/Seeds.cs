using System.Collections.Concurrent;
using System.Diagnostics;

namespace Moldau.Simulation.Tests;

/// <summary>Plays many seeds, on every processor: worlds share nothing.</summary>
internal static class Seeds
{
    /// <summary>
    /// The number of worlds at a time. Without a bound the thread pool begins ever more of them, and the garbage collector spends its time
    /// on those that are not finished.
    /// </summary>
    public static ParallelOptions OneForEachProcessor { get; } = new() { MaxDegreeOfParallelism = Environment.ProcessorCount };

    /// <summary>Plays them all. Returns those that fail, by seed.</summary>
    public static SortedDictionary<ulong, Exception> PlayAll(ulong first, int count, Action<ulong> play)
    {
        ConcurrentDictionary<ulong, Exception> failures = new();
        Parallel.For(0, count, OneForEachProcessor, index => Play(first + (ulong)index, play, failures));
        return new(failures);
    }

    /// <summary>Plays seeds from one on until a time has passed. Returns how many, and those that fail.</summary>
    public static (int Count, SortedDictionary<ulong, Exception> Failures) PlayFor(ulong first, TimeSpan time, Action<ulong> play)
    {
        ConcurrentDictionary<ulong, Exception> failures = new();
        var watch = Stopwatch.StartNew();
        int count = 0;
        Parallel.For(0, Environment.ProcessorCount, _ =>
        {
            while (watch.Elapsed < time)
                Play(first + (ulong)Interlocked.Increment(ref count) - 1, play, failures);
        });
        return (count, new(failures));
    }

    /// <summary>Plays seeds until one fails, and returns it; null when none does.</summary>
    public static (ulong Seed, Exception Failure)? PlayUntilFailure(ulong first, int count, Action<ulong> play)
    {
        ConcurrentDictionary<ulong, Exception> failures = new();
        Parallel.For(0, count, OneForEachProcessor, (index, loop) =>
        {
            Play(first + (ulong)index, play, failures);
            if (!failures.IsEmpty)
                loop.Break();
        });
        return failures.IsEmpty ? null : failures.Select(static each => (each.Key, each.Value)).MinBy(static each => each.Key);
    }

    private static void Play(ulong seed, Action<ulong> play, ConcurrentDictionary<ulong, Exception> failures)
    {
        try
        {
            play(seed);
        }
        catch (Exception failure)
        {
            // Whatever it is, it is this seed's outcome.
            failures[seed] = failure;
        }
    }
}
