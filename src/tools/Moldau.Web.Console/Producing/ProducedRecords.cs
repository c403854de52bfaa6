using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using static Moldau.Web.Producing.ProducingException;

namespace Moldau.Web.Producing;

/// <summary>
/// Reads the records that a program sends over HTTP, in the format of Confluent's REST proxy (version 2), in one pass. It is strict,
/// because a record without its value deletes its key.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="partition">The partition of records that name none; null: the producer chooses it.</param>
/// <param name="contentType">The type of the body, which says how keys and values are written.</param>
/// <exception cref="ProducingException">The body is of another type.</exception>
internal sealed class ProducedRecords(string topic, int? partition, string? contentType)
{
    /// <summary>Maximum number of records in a request, and of their headers together. Each takes more memory than its text.</summary>
    public const int RecordsMax = 100_000,
        HeadersMax = 500_000;

    /// <summary>Maximum size of a key whose compact form has to be built, which takes many times its size in memory.</summary>
    public const int RewrittenKeyBytesMax = 1024 * 1024;

    private const string Json = "application/vnd.kafka.json.v2+json",
        Binary = "application/vnd.kafka.binary.v2+json",
        Expected = "expected {\"records\": [{\"value\": …}]}";

    private static readonly string[] BodyFields = ["records", "key_schema", "key_schema_id", "value_schema", "value_schema_id"],
        RecordFields = ["key", "value", "partition", "headers"],
        HeaderFields = ["name", "key", "value"];

    private readonly bool isJson = contentType?.Split(';')[0].Trim().ToLowerInvariant() switch
    {
        Json or "application/json" => true,
        Binary or "application/vnd.kafka.v2+json" => false,
        _ => throw new ProducingException(415, 415, $"Content-Type: expected {Json} or {Binary}"),
    };

    private readonly List<ProducerRecord> records = [];
    private ReadOnlyMemory<byte> text;
    private int headerCount;

    /// <summary>Reads the body of a request. To call once. Values in JSON are slices of it.</summary>
    /// <exception cref="ProducingException">The body is damaged, or exceeds a limit.</exception>
    public IReadOnlyList<ProducerRecord> Read(ReadOnlyMemory<byte> body)
    {
        if (!JsonBody.TryDecode(body, out text))
            throw Invalid(JsonBody.NoUnicode);
        try
        {
            var json = new Utf8JsonReader(text.Span);
            ReadBody(ref json);
            // Throws if something follows the object.
            json.Read();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The second is for half of a surrogate pair in a name or header.
            throw Invalid($"the body is no JSON: {e.Message}");
        }

        return records.Count > 0 ? records : throw Invalid(Expected);
    }

    private void ReadBody(ref Utf8JsonReader json)
    {
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
            throw Invalid(Expected);
        for (int seen = 0; NextField(ref json, BodyFields, ref seen) is { } field; )
        {
            if (field != "records" && NamesNoSchema(ref json))
                continue;
            if (field != "records")
                throw Invalid($"'{field}' has no effect: records are written as JSON or bytes, without a schema");
            if (json.TokenType != JsonTokenType.StartArray)
                throw Invalid(Expected);
            while (json.Read() && json.TokenType != JsonTokenType.EndArray)
                records.Add(records.Count < RecordsMax ? ReadRecord(ref json) : throw TooMany(RecordsMax, "records"));
        }
    }

    // Clients with typed requests send the defaults of fields that were not set.
    private static bool NamesNoSchema(ref Utf8JsonReader json) =>
        json.TokenType switch
        {
            JsonTokenType.Null => true,
            JsonTokenType.String => json.ValueSpan.IsEmpty,
            JsonTokenType.Number => json.TryGetInt32(out int id) && id <= 0,
            _ => false,
        };

    private ProducerRecord ReadRecord(ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.StartObject)
            throw Invalid($"record {records.Count} is no object");
        var record = new ProducerRecord(topic, NullableBytes.Null) { Partition = partition };
        bool hasValue = false;
        for (int seen = 0; NextField(ref json, RecordFields, ref seen) is { } field; )
        {
            hasValue |= field == "value";
            if (json.TokenType == JsonTokenType.Null)
                continue;
            record = field switch
            {
                "key" => record with { Key = isJson ? ReadKey(ref json) : ReadBase64(ref json, "key") },
                "value" => record with { Value = isJson ? (NullableBytes)ReadAsWritten(ref json) : ReadBase64(ref json, "value") },
                "headers" => record with { Headers = ReadHeaders(ref json) },
                _ when json.TokenType == JsonTokenType.Number && json.TryGetInt32(out int number) && number >= 0 => record with
                {
                    Partition = number,
                },
                _ => throw Invalid($"the partition of record {records.Count} is no number"),
            };
        }

