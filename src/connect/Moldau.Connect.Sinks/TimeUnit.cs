using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks;

internal enum TimeKind
{
    Date,
    Time,
    Timestamp,
    Interval,
}

/// <summary>Describes a field whose values are times: Connect's, or the named numbers of Debezium.</summary>
/// <param name="Nanoseconds">The unit of the numbers.</param>
internal sealed record TimeUnit(TimeKind Kind, long Nanoseconds)
{
    public const string DebeziumPrefix = "io.debezium.time.";

    private const long Micro = 1000;
    private const long Milli = 1000 * Micro;

    /// <summary>Gets whether the numbers count from 1970, and not in milliseconds.</summary>
    public bool NeedsConversion => Kind is TimeKind.Date or TimeKind.Timestamp && Nanoseconds != Milli;

    /// <summary>Returns what the numbers of a field mean, or null if they are no times.</summary>
    public static TimeUnit? Of(Schema schema) =>
        (schema.Logical, schema.Name) switch
        {
            (LogicalType.Date, _) => new(TimeKind.Date, Milli),
            (LogicalType.Time, _) or (_, DebeziumPrefix + "Time") => new(TimeKind.Time, Milli),
            (LogicalType.Timestamp, _) or (_, DebeziumPrefix + "Timestamp") => new(TimeKind.Timestamp, Milli),
            (_, DebeziumPrefix + "Date") => new(TimeKind.Date, Instant.MsPerDay * Milli),
            (_, DebeziumPrefix + "MicroTime") => new(TimeKind.Time, Micro),
            (_, DebeziumPrefix + "NanoTime") => new(TimeKind.Time, 1),
            (_, DebeziumPrefix + "MicroTimestamp") => new(TimeKind.Timestamp, Micro),
            (_, DebeziumPrefix + "NanoTimestamp") => new(TimeKind.Timestamp, 1),
            (_, DebeziumPrefix + "MicroDuration") => new(TimeKind.Interval, Micro),
            (_, DebeziumPrefix + "NanoDuration") => new(TimeKind.Interval, 1),
            _ => null,
        };

    /// <summary>Returns the whole milliseconds at or before a number.</summary>
    public long ToMs(long number) =>
        Nanoseconds < Milli
            ? JavaCalendar.Divide(number, Milli / Nanoseconds).Quotient
            : long.CreateSaturating((Int128)number * (Nanoseconds / Milli));
}
