using System.Xml;
using Moldau.Declarative;
using Moldau.Protocol;
using Moldau.Schemas.Text;

namespace Moldau.Operations.Formats;

/// <summary>Represents the time that the text of an option, form or file means. <see cref="TypedTime"/> has the syntax of dates.</summary>
/// <param name="Time">The time. A time of day is the last one that has passed.</param>
/// <param name="HasZone">Whether the text was an age, or had a zone. Otherwise it was read as UTC.</param>
/// <param name="IsTimeOfDay">Whether the text was a time of day without a date.</param>
internal readonly record struct TimeText(DateTimeOffset Time, bool HasZone, bool IsTimeOfDay)
{
    /// <summary>Parses a date with or without a time, a time of day, or an age; null for any other text.</summary>
    public static TimeText? Read(string text, TimeProvider clock)
    {
        DateTimeOffset now = clock.GetUtcNow();
        if (TryParseAge(text.Trim(), out TimeSpan age))
            return new(now - age, HasZone: true, IsTimeOfDay: false);
        if (!TypedTime.TryParse(text, out TypedTime typed, out _))
            return null;
        if (typed.Date is not null)
            return typed.Instant is { } instant ? new(instant, typed.Offset is not null, IsTimeOfDay: false) : null;
        var there = TimeOnly.FromDateTime(now.ToOffset(typed.Offset ?? TimeSpan.Zero).DateTime);
        TimeSpan ago = there - new TimeOnly(typed.NanosOfDay.GetValueOrDefault() / TimeSpan.NanosecondsPerTick);
        return new(now - ago, typed.Offset is not null, IsTimeOfDay: true);
    }

    /// <summary>Parses a time as <see cref="Read"/> does, but a time of day is the next one, and <c>+1h30m</c> is a delay.</summary>
    public static TimeText? ReadAhead(string text, TimeProvider clock)
    {
        string trimmed = text.Trim();
        if (
            trimmed is not ['-', ..]
            && TryParseAge(trimmed is ['+', >= '0' and <= '9', ..] ? $"-{trimmed[1..]}" : trimmed, out TimeSpan delay)
        )
            return new(clock.GetUtcNow() + delay, HasZone: true, IsTimeOfDay: false);
        return Read(text, clock) is var read && read is { IsTimeOfDay: true } last ? last with { Time = last.Time.AddDays(1) } : read;
    }

    /// <summary>Parses a time that does not depend on the clock; null for any other text.</summary>
    public static DateTimeOffset? ReadAbsolute(string text) => TypedTime.TryParse(text, out TypedTime typed, out _) ? typed.Instant : null;

    /// <summary>
    /// Returns why a text that resembles a time is not taken as one, as the end of a sentence about it, with its readings if it has
    /// several; null for any other text.
    /// </summary>
    public static string? Explain(string text) => TypedTime.TryParse(text, out _, out string? problem) ? null : problem;

    /// <summary>Returns the error for an option or field whose text is no time.</summary>
    /// <param name="option">The option or field.</param>
    /// <param name="text">The text.</param>
    /// <param name="syntax">What the option takes.</param>
    public static UsageException Refusal(string option, string text, string syntax)
    {
        if (TypedTime.TryParse(text, out TypedTime typed, out string? problem) && typed.Date is null)
            problem = $"needs a date or a zone, as in {text.Trim()}+01:00, or {text.Trim()}Z for UTC";
        return new UsageException(problem is null ? $"{option} {text}: expected {syntax}" : $"{option} {text} {problem}");
    }

    // A minus sign, then numbers with units: -90s, -1h30m, -7d. Kafka's own tools take PT1H30M.
    private static bool TryParseAge(string text, out TimeSpan age)
    {
        if (text is ['P' or 'p', ..] or ['+', 'P' or 'p', ..])
            return TryParseIsoDuration(text, out age);
        age = TimeSpan.Zero;
        return text is ['-', ..] && DurationText.TryParse(text[1..], out age);
    }

    private static bool TryParseIsoDuration(string text, out TimeSpan age)
    {
        try
        {
            // What Kafka's tools take, and also months and years.
            if (!JavaDuration.TryParseAge(text, out age))
                age = XmlConvert.ToTimeSpan(text);
            return age <= TimeSpan.FromDays(300_000);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            age = default;
            return false;
        }
    }
}
