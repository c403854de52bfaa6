using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Streams.Contract;

internal enum StoreKind
{
    KeyValue,
    Window,
    Session,
}

/// <summary>Describes a store and its changelog. Immutable and thread-safe.</summary>
internal abstract class StoreDescription
{
    /// <summary>How much longer than its store a changelog keeps windows (<c>windowstore.changelog.additional.retention.ms</c>).</summary>
    public const long AdditionalRetentionMs = 86_400_000;

    /// <summary>Gets the name: unique in the topology, and made of the characters of topic names.</summary>
    public abstract string Name { get; }

    public abstract StoreKind Kind { get; }

    /// <summary>Gets for how much event time the store needs its windows; null if its entries do not expire.</summary>
    public abstract long? RetentionMs { get; }

    /// <summary>Gets or sets whether each window has a result when it closes. Set only while the topology is built.</summary>
    public bool HasFinalResults { get; set; }

    /// <summary>Gets the topic from which the store is restored: its changelog, or for a global store the topic of the application.</summary>
    public abstract string Topic { get; }

    /// <summary>Gets the configuration with which the changelog is created; empty for a global store.</summary>
    public abstract IReadOnlyDictionary<string, string> TopicConfigs { get; }

    /// <summary>
    /// Gets a text that changes when the layout of the bytes in the store does. The shell keeps it with the files of the store, and restores
    /// the store from its start if it differs.
    /// </summary>
    public abstract string Layout { get; }

    /// <summary>
    /// Returns what to send for a record of the changelog. Brokers delete by timestamps, and would delete an open window of old input at once.
    /// </summary>
    /// <param name="record">The record of the task, with its event time.</param>
    /// <param name="nowMs">About the time of the brokers.</param>
    public abstract ProducerRecord ProtectFromRetention(in ProducerRecord record, long nowMs);

    /// <summary>Returns the time under which a key of the changelog keeps its window; null if it is not the key of a window.</summary>
    public abstract long? WindowTimeOf(ReadOnlySpan<byte> key);

    /// <summary>Gets whether this is a global store whose records need <see cref="WithOwnKeyAsync"/> before they are applied.</summary>
    public abstract bool RewritesKeys { get; }

    /// <summary>Returns a record with its key as lookups write it. Its producer may have used other blanks, or another schema.</summary>
    /// <exception cref="Client.KafkaException">The schema registry has failed, or refuses the schema of the application.</exception>
    public abstract ValueTask<ConsumedRecord> WithOwnKeyAsync(ConsumedRecord record, CancellationToken cancellation);

    /// <summary>Returns whether a global store has keys that an earlier version has written with other bytes.</summary>
    /// <exception cref="Client.KafkaException">As for <see cref="WithOwnKeyAsync"/>.</exception>
    public abstract ValueTask<bool> HasOtherKeysAsync(IOrderedReader store, CancellationToken cancellation);

    /// <summary>Applies a record of <see cref="Topic"/>, for restoration, standbys and global stores. Waits for no serializer.</summary>
    /// <exception cref="InvalidDataException">The record is not in the format of this kind of store.</exception>
    public abstract void Restore(IOrderedStore store, in ConsumedRecord record);

    /// <summary>Removes what <see cref="Restore"/> needs only until all partitions of the topic are read to their ends.</summary>
    public virtual void Settle(IOrderedStore store) { }

    /// <summary>Returns the queries of a table, an aggregate without windows, or the state of a processor.</summary>
    /// <exception cref="InvalidOperationException">The store is of another kind, or has other types; the message names them.</exception>
    public abstract IKeyValueQuery<TKey, TValue> QueryKeyValues<TKey, TValue>();

    /// <summary>Returns the queries of an aggregate in windows or sessions.</summary>
    /// <exception cref="InvalidOperationException">The store is of another kind, or has other types; the message names them.</exception>
    public abstract IWindowQuery<TKey, TValue> QueryWindows<TKey, TValue>();
}

/// <summary>
/// Reads a store with its types. Thread-safe and without state: the shell passes the committed view of a partition, and guards it. All
/// methods can throw <see cref="SerdeNotReadyException"/>.
/// </summary>
internal interface IStoreQuery<in TKey>
{
    /// <summary>Returns the partition of the store that has a key.</summary>
    int PartitionOf(TKey key, int partitions);
}

internal interface IKeyValueQuery<TKey, TValue> : IStoreQuery<TKey>
{
    bool TryGet(IOrderedReader store, TKey key, [System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out TValue value);

    /// <summary>Returns a page of all entries, in the order of their serialized keys.</summary>
    /// <param name="store">The store.</param>
    /// <param name="position">Null for the first page. Is set for the next one, and to null after the last.</param>
    /// <param name="entriesMax">The size of the page.</param>
    /// <param name="range">The first and the last key; null for all.</param>
    IReadOnlyList<KeyValuePair<TKey, TValue>> ReadPage(
        IOrderedReader store,
        ref byte[]? position,
        int entriesMax,
        (TKey From, TKey To)? range = null
    );
}

internal interface IWindowQuery<TKey, TValue> : IStoreQuery<TKey>
{
    /// <summary>
    /// Returns the windows of a key that start between two times, both inclusive, or the sessions that overlap that range; the earliest first.
    /// </summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> Fetch(IOrderedReader store, TKey key, DateTimeOffset from, DateTimeOffset to);
}
