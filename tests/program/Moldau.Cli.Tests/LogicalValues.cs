using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Avro;

namespace Moldau.Cli.Tests;

/// <summary>Represents a value as someone types it in JSON.</summary>
/// <param name="Json">The text.</param>
/// <param name="Meaning">What Apache Avro must read; null if the text has no single exact meaning, and must not pass silently.</param>
internal sealed record TypedValue(string Json, object? Meaning);

/// <summary>Represents a logical type of Avro, and the generator of its values.</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Next">Returns the next value.</param>
/// <param name="IsKnown">Whether Apache Avro knows the logical type. Otherwise the meaning is the underlying value.</param>
internal sealed record LogicalField(string Schema, Func<TypedValue> Next, bool IsKnown = true);

/// <summary>Chooses values of every logical type, and then types them in the ways of people, spreadsheets and programs.</summary>
internal sealed class LogicalValues(Random random)
{
    private static readonly string[] DateFormats =
        ["yyyy-MM-dd", "yyyy/M/d", "yyyy.MM.dd", "yyyyMMdd", "d MMM yyyy", "dd-MMM-yyyy", "MMMM d, yyyy", "ddd, dd MMM yyyy"],
        YearLastFormats = ["dd.MM.yyyy", "d.M.yyyy", "d. M. yyyy", "dd/MM/yyyy", "MM/dd/yyyy", "M/d/yyyy", "MM-dd-yyyy", "dd-MM-yyyy"],
        Nonsense = ["n/a", "", "-", "NULL", "?", "unknown", "#VALUE!", "none at all.", "not-a-real-value"];

    /// <summary>Returns a field of each logical type.</summary>
    public LogicalField[] Fields()
    {
        int precision = random.Next(1, 39),
            scale = random.Next(precision + 1);
        string size = $"\"logicalType\":\"decimal\",\"precision\":{precision},\"scale\":{scale}";
        return
        [
            new($$"""{"type":"bytes",{{size}}}""", () => OrNonsense(Decimal(precision, scale))),
            new($$"""{"type":"fixed","name":"Money","size":16,{{size}}}""", () => OrNonsense(Decimal(precision, scale))),
            new(Logical("bytes", "big-decimal"), () => OrNonsense(BigDecimal()), IsKnown: false),
            new(Logical("string", "uuid"), () => Uuid(isText: true)),
            new("""{"type":"fixed","name":"Id","size":16,"logicalType":"uuid"}""", () => OrNonsense(Uuid(isText: false)), IsKnown: false),
            new("""{"type":"fixed","name":"Span","size":12,"logicalType":"duration"}""", () => OrNonsense(Duration()), IsKnown: false),
            new(Logical("int", "date"), () => OrNonsense(Date())),
            new(Logical("int", "time-millis"), () => OrNonsense(TimeOfDay(3))),
            new(Logical("long", "time-micros"), () => OrNonsense(TimeOfDay(6))),
            Timestamps("timestamp-millis", 3),
            Timestamps("timestamp-micros", 6),
            Timestamps("timestamp-nanos", 9),
            Timestamps("local-timestamp-millis", 3),
            Timestamps("local-timestamp-micros", 6),
            Timestamps("local-timestamp-nanos", 9),
        ];
    }

    /// <summary>Returns a timestamp. Its meaning is the number of units since 1970.</summary>
    /// <param name="digits">The digits of a second that the type has.</param>
    /// <param name="isLocal">Whether the type has no zone.</param>
    public TypedValue Timestamp(int digits, bool isLocal = false)
    {
        DateTime day = Day();
        (string date, bool isClear) = DateText(day);
        (string clock, long? units) = Clock(digits);
        int minutes = random.Next(isLocal ? 8 : 2) == 0 ? random.Next(-48, 57) * 15 : 0;
        string zone =
            minutes == 0
                ? Pick("", "Z", " UTC", "+00:00")
                : $"{Pick("", " ", " GMT")}{(minutes < 0 ? '-' : '+')}{Math.Abs(minutes) / 60:D2}{Pick(":", "")}{Math.Abs(minutes) % 60:D2}";
        long seconds = (long)(day - DateTime.UnixEpoch).TotalSeconds - (minutes * 60);
        long? meaning = isClear && !(isLocal && minutes != 0) ? (seconds * Power(digits)) + units : null;
        return new(Quoted($"{date}{Pick("T", " ", ", ")}{clock}{zone}"), meaning);
    }

