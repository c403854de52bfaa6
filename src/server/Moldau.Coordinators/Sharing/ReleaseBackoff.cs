namespace Moldau.Coordinators.Sharing;

/// <summary>Represents how long a record waits after it was released, or its lock has expired (KIP-1395).</summary>
/// <param name="FirstMs">The wait after the first delivery.</param>
/// <param name="Doubles">Whether it doubles with each further delivery.</param>
/// <param name="LongestMs">The limit of all waits, with their jitter.</param>
public sealed record ReleaseBackoff(int FirstMs, bool Doubles, int LongestMs)
{
    /// <summary>Records are delivered again at once.</summary>
    public static readonly ReleaseBackoff Off = new(0, Doubles: false, 0);

    /// <summary>Waits vary by a fifth in both directions, as those of clients do (KIP-580).</summary>
    private const int JitterDivisor = 5;

    /// <summary>Returns when records that are given back now may be delivered again; 0 for at once.</summary>
    internal long DueMs(long nowMs, in RecordRange range)
    {
        int doublings = Doubles ? Math.Clamp(range.Deliveries - 1, 0, 31) : 0;
        long waitMs = Math.Min((long)FirstMs << doublings, LongestMs);
        if (waitMs == 0)
            return 0;
        long shortestMs = waitMs - waitMs / JitterDivisor;
        long longestMs = Math.Min(waitMs + waitMs / JitterDivisor, LongestMs);
        return nowMs + shortestMs + Scatter(nowMs, range.First) % (longestMs - shortestMs + 1);
    }

    // A core has no random numbers. Fibonacci hashing spreads neighbouring offsets and times over 32 bits.
    private static long Scatter(long nowMs, long offset) => (long)(unchecked((ulong)(offset * 31 + nowMs) * 0x9E3779B97F4A7C15) >> 32);
}
