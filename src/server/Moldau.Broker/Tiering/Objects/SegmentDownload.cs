using Moldau.Runtime;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Reads a remote segment from its start to its end, without the cache, and validates it. Used by one caller at a time.</summary>
internal sealed class SegmentDownload(RemoteSegment segment, SegmentObjects objects, IScheduler scheduler, int windowBytes = 4 << 20)
{
    private byte[] window = new byte[Math.Min(segment.SizeBytes, windowBytes)];
    private SegmentManifest? manifest;
    private TierException? damage;
    private long nextOffset = long.MinValue;

    // The position of the window in the log, the bytes in it, and those of them that have passed the validator.
    private int start,
        filled,
        valid;

    /// <summary>Returns the next whole batches, which stay readable until the next call; none at the end.</summary>
    /// <exception cref="TierException">The store has failed, or the next batch is damaged.</exception>
    public async Task<ReadOnlyMemory<byte>> NextAsync(CancellationToken cancellation)
    {
        manifest ??= await objects.ReadManifestAsync(segment, cancellation);
        window.AsSpan(valid..filled).CopyTo(window);
        (start, filled, valid) = (start + valid, filled - valid, 0);
        while (valid == 0 && start < segment.SizeBytes)
        {
            if (damage is not null)
                throw damage;
            // A batch may be larger than the window.
            if (filled == window.Length)
                Array.Resize(ref window, (int)Math.Min(2L * filled, segment.SizeBytes - start));
            int count = Math.Min(window.Length, segment.SizeBytes - start) - filled;
            await objects.ReadLogAsync(segment, manifest.Chunks, start + filled, window.AsMemory(filled, count), cancellation);
            filled += count;
            await scheduler.RunBlockingOn(SegmentObjects.Threads, Validate);
        }

        return window.AsMemory(0, valid);
    }

    /// <summary>Reads and validates the whole log, and checks that the object of the indexes is complete.</summary>
    /// <exception cref="TierException">The store has failed, or an object is damaged or missing.</exception>
    public async Task VerifyAsync(CancellationToken cancellation)
    {
        while (!(await NextAsync(cancellation)).IsEmpty) { }

        await objects.ReadIndexAsync(segment, manifest!, manifest!.LastIndex, cancellation);
    }

    private void Validate()
    {
        bool isLast = start + filled == segment.SizeBytes;
        int framed = isLast ? filled : DownloadedBatches.FramedBytes(window.AsSpan(0, filled));
        using SegmentValidator validator = new DownloadedBatches(window.AsMemory(0, framed)).Validate(segment, nextOffset);
        while (damage is null && validator.MoveNext())
        {
            if (validator.Damage is { } range)
                damage = objects.Damaged(segment, start, range);
            // The last batch of the window waits for its successor, which confirms its base offset.
            else if (isLast || validator.EndPosition < framed)
                (valid, nextOffset) = (validator.EndPosition, validator.NextOffset);
        }
    }
}
