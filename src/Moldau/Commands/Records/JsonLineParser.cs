using System.Text;
using System.Text.Json;
using Moldau.Client.Producing;
using Moldau.Operations.Formats;
using Moldau.Protocol.Batches;

namespace Moldau.Commands.Records;

/// <summary>
/// Parses JSON objects as written by <c>consume --format json</c>. Uses the key, value, headers and timestamp, and ignores the topic,
/// partition and offset from which the record was read. Strings become UTF-8, <c>keyBase64</c> and <c>valueBase64</c> hold binary data, and
/// any other JSON value is stored as its JSON text.
/// </summary>
internal sealed class JsonLineParser(string topic, int? partition, RecordHeader[] headers) : ILineParser
{
    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(line);
            return ToRecord(document.RootElement);
        }
        catch (JsonException e)
        {
            throw new InvalidLineException($"invalid JSON at byte {e.BytePositionInLine}");
        }
        catch (FormatException)
        {
            throw new InvalidLineException("invalid Base64");
        }
        catch (InvalidOperationException)
        {
            throw new InvalidLineException($"a string is not valid Unicode. {Utf8Text.Advice}");
        }
    }

    private ProducerRecord ToRecord(JsonElement record)
    {
        if (
            record.ValueKind != JsonValueKind.Object
            || (!record.TryGetProperty("value", out _) && !record.TryGetProperty("valueBase64", out _))
        )
            throw new InvalidLineException("""expected an object with a "value", which is null for a tombstone""");
        return new ProducerRecord(topic, Bytes(record, "key"), Bytes(record, "value"))
        {
            Partition = partition,
            Headers = Headers(record),
            Timestamp = record.TryGetProperty("timestamp", out JsonElement at) ? Time(at) : null,
        };
    }

    // Null lets the producer set the current time, also for timestamps that DateTimeOffset cannot represent.
    private static DateTimeOffset? Time(JsonElement at) =>
        at.ValueKind switch
        {
            JsonValueKind.Null => null,
            JsonValueKind.Number => at.TryGetInt64(out long ms) && ms is >= 0 and < 253_402_300_800_000
                ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
                : null,
            _ => throw new InvalidLineException("\"timestamp\" must be a number of milliseconds"),
        };

    private RecordHeader[] Headers(JsonElement record)
    {
        if (!record.TryGetProperty("headers", out JsonElement own) || own.ValueKind == JsonValueKind.Null)
            return headers;
        if (own.ValueKind == JsonValueKind.Object)
            return [.. headers, .. own.EnumerateObject().Select(static header => new RecordHeader(header.Name, Bytes(header.Value)))];
        if (own.ValueKind != JsonValueKind.Array)
            throw new InvalidLineException("\"headers\" must be an array or an object");
        return [.. headers, .. own.EnumerateArray().Select(static header => new RecordHeader(KeyOf(header), Bytes(header, "value")))];
    }

    private static string KeyOf(JsonElement header) =>
        header.ValueKind == JsonValueKind.Object
        && header.TryGetProperty("key", out JsonElement key)
        && key.ValueKind == JsonValueKind.String
            ? key.GetString()!
            : throw new InvalidLineException("a header has no key");

    private static NullableBytes Bytes(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out JsonElement text) ? Bytes(text)
        : !owner.TryGetProperty(name + "Base64", out JsonElement bytes) || bytes.ValueKind == JsonValueKind.Null ? default
        : bytes.ValueKind == JsonValueKind.String ? new NullableBytes(bytes.GetBytesFromBase64())
        : throw new InvalidLineException($"\"{name}Base64\" must be a string");

    private static NullableBytes Bytes(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null => default,
            JsonValueKind.String => new NullableBytes(Encoding.UTF8.GetBytes(value.GetString()!)),
            _ => new NullableBytes(Encoding.UTF8.GetBytes(value.GetRawText())),
        };
}
