using System.Text.Json;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Reads JSON into columns. Of a schema it checks types and closed objects, but no other rule. Any value may be null or absent. What has no
/// column is rescued.
/// </summary>
/// <param name="growth">Learns of values for which the table could get a column; null if the shape is fixed.</param>
internal sealed class JsonRecordDecoder(JsonShape root, JsonGrowth? growth = null) : RecordDecoder
{
    private const int ComparedMax = 16;

    public override Shape Shape => root;

    public override bool HasWish => growth?.HasWish == true;

    public override void Read(ReadOnlySpan<byte> data, Binding target, int slot)
    {
        growth?.Clear();
        data = JsonParts.Trim(data);
        Utf8JsonReader reader = JsonParts.ReaderOf(data);
        try
        {
            reader.Read();
            if (root.IsRecord && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.Null))
                throw new SchemaDataException($"expected a JSON object, instead of this {reader.TokenType}");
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

    public override void Identify(ReadOnlySpan<byte> key, KeyIdentity identity) => identity.AddJson(key);

    private static bool Accepts(JsonShape shape, JsonTokenType token) =>
        token switch
        {
            JsonTokenType.String => shape.Kind is TypeKind.String or TypeKind.Date or TypeKind.TimestampTz,
            JsonTokenType.Number => shape.Kind is TypeKind.Long or TypeKind.Double or TypeKind.Decimal
                || shape.How == JsonShape.Reading.Epoch,
            JsonTokenType.StartArray => shape.Kind is TypeKind.List,
            JsonTokenType.StartObject => shape.Kind is TypeKind.Struct
                || shape is { Kind: TypeKind.Map, Parts: [{ Kind: TypeKind.String }, _] },
            _ => shape.Kind is TypeKind.Boolean,
        };

    private void Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return;
        if (shape.IsNull)
            throw new SchemaDataException($"byte {reader.TokenStartIndex}: '{shape.Name}' can only be null");
        if (shape.IsJson)
            target.SetText(slot, JsonParts.Take(ref reader, data));
        else if (shape.Kind < TypeKind.Struct)
            ReadLeaf(ref reader, data, shape, target, slot);
        else if (shape.IsUnion)
            ReadUnion(ref reader, data, shape, target, slot);
        else if (!Accepts(shape, reader.TokenType))
            Misfit(ref reader, data, shape, target, slot);
        else if (shape.Kind == TypeKind.Struct)
            ReadObject(ref reader, data, shape, target, target.Open(slot));
        else
            ReadElements(ref reader, data, shape, target, slot);
    }

    private void ReadLeaf(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        if (shape.How == JsonShape.Reading.VariableDecimal)
        {
            ReadOnlySpan<byte> json = JsonParts.Take(ref reader, data);
            if (JsonScalar.ReadVariableDecimal(json, target, slot) == Taken.Nothing)
                target.Rescue(json);
            return;
        }
        Taken taken = JsonScalar.Read(ref reader, shape, target, slot);
        if (taken == Taken.Rounded)
            target.Rescue(JsonParts.Take(ref reader, data), isInColumn: true);
        else if (taken == Taken.Nothing)
            Misfit(ref reader, data, shape, target, slot);
    }

    private void Misfit(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        if (shape.IsStrict)
            throw new SchemaDataException(
                $"byte {reader.TokenStartIndex}: '{shape.Name}' is {shape.TypeName}, which this {reader.TokenType} is not"
            );
        if (target is not { IsKept: true, Column: { } column })
        {
            target.Rescue(JsonParts.Take(ref reader, data));
            return;
        }
        if (reader.TokenType == JsonTokenType.Number)
            growth?.NoteNumber(column.Field, reader.ValueSpan);
        else if (reader.TokenType == JsonTokenType.String)
            growth?.NoteText(column.Field);
        // A column of text takes any value. The rescue column tells 7 from "7".
        ReadOnlySpan<byte> json = JsonParts.Take(ref reader, data);
        bool isText = growth?.Widens == true && shape.Kind == TypeKind.String && JsonParts.HasScalar(json);
        if (isText)
            target.SetText(slot, json);
        target.Rescue(json, isInColumn: isText);
    }

    private void ReadUnion(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        for (int i = 0; i < shape.Parts.Length; i++)
        {
            if (!Accepts(shape.Parts[i], reader.TokenType))
                continue;
            Read(ref reader, data, shape.Parts[i], target.Children[i], target.Open(slot));
            return;
        }
        Misfit(ref reader, data, shape, target, slot);
    }

    private void ReadElements(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target, int slot)
    {
        target.Open(slot);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            int element = target.AddElement();
            if (shape.Kind == TypeKind.Map)
            {
                target.Children[0].SetText(element, JsonParts.TextOf(ref reader));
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
            if (position < 0)
            {
                ReadUnknown(ref reader, data, shape, target);
                continue;
            }
            reader.Read();
            // Of a property that occurs twice the last value counts.
            target.Children[position].SetNull(slot);
            Read(ref reader, data, shape.Parts[position], target.Children[position], slot);
            next = position + 1;
        }
    }

    private void ReadUnknown(ref Utf8JsonReader reader, ReadOnlySpan<byte> data, JsonShape shape, Binding target)
    {
        Utf8JsonReader atName = reader;
        if (shape.IsClosed)
            throw new SchemaDataException($"byte {reader.TokenStartIndex}: the schema allows no property '{reader.GetString()}'");
        reader.Read();
        bool isNull = reader.TokenType == JsonTokenType.Null;
        ReadOnlySpan<byte> value = JsonParts.Take(ref reader, data);
        if (isNull || !target.IsKept)
            return;
        string name = atName.GetString()!;
        growth?.NoteField(shape, name, value);
        target.RescueField(name, value);
    }

    private static int Find(ref Utf8JsonReader reader, JsonShape shape)
    {
        // Debezium's events have a dozen properties without a column, and comparing a few names is faster than decoding and hashing one.
        if (shape.Parts.Length <= ComparedMax && !reader.ValueIsEscaped)
        {
            ReadOnlySpan<byte> bytes = reader.ValueSpan;
            int last = shape.Parts.Length - 1;
            while (last >= 0 && !bytes.SequenceEqual(shape.Parts[last].Utf8Name))
                last--;
            return last;
        }
        Span<char> buffer = stackalloc char[128];
        ReadOnlySpan<char> name = reader.ValueSpan.Length <= buffer.Length ? buffer[..reader.CopyString(buffer)] : reader.GetString();
        return shape.Positions.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out int position) ? position : -1;
    }
}
