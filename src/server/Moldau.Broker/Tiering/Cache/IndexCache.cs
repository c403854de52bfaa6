using Moldau.Broker.Tiering.Objects;
using Moldau.Runtime;
using Moldau.Storage.Indexes;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Contains what is needed to download the records of a segment.</summary>
internal sealed record SegmentMap(RemoteSegment Segment, ChunkIndex Chunks, BatchPositions Positions);

/// <summary>
/// Keeps manifests and indexes in bounded memory, and drops the least recently used. Callers share a download. Thread-safe.
/// </summary>
internal sealed class IndexCache(SegmentObjects objects, Downloader downloader, ColdReadOptions options, TimeProvider time)
{
    private const int Manifest = -1,
        Offsets = -2,
        Times = -3,
        Aborted = -4,
        Producers = -5;

    // An entry with its key, its segment and the objects around its value.
    private const int EntryBytes = 512;

    private readonly Lock gate = new();
    private readonly Dictionary<SegmentPart, Entry> entries = [];
    private readonly LinkedList<Entry> loaded = [];
    private long bytes;

    /// <summary>Gets an estimate of the memory in use.</summary>
    public long Bytes => Interlocked.Read(ref bytes);

    /// <summary>Returns the map of a segment if it is in memory.</summary>
    public SegmentMap? FindMap(RemoteSegment segment) => Find<SegmentMap>(segment, Offsets);

    public ValueTask<SegmentMap> MapAsync(RemoteSegment segment, CancellationToken cancellation) =>
        FindMap(segment) is { } map ? new(map) : GetAsync<SegmentMap>(segment, Offsets, LoadMapAsync, cancellation);

    public ValueTask<SegmentTimes> TimesAsync(RemoteSegment segment, CancellationToken cancellation) =>
        GetAsync<SegmentTimes>(segment, Times, LoadTimesAsync, cancellation);

    public ValueTask<IReadOnlyList<AbortedTransaction>> AbortedAsync(RemoteSegment segment, CancellationToken cancellation) =>
        Find<IReadOnlyList<AbortedTransaction>>(segment, Aborted) is { } aborted
            ? new(aborted)
            : GetAsync<IReadOnlyList<AbortedTransaction>>(segment, Aborted, LoadAbortedAsync, cancellation);

    public ValueTask<long> StableEndAsync(RemoteSegment segment, CancellationToken cancellation) =>
        GetAsync<long>(segment, Producers, LoadStableEndAsync, cancellation);

    public void Forget(RemoteSegment segment)
    {
        lock (gate)
        {
            for (int kind = Manifest; kind >= Producers; kind--)
            {
                if (entries.GetValueOrDefault(new SegmentPart(segment.Id, kind)) is { Node: not null } entry)
                    Remove(entry);
            }
        }
    }

