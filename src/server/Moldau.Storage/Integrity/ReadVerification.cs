using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Validates the batches that a read is about to return, unless they are among the <see cref="VerifiedBytes"/>. That also reads them into
/// the page cache, from which they are sent as all others are. Takes no lock.
/// </summary>
internal static class ReadVerification
{
    /// <summary>
    /// Validates the batches that end between two positions, and at the end of the segment the gap after them. Returns false if something
    /// is wrong, which a <see cref="SegmentInspection"/> has to examine: it knows the batches before.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="segment">The segment.</param>
    /// <param name="position">The position of a batch.</param>
    /// <param name="offset">The lowest offset that this batch may have.</param>
    /// <param name="end">The position after the bytes.</param>
    /// <param name="mayWait">Whether the caller may wait for the disk, or for the checksums of many bytes.</param>
    /// <exception cref="ColdReadException">The caller may not wait.</exception>
    public static bool Run(LogState log, LogSegment segment, int position, long offset, int end, bool mayWait)
    {
        if (!mayWait && end - position > Limits.VerifiedWindowBytes)
            throw new ColdReadException();
        SegmentBounds bounds = SegmentInspection.BoundsOf(log, segment);
        using OpenFile file = segment.Log.Acquire();
        int window = Math.Clamp(end - position, Limits.WalkWindowBytes, Limits.VerifiedWindowBytes);
        using var validator = new SegmentValidator(mayWait ? file : new CachedOnly(file), bounds, position, offset, window);
        while (validator.EndPosition < end && validator.MoveToIntact(end))
            log.Damage.HasTransactions |= validator.Header.IsTransactional;

        if (validator.HasStopped)
            return false;
        bool hasGap = validator.EndPosition == bounds.Size && validator.NextOffset < bounds.NextOffset && !segment.Verified.HasEnd;
        if (hasGap && mayWait && SegmentInspection.FindGap(log, segment, bounds, validator.NextOffset) is not null)
            return false;
        segment.Verified.IsEndSeen |= segment != log.Active && validator.NextOffset == bounds.NextOffset;
        segment.Verified.Add(position, validator.EndPosition, isToEnd: hasGap && mayWait);
        return true;
    }

    private sealed class CachedOnly(IRegionFile file) : IRegionFile
    {
        public SafeFileHandle? Handle => null;

        public int Read(long position, Span<byte> target) =>
            file.ReadCached(position, target) is >= 0 and var count ? count : throw new ColdReadException();

        public void Release() { }
    }
}
