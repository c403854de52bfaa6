using System.Buffers;
using System.Text;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Registries;

/// <summary>Encodes keys or values that are given as JSON, in the format of Confluent's serializers for Avro.</summary>
internal sealed class RecordEncoder(int id, AvroSchema schema)
{
    /// <summary>Returns the encoder for the latest version of a subject.</summary>
    /// <exception cref="SchemaException">The schema is not written in Avro.</exception>
    /// <exception cref="SchemaRegistryException">The subject does not exist, or the registry does not answer.</exception>
    public static async Task<RecordEncoder> ForAsync(SchemaRegistryClient registry, string subject, CancellationToken cancellation)
    {
        RegisteredSchema latest = await registry.GetLatestAsync(subject, cancellation);
        return latest.Schema is ParsedAvroSchema avro
            ? new RecordEncoder(latest.Id, avro.Schema)
            : throw new SchemaException(
                $"the schema of '{subject}' is written in {SubjectVersion.NameOf(latest.Schema.Type)}; only Avro can be encoded"
            );
    }

    /// <summary>Returns the data for a text. A text for a schema of the type string needs no quotes.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public NullableBytes Encode(NullableBytes text)
    {
        if (!text.HasValue)
            return text;
        ArrayBufferWriter<byte> buffer = new();
        new SchemaIdentifier(id, default).Write(buffer.GetSpan(SchemaIdentifier.PrefixBytes));
        buffer.Advance(SchemaIdentifier.PrefixBytes);
        if (schema is { Type: AvroType.Bytes, LogicalType: null })
            buffer.Write(text.Span);
        else if (schema.Type == AvroType.String)
            AvroEncoder.Encode(schema, TextOf(text), buffer);
        else
            AvroEncoder.EncodeJson(schema, TextOf(text), buffer);
        return buffer.WrittenMemory;
    }

    private static string TextOf(NullableBytes text) =>
        Utf8Text.FindInvalid(text.Span) is >= 0 and int at
            ? throw new SchemaDataException(Utf8Text.Explain(text.Span[at]))
            : Encoding.UTF8.GetString(text.Span);
}
