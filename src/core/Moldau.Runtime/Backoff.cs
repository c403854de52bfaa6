using System.Buffers.Binary;

namespace Moldau.Runtime;

/// <summary>Computes exponential backoff with a jitter of 20%, so that clients and nodes do not retry in step (KIP-580).</summary>
public sealed class Backoff(IScheduler scheduler, TimeSpan first, TimeSpan longest)
{
    private const double Jitter = 0.2;
    private const int DoublingsMax = 30;
    private int failures;

    /// <summary>Returns the pause before the next attempt.</summary>
    public TimeSpan Next() => After(failures++);

    /// <summary>Starts again with the shortest pause, after a success.</summary>
    public void Reset() => failures = 0;

    /// <summary>Returns the pause that follows a number of earlier pauses, for callers that count them. Thread-safe.</summary>
    public TimeSpan After(int earlier)
    {
        Span<byte> random = stackalloc byte[sizeof(uint)];
        scheduler.FillRandom(random);
        double factor = 1 - Jitter + (2 * Jitter * (BinaryPrimitives.ReadUInt32LittleEndian(random) / (double)uint.MaxValue));
        return TimeSpan.FromMilliseconds(WithoutJitter(first, longest, earlier).TotalMilliseconds * factor);
    }

    /// <summary>Returns the pause that follows a number of earlier pauses, where its length is configured or no herd can form.</summary>
    public static TimeSpan WithoutJitter(TimeSpan first, TimeSpan longest, int earlier)
    {
        double ticks = first.Ticks * Math.Pow(2, Math.Clamp(earlier, 0, DoublingsMax));
        return ticks < longest.Ticks ? TimeSpan.FromTicks((long)ticks) : longest;
    }
}
