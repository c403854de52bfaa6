using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Segments;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Searches records of a remote segment by time. No thread waits for the store meanwhile (KAFKA-15859). Thread-safe.</summary>
internal sealed class ColdSearch(IndexCache indexes, BlockCache blocks, Downloader downloader, ColdReadOptions options)
{
    private delegate bool Visit(IRegionFile block, in BatchWalker batch);

    /// <summary>Returns the first record at or after both a timestamp and an offset; null if there is none.</summary>
    public async Task<TimestampedOffset?> ByTimeAsync(RemoteSegment segment, long timestampMs, long from, CancellationToken cancellation)
    {
        if (segment.MaxTimestampMs < timestampMs || from > segment.EndOffset)
            return null;
        SegmentTimes times = await indexes.TimesAsync(segment, cancellation);
        TimestampedOffset? found = null;
        await ScanAsync(segment, Math.Max(from, times.Find(timestampMs)), TryFind, cancellation);
        return found;

        bool TryFind(IRegionFile block, in BatchWalker batch) =>
            batch.Header.MaxTimestamp >= timestampMs && (found = BatchSearch.AtOrAfter(block, batch, timestampMs, from)) is not null;
    }

    /// <summary>Returns the first record with the largest timestamp at or after an offset; null if none has a timestamp.</summary>
    public async Task<TimestampedOffset?> LargestAsync(RemoteSegment segment, long from, CancellationToken cancellation)
    {
        if (from > segment.EndOffset)
            return null;
        // The rest of the segment is read only if its largest timestamp is among the deleted records, or is not indexed.
        SegmentTimes times = await indexes.TimesAsync(segment, cancellation);
        if (times.LastOffset >= Math.Max(from, 0) && await ByTimeAsync(segment, segment.MaxTimestampMs, from, cancellation) is { } indexed)
            return indexed;
        TimestampedOffset? best = null;
        await ScanAsync(segment, from, KeepLargest, cancellation);
        return best;

        bool KeepLargest(IRegionFile block, in BatchWalker batch)
        {
            long bestMs = best?.TimestampMs ?? -1;
            if (batch.Header.MaxTimestamp > bestMs && BatchSearch.Largest(block, batch, from) is { } found && found.TimestampMs > bestMs)
                best = found;
            return false;
        }
    }

    private static bool Scan(CachedBlock block, long offset, Visit visit)
    {
        BlockLayout layout = block.File!.Layout;
        IRegionFile file = block.File.Verified ?? block.File.Content;
        var walk = new BatchWalker(file, layout.Find(offset), layout.Length, new byte[BlockLayout.WindowBytes]);
        while (walk.MoveNext())
        {
            if (walk.Header.LastOffset >= offset && visit(file, walk))
                return true;
        }

        return walk.Position == layout.Length ? false : throw new IOException($"the file has no batch at byte {walk.Position}");
    }

    // Visits the batches from an offset on, until a visit returns true. Most searches end in their first block, so the blocks grow.
    private async Task ScanAsync(RemoteSegment segment, long offset, Visit visit, CancellationToken cancellation)
    {
        SegmentMap map = await indexes.MapAsync(segment, cancellation);
        bool isDone = false;
        for (int position = map.Positions.Find(offset), size = options.SmallestBlockBytes; !isDone && position < segment.SizeBytes; )
        {
            CachedBlock block = blocks.Hold(map, position, size);
            try
            {
                await downloader.WaitAsync(block.Loaded, cancellation);
                await options.Memory.DecompressAsync(block.RunRead, () => isDone = Scan(block, offset, visit));
                blocks.Served(block, toEnd: !isDone);
                position = Math.Max(position, block.End);
                size = blocks.Grow(size);
            }
            catch (IOException failure)
            {
                throw blocks.Drop(block, failure);
            }
            finally
            {
                block.Release();
            }

            cancellation.ThrowIfCancellationRequested();
        }
    }
}
