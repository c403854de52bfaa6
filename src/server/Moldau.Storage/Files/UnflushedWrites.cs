using System.Buffers.Binary;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Files;

/// <summary>Represents batches that were written to a log file since it was last flushed.</summary>
/// <remarks>
/// Linux reports a failed write-back to a descriptor that was opened later only while the inode has stayed in memory. It drops an inode
/// together with its pages. So if a file was closed before its flush, either the flush fails, or a read after it shows what the disk has.
/// </remarks>
/// <param name="From">The position of the first batch.</param>
/// <param name="To">The position after the last one.</param>
/// <param name="FirstOffset">The field of the first batch with its offset, which neither its checksum nor an earlier batch confirms.</param>
internal readonly record struct UnflushedWrites(int From, int To, long FirstOffset)
{
    /// <summary>Gets whether there are no batches.</summary>
    public bool IsEmpty => To <= From;

    /// <summary>Returns the batches of one write.</summary>
    public static UnflushedWrites Of(int position, ReadOnlySpan<byte> batches) =>
        batches.IsEmpty ? default : new(position, position + batches.Length, BinaryPrimitives.ReadInt64BigEndian(batches));

    /// <summary>Returns these batches with later ones.</summary>
    public UnflushedWrites And(in UnflushedWrites later) => IsEmpty ? later : this with { To = Math.Max(To, later.To) };

    /// <summary>Returns the batches before a position.</summary>
    public UnflushedWrites Before(int position) => this with { To = Math.Min(To, position) };

    /// <summary>Returns the batches from the one at a position on; none if its offset is not in the page cache. Never waits for the disk.</summary>
    public UnflushedWrites After(int position, IFile file)
    {
        if (position <= From)
            return this;
        Span<byte> first = stackalloc byte[sizeof(long)];
        return position < To && file.ReadCached(position, first) == first.Length
            ? new(position, To, BinaryPrimitives.ReadInt64BigEndian(first))
            : default;
    }

    /// <summary>Returns whether a file still has the batches, by their checksums and offsets. Blocking.</summary>
    public bool AreIn(IFile file)
    {
        if (IsEmpty)
            return true;
        Span<byte> first = stackalloc byte[sizeof(long)];
        if (file.Length < To || file.Read(From, first) < first.Length || BinaryPrimitives.ReadInt64BigEndian(first) != FirstOffset)
            return false;
        return SegmentValidator.IntactEnd(file, From, To) == To;
    }
}
