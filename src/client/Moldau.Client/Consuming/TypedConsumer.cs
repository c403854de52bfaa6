using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Client.Telemetry;

namespace Moldau.Client.Consuming;

/// <summary>
/// Reads keys and values of a type with a <see cref="Consumer"/>, whose rules hold here too. Stays at a record that cannot be read, and
/// throws again, until the caller moves it past the record with <see cref="Consumer.Seek(Moldau.Protocol.TopicPartition, long)"/>.
/// </summary>
/// <example>
/// <code>
/// await using var consumer = new Consumer&lt;string, Order&gt;(client, options, SerdeSet.Default.WithJson(ShopJson.Default));
/// consumer.Subscribe(["orders"]);
/// await foreach (ConsumedRecord&lt;string, Order&gt; order in consumer.ReadAsync(cancellation)) Handle(order.Value);
/// </code>
/// </example>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Consumer<TKey, TValue> : IConsumer<TKey, TValue>, IAsyncDisposable
{
    private readonly RecordDeserializer<TKey, TValue> deserializer;

    /// <summary>Initializes a typed consumer with deserializers. It closes the given consumer.</summary>
    public Consumer(Consumer consumer, IDeserializer<TKey> keys, IDeserializer<TValue> values)
    {
        Untyped = consumer;
        deserializer = new RecordDeserializer<TKey, TValue>(keys, values, consumer.NewLossLog(), Advice);
    }

    /// <summary>Initializes a typed consumer with the deserializers of a set.</summary>
    /// <exception cref="InvalidOperationException">The set has no deserializer for one of the types.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public Consumer(KafkaClient client, ConsumerOptions options, SerdeSet serdes)
    {
        deserializer = new RecordDeserializer<TKey, TValue>(
            serdes.Get<TKey>(),
            serdes.Get<TValue>(),
            new ReadLossLog(client.Cluster.Logger, options.GroupId),
            Advice
        );
        Untyped = new Consumer(client, options);
    }

    /// <summary>Initializes a typed consumer with the deserializers of <see cref="SerdeSet.Default"/>.</summary>
    /// <exception cref="InvalidOperationException">There is no deserializer for one of the types.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public Consumer(KafkaClient client, ConsumerOptions options)
        : this(client, options, SerdeSet.Default) { }

    /// <summary>Gets the consumer that reads the bytes, for everything but reading: positions, pauses, commits of offsets.</summary>
    public Consumer Untyped { get; }

    /// <inheritdoc cref="Consumer.Subscribe"/>
    public void Subscribe(IEnumerable<string> topics, IRebalanceListener? listener = null) => Untyped.Subscribe(topics, listener);

    /// <summary>Returns records until the token is cancelled, as <see cref="Consumer.ReadAsync"/> does.</summary>
    /// <exception cref="SerializationException">A key or value cannot be read.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer.</exception>
    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(CancellationToken cancellation = default) =>
        Untyped.Trace(ReadUntracedAsync(cancellation), static record => record.Source.Traced);

    /// <summary>
    /// Returns the next records, as <see cref="Consumer.PollAsync"/> does. If one of them cannot be read, returns those before it, and the
    /// next poll throws.
    /// </summary>
    /// <exception cref="SerializationException">A key or value cannot be read.</exception>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer.</exception>
    public async Task<IReadOnlyList<ConsumedRecord<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        IReadOnlyList<ConsumedRecord> records = await Untyped.PollAsync(timeout, cancellation);
        List<ConsumedRecord<TKey, TValue>> read = new(records.Count);
        try
        {
            foreach (ConsumedRecord record in records)
                read.Add(await DeserializeAsync(record, cancellation));
        }
        catch (Exception)
        {
            // Backwards, so that each partition ends at its first unread record.
            for (int i = records.Count - 1; i >= read.Count; i--)
                Untyped.PutBack(records[i]);
            if (read.Count == 0)
                throw;
        }

        return read;
    }

    /// <inheritdoc cref="Consumer.CommitAsync(CancellationToken)"/>
    public Task CommitAsync(CancellationToken cancellation = default) => Untyped.CommitAsync(cancellation);

    /// <inheritdoc cref="Consumer.CommitAsync(ConsumedRecord, CancellationToken)"/>
    public Task CommitAsync(ConsumedRecord<TKey, TValue> record, CancellationToken cancellation = default) =>
        Untyped.CommitAsync(record.Source, cancellation);

    /// <summary>Reads key and value of a record that <see cref="Untyped"/> has returned.</summary>
    /// <exception cref="SerializationException">The key or value cannot be read.</exception>
    public ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(in ConsumedRecord record, CancellationToken cancellation = default)
    {
        ValueTask preparing = deserializer.PrepareAsync(
            record.Partition,
            record.Offset,
            record.Key,
            record.Value,
            record.Headers,
            cancellation
        );
        return preparing.IsCompletedSuccessfully ? ValueTask.FromResult(Read(record)) : PrepareAndReadAsync(preparing, record);
    }

    /// <inheritdoc cref="Consumer.BeginProcessing"/>
    public RecordProcessing BeginProcessing(params IReadOnlyList<ConsumedRecord<TKey, TValue>> records) =>
        Untyped.BeginProcessingOf(records, static record => record.Source.Traced);

    /// <inheritdoc cref="Consumer.CloseAsync"/>
    public Task CloseAsync(CancellationToken cancellation = default) => Untyped.CloseAsync(cancellation);

    /// <summary>Closes the consumer, as <see cref="CloseAsync"/> does.</summary>
    public ValueTask DisposeAsync() => Untyped.DisposeAsync();

    private async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadUntracedAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        ConsumedRecord? unread = null;
        try
        {
            await foreach (ConsumedRecord record in Untyped.ReadUntracedAsync(cancellation))
            {
                unread = record;
                ConsumedRecord<TKey, TValue> typed = await DeserializeAsync(record, cancellation);
                unread = null;
                yield return typed;
            }
        }
        finally
        {
            if (unread is { } failed)
                Untyped.PutBack(failed);
        }
    }

    private async ValueTask<ConsumedRecord<TKey, TValue>> PrepareAndReadAsync(ValueTask preparing, ConsumedRecord record)
    {
        await preparing;
        return Read(record);
    }

    private ConsumedRecord<TKey, TValue> Read(in ConsumedRecord record) =>
        new(
            record,
            deserializer.ReadKey(record.Partition, record.Offset, record.Key, record.Headers),
            deserializer.ReadValue(record.Partition, record.Offset, record.Value, record.Headers)
        );

    private static string Advice(long offset) => $"To skip the record, call Seek with offset {offset + 1}";
}
