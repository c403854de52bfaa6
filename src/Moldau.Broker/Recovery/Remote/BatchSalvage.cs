using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>Represents an intact batch, its base offset, and the offset after it.</summary>
internal readonly record struct SalvagedBatch(long From, long To, ReadOnlyMemory<byte> Bytes);

/// <summary>Finds the batches in a damaged range of a remote segment that are intact, or wrong only outside their checksum.</summary>
internal static class BatchSalvage
{
    // The validator leaves only a few kilobytes of intact batches in a range, between two damaged places.
    private const int SearchedBytesMax = 16 << 20;

    /// <summary>Returns the batches in the order of their offsets. Blocking.</summary>
    public static List<SalvagedBatch> Find(StagedSegment staged, DamagedRange range)
    {
        long stored = Math.Min(range.EndPosition, staged.Scratch.Content.Length) - range.Position;
        if (stored < RecordBatchLayout.HeaderBytes)
            return [];
        byte[] bytes = new FileRegion(staged.Scratch.Content, range.Position, (int)Math.Min(stored, SearchedBytesMax)).ReadAll();
        return RestoreHeader(staged, range, [.. bytes]) is { } restored ? [restored] : Search(staged, range, bytes);
    }

    private static SalvagedBatch? RestoreHeader(StagedSegment staged, DamagedRange range, byte[] batch)
    {
        // Without a neighbour, a batch with another base offset may be the object of another segment.
        if (batch.Length == staged.Segment.SizeBytes && BinaryPrimitives.ReadInt64BigEndian(batch) != range.From)
            return null;
        RecordBatch.SetBaseOffset(batch, (Offset)range.From);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchLayout.Length), batch.Length - RecordBatchLayout.LogOverhead);
        batch[RecordBatchLayout.Magic] = 2;
        RecordBatch.SetLeaderEpoch(batch, staged.EpochAt(range.From));
        return RecordBatch.IsValid(batch) && new RecordBatchHeader(batch).LastOffset + 1 == range.To
            ? new SalvagedBatch(range.From, range.To, batch)
            : null;
    }

    private static List<SalvagedBatch> Search(StagedSegment staged, DamagedRange range, byte[] bytes)
    {
        List<SalvagedBatch> found = [];
        long lowest = range.From;
        for (int at = 0; at + RecordBatchLayout.HeaderBytes <= bytes.Length; at++)
        {
            ReadOnlySpan<byte> rest = bytes.AsSpan(at);
            long from = BinaryPrimitives.ReadInt64BigEndian(rest);
            if (from < lowest || from >= range.To || RecordBatch.Probe(rest, out int size) != BatchScan.Batch)
                continue;
            var header = new RecordBatchHeader(rest[..size]);
            if (!RecordBatch.IsValid(rest[..size]) || header.LastOffset >= range.To)
                continue;
            if (!header.IsLegacy && header.LeaderEpoch != staged.EpochAt(from))
                continue;
            lowest = header.LastOffset + 1;
            found.Add(new SalvagedBatch(from, lowest, bytes.AsMemory(at, size)));
            at += size - 1;
        }

        return found;
    }
}
