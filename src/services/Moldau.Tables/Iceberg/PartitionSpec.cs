using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Iceberg;

/// <summary>Represents the partition of a file: a number, a text, or neither for null and for no partitioning.</summary>
internal readonly record struct PartitionValue(long? Number = null, string? Text = null)
{
    public static PartitionValue FromAvro(object? value) =>
        value switch
        {
            int number => new(number),
            long number => new(number),
            bool flag => new(flag ? 1 : 0),
            _ => new(null, value as string),
        };

    public object? ToAvro(TypeKind kind) =>
        Number is not { } number ? Text
        : kind == TypeKind.Boolean ? number != 0
        : kind == TypeKind.Long ? (object)number
        : (int)number;

    /// <summary>Returns a value other than null as a bound of a manifest.</summary>
    public byte[] ToBound(TypeKind kind)
    {
        if (Text is not null)
            return Encoding.UTF8.GetBytes(Text);
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Number!.Value);
        return bytes[
            ..(
                kind == TypeKind.Boolean ? 1
                : kind == TypeKind.Long ? 8
                : 4
            )
        ];
    }
}

/// <summary>Represents the field of a partitioning.</summary>
/// <param name="Type">The type of its values.</param>
internal sealed record PartitionField(int SourceId, int Id, string Name, PartitionKind Kind, TypeKind Type);

/// <summary>Represents a partitioning that the worker can write: none, or one field with the day, hour or value of a column.</summary>
internal sealed record PartitionSpec(int Id, PartitionField? Field)
{
    /// <summary>Returns the type of the partition values that a column gives; null if it cannot partition so.</summary>
    public static TypeKind? TypeOf(PartitionKind kind, TypeKind? source) =>
        (kind, source) switch
        {
            (PartitionKind.Day, TypeKind.Date or TypeKind.Timestamp or TypeKind.TimestampTz) => TypeKind.Date,
            (PartitionKind.Hour, TypeKind.Timestamp or TypeKind.TimestampTz) => TypeKind.Int,
            (PartitionKind.Value, TypeKind.Boolean or TypeKind.Int or TypeKind.Long or TypeKind.Date or TypeKind.String) => source,
            _ => null,
        };

    /// <summary>Reads a partitioning of a table; null if the worker cannot write it.</summary>
    public static PartitionSpec? Find(JsonObject json, IcebergType schema)
    {
        int id = (int)json.Number("spec-id");
        JsonObject[] fields = [.. json.Objects("fields")];
        if (fields is not [var field])
            return fields.Length == 0 ? new PartitionSpec(id, null) : null;
        int source = (int)field.Number("source-id");
        PartitionKind kind = Enum.GetValues<PartitionKind>().FirstOrDefault(each => TransformOf(each) == field.Text("transform"));
        return TypeOf(kind, schema.Descendants().FirstOrDefault(each => each.Id == source)?.Type.Kind) is { } type
            ? new PartitionSpec(id, new PartitionField(source, (int)field.Number("field-id"), field.Text("name"), kind, type))
            : null;
    }

    public JsonArray FieldsToJson() =>
        Field is null
            ? []
            : new JsonArray(
                new JsonObject
                {
                    ["name"] = Field.Name,
                    ["transform"] = TransformOf(Field.Kind),
                    ["source-id"] = Field.SourceId,
                    ["field-id"] = Field.Id,
                }
            );

    public JsonObject ToJson() => new() { ["spec-id"] = Id, ["fields"] = FieldsToJson() };

    private static string TransformOf(PartitionKind kind) => kind == PartitionKind.Value ? "identity" : kind.ToString().ToLowerInvariant();
}
