using System.Text;
using static Moldau.Connect.Postgres.ColumnType;
using static Moldau.Connect.Postgres.TimeText;

namespace Moldau.Connect.Postgres;

/// <summary>Maps dates, times and intervals.</summary>
internal static class TimeTypes
{
    // What PostgreSQL's JDBC driver takes for infinity, and Debezium therefore writes.
    private const long LatestMs = 9223372036825200000,
        EarliestMs = -9223372036832400000;
    private const int LatestDay = 2146033979,
        EarliestDay = -2147472691;

    public static ColumnType? Find(string name, int modifier, TimeMode mode, bool hasTextIntervals)
    {
        int precision = modifier < 0 ? 6 : modifier;
        bool isCoarse = precision <= 3 && mode is TimeMode.Adaptive or TimeMode.AdaptiveTimeMicroseconds;
        return name switch
        {
            "date" => Date(mode),
            "time" => Time(isCoarse && mode == TimeMode.Adaptive ? TimeMode.Milliseconds : mode),
            "timestamp" => Timestamp(isCoarse ? TimeMode.Milliseconds : mode),
            "timetz" => Of(Named(Schema.String, "time.ZonedTime"), static text => ZonedTime(text), "00:00:00+00"u8),
            "timestamptz" => new(
                Named(Schema.String, "time.ZonedTimestamp"),
                text => Infinity(text) == 0 ? FormatTimestamp(ParseTimestamp(text), precision) : Encoding.ASCII.GetString(text),
                "1970-01-01T00:00:00Z"
            ),
            "interval" when hasTextIntervals => Of(
                Named(Schema.String, "time.Interval"),
                static text => Interval.Parse(text)?.ToString() ?? Encoding.ASCII.GetString(text),
                "00:00:00"u8
            ),
            "interval" => new(Named(Schema.Int64, "time.MicroDuration"), static text => Interval.Parse(text)?.ToMicroseconds(), 0L),
            _ => null,
        };
    }

    private static int Infinity(ReadOnlySpan<byte> text)
    {
        if (!text.EndsWith("infinity"u8))
            return 0;
        return text[0] == '-' ? -1 : 1;
    }

    private static int Days(ReadOnlySpan<byte> text) =>
        Infinity(text) switch
        {
            0 => ParseDate(text),
            1 => LatestDay,
            _ => EarliestDay,
        };

    private static long Milliseconds(ReadOnlySpan<byte> text) =>
        Infinity(text) switch
        {
            0 => FloorDivide(ParseTimestamp(text), 1000),
            1 => LatestMs,
            _ => EarliestMs,
        };

    private static long Scaled(ReadOnlySpan<byte> text, long unitsPerMicrosecond) =>
        Infinity(text) switch
        {
            0 => checked(ParseTimestamp(text) * unitsPerMicrosecond),
            1 => long.MaxValue,
            _ => long.MinValue,
        };

    private static ColumnType Date(TimeMode mode) =>
        mode switch
        {
            TimeMode.Connect => new(Schema.Date, static text => Instant.FromDays(Days(text)), default(Instant)),
            TimeMode.IsoString => new(Named(Schema.String, "time.IsoDate"), static text => FormatDate(Days(text)), "1970-01-01Z"),
            _ => new(Named(Schema.Int32, "time.Date"), static text => Days(text), 0),
        };

    private static ColumnType Time(TimeMode mode) =>
        mode switch
        {
            TimeMode.Connect => new(Schema.Time, static text => new Instant(ParseTime(text) / 1000), default(Instant)),
            TimeMode.IsoString => new(Named(Schema.String, "time.IsoTime"), static text => FormatTime(ParseTime(text)), "00:00:00Z"),
            TimeMode.Milliseconds => new(Named(Schema.Int32, "time.Time"), static text => (int)(ParseTime(text) / 1000), 0),
            TimeMode.Nanoseconds => new(Named(Schema.Int64, "time.NanoTime"), static text => ParseTime(text) * 1000, 0L),
            _ => new(Named(Schema.Int64, "time.MicroTime"), static text => ParseTime(text), 0L),
        };

    private static ColumnType Timestamp(TimeMode mode) =>
        mode switch
        {
            TimeMode.Connect => new(Schema.Timestamp, static text => new Instant(Milliseconds(text)), default(Instant)),
            TimeMode.IsoString => new(Named(Schema.String, "time.IsoTimestamp"), static text => IsoTimestamp(text), "1970-01-01T00:00:00Z"),
            TimeMode.Milliseconds => new(Named(Schema.Int64, "time.Timestamp"), static text => Milliseconds(text), 0L),
            TimeMode.Nanoseconds => new(Named(Schema.Int64, "time.NanoTimestamp"), static text => Scaled(text, 1000), 0L),
            _ => new(Named(Schema.Int64, "time.MicroTimestamp"), static text => Scaled(text, 1), 0L),
        };

    private static string IsoTimestamp(ReadOnlySpan<byte> text) =>
        Infinity(text) switch
        {
            0 => FormatTimestamp(ParseTimestamp(text), digits: 0),
            1 => "+292278994-08-16T23:00:00Z",
            _ => "-292275055-05-16T23:00:00Z",
        };

    private static string ZonedTime(ReadOnlySpan<byte> text) =>
        text.SequenceEqual("24:00:00+00"u8) ? "24:00:00Z" : FormatTime(ParseTime(text));

    /// <summary>Represents an interval in the style <c>postgres</c>, as in <c>1 year 2 mons -3 days +04:05:06.7</c>.</summary>
    private readonly record struct Interval(long Years, long Months, long Days, long Microseconds)
    {
        private long Hours => Microseconds / 3_600_000_000;

        private long Minutes => Microseconds / 60_000_000 % 60;

        public static Interval? Parse(ReadOnlySpan<byte> text)
        {
            if (Infinity(text) != 0)
                return null;
            Interval value = default;
            long number = 0;
            foreach (Range range in text.Split((byte)' '))
            {
                ReadOnlySpan<byte> word = text[range];
                if (word.Contains((byte)':'))
                    value = value with { Microseconds = ParseTime(word.TrimStart("+-"u8)) * (word[0] == '-' ? -1 : 1) };
                else if (word is [(byte)'y' or (byte)'m' or (byte)'d', ..])
                    value = word[0] switch
                    {
                        (byte)'y' => value with { Years = number },
                        (byte)'m' => value with { Months = number },
                        _ => value with { Days = number },
                    };
                else
                    number = TypeMap.Number<long>(word);
            }
            return value;
        }

        // A month has 365.25 / 12 days. Debezium calculates with doubles in this order, which shows in the last digit.
        public long ToMicroseconds()
        {
            double days = (((Years * 12) + Months) * (365.25 / 12)) + Days;
            double seconds = (Microseconds / 1_000_000 % 60) + (Microseconds % 1_000_000 / 1e6);
            return checked((long)((((((days * 24) + Hours) * 60) + Minutes) * 60 + seconds) * 1e6));
        }

        public override string ToString() =>
            Invariant($"P{Years}Y{Months}M{Days}DT{Hours}H{Minutes}M{Microseconds % 60_000_000 / 1_000_000m:0.######}S");
    }
}
