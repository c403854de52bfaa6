using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Verifies the batches of a segment that is read in pieces of any size. Those of the old formats are only framed.</summary>
internal sealed class ChecksumScan(RemoteSegment segment)
{
    private const int BatchBytesMin = RecordBatchLayout.LogOverhead + RecordBatchLayout.LengthMin;

    // The part of a header that the checksum does not cover.
    private readonly byte[] prefix = new byte[RecordBatchLayout.Attributes];
    private long baseOffset = -1;
    private int position,
        batchStart,
        batchEnd;
    private uint checksum;

    /// <summary>Verifies the next piece.</summary>
    /// <exception cref="InvalidDataException">A batch is damaged.</exception>
    public void Add(ReadOnlySpan<byte> piece)
    {
        while (!piece.IsEmpty)
            piece = piece[(position - batchStart < prefix.Length ? AddToPrefix(piece) : AddToRest(piece))..];
    }

    private int AddToPrefix(ReadOnlySpan<byte> piece)
    {
        Require(segment.SizeBytes - batchStart >= BatchBytesMin);
        int known = position - batchStart,
            taken = Math.Min(prefix.Length - known, piece.Length);
        piece[..taken].CopyTo(prefix.AsSpan(known));
        position += taken;
        if (known + taken < prefix.Length)
            return taken;
        long offset = BinaryPrimitives.ReadInt64BigEndian(prefix),
            size = RecordBatchLayout.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(RecordBatchLayout.Length));
        Require(size >= BatchBytesMin && size <= segment.SizeBytes - batchStart && offset > baseOffset && offset <= segment.EndOffset);
        (baseOffset, batchEnd, checksum) = (offset, batchStart + (int)size, 0);
        return taken;
    }

    private int AddToRest(ReadOnlySpan<byte> piece)
    {
        int taken = Math.Min(batchEnd - position, piece.Length);
        checksum = Crc32C.Append(checksum, piece[..taken]);
        position += taken;
        if (position < batchEnd)
            return taken;
        byte magic = prefix[RecordBatchLayout.Magic];
        Require(magic < 2 || (magic == 2 && checksum == BinaryPrimitives.ReadUInt32BigEndian(prefix.AsSpan(RecordBatchLayout.Crc))));
        batchStart = batchEnd;
        return taken;
    }

    private void Require(bool isValid)
    {
        if (!isValid)
        {
            throw new InvalidDataException(
                $"the batch at byte {batchStart} is damaged on this node's disk. Make another replica the leader, "
                    + $"or delete the records before offset {segment.EndOffset + 1}"
            );
        }
    }
}
