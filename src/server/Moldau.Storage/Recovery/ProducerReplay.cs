using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>Rebuilds the producer state of a log from the latest readable snapshot and the headers of the batches after it.</summary>
internal static class ProducerReplay
{
    /// <summary>Rebuilds the producer state up to the log end. Called with the lock held, or before the log is in use.</summary>
    public static void Rebuild(LogState log, long nowMs) => log.Producers = StateAt(log, log.End.Offset, nowMs);

    /// <summary>
    /// Returns the producer state at an offset up to the log end, where a batch begins. Takes the lock only to load the snapshot, so that
    /// appends go on.
    /// </summary>
    public static ProducerStateTable StateAt(LogState log, long offset, long nowMs)
    {
        var producers = new ProducerStateTable();
        lock (log.Gate)
            LoadSnapshot(log, producers, offset, nowMs);
        ReplayTo(log, producers, offset);
        return producers;
    }

    /// <summary>
    /// Loads the latest snapshot at or below an offset, and not before the first segment: also one at the log start, whose open transactions
    /// the markers after it abort. Damaged snapshots are deleted. Without a snapshot, the state ends at the local start.
    /// </summary>
    public static void LoadSnapshot(LogState log, ProducerStateTable into, long atMost, long nowMs)
    {
        into.Clear(log.LocalStartOffset);
        for (int i = log.Recovery.SnapshotsUpTo(atMost) - 1; i >= 0; i--)
        {
            long offset = log.Recovery.Snapshots[i];
            if (offset < log.Segments[0].BaseOffset)
                continue;
            if (SnapshotCheck.Load(log, offset) is not { } producers)
                continue;
            var expiry = new ProducerExpiry(log, nowMs);
            foreach (ProducerState producer in producers)
            {
                if (!expiry.HasExpired(producer))
                    into.Load(producer);
            }

            into.EndOffset = offset;
            return;
        }
    }

    /// <summary>Applies the batches from the end of a producer state up to an offset.</summary>
    public static void ReplayTo(LogState log, ProducerStateTable producers, long to)
    {
        LogSegment[] segments = log.Segments;
        for (int i = LogState.Floor(segments, producers.EndOffset); i < segments.Length && segments[i].BaseOffset < to; i++)
            Replay(log, producers, segments[i], to, aborted: null);

        producers.EndOffset = to;
    }

    /// <summary>
    /// Validates and applies the batches of a segment from the end of a producer state up to an offset. Returns false if some of them are
    /// damaged, which is recorded in <see cref="LogDamage.Unapplied"/>.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="producers">The state.</param>
    /// <param name="segment">The segment.</param>
    /// <param name="to">The offset before which to stop.</param>
    /// <param name="aborted">Receives the aborted transactions.</param>
    public static bool Replay(LogState log, ProducerStateTable producers, LogSegment segment, long to, List<AbortedTransaction>? aborted)
    {
        long from = Math.Max(producers.EndOffset, segment.BaseOffset);
        if (from >= to)
            return true;
        DamagedRange[] met = [.. Apply(producers, segment, SegmentInspection.PlainBoundsOf(log, segment), from, to, aborted)];
        if (met.Length > 0 && log.Damage.Opening is null)
            SegmentInspection.Run(log, segment);
        // The end of a log that is being opened is not known yet, and the inspection has to wait for it.
        DamagedRange[] missed = [.. segment.Damage.Concat(log.Damage.Opening is null ? [] : met).Where(range => range.Overlaps(from, to))];
        foreach (DamagedRange range in missed)
            log.Damage.Miss(new OffsetRange(Math.Max(from, range.From), Math.Min(to, range.To)));
        return missed.Length == 0;
    }

    // Returns the damage that it has passed over.
    private static List<DamagedRange> Apply(
        ProducerStateTable producers,
        LogSegment segment,
        SegmentBounds bounds,
        long from,
        long to,
        List<AbortedTransaction>? aborted
    )
    {
        List<DamagedRange> met = [];
        if (segment.Size == 0)
            return met;
        using OpenFile file = segment.Log.Acquire();
        try
        {
            (int position, long offset) = Begin(segment, from);
            using var batches = new SegmentValidator(file, bounds, position, offset);
            while (batches.NextOffset < to && batches.MoveNext())
            {
                if (batches.Damage is { } damage)
                    met.Add(damage);
                // A batch that contains the start offset is covered by the snapshot.
                else if (batches.Header is var header && header.BaseOffset < to && header.LastOffset >= producers.EndOffset)
                {
                    if (producers.Apply(header, Marker(file, header, batches.Position)) is { } transaction)
                        aborted?.Add(transaction);
                }
            }
        }
        catch (RecordFormatException)
        {
            // A control batch with a correct checksum that is no marker: readers get an error, and the state up to it is used.
        }

        return met;
    }

    // Returns the batch that begins with an offset. Otherwise index or log may be damaged, and the whole segment is read.
    private static (int Position, long Offset) Begin(LogSegment segment, long from) =>
        from > segment.BaseOffset && segment.FindIfIntact(from) is { } first && first.BaseOffset == from
            ? (first.Position, from)
            : (0, segment.BaseOffset);

    /// <summary>Reads the marker in a control batch.</summary>
    public static TransactionMarker? Marker(IRegionFile file, in RecordBatchHeader header, int position)
    {
        if (!header.IsControl || !header.HasProducerId || header.SizeInBytes > Limits.ControlBatchBytesMax)
            return null;
        using BatchBytes batch = BatchBytes.Read(file, position, header.SizeInBytes);
        return TransactionMarker.Read(batch.Memory);
    }
}
