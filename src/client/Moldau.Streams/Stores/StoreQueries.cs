using System.Diagnostics.CodeAnalysis;
using Moldau.Client;
using Moldau.Client.Serialization;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

/// <summary>The serializers of a store, for code that does not know their types.</summary>
internal interface IStoreTypes
{
    /// <summary>Gets whether other writers may have other bytes for an equal key, so that a global table writes its keys again.</summary>
    bool RewritesKeys { get; }

    /// <summary>Returns a key as the application writes it; unchanged if it cannot be read or written.</summary>
    /// <exception cref="KafkaException">The schema registry has failed, or refuses the schema of the application.</exception>
    ValueTask<ReadOnlyMemory<byte>> RewriteAsync(ReadOnlyMemory<byte> key, SerializationHeaders headers, CancellationToken cancellation);

    /// <summary>Returns the first key of a store if the application now writes it with other bytes; otherwise null.</summary>
    string? FindChangedKey(IOrderedReader store);

    /// <summary>Reads one entry, so that a changed type is refused before the task writes any.</summary>
    void ReadFirst(IOrderedReader store);
}

/// <inheritdoc/>
internal interface IStoreTypes<TKey> : IStoreTypes
{
    BoundSerde<TKey> Keys { get; }
}

/// <summary>A store with the serializers of its keys and values.</summary>
internal sealed record TypedStore<TKey, TValue>(StoreDefinition Definition, BoundSerde<TKey> Keys, BoundSerde<TValue> Values)
    : IStoreTypes<TKey>
{
    public bool RewritesKeys => !Keys.HasOneForm;

    public StateCodec<TKey> NewKeyCodec() => new(Keys, $"store {Definition.Name}");

    public StateCodec<TValue> NewValueCodec() => new(Values, $"store {Definition.Name}");

    public int PartitionOf(TKey key, int partitions) => Keys.PartitionOf(NewKeyCodec().Write(key).Span, partitions);

    public async ValueTask<ReadOnlyMemory<byte>> RewriteAsync(
        ReadOnlyMemory<byte> key,
        SerializationHeaders headers,
        CancellationToken cancellation
    )
    {
        SerializationContext received = Keys.Place with { Headers = headers };
        bool isRead = false;
        try
        {
            await ((IDeserializer<TKey>)Keys.Serde).PrepareAsync(key, received, cancellation);
            (TKey value, var own) = (Keys.Serde.Deserialize(key, received), new ByteWriter());
            isRead = true;
            await Keys.Serde.PrepareAsync(value, Keys.Place, cancellation);
            Keys.Serde.Serialize(value, own, Keys.Place);
            return own.Memory;
        }
        catch (Exception e) when (SerdeNotReadyException.IsOutage(e) && e is not EndOfStreamException && Keys.Prepares)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new KafkaConnectionException($"the serializer for '{Definition.Topic}' is waiting for a schema: {e.Message}", e);
        }
        catch (Exception e) when (e is KafkaException refusal ? !isRead && !refusal.IsServiceFailure : e is not OutOfMemoryException)
        {
            // No lookup can ask for such a key.
            return key;
        }
    }

    public string? FindChangedKey(IOrderedReader store)
    {
        if (Keys.HasOneForm || Definition.Entries.First(store) is not var (key, _))
            return null;
        try
        {
            StateCodec<TKey> codec = NewKeyCodec();
            return codec.Write(codec.Read(key)).Span.SequenceEqual(key.Span) ? null : RecordSize.Show(key);
        }
        catch (ProcessingException)
        {
            // An aggregate works with a serializer that only writes its keys.
            return null;
        }
    }

    public void ReadFirst(IOrderedReader store)
    {
        if (!(Keys.IsJson || Values.IsJson) || Definition.Entries.First(store) is not var (key, stored))
            return;
        if (Keys.IsJson)
            NewKeyCodec().Read(key);
        if (Values.IsJson)
            NewValueCodec().Read(stored.Value);
    }
}

