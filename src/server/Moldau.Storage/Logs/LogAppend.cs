using Moldau.Protocol.Batches;
using Moldau.Storage.Producers;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Writes batches that have offsets to the active segment, for leaders and followers.</summary>
internal static class LogAppend
{
    /// <summary>
    /// Appends checked batches. Called with the lock held. <paramref name="markers"/> has an entry for each control batch. Any exception
    /// but a failure of the disk stops the node: the batches may be written, and their offsets would be assigned again.
    /// </summary>
    public static void Write(
        LogState log,
        ReadOnlySpan<byte> batches,
        in AppendShape shape,
        ReadOnlySpan<TransactionMarker?> markers,
        long nowMs
    )
    {
        try
        {
            WriteStart start = log.Directory.Io.BlockedWrites.Begin();
            CutFlush.Run(log);
            if (LogRoll.IsDue(log, batches.Length, shape.MaxTimestampMs, shape.LastOffset, nowMs))
                LogRoll.Roll(log, NextBaseOffset(log, shape), nowMs);
            LogSegment active = log.Active;
            if (active.Size == 0)
                active.FirstWriteMs = nowMs;
            // An append that fails is cut off.
            log.Flush.IsCut = true;
            active.Append(batches, log.Config.IndexIntervalBytes);
            log.Directory.Io.BlockedWrites.End(start);
            log.Flush.IsCut = false;
            // After the write: one that lacks space is repeated, and would then remove the epochs of earlier batches. Readers see the
            // batches once the end is set.
            ApplyToEpochsAndProducers(log, active, batches, markers, nowMs);
            log.Touched = true;
            log.AppendedMs = nowMs;
            log.Recovery.BytesSinceSnapshot += batches.Length;
            log.Directory.Appended(batches.Length);
            if (log.Flush.UnflushedSinceMs < 0)
                log.Flush.UnflushedSinceMs = nowMs;
            log.End = new LogMark(shape.LastOffset + 1, active.BaseOffset, active.Size);
        }
        catch (Exception unexpected) when (unexpected is not IOException)
        {
            log.Directory.Halt(unexpected);
            throw;
        }

        log.UpdateLastStableOffset();
    }

    // A new segment starts at the log end even if the batches leave a gap, since recovery takes a gap between segments for lost records.
    private static long NextBaseOffset(LogState log, in AppendShape shape) =>
        shape.LastOffset - log.End.Offset <= int.MaxValue ? log.End.Offset : shape.FirstOffset;

    private static void ApplyToEpochsAndProducers(
        LogState log,
        LogSegment active,
        ReadOnlySpan<byte> batches,
        ReadOnlySpan<TransactionMarker?> markers,
        long nowMs
    )
    {
        int control = 0;
        var walk = new RecordBatchEnumerator(batches);
        while (walk.MoveNext())
        {
            if (walk.Current.IsLegacy)
                log.Epochs.Clear();
            else
                log.Epochs.Assign(walk.Current.LeaderEpoch, walk.Current.BaseOffset);
            TransactionMarker? marker = walk.Current.IsControl ? markers[control++] : null;
            if (log.Producers.Apply(walk.Current, marker, nowMs) is { } aborted)
                active.Transactions.Append(aborted);
        }

        log.CountProducers();
        if (log.Producers.TakeForgotten() is > 0 and var forgotten)
            log.Directory.ProducersForgotten(log.Partition, forgotten);
    }
}

/// <summary>Describes appended batches.</summary>
internal readonly record struct AppendShape(long FirstOffset, long LastOffset, long MaxTimestampMs);
