using Moldau.Protocol;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Reads the batches of a segment one after another while it is inspected, through one buffer that grows for larger batches. The file stays
/// open until the reader is disposed.
/// </summary>
internal sealed class SegmentBatches(LogState log, LogSegment segment, int bufferBytes) : IDisposable
{
    private readonly SegmentInspection inspection = new(log, segment);
    private byte[] buffer = ReclaimablePool.Rent(bufferBytes);
    private int bufferStart,
        bufferLength;
    private bool isRepeated;

    /// <summary>Gets the current batch. Valid until the next call.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>Moves to the next batch. Returns false after the last one.</summary>
    /// <exception cref="DamagedRangeException">The segment is damaged, which has been recorded unless the log has changed.</exception>
    public bool MoveNext()
    {
        if (isRepeated)
        {
            isRepeated = false;
            return true;
        }

        bool hasMoved = inspection.MoveNext();
        DamagedRange? damage = inspection.Current.Damage;
        while (damage is not null && inspection.MoveNext()) { }

        if ((damage ?? segment.Damage.FirstOrDefault()) is { } found)
            throw new DamagedRangeException(found);
        if (hasMoved)
            Current = Read(inspection.Current.Position, inspection.Current.EndPosition);
        return hasMoved;
    }

    /// <summary>Lets the next call of <see cref="MoveNext"/> stay at the current batch.</summary>
    public void Repeat() => isRepeated = true;

    public void Dispose()
    {
        inspection.Dispose();
        ReclaimablePool.Return(buffer);
        buffer = [];
    }

    private ReadOnlyMemory<byte> Read(int position, int end)
    {
        if (end > bufferStart + bufferLength)
        {
            if (end - position > buffer.Length)
            {
                byte[] larger = ReclaimablePool.Rent(end - position);
                ReclaimablePool.Return(buffer);
                buffer = larger;
            }

            (bufferStart, bufferLength) = (position, Math.Min(buffer.Length, inspection.Extent.SizeBytes - position));
            new FileRegion(inspection.File, position, bufferLength).ReadInto(buffer.AsSpan(0, bufferLength));
        }

        return buffer.AsMemory(position - bufferStart, end - position);
    }
}
