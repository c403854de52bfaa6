namespace Moldau.Streams.Formats;

/// <summary>Converts between the times of the public API and milliseconds, in which the core counts.</summary>
internal static class EpochTime
{
    /// <summary>The last millisecond of the year 9999. Sums of a few times and durations up to it do not overflow.</summary>
    public const long MaxMs = 253_402_300_799_999;

    public static DateTimeOffset ToTime(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, MaxMs));

    /// <exception cref="ArgumentOutOfRangeException">The duration is below the minimum.</exception>
    public static long ToMs(TimeSpan duration, string parameter, long minimumMs = 0)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.FromMilliseconds(minimumMs), parameter);
        return Math.Min(duration.Ticks / TimeSpan.TicksPerMillisecond, MaxMs);
    }

    public static long? ToIdleMs(TimeSpan? idle) => idle is { } time ? ToMs(time, nameof(idle), 1) : null;
}
