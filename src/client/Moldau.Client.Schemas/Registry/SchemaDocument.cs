using System.Buffers;
using System.Text.Json;
using Moldau.Schemas;

namespace Moldau.Client.Schemas.Registry;

/// <summary>Represents a schema in the requests and responses of a registry.</summary>
/// <param name="Type">The language.</param>
/// <param name="Text">The text.</param>
/// <param name="References">The schemas that it uses.</param>
/// <param name="Id">The id; null in requests, and in responses that leave it out.</param>
internal sealed record SchemaDocument(SchemaType Type, string Text, IReadOnlyList<SchemaReference> References, int? Id = null)
{
    /// <summary>Gets the rules of the schema; none in requests.</summary>
    public DataContract Contract { get; init; } = DataContract.None;

    /// <summary>Reads a schema from a response.</summary>
    /// <exception cref="SchemaException">The schema has an unknown language.</exception>
    public static SchemaDocument Read(JsonElement response) =>
        new(
            TypeOf(response),
            response.GetProperty("schema").GetString()!,
            ReadReferences(response),
            response.TryGetProperty("id", out JsonElement id) ? id.GetInt32() : null
        )
        {
            Contract = DataContract.Read(response),
        };

    /// <summary>Returns the body of a request.</summary>
    public byte[] Write()
    {
        ArrayBufferWriter<byte> buffer = new();
        using Utf8JsonWriter writer = new(buffer);
        writer.WriteStartObject();
        writer.WriteString("schema", Text);
        // Early registries know Avro only, and refuse the property.
        if (Type != SchemaType.Avro)
            writer.WriteString("schemaType", Type == SchemaType.Json ? "JSON" : "PROTOBUF");
        if (References.Count > 0)
        {
            writer.WriteStartArray("references");
            foreach (SchemaReference reference in References)
            {
                writer.WriteStartObject();
                writer.WriteString("name", reference.Name);
                writer.WriteString("subject", reference.Subject);
                writer.WriteNumber("version", reference.Version);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        }

        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static SchemaReference[] ReadReferences(JsonElement response) =>
        response.TryGetProperty("references", out JsonElement references) && references.ValueKind == JsonValueKind.Array
            ?
            [
                .. references
                    .EnumerateArray()
                    .Select(static reference => new SchemaReference(
                        reference.GetProperty("name").GetString()!,
                        reference.GetProperty("subject").GetString()!,
                        reference.GetProperty("version").GetInt32()
                    )),
            ]
            : [];

    private static SchemaType TypeOf(JsonElement response) =>
        (response.TryGetProperty("schemaType", out JsonElement type) ? type.GetString() : null) switch
        {
            null or "AVRO" => SchemaType.Avro,
            "JSON" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            var other => throw new SchemaException($"the schema has the type '{other}', which is none of AVRO, JSON and PROTOBUF"),
        };
}
