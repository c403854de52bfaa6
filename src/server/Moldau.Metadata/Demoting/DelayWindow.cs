using Moldau.Protocol;

namespace Moldau.Metadata.Demoting;

/// <summary>Keeps the last samples of a delay, of which a broker takes at most one a second. Not thread-safe.</summary>
/// <param name="directory">The log directory; null for the process.</param>
public sealed class DelayWindow(Uuid? directory)
{
    private const int Samples = 10;

    /// <summary>The samples that may be below the sustained delay.</summary>
    private const int Exceptions = 2;

    /// <summary>The age at which a sample is dropped. Enough for flushes of 9 s, from which on a disk counts as hanging.</summary>
    private const long AgeMaxMs = 90_000;

    /// <summary>The age up to which the last sample tells of the present, beyond its own duration.</summary>
    private const long FreshMs = 2_000;

    private readonly Queue<(long AtMs, int DelayMs, long BytesPerSecond)> samples = new();
    private (long AtMs, int DelayMs, long BytesPerSecond) last;

    /// <summary>Adds a sample.</summary>
    public void Add(long nowMs, long delayMs, long bytesPerSecond)
    {
        if (samples.Count == Samples)
            samples.Dequeue();
        last = (nowMs, (int)Math.Clamp(delayMs, 0, int.MaxValue), bytesPerSecond);
        samples.Enqueue(last);
    }

    /// <summary>Returns the summary; null while there are too few recent samples.</summary>
    public RecentDelay? Summarize(long nowMs)
    {
        if (samples.Count < Samples || nowMs - samples.Peek().AtMs > AgeMaxMs)
            return null;
        int[] sorted = [.. samples.Select(static each => each.DelayMs).Order()];
        // A directory with few writes keeps its samples for longer than the peers, which may have been just as slow then.
        int sustainedMs = nowMs - last.AtMs > FreshMs + last.DelayMs ? 0 : Math.Min(sorted[Exceptions], last.DelayMs);
        return new RecentDelay(directory, sustainedMs, sorted[Samples / 2], samples.Sum(static each => each.BytesPerSecond) / Samples);
    }
}
