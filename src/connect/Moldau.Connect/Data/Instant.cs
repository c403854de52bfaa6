namespace Moldau.Connect.Data;

/// <summary>
/// Represents the value of a date, time or timestamp. It has the range of Java's <c>Date</c>, which databases use for infinity, and which
/// <see cref="DateTimeOffset"/> lacks.
/// </summary>
/// <param name="UnixMs">The milliseconds since 1970-01-01T00:00Z.</param>
public readonly record struct Instant(long UnixMs)
{
    internal const long MsPerDay = 86_400_000;

    /// <summary>Returns midnight UTC of a day.</summary>
    /// <param name="days">The days since 1970-01-01.</param>
    public static Instant FromDays(int days) => new(days * MsPerDay);

    /// <summary>Returns a point in time, without its fractions of a millisecond.</summary>
    public static Instant From(DateTimeOffset time) => new(time.ToUnixTimeMilliseconds());

    /// <summary>Returns the point in time, in UTC.</summary>
    /// <exception cref="DataException">It lies outside the years 1 to 9999.</exception>
    public DateTimeOffset ToDateTimeOffset() =>
        UnixMs >= DateTimeOffset.MinValue.ToUnixTimeMilliseconds() && UnixMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(UnixMs)
            : throw new DataException($"the time {UnixMs} ms since 1970 lies outside the years 1 to 9999");

    /// <summary>Returns the number that is written for a logical type: days for a date, and otherwise milliseconds.</summary>
    /// <exception cref="DataException">A date has a time of day, or a time has a date.</exception>
    public long ToNumber(LogicalType type) =>
        type switch
        {
            LogicalType.Date when UnixMs % MsPerDay != 0 => throw new DataException("a Date must lie at midnight UTC"),
            LogicalType.Date => (int)(UnixMs / MsPerDay),
            LogicalType.Time when UnixMs is < 0 or > MsPerDay => throw TimeOutOfRange(),
            _ => UnixMs,
        };

    /// <summary>Returns the value that a written number stands for. It is the inverse of <see cref="ToNumber"/>.</summary>
    /// <exception cref="DataException">A time lies outside a day.</exception>
    public static Instant FromNumber(LogicalType type, long number) =>
        type switch
        {
            LogicalType.Date => new(number * MsPerDay),
            LogicalType.Time when number is < 0 or > MsPerDay => throw TimeOutOfRange(),
            _ => new(number),
        };

    private static DataException TimeOutOfRange() => new($"a Time must lie between 0 and {MsPerDay} ms");
}
