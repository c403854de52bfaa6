using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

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

    /// <summary>Returns whether a failure is that of one object, which is missing, damaged or archived, and not that of the store.</summary>
    public static bool IsUnreadable(Exception failure) =>
        failure is BackupException or ObjectStoreException { Failure: ObjectStoreFailure.Archived };

    /// <summary>Returns the state in the store. Reads only the objects that a known state does not have.</summary>
    public Task<BackupState> RefreshAsync(BackupState known, CancellationToken cancellation) =>
        RefreshAsync(
            known,
            static (_, failure) => throw new BackupException($"{failure.Message}. The cluster goes on if it is deleted", failure),
            cancellation
        );

    /// <summary>Returns the state in the store without the objects that cannot be decoded.</summary>
    /// <param name="known">What need not be read again.</param>
    /// <param name="damaged">Called with the key of each such object. It throws unless the rest is wanted.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<BackupState> RefreshAsync(BackupState known, Action<string, BackupException> damaged, CancellationToken cancellation)
    {
        for (int listing = 1; ; listing++)
        {
            var keys = new SortedSet<string>(await ListAsync(OwnObjects.BackupState, cancellation), StringComparer.Ordinal);
            (known, string? missingRound) = await ReadRoundsAsync(known.Within(keys), keys, damaged, cancellation);
            (known, string? missing) = await ReadMetadataAsync(known, keys, damaged, cancellation);
            missing ??= missingRound;
            if (missing is null)
                return known;
            if (listing == Listings)
                throw Missing(missing);
        }
    }

    /// <summary>Returns the state in the store, for a restore: earlier metadata do not silently stand in for lost ones.</summary>
    /// <param name="damaged">Called for each object that is lost or cannot be decoded. It throws unless the rest is wanted.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<BackupState> ReadNewestAsync(Action<string, BackupException> damaged, CancellationToken cancellation)
    {
        bool isMetadataDamaged = false;
        BackupState state = await RefreshAsync(BackupState.Empty, Note, cancellation);
        // A listing is no snapshot: it can have a round without the metadata that were written just before.
        if (state.LostMetadataOffset is not null && await ReadMetadataAsync(cancellation) is { Metadata: not null } again)
            state = state with { Metadata = again.Metadata, MetadataKey = again.MetadataKey };
        if (state.LostMetadataOffset is { } offset && !isMetadataDamaged)
            damaged(BackupKeys.MetadataAt(offset), Missing(BackupKeys.MetadataAt(offset) + "*"));
        return state;

        void Note(string key, BackupException failure)
        {
            isMetadataDamaged |= key.StartsWith(OwnObjects.BackupMetadata, StringComparison.Ordinal);
            damaged(key, failure);
        }
    }

    /// <summary>Returns a state with only the newest metadata that can be decoded.</summary>
    public async Task<BackupState> ReadMetadataAsync(CancellationToken cancellation)
    {
        var keys = new SortedSet<string>(await ListAsync(OwnObjects.BackupMetadata, cancellation), StringComparer.Ordinal);
        return (await ReadMetadataAsync(BackupState.Empty, keys, static (_, _) => { }, cancellation)).State;
    }

    /// <summary>Returns the names of the restore points with all their revisions.</summary>
    public async Task<List<PointName>> ListRevisionsAsync(CancellationToken cancellation) =>
        [.. (await ListAsync(OwnObjects.BackupPoints, cancellation)).Select(PointName.Parse).OfType<PointName>()];

    /// <summary>Returns the restore points, oldest first.</summary>
    public async Task<List<PointName>> ListPointsAsync(CancellationToken cancellation) =>
        PointRules.Current(await ListRevisionsAsync(cancellation));

    /// <summary>
    /// Returns the times at which the backup has begun to miss restore points, oldest first. Each lasted until the next point.
    /// </summary>
    public async Task<List<long>> ListOutagesAsync(CancellationToken cancellation) =>
        [.. (await ListAsync(OwnObjects.BackupOutages, cancellation)).Select(BackupKeys.TimeOfOutage).OfType<long>()];

    /// <summary>Returns a restore point with the topics that existed at its time.</summary>
    public async Task<RestorePoint> ReadPointAsync(PointName name, CancellationToken cancellation) =>
        (await ReadWholePointAsync(name, cancellation)).Only(static topic => topic.DeletedAtMs is null);

    /// <summary>Returns the point at which a cluster has last lost the store, with its deleted topics; null if there is none.</summary>
    public async Task<RestorePoint?> ReadEndAsync(string clusterId, CancellationToken cancellation) =>
        (await ListPointsAsync(cancellation)).FindLast(each => each.TakenOverMs > 0 && each.History == PointName.HistoryOf(clusterId))
            is { } name
            ? await ReadWholePointAsync(name, cancellation)
            : null;

    /// <summary>Returns a restore point with its deleted topics, or the revision that has replaced it since it was listed.</summary>
    public async Task<RestorePoint> ReadWholePointAsync(PointName name, CancellationToken cancellation) =>
        await TryReadPointAsync(name.Key, cancellation)
        ?? (
            (await ListPointsAsync(cancellation)).Find(each => each with { Revision = name.Revision } == name) is { } revised
                ? await TryReadPointAsync(revised.Key, cancellation)
                : null
        )
        ?? throw Missing(name.Key);

    /// <summary>Returns the restore point, or the part of one, with a key; null if it is missing.</summary>
    public async Task<RestorePoint?> TryReadPointAsync(string key, CancellationToken cancellation) =>
        await GetAsync(key, cancellation) is { } content ? BackupCodec.DecodePoint(key, content) : null;

    /// <summary>Returns the keys with a prefix, in order.</summary>
    public async Task<List<string>> ListAsync(string prefix, CancellationToken cancellation) =>
        [.. (await ListObjectsAsync(prefix, cancellation)).Select(static each => each.Key)];

    /// <summary>Returns the objects with a prefix, in the order of their keys.</summary>
    public async Task<IReadOnlyCollection<ObjectInfo>> ListObjectsAsync(string prefix, CancellationToken cancellation)
    {
        SortedDictionary<string, ObjectInfo> objects = new(StringComparer.Ordinal);
        await foreach (ObjectInfo each in store.ListAsync(prefix, cancellation))
            objects[each.Key] = each;
        return objects.Values;
    }

    /// <summary>Returns the segments in the catalog of a log. That of a restore point may have some beyond its end.</summary>
    public async Task<ImmutableArray<SavedSegment>> ReadCatalogAsync(SavedLog log, CancellationToken cancellation) =>
        (await ReadCatalogWithBaseAsync(log, cancellation)).Segments;

    /// <summary>Returns the segments in the catalog of a log, and the key of the whole catalog that it continues, if any.</summary>
    public async Task<CatalogWithBase> ReadCatalogWithBaseAsync(SavedLog log, CancellationToken cancellation)
    {
        async Task<CatalogChange> ReadAsync(string key) =>
            BackupCodec.DecodeCatalog(key, await GetAsync(key, cancellation) ?? throw Missing(key), log.Partition);
        if (log.Catalog is null)
            return new([], null);
        CatalogChange change = await ReadAsync(log.Catalog);
        return new(change.BaseKey is null ? change.Added : change.ApplyTo(await ReadAsync(change.BaseKey)), change.BaseKey);
    }

    /// <summary>Returns the segments of a partition whose manifests can be read, whether a catalog names them or not.</summary>
    public async Task<List<RemoteSegment>> FindSegmentsAsync(
        RemotePartition partition,
        Func<SegmentKey, bool> isWanted,
        CancellationToken cancellation
    )
    {
        IEnumerable<string> manifests = (await ListAsync(SegmentKey.FolderOf(partition), cancellation))
            .Where(static key => key.EndsWith(SegmentKey.ManifestSuffix, StringComparison.Ordinal))
            .Where(key => SegmentKey.TryParse(key, out SegmentKey parsed) && isWanted(parsed));
        List<RemoteSegment> found = [];
        await foreach ((_, RemoteSegment? segment) in ReadEachAsync(manifests, key => ReadSegmentAsync(key, cancellation)))
            found.AddRange(segment is null ? [] : [segment]);
        return found;
    }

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

        // The checksum shows that these are the bytes that were saved, and the validator that those were intact. The first batch may begin
        // before the piece.
        return
            Crc32C.Compute(batches) == piece.Crc
            && SegmentValidator.FindDamage(new MemoryFile(batches), new SegmentBounds(0, piece.EndOffset, batches.Length)) is null
            ? batches
            : throw new BackupException($"the object {key} of the backup is damaged");
    }

    /// <summary>Returns a whole object; null if it is missing.</summary>
    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation) =>
        store.GetAsync(key, BackupCodec.ObjectBytesMax, cancellation);

    /// <summary>Reads something for each item, some at a time, and returns the results in the order of the items.</summary>
    public static async IAsyncEnumerable<(T Item, TResult Result)> ReadEachAsync<T, TResult>(
        IEnumerable<T> items,
        Func<T, Task<TResult>> read
    )
    {
        foreach (T[] some in items.Chunk(RequestsAtOnce))
        {
            foreach ((T, TResult) each in some.Zip(await Task.WhenAll(some.Select(read))))
                yield return each;
        }
    }

    /// <summary>Runs an operation for each item, some at a time. After a failure no further one begins.</summary>
    public static async Task ForEachAsync<T>(
        IEnumerable<T> items,
        Func<T, Task> operation,
        CancellationToken token,
        int atOnce = RequestsAtOnce
    )
    {
        var slots = new Slots(() => atOnce);
        bool hasFailed = false;
        await Task.WhenAll([.. items.Select(item => slots.RunAsync(() => RunAsync(item), token))]);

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

    private static T? Decode<T>(string key, byte[] content, Func<string, byte[], T> decode, Action<string, BackupException> damaged)
        where T : class
    {
        try
        {
            return decode(key, content);
        }
        catch (BackupException failure)
        {
            damaged(key, failure);
            return null;
        }
    }

    private async Task<(BackupState State, string? Missing)> ReadRoundsAsync(
        BackupState state,
        SortedSet<string> keys,
        Action<string, BackupException> damaged,
        CancellationToken cancellation
    )
    {
        string? missing = null;
        string[] unread =
        [
            .. keys.Where(static key => key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal)).Except(state.Rounds.Keys),
        ];
        await foreach ((string key, byte[]? content) in ReadEachAsync(unread, key => GetAsync(key, cancellation)))
        {
            if (content is null)
                missing = key;
            else
                state = Decode(key, content, BackupCodec.DecodeRound, damaged) is { } round ? state.With(round) : state.Lacking(key);
        }

        return (state, missing);
    }

    private async Task<(BackupState State, string? Missing)> ReadMetadataAsync(
        BackupState state,
        SortedSet<string> keys,
        Action<string, BackupException> damaged,
        CancellationToken cancellation
    )
    {
        BackupState without = state with { Metadata = null, MetadataKey = null };
        foreach (string key in keys.Reverse().Where(static key => key.StartsWith(OwnObjects.BackupMetadata, StringComparison.Ordinal)))
        {
            if (key == state.MetadataKey)
                return (state, null);
            if (await GetAsync(key, cancellation) is not { } content)
                return (without, key);
            if (Decode(key, content, BackupCodec.DecodeMetadata, damaged) is { } metadata)
                return (state with { Metadata = metadata, MetadataKey = key }, null);
        }

        return (without, null);
    }

    private async Task<RemoteSegment?> ReadSegmentAsync(string manifestKey, CancellationToken cancellation)
    {
        try
        {
            return
                await GetAsync(manifestKey, cancellation) is { } json
                && SegmentManifest.Parse(json).Segment is { Epochs.IsEmpty: false } segment
                && SegmentKey.Of(segment).Path + SegmentKey.ManifestSuffix == manifestKey
                ? segment
                : null;
        }
        catch (InvalidDataException)
        {
            // Its offsets are reported as a gap.
            return null;
        }
    }

    private BackupException Missing(string key) => new($"the object {key} of the backup is missing in {store.Address}");
}

/// <summary>Represents the segments in a catalog, and the key of the whole catalog that it continues, if any.</summary>
internal sealed record CatalogWithBase(ImmutableArray<SavedSegment> Segments, string? BaseKey);
