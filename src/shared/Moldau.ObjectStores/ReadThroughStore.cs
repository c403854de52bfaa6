using Moldau.Protocol;

namespace Moldau.ObjectStores;

/// <summary>
/// Represents the store of a restored cluster. Segments that it does not have are read from the stores of its origins; everything else
/// concerns only its own store, so that it can do no harm to an origin. Disposing it disposes none of them.
/// </summary>
/// <param name="own">The store of the cluster; null if it has none.</param>
/// <param name="origins">The stores to read from, in order.</param>
public sealed class ReadThroughStore(IObjectStore? own, IReadOnlyList<IObjectStore> origins) : IObjectStore
{
    // What a cluster keeps about itself, such as the marker of the owner and the backup.
    private const string OwnPrefix = OwnObjects.Root;

    /// <summary>
    /// Gets a store of this node that takes the segments while the cluster has none, and is read before the origins. Other writes fail
    /// meanwhile.
    /// </summary>
    public IObjectStore? Local { get; init; }

    /// <inheritdoc/>
    public string Address => own?.Address ?? $"{origins[0].Address} (read-only)";

    /// <inheritdoc/>
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await WritableFor(key).PutAsync(key, content, cancellation);

    /// <inheritdoc/>
    public async Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await WritableFor(key).PutIfAbsentAsync(key, content, cancellation);

    /// <inheritdoc/>
    public IObjectUpload BeginUpload(string key) => WritableFor(key).BeginUpload(key);

    /// <inheritdoc/>
    public async Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation)
    {
        ObjectStoreException? missing = null;
        foreach (IObjectStore store in SourcesOf(key))
        {
            try
            {
                return await store.ReadAsync(key, position, target, cancellation);
            }
            catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.NoSuchObject)
            {
                missing = failure;
            }
        }

        throw missing ?? new ObjectStoreException(ObjectStoreFailure.NoSuchObject, $"{Address} has no object {key}");
    }

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        foreach (IObjectStore store in SourcesOf(key))
        {
            if (await store.GetAsync(key, maxBytes, cancellation) is { } content)
                return content;
        }

        return null;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, CancellationToken cancellation) =>
        own?.ListAsync(prefix, cancellation) ?? AsyncEnumerable.Empty<ObjectInfo>();

    /// <inheritdoc/>
    public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation) =>
        (own ?? Local)?.DeleteAsync(keys, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        (own ?? Local)?.AbortUploadsAsync(key, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() { }

    private IObjectStore WritableFor(string key) =>
        own
        ?? (key.StartsWith(OwnPrefix, StringComparison.Ordinal) ? null : Local)
        ?? throw new ObjectStoreException(
            ObjectStoreFailure.Denied,
            $"a restored cluster does not write to {origins[0].Address}; give it an object store of its own"
        );

    private IObjectStore[] SourcesOf(string key) =>
        !key.StartsWith(OwnPrefix, StringComparison.Ordinal) ? [.. new[] { own, Local }.OfType<IObjectStore>(), .. origins]
        : own is null ? []
        : [own];
}
