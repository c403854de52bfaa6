using Moldau.ObjectStores;

namespace Moldau.Simulation;

/// <summary>Represents a store in memory that answers at once and never fails. Thread-safe. Its objects outlive its disposal.</summary>
/// <param name="time">The clock for the times of objects.</param>
/// <param name="address">The address.</param>
public sealed class MemoryObjectStore(TimeProvider time, string address = "memory://store") : IObjectStore
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, (byte[] Content, DateTimeOffset Modified)> objects = [];
    private readonly SortedSet<string> keys = new(StringComparer.Ordinal);
    private readonly List<Upload> uploads = [];

    /// <inheritdoc/>
    public string Address => address;

    /// <summary>Gets the keys of all objects, in ordinal order.</summary>
    public IReadOnlyList<string> Keys
    {
        get
        {
            lock (gate)
                return [.. keys];
        }
    }

    /// <summary>Gets the keys of the uploads that have bytes, and are neither complete nor discarded.</summary>
    public IReadOnlyList<string> UnfinishedUploads
    {
        get
        {
            lock (gate)
                return [.. uploads.Select(static upload => upload.Key)];
        }
    }

    /// <summary>Returns the bytes of an object, not a copy, or null.</summary>
    public byte[]? Find(string key)
    {
        ObjectKeys.Check(key, address);
        lock (gate)
            return objects.GetValueOrDefault(key).Content;
    }

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Task.FromResult(Put(key, content.ToArray(), replaces: true));

    /// <inheritdoc/>
    public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Task.FromResult(Put(key, content.ToArray(), replaces: false));

    /// <inheritdoc/>
    public IObjectUpload BeginUpload(string key)
    {
        ObjectKeys.Check(key, address);
        return new Upload(this, key);
    }

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        byte[] content = Find(key) ?? throw Failure(ObjectStoreFailure.NoSuchObject, "read", key, "there is no such object");
        ReadOnlySpan<byte> rest = content.AsSpan((int)Math.Min(position, content.Length));
        int count = Math.Min(rest.Length, target.Length);
        rest[..count].CopyTo(target.Span);
        return Task.FromResult(count);
    }

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        byte[]? content = Find(key);
        return content?.Length > maxBytes
            ? throw Failure(ObjectStoreFailure.Invalid, "read", key, $"it has {content.Length} bytes, and at most {maxBytes} are expected")
            : Task.FromResult(content?.ToArray());
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, CancellationToken cancellation)
    {
        ObjectKeys.CheckPrefix(prefix, address);
        lock (gate)
        {
            return keys.GetViewBetween(prefix, prefix + char.MaxValue)
                .Select(key => new ObjectInfo(key, objects[key].Content.Length, objects[key].Modified))
                .ToList()
                .ToAsyncEnumerable();
        }
    }

    /// <inheritdoc/>
    public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation)
    {
        foreach (string key in keys)
            ObjectKeys.Check(key, address);
        lock (gate)
        {
            foreach (string key in keys.Where(objects.Remove))
                this.keys.Remove(key);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Check(key, address);
        lock (gate)
            uploads.RemoveAll(upload => upload.Key == key);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose() { }

    private bool Put(string key, byte[] content, bool replaces)
    {
        ObjectKeys.Check(key, address);
        lock (gate)
        {
            if (!keys.Add(key) && !replaces)
                return false;
            objects[key] = (content, time.GetUtcNow());
            return true;
        }
    }

    private ObjectStoreException Failure(ObjectStoreFailure failure, string action, string key, string reason) =>
        new(failure, $"cannot {action} {key} in the object store {address}: {reason}");

    private sealed class Upload(MemoryObjectStore store, string key) : IObjectUpload
    {
        private readonly List<byte> bytes = [];
        private bool hasBegun;

        public string Key => key;

        public ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation)
        {
            lock (store.gate)
            {
                if (!hasBegun)
                    store.uploads.Add(this);
            }
            hasBegun = true;
            bytes.AddRange(content.Span);
            return default;
        }

        public Task CompleteAsync(CancellationToken cancellation) => CompleteAsync(replaces: true);

        public Task<bool> CompleteIfAbsentAsync(CancellationToken cancellation) => CompleteAsync(replaces: false);

        private Task<bool> CompleteAsync(bool replaces)
        {
            lock (store.gate)
            {
                if (hasBegun && !store.uploads.Remove(this))
                    throw store.Failure(ObjectStoreFailure.Unavailable, "write", key, "the upload was discarded");
            }
            return Task.FromResult(store.Put(key, [.. bytes], replaces));
        }

        public ValueTask DisposeAsync()
        {
            lock (store.gate)
                store.uploads.Remove(this);
            return default;
        }
    }
}
