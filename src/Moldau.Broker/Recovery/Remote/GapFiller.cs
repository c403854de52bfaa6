using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>Creates the batches that stand for lost offsets of a remote segment. They equal those of an accepted gap in a local log.</summary>
internal static class GapFiller
{
    /// <summary>
    /// Returns batches without records, and the abort markers that the transaction index knows. Without its marker, an aborted transaction
    /// would extend to the producer's next one, and readers would drop committed records.
    /// </summary>
    public static byte[] Create(StagedSegment staged, long from, long to)
    {
        using var writer = new WireWriter();
        foreach (AbortedTransaction aborted in staged.Aborted ?? [])
        {
            if (aborted.LastOffset < from || aborted.LastOffset >= to)
                continue;
            var offset = (Offset)aborted.LastOffset;
            WriteEmpty(writer, staged, from, offset);
            // Readers ignore the epochs of a marker, and replicas take their producers from the snapshot.
            writer.WriteRaw(ControlBatch.EndTxnMarker(aborted.ProducerId, 0, committed: false, 0, -1, offset, staged.EpochAt(offset)));
            from = aborted.LastOffset + 1;
        }

        WriteEmpty(writer, staged, from, to);
        return writer.ToArray();
    }

    // One batch for each leader epoch.
    private static void WriteEmpty(WireWriter writer, StagedSegment staged, long from, long to)
    {
        foreach (long end in staged.Segment.Epochs.Select(static each => each.StartOffset).Where(start => start < to).Append(to))
        {
            if (end <= from)
                continue;
            writer.WriteRaw(GapBatch.Create(from, end, staged.EpochAt(from)));
            from = end;
        }
    }
}
