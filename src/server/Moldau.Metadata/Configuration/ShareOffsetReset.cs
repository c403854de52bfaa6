using System.Xml;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration;

/// <summary>Parses values of <c>share.auto.offset.reset</c>.</summary>
public static class ShareOffsetReset
{
    /// <summary>Why a value is refused.</summary>
    internal const string Objection =
        "Value must be latest, earliest, or by_duration: and a duration in days, hours, minutes and seconds such as P3DT4H";

    private const string ByDuration = "by_duration:";

    /// <summary>Returns how far back a group begins; null if the value has no valid duration.</summary>
    /// <remarks>
    /// Earlier releases have stored XML Schema's durations, with months and years. They keep their meaning: a group that fell back to
    /// <c>latest</c> would pass over records.
    /// </remarks>
    public static TimeSpan? AgeOf(string value)
    {
        if (!value.StartsWith(ByDuration, StringComparison.Ordinal))
            return null;
        if (JavaDuration.TryParseAge(value.AsSpan(ByDuration.Length), out TimeSpan age))
            return age;
        try
        {
            age = XmlConvert.ToTimeSpan(value[ByDuration.Length..]);
            return age >= TimeSpan.Zero ? age : null;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns whether a value that is stored can be used.</summary>
    internal static bool IsReadable(string value) => value is "latest" or "earliest" || AgeOf(value) is not null;

    /// <summary>Returns whether a value can be set: whether Kafka accepts it.</summary>
    internal static bool CanBeSet(string value) =>
        value is "latest" or "earliest"
        || (value.StartsWith(ByDuration, StringComparison.Ordinal) && JavaDuration.TryParseAge(value.AsSpan(ByDuration.Length), out _));
}
