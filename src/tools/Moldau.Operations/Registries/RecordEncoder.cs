using System.Buffers;
using System.Text;
using System.Text.Json;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Operations.Formats;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;

namespace Moldau.Operations.Registries;

/// <summary>Encodes keys or values that are given as JSON, in the format of Confluent's serializers.</summary>
/// <param name="schema">The schema.</param>
/// <param name="message">The type of Protobuf messages; null for the first one of the schema.</param>
internal sealed class RecordEncoder(RegisteredSchema schema, string? message = null)
{
    private const int JsonDepthMax = 1000;

    private bool hasWarned;

    /// <summary>Gets how strings for Avro's decimals are meant: as numbers, or as bytes in Avro's JSON encoding.</summary>
    public AvroJsonStyle Style { get; init; }

    /// <summary>Gets what receives doubts about values that are stored; null to skip the checks that only warn.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Returns why a schema must not be written with: the rules of its data contract, which are not executed. Null if it may.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="subject">Its subject.</param>
    /// <param name="waived">The rules that the user has waived.</param>
    public static string? ObjectionTo(RegisteredSchema schema, string subject, IReadOnlyCollection<string> waived) =>
        schema.Contract.Objection($"subject '{subject}'", writes: true, waived)?.Reason;

    /// <summary>
    /// Returns the data for a text. An Avro value that is a single string needs no quotes, because it is decoded without them. As in
    /// Confluent's serializer by default, JSON that its JSON schema forbids is not refused.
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
            case ParsedAvroSchema { Schema: { Type: AvroType.String, LogicalType: null } } avro:
                AvroEncoder.Encode(avro.Schema, TextOf(text), buffer);
                break;
            case ParsedAvroSchema avro:
                AvroEncoder.Encode(avro.Schema, ReadAvro(avro.Schema, TextOf(text)), buffer);
                break;
            case ParsedProtoSchema proto:
                IReadOnlyList<int> indexes = message is null ? [0] : proto.FindIndexes(message);
                ProtoDecoder.WriteIndexes(indexes, buffer);
                buffer.Write(ProtoEncoder.EncodeJson(proto, proto.FindMessage(indexes), TextOf(text)));
                break;
            default:
                if (FindJsonError(TextOf(text)) is { } error)
                    throw new SchemaDataException($"the text is no JSON: {error.Message}", error);
                WarnIfForbidden(text.Span);
                buffer.Write(text.Span);
                break;
        }

        return buffer.WrittenMemory;
    }

    private object? ReadAvro(AvroSchema avro, string text)
    {
        object? value = AvroJson.Read(
            avro,
            IsBareString(avro, text) ? $"\"{JsonEncodedText.Encode(text)}\"" : text,
            Style,
            out var warnings
        );
        foreach (string warning in warnings)
            Warn?.Invoke(warning);
        return value;
    }

    // Damaged JSON and blank lines must not become the string of a union.
    private static bool IsBareString(AvroSchema avro, string text) =>
        avro.Type == AvroType.String
        || (
            avro.Type is not (AvroType.Record or AvroType.Array or AvroType.Map)
            && text.AsSpan().Trim() is [not ('{' or '[' or '"'), ..]
            && (FindJsonError(text) is not null || (avro is AvroUnionSchema union && IsOptionalString(union) && text.Trim() != "null"))
        );

    private static bool IsOptionalString(AvroUnionSchema union) =>
        union.Branches.All(static branch => branch.Type is AvroType.Null or AvroType.String);

    private void WarnIfForbidden(ReadOnlySpan<byte> json)
    {
        if (Warn is null || hasWarned || schema.Schema is not ParsedJsonSchema rules)
            return;
        try
        {
            rules.Validate(json);
        }
        catch (Exception e) when (e is SchemaDataException or SchemaException)
        {
            hasWarned = true;
            Warn($"the JSON is sent as it is, although {(e is SchemaException ? "it cannot be checked: " : "")}{e.Message}");
        }
    }

    private static JsonException? FindJsonError(string text)
    {
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = JsonDepthMax }).Dispose();
            return null;
        }
        catch (JsonException e)
        {
            return e;
        }
    }

    private static string TextOf(NullableBytes text) =>
        Utf8Text.FindInvalid(text.Span) is >= 0 and int at
            ? throw new SchemaDataException(Utf8Text.Explain(text.Span[at]))
            : Encoding.UTF8.GetString(text.Span);
}
