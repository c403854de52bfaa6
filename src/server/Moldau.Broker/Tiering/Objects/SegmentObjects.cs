using System.Collections.Immutable;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;
using Moldau.Storage.Extracts;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Objects;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>
/// Writes, reads and deletes the objects of segments, as Aiven's plugin lays them out. Caches nothing and blocks no caller. Every failure
/// other than a cancellation is a <see cref="TierException"/>. Thread-safe.
/// </summary>
internal sealed class SegmentObjects(IObjectStore store, SegmentObjectOptions options, IScheduler scheduler)
{
    /// <summary>The name of the threads that compress and decompress chunks.</summary>
    public const string Threads = "tier";

    // For a larger index, the object has to prove the size in the manifest before memory is allocated.
    private const int TrustedIndexBytes = 16 << 20;

    // A piece of the log, and a part of the default size that the store holds.
    private const int UploadBytes = 12 << 20;

    private readonly LogUploader logs = new(store, options, scheduler);

    public SegmentObjectOptions Options => options;

    /// <summary>Returns whether a failure means that an object is damaged or missing, and not that the store has failed.</summary>
    public static bool IsDamage(TierException failure) =>
        failure.InnerException
            is DamagedObjectException
                or InvalidDataException
                or RecordFormatException
                or ObjectStoreException { Failure: ObjectStoreFailure.NoSuchObject };

    /// <summary>Returns the failure for damage in bytes that were downloaded from a position of a segment's log.</summary>
    public TierException Damaged(RemoteSegment segment, int start, DamagedRange range)
    {
        range = range with { Position = start + range.Position, EndPosition = start + range.EndPosition };
        var cause = new DamagedObjectException(PathOf(segment) + SegmentKey.LogSuffix, range);
        return new TierException(cause.Message, cause);
    }

    /// <summary>Returns the failure for an entry of the offset index that the batches contradict.</summary>
    public TierException Contradicted(RemoteSegment segment, int position)
    {
        string path = PathOf(segment);
        var cause = new InvalidDataException(
            $"The object {path}{SegmentKey.LogSuffix} does not have the offsets at byte {position} that {path}{SegmentKey.IndexesSuffix} "
                + "names: the log or its offset index is damaged"
        );
        return new TierException(cause.Message, cause);
    }

    /// <summary>
    /// Uploads the log, the indexes and then the manifest. After a failure, <see cref="DeleteAsync"/> removes what is left.
    /// </summary>
    /// <param name="segment">The segment.</param>
    /// <param name="content">Its files.</param>
    /// <param name="throttle">Awaited before each piece of the log is read, with its size.</param>
    /// <param name="cancellation">Ends the upload.</param>
    /// <returns>The custom metadata; null if there is none.</returns>
    public Task<byte[]?> UploadAsync(
        RemoteSegment segment,
        ISegmentContent content,
        Func<int, CancellationToken, Task> throttle,
        CancellationToken cancellation
    ) => GuardAsync("upload", segment, async path =>
        {
            var log = new FileRegion(content.Log, 0, segment.SizeBytes);
            ChunkIndex chunks = await logs.UploadAsync(path + SegmentKey.LogSuffix, log, throttle, cancellation);
            (byte[] indexes, ImmutableArray<IndexRange?> ranges) = JoinIndexes(content);
            await logs.PaceAsync(indexes.Length, cancellation);
            await store.PutAsync(path + SegmentKey.IndexesSuffix, indexes, cancellation);
            byte[] manifest = new SegmentManifest(chunks, ranges, segment).ToJson();
            await store.PutAsync(path + SegmentKey.ManifestSuffix, manifest, cancellation);
            return new CustomMetadata(
                options.Noted.HasFlag(NotedFields.RemoteSize) ? chunks.StoredBytes + indexes.Length + manifest.Length : null,
                options.Noted.HasFlag(NotedFields.ObjectPrefix) ? options.KeyPrefix : null,
                options.Noted.HasFlag(NotedFields.ObjectKey) ? path : null
            ).ToBytes();
        });

