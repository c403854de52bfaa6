using Moldau.Operations;

namespace Moldau.Commands;

/// <summary>Converts the numbers that options take for times. Infinity and numbers that are too large stand for the longest time.</summary>
internal static class TimeArgument
{
    /// <summary>The longest time to wait. Timers take 49 days at most.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromDays(24);

    // Subtracted from the present time, it still gives a date.
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromDays(36_500);

    /// <summary>Returns how long to wait.</summary>
    /// <exception cref="UsageException">The number is not greater than 0.</exception>
    public static TimeSpan Wait(string option, double seconds)
    {
        TimeSpan wait = double.IsNaN(seconds) ? TimeSpan.Zero : Clamped(seconds, TimeSpan.FromSeconds(1), LongestWait);
        return wait > TimeSpan.Zero ? wait : throw new UsageException($"{option}: must be greater than 0");
    }

    /// <summary>Returns an age or a lifetime.</summary>
    /// <param name="option">The option.</param>
    /// <param name="number">The number.</param>
    /// <param name="unit">The unit of the number.</param>
    /// <param name="unitName">The name of the unit.</param>
    /// <exception cref="UsageException">The number is negative.</exception>
    public static TimeSpan Period(string option, double number, TimeSpan unit, string unitName) =>
        number >= 0 ? Clamped(number, unit, LongestPeriod) : throw new UsageException($"{option}: expected 0 or more {unitName}");

    private static TimeSpan Clamped(double number, TimeSpan unit, TimeSpan longest) => number < longest / unit ? unit * number : longest;
}
