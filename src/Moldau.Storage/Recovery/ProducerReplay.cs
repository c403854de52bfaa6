using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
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
    /// Returns the producer state at an offset up to the log end, where a batch begins. Called with the lock held, or before the log is in
    /// use.
    /// </summary>
    public static ProducerStateTable StateAt(LogState log, long offset, long nowMs)
    {
        var producers = new ProducerStateTable();
        ReplayTo(log, producers, LoadSnapshot(log, producers, offset, nowMs), offset);
        return producers;
    }

    /// <summary>
    /// Loads the latest snapshot at or below an offset, above the log start and not before its local part. Damaged snapshots are deleted.
    /// Returns the offset from which batches have to be applied.
    /// </summary>
    public static long LoadSnapshot(LogState log, long atMost, long nowMs) => LoadSnapshot(log, log.Producers, atMost, nowMs);

    /// <summary>Loads a snapshot as the other overload does, into a producer state.</summary>
    public static long LoadSnapshot(LogState log, ProducerStateTable into, long atMost, long nowMs)
    {
        into.Clear(log.LocalStartOffset);
        for (int i = log.Snapshots.Count - 1; i >= 0; i--)
        {
            long offset = log.Snapshots[i];
            if (offset > atMost || offset <= log.LogStartOffset || offset < log.LocalStartOffset)
                continue;
            string path = Path.Join(log.Folder, SegmentNames.File(offset, SegmentNames.Snapshot));
            if (ProducerSnapshotFile.Read(log.Files, path) is not { } producers)
            {
                log.Files.DeleteFile(path);
                log.Snapshots.RemoveAt(i);
                continue;
            }

            var expiry = new ProducerExpiry(log, nowMs);
            foreach (ProducerState producer in producers)
            {
                if (!expiry.HasExpired(producer))
                    into.Load(producer);
            }

            into.EndOffset = offset;
            return offset;
        }

        return log.LocalStartOffset;
    }

    /// <summary>Applies the batches of a range of offsets.</summary>
    public static void ReplayTo(LogState log, long from, long to) => ReplayTo(log, log.Producers, from, to);

    /// <summary>Applies the batches of a range of offsets to a producer state.</summary>
    public static void ReplayTo(LogState log, ProducerStateTable producers, long from, long to)
    {
        LogSegment[] segments = log.Segments;
        for (int i = LogState.Floor(segments, from); i < segments.Length && segments[i].BaseOffset < to; i++)
        {
            if (segments[i].Size > 0)
                Replay(producers, segments[i], Begin(segments[i], from), to);
        }

        producers.EndOffset = to;
    }

    // Returns the position of the batch with an offset, or 0 if index or log are damaged: then the whole segment is read.
    private static int Begin(LogSegment segment, long from)
    {
        try
        {
            return segment.Find(from, out BatchPlace first) ? first.Position : segment.Size;
        }
        catch (IndexException)
        {
            return 0;
        }
    }

    private static void Replay(ProducerStateTable producers, LogSegment segment, int position, long to)
    {
        OpenFile file = segment.Log.Acquire();
        try
        {
            var walk = new BatchWalker(file, position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
            while (walk.MoveNext() && walk.Header.BaseOffset < to)
            {
                // A batch that contains the start offset is covered by the snapshot.
                if (walk.Header.LastOffset < producers.EndOffset)
                    continue;
                producers.Apply(walk.Header, Marker(file, walk.Header, walk.Position, walk.Size));
            }
        }
        catch (RecordFormatException)
        {
            // A damaged control batch below the recovery point: readers get an error, and the state up to it is used.
        }
        finally
        {
            file.Release();
        }
    }

    /// <summary>Reads the marker in a control batch.</summary>
    public static TransactionMarker? Marker(IRegionFile file, in RecordBatchHeader header, int position, int size)
    {
        if (!header.IsControl || !header.HasProducerId || size > Limits.ControlBatchBytesMax)
            return null;
        using BatchBytes batch = BatchBytes.Read(file, position, size);
        return TransactionMarker.Read(batch.Memory);
    }
}
