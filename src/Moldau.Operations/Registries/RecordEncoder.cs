using System.Buffers;
using System.Text;
using System.Text.Json;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Operations.Formats;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Operations.Registries;

/// <summary>Encodes keys or values that are given as JSON, in the format of Confluent's serializers.</summary>
/// <param name="schema">The schema.</param>
/// <param name="message">The type of Protobuf messages; null for the first one of the schema.</param>
internal sealed class RecordEncoder(RegisteredSchema schema, string? message = null)
{
    private const int JsonDepthMax = 1000;

    /// <summary>Returns the encoder for the latest version of a subject.</summary>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    /// <exception cref="SchemaRegistryException">The subject does not exist, or the registry does not answer.</exception>
    public static async Task<RecordEncoder> ForAsync(SchemaRegistryClient registry, string subject, CancellationToken cancellation) =>
        new(await registry.GetLatestAsync(subject, cancellation));

    /// <summary>
    /// Returns the data for a text. A text for an Avro schema of the type string needs no quotes. As in Confluent's serializer by default,
    /// JSON is not validated against a JSON schema.
    /// </summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public NullableBytes Encode(NullableBytes text)
    {
        if (!text.HasValue)
            return text;
        ArrayBufferWriter<byte> buffer = new();
        new SchemaIdentifier(schema.Id, default).Write(buffer.GetSpan(SchemaIdentifier.PrefixBytes));
        buffer.Advance(SchemaIdentifier.PrefixBytes);
        switch (schema.Schema)
        {
            case ParsedAvroSchema { Schema: { Type: AvroType.Bytes, LogicalType: null } }:
                buffer.Write(text.Span);
                break;
            case ParsedAvroSchema { Schema.Type: AvroType.String } avro:
                AvroEncoder.Encode(avro.Schema, TextOf(text), buffer);
                break;
            case ParsedAvroSchema avro:
                AvroEncoder.EncodeJson(avro.Schema, TextOf(text), buffer);
                break;
            case ParsedProtoSchema proto:
                IReadOnlyList<int> indexes = message is null ? [0] : proto.FindIndexes(message);
                ProtoDecoder.WriteIndexes(indexes, buffer);
                buffer.Write(ProtoEncoder.EncodeJson(proto, proto.FindMessage(indexes), TextOf(text)));
                break;
            default:
                RequireJson(TextOf(text));
                buffer.Write(text.Span);
                break;
        }

        return buffer.WrittenMemory;
    }

    private static void RequireJson(string text)
    {
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = JsonDepthMax }).Dispose();
        }
        catch (JsonException e)
        {
            throw new SchemaDataException($"the text is no JSON: {e.Message}", e);
        }
    }

    private static string TextOf(NullableBytes text) =>
        Utf8Text.FindInvalid(text.Span) is >= 0 and int at
            ? throw new SchemaDataException(Utf8Text.Explain(text.Span[at]))
            : Encoding.UTF8.GetString(text.Span);
}
