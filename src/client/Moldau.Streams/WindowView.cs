using Moldau.Streams.Contract;
using Moldau.Streams.Instances;

namespace Moldau.Streams;

/// <summary>Reads the committed state of an aggregate in windows or sessions, in one instance. Thread-safe.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the aggregate.</typeparam>
public sealed class WindowView<TKey, TValue>
{
    private readonly StoreAccess access;
    private readonly IWindowQuery<TKey, TValue> query;

    internal WindowView(StoreAccess access) => (this.access, query) = (access, access.Store.QueryWindows<TKey, TValue>());

    /// <summary>Returns which instance has a key.</summary>
    /// <exception cref="StateUnavailableException">This instance has no assignment.</exception>
    public ValueTask<KeyLocation> LocateAsync(TKey key, CancellationToken cancellation = default) =>
        access.LocateAsync(query, key, cancellation);

    /// <summary>Returns the instances that have the store. Together they have each partition once.</summary>
    /// <exception cref="StateUnavailableException">This instance has no assignment.</exception>
    public IReadOnlyList<StoreInstance> GetInstances() => access.Instances();

    /// <summary>
    /// Returns the windows of a key that start between two times, both inclusive, or the sessions that overlap that range; the earliest first.
    /// </summary>
    /// <exception cref="StateUnavailableException">Another instance has the key, or this one has not restored it yet.</exception>
    public ValueTask<IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>>> FetchAsync(
        TKey key,
        DateTimeOffset from,
        DateTimeOffset to,
        CancellationToken cancellation = default
    ) => access.FindAsync(query, key, store => query.Fetch(store, key, from, to), static windows => windows.Count > 0, cancellation);
}
