using System.Runtime.CompilerServices;
using Moldau.Streams.Contract;
using Moldau.Streams.Instances;

namespace Moldau.Streams;

/// <summary>Reads the committed state of a table, an aggregate without windows or a processor, in one instance. Thread-safe.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class KeyValueView<TKey, TValue>
{
    private const int PageEntries = 256;

    private readonly StoreAccess access;
    private readonly IKeyValueQuery<TKey, TValue> query;

    internal KeyValueView(StoreAccess access) => (this.access, query) = (access, access.Store.QueryKeyValues<TKey, TValue>());

    /// <summary>Returns which instance has a key.</summary>
    /// <exception cref="StateUnavailableException">This instance has no assignment.</exception>
    public ValueTask<KeyLocation> LocateAsync(TKey key, CancellationToken cancellation = default) =>
        access.LocateAsync(query, key, cancellation);

    /// <summary>Returns the instances that have the store. Together they have each partition once.</summary>
    /// <exception cref="StateUnavailableException">This instance has no assignment.</exception>
    public IReadOnlyList<StoreInstance> GetInstances() => access.Instances();

    /// <summary>Returns whether the store has a key, and its value.</summary>
    /// <exception cref="StateUnavailableException">Another instance has the key, or this one has not restored it yet.</exception>
    public ValueTask<(bool Found, TValue? Value)> TryGetAsync(TKey key, CancellationToken cancellation = default) =>
        access.FindAsync<TKey, (bool Found, TValue? Value)>(
            query,
            key,
            store => (query.TryGet(store, key, out TValue? value), value),
            static row => row.Found,
            cancellation
        );

    /// <summary>Returns the value of a key; the default of the type if there is none.</summary>
    /// <exception cref="StateUnavailableException">Another instance has the key, or this one has not restored it yet.</exception>
    public async ValueTask<TValue?> GetValueOrDefaultAsync(TKey key, CancellationToken cancellation = default) =>
        (await TryGetAsync(key, cancellation)).Value;

    /// <summary>
    /// Returns the entries of the partitions that this instance has, one partition after the other. Commits go on meanwhile: a key comes at most
    /// once, with a value that was committed, but two keys may be of different commits.
    /// </summary>
    /// <exception cref="StateUnavailableException">One of the partitions is not restored yet, or has moved meanwhile.</exception>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadLocalAsync(CancellationToken cancellation = default) =>
        ReadAsync(null, null, cancellation);

    /// <summary>
    /// Returns the entries of one partition. A query over all keys asks each of <see cref="GetInstances"/> for its partitions, so that a partition
    /// which has moved meanwhile fails the query, and is not left out.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The store has no such partition.</exception>
    /// <exception cref="StateUnavailableException">Another instance has the partition, or this one has not restored it yet.</exception>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadPartitionAsync(int partition, CancellationToken cancellation = default) =>
        access.Partitions.Contains(partition)
            ? ReadAsync([partition], null, cancellation)
            : throw new ArgumentOutOfRangeException(nameof(partition), partition, $"'{access.Store.Name}' has no such partition");

    /// <summary>
    /// Returns the entries between two keys, both inclusive, as <see cref="ReadLocalAsync"/> returns all. Keys are compared by their serialized
    /// bytes, which is the natural order of strings and of integers that are not negative, and are sorted within each partition.
    /// </summary>
    /// <exception cref="StateUnavailableException">One of the partitions is not restored yet, or has moved meanwhile.</exception>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadLocalRangeAsync(TKey from, TKey to, CancellationToken cancellation = default) =>
        ReadAsync(null, (from, to), cancellation);

    private async IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAsync(
        List<int>? partitions,
        (TKey, TKey)? range,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (int partition in partitions ?? access.LocalPartitions())
        {
            byte[]? position = null;
            do
            {
                (IReadOnlyList<KeyValuePair<TKey, TValue>> page, position) = await access.ReadAsync(partition, ReadPage, cancellation);
                foreach (KeyValuePair<TKey, TValue> entry in page)
                    yield return entry;
            } while (position is not null);

            // On a copy, because a read may be repeated.
            (IReadOnlyList<KeyValuePair<TKey, TValue>>, byte[]?) ReadPage(IOrderedReader store)
            {
                byte[]? next = position;
                return (query.ReadPage(store, ref next, PageEntries, range), next);
            }
        }
    }
}
