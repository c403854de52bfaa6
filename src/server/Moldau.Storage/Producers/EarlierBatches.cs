using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Producers;

/// <summary>
/// Finds earlier batches of producers in the log. Kafka's snapshot format has only the last batch of each producer, but a client may retry
/// any of its last five. Before such a retry is refused, the log is searched once for each of these producers: otherwise a restart could
/// make an idempotent producer write a record twice under a new epoch.
/// </summary>
internal static class EarlierBatches
{
    /// <summary>Searches the log for earlier batches of a producer. Called with the lock held. Returns whether any were found.</summary>
    /// <param name="log">The log.</param>
    /// <param name="id">The producer.</param>
    /// <param name="unindexed">A segment that cannot be searched before it or its indexes are repaired; null when the search is complete.</param>
    public static bool Recall(LogState log, ProducerId id, out LogSegment? unindexed)
    {
        unindexed = null;
        if (log.Producers.Find(id) is not { MayHaveEarlier: true, Oldest: { } oldest } producer)
            return false;
        int wanted = Limits.BatchesPerProducer - producer.Count;
        if (Search(log, producer, oldest.FirstOffset, found => found.Count >= wanted, out unindexed) is not { } earlier)
            return false;
        producer.MayHaveEarlier = false;
        producer.Recall(earlier[^Math.Min(earlier.Count, wanted)..]);
        return earlier.Count > 0;
    }

    /// <summary>
    /// Searches the log for a batch of an earlier leader that is older than the remembered ones. A client whose leader was cut off sends
    /// its next batches to the new leader, and repeats the first ones only when they have timed out. Refused as out of order, as in Kafka,
    /// they would block the producer until its delivery timeout, and then be reported as failed although they are in the log.
    /// Called with the lock held.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="current">The epoch of the leader.</param>
    /// <param name="batch">The batch that does not follow the last one.</param>
    /// <param name="unindexed">A segment that cannot be searched before it or its indexes are repaired; null when the search is complete.</param>
    public static ProducedBatch? Find(LogState log, LeaderEpoch current, in RecordBatchHeader batch, out LogSegment? unindexed)
    {
        unindexed = null;
        if (log.Producers.Find(batch.ProducerId) is not { Oldest: { } oldest } producer || producer.Epoch != batch.ProducerEpoch)
            return null;
        long epochStart = log.Epochs.Entries is [.., var latest] && latest.Epoch == current ? latest.StartOffset : log.End.Offset;
        (int first, int last) = (batch.BaseSequence, batch.LastSequence);
        // Numbers wrap: the batch is older if the way forward to the remembered ones is the shorter one.
        bool isOlder = ((oldest.FirstSequence - last) & int.MaxValue) is > 0 and < int.MaxValue / 2;
        if (!isOlder || producer.MissingSequence == first || epochStart <= log.LocalStartOffset)
            return null;
        List<ProducedBatch>? earlier = Search(log, producer, oldest.FirstOffset, found => found.Exists(IsSame), out unindexed);
        if (unindexed is not null)
            return null;
        int at = earlier!.FindIndex(IsSame);
        if (at >= 0)
            return earlier[at];
        producer.MissingSequence = first;
        return null;

        bool IsSame(ProducedBatch each) => each.FirstSequence == first && each.LastSequence == last && each.LastOffset < epochStart;
    }

    // Returns the batches of the producer's epoch before an offset, oldest first, as far back as needed and allowed; null if a segment
    // cannot be searched.
    private static List<ProducedBatch>? Search(
        LogState log,
        ProducerState producer,
        long before,
        Func<List<ProducedBatch>, bool> isEnough,
        out LogSegment? unindexed
    )
    {
        unindexed = null;
        List<ProducedBatch> earlier = [];
        int budget = Limits.RecallBytesMax;
        LogSegment[] segments = log.Segments;
        int at = LogState.Floor(segments, before);
        int end = -1;
        while (budget > 0 && !isEnough(earlier))
        {
            LogSegment segment = segments[at];
            bool isWhole = IndexRebuild.Fits(segment);
            if (isWhole && end < 0)
                end = segment.Offsets.Lookup(before).Position;
            if (isWhole)
                earlier.InsertRange(0, BatchesIn(log, segment, producer, before, Start(segment, end - budget), out isWhole));
            if (!isWhole && !isEnough(earlier))
            {
                unindexed = segment;
                return null;
            }

            if (at == 0)
                break;
            budget -= end;
            end = segments[--at].Size;
        }

        return earlier;
    }

    private static int Start(LogSegment segment, int position) =>
        position <= 0 ? 0 : Math.Clamp(segment.Offsets.AtOrAfter(position)?.Position ?? segment.Size, 0, segment.Size);

    // Returns only those after the last damage, which may hide others.
    private static List<ProducedBatch> BatchesIn(
        LogState log,
        LogSegment segment,
        ProducerState producer,
        long before,
        int position,
        out bool isWhole
    )
    {
        List<ProducedBatch> found = [];
        isWhole = true;
        using OpenFile file = segment.Log.Acquire();
        using var walk = new SegmentValidator(file, SegmentInspection.BoundsOf(log, segment), position, segment.BaseOffset);
        while (walk.NextOffset < before && walk.MoveNext())
        {
            if (walk.Damage is not null)
            {
                found.Clear();
                isWhole = false;
                continue;
            }

            RecordBatchHeader header = walk.Header;
            if (header.IsLegacy || header.IsControl || header.ProducerId != producer.Id || header.ProducerEpoch != producer.Epoch)
                continue;
            if (header.BaseOffset < before)
                found.Add(new ProducedBatch(header.LastSequence, header.LastOffset, header.LastOffsetDelta, header.MaxTimestamp));
        }

        // Lost records need not have left any bytes.
        long last = segment.Damage.LastOrDefault(range => range.From < before && range.To > range.From && range.EndPosition >= position)?.To
            ?? -1;
        isWhole &= last < 0;
        return found.FindAll(batch => batch.LastOffset >= last);
    }
}
