using System.Numerics;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Manifests;

/// <summary>
/// Identifies the content of a segment: a CRC-32C over the base offset, size, leader epoch and CRC of each batch. The CRC of a batch covers
/// its other bytes, so that an append need not read them again.
/// </summary>
/// <param name="EndOffset">The offset after the last batch; the base offset of an empty segment.</param>
/// <param name="Crc">The checksum.</param>
internal readonly record struct SegmentChecksum(long EndOffset, uint Crc = 0)
{
    /// <summary>Returns the checksum of the complete batches in a log file, which are not validated. Blocking.</summary>
    public static SegmentChecksum Read(IFileSystem files, string path, long baseOffset)
    {
        using IFile file = files.Open(path, FileOpen.Read);
        var checksum = new SegmentChecksum(baseOffset);
        var walk = new BatchWalker(file, 0, checked((int)file.Length), stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
            checksum = checksum.With(walk.Header);
        return checksum;
    }

    /// <summary>Returns the checksum with one more batch.</summary>
    public SegmentChecksum With(in RecordBatchHeader batch)
    {
        uint crc = BitOperations.Crc32C(~Crc, (ulong)batch.BaseOffset.Value);
        crc = BitOperations.Crc32C(crc, ((ulong)batch.SizeInBytes << 32) | (uint)batch.LeaderEpoch.Value);
        return new SegmentChecksum(batch.LastOffset + 1, ~BitOperations.Crc32C(crc, batch.Crc));
    }
}
