using System.Buffers;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Sinks;
using Moldau.Connect.Sources;
using Moldau.Connect.Transforms;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Takes the records of one task through its transformations and converters. Not thread-safe.</summary>
internal sealed class RecordCodec : IDisposable
{
    // The buffer of a larger record is not kept.
    private const int BufferBytesMax = 4 * 1024 * 1024;

    private readonly TransformationChain transformations;
    private readonly (Converter Converter, Stage Stage) keys,
        values,
        headers;
    private ArrayBufferWriter<byte> buffer = new();
    private (IReadOnlyList<Header>? List, string? Topic, RecordHeader[] Bytes) lastHeaders;
    private Stage? converting;

    public RecordCodec(ConnectorSettings settings)
    {
        transformations = settings.CreateTransformations();
        keys = Create(ConverterRoles.Key);
        values = Create(ConverterRoles.Value);
        headers = Create(ConverterRoles.Header);

        (Converter, Stage) Create(ConverterRoles role)
        {
            (Converter converter, string name) = settings.CreateConverter(role);
            return (converter, new Stage($"{role.ToString().ToUpperInvariant()}_CONVERTER", name));
        }
    }

    public TransformationChain Transformations => transformations;

    /// <summary>Gets the last step, which after an exception is the one that has failed.</summary>
    public Stage Stage => converting ?? new Stage("TRANSFORMATION", transformations.CurrentClass);

    /// <summary>Forgets the headers of the last record. A source may change its lists between two polls.</summary>
    public void BeginBatch()
    {
        lastHeaders = default;
        if (buffer.Capacity > BufferBytesMax)
            buffer = new();
    }

    /// <summary>Returns a source's record for Kafka, whose bytes are valid until the next call; null if it is filtered out.</summary>
    public async ValueTask<ProducerRecord?> EncodeAsync(SourceRecord polled, CancellationToken cancellation)
    {
        converting = null;
        if (transformations.Apply(polled) is not { } record)
            return null;
        if (record.Headers.Count > 0 && (record.Headers != lastHeaders.List || record.Topic != lastHeaders.Topic))
            lastHeaders = (record.Headers, record.Topic, await EncodeHeadersAsync(record, cancellation));
        buffer.ResetWrittenCount();
        converting = keys.Stage;
        bool hasKey = await keys.Converter.FromConnectDataAsync(record.Topic, record.KeySchema, record.Key, buffer, cancellation);
        int keyEnd = buffer.WrittenCount;
        converting = values.Stage;
        bool hasValue = await values.Converter.FromConnectDataAsync(record.Topic, record.ValueSchema, record.Value, buffer, cancellation);
        converting = new Stage("KAFKA_PRODUCE", nameof(Producer));
        return new ProducerRecord(
            string.IsNullOrEmpty(record.Topic) ? throw new DataException("the record has no topic") : record.Topic,
            hasKey ? new NullableBytes(buffer.WrittenMemory[..keyEnd]) : NullableBytes.Null,
            hasValue ? new NullableBytes(buffer.WrittenMemory[keyEnd..]) : NullableBytes.Null
        )
        {
            Partition = record.Partition is < 0
                ? throw new DataException($"the record has the partition {record.Partition}")
                : record.Partition,
            Headers = record.Headers.Count > 0 ? lastHeaders.Bytes : default,
            Timestamp = record.TimestampMs switch
            {
                null or -1 => null,
                < 0 => throw new DataException($"the record has the timestamp {record.TimestampMs}"),
                { } ms => DateTimeOffset.FromUnixTimeMilliseconds(ms),
            },
        };
    }

    /// <summary>Returns a record of Kafka for a sink; null if it is filtered out.</summary>
    public async ValueTask<SinkRecord?> DecodeAsync(ConsumedRecord read, CancellationToken cancellation)
    {
        string topic = read.Partition.Topic;
        converting = keys.Stage;
        SchemaAndValue key = await keys.Converter.ToConnectDataAsync(topic, read.Key, cancellation);
        converting = values.Stage;
        SchemaAndValue value = await values.Converter.ToConnectDataAsync(topic, read.Value, cancellation);
        converting = headers.Stage;
        Header[] decoded = read.Headers.Count == 0 ? [] : new Header[read.Headers.Count];
        int count = 0;
        foreach (RecordHeader header in read.Headers)
        {
            SchemaAndValue data = await headers.Converter.ToConnectDataAsync(topic, header.Value, cancellation);
            decoded[count++] = new Header(header.KeyText, data.Schema, data.Value);
        }

        converting = null;
        return transformations.Apply(
            new SinkRecord(read.Partition, read.Offset)
            {
                KeySchema = key.Schema,
                Key = key.Value,
                ValueSchema = value.Schema,
                Value = value.Value,
                TimestampMs = read.TimestampMs < 0 ? null : read.TimestampMs,
                Headers = decoded,
            }
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        keys.Converter.Dispose();
        values.Converter.Dispose();
        headers.Converter.Dispose();
    }

    private async ValueTask<RecordHeader[]> EncodeHeadersAsync(SourceRecord record, CancellationToken cancellation)
    {
        converting = headers.Stage;
        var encoded = new RecordHeader[record.Headers.Count];
        for (int i = 0; i < encoded.Length; i++)
        {
            (string key, Schema? schema, object? value) = record.Headers[i];
            buffer.ResetWrittenCount();
            int keyEnd = (int)Encoding.UTF8.GetBytes(key, buffer);
            bool hasValue = await headers.Converter.FromConnectDataAsync(record.Topic, schema, value, buffer, cancellation);
            ReadOnlyMemory<byte> bytes = buffer.WrittenSpan.ToArray();
            encoded[i] = new RecordHeader(bytes[..keyEnd], hasValue ? new NullableBytes(bytes[keyEnd..]) : NullableBytes.Null);
        }

        return encoded;
    }
}