        return hasValue ? record : throw Invalid($"record {records.Count} has no value; to delete its key, write \"value\": null");
    }

    // A list as in version 3 of the proxy, or an object with texts.
    private RecordHeader[] ReadHeaders(ref Utf8JsonReader json)
    {
        bool isList = json.TokenType == JsonTokenType.StartArray;
        if (!isList && json.TokenType != JsonTokenType.StartObject)
            throw InvalidHeaders();
        List<RecordHeader> headers = [];
        while (json.Read() && json.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (++headerCount > HeadersMax)
                throw TooMany(HeadersMax, "headers");
            headers.Add(isList ? ReadListedHeader(ref json) : ReadTextHeader(ref json));
        }

        return [.. headers];
    }

    private RecordHeader ReadListedHeader(ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.StartObject)
            throw InvalidHeaders();
        string? name = null;
        (NullableBytes value, bool hasValue) = (NullableBytes.Null, false);
        for (int seen = 0; NextField(ref json, HeaderFields, ref seen) is { } field; )
        {
            if (field == "value")
                (value, hasValue) = (
                    json.TokenType == JsonTokenType.Null ? NullableBytes.Null : ReadBase64(ref json, "value of a header"),
                    true
                );
            else
                name = name is null && json.TokenType == JsonTokenType.String ? json.GetString() : throw InvalidHeaders();
        }

        return name is not null && hasValue ? new RecordHeader(name, value) : throw InvalidHeaders();
    }

    private RecordHeader ReadTextHeader(ref Utf8JsonReader json)
    {
        string name = json.GetString()!;
        json.Read();
        return json.TokenType switch
        {
            JsonTokenType.Null => new RecordHeader(name, NullableBytes.Null),
            JsonTokenType.String => new RecordHeader(name, Encoding.UTF8.GetBytes(json.GetString()!)),
            _ => throw InvalidHeaders(),
        };
    }

    private NullableBytes ReadKey(ref Utf8JsonReader json)
    {
        ReadOnlyMemory<byte> key = ReadAsWritten(ref json);
        if (CompactJson.IsPlainText(key.Span))
            return key;
        return key.Length > RewrittenKeyBytesMax
            ? throw new ProducingException(413, 41301, $"the key of record {records.Count} has more than {RewrittenKeyBytesMax} bytes")
            : CompactJson.Of(key);
    }

    // Numbers keep their digits.
    private ReadOnlyMemory<byte> ReadAsWritten(ref Utf8JsonReader json)
    {
        int start = (int)json.TokenStartIndex;
        json.Skip();
        return text[start..(int)json.BytesConsumed];
    }

    private NullableBytes ReadBase64(ref Utf8JsonReader json, string what)
    {
        if (json.TokenType == JsonTokenType.String)
        {
            byte[] bytes = new byte[json.ValueSpan.Length + 3];
            int length = json.CopyString(bytes),
                letters = length - bytes.AsSpan(0, length).CountAny(" \t\r\n"u8);
            for (; letters % 4 != 0; letters++)
                bytes[length++] = (byte)'=';
            if (Base64.DecodeFromUtf8InPlace(bytes.AsSpan(0, length), out int decoded) == OperationStatus.Done)
                return bytes.AsMemory(0, decoded);
        }

        throw Invalid($"the {what} of record {records.Count} is no text in Base64");
    }

    // Returns the name of the next field, and moves to its value; null at the end of the object. Seen has a bit for each name.
    private string? NextField(ref Utf8JsonReader json, string[] names, ref int seen)
    {
        if (!json.Read() || json.TokenType == JsonTokenType.EndObject)
            return null;
        int index = 0;
        while (index < names.Length && !json.ValueTextEquals(names[index]))
            index++;
        if (index == names.Length || (seen & (1 << index)) != 0)
        {
            string place = names == BodyFields ? "the body"
                : names == RecordFields ? $"record {records.Count}"
                : $"a header of record {records.Count}",
                name = Encoding.UTF8.GetString(json.ValueSpan[..Math.Min(json.ValueSpan.Length, 100)]);
            throw Invalid(
                index < names.Length
                    ? $"{place} has the field '{name}' twice"
                    : $"{place} has the unknown field '{name}'; known are {string.Join(", ", names)}"
            );
        }

        seen |= 1 << index;
        json.Read();
        return names[index];
    }

    private ProducingException InvalidHeaders() =>
        Invalid($$"""the headers of record {{records.Count}} are neither {"NAME": "TEXT"} nor [{"name": "NAME", "value": "BASE64"}]""");

    private static ProducingException TooMany(int limit, string what) =>
        new(413, 41301, $"a request may have {limit} {what}; send several requests");
}
