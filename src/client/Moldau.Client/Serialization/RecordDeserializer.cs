using System.Net.Sockets;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Serialization;

/// <summary>Reads the keys and values of records for a typed consumer, and names the record in failures. Thread-safe.</summary>
/// <param name="keys">The deserializer of keys.</param>
/// <param name="values">The deserializer of values.</param>
/// <param name="losses">Gets what the deserializers leave out.</param>
/// <param name="advice">Returns what the caller can do about the record at an offset.</param>
internal sealed class RecordDeserializer<TKey, TValue>(
    IDeserializer<TKey> keys,
    IDeserializer<TValue> values,
    ReadLossLog losses,
    Func<long, string> advice
)
{
    /// <summary>Fetches what the deserializers need for a record, such as its schema.</summary>
    /// <exception cref="SerializationException">The record is the cause, for example with the id of a schema that does not exist.</exception>
    public async ValueTask PrepareAsync(
        TopicPartition partition,
        long offset,
        NullableBytes key,
        NullableBytes value,
        RecordHeaders headers,
        CancellationToken cancellation
    )
    {
        RecordPart part = RecordPart.Key;
        try
        {
            if (key.HasValue)
                await keys.PrepareAsync(key.Memory, ContextOf(partition, part, headers), cancellation);
            part = RecordPart.Value;
            if (value.HasValue)
                await values.PrepareAsync(value.Memory, ContextOf(partition, part, headers), cancellation);
        }
        // Callers skip a record after a SerializationException. That must not happen to every record while a service is away.
        catch (Exception e)
            when (e is not (OperationCanceledException or HttpRequestException or IOException or SocketException or TimeoutException))
        {
            KafkaException? outage = (e as KafkaException)?.AsFailureOfService($"{partition}, offset {offset}");
            if (outage == e)
                throw;
            throw outage
                ?? (
                    part == RecordPart.Key
                        ? Unreadable<TKey>(partition, offset, key, part, e)
                        : Unreadable<TValue>(partition, offset, value, part, e)
                );
        }
    }

    /// <summary>Reads the key of a prepared record.</summary>
    /// <exception cref="SerializationException">The key cannot be read.</exception>
    public TKey? ReadKey(TopicPartition partition, long offset, NullableBytes key, RecordHeaders headers) =>
        Read(keys, partition, offset, key, headers, RecordPart.Key);

    /// <summary>Reads the value of a prepared record.</summary>
    /// <exception cref="SerializationException">The value cannot be read.</exception>
    public TValue? ReadValue(TopicPartition partition, long offset, NullableBytes value, RecordHeaders headers) =>
        Read(values, partition, offset, value, headers, RecordPart.Value);

    private T? Read<T>(
        IDeserializer<T> deserializer,
        TopicPartition partition,
        long offset,
        NullableBytes data,
        RecordHeaders headers,
        RecordPart part
    )
    {
        if (!data.HasValue)
            return default;
        try
        {
            return deserializer.Deserialize(data.Memory, ContextOf(partition, part, headers));
        }
        catch (Exception e)
        {
            throw Unreadable<T>(partition, offset, data, part, e);
        }
    }

    private SerializationContext ContextOf(TopicPartition partition, RecordPart part, RecordHeaders headers) =>
        new(partition.Topic, part) { Headers = new SerializationHeaders(headers), Losses = losses };

    private SerializationException Unreadable<T>(
        TopicPartition partition,
        long offset,
        NullableBytes data,
        RecordPart part,
        Exception cause
    )
    {
        losses.CountUnreadable(partition, offset, cause);
        var context = new SerializationContext(partition.Topic, part);
        return SerializationException.ForReading(context, partition, offset, data, typeof(T), cause, advice(offset));
    }
}
