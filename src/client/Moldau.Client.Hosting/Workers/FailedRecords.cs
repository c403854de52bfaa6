using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Writes records that a worker gives up to its next retry topic, or to the topic for dead letters. A record can be too large there, because
/// of the added headers, another limit, or because it was compressed. Then it is compressed. If that does not help, a retry topic is left out,
/// and a dead letter lacks parts and says so.
/// </summary>
internal sealed class FailedRecords(KafkaSource source, WorkerSettings settings, string group, ILogger logger)
{
    /// <summary>Writes a record, and waits until it is in the log.</summary>
    /// <param name="item">The record.</param>
    /// <param name="failure">Its last exception.</param>
    /// <param name="isPermanent">Whether to leave out the retry topics.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The topic; null if there is none for it.</returns>
    /// <exception cref="KafkaException">The record cannot be written.</exception>
    public async Task<string?> WriteAsync(
        WorkItem<ConsumedRecord> item,
        Exception failure,
        bool isPermanent,
        CancellationToken cancellation
    )
    {
        using Activity? settling = RecordTrace.StartSettling(item, source.Client, group);
        ConsumedRecord record = item.Record;
        (List<RecordHeader> own, List<RecordHeader> added) = FailureHeaders.Of(record, settings, failure, item.Failures);
        own.AddRange(RecordTrace.HeadersOf(item, mayAdd: source.ProducerOptions.TraceHeaders));
        for (
            RetryStage? stage = isPermanent ? null : settings.NextStage(record.Partition.Topic);
            stage is not null;
            stage = settings.NextStage(stage.Topic)
        )
        {
            RecordHeader[] identity = settings.Guard is { } guard ? [await guard.PrepareRetryAsync(record, stage.Topic, cancellation)] : [];
            RecordHeader[] time = source.Clock == source.Client.Scheduler.Time ? [] : [FailureHeaders.FailedAt(source.Clock.GetUtcNow())];
            if (
                await TryWriteAsync(
                    stage.Topic,
                    record.Key,
                    record.Value,
                    [.. own, .. added, FailureHeaders.Owner(group), .. time, .. identity],
                    cancellation
                )
            )
                return stage.Topic;
            logger.RetryTooLarge(record.Partition, record.Offset, stage.Topic);
        }

        if (settings.DeadLetterTopic is not { } topic)
            return null;
        if (!await TryWriteAsync(topic, record.Key, record.Value, [.. own, .. added], cancellation))
            logger.DeadLetterIncomplete(
                record.Partition,
                record.Offset,
                topic,
                await WritePartAsync(topic, record, own, added, cancellation)
            );
        return topic;
    }

    /// <summary>Writes a dead letter without key and value for damaged records, and waits until it is in the log.</summary>
    /// <returns>Whether there is a topic for it.</returns>
    /// <exception cref="KafkaException">The dead letter cannot be written.</exception>
    public async Task<bool> WriteAsync(CorruptRecordsException damage, CancellationToken cancellation)
    {
        if (settings.DeadLetterTopic is not { } topic)
            return false;
        var letter = new ProducerRecord(topic, default) { Headers = FailureHeaders.Of(damage, settings.Group) };
        await source.SafeProducer.ProduceAsync(letter, cancellation);
        WorkerCounters.DeadLetter(settings.Group, damage.Partition.Topic, damage);
        return true;
    }

    private static string? SizeOf(string part, NullableBytes bytes) => bytes.HasValue ? $"{part} ({bytes.Length} bytes)" : null;

    private static async Task<bool> TrySendAsync(Producer producer, ProducerRecord record, CancellationToken cancellation)
    {
        try
        {
            await producer.ProduceAsync(record, cancellation);
            return true;
        }
        catch (KafkaException e) when (e.Code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            return false;
        }
    }

    // Writes a dead letter without the value, and if necessary without the key and the record's own headers. Returns what it lacks.
    private async Task<string> WritePartAsync(
        string topic,
        ConsumedRecord record,
        List<RecordHeader> own,
        List<RecordHeader> added,
        CancellationToken cancellation
    )
    {
        string? value = SizeOf("value", record.Value);
        if (
            value is not null
            && await TryWriteAsync(topic, record.Key, default, [.. own, .. added, FailureHeaders.Omitted(value)], cancellation)
        )
            return value;
        string? headers = own.Count > 0 ? $"headers ({own.Sum(static header => header.Key.Length + header.Value.Length)} bytes)" : null;
        string all = string.Join(", ", new[] { SizeOf("key", record.Key), value, headers }.OfType<string>());
        RecordHeader[] remaining = [.. added, FailureHeaders.Omitted(all)];
        await source.SafeProducer.ProduceAsync(new ProducerRecord(topic, default) { Headers = remaining }, cancellation);
        return all;
    }

    // Returns false if the record is too large, also when it is compressed.
    private async Task<bool> TryWriteAsync(
        string topic,
        NullableBytes key,
        NullableBytes value,
        RecordHeader[] headers,
        CancellationToken cancellation
    )
    {
        var record = new ProducerRecord(topic, key, value) { Headers = headers };
        return await TrySendAsync(source.SafeProducer, record, cancellation)
            || (FitsCompressed(record) && await TrySendAsync(source.CompressingProducer, record, cancellation));
    }

    // A producer applies max.request.size before compression, so that the compressing one has no such limit of its own.
    private bool FitsCompressed(in ProducerRecord record)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { Compression = KafkaSource.LargeRecordCompression });
        batch.Append(0, record.Key, record.Value, record.Headers.Span);
        return batch.Build().Length <= source.ProducerOptions.RequestBytesMax;
    }
}
