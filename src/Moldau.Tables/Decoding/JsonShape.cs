using System.Text;
using Moldau.Schemas.Json;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Represents a part of a JSON schema as a column. Combined schemas give the column that holds the values of all of them: objects have the
/// properties of all, and different types make a union.
/// </summary>
internal sealed class JsonShape(TypeKind kind, params JsonShape[] parts) : Shape(kind, parts)
{
    public JsonShape[] Parts { get; } = parts;

    /// <summary>Gets whether any value is kept as its JSON text.</summary>
    public bool IsAny { get; init; }

    /// <summary>Gets whether the schema forbids other properties.</summary>
    public bool IsClosed { get; init; }

    public byte[] Utf8Name => field ??= Encoding.UTF8.GetBytes(Name);

    public Dictionary<string, int> Positions => field ??= Parts.Index().ToDictionary(static p => p.Item.Name, static p => p.Index);

    public static JsonShape Of(ParsedJsonSchema schema)
    {
        JsonDocuments documents = schema.OpenDocuments();
        return new JsonShapeBuilder(documents).Build([documents.Root], 0);
    }
}
