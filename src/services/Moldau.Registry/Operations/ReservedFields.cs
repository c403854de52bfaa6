using Moldau.Registry.Storage;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Operations;

/// <summary>Compares a schema with the names that its metadata keeps free for later versions.</summary>
internal static class ReservedFields
{
    /// <summary>Returns the problems of a schema; nothing if there are none.</summary>
    /// <param name="metadata">Its metadata.</param>
    /// <param name="earlier">The metadata of the version before.</param>
    public static IEnumerable<string> FindProblems(ParsedSchema schema, string? metadata, string? earlier)
    {
        string[] reserved = NamesIn(metadata);
        HashSet<string> fields = reserved.Length == 0 ? [] : [.. FieldsOf(schema)];
        return NamesIn(earlier)
            .Except(reserved)
            .Select(static name =>
                $"The new schema has reserved field {name} removed from its metadata which is present in the old schema's metadata."
            )
            .Concat(
                reserved
                    .Where(fields.Contains)
                    .Select(static name => $"The new schema has field that conflicts with the reserved field {name}.")
            );
    }

    private static string[] NamesIn(string? metadata) =>
        ContractText
            .PropertyOf(metadata, "confluent:reserved")
            ?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        ?? [];

    private static IEnumerable<string> FieldsOf(ParsedSchema schema) =>
        schema switch
        {
            ParsedAvroSchema avro => (avro.Schema as AvroRecordSchema)?.Fields.Select(static field => field.Name) ?? [],
            ParsedProtoSchema proto => proto
                .File.Messages.SelectMany(static message => message.AllFields)
                .Select(static field => field.Name),
            _ => JsonText.Parse(schema.Text).Member("properties").Properties().Select(static property => property.Name),
        };
}
