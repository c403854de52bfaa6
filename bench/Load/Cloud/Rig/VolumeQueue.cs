namespace Moldau.Load.Cloud.Rig;

/// <summary>Represents what a volume is provisioned with.</summary>
internal sealed record VolumeLimits(double LatencyMs, double Iops, double MegabytesPerSecond)
{
    public static VolumeLimits None { get; } = new(0, double.PositiveInfinity, double.PositiveInfinity);

    /// <summary>Returns the limits of a volume on which everything takes a number of times as long.</summary>
    public VolumeLimits Slowed(double times) => new(LatencyMs * times, Iops / times, MegabytesPerSecond / times);

    /// <summary>Returns the least time that the volume needs for some writes.</summary>
    public double SecondsFor(VolumeCounts counts) => Math.Max(counts.Writes / Iops, counts.WrittenBytes / 1e6 / MegabytesPerSecond);
}

/// <summary>Represents the work that a volume has been given.</summary>
internal readonly record struct VolumeCounts(double Writes, double WrittenBytes, double ReadBytes)
{
    public VolumeCounts Since(VolumeCounts earlier) =>
        new(Writes - earlier.Writes, WrittenBytes - earlier.WrittenBytes, ReadBytes - earlier.ReadBytes);
}

/// <summary>
/// Decides when the operations of a volume complete: each waits for its turn under both caps, and then for the latency. Times are in
/// seconds. Thread-safe.
/// </summary>
internal sealed class VolumeQueue
{
    /// <summary>How much unused capacity a volume saves up.</summary>
    public const double CreditSeconds = 0.02;

    private readonly Lock gate = new();
    private double operationsPaidAt,
        bytesPaidAt,
        resumesAt;
    private VolumeCounts counts;

    public VolumeLimits Limits { get; set; } = VolumeLimits.None;

    public VolumeCounts Counts
    {
        get
        {
            lock (gate)
                return counts;
        }
    }

    /// <summary>Lets no further operation begin before a time.</summary>
    public void StallUntil(double time)
    {
        lock (gate)
            resumesAt = time;
    }

    /// <summary>Counts an operation, and returns when it completes.</summary>
    public double Admit(double now, int bytes, bool isWrite)
    {
        lock (gate)
        {
            counts = isWrite
                ? counts with
                {
                    Writes = counts.Writes + 1,
                    WrittenBytes = counts.WrittenBytes + bytes,
                }
                : counts with
                {
                    ReadBytes = counts.ReadBytes + bytes,
                };
            (VolumeLimits limits, double earliest) = (Limits, Math.Max(now, resumesAt));
            operationsPaidAt = Math.Max(operationsPaidAt, earliest - CreditSeconds) + 1 / limits.Iops;
            bytesPaidAt = Math.Max(bytesPaidAt, earliest - CreditSeconds) + bytes / 1e6 / limits.MegabytesPerSecond;
            return Math.Max(earliest, Math.Max(operationsPaidAt, bytesPaidAt)) + limits.LatencyMs / 1000;
        }
    }
}
