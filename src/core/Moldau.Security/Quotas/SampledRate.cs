namespace Moldau.Security.Quotas;

/// <summary>
/// Measures an amount per second over the last windows, with the arithmetic of Kafka's quotas: the same requests are throttled for the same
/// time. A burst counts until its window has passed.
/// </summary>
public sealed class SampledRate(QuotaWindows windows)
{
    // One more than the windows: the oldest may still overlap the measured time.
    private readonly Sample[] samples = new Sample[windows.Count + 1];
    private int count,
        current;

    // Apart from the samples, whose times a measurement renews when they have expired.
    private long recordedMs;

    /// <summary>Adds an amount; a negative one takes back what was added.</summary>
    public void Record(double amount, long nowMs)
    {
        if (count == 0)
            Begin(0, nowMs);
        else if (nowMs - samples[current].StartMs >= windows.SizeMs)
            Begin((current + 1) % samples.Length, nowMs);
        samples[current].Amount += amount;
        samples[current].LastMs = recordedMs = nowMs;
    }

    /// <summary>Returns the amount per second.</summary>
    public double PerSecond(long nowMs)
    {
        long elapsedMs = ElapsedMs(nowMs);
        double total = 0;
        for (int i = 0; i < count; i++)
            total += samples[i].Amount;
        return total / (elapsedMs / 1000.0);
    }

    /// <summary>Returns for how many milliseconds nothing may be added until the rate is back at its limit; 0 if it is not above.</summary>
    public int ThrottleMs(double limit, long nowMs)
    {
        double rate = PerSecond(nowMs);
        return rate <= limit ? 0 : Rounded((rate - limit) / limit * ElapsedMs(nowMs));
    }

    /// <summary>Returns whether nothing counts any more, so that a new instance can take the place of this one.</summary>
    public bool IsIdle(long nowMs) => count == 0 || nowMs - recordedMs >= windows.TotalMs;

    /// <summary>Returns a number of milliseconds as responses carry it.</summary>
    internal static int Rounded(double milliseconds) => milliseconds >= int.MaxValue ? int.MaxValue : (int)Math.Floor(milliseconds + 0.5);

    private void Begin(int index, long nowMs)
    {
        current = index;
        count = Math.Max(count, index + 1);
        samples[index] = new Sample { StartMs = nowMs, LastMs = nowMs };
    }

    // All windows but the current one count in full, however short the measurement: otherwise the first request would already exceed the
    // limit.
    private long ElapsedMs(long nowMs)
    {
        long oldestMs = nowMs;
        for (int i = 0; i < count; i++)
        {
            if (nowMs - samples[i].LastMs >= windows.TotalMs)
                samples[i] = new Sample { StartMs = nowMs, LastMs = nowMs };
            oldestMs = Math.Min(oldestMs, samples[i].StartMs);
        }

        long elapsedMs = nowMs - oldestMs;
        long missing = windows.Count - 1 - (elapsedMs / windows.SizeMs);
        return Math.Max(1, missing > 0 ? elapsedMs + (missing * windows.SizeMs) : elapsedMs);
    }

    private struct Sample
    {
        public long StartMs,
            LastMs;
        public double Amount;
    }
}
