using System.Numerics;
using System.Text.Json;
using Moldau.Operations.Formats;
using Moldau.Schemas.Text;

namespace Moldau.Operations.Records;

/// <summary>Reads the timestamps of records from JSON: a number of units since 1970, or a time as text.</summary>
/// <param name="unit">One of <see cref="Units"/>; null for milliseconds, with a check that no other unit is meant.</param>
/// <param name="warn">Receives what is ignored or doubtful.</param>
internal sealed class RecordTimestamp(string? unit, Action<string> warn)
{
    /// <summary>The units of numbers. Each is a thousandth of the one before.</summary>
    public static readonly string[] Units = ["s", "ms", "us", "ns"];

    private const string Milliseconds = "ms";

    // What consumers get for a record without a timestamp.
    private const long NoTimestamp = -1;

    // From 2001 to 2286. A number is in this range in one unit at most.
    private const long LikelyMsMin = 1_000_000_000_000,
        LikelyMsMax = 9_999_999_999_999;

    private static readonly long MsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns the timestamp; null for the current time.</summary>
    /// <exception cref="UsageException">The value is no timestamp that a record can have.</exception>
    public DateTimeOffset? Read(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Null)
            return null;
        if (unit is null && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long ms) && IsLikely(ms))
            return DateTimeOffset.FromUnixTimeMilliseconds(ms);
        string text = value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
        if (TypedDecimal.TryParse(text, out TypedDecimal number))
            return ReadNumber(number, value);
        if (TypedTime.TryParse(text, out TypedTime time, out string? problem) && time.Date is not null)
            return TimeOf(InMilliseconds(new TypedDecimal(time.UnixNanos, 0), "ns"), value);
        throw Refusal(value, problem ?? "is neither a number of milliseconds nor a time such as \"2026-01-31T12:00:00Z\"");
    }

    private static bool IsLikely(BigInteger ms) => ms >= LikelyMsMin && ms <= LikelyMsMax;

    private static TypedDecimal InMilliseconds(TypedDecimal number, string unit) =>
        number with
        {
            Scale = number.Scale + (3 * (Array.IndexOf(Units, unit) - Array.IndexOf(Units, Milliseconds))),
        };

    private static UsageException Refusal(JsonElement value, string problem) => new($"\"timestamp\": {JsonText.Shorten(value)} {problem}");

    private DateTimeOffset? ReadNumber(TypedDecimal number, JsonElement value)
    {
        if (number.Rescale(0) == NoTimestamp)
        {
            warn("\"timestamp\" is -1, which stands for none, so the record gets the current time");
            return null;
        }

        string? likely = unit ?? Array.Find(Units, each => IsLikely(InMilliseconds(number, each).Truncate()));
        if (unit is null && likely is not (null or Milliseconds))
        {
            // Whole seconds are also valid milliseconds.
            if (likely != Units[0] || number.Rescale(0) is null)
                throw Refusal(
                    value,
                    $"is not in milliseconds. For {Numbers.Time((long)InMilliseconds(number, likely).Truncate())} UTC, add --timestamp-unit {likely}"
                );
            warn("\"timestamp\" is stored as milliseconds, and is then a time in 1970. If it is seconds, add --timestamp-unit s");
        }

        return TimeOf(InMilliseconds(number, unit ?? Milliseconds), value);
    }

    private DateTimeOffset TimeOf(TypedDecimal ms, JsonElement value)
    {
        if (ms.Unscaled.Sign < 0 || ms.Truncate() > MsMax)
            throw Refusal(value, "is outside the years 1970 to 9999");
        if (ms.Rescale(0) is null)
            warn("\"timestamp\" has a fraction of a millisecond, which a record cannot store");
        return DateTimeOffset.FromUnixTimeMilliseconds((long)ms.Truncate());
    }
}
