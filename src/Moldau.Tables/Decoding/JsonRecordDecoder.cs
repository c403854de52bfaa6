using System.Globalization;
using System.Text.Json;
using Moldau.Schemas;
using Moldau.Schemas.Json;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Reads JSON into columns. It checks types and closed objects, but no other rule of the schema. Any value may be null or absent.</summary>
internal sealed class JsonRecordDecoder(ParsedJsonSchema schema) : RecordDecoder
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK"];

    private readonly JsonShape root = JsonShape.Of(schema);

    public override Shape Shape => root;

    public static ReadOnlySpan<byte> WithoutByteOrderMark(ReadOnlySpan<byte> data) => data is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : data;

    /// <summary>Reads a time of RFC 3339. One without an offset is in UTC.</summary>
    public static bool TryGetTime(ref Utf8JsonReader reader, out DateTimeOffset time) =>
        (
            reader.ValueSpan is [.., (byte)'Z'] or [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _]
            && reader.TryGetDateTimeOffset(out time)
        )
        || DateTimeOffset.TryParseExact(
            reader.GetString()!.ToUpperInvariant(),
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out time
        );

    public static bool TryGetDate(ref Utf8JsonReader reader, out DateTime date)
    {
        date = default;
        return reader.ValueSpan.Length == "2026-01-31".Length && reader.TryGetDateTime(out date);
    }

    public override void Read(ReadOnlySpan<byte> data, Binding target, int slot)
    {
        data = WithoutByteOrderMark(data);
        var reader = new Utf8JsonReader(data, new JsonReaderOptions { MaxDepth = SchemaLimits.DataDepthMax });
        try
        {
            reader.Read();
            Read(ref reader, data, root, target, slot);
            // Throws if anything follows.
            reader.Read();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The second one is for a string that is no Unicode.
            throw new SchemaDataException($"expected JSON: {e.Message}");
        }
    }

    private static bool Accepts(TypeKind kind, JsonTokenType token) =>
        token switch
        {
            JsonTokenType.String => kind is TypeKind.String or TypeKind.Date or TypeKind.TimestampTz,
            JsonTokenType.Number => kind is TypeKind.Long or TypeKind.Double,
            JsonTokenType.StartArray => kind is TypeKind.List,
            JsonTokenType.StartObject => kind is TypeKind.Struct or TypeKind.Map,
            _ => kind is TypeKind.Boolean,
        };

    private static SchemaDataException Mismatch(ref Utf8JsonReader reader, JsonShape shape) =>
        new($"byte {reader.TokenStartIndex}: '{shape.Name}' is {shape.TypeName}, which this {reader.TokenType} is not");

    private static ReadOnlySpan<byte> TextOf(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
            return reader.ValueSpan;
        byte[] text = new byte[reader.ValueSpan.Length];
        return text.AsSpan(0, reader.CopyString(text));
    }

    private static void ReadLeaf(ref Utf8JsonReader reader, JsonShape shape, Binding target, int slot)
    {
        switch (shape.Kind)
        {
            case TypeKind.String:
                target.SetText(slot, TextOf(ref reader));
                break;
            case TypeKind.Boolean:
                target.SetInteger(slot, reader.GetBoolean() ? 1 : 0);
                break;
            case TypeKind.Long when reader.TryGetInt64(out long integer):
                target.SetInteger(slot, integer);
                break;
            // JSON Schema counts 1.0 and 1e3 as integers.
            case TypeKind.Long
                when reader.TryGetDecimal(out decimal whole) && decimal.IsInteger(whole) && whole is >= long.MinValue and <= long.MaxValue:
                target.SetInteger(slot, (long)whole);
                break;
            case TypeKind.Double when reader.TryGetDouble(out double real) && double.IsFinite(real):
                target.SetReal(slot, real);
                break;
            case TypeKind.Date when TryGetDate(ref reader, out DateTime date):
                target.SetInteger(slot, (date - DateTime.UnixEpoch).Days);
                break;
            case TypeKind.TimestampTz when TryGetTime(ref reader, out DateTimeOffset time):
                target.SetInteger(slot, (time.UtcTicks / 10) - (DateTime.UnixEpoch.Ticks / 10));
                break;
            default:
                throw Mismatch(ref reader, shape);
        }
    }

    private void Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return;
        if (shape.IsNull)
            throw new SchemaDataException($"byte {reader.TokenStartIndex}: '{shape.Name}' can only be null");
        if (shape.IsAny)
        {
            int start = (int)reader.TokenStartIndex;
            reader.Skip();
            target.SetText(slot, data[start..(int)reader.BytesConsumed]);
        }
        else if (shape.IsUnion)
            ReadUnion(ref reader, data, shape, target, slot);
        else if (!Accepts(shape.Kind, reader.TokenType))
            throw Mismatch(ref reader, shape);
        else if (shape.Kind == TypeKind.Struct)
            ReadObject(ref reader, data, shape, target, target.Open(slot));
        else if (shape.Kind is TypeKind.List or TypeKind.Map)
            ReadElements(ref reader, data, shape, target, slot);
        else
            ReadLeaf(ref reader, shape, target, slot);
    }

    private void ReadUnion(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        for (int i = 0; i < shape.Parts.Length; i++)
        {
            if (!Accepts(shape.Parts[i].Kind, reader.TokenType))
                continue;
            Read(ref reader, data, shape.Parts[i], target.Children[i], target.Open(slot));
            return;
        }
        throw Mismatch(ref reader, shape);
    }

    private void ReadElements(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        target.Open(slot);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            int element = target.AddElement();
            if (shape.Kind == TypeKind.Map)
            {
                target.Children[0].SetText(element, TextOf(ref reader));
                reader.Read();
            }
            Read(ref reader, data, shape.Parts[^1], target.Children[^1], element);
        }
    }

    private void ReadObject(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        // Properties mostly come in the order of the schema.
        for (int next = 0; reader.Read() && reader.TokenType != JsonTokenType.EndObject; )
        {
            int position = next < shape.Parts.Length && reader.ValueTextEquals(shape.Parts[next].Utf8Name) ? next : Find(ref reader, shape);
            reader.Read();
            if (position < 0)
            {
                reader.Skip();
                continue;
            }
            // Of a property that occurs twice the last value counts.
            target.Children[position].SetNull(slot);
            Read(ref reader, data, shape.Parts[position], target.Children[position], slot);
            next = position + 1;
        }
    }

    private int Find(ref Utf8JsonReader reader, JsonShape shape)
    {
        Span<char> buffer = stackalloc char[128];
        ReadOnlySpan<char> name = reader.ValueSpan.Length <= buffer.Length ? buffer[..reader.CopyString(buffer)] : reader.GetString();
        if (shape.Positions.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out int position))
            return position;
        name = name[..Math.Min(name.Length, buffer.Length)];
        if (shape.IsClosed)
            throw new SchemaDataException($"byte {reader.TokenStartIndex}: the schema allows no property '{name}'");
        UnknownField ??= $"'{name}'";
        return -1;
    }
}
