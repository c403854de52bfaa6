using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Downloads a block, validates its batches, and writes its file or keeps it in memory. Thread-safe.</summary>
internal sealed class BlockLoader(SegmentObjects objects, Downloader downloader, CacheFolder folder, ColdReadOptions options)
{
    private readonly ScanMemory scans = new(options);

    /// <exception cref="TierException">The store, the records or the disk have failed.</exception>
    public Task<BlockFile> LoadAsync(CachedBlock block, SegmentMap map, int size) =>
        downloader.RunAsync(new SegmentPart(map.Segment.Id, block.Start), size, async stopping =>
        {
            var buffer = new PooledBuffer();
            BlockFile? file = null;
            try
            {
                BlockLayout layout = await DownloadAsync(map, block.Start, size, buffer, stopping);
                map.Positions.Learn(layout.NextOffset, block.Start + layout.Length);
                file = block.IsScanned ? scans.TryKeep(layout, buffer) : null;
                return file ?? await folder.ComputeAsync(() => folder.Write(layout, buffer.Span));
            }
            finally
            {
                if (file is not { IsInMemory: true })
                    buffer.Dispose();
            }
        });

    private async Task<BlockLayout> DownloadAsync(SegmentMap map, int start, int size, PooledBuffer buffer, CancellationToken stopping)
    {
        await AppendAsync(map, start, size, buffer, stopping);
        // Where the end was a guess, the first batch may be larger than the block.
        int room = map.Positions.Around(start).After - start;
        if (room > size)
            await CompleteBatchAsync(map, start, 0, room, buffer, stopping);
        BlockLayout layout = await ValidateAsync(map, start, buffer, size);
        if (layout.IsEndConfirmed)
            return layout;
        await CompleteBatchAsync(map, start, layout.Length, map.Segment.SizeBytes - start, buffer, stopping);
        return await ValidateAsync(map, start, buffer, layout.Length);
    }

    private async Task<BlockLayout> ValidateAsync(SegmentMap map, int start, PooledBuffer buffer, int blockBytes)
    {
        BlockLayout layout = await folder.ComputeAsync(() => new BlockLayout(map, start, buffer.Memory, blockBytes));
        return layout.Length > 0 ? layout
            : layout.ContradictsIndex ? throw objects.Contradicted(map.Segment, start)
            : throw objects.Damaged(map.Segment, start, layout.Damage!);
    }

    // Downloads what the buffer lacks of the batch at one of its positions, unless that batch would exceed a limit for the buffer.
    private async Task CompleteBatchAsync(
        SegmentMap map,
        int start,
        int position,
        int limit,
        PooledBuffer buffer,
        CancellationToken stopping
    )
    {
        await ExtendAsync(Math.Min(position + RecordBatchLayout.BytesToMagic, limit));
        if (RecordBatch.Probe(buffer.Span[position..], limit - position, out int size) == BatchScan.Batch)
            await ExtendAsync(position + size);

        async Task ExtendAsync(int length)
        {
            if (length <= buffer.Length)
                return;
            await options.Throttle(length - buffer.Length, stopping);
            await AppendAsync(map, start + buffer.Length, length - buffer.Length, buffer, stopping);
        }
    }

    private Task AppendAsync(SegmentMap map, int position, int size, PooledBuffer buffer, CancellationToken stopping)
    {
        buffer.GetSpan(size);
        buffer.Advance(size);
        return objects.ReadLogAsync(map.Segment, map.Chunks, position, buffer.Memory[^size..], stopping);
    }
}
