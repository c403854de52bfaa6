using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using Moldau.Protocol.Batches;
using Moldau.Schemas;

namespace Moldau.Operations.Records;

/// <summary>Formats records into a buffer.</summary>
/// <param name="format">value, key-value, json, raw or a format string.</param>
/// <param name="keySeparator">The text between key and value.</param>
/// <param name="nullMarker">The text for a null key or value.</param>
internal sealed class RecordPrinter(string format, byte[] keySeparator, byte[] nullMarker)
{
    /// <summary>The format for decoded values.</summary>
    public const string Avro = "avro";

    /// <summary>The formats that have a name.</summary>
    public static readonly string[] Formats = ["value", "key-value", "json", "raw", Avro];

    private const int FlushBytes = 64 * 1024;
    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = ReadableJsonEncoder.Instance };
    private readonly ArrayBufferWriter<byte> buffer = new(FlushBytes);
    private readonly RecordTemplate? template = Formats.Contains(format) ? null : new RecordTemplate(format);

    /// <summary>Gets whether the buffer should be flushed. The records of a single poll can decompress to gigabytes.</summary>
    public bool IsFull => buffer.WrittenCount >= FlushBytes;

    public void Print(in PrintedRecord record)
    {
        if (template is not null)
        {
            template.Write(record, nullMarker, buffer);
            return;
        }

        switch (format)
        {
            case "json":
                PrintJson(record);
                break;
            case "raw":
                buffer.Write(record.Value.Span);
                return;
            case "key-value":
                Write(record.Key);
                buffer.Write(keySeparator);
                Write(record.Value);
                break;
            default:
                Write(record.Value);
                break;
        }

        buffer.Write("\n"u8);
    }

    public void FlushTo(Stream target)
    {
        if (buffer.WrittenCount == 0)
            return;
        target.Write(buffer.WrittenSpan);
        target.Flush();
        buffer.ResetWrittenCount();
    }

    private void Write(NullableBytes bytes) => buffer.Write(bytes.HasValue ? bytes.Span : nullMarker);

    private void PrintJson(in PrintedRecord record)
    {
        using var json = new Utf8JsonWriter(buffer, JsonOptions);
        json.WriteStartObject();
        json.WriteString("topic", record.Partition.Topic);
        json.WriteNumber("partition", record.Partition.Partition);
        json.WriteNumber("offset", record.Offset);
        json.WriteNumber("timestamp", record.TimestampMs);
        WriteBytes(json, "key", record.Key, record.HasJsonKey);
        WriteBytes(json, "value", record.Value, record.HasJsonValue);
        json.WriteStartArray("headers");
        foreach (RecordHeader header in record.Headers)
        {
            json.WriteStartObject();
            json.WriteString("key", header.KeyText);
            WriteBytes(json, "value", header.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (record.DeliveryCount is { } deliveries)
            json.WriteNumber("deliveries", deliveries);
        if (record.Transaction is { } state)
            json.WriteString("transaction", state);
        json.WriteEndObject();
    }

    // Binary data gets a different property name, so that it is neither lost nor confused with text.
    private static void WriteBytes(Utf8JsonWriter json, string name, NullableBytes bytes, bool isJson = false)
    {
        if (!bytes.HasValue)
            json.WriteNull(name);
        else if (isJson)
        {
            json.WritePropertyName(name);
            json.WriteRawValue(bytes.Span, skipInputValidation: true);
        }
        else if (Utf8.IsValid(bytes.Span))
            json.WriteString(name, bytes.Span);
        else
            json.WriteBase64String(name + "Base64", bytes.Span);
    }
}
