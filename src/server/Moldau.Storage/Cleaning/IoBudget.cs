namespace Moldau.Storage.Cleaning;

/// <summary>Limits the bytes per second that all cleaner loops read and write. Thread-safe.</summary>
internal sealed class IoBudget(double bytesPerSecondMax)
{
    private readonly Lock gate = new();
    private double freeAtMs;

    /// <summary>Gets the bytes to process per step: those of a quarter of a second, so that no pause is long.</summary>
    public int StepBytes => (int)Math.Clamp(bytesPerSecondMax / 4, Limits.CleanerStepBytesMin, Limits.CleanerStepBytesMax);

    /// <summary>Counts bytes that were read or written. Returns the pause in ms that keeps the rate. The clock only runs forward.</summary>
    public long Spend(long bytes, long nowMs)
    {
        lock (gate)
        {
            freeAtMs = Math.Max(freeAtMs, nowMs) + bytes / bytesPerSecondMax * 1000;
            return (long)Math.Ceiling(Math.Min(freeAtMs - nowMs, Limits.HousekeepingSleepMs));
        }
    }
}
