using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Moldau.Schemas.Protobuf;

/// <summary>Writes the messages of <c>google.protobuf</c> that have a JSON form of their own, such as times.</summary>
internal sealed class ProtoKnownJson(Utf8JsonWriter writer)
{
    /// <summary>The longest duration that Protobuf allows: 10,000 years.</summary>
    public const long SecondsMax = 315_576_000_000;

    private static readonly long FirstSecond = -DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerSecond;
    private static readonly long LastSecond = (DateTime.MaxValue.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;

    /// <summary>Returns a name such as <c>unit_price</c> as <c>unitPrice</c>.</summary>
    public static string CamelCase(string name)
    {
        StringBuilder text = new(name.Length);
        bool isUpper = false;
        foreach (char character in name)
        {
            if (character == '_')
            {
                isUpper = true;
                continue;
            }

            text.Append(isUpper ? char.ToUpperInvariant(character) : character);
            isUpper = false;
        }

        return text.ToString();
    }

    /// <summary>Returns the scalar type that a message of <c>google.protobuf</c> wraps; null if it is no wrapper.</summary>
    public static string? WrappedType(string name) =>
        name switch
        {
            "DoubleValue" => "double",
            "FloatValue" => "float",
            "Int64Value" => "int64",
            "UInt64Value" => "uint64",
            "Int32Value" => "int32",
            "UInt32Value" => "uint32",
            "BoolValue" => "bool",
            "StringValue" => "string",
            "BytesValue" => "bytes",
            _ => null,
        };

    /// <summary>Writes a message; false if it has no form of its own.</summary>
    /// <param name="writeAny">Writes a message of any type, given the address of the type and the bytes.</param>
    public bool TryWrite(string type, Dictionary<int, List<ProtoPart>> parts, Action<string, ArraySegment<byte>> writeAny)
    {
        if (!type.StartsWith("google.protobuf.", StringComparison.Ordinal))
            return false;
        string name = type["google.protobuf.".Length..];
        switch (name)
        {
            case "Timestamp" when TimeText(parts) is { } time:
                writer.WriteStringValue(time);
                return true;
            case "Duration" when DurationText(parts) is { } duration:
                writer.WriteStringValue(duration);
                return true;
            case "FieldMask":
                IEnumerable<string> paths = parts
                    .GetValueOrDefault(1, [])
                    .Select(static path => CamelCase(ProtoScalar.TextOf("string", path)));
                writer.WriteStringValue(string.Join(',', paths));
                return true;
            case "Struct":
                WriteStruct(parts, 0);
                return true;
            case "ListValue":
                WriteList(parts, 0);
                return true;
            case "Value":
                WriteValue(parts, 0);
                return true;
            case "Any" when parts.ContainsKey(1):
                writeAny(ProtoScalar.TextOf("string", Last(parts, 1)), Last(parts, 2).Bytes);
                return true;
            default:
                return TryWriteWrapper(name, parts);
        }
    }

    private static ProtoPart Last(Dictionary<int, List<ProtoPart>> parts, int number) =>
        parts.TryGetValue(number, out List<ProtoPart>? values) ? values[^1] : default;

    private bool TryWriteWrapper(string name, Dictionary<int, List<ProtoPart>> parts)
    {
        string? type = WrappedType(name);
        if (type is not null)
            ProtoScalar.Write(writer, type, Last(parts, 1));
        return type is not null;
    }

    private static string? TimeText(Dictionary<int, List<ProtoPart>> parts)
    {
        (long seconds, int nanos) = ((long)Last(parts, 1).Number, (int)Last(parts, 2).Number);
        if (seconds < FirstSecond || seconds > LastSecond || nanos is < 0 or > 999_999_999)
            return null;
        string time = DateTime.UnixEpoch.AddSeconds(seconds).ToString("yyyy-MM-ddTHH:mm:ss", CultureInfo.InvariantCulture);
        return $"{time}{Fraction(nanos)}Z";
    }

    private static string? DurationText(Dictionary<int, List<ProtoPart>> parts)
    {
        (long seconds, int nanos) = ((long)Last(parts, 1).Number, (int)Last(parts, 2).Number);
        if (
            seconds is < -SecondsMax or > SecondsMax
            || nanos is < -999_999_999 or > 999_999_999
            || Math.Sign(seconds) * Math.Sign(nanos) < 0
        )
            return null;
        string sign = seconds < 0 || nanos < 0 ? "-" : "";
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{Math.Abs(seconds)}{Fraction(Math.Abs(nanos))}s");
    }

    // With 3, 6 or 9 digits.
    private static string Fraction(int nanos) =>
        nanos == 0 ? ""
        : nanos % 1_000_000 == 0 ? string.Create(CultureInfo.InvariantCulture, $".{nanos / 1_000_000:D3}")
        : nanos % 1_000 == 0 ? string.Create(CultureInfo.InvariantCulture, $".{nanos / 1_000:D6}")
        : string.Create(CultureInfo.InvariantCulture, $".{nanos:D9}");

    private void WriteStruct(Dictionary<int, List<ProtoPart>> parts, int depth)
    {
        writer.WriteStartObject();
        OrderedDictionary<string, ArraySegment<byte>> fields = new(StringComparer.Ordinal);
        foreach (ProtoPart field in parts.GetValueOrDefault(1, []))
        {
            Dictionary<int, List<ProtoPart>> entry = ProtoPart.ReadAll(field.Bytes);
            fields[ProtoScalar.TextOf("string", Last(entry, 1))] = Last(entry, 2).Bytes;
        }

        foreach ((string name, ArraySegment<byte> value) in fields)
        {
            writer.WritePropertyName(name);
            WriteValue(ProtoPart.ReadAll(value), depth + 1);
        }

        writer.WriteEndObject();
    }

    private void WriteList(Dictionary<int, List<ProtoPart>> parts, int depth)
    {
        writer.WriteStartArray();
        foreach (ProtoPart value in parts.GetValueOrDefault(1, []))
            WriteValue(ProtoPart.ReadAll(value.Bytes), depth + 1);
        writer.WriteEndArray();
    }

    private void WriteValue(Dictionary<int, List<ProtoPart>> parts, int depth)
    {
        if (depth > SchemaLimits.DataDepthMax)
            throw new SchemaDataException($"the value is nested more than {SchemaLimits.DataDepthMax} levels deep");
        // The last one of a oneof counts; the order of different fields is not kept, which nobody writes.
        int kind = parts.Keys.DefaultIfEmpty(1).Max();
        ProtoPart value = Last(parts, kind);
        switch (kind)
        {
            case 2:
                ProtoScalar.Write(writer, "double", value);
                break;
            case 3:
                ProtoScalar.Write(writer, "string", value);
                break;
            case 4:
                ProtoScalar.Write(writer, "bool", value);
                break;
            case 5:
                WriteStruct(ProtoPart.ReadAll(value.Bytes), depth);
                break;
            case 6:
                WriteList(ProtoPart.ReadAll(value.Bytes), depth);
                break;
            default:
                writer.WriteNullValue();
                break;
        }
    }
}