    private static string Logical(string type, string name) => $$"""{"type":"{{type}}","logicalType":"{{name}}"}""";

    private static long Power(int digits) => (long)BigInteger.Pow(10, digits);

    private static string Invariant(IFormattable value, string? format = null) => value.ToString(format, CultureInfo.InvariantCulture);

    // Apache Avro turns local timestamps into the zone of the machine, and has no nanoseconds.
    private LogicalField Timestamps(string name, int digits)
    {
        bool isLocal = name.StartsWith("local", StringComparison.Ordinal),
            isKnown = !isLocal && digits < 9;
        return new(Logical("long", name), Next, isKnown);

        TypedValue Next()
        {
            TypedValue value = OrNonsense(Timestamp(digits, isLocal));
            return isKnown && value.Meaning is long units
                ? value with
                {
                    Meaning = DateTime.UnixEpoch.AddTicks(units * Power(7 - digits)),
                }
                : value;
        }
    }

    private TypedValue Decimal(int precision, int scale)
    {
        BigInteger digits = random.Next(8) == 0 ? BigInteger.Pow(10, precision) - random.Next(2) : Digits(random.Next(1, precision + 1));
        bool fits = digits < BigInteger.Pow(10, precision);
        digits *= Pick(1, -1);
        string text = PlainText(digits, scale),
            point = scale == 0 ? "." : "";
        object? meaning = fits ? new AvroDecimal(digits, scale) : null;
        return random.Next(9) switch
        {
            0 => new(text, meaning),
            1 => new($"{Invariant(digits)}{Pick("e", "E")}-{scale}", meaning),
            2 => new($"{text}{point}000", meaning),
            3 => new(Quoted(digits.Sign < 0 ? text.Replace('-', '\u2212') : $"+{text}"), meaning),
            4 => new(Quoted(scale == 0 ? text : text.TrimEnd('0')), meaning),
            5 => new(Pick(Quoted($"{text}{point}1"), $"{text}{point}05"), null),
            6 => new(Quoted(Pick($"{text}{point}0".Replace('.', ','), $"${text}", $"{text} €", $"{text}%", $"({text})", "1 000.0")), null),
            _ => new(Quoted(text), meaning),
        };
    }

    // The bytes are those of the digits and the scale, in Avro's binary encoding.
    private TypedValue BigDecimal()
    {
        BigInteger digits = Digits(random.Next(1, 60)) * Pick(1, -1);
        int scale = random.Next(30);
        var bytes = new MemoryStream();
        var encoder = new Avro.IO.BinaryEncoder(bytes);
        encoder.WriteBytes(digits.ToByteArray(isBigEndian: true));
        encoder.WriteInt(scale);
        return new(Pick(PlainText(digits, scale), Quoted(PlainText(digits, scale))), bytes.ToArray());
    }

    private TypedValue Uuid(bool isText)
    {
        byte[] bytes = new byte[16];
        random.NextBytes(bytes);
        var id = new Guid(bytes, bigEndian: true);
        string text = id.ToString(isText ? "D" : Pick("D", "N", "B"));
        return new($"\"{Pick(text, text.ToUpperInvariant())}\"", isText ? id : bytes);
    }