internal sealed class KeyValueQuery<TKey, TValue>(TypedStore<TKey, TValue> typed) : IKeyValueQuery<TKey, TValue>
{
    public int PartitionOf(TKey key, int partitions) => typed.PartitionOf(key, partitions);

    public bool TryGet(IOrderedReader store, TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        bool found = KeyValueLayout.Instance.TryGet(store, typed.NewKeyCodec().Write(key).Span, out StoredValue stored);
        value = found ? typed.NewValueCodec().Read(stored.Value) : default;
        return found;
    }

    public IReadOnlyList<KeyValuePair<TKey, TValue>> ReadPage(
        IOrderedReader store,
        ref byte[]? position,
        int entriesMax,
        (TKey From, TKey To)? range = null
    )
    {
        (StateCodec<TKey> keys, StateCodec<TValue> values) = (typed.NewKeyCodec(), typed.NewValueCodec());
        List<StoredEntry> page = KeyValueLayout.ReadPage(
            store,
            [],
            position ?? (range is null ? [] : keys.Write(range.Value.From).Span.ToArray()),
            entriesMax
        );
        if (range is not null && keys.Write(range.Value.To) is var last)
            page.RemoveAll(entry => entry.Key.Span.SequenceCompareTo(last.Span) > 0);
        var entries = page.ConvertAll(entry => KeyValuePair.Create(keys.Read(entry.Key), values.Read(entry.Stored.Value)));
        position = page.Count < entriesMax ? null : KeyValueLayout.After(page[^1].Key.Span);
        return entries;
    }

    public override string ToString() => $"{typeof(TValue)} by {typeof(TKey)}";
}

internal sealed class WindowQuery<TKey, TValue>(TypedStore<TKey, TValue> typed, long sizeMs) : IWindowQuery<TKey, TValue>
{
    private readonly WindowLayout layout = (WindowLayout)typed.Definition.Entries;

    public int PartitionOf(TKey key, int partitions) => typed.PartitionOf(key, partitions);

    public IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> Fetch(IOrderedReader store, TKey key, DateTimeOffset from, DateTimeOffset to)
    {
        StateCodec<TValue> values = typed.NewValueCodec();
        ByteWriter bytes = typed.NewKeyCodec().Write(key);
        int keyBytes = bytes.Length;
        long toMs = to.ToUnixTimeMilliseconds();
        List<KeyValuePair<Windowed<TKey>, TValue>> found = [];
        long? time = WindowLayout.FindTime(store, from.ToUnixTimeMilliseconds());
        if (layout.IsByKey)
        {
            // Only the segments with entries: years can lie between two of them.
            while (time is { } firstMs)
            {
                long lastMs = firstMs - (firstMs % layout.SegmentMs) + layout.SegmentMs - 1;
                layout.ReadKey(store, bytes.Span, (firstMs, lastMs), layout, (_, entry, stored) => Add(entry.Span, stored));
                time = WindowLayout.FindTime(store, lastMs + 1);
            }

            return found;
        }

        for (; time <= toMs; time = WindowLayout.FindTime(store, time.Value + 1))
        {
            if (layout.TryGet(store, layout.AppendWindow(bytes.Reset(keyBytes), time.Value, 0).Span, out StoredValue stored))
                Add(bytes.Span, stored);
        }

        return found;

        void Add(ReadOnlySpan<byte> entry, StoredValue stored)
        {
            (long startMs, long endMs) = (layout.StartOf(entry), layout.TimeOf(entry) + sizeMs);
            if (startMs <= toMs)
                found.Add(new(new Windowed<TKey>(key, EpochTime.ToTime(startMs), EpochTime.ToTime(endMs)), values.Read(stored.Value)));
        }
    }

    public override string ToString() => $"windows of {typeof(TValue)} by {typeof(TKey)}";
}
