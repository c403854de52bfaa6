using System.Buffers.Binary;
using System.Globalization;
using Moldau.Protocol.Batches;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Represents the place of a batch in a log file, and its offsets.</summary>
internal readonly record struct StoredBatch(int Position, int End, long BaseOffset, long NextOffset, uint Crc);

/// <summary>Finds batches in log files without the node's validator, which is under test.</summary>
internal static class StoredBatches
{
    private const int OffsetDigits = 20;

    /// <summary>Returns the batches from the start of a file up to the first one that is not whole.</summary>
    public static List<StoredBatch> Of(ReadOnlySpan<byte> file)
    {
        List<StoredBatch> batches = [];
        for (int at = 0; file.Length - at >= RecordBatchLayout.HeaderBytes; at = batches[^1].End)
        {
            long size = RecordBatchLayout.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(file[(at + RecordBatchLayout.Length)..]);
            if (size < RecordBatchLayout.HeaderBytes || size > file.Length - at || !RecordBatch.IsValid(file.Slice(at, (int)size)))
                break;
            var header = new RecordBatchHeader(file[at..]);
            batches.Add(new StoredBatch(at, at + (int)size, header.BaseOffset.Value, header.LastOffset.Value + 1, header.Crc));
        }

        return batches;
    }

    /// <summary>
    /// Returns whether damage has turned a log file into another one that a node could have written. Kafka's format cannot tell them apart:
    /// a base offset that has moved within a gap of a compacted log, or intact batches of another log at the start of the file.
    /// </summary>
    public static bool IsForgery(byte[] before, byte[] after, long first, long next, bool isCompacted)
    {
        (List<StoredBatch> original, List<StoredBatch> batches) = (Of(before), Of(after));
        if (batches is [var head, ..] && head.Crc != original.FirstOrDefault().Crc && head.BaseOffset >= first)
            return true;
        if (batches is not [.., var last] || last.End != after.Length || original.Count == 0 || batches.SequenceEqual(original))
            return false;
        foreach (StoredBatch batch in batches)
        {
            if (isCompacted ? batch.BaseOffset < first : batch.BaseOffset != first)
                return false;
            first = batch.NextOffset;
        }

        return isCompacted && next < long.MaxValue ? first <= next : first == original[^1].NextOffset;
    }

    /// <summary>
    /// Returns whether damage has given the last batch of an epoch, or of the file, an epoch that may have followed. After a crash nothing
    /// contradicts that, and the records are right.
    /// </summary>
    public static bool HasPlausibleEpoch(byte[] before, byte[] after)
    {
        const int EpochsOfSeed = 32;
        List<StoredBatch> batches = Of(after);
        return batches
            .Index()
            .Any(each =>
                EpochOf(after, each.Item) is var epoch
                && epoch > EpochOf(before, each.Item)
                && epoch <= (each.Index + 1 < batches.Count ? EpochOf(after, batches[each.Index + 1]) : EpochsOfSeed)
            );

        static int EpochOf(byte[] file, StoredBatch batch) =>
            BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(batch.Position + RecordBatchLayout.LeaderEpoch));
    }

    /// <summary>Returns the offset with which the name of a file begins; null if it has none.</summary>
    public static long? OffsetIn(string path) =>
        path[(path.LastIndexOf('/') + 1)..] is { Length: > OffsetDigits } name
        && long.TryParse(name.AsSpan(0, OffsetDigits), NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? offset
            : null;
}
