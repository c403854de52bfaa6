using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Contains whatever the store still has of a remote segment: its log in a scratch file, and the indexes that can be read. Used by one
/// caller at a time.
/// </summary>
internal sealed class StagedSegment(RemoteSegment segment, SegmentObjects objects, ScratchFile scratch)
{
    private const int WindowBytes = 4 << 20;

    private readonly Dictionary<SegmentIndexKind, byte[]> indexes = [];
    private bool isShort;

    public RemoteSegment Segment => segment;

    /// <summary>Gets the file, which begins with the log. Bytes that the store has not returned are zeros.</summary>
    public ScratchFile Scratch => scratch;

    /// <summary>Gets the size of the log in the file, which is less than that of the segment if its object is missing.</summary>
    public int StagedBytes { get; private set; }

    /// <summary>Gets the offsets, size and epochs of the log.</summary>
    public SegmentBounds Bounds { get; private set; } = new DownloadedBatches(default).BoundsOf(segment, segment.SizeBytes);

    /// <summary>Gets whether the object of the log exists.</summary>
    public bool HasLog { get; private set; } = true;

    /// <summary>Gets the damaged ranges of the log.</summary>
    public List<DamagedRange> Damage { get; } = [];

    /// <summary>Gets the key of a damaged manifest or object of indexes, and what is wrong with it; null if both are intact.</summary>
    public (string Key, string Problem)? DamagedObject { get; private set; }

    /// <summary>Gets the aborted transactions whose markers are in the segment; null if their index cannot be read.</summary>
    public IReadOnlyList<AbortedTransaction>? Aborted { get; private set; } = segment.IsTransactionIndexEmpty ? [] : null;

    /// <summary>Gets whether the log may be intact, but is compressed or encrypted in a way that only the unreadable manifest describes.</summary>
    public bool MayBeEncoded { get; private set; }

    /// <summary>Gets whether the intact batches lack offsets: the topic was compacted before it was tiered.</summary>
    public bool ShowsCompaction { get; private set; }

    /// <summary>Returns whether offsets are missing within a batch, or between it and the offset that is expected next.</summary>
    public static bool LacksOffsets(in RecordBatchHeader batch, long next) =>
        !batch.IsLegacy && (batch.BaseOffset > next || GapBatch.IsCompacted(batch));

    /// <summary>Returns an index, which is empty if the segment has none; null if it cannot be read.</summary>
    public byte[]? IndexOf(SegmentIndexKind kind) => indexes.GetValueOrDefault(kind);

    /// <summary>Downloads and validates the objects.</summary>
    /// <exception cref="TierException">The store has failed. Damage is no failure.</exception>
    /// <exception cref="IOException">The scratch file has failed.</exception>
    public async Task DownloadAsync(CancellationToken cancellation)
    {
        SegmentManifest? manifest = null;
        Note(SegmentKey.ManifestSuffix, await TryAsync(async () => manifest = await objects.ReadManifestAsync(segment, cancellation)));
        await DownloadLogAsync(manifest?.Chunks ?? ChunkIndex.Plain(WindowBytes, segment.SizeBytes), cancellation);
        if (manifest is { } readable)
        {
            foreach (SegmentIndexKind kind in Enum.GetValues<SegmentIndexKind>())
                Note(SegmentKey.IndexesSuffix, await TryAsync(() => DownloadIndexAsync(readable, kind, cancellation)));
        }

        await scratch.RunAsync(Validate);
        MayBeEncoded = manifest is null && HasLog && Damage is [{ Position: 0 } all] && all.EndPosition == segment.SizeBytes;
    }

    // Returns the cause if an object is damaged or missing.
    private static async Task<Exception?> TryAsync(Func<Task> read)
    {
        try
        {
            await read();
            return null;
        }
        catch (TierException failure) when (SegmentObjects.IsDamage(failure))
        {
            return failure.InnerException;
        }
    }

    private void Note(string suffix, Exception? damage)
    {
        if (damage is not null)
            DamagedObject ??= (SegmentKey.Of(segment).Path + suffix, damage.Message.TrimEnd('.'));
    }

    private async Task DownloadIndexAsync(SegmentManifest manifest, SegmentIndexKind kind, CancellationToken cancellation)
    {
        byte[] index = await objects.ReadIndexAsync(segment, manifest, kind, cancellation) ?? [];
        if (kind == SegmentIndexKind.Transaction)
            Aborted = IndexCache.ParseAborted(segment, index);
        indexes[kind] = index;
    }

    // Compressed chunks are read one by one, so that a damaged one costs only its own records.
    private async Task DownloadLogAsync(ChunkIndex chunks, CancellationToken cancellation)
    {
        byte[] window = new byte[Math.Min(segment.SizeBytes, chunks.IsCompressed ? chunks.ChunkBytes : WindowBytes)];
        while (HasLog && StagedBytes < segment.SizeBytes)
        {
            int start = StagedBytes;
            Memory<byte> piece = window.AsMemory(0, Math.Min(window.Length, segment.SizeBytes - start));
            piece.Span.Clear();
            Exception? damage = await TryAsync(() => objects.ReadLogAsync(segment, chunks, start, piece, cancellation));
            (HasLog, isShort) = (damage is not ObjectStoreException, damage is not null && !chunks.IsCompressed);
            if (start == 0)
                Bounds = new DownloadedBatches(piece).BoundsOf(segment, segment.SizeBytes);
            await scratch.AppendAsync(piece);
            StagedBytes += piece.Length;
        }
    }

    private void Validate()
    {
        Queue<(long Offset, int Position)> entries = new(BatchPositions.EntriesOf(segment, IndexOf(SegmentIndexKind.Offset) ?? []));
        bool fits = true;
        using var validator = new SegmentValidator(scratch.Content, Bounds);
        for (long next = Bounds.BaseOffset; validator.MoveNext(); next = validator.Damage?.To ?? validator.NextOffset)
        {
            ShowsCompaction |= validator.Damage is null && LacksOffsets(validator.Header, next);
            if (validator.Damage is { } range)
                Damage.Add(
                    (isShort || !HasLog) && range.EndPosition == segment.SizeBytes ? range with { Kind = DamageKind.Missing } : range
                );
            while (entries.TryPeek(out (long Offset, int Position) entry) && entry.Position < validator.EndPosition)
            {
                entries.Dequeue();
                fits &=
                    validator.Damage is not null
                    || (
                        entry.Position == validator.Position
                        && entry.Offset >= validator.Header.BaseOffset
                        && entry.Offset <= segment.EndOffset
                    );
            }
        }

        if (!fits)
            DamagedObject ??= (SegmentKey.Of(segment).Path + SegmentKey.IndexesSuffix, "the offset index contradicts the batches");
    }
}