    /// <summary>Deletes the manifest, then the other objects and unfinished uploads. Missing objects are no failure.</summary>
    public Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation) => ReleaseAsync(segment, DeleteKeysAsync, cancellation);

    /// <summary>Removes unfinished uploads, and leaves the deletion of the objects to a function, which gets their path.</summary>
    public Task ReleaseAsync(RemoteSegment segment, Func<string, CancellationToken, Task> release, CancellationToken cancellation) =>
        GuardAsync("delete", segment, async path =>
        {
            await release(path, cancellation);
            foreach (string key in SegmentKey.KeysOf(path))
                await store.AbortUploadsAsync(key, cancellation);
            return true;
        });

    /// <summary>Removes the parts that failed uploads of the log have left.</summary>
    public Task AbortUploadAsync(RemoteSegment segment, CancellationToken cancellation) => GuardAsync("upload", segment, async path =>
        {
            await store.AbortUploadsAsync(path + SegmentKey.LogSuffix, cancellation);
            return true;
        });

    public Task<SegmentManifest> ReadManifestAsync(RemoteSegment segment, CancellationToken cancellation) =>
        GuardAsync("read the manifest of", segment, async path =>
        {
            string key = path + SegmentKey.ManifestSuffix;
            byte[] json = await store.GetAsync(key, SegmentManifest.BytesMax, cancellation) ?? throw Missing(segment, key);
            var manifest = SegmentManifest.Parse(json);
            return manifest.Chunks.LogBytes == segment.SizeBytes
                ? manifest
                : throw new InvalidDataException($"the manifest is that of {manifest.Chunks.LogBytes} bytes, not {segment.SizeBytes}");
        });

    /// <summary>Reads an index. Returns null if the segment has no such index, or an empty one.</summary>
    public Task<byte[]?> ReadIndexAsync(
        RemoteSegment segment,
        SegmentManifest manifest,
        SegmentIndexKind kind,
        CancellationToken cancellation
    ) => GuardAsync<byte[]?>($"read the index {kind} of", segment, async path =>
        {
            if (manifest.Find(kind) is not { SizeBytes: > 0 } range)
                return null;
            string key = path + SegmentKey.IndexesSuffix;
            if (range.SizeBytes > TrustedIndexBytes)
                await FillAsync(key, range.Position + (range.SizeBytes - 1L), new byte[1], cancellation);
            byte[] index = new byte[range.SizeBytes];
            await FillAsync(key, range.Position, index, cancellation);
            return index;
        });

    /// <summary>Fills a target with the bytes of the log from a position on, with one request.</summary>
    public Task ReadLogAsync(RemoteSegment segment, ChunkIndex chunks, int position, Memory<byte> target, CancellationToken cancellation) =>
        GuardAsync("read", segment, async path =>
        {
            Invariant.That(position >= 0 && target.Length > 0 && target.Length <= chunks.LogBytes - position);
            string key = path + SegmentKey.LogSuffix;
            await (
                chunks.IsCompressed
                    ? ReadCompressedAsync(key, chunks, position, target, cancellation)
                    : FillAsync(key, position, target, cancellation)
            );
            return true;
        });

    private static (byte[] Bytes, ImmutableArray<IndexRange?> Ranges) JoinIndexes(ISegmentContent content)
    {
        byte[]?[] parts =
        [
            content.OffsetIndex,
            content.TimeIndex,
            content.ProducerSnapshot,
            content.LeaderEpochs,
            content.TransactionIndex,
        ];
        byte[] bytes = new byte[parts.Sum(static part => part?.Length ?? 0)];
        var ranges = new IndexRange?[parts.Length];
        for (int i = 0, position = 0; i < parts.Length; i++)
        {
            if (parts[i] is not { } part)
                continue;
            part.CopyTo(bytes, position);
            ranges[i] = new IndexRange(position, part.Length);
            position += part.Length;
        }

        return (bytes, [.. ranges]);
    }

    /// <summary>Returns the memory that the upload of a log takes.</summary>
    public static long UploadBytesOf(long logBytes) => Math.Min(UploadBytes, 3 * logBytes);

    private static void Decompress(ChunkIndex chunks, ReadOnlySpan<byte> frames, int position, Span<byte> target)
    {
        using var plain = new PooledBuffer();
        for (int chunk = position / chunks.ChunkBytes, skipped = position % chunks.ChunkBytes; !target.IsEmpty; chunk++, skipped = 0)
        {
            int stored = chunks.StoredSizeOf(chunk),
                size = chunks.SizeOf(chunk),
                wanted = Math.Min(size - skipped, target.Length);
            plain.Clear();
            RecordCompression.Decompress(CompressionType.Zstd, frames[..stored], size, plain);
            if (plain.Length != size)
                throw new InvalidDataException($"chunk {chunk} has {plain.Length} bytes, not {size}");
            plain.Span.Slice(skipped, wanted).CopyTo(target);
            frames = frames[stored..];
            target = target[wanted..];
        }
    }

    private async Task DeleteKeysAsync(string path, CancellationToken cancellation)
    {
        string[] keys = SegmentKey.KeysOf(path);
        await store.DeleteAsync(keys[..1], cancellation);
        await store.DeleteAsync(keys[1..], cancellation);
    }

    private async Task ReadCompressedAsync(string key, ChunkIndex chunks, int position, Memory<byte> target, CancellationToken cancellation)
    {
        long from = chunks.StoredPosition(position / chunks.ChunkBytes),
            size = chunks.StoredPosition(((position + target.Length - 1) / chunks.ChunkBytes) + 1) - from;
        if (size > Array.MaxLength)
            throw new InvalidDataException($"{target.Length} bytes of the log take {size} bytes in {key}");
        using var frames = new PooledBuffer();
        frames.GetSpan((int)size);
        frames.Advance((int)size);
        await FillAsync(key, from, frames.Memory, cancellation);
        await scheduler.RunBlockingOn(Threads, () => Decompress(chunks, frames.Span, position, target.Span));
    }

    private async Task FillAsync(string key, long position, Memory<byte> target, CancellationToken cancellation)
    {
        if (await store.ReadAsync(key, position, target, cancellation) < target.Length)
            throw new InvalidDataException($"{key} ends before byte {position + target.Length}, which the manifest says it has");
    }

    private async Task<T> GuardAsync<T>(string action, RemoteSegment segment, Func<string, Task<T>> work)
    {
        try
        {
            return await work(PathOf(segment));
        }
        catch (Exception failure) when (failure is ObjectStoreException or IOException or InvalidDataException or RecordFormatException)
        {
            throw new TierException($"Cannot {action} segment {SegmentKey.Of(segment).Path}: {failure.Message}", failure);
        }
    }

    // A noted prefix outside the store's cannot be reached. The objects may have been copied with the store, so they are looked for here.
    internal string PathOf(RemoteSegment segment)
    {
        var noted = CustomMetadata.Parse(segment.CustomMetadata);
        string path = BelowStore(noted.ObjectPrefix) + (noted.ObjectKey ?? SegmentKey.Of(segment).Path);
        return path.Split('/', '\\').Any(static part => part is "" or "." or "..")
            ? throw new InvalidDataException("the custom metadata names a key that leaves the object store")
            : path;
    }

    private string? BelowStore(string? prefix) =>
        options.KeyPrefix is { } own && prefix?.StartsWith(own, StringComparison.Ordinal) == true ? prefix[own.Length..] : null;

    private ObjectStoreException Missing(RemoteSegment segment, string key)
    {
        string? prefix = CustomMetadata.Parse(segment.CustomMetadata).ObjectPrefix;
        string advice =
            prefix is not null && BelowStore(prefix) is null
                ? $"The segment was written with key.prefix={prefix}: copy its objects here and run 'moldau cluster scrub', or set that prefix"
                : "Check the bucket and key.prefix, and that no rule of the object store deletes objects";
        return new ObjectStoreException(ObjectStoreFailure.NoSuchObject, $"{store.Address} has no object {key}. {advice}");
    }
}
