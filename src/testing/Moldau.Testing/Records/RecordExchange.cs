using System.Collections.Concurrent;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;

namespace Moldau.Testing.Records;

/// <summary>Writes and reads the records of a test, and waits for groups. A call that waits throws after a time. Thread-safe.</summary>
/// <param name="client">The client, which is not disposed.</param>
/// <param name="serdes">The serializers of values.</param>
/// <param name="timeout">How long a call waits.</param>
/// <param name="poll">The clock by which it waits.</param>
internal sealed class RecordExchange(KafkaClient client, SerdeSet serdes, TimeSpan timeout, Poll poll) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Lazy<Task<TopicReader>>> readers = new(StringComparer.Ordinal);
    private readonly Lazy<Producer> producer = new(() =>
        new Producer(
            client,
            new ProducerOptions
            {
                Linger = TimeSpan.Zero,
                BlockTimeout = timeout,
                DeliveryTimeout = timeout,
            }
        )
    );

    /// <summary>Creates a topic.</summary>
    public async Task CreateTopicAsync(string name, int partitions, IReadOnlyDictionary<string, string>? configuration)
    {
        var topic = new NewTopic(name, partitions) { Configs = configuration ?? new Dictionary<string, string>() };
        (await client.Admin.Topics.CreateAsync([topic]))[0].ThrowIfFailed();
    }

    /// <summary>Writes a record.</summary>
    public Task<DeliveryReport> ProduceAsync(ProducerRecord record) => producer.Value.ProduceAsync(record);

    /// <summary>Writes a record with texts.</summary>
    public Task<DeliveryReport> ProduceAsync(string topic, string? key, string? value) =>
        ProduceAsync(new ProducerRecord(topic, Bytes(key), Bytes(value)));

    /// <summary>Writes a record with a value of any type.</summary>
    public async Task<DeliveryReport> ProduceAsync<T>(string topic, string? key, T value)
    {
        if (value is null)
            return await ProduceAsync(topic, key, null);
        return await new Producer<string, T>(producer.Value, topic, Serdes.String, serdes.Get<T>()).ProduceAsync(key, value);
    }

    /// <summary>Returns the next record of a topic that no call has returned yet.</summary>
    /// <exception cref="TimeoutException">There is none in time.</exception>
    public async Task<TestRecord> NextAsync(string topic)
    {
        TopicReader reader = await ReaderOfAsync(topic);
        return await reader.NextAsync(timeout)
            ?? throw new TimeoutException($"topic '{topic}' got no further record within {timeout.TotalSeconds:0.#} s");
    }

    /// <summary>Returns the value of the next record.</summary>
    /// <exception cref="InvalidDataException">The value is not of this type.</exception>
    /// <exception cref="TimeoutException">There is none in time.</exception>
    public async Task<T> NextAsync<T>(string topic)
    {
        TestRecord record = await NextAsync(topic);
        if (record.ValueBytes is not { } bytes)
            throw new InvalidDataException($"the value is null: {record}");
        ISerde<T> serde = serdes.Get<T>();
        var context = new SerializationContext(topic, RecordPart.Value) { Headers = new SerializationHeaders(record.RawHeaders) };
        try
        {
            await serde.PrepareAsync(bytes, context, CancellationToken.None);
            return serde.Deserialize(bytes, context);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Serializers throw exceptions of any type.
            throw new InvalidDataException($"the value is not of the type {typeof(T).Name}: {record}", e);
        }
    }

    /// <summary>Returns all records that a topic has now.</summary>
    /// <exception cref="TimeoutException">The topic does not exist, or cannot be read in time.</exception>
    public async Task<IReadOnlyList<TestRecord>> ReadAllAsync(string topic)
    {
        await using TopicReader reader = await OpenAsync(topic);
        return await reader.ToEndAsync(timeout)
            ?? throw new TimeoutException($"topic '{topic}' could not be read to its end within {timeout.TotalSeconds:0.#} s");
    }

    /// <summary>Returns how many records a group has not consumed yet; null if it has not begun.</summary>
    public Task<long?> LagAsync(string group) => GroupLag.OfAsync(client, group, timeout, poll);

    /// <summary>Ends the readers. Records that are still on their way are lost.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (Lazy<Task<TopicReader>> reader in readers.Values)
        {
            if (reader is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
                await (await reader.Value).DisposeAsync();
        }

        if (producer.IsValueCreated)
            await producer.Value.CloseAsync(new CancellationToken(canceled: true));
    }

    private static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private async Task<TopicReader> ReaderOfAsync(string topic)
    {
        Lazy<Task<TopicReader>> reader = readers.GetOrAdd(topic, name => new Lazy<Task<TopicReader>>(() => OpenAsync(name)));
        try
        {
            return await reader.Value;
        }
        catch
        {
            // The topic may exist when it is read again.
            readers.TryRemove(KeyValuePair.Create(topic, reader));
            throw;
        }
    }

    private async Task<TopicReader> OpenAsync(string topic) =>
        await TopicReader.OpenAsync(client, topic, timeout, poll)
        ?? throw new TimeoutException($"topic '{topic}' does not exist after {timeout.TotalSeconds:0.#} s");
}
