namespace Moldau.ObjectStores;

/// <summary>
/// Represents a bucket, a container or a folder that holds objects. Keys are relative to its prefix and have <c>/</c> between their parts.
/// An object appears whole or not at all, and is durable when its write returns. Thread-safe; no method blocks its caller, and each ends
/// within a bounded time. Every failure is an <see cref="ObjectStoreException"/>, after which a write may or may not have taken effect.
/// </summary>
public interface IObjectStore : IDisposable
{
    /// <summary>Gets the URL of the store with its prefix, without secrets.</summary>
    string Address { get; }

    /// <summary>Writes an object, and replaces one with the same key.</summary>
    Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>
    /// Writes an object unless its key is taken. Of racing writers one wins. A writer whose first attempt took effect unnoticed may be told
    /// that the key is taken: it has to read the object to know.
    /// </summary>
    /// <returns>False if the key is taken.</returns>
    Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Begins to write an object of any size, in parts and with bounded memory.</summary>
    IObjectUpload BeginUpload(string key);

    /// <summary>Reads a range of an object with one request.</summary>
    /// <returns>The number of bytes read: fewer than the target holds only if the object ends there, 0 at or after its end.</returns>
    Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation);

    /// <summary>Reads a whole object with one request. Returns null if there is none, and fails if it is larger than a limit.</summary>
    Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation);

    /// <summary>Lists the objects whose keys begin with a prefix, at any depth and in no particular order.</summary>
    IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, CancellationToken cancellation);

    /// <summary>Deletes objects, in no particular order. Missing ones are no failure.</summary>
    Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation);

    /// <summary>Removes what unfinished uploads of a key have left, as after a crash of their writer.</summary>
    Task AbortUploadsAsync(string key, CancellationToken cancellation);
}

/// <summary>Represents an object that is being written, by one caller at a time. Disposing it before it is complete discards it.</summary>
public interface IObjectUpload : IAsyncDisposable
{
    /// <summary>Appends bytes, in pieces of any size. The caller may reuse the memory afterwards.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Makes the object visible. A small one takes a single request in all.</summary>
    Task CompleteAsync(CancellationToken cancellation);

    /// <summary>Makes the object visible unless its key is taken, with the rules of <see cref="IObjectStore.PutIfAbsentAsync"/>.</summary>
    /// <returns>False if the key is taken.</returns>
    Task<bool> CompleteIfAbsentAsync(CancellationToken cancellation);
}

/// <summary>Represents a store that can keep a short text beside an object, where readers of the object do not see it.</summary>
public interface ILabelingStore : IObjectStore
{
    /// <summary>Begins to write an object with a label of ASCII characters.</summary>
    IObjectUpload BeginUpload(string key, string label);

    /// <summary>Returns the label of an object, or null if it has none. A missing object is a failure.</summary>
    Task<string?> ReadLabelAsync(string key, CancellationToken cancellation);
}

/// <summary>Describes an object in a listing.</summary>
/// <param name="Key">The key, relative to the prefix of the store.</param>
/// <param name="SizeBytes">The size.</param>
/// <param name="Modified">When it was written, by the clock of the store.</param>
public readonly record struct ObjectInfo(string Key, long SizeBytes, DateTimeOffset Modified)
{
    /// <summary>
    /// Gets whether the object is in an archive storage class. It cannot be read then, unless it has been restored for a time.
    /// </summary>
    public bool IsArchived { get; init; }
}
