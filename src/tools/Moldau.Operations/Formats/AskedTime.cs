using System.Globalization;

namespace Moldau.Operations.Formats;

/// <summary>Represents the time to which an operator asks to restore.</summary>
/// <param name="Ms">The time in milliseconds since 1970.</param>
/// <param name="HasZone">Whether the text was an age, or had a zone. Otherwise it was read as UTC.</param>
internal readonly record struct AskedTime(long Ms, bool HasZone)
{
    public const string Syntax = "a time such as 2026-01-31T09:55+01:00, 09:55+01:00 or 09:55Z, or an age such as -1h30m";

    private const string Full = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>
    /// Parses a time. A time of day is the last one that has passed. Without a zone it is UTC, as in earlier releases, but is refused where
    /// that is likely not what was meant: a time of day on a machine in another zone, and for a take-over any time on such a machine, or a
    /// time of day that has not come yet.
    /// </summary>
    /// <param name="text">The value of <c>--at</c>.</param>
    /// <param name="clock">The clock, with the zone of the machine.</param>
    /// <param name="takesOver">Whether the restore replaces the history of the backup.</param>
    /// <exception cref="UsageException">It is no time, or needs a zone.</exception>
    public static AskedTime Parse(string text, TimeProvider clock, bool takesOver = false)
    {
        DateTimeOffset now = clock.GetUtcNow();
        (DateTimeOffset time, bool hasZone, bool isTimeOfDay) = TimeText.Read(text, clock) ?? throw TimeText.Refusal("--at", text, Syntax);
        TimeSpan local = clock.LocalTimeZone.GetUtcOffset(time);
        if (!hasZone && local != TimeSpan.Zero && (isTimeOfDay || takesOver))
            throw new UsageException(
                $"--at {text} needs a zone: write {text}{ZoneOf(local)} for the time of this machine, or {text}Z for UTC"
            );
        if (!hasZone && takesOver && isTimeOfDay && time.Date < now.Date)
        {
            throw new UsageException(
                $"--at {text} would be yesterday, since it is now {Format(now, "HH:mm")} UTC. Add your zone, as in {text}+01:00, or write {text}Z"
            );
        }

        return new AskedTime(Math.Max(0, time.ToUnixTimeMilliseconds()), hasZone);
    }

    /// <summary>Returns the time in UTC and in the zone of the machine, with its age.</summary>
    public string Describe(TimeProvider clock)
    {
        DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(Ms),
            here = TimeZoneInfo.ConvertTime(time, clock.LocalTimeZone);
        long seconds = (long)(clock.GetUtcNow() - time).TotalSeconds;
        string?[] details =
        [
            (clock.GetLocalNow().Date - here.Date).Days == 1 ? "yesterday" : null,
            seconds < 0 ? $"in {Numbers.Duration(-seconds)}" : $"{Numbers.Duration(seconds)} ago",
            here.Offset == TimeSpan.Zero ? null : $"{Format(here, "HH:mm:ss")}{ZoneOf(here.Offset)} on this machine",
        ];
        return $"{Format(time, Full)} ({string.Join(", ", details.OfType<string>())}{(HasZone ? "" : "; a time without a zone is UTC")})";
    }

    private static string Format(DateTimeOffset time, string format) => time.ToString(format, CultureInfo.InvariantCulture);

    private static string ZoneOf(TimeSpan offset) =>
        (offset < TimeSpan.Zero ? "-" : "+") + offset.ToString(@"hh\:mm", CultureInfo.InvariantCulture);
}
