namespace Moldau.ObjectStores;

/// <summary>
/// Represents the store of a restored cluster. Segments that it does not have are read from the stores of its origins; everything else
/// concerns only its own store, so that it can do no harm to an origin. Disposing it disposes none of them.
/// </summary>
/// <param name="own">The store of the cluster; null if it has none. Writes then fail, and deletions do nothing.</param>
/// <param name="origins">The stores to read from, in order.</param>
public sealed class ReadThroughStore(IObjectStore? own, IReadOnlyList<IObjectStore> origins) : IObjectStore
{
    // What a cluster keeps about itself, such as the marker of the owner and the backup.
    private const string OwnPrefix = "moldau/";

    private readonly IObjectStore[] all = own is null ? [.. origins] : [own, .. origins];

    /// <inheritdoc/>
    public string Address => own?.Address ?? $"{origins[0].Address} (read-only)";

    private IObjectStore Writable =>
        own
        ?? throw new ObjectStoreException(
            ObjectStoreFailure.Denied,
            $"a restored cluster does not write to {origins[0].Address}; give it an object store of its own"
        );

    /// <inheritdoc/>
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await Writable.PutAsync(key, content, cancellation);

    /// <inheritdoc/>
    public async Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await Writable.PutIfAbsentAsync(key, content, cancellation);

    /// <inheritdoc/>
    public IObjectUpload BeginUpload(string key) => Writable.BeginUpload(key);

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
        own?.DeleteAsync(keys, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        own?.AbortUploadsAsync(key, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() { }

    private IObjectStore[] SourcesOf(string key) =>
        !key.StartsWith(OwnPrefix, StringComparison.Ordinal) ? all
        : own is null ? []
        : [own];
}
