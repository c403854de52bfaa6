using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Converts between records and the rows of the outbox. Thread-safe.</summary>
internal sealed class RowFormat(SharedParts parts, OutboxOptions options)
{
    private const int TopicLength = 249;

    private readonly ConcurrentDictionary<Type, object> serializers = [];
    private readonly ConcurrentDictionary<SerializationContext, IDraftCompleter> completers = [];

    /// <summary>Serializes a record, without waiting for anything.</summary>
    public KafkaOutboxRecord ToRow<TKey, TValue>(in ProducerRecord<TKey, TValue> record, DateTimeOffset? at, Guid? messageId)
    {
        if (record.Topic is not { Length: > 0 and <= TopicLength } topic)
            throw new ArgumentException($"the record needs a topic of 1 to {TopicLength} characters", nameof(record));
        ArgumentOutOfRangeException.ThrowIfNegative(record.Partition ?? 0, nameof(record.Partition));
        at = ProducerRecord.NullIfUnset(at);
        bool isTraced = Activity.Current is { IdFormat: ActivityIdFormat.W3C } && parts.Kafka.ProducerOptions.TraceHeaders;
        List<RecordHeader> headers = [.. isTraced ? TraceContext.Replace(record.Headers.Span, Activity.Current!) : record.Headers.Span];
        // Headers that are passed on from a consumed record have the id of that one.
        headers.RemoveAll(static header => header.HasKey(Outbox.MessageIdHeader));
        var row = new KafkaOutboxRecord
        {
            MessageId = messageId ?? Guid.CreateVersion7(),
            AddedAtMs = parts.NowMs,
            DueAtMs = at is { } due ? Math.Max(1, due.ToUnixTimeMilliseconds()) : 0,
            Topic = topic,
            Partition = record.Partition,
            TimestampMs = record.Timestamp?.ToUnixTimeMilliseconds(),
        };
        (row.Key, row.IsKeyDraft) = Write(record.Key, new(topic, RecordPart.Key) { Headers = new(headers) });
        (row.Value, row.IsValueDraft) = Write(record.Value, new(topic, RecordPart.Value) { Headers = new(headers) });
        row.KeyHash = row.Key is null || at is not null ? null : StableHash.Of($"{topic}", row.Key);
        row.Headers = Encode(headers);
        row.Bytes = RecordOf(row, headers, row.Key, row.Value).BytesMax;
        int limit = options.RecordBytesMax ?? parts.Kafka.ProducerOptions.RequestBytesMax;
        return row.Bytes <= limit
            ? row
            : throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"a record of {row.Bytes} bytes for topic '{topic}' is larger than OutboxOptions.RecordBytesMax (by default max.request.size), which is {limit}"
            );
    }

    /// <summary>Returns the record of a row, for which it may have to ask a schema registry.</summary>
    public async ValueTask<ProducerRecord> ToRecordAsync(KafkaOutboxRecord row, CancellationToken cancellation) =>
        RecordOf(
            row,
            Decode(row.Headers),
            row.IsKeyDraft ? await CompleteAsync(row.Key!, new(row.Topic, RecordPart.Key), cancellation) : row.Key,
            row.IsValueDraft ? await CompleteAsync(row.Value!, new(row.Topic, RecordPart.Value), cancellation) : row.Value
        );

    private static ProducerRecord RecordOf(KafkaOutboxRecord row, List<RecordHeader> headers, byte[]? key, byte[]? value) =>
        new(row.Topic, key, value)
        {
            Partition = row.Partition,
            Timestamp = row.TimestampMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null,
            Headers = (RecordHeader[])[.. headers, RecordHeader.FromText(Outbox.MessageIdHeader, row.MessageId.ToString())],
        };

    // For each header its key and its value, each after a length of 4 bytes, little-endian, which is -1 for null.
    private static byte[]? Encode(List<RecordHeader> headers)
    {
        if (headers.Count == 0)
            return null;
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (NullableBytes part in headers.SelectMany(static header => new NullableBytes[] { header.Key, header.Value }))
        {
            writer.Write(part.HasValue ? part.Length : -1);
            writer.Write(part.Span);
        }

        return bytes.ToArray();
    }

    private static List<RecordHeader> Decode(byte[]? bytes)
    {
        List<RecordHeader> headers = [];
        if (bytes is null)
            return headers;
        using var reader = new BinaryReader(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
            headers.Add(new RecordHeader(Next().AsMemory(), Next()));
        return headers;

        byte[]? Next() => reader.ReadInt32() is >= 0 and var length ? reader.ReadBytes(length) : null;
    }

    private (byte[]? Bytes, bool IsDraft) Write<T>(T? value, SerializationContext context)
    {
        if (value is null)
            return (null, false);
        var serializer = (ISerializer<T>)serializers.GetOrAdd(typeof(T), static (_, kafka) => kafka.Serdes.Get<T>(), parts.Kafka);
        var buffer = new ArrayBufferWriter<byte>();
        try
        {
            bool isDraft = serializer is IDraftWriter<T> drafts && drafts.TryWriteDraft(value, buffer, context);
            if (!isDraft)
            {
                Prepare(serializer, value, context);
                serializer.Serialize(value, buffer, context);
            }

            return (buffer.WrittenSpan.ToArray(), isDraft);
        }
        catch (Exception e)
        {
            throw SerializationException.ForWriting(context, typeof(T), e);
        }
    }

    private static void Prepare<T>(ISerializer<T> serializer, T value, SerializationContext context)
    {
        Task preparing = serializer.PrepareAsync(value, context, CancellationToken.None).AsTask();
        if (!preparing.IsCompleted)
            throw new InvalidOperationException(
                "the outbox does not wait for the PrepareAsync of a serializer: await it once for this topic when the application starts"
            );
        preparing.GetAwaiter().GetResult();
    }

    private ValueTask<byte[]> CompleteAsync(byte[] draft, SerializationContext context, CancellationToken cancellation) =>
        completers
            .GetOrAdd(context, static (place, kafka) => kafka.Serdes.CompleterOf(place), parts.Kafka)
            .CompleteAsync(draft, context, cancellation);
}
