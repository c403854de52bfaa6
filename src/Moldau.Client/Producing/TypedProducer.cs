using System.Buffers;
using Moldau.Client.Serialization;
using Moldau.Client.Waiting;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>
/// Sends keys and values of a type to a topic with a <see cref="Producer"/>, which several of these can share, and which is closed by its
/// owner. Thread-safe. Records have the order of the calls, unless a serializer has to wait for a schema: await each call then.
/// </summary>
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
    ) =>
        transaction is null
            ? SerializeAsync(null, record, cancellation)
            : transaction.AddAsync(
                (Producer: this, Record: record),
                static (open, call, token) => call.Producer.SerializeAsync(open, call.Record, token),
                cancellation
            );

    private ValueTask<Delivery> SerializeAsync(
        Transaction? transaction,
        in ProducerRecord<TKey, TValue> record,
        CancellationToken cancellation
    )
    {
        string topic = record.Topic ?? Topic;
        ValueTask key = record.Key is null ? default : keys.PrepareAsync(record.Key, new(topic, RecordPart.Key), cancellation);
        ValueTask value = record.Value is null ? default : values.PrepareAsync(record.Value, new(topic, RecordPart.Value), cancellation);
        return key.IsCompletedSuccessfully && value.IsCompletedSuccessfully
            ? AppendAsync(transaction, topic, record, cancellation)
            : PrepareAndAppendAsync(key.AsTask(), value.AsTask(), transaction, topic, record, cancellation);
    }

    private async ValueTask<Delivery> PrepareAndAppendAsync(
        Task key,
        Task value,
        Transaction? transaction,
        string topic,
        ProducerRecord<TKey, TValue> record,
        CancellationToken cancellation
    )
    {
        Task preparing = Task.WhenAll(key, value);
        await (transaction?.UnlessAbortedAsync(preparing) ?? preparing);
        return await AppendAsync(transaction, topic, record, cancellation);
    }

    private ValueTask<Delivery> AppendAsync(
        Transaction? transaction,
        string topic,
        in ProducerRecord<TKey, TValue> record,
        CancellationToken cancellation
    )
    {
        RecordBuffer buffer = RecordBuffer.Take();
        ProducerRecord written;
        try
        {
            written = Write(topic, record, buffer);
        }
        catch (SerializationException e)
        {
            return ValueTask.FromException<Delivery>(e);
        }

        ValueTask<Delivery> appending = transaction is null
            ? producer.EnqueueAsync(written, cancellation)
            : transaction.AppendAsync(written, cancellation);
        // A call that waits for metadata or memory copies the record later. Its buffer is left to the garbage collector.
        if (appending.IsCompletedSuccessfully)
            buffer.Return();
        return appending;
    }

    private ProducerRecord Write(string topic, in ProducerRecord<TKey, TValue> record, RecordBuffer buffer)
    {
        buffer.Headers.AddRange(record.Headers.Span);
        var headers = new SerializationHeaders(buffer.Headers);
        if (record.Key is not null)
            Write(keys, record.Key, buffer.Bytes, new SerializationContext(topic, RecordPart.Key) { Headers = headers });
        int keyBytes = buffer.Bytes.WrittenCount;
        if (record.Value is not null)
            Write(values, record.Value, buffer.Bytes, new SerializationContext(topic, RecordPart.Value) { Headers = headers });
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

    private static void Write<T>(ISerializer<T> serializer, T value, ArrayBufferWriter<byte> buffer, SerializationContext context)
    {
        try
        {
            serializer.Serialize(value, buffer, context);
        }
        catch (Exception e)
        {
            throw SerializationException.ForWriting(context, typeof(T), e);
        }
    }
}
