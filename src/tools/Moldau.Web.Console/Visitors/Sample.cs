namespace Moldau.Web.Visitors;

/// <summary>Represents a value that was measured.</summary>
/// <param name="TimeMs">The time in milliseconds since 1970.</param>
/// <param name="Value">The value.</param>
internal readonly record struct Sample(long TimeMs, double Value)
{
    /// <summary>The time after a sample from which on the next one counts as missing.</summary>
    public const long GapMsMax = 30_000;

    /// <summary>Returns the value of the last sample; null if there is none, or it is outdated.</summary>
    public static double? Latest(IReadOnlyList<Sample> samples, DateTimeOffset now) =>
        samples is [.., var last] && now.ToUnixTimeMilliseconds() - last.TimeMs <= GapMsMax ? last.Value : null;
}
