using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Downloads a block, verifies its batches and writes its file. Thread-safe.</summary>
internal sealed class BlockLoader(SegmentObjects objects, Downloader downloader, CacheFolder folder, ColdReadOptions options)
{
    /// <exception cref="TierException">The store, the records or the disk have failed.</exception>
    public Task<BlockFile> LoadAsync(SegmentMap map, int start, int size) =>
        downloader.RunAsync(new SegmentPart(map.Segment.Id, start), size, async stopping =>
        {
            using var buffer = new PooledBuffer();
            await AppendAsync(map, start, size, buffer, stopping);
            // Where the end was a guess, the first batch may be larger than the block.
            int room = map.Positions.Around(start).After - start;
            if (
                room > size
                && size >= RecordBatchLayout.BytesToMagic
                && RecordBatch.Probe(buffer.Span, room, out int first) == BatchScan.Batch
                && first > size
            )
            {
                await options.Throttle(first - size, stopping);
                await AppendAsync(map, start + size, first - size, buffer, stopping);
            }

            BlockFile? file = null;
            await folder.RunAsync(() => file = folder.Write(new BlockLayout(map, start, buffer.Span), buffer.Span));
            map.Positions.Learn(file!.Layout.NextOffset, start + file.Layout.Length);
            return file;
        });

    private Task AppendAsync(SegmentMap map, int position, int size, PooledBuffer buffer, CancellationToken stopping)
    {
        buffer.GetSpan(size);
        buffer.Advance(size);
        return objects.ReadLogAsync(map.Segment, map.Chunks, position, buffer.Memory[^size..], stopping);
    }
}
