using Moldau.Runtime.Files;

namespace Moldau.Storage.Scheduling;

/// <summary>Represents what has been measured of a volume. A value is zero until it has been seen.</summary>
public sealed record VolumeReadings
{
    /// <summary>Gets the time of the fastest write of the journal in the last minutes with such writes.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Gets the most operations per second that the device has recently completed while writes queued.</summary>
    public double Iops { get; init; }

    /// <summary>Gets the most bytes per second that the device has recently transferred while writes queued.</summary>
    public double BytesPerSecond { get; init; }

    /// <summary>Gets the share of about the last minute in which writes have queued, with the device near <see cref="Iops"/>.</summary>
    public double IopsSaturation { get; init; }

    /// <summary>Gets the same share with the device near <see cref="BytesPerSecond"/>. A time can count for both.</summary>
    public double BandwidthSaturation { get; init; }

    /// <summary>Gets <see cref="IBlockDevice.ReadTarget"/>.</summary>
    public TimeSpan ReadTarget { get; init; }
}

/// <summary>Measures how long awaited writes take, and what the device delivers while they queue. Thread-safe.</summary>
/// <param name="deviceOf">Returns the device; null if the system reports none.</param>
internal sealed class VolumeMeter(Func<IBlockDevice?> deviceOf)
{
    // A write has queued if it took this multiple of the fastest one, and a time that producers notice.
    private const int QueuedFactor = 4;

    // A time counts for a limit unless its rate is this much further from its highest value than the other one is.
    private const double Near = 0.7;

    private static readonly TimeSpan NoticeableWait = TimeSpan.FromMilliseconds(10),
        SaturationMemory = TimeSpan.FromSeconds(30),
        ExtremeMemory = TimeSpan.FromMinutes(5),
        ShortestPeriod = TimeSpan.FromMilliseconds(900);

    private readonly Lock gate = new();
    private readonly Lazy<IBlockDevice?> device = new(deviceOf);
    private Extreme fastestFrame,
        fastestWrite,
        iops,
        bandwidth;
    private (long Operations, long Bytes)? counts;
    private TimeSpan periodBegan,
        queued;
    private double iopsSaturation,
        bandwidthSaturation;

    /// <summary>Gets <see cref="VolumeReadings.BytesPerSecond"/>.</summary>
    public double BytesPerSecond
    {
        get
        {
            lock (gate)
                return bandwidth.Value;
        }
    }

    /// <summary>Records an awaited write.</summary>
    /// <param name="now">The time of a clock that only runs forward.</param>
    /// <param name="took">Its duration.</param>
    /// <param name="isOneWrite">Whether it is a frame, which needs no commit of the file system.</param>
    public void Wrote(TimeSpan now, TimeSpan took, bool isOneWrite)
    {
        lock (gate)
        {
            double speed = 1.0 / Math.Max(1, took.Ticks);
            fastestWrite.Add(now, speed);
            if (isOneWrite)
                fastestFrame.Add(now, speed);
            if (took.Ticks > QueuedFactor / fastestWrite.Value + NoticeableWait.Ticks)
                queued += took;
        }
    }

    /// <summary>Records a frame on another volume, which tells the latency of the journal and nothing about this device.</summary>
    public void WroteElsewhere(TimeSpan now, TimeSpan took)
    {
        lock (gate)
            fastestFrame.Add(now, 1.0 / Math.Max(1, took.Ticks));
    }

    /// <summary>Ends a period of about a second, and returns whether writes have queued in it; null if it is not over.</summary>
    /// <param name="now">The time.</param>
    /// <param name="isOverloaded">Whether producers wait for room.</param>
    public bool? Sample(TimeSpan now, bool isOverloaded)
    {
        lock (gate)
        {
            TimeSpan length = now - periodBegan;
            if (length < ShortestPeriod)
                return null;
            bool hasQueued = length < 4 * ShortestPeriod && (isOverloaded || 2 * queued >= length);
            (long Operations, long Bytes)? before = counts;
            counts = hasQueued ? device.Value?.Counts : null;
            (bool forIops, bool forBandwidth) = (hasQueued, hasQueued);
            if (counts is { } after && before is { } earlier)
            {
                double ofIops = iops.Add(now, (after.Operations - earlier.Operations) / length.TotalSeconds),
                    ofBandwidth = bandwidth.Add(now, (after.Bytes - earlier.Bytes) / length.TotalSeconds);
                (forIops, forBandwidth) = (ofIops >= Near * ofBandwidth, ofBandwidth >= Near * ofIops);
            }

            iopsSaturation = Blend(iopsSaturation, forIops, length);
            bandwidthSaturation = Blend(bandwidthSaturation, forBandwidth, length);
            (periodBegan, queued) = (now, TimeSpan.Zero);
            return hasQueued;
        }
    }

    /// <summary>Returns the measurements.</summary>
    public VolumeReadings Read(TimeSpan now)
    {
        TimeSpan target = device.Value?.ReadTarget ?? TimeSpan.Zero;
        lock (gate)
        {
            TimeSpan idle = now - periodBegan > 4 * ShortestPeriod ? now - periodBegan : TimeSpan.Zero;
            return new VolumeReadings
            {
                Latency = fastestFrame.Value > 0 ? TimeSpan.FromTicks((long)Math.Round(1 / fastestFrame.Value)) : TimeSpan.Zero,
                Iops = iops.Value,
                BytesPerSecond = bandwidth.Value,
                IopsSaturation = Blend(iopsSaturation, false, idle),
                BandwidthSaturation = Blend(bandwidthSaturation, false, idle),
                ReadTarget = target,
            };
        }
    }

    private static double Blend(double known, bool isSeen, TimeSpan length) =>
        (isSeen ? 1 : 0) + (known - (isSeen ? 1 : 0)) * Math.Exp(-length / SaturationMemory);

    /// <summary>Tracks the highest of the recent values, so that it follows a volume that is resized or has run out of credits.</summary>
    private struct Extreme
    {
        private double current,
            previous;
        private TimeSpan began;

        public readonly double Value => Math.Max(current, previous);

        /// <summary>Adds a value, and returns its share of the highest.</summary>
        public double Add(TimeSpan now, double value)
        {
            if (now - began >= ExtremeMemory)
                (previous, current, began) = (now - began < 2 * ExtremeMemory ? current : 0, 0, now);
            current = Math.Max(current, value);
            return Value > 0 ? value / Value : 1;
        }
    }
}
