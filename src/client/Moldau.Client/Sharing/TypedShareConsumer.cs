using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Client.Telemetry;

namespace Moldau.Client.Sharing;

/// <summary>
/// Reads keys and values of a type with a <see cref="ShareConsumer"/>, whose rules hold here too. A record that cannot be read is released,
/// and the next call continues with the other records.
/// </summary>
/// <example>
/// <code>
/// await using var consumer = new ShareConsumer&lt;string, Order&gt;(client, options, SerdeSet.Default.WithJson(ShopJson.Default));
/// consumer.Subscribe(["orders"]);
/// await foreach (SharedRecord&lt;string, Order&gt; order in consumer.ReadAsync(cancellation)) Handle(order.Value);
/// </code>
/// </example>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class ShareConsumer<TKey, TValue> : IAsyncDisposable
{
    private readonly RecordDeserializer<TKey, TValue> deserializer;

    /// <summary>Initializes a typed consumer with deserializers. It closes the given consumer.</summary>
    public ShareConsumer(ShareConsumer consumer, IDeserializer<TKey> keys, IDeserializer<TValue> values)
    {
        Untyped = consumer;
        deserializer = new RecordDeserializer<TKey, TValue>(keys, values, consumer.NewLossLog(), Advice);
    }

    /// <summary>Initializes a typed consumer with the deserializers of a set.</summary>
    /// <exception cref="InvalidOperationException">The set has no deserializer for one of the types.</exception>
    /// <exception cref="ArgumentException">The group has no name, or an option is out of range.</exception>
    public ShareConsumer(KafkaClient client, ShareConsumerOptions options, SerdeSet serdes)
    {
        deserializer = new RecordDeserializer<TKey, TValue>(
            serdes.Get<TKey>(),
            serdes.Get<TValue>(),
            new ReadLossLog(client.Cluster.Logger, options.GroupId),
            Advice
        );
        Untyped = new ShareConsumer(client, options);
    }

    /// <summary>Initializes a typed consumer with the deserializers of <see cref="SerdeSet.Default"/>.</summary>
    /// <exception cref="InvalidOperationException">There is no deserializer for one of the types.</exception>
    /// <exception cref="ArgumentException">The group has no name, or an option is out of range.</exception>
    public ShareConsumer(KafkaClient client, ShareConsumerOptions options)
        : this(client, options, SerdeSet.Default) { }

    /// <summary>Gets the consumer that reads the bytes.</summary>
    public ShareConsumer Untyped { get; }

    /// <inheritdoc cref="ShareConsumer.Subscribe"/>
    public void Subscribe(IEnumerable<string> topics) => Untyped.Subscribe(topics);

    /// <summary>Returns records until the token is cancelled, as <see cref="ShareConsumer.ReadAsync"/> does.</summary>
    /// <exception cref="SerializationException">A key or value cannot be read. Its record is released.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer.</exception>
    public IAsyncEnumerable<SharedRecord<TKey, TValue>> ReadAsync(CancellationToken cancellation = default) =>
        Untyped.Trace(ReadUntracedAsync(cancellation), static record => record.Source.Traced);

    /// <summary>
    /// Returns the next records, as <see cref="ShareConsumer.PollAsync"/> does. If one of them cannot be read, returns those before it, and
    /// the next poll throws.
    /// </summary>
    /// <exception cref="SerializationException">A key or value cannot be read. Its record is released.</exception>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer.</exception>
    public async Task<IReadOnlyList<SharedRecord<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        IReadOnlyList<SharedRecord> records = await Untyped.PollAsync(timeout, cancellation);
        List<SharedRecord<TKey, TValue>> read = new(records.Count);
        try
        {
            foreach (SharedRecord record in records)
                read.Add(await DeserializeAsync(record, cancellation));
        }
        catch (Exception e)
        {
            // Backwards, so that they come again in their order.
            for (int i = records.Count - 1; i > read.Count; i--)
                Untyped.PutBack(records[i]);
            GiveBack(records[read.Count], read.Count == 0 ? e : null);
            if (read.Count == 0)
                throw;
        }

        return read;
    }

    /// <inheritdoc cref="ShareConsumer.Acknowledge"/>
    public void Acknowledge(SharedRecord<TKey, TValue> record, Acknowledgement acknowledgement = Acknowledgement.Accept) =>
        Untyped.Acknowledge(record.Source, acknowledgement);

    /// <inheritdoc cref="ShareConsumer.Reject"/>
    public void Reject(SharedRecord<TKey, TValue> record, string cause) => Untyped.Reject(record.Source, cause);

    /// <inheritdoc cref="ShareConsumer.Release"/>
    public void Release(SharedRecord<TKey, TValue> record, string cause) => Untyped.Release(record.Source, cause);

    /// <inheritdoc cref="ShareConsumer.CommitAsync"/>
    public Task CommitAsync(CancellationToken cancellation = default) => Untyped.CommitAsync(cancellation);

    /// <summary>Reads key and value of a record that <see cref="Untyped"/> has returned. Does not acknowledge it.</summary>
    /// <exception cref="SerializationException">The key or value cannot be read.</exception>
    public async ValueTask<SharedRecord<TKey, TValue>> DeserializeAsync(SharedRecord record, CancellationToken cancellation = default)
    {
        await deserializer.PrepareAsync(record.Partition, record.Offset, record.Key, record.Value, record.Headers, cancellation);
        return new SharedRecord<TKey, TValue>(
            record,
            deserializer.ReadKey(record.Partition, record.Offset, record.Key, record.Headers),
            deserializer.ReadValue(record.Partition, record.Offset, record.Value, record.Headers)
        );
    }

    /// <inheritdoc cref="ShareConsumer.BeginProcessing"/>
    public RecordProcessing BeginProcessing(params IReadOnlyList<SharedRecord<TKey, TValue>> records) =>
        Untyped.BeginProcessingOf(records, static record => record.Source.Traced);

    /// <inheritdoc cref="ShareConsumer.CloseAsync"/>
    public Task CloseAsync(CancellationToken cancellation = default) => Untyped.CloseAsync(cancellation);

    /// <summary>Closes the consumer, as <see cref="CloseAsync"/> does.</summary>
    public ValueTask DisposeAsync() => Untyped.DisposeAsync();

    private async IAsyncEnumerable<SharedRecord<TKey, TValue>> ReadUntracedAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (SharedRecord record in Untyped.ReadUntracedAsync(cancellation))
        {
            SharedRecord<TKey, TValue> typed;
            try
            {
                typed = await DeserializeAsync(record, cancellation);
            }
            catch (Exception e)
            {
                GiveBack(record, e);
                throw;
            }

            yield return typed;
        }
    }

    // Only a record that is at fault is released: during the outage of a registry, all others would use up their deliveries.
    private void GiveBack(in SharedRecord record, Exception? thrown)
    {
        if (thrown is SerializationException)
            Untyped.Release(record, $"{thrown.GetType()}: {thrown.Message}");
        else
            Untyped.PutBack(record);
    }

    private static string Advice(long offset) =>
        "Unless it is rejected, the share group delivers the record again, up to its delivery limit";
}