    /// <summary>Drops what has not been used for its time.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            while (loaded.First?.Value is { } oldest && time.MonotonicMs - oldest.UsedMs > options.IndexTtl.TotalMilliseconds)
                Remove(oldest);
        }
    }

    /// <summary>Parses a transaction index. Nothing of a damaged one is used: readers with read_committed would get aborted records.</summary>
    /// <exception cref="TierException">The index is damaged.</exception>
    public static AbortedTransaction[] ParseAborted(RemoteSegment segment, ReadOnlySpan<byte> index)
    {
        // As in a local file, a power cut may have left zeros at the end.
        while (index.Length >= AbortedTransaction.EntryBytes && !index[^AbortedTransaction.EntryBytes..].ContainsAnyExcept((byte)0))
            index = index[..^AbortedTransaction.EntryBytes];
        var aborted = new AbortedTransaction[index.Length / AbortedTransaction.EntryBytes];
        bool isValid = index.Length % AbortedTransaction.EntryBytes == 0;
        for (int i = 0; i < aborted.Length && isValid; i++)
            isValid = AbortedTransaction.TryRead(index[(i * AbortedTransaction.EntryBytes)..], out aborted[i]);
        if (isValid)
            return aborted;
        var cause = new InvalidDataException($"The transaction index of segment {SegmentKey.Of(segment).Path} is damaged");
        throw new TierException(cause.Message, cause);
    }

    private T? Find<T>(RemoteSegment segment, int kind)
        where T : class
    {
        lock (gate)
            return (T?)Touch(new SegmentPart(segment.Id, kind))?.Value;
    }

    private async ValueTask<T> GetAsync<T>(RemoteSegment segment, int kind, Load load, CancellationToken cancellation)
    {
        Entry entry = FindOrLoad(segment, kind, load);
        await downloader.WaitAsync(entry.Loaded, cancellation);
        return (T)entry.Value!;
    }

    private Entry FindOrLoad(RemoteSegment segment, int kind, Load load)
    {
        var part = new SegmentPart(segment.Id, kind);
        lock (gate)
        {
            if (Touch(part) is { } known)
                return known;
            // Each index that is loaded may need its manifest too.
            if (kind != Manifest && entries.Count - loaded.Count >= 2L * options.MaxPendingReads)
                throw downloader.Overloaded();
            Entry entry = entries[part] = new Entry(part);
            downloader.Start(async () => Add(entry, await load(segment)), failure => Ended(entry, failure));
            return entry;
        }
    }

    private Entry? Touch(SegmentPart part)
    {
        Entry? entry = entries.GetValueOrDefault(part);
        if (entry?.Node is { } node)
        {
            entry.UsedMs = time.MonotonicMs;
            loaded.Remove(node);
            loaded.AddLast(node);
        }

        return entry;
    }

    // The newest entry stays whatever its size, for a reader that has stopped waiting and comes again.
    private void Add(Entry entry, (object Value, long Bytes) result)
    {
        lock (gate)
        {
            (entry.Value, entry.Bytes, entry.UsedMs) = (result.Value, result.Bytes + EntryBytes, time.MonotonicMs);
            bytes += entry.Bytes;
            while (bytes > options.IndexMaxBytes() && loaded.First is { } oldest)
                Remove(oldest.Value);
            entry.Node = loaded.AddLast(entry);
        }
    }

    private void Ended(Entry entry, TierException? failure)
    {
        if (failure is not null)
        {
            lock (gate)
                entries.Remove(entry.Part);
        }

        entry.Loaded.End(failure);
    }

    private void Remove(Entry entry)
    {
        entries.Remove(entry.Part);
        loaded.Remove(entry.Node!);
        bytes -= entry.Bytes;
    }

    private async Task<SegmentManifest> ManifestAsync(RemoteSegment segment)
    {
        Entry entry = FindOrLoad(segment, Manifest, LoadManifestAsync);
        await entry.Loaded.WaitAsync(CancellationToken.None);
        return (SegmentManifest)entry.Value!;
    }

    private async Task<(object, long)> LoadManifestAsync(RemoteSegment segment)
    {
        var part = new SegmentPart(segment.Id, Manifest);
        SegmentManifest manifest = await downloader.RunAsync(part, 0, stopping => objects.ReadManifestAsync(segment, stopping));
        return (manifest with { Segment = null }, manifest.Chunks.MemoryBytes);
    }

    private async Task<(object, long)> LoadMapAsync(RemoteSegment segment)
    {
        SegmentManifest manifest = await ManifestAsync(segment);
        // A small segment is downloaded as a whole, which saves the request for its index.
        BatchPositions positions =
            segment.SizeBytes <= options.SmallestBlockBytes
                ? new BatchPositions(segment, [])
                : await ReadAsync(segment, manifest, Offsets, SegmentIndexKind.Offset, index => new BatchPositions(segment, index));
        return (new SegmentMap(segment, manifest.Chunks, positions), manifest.Chunks.MemoryBytes + positions.MemoryBytes);
    }

    private async Task<(object, long)> LoadTimesAsync(RemoteSegment segment)
    {
        SegmentManifest manifest = await ManifestAsync(segment);
        SegmentTimes times = await ReadAsync(segment, manifest, Times, SegmentIndexKind.Time, index => new SegmentTimes(segment, index));
        return (times, times.MemoryBytes);
    }

    private async Task<(object, long)> LoadAbortedAsync(RemoteSegment segment)
    {
        SegmentManifest manifest = await ManifestAsync(segment);
        AbortedTransaction[] aborted = await ReadAsync(segment, manifest, Aborted, SegmentIndexKind.Transaction, index =>
            ParseAborted(segment, index)
        );
        return (aborted, (long)aborted.Length * AbortedTransaction.EntryBytes);
    }

    private async Task<(object, long)> LoadStableEndAsync(RemoteSegment segment)
    {
        SegmentManifest manifest = await ManifestAsync(segment);
        long? end = await ReadAsync(segment, manifest, Producers, SegmentIndexKind.ProducerSnapshot, snapshot =>
            BoundarySnapshots.StableEnd(snapshot, segment.EndOffset + 1)
        );
        return (end ?? -1, sizeof(long));
    }

    private Task<T> ReadAsync<T>(RemoteSegment segment, SegmentManifest manifest, int part, SegmentIndexKind kind, Func<byte[], T> parse) =>
        manifest.Find(kind) is { SizeBytes: > 0 } range
            ? downloader.RunAsync(new SegmentPart(segment.Id, part), range.SizeBytes, async stopping =>
                parse(await objects.ReadIndexAsync(segment, manifest, kind, stopping) ?? [])
            )
            : Task.FromResult(parse([]));

    private delegate Task<(object Value, long Bytes)> Load(RemoteSegment segment);

    private sealed class Entry(SegmentPart part)
    {
        public SegmentPart Part => part;
        public SharedOutcome Loaded { get; } = new();
        public object? Value { get; set; }
        public long Bytes { get; set; }
        public long UsedMs { get; set; }
        public LinkedListNode<Entry>? Node { get; set; }
    }
}
