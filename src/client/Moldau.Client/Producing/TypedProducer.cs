using Moldau.Client.Serialization;
using Moldau.Client.Waiting;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>
/// Sends keys and values of a type to a topic with a <see cref="Producer"/>, which several of these can share, and which is closed by its
/// owner. Thread-safe. Records have the order of the calls.
/// </summary>
/// <remarks>
/// Keys and values are serialized before a call returns, also while their schema is being registered. The exception is a serializer of the
/// application that waits in <see cref="ISerializer{T}.PrepareAsync"/>: it gets the object afterwards, which must not change until the call
/// has completed. Bytes are copied for it.
/// </remarks>
/// <example>
/// <code>
/// await using var producer = new Producer(client);
/// var invoices = new Producer&lt;string, Invoice&gt;(producer, "invoices", SerdeSet.Default.WithJson(ShopJson.Default));
/// await invoices.ProduceAsync("42", new Invoice(42));
/// </code>
/// </example>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Producer<TKey, TValue> : IProducer<TKey, TValue>
{
    private readonly Producer producer;
    private readonly ISerializer<TKey> keys;
    private readonly ISerializer<TValue> values;

    /// <summary>Initializes a typed producer with serializers.</summary>
    public Producer(Producer producer, string topic, ISerializer<TKey> keys, ISerializer<TValue> values)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        this.producer = producer;
        this.keys = keys;
        this.values = values;
        Topic = topic;
    }

    /// <summary>Initializes a typed producer with the serializers of a set.</summary>
    /// <exception cref="InvalidOperationException">The set has no serializer for one of the types.</exception>
    public Producer(Producer producer, string topic, SerdeSet serdes)
        : this(producer, topic, serdes.Get<TKey>(), serdes.Get<TValue>()) { }

    /// <summary>Initializes a typed producer with the serializers of <see cref="SerdeSet.Default"/>.</summary>
    /// <exception cref="InvalidOperationException">There is no serializer for one of the types.</exception>
    public Producer(Producer producer, string topic)
        : this(producer, topic, SerdeSet.Default) { }

    /// <summary>Gets the topic of records that name no other one.</summary>
    public string Topic { get; }

    /// <summary>Sends a record and waits for its delivery. A null value is a tombstone.</summary>
    /// <exception cref="SerializationException">The key or value cannot be written.</exception>
    /// <exception cref="KafkaException">The record was not delivered, or it is unknown whether it is in the log.</exception>
    public Task<DeliveryReport> ProduceAsync(TKey? key, TValue? value, CancellationToken cancellation = default) =>
        ProduceAsync(new ProducerRecord<TKey, TValue>(key, value), cancellation);

    /// <inheritdoc cref="ProduceAsync(TKey, TValue, CancellationToken)"/>
    public async Task<DeliveryReport> ProduceAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default) =>
        await (await EnqueueAsync(record, cancellation)).AsTask().OrCancelled(cancellation);

    /// <summary>Serializes a record for its own topic, and schedules it as <see cref="Producer.ScheduleAsync"/> does.</summary>
    /// <exception cref="SerializationException">The key or value cannot be written.</exception>
    /// <exception cref="KafkaException">The schedule was not delivered, or it is unknown whether it is in the log.</exception>
    public async Task<DeliveryReport> ScheduleAsync(
        ProducerRecord<TKey, TValue> record,
        Schedule schedule,
        CancellationToken cancellation = default
    )
    {
        string topic = record.Topic ?? Topic;
        if (record.Key is not null)
            await keys.PrepareAsync(record.Key, new(topic, RecordPart.Key), cancellation);
        if (record.Value is not null)
            await values.PrepareAsync(record.Value, new(topic, RecordPart.Value), cancellation);
        RecordBuffer buffer = RecordBuffer.Take();
        ProducerRecord serialized = Write(topic, record, buffer).Copy();
        buffer.Return();
        return await producer.ScheduleAsync(serialized, schedule, cancellation);
    }

    /// <summary>Appends a record to the buffer, as <see cref="Producer.EnqueueAsync"/> does. A null value is a tombstone.</summary>
    /// <exception cref="SerializationException">The key or value cannot be written.</exception>
    /// <exception cref="KafkaException">The record cannot be sent, as with <see cref="Producer.EnqueueAsync"/>.</exception>
    public ValueTask<Delivery> EnqueueAsync(TKey? key, TValue? value, CancellationToken cancellation = default) =>
        EnqueueAsync(new ProducerRecord<TKey, TValue>(key, value), cancellation);

    /// <inheritdoc cref="EnqueueAsync(TKey, TValue, CancellationToken)"/>
    public ValueTask<Delivery> EnqueueAsync(in ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default) =>
        EnqueueAsync(null, record, cancellation);

    /// <summary>
    /// Adds a record to a transaction of the same producer, as <see cref="Transaction.EnqueueAsync"/> does. After any exception, the
    /// transaction cannot be committed.
    /// </summary>
    /// <exception cref="SerializationException">The key or value cannot be written.</exception>
    /// <exception cref="KafkaException">The record cannot be sent, as with <see cref="Transaction.EnqueueAsync"/>.</exception>
    public ValueTask<Delivery> EnqueueAsync(
        Transaction? transaction,
        in ProducerRecord<TKey, TValue> record,
        CancellationToken cancellation = default
    )
    {
        string topic = record.Topic ?? Topic;
        if (transaction is not null)
            return transaction.AddAsync(
                topic,
                (Producer: this, Record: record),
                static (target, call, token) => call.Producer.SerializeAsync(target, call.Record, token),
                cancellation
            );
        try
        {
            producer.RefuseIfTransactional();
            return producer.Admit(topic, SerializeAsync(producer, record, cancellation));
        }
        catch (Exception e)
        {
            producer.CountUnsent(topic, e);
            throw;
        }
    }

    private ValueTask<Delivery> SerializeAsync(Producer target, in ProducerRecord<TKey, TValue> record, CancellationToken cancellation)
    {
        string topic = record.Topic ?? Topic;
        ValueTask key = record.Key is null ? default : keys.PrepareAsync(record.Key, new(topic, RecordPart.Key), cancellation);
        ValueTask value = record.Value is null ? default : values.PrepareAsync(record.Value, new(topic, RecordPart.Value), cancellation);
        try
        {
            return key.IsCompletedSuccessfully && value.IsCompletedSuccessfully
                ? AppendAsync(target, topic, record, cancellation)
                : AppendLaterAsync(target, topic, record, key.AsTask(), value.AsTask(), cancellation);
        }
        catch (SerializationException e)
        {
            return ValueTask.FromException<Delivery>(e);
        }
    }

    private ValueTask<Delivery> AppendAsync(
        Producer target,
        string topic,
        in ProducerRecord<TKey, TValue> record,
        CancellationToken cancellation
    )
    {
        RecordBuffer buffer = RecordBuffer.Take();
        ValueTask<Delivery> appending = target.AppendAsync(Write(topic, record, buffer), cancellation);
        buffer.Return();
        return appending;
    }

    private ValueTask<Delivery> AppendLaterAsync(
        Producer target,
        string topic,
        in ProducerRecord<TKey, TValue> record,
        Task keyPrepared,
        Task valuePrepared,
        CancellationToken cancellation
    )
    {
        List<RecordHeader> headers = [.. ProducerRecord.Copy(record.Headers.Span)];
        var context = new SerializationContext(topic, RecordPart.Key) { Headers = new SerializationHeaders(headers) };
        var key = new TakenPart<TKey>(keys, record.Key, context, keyPrepared);
        var value = new TakenPart<TValue>(values, record.Value, context with { Part = RecordPart.Value }, valuePrepared);
        var place = new ProducerRecord(topic, default) { Partition = record.Partition, Timestamp = record.Timestamp };
        return target.AppendAsync(topic, key.Bytes + value.Bytes, CompleteAsync(), cancellation);

        async Task<ProducerRecord> CompleteAsync() =>
            place with
            {
                Key = await key.CompleteAsync(cancellation),
                Value = await value.CompleteAsync(cancellation),
                Headers = headers.ToArray(),
            };
    }

    private ProducerRecord Write(string topic, in ProducerRecord<TKey, TValue> record, RecordBuffer buffer)
    {
        buffer.Headers.AddRange(record.Headers.Span);
        var headers = new SerializationHeaders(buffer.Headers);
        if (record.Key is not null)
            TakenPart<TKey>.Write(keys, record.Key, buffer.Bytes, new(topic, RecordPart.Key) { Headers = headers });
        int keyBytes = buffer.Bytes.WrittenCount;
        if (record.Value is not null)
            TakenPart<TValue>.Write(values, record.Value, buffer.Bytes, new(topic, RecordPart.Value) { Headers = headers });
        ReadOnlyMemory<byte> written = buffer.Bytes.WrittenMemory;
        NullableBytes key = record.Key is null ? NullableBytes.Null : written[..keyBytes];
        NullableBytes value = record.Value is null ? NullableBytes.Null : written[keyBytes..];
        return new ProducerRecord(topic, key, value)
        {
            Partition = record.Partition,
            Headers = buffer.SealHeaders(),
            Timestamp = record.Timestamp,
        };
    }
}
