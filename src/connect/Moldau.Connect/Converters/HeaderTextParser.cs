using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Converters;

/// <summary>
/// Guesses the type of a text as Kafka's <c>Values.parseString</c> does: null, a boolean, the smallest number that holds it, a date or time, an
/// array or a map. Anything else is a string.
/// </summary>
/// <remarks>Kafka takes what parses at the start, and drops the rest: "12:30" becomes 12. Here such a text stays a string.</remarks>
internal ref struct HeaderTextParser(ReadOnlySpan<char> text)
{
    private const int DepthMax = 64;

    private ReadOnlySpan<char> rest = text;

    /// <summary>Reads the bytes of a header. Those that are no text stay bytes.</summary>
    public static SchemaAndValue Parse(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? Parse(Encoding.UTF8.GetString(bytes)) : new(Schema.Bytes, bytes.ToArray());

    public static SchemaAndValue Parse(string text)
    {
        HeaderTextParser parser = new(text);
        return !text.AsSpan().TrimStart().StartsWith('"') && parser.ReadValue(depth: 0) is { } value && parser.rest.IsWhiteSpace()
            ? value
            : new(Schema.String, text);
    }

    // These methods return null if the text is not what they read.
    private SchemaAndValue? ReadValue(int depth)
    {
        if (depth > DepthMax)
            return null;
        if (Take('"'))
            return ReadQuoted();
        if (Take('['))
            return ReadArray(depth + 1);
        if (Take('{'))
            return ReadMap(depth + 1);
        return ReadTime("0000-00-00T00:00:00.000Z", HeaderText.Timestamp, Schema.Timestamp)
            ?? ReadTime("00:00:00.000Z", HeaderText.Time, Schema.Time)
            ?? ReadTime("0000-00-00", HeaderText.Date, Schema.Date)
            ?? ReadWord();
    }

    // Kafka keeps the backslashes.
    private SchemaAndValue? ReadQuoted()
    {
        int end = 0;
        while (end < rest.Length && rest[end] != '"')
            end += rest[end] == '\\' ? 2 : 1;
        if (end >= rest.Length)
            return null;
        string content = rest[..end].ToString();
        rest = rest[(end + 1)..];
        return content is [>= '0' and <= '9', ..] && Parse(content) is { Value: Instant } time ? time : new(Schema.String, content);
    }

    private SchemaAndValue? ReadArray(int depth)
    {
        List<SchemaAndValue> elements = [];
        while (!Take(']'))
        {
            if ((elements.Count > 0 && !Take(',')) || ReadValue(depth) is not { } element)
                return null;
            elements.Add(element);
        }
        (Schema? schema, object?[] values) = Align(elements);
        return new(schema is null ? null : Schema.Array(schema), values);
    }

    private SchemaAndValue? ReadMap(int depth)
    {
        List<SchemaAndValue> keys = [],
            values = [];
        while (!Take('}'))
        {
            if (
                (keys.Count > 0 && !Take(','))
                || ReadValue(depth) is not { Value: not null } key
                || !Take(':')
                || ReadValue(depth) is not { } value
            )
                return null;
            keys.Add(key);
            values.Add(value);
        }
        (Schema? keySchema, object?[] alignedKeys) = Align(keys);
        (Schema? valueSchema, object?[] alignedValues) = Align(values);
        OrderedDictionary<object, object?> map = JavaMap.Linked();
        for (int i = 0; i < keys.Count; i++)
            map[alignedKeys[i]!] = alignedValues[i];
        return new(keySchema is null || valueSchema is null ? null : Schema.Map(keySchema, valueSchema), map);
    }

    private SchemaAndValue? ReadTime(string shape, JavaDatePattern pattern, Schema schema)
    {
        for (int i = 0; i < shape.Length; i++)
        {
            if (i >= rest.Length || (shape[i] == '0' ? !char.IsAsciiDigit(rest[i]) : shape[i] != rest[i]))
                return null;
        }
        Instant? time = JavaDateReader.Read(pattern, rest[..shape.Length].ToString());
        rest = rest[shape.Length..];
        return new(schema, time);
    }

    private SchemaAndValue? ReadWord()
    {
        int end = rest.IndexOfAny(",:]}") is >= 0 and var delimiter ? delimiter : rest.Length;
        ReadOnlySpan<char> word = rest[..end].Trim();
        rest = rest[end..];
        return word switch
        {
            "null" => default(SchemaAndValue),
            "true" or "false" => new SchemaAndValue(Schema.Boolean, word is "true"),
            [not '.', ..] when BigDecimal.TryParse(word, out BigDecimal number) => NumberOf(number),
            _ => null,
        };
    }

    private static SchemaAndValue NumberOf(BigDecimal number)
    {
        if (Math.Abs((long)number.Scale) < 100 && number.WithScale(0).WithScale(number.Scale) == number && number.Truncate() is var whole)
        {
            if (whole.GetBitLength() < 8)
                return new(Schema.Int8, (sbyte)whole);
            if (whole.GetBitLength() < 16)
                return new(Schema.Int16, (short)whole);
            if (whole.GetBitLength() < 32)
                return new(Schema.Int32, (int)whole);
            if (whole.GetBitLength() < 64)
                return new(Schema.Int64, (long)whole);
        }
        float single = float.Parse(number.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture);
        if (number.Scale != 0 && float.IsFinite(single))
            return new(Schema.Float32, single);
        if (number.Scale != 0 && double.IsFinite(number.ToDouble()))
            return new(Schema.Float64, number.ToDouble());
        return new(Schema.Decimal(number.Scale), number);
    }

    // Numbers take the widest of their types. Other values have a common schema only if they agree.
    private static (Schema? Schema, object?[] Values) Align(List<SchemaAndValue> elements)
    {
        Schema?[] schemas =
        [
            .. elements.Where(static element => element.Value is not null).Select(static element => element.Schema).Distinct(),
        ];
        bool areNumbers =
            schemas.Length > 1 && schemas.All(static schema => schema is { Type: <= DataType.Float64, Logical: LogicalType.None });
        Schema? only = schemas.Length == 1 ? schemas[0] : null;
        Schema? common = areNumbers ? schemas.MaxBy(static schema => schema!.Type) : only;
        object?[] values =
        [
            .. elements.Select(element =>
                areNumbers && element.Value is { } number ? JavaCast.ToNumber(number, common!.Type) : element.Value
            ),
        ];
        return (values.Contains(null) ? common?.Optional() : common, values);
    }

    private bool Take(char expected)
    {
        rest = rest.TrimStart();
        bool isNext = rest.StartsWith(expected);
        rest = isNext ? rest[1..] : rest;
        return isNext;
    }
}
