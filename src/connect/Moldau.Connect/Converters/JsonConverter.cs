using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Converters;

/// <summary>Kafka's <c>JsonConverter</c>: plain JSON, or an envelope with <c>schema</c> and <c>payload</c>.</summary>
internal sealed class JsonConverter : Converter
{
    public static readonly ConfigDef Config = new ConfigDef()
        .Define("schemas.enable", ConfigType.Boolean, "true", "Whether each value is an envelope with its schema.")
        .Define("schema.content", ConfigType.String, null, "The schema of all values that a sink reads. They then have no envelope.")
        .Define("schemas.cache.size", ConfigType.Int, "1000", "The number of schemas that are cached.", ConfigDef.Between(1))
        .Choose("decimal.format", "BASE64", ["BASE64", "NUMERIC"], "Whether decimals are written as their unscaled bytes, or as numbers.")
        .Define(ReplaceNull, ConfigType.Boolean, "false", "Whether a null becomes the default of its field, as in Kafka.");

    private const string ReplaceNull = "replace.null.with.default";

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 256 };

    private readonly JsonOutput output = new();
    private readonly JsonValueWriter writer;
    private readonly JsonValueReader reader;
    private readonly SchemaCache<byte[]> writtenSchemas;
    private readonly Dictionary<object, Schema> readSchemas = new(ValueComparer.Instance);
    private readonly bool hasEnvelope;
    private readonly int cacheSize;
    private readonly Schema? fixedSchema;
    private (byte[] Json, Schema? Schema) lastRead = ([], null);

    public JsonConverter(ConnectConfig config)
    {
        bool replacesNull = config.GetBoolean(ReplaceNull);
        hasEnvelope = config.GetBoolean("schemas.enable");
        cacheSize = config.GetInt("schemas.cache.size");
        writer = new(output, config.GetString("decimal.format") == "NUMERIC", replacesNull) { FillsRequired = !config.IsSet(ReplaceNull) };
        reader = new(replacesNull) { FillsAbsent = !config.IsSet(ReplaceNull) };
        writtenSchemas = new(Encode, cacheSize);
        try
        {
            if (config.GetStringOrNull("schema.content") is { Length: > 0 } content)
                fixedSchema = Parse(Encoding.UTF8.GetBytes(content), this, static (self, json) => self.reader.ReadSchema(json));
        }
        catch (DataException invalid)
        {
            throw new ConfigException("schema.content", invalid.Message);
        }
    }

    public override ValueTask<bool> FromConnectDataAsync(
        string topic,
        Schema? schema,
        object? value,
        IBufferWriter<byte> target,
        CancellationToken cancellation
    )
    {
        if (schema is null && value is null)
            return new(false);
        ReadOnlySpan<byte> schemaJson = hasEnvelope && schema is not null ? writtenSchemas.Get(schema) : "null"u8;
        output.Clear();
        writer.WriteValue(schema, value);
        if (hasEnvelope)
        {
            target.Write("{\"schema\":"u8);
            target.Write(schemaJson);
            target.Write(",\"payload\":"u8);
            output.Raw('}');
        }
        target.Write(output.Written);
        return new(true);
    }

    public override ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, NullableBytes bytes, CancellationToken cancellation) =>
        new(bytes.HasValue ? Parse(bytes.Memory, this, static (self, json) => self.Read(json)) : default);

    private static T Parse<T>(ReadOnlyMemory<byte> bytes, JsonConverter self, Func<JsonConverter, JsonElement, T> read)
    {
        bytes = bytes.Span.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
        try
        {
            using JsonDocument? document = bytes.Span.ContainsAnyExcept(" \t\r\n"u8) ? JsonDocument.Parse(bytes, Options) : null;
            return read(self, document?.RootElement ?? default);
        }
        catch (JsonException) when (WithoutLeadingZeros(bytes.Span) is { } repaired)
        {
            return Parse(repaired, self, read);
        }
        catch (JsonException invalid)
        {
            string hint = bytes.Span is [0, _, _, _, _, ..]
                ? ". They look like data with a schema id, which needs a converter such as Avro's"
                : "";
            throw new DataException(
                $"the bytes are not JSON, in line {invalid.LineNumber + 1} at byte {invalid.BytePositionInLine + 1}{hint}"
            );
        }
        catch (InvalidOperationException invalid)
        {
            throw new DataException("a string of the JSON is not valid UTF-8 or UTF-16", invalid);
        }
    }

    // Kafka accepts numbers such as 007. Returns null if there is none.
    private static byte[]? WithoutLeadingZeros(ReadOnlySpan<byte> json)
    {
        List<byte> kept = new(json.Length);
        bool isInString = false;
        for (int i = 0; i < json.Length; i++)
        {
            bool beginsNumber = !isInString && (kept is [] || "[,: \t\r\n-"u8.Contains(kept[^1]));
            if (beginsNumber && json[i..] is [(byte)'0', >= (byte)'0' and <= (byte)'9', ..])
                continue;
            kept.Add(json[i]);
            if (isInString && json[i] == '\\' && i + 1 < json.Length)
                kept.Add(json[++i]);
            else
                isInString ^= json[i] == '"';
        }
        return kept.Count < json.Length ? [.. kept] : null;
    }

    private SchemaAndValue Read(JsonElement json)
    {
        if (!hasEnvelope || fixedSchema is not null)
            return hasEnvelope ? new(fixedSchema, reader.ReadValue(fixedSchema, json)) : new(null, reader.ReadValue(null, json));
        if (
            json.ValueKind != JsonValueKind.Object
            || json.GetPropertyCount() != 2
            || !json.TryGetProperty("schema"u8, out JsonElement described)
            || !json.TryGetProperty("payload"u8, out JsonElement payload)
        )
        {
            throw new DataException(
                "JsonConverter with schemas.enable requires \"schema\" and \"payload\" fields, and no others. For plain JSON, set the converter's schemas.enable=false"
            );
        }
        Schema? schema = described.ValueKind == JsonValueKind.Null ? null : SchemaOf(described);
        return new(schema, reader.ReadValue(schema, payload));
    }

    private Schema SchemaOf(JsonElement described)
    {
        ReadOnlySpan<byte> json = JsonMarshal.GetRawUtf8Value(described);
        if (json.SequenceEqual(lastRead.Json))
            return lastRead.Schema!;
        byte[] key = json.ToArray();
        if (!readSchemas.TryGetValue(key, out Schema? schema))
        {
            if (readSchemas.Count >= cacheSize)
                readSchemas.Clear();
            schema = reader.ReadSchema(described);
            readSchemas[key] = schema;
        }
        lastRead = (key, schema);
        return schema;
    }

    private byte[] Encode(Schema schema)
    {
        output.Clear();
        writer.WriteSchema(schema);
        return output.Written.ToArray();
    }
}