    private TypedValue Duration()
    {
        int[] parts = [.. Enumerable.Range(0, 7).Select(_ => Pick(0, random.Next(1, 100)))];
        string Part(int index, char unit) => parts[index] == 0 ? "" : $"{parts[index]}{unit}";
        int millis = Pick(0, random.Next(1000));
        bool isTooFine = random.Next(8) == 0;
        string fraction = isTooFine ? $".{millis:D3}5" : $".{millis:D3}".TrimEnd('0').TrimEnd('.');
        int[] numbers =
        [
            (parts[0] * 12) + parts[1],
            (parts[2] * 7) + parts[3],
            (((parts[4] * 3600) + (parts[5] * 60) + parts[6]) * 1000) + millis,
        ];
        return new(
            Quoted($"P{Part(0, 'Y')}{Part(1, 'M')}{Part(2, 'W')}{Part(3, 'D')}T{Part(4, 'H')}{Part(5, 'M')}{parts[6]}{fraction}S"),
            isTooFine
                ? null
                : numbers
                    .SelectMany(static each => new[] { (byte)each, (byte)(each >> 8), (byte)(each >> 16), (byte)(each >> 24) })
                    .ToArray()
        );
    }

    private TypedValue Date()
    {
        DateTime day = Day();
        (string text, bool isClear) = DateText(day);
        return random.Next(8) switch
        {
            0 => new(Invariant((day - DateTime.UnixEpoch).Days), day),
            1 => new(Quoted($"{text} 00:00:00"), isClear ? day : null),
            2 => new(Quoted($"{text} 23:30-05:00"), null),
            _ => new(Quoted(text), isClear ? day : null),
        };
    }

    private TypedValue TimeOfDay(int digits)
    {
        (string text, long? units) = Clock(digits);
        return random.Next(10) == 0
            ? new(Quoted($"{text}+02:00"), null)
            : new(Quoted(text), units is { } count ? TimeSpan.FromTicks(count * Power(7 - digits)) : null);
    }

    // All within the range of nanoseconds.
    private DateTime Day() => DateTime.UnixEpoch.AddDays(random.Next(-100_000, 100_000));

    private (string Text, bool IsClear) DateText(DateTime day) =>
        random.Next(10) switch
        {
            0 => (Invariant(day, Pick("dd.MM.yy", "M/d/yy", "dd-MMM-yy")), false),
            < 5 => (Invariant(day, Pick(YearLastFormats)), day.Day > 12 || day.Day == day.Month),
            _ => (Invariant(day, Pick(DateFormats)), true),
        };

    // The units are null if the text is more precise than the type.
    private (string Text, long? Units) Clock(int digits)
    {
        int shown = random.Next(-1, digits + 1),
            seconds = shown < 0 ? random.Next(1440) * 60 : random.Next(86_400);
        long fraction = shown > 0 ? random.NextInt64(Power(shown)) : 0;
        string text = shown > 0 ? Invariant(fraction, $"D{shown}") : "",
            more = shown == digits ? Pick("", "", "000", "1") : "";
        DateTime time = DateTime.UnixEpoch.AddSeconds(seconds);
        bool hasHalves = random.Next(4) == 0;
        string whole = Invariant(time, (hasHalves ? Pick("h", "hh") : Pick("H", "HH")) + (shown < 0 ? ":mm" : ":mm:ss")),
            half = hasHalves ? Pick(Invariant(time, " tt"), Invariant(time, "tt").ToLowerInvariant()) : "";
        return (
            $"{whole}{(shown > 0 ? Pick(".", ",") : "")}{text}{more}{half}",
            more == "1" ? null : (seconds * Power(digits)) + (fraction * Power(digits - Math.Max(0, shown)))
        );
    }

    private BigInteger Digits(int count) =>
        Enumerable.Range(0, count).Aggregate(BigInteger.Zero, (number, _) => (number * 10) + random.Next(10));

    private static string PlainText(BigInteger digits, int scale)
    {
        string text = Invariant(BigInteger.Abs(digits)).PadLeft(scale + 1, '0');
        return (digits.Sign < 0 ? "-" : "") + (scale == 0 ? text : text.Insert(text.Length - scale, "."));
    }

    private TypedValue OrNonsense(TypedValue value) => random.Next(20) == 0 ? new(Quoted(Pick(Nonsense)), null) : value;

    private string Quoted(string text) => $"\"{JsonEncodedText.Encode(Pick(text, text, $" {text}", $"{text}\u00a0"))}\"";

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
