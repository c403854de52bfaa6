using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Operations.Registries;

/// <summary>Decodes keys and values with the schemas that they name. Each schema is looked up once. Thread-safe.</summary>
/// <param name="registry">The registry.</param>
/// <param name="expire">Makes the registry look for what is new.</param>
internal sealed class RecordDecoder(SchemaRegistryClient registry, Action expire)
{
    /// <summary>The code for a schema that does not exist.</summary>
    private const int NoSchema = 40403;

    private const int ProblemsMax = 10_000,
        JsonDepthMax = 1000;

    private static readonly JsonWriterOptions Compact = new() { Encoder = ReadableJsonEncoder.Instance, MaxDepth = JsonDepthMax };

    private readonly ConcurrentDictionary<SchemaIdentifier, string> problems = new();
    private readonly ConditionalWeakTable<ParsedSchema, AvroDecoder> decoders = [];
    private readonly ConcurrentDictionary<(string Topic, bool IsKey), string> subjects = new();

    /// <summary>Gets the maximum number of bytes that a key or value may have as JSON.</summary>
    public int JsonBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>Returns a decoder with the schemas of a registry, or of the topic <c>_schemas</c>.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="remote">How to reach the registry; null for the topic.</param>
    public static RecordDecoder Create(IClusterAccess cluster, SchemaRegistryOptions? remote)
    {
        if (remote is not null)
            return new RecordDecoder(new SchemaRegistryClient(remote), static () => { });
        var topic = new SchemaTopicReader(cluster);
        return new RecordDecoder(new SchemaRegistryClient(topic.Options), topic.Expire);
    }

    /// <summary>
    /// Makes unknown ids be looked up again, once each. To call when records have arrived: their schemas were registered before them.
    /// </summary>
    public void OnFetched()
    {
        problems.Clear();
        expire();
    }

    /// <summary>Decodes a key or value.</summary>
    /// <param name="topic">The topic of the record. Its subject tells which schema is meant where contexts of the registry use the same id.</param>
    /// <param name="data">The data.</param>
    /// <param name="headers">The headers of the record.</param>
    /// <param name="isKey">Whether the data is the key.</param>
    /// <param name="cancellation">Cancels the look-up of the schema.</param>
    /// <exception cref="KafkaException">The schemas cannot be read.</exception>
    public async ValueTask<DecodedPart> DecodeAsync(
        string topic,
        NullableBytes data,
        RecordHeaders headers,
        bool isKey,
        CancellationToken cancellation
    )
    {
        if (!SchemaIdReader.TryRead(data, headers, isKey, out SchemaIdentifier id, out ReadOnlyMemory<byte> afterId, out bool isInHeader))
            return new DecodedPart(data);
        if (id.Id > 0)
            id = id with { Subject = subjects.GetOrAdd((topic, isKey), static part => $"{part.Topic}-{(part.IsKey ? "key" : "value")}") };
        if (!registry.TryGet(id, out RegisteredSchema schema))
        {
            if (!problems.TryGetValue(id, out string? problem))
                (schema, problem) = await FindAsync(id, cancellation);
            if (problem is not null)
                return new DecodedPart(data, Problem: problem);
        }

        try
        {
            return Decode(schema, afterId, isInHeader, isInHeader ? data.Memory : afterId);
        }
        catch (Exception e) when (IsMismatch(e))
        {
            return new DecodedPart(data, Problem: $"what follows the id does not match {NameOf(id)}: {e.Message}");
        }
    }

    /// <summary>Decodes data that names no schema. With Protobuf, it is the first message of the schema.</summary>
    public DecodedPart Decode(RegisteredSchema schema, NullableBytes data)
    {
        try
        {
            return Decode(schema, afterId: new byte[] { 0 }, isInHeader: true, data.Memory);
        }
        catch (Exception e) when (IsMismatch(e))
        {
            return new DecodedPart(data, Problem: $"it does not match the schema: {e.Message}");
        }
    }

    // The last one for text that is no valid Unicode.
    private static bool IsMismatch(Exception e) =>
        e is SchemaDataException or SchemaException or JsonException or InvalidOperationException;

    private async Task<(RegisteredSchema Schema, string? Problem)> FindAsync(SchemaIdentifier id, CancellationToken cancellation)
    {
        string problem;
        try
        {
            return (await registry.GetAsync(id, cancellation), null);
        }
        catch (SchemaRegistryException e) when (e.RegistryCode == NoSchema)
        {
            problem = $"there is no {NameOf(id)}";
        }
        catch (Exception e) when (e is SchemaException or SchemaRegistryException { Status: 404 })
        {
            problem = $"{NameOf(id)} cannot be used: {e.Message}";
        }

        if (problems.Count >= ProblemsMax)
            problems.Clear();
        problems[id] = problem;
        return (null!, problem);
    }

    private DecodedPart Decode(RegisteredSchema schema, ReadOnlyMemory<byte> afterId, bool isInHeader, ReadOnlyMemory<byte> data)
    {
        switch (schema.Schema)
        {
            // Java writes bytes as they are, without their length.
            case ParsedAvroSchema { Schema: { Type: AvroType.Bytes, LogicalType: null } }:
                return new DecodedPart(data, Schema: schema);
            case ParsedAvroSchema avro:
                AvroDecoder decoder = decoders.GetValue(avro, parsed => new AvroDecoder(((ParsedAvroSchema)parsed).Schema)
                {
                    JsonBytesMax = JsonBytesMax,
                });
                return TextOf(schema, decoder.DecodeToJson(data.Span));
            case ParsedProtoSchema proto:
                ReadOnlySpan<byte> message = afterId.Span;
                string type = proto.FindMessage(ProtoDecoder.ReadIndexes(ref message));
                return TextOf(
                    schema,
                    new ProtoDecoder(proto) { JsonBytesMax = JsonBytesMax }.DecodeToJson(isInHeader ? data.Span : message, type)
                );
            default:
                return TextOf(schema, InOneLine(data));
        }
    }

    private static DecodedPart TextOf(RegisteredSchema schema, string json) =>
        json.StartsWith('"')
            ? new DecodedPart(Encoding.UTF8.GetBytes(JsonElement.Parse(json).GetString()!), Schema: schema)
            : new DecodedPart(Encoding.UTF8.GetBytes(json), IsJson: true, schema);

    private static string InOneLine(ReadOnlyMemory<byte> json)
    {
        using JsonDocument document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = JsonDepthMax });
        ArrayBufferWriter<byte> buffer = new();
        using (Utf8JsonWriter writer = new(buffer, Compact))
            document.WriteTo(writer);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static string NameOf(SchemaIdentifier id) => id.Id > 0 ? $"schema {id.Id}" : $"schema {id.Guid}";
}
