using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Protocol.Batches;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Reads the objects of a backup. Its methods throw <see cref="ObjectStoreException"/>, and <see cref="BackupException"/> for an object
/// that is damaged or missing. Thread-safe.
/// </summary>
internal sealed class BackupReader(IObjectStore store)
{
    /// <summary>How many small requests are sent at a time.</summary>
    public const int RequestsAtOnce = 32;

    // A collector may delete an object between the listing and its read, but only if a newer one has replaced it.
    private const int Listings = 3;

    /// <summary>Returns the state in the store. Reads only the objects that a known state does not have.</summary>
    public async Task<BackupState> RefreshAsync(BackupState known, CancellationToken cancellation)
    {
        for (int listing = 1; ; listing++)
        {
            var keys = new SortedSet<string>(await ListAsync(BackupKeys.State, cancellation), StringComparer.Ordinal);
            (known, string? missing) = await ReadNewAsync(known.Within(keys), keys, cancellation);
            if (missing is null)
                return known;
            if (listing == Listings)
                throw Missing(missing);
        }
    }

    /// <summary>Returns the keys with a prefix, in order.</summary>
    public async Task<List<string>> ListAsync(string prefix, CancellationToken cancellation)
    {
        List<string> keys = [];
        await foreach (ObjectInfo each in store.ListAsync(prefix, cancellation))
            keys.Add(each.Key);
        keys.Sort(StringComparer.Ordinal);
        return keys;
    }

    /// <summary>Returns the segments of a log.</summary>
    public async Task<ImmutableArray<SavedSegment>> ReadCatalogAsync(SavedLog log, CancellationToken cancellation) =>
        log.Catalog is { } key
            ? BackupCodec.DecodeCatalog(key, await GetAsync(key, cancellation) ?? throw Missing(key), log.Partition)
            : [];

    /// <summary>Returns the batches of a piece.</summary>
    public async Task<byte[]> ReadAsync(TailPiece piece, CancellationToken cancellation)
    {
        string key = BackupKeys.Bundle(piece.Bundle);
        byte[] batches = new byte[piece.SizeBytes];
        try
        {
            await store.ReadAsync(key, piece.Position, batches, cancellation);
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.NoSuchObject)
        {
            throw Missing(key);
        }

        return Crc32C.Compute(batches) == piece.Crc ? batches : throw new BackupException($"the object {key} of the backup is damaged");
    }

    /// <summary>Returns a whole object; null if it is missing.</summary>
    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation) =>
        store.GetAsync(key, BackupCodec.ObjectBytesMax, cancellation);

    /// <summary>Runs an operation for each item, some at a time. After a failure no further one begins.</summary>
    public static async Task ForEachAsync<T>(IEnumerable<T> items, int atOnce, Func<T, Task> operation, CancellationToken cancellation)
    {
        var slots = new Slots(() => atOnce);
        bool hasFailed = false;
        await Task.WhenAll([.. items.Select(item => slots.RunAsync(() => RunAsync(item), cancellation))]);

        async Task RunAsync(T item)
        {
            try
            {
                if (!Volatile.Read(ref hasFailed))
                    await operation(item);
            }
            catch
            {
                Volatile.Write(ref hasFailed, true);
                throw;
            }
        }
    }

    private async Task<(BackupState State, string? Missing)> ReadNewAsync(
        BackupState state,
        SortedSet<string> keys,
        CancellationToken cancellation
    )
    {
        string? missing = null;
        string[] rounds =
        [
            .. keys.Where(key => key.StartsWith(BackupKeys.Rounds, StringComparison.Ordinal) && !state.Rounds.ContainsKey(key)),
        ];
        foreach (string[] some in rounds.Chunk(RequestsAtOnce))
        {
            foreach ((string key, byte[]? content) in some.Zip(await Task.WhenAll(some.Select(key => GetAsync(key, cancellation)))))
            {
                if (content is null)
                    missing = key;
                else
                    state = state.With(BackupCodec.DecodeRound(key, content));
            }
        }

        string? newest = keys.LastOrDefault(static key => key.StartsWith(BackupKeys.AllMetadata, StringComparison.Ordinal));
        if (newest == state.MetadataKey)
            return (state, missing);
        byte[]? found = newest is null ? null : await GetAsync(newest, cancellation);
        return found is null
            ? (state with { Metadata = null, MetadataKey = null }, newest ?? missing)
            : (state with { Metadata = BackupCodec.DecodeMetadata(newest!, found), MetadataKey = newest }, missing);
    }

    private BackupException Missing(string key) => new($"the object {key} of the backup is missing in {store.Address}");
}
