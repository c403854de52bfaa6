using System.Runtime.CompilerServices;

namespace Moldau.Client.Waiting;

/// <summary>Checks the time spans that callers set, so that all others can compute and start timers with them.</summary>
internal static class TimeLimit
{
    /// <summary>
    /// The time that stands for <see cref="Timeout.InfiniteTimeSpan"/> and for longer ones. Timers take 49 days at most, and some wait for
    /// the sum of two time limits. The protocol has 32-bit milliseconds.
    /// </summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(24);

    /// <summary>Returns a time span that is not negative, and at most <see cref="Longest"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time span is negative.</exception>
    public static TimeSpan Of(TimeSpan value, [CallerMemberName] string name = "")
    {
        if (value == Timeout.InfiniteTimeSpan || value > Longest)
            return Longest;
        return value >= TimeSpan.Zero
            ? value
            : throw new ArgumentOutOfRangeException(
                name,
                value,
                $"{name} must not be negative; {nameof(Timeout)}.{nameof(Timeout.InfiniteTimeSpan)} stands for no limit"
            );
    }

    /// <summary>Returns a time span as <see cref="Of"/> does, and refuses zero.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time span is negative or zero.</exception>
    public static TimeSpan Positive(TimeSpan value, [CallerMemberName] string name = "") =>
        value != TimeSpan.Zero ? Of(value, name) : throw new ArgumentOutOfRangeException(name, value, $"{name} must be longer than zero");
}
