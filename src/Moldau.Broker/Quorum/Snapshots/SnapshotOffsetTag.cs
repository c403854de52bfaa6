using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Writes and reads the end offset of a snapshot in a tagged field of its header, which Apache Kafka and earlier releases ignore. Their
/// snapshots have the offset only in the file name, so that one that is overwritten by another passes all checksums.
/// </summary>
internal static class SnapshotOffsetTag
{
    /// <summary>Returns the tagged fields of a header. The checkpoint of formatting has none, and so has the same bytes as Kafka's.</summary>
    public static List<UnknownTag>? For(long endOffset)
    {
        byte[] data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, endOffset);
        return endOffset == 0 ? null : [OwnTags.SnapshotHeader.EndOffset.With(data)];
    }

    /// <summary>Returns whether an intact batch has the header of a snapshot that names no other end offset.</summary>
    public static bool Begins(ReadOnlyMemory<byte> batch, long endOffset)
    {
        if (!new RecordBatchHeader(batch.Span).IsControl)
            return false;
        foreach (Record record in RecordReader.Open(batch))
        {
            if (record.ControlType != ControlRecordType.SnapshotHeader)
                continue;
            List<UnknownTag>? tags = ControlRecordCodec.Read<SnapshotHeaderRecord>(record).UnknownTags;
            return OwnTags.SnapshotHeader.EndOffset.In(tags) is not { Length: sizeof(long) } data
                || BinaryPrimitives.ReadInt64BigEndian(data) == endOffset;
        }

        return false;
    }
}
