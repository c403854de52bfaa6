using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Writes the offset checkpoints of a directory. The logs in it are determined with <see cref="LogDirectory.CheckpointGate"/> held: a log
/// that was deleted meanwhile may have been created again, and must not get the offsets of the old one. Blocking.
/// </summary>
internal sealed class OffsetCheckpoints(LogStore store, LogDirectory directory)
{
    private TimeSpan savedAt;

    /// <summary>Writes all checkpoints when the directory is closed.</summary>
    public void WriteAll()
    {
        WriteRecoveryPointFile();
        WriteLogStarts();
        WriteHighWatermarks();
        // A start may have taken an offset from a manifest.
        lock (directory.CheckpointGate)
        {
            if (LogsIn(null).Exists(static log => log.CleanedTo >= 0))
                WriteCleaned();
        }
    }

    /// <summary>
    /// Writes the recovery points. First it saves producer snapshots and indexes of the logs with the most bytes since their last snapshot,
    /// until a restart would read less than the limit, or they have had their share of the time.
    /// </summary>
    public void WriteRecoveryPoints()
    {
        directory.ResetBytesSinceCheckpoint();
        PartitionLog[] own = [.. store.Logs.Where(log => log.Directory == directory)];
        if (directory.FlushPolicy == FlushPolicy.Fsync)
            Save(own);
        WriteGuardedRecoveryPoints();
        foreach (PartitionLog log in own)
        {
            LogState state = log.State;
            lock (state.Gate)
            {
                if (!state.Closed)
                    StraySnapshots.Clear(state, state.Recovery.ConfirmedPoint);
            }
        }

        // A recovery point covers only what is flushed in place. The next checkpoint then has what is in the journal now.
        directory.Journal.ReleaseForCheckpoint();
    }

    /// <summary>Writes the recovery points, after the checksums that let them pass aborted transactions. No lock of a log is held.</summary>
    public void WriteGuardedRecoveryPoints()
    {
        foreach (PartitionLog log in store.Logs.Where(log => log.Directory == directory))
            log.State.TransactionChecksums.Save();
        WriteRecoveryPointFile();
    }

    /// <summary>Writes the start offsets of tiered logs, and of those that have been trimmed.</summary>
    public void WriteLogStarts() => Write(OffsetCheckpointFile.LogStart);

    public void WriteHighWatermarks() => Write(OffsetCheckpointFile.HighWatermark);

    /// <summary>Writes the current recovery points without saving anything else first.</summary>
    public void WriteRecoveryPointFile()
    {
        lock (directory.CheckpointGate)
        {
            foreach (LogState log in Write(OffsetCheckpointFile.RecoveryPoint))
                log.Recovery.ConfirmedPoint = log.Recovery.CheckpointedPoint;
        }
    }

    /// <summary>
    /// Lowers the recovery point of a log to its flushed offset, unless that is done. Concurrent truncations wait for the first one, whose
    /// file covers them.
    /// </summary>
    public void LowerRecoveryPoint(LogState log)
    {
        lock (directory.CheckpointGate)
        {
            if (log.Recovery.HighestPoint > log.Flush.InPlace.Offset)
                WriteRecoveryPointFile();
        }
    }

    /// <summary>Writes the cleaned offsets of logs that have been cleaned.</summary>
    public void WriteCleaned() => Write(OffsetCheckpointFile.Cleaner);

    /// <summary>
    /// Writes the checkpoints for the copy of a log that is about to be moved here, so that a restart finds its start and its recovery
    /// point. The log is still served from its old directory, so the copy is listed for those who write the files next.
    /// </summary>
    public void WriteIncoming(LogCopy copy)
    {
        lock (directory.CheckpointGate)
        {
            if (!directory.CompletedCopies.Contains(copy))
                directory.CompletedCopies.Add(copy);
        }

        WriteAll();
    }

    /// <summary>Makes the start offsets durable, unless they are. Concurrent callers wait for the first one, whose file covers them.</summary>
    public void SaveLogStarts()
    {
        lock (directory.CheckpointGate)
        {
            if (directory.LogStartsChanged)
                WriteLogStarts();
        }

        directory.ThrowIfFailed();
    }

    /// <summary>Makes the high watermarks durable, unless they are. Concurrent callers wait as in <see cref="SaveLogStarts"/>.</summary>
    public void SaveHighWatermarks()
    {
        lock (directory.CheckpointGate)
        {
            if (!directory.HighWatermarksChanged)
                return;
            directory.HighWatermarksChanged = false;
            try
            {
                WriteHighWatermarks();
            }
            catch
            {
                directory.HighWatermarksChanged = true;
                throw;
            }
        }
    }

    /// <summary>
    /// Removes a partition from the files, where a deleted log of the same name may have left it: a new log must not take over its start,
    /// nor its recovery point.
    /// </summary>
    public void Forget(TopicPartition partition)
    {
        lock (directory.CheckpointGate)
        {
            foreach (string name in directory.Checkpointed.Keys.Where(name => directory.Checkpointed[name].Contains(partition)).ToArray())
                Write(name, without: partition);
        }
    }

    private void Save(PartitionLog[] logs)
    {
        long writtenMs = directory.UptimeMs;
        TimeSpan until = directory.Io.Now + (directory.Io.Now - savedAt) / Limits.SnapshotTimeShare;
        foreach (LogState[] group in Unsaved(logs).Chunk(Limits.SnapshotGroupLogs))
        {
            long smallest = group[^1].Recovery.BytesSinceSnapshot;
            RecoveryAdvance.Run(directory, group);
            directory.Journal.Check();
            // A snapshot takes some eight operations, which are needed elsewhere unless it spares a recovery many bytes.
            if (directory.Journal.Release.IsBehind || (directory.Io.Now > until && smallest < Limits.SnapshotBytes))
                break;
            // On a busy disk a thousand logs take many seconds, and a start would write again all that has arrived meanwhile.
            if (directory.UptimeMs - writtenMs < Limits.SlowJobPauseMs)
                continue;
            WriteGuardedRecoveryPoints();
            WriteHighWatermarks();
            writtenMs = directory.UptimeMs;
        }

        savedAt = directory.Io.Now;
    }

    private static IEnumerable<LogState> Unsaved(PartitionLog[] logs)
    {
        long unsaved = logs.Sum(static log => log.State.Recovery.BytesSinceSnapshot);
        foreach (LogState log in logs.Select(static log => log.State).OrderByDescending(static log => log.Recovery.BytesSinceSnapshot))
        {
            if (unsaved <= Limits.RecoveryScanBytesKept)
                break;
            unsaved -= log.Recovery.BytesSinceSnapshot;
            yield return log;
        }
    }

    /// <summary>Writes one of the files, perhaps without one of the partitions. Returns the logs in the directory.</summary>
    public List<LogState> Write(string name, TopicPartition? without = null)
    {
        // Concurrent writers would use the same temporary file, and an older offset must not replace a newer one.
        lock (directory.CheckpointGate)
        {
            // Later changes belong to the next checkpoint.
            if (name == OffsetCheckpointFile.LogStart)
                directory.LogStartsChanged = false;
            List<LogState> logs = LogsIn(without);
            List<CheckpointEntry> entries = new(logs.Count);
            foreach (LogState log in logs)
            {
                if (OffsetFor(name, log) is { } offset)
                    entries.Add(new(log.Partition, offset, log.TopicId));
            }

            IEnumerable<FoundLog> vanished = store.Vanished.Logs.Where(lost => !logs.Exists(log => log.Partition == lost.Partition));
            // The entries of logs that are not open stay. That of a vanished one is the only trace of it.
            foreach (FoundLog log in store.Untouched.Values.Concat(vanished).Where(IsNamed))
            foreach (long offset in OffsetsFor(name, log.Checkpoints))
                entries.Add(new(log.Partition, offset, log.Checkpoints.TopicId));
            entries.RemoveAll(entry => entry.Partition == without);
            if (name != OffsetCheckpointFile.HighWatermark)
                entries = entries.ConvertAll(static entry => entry with { TopicId = Uuid.Zero });
            try
            {
                OffsetCheckpointFile.Write(directory.Files, directory.Path, name, entries);
            }
            catch (IOException)
            {
                if (name == OffsetCheckpointFile.LogStart)
                    directory.LogStartsChanged = true;
                throw;
            }

            directory.Checkpointed[name] = [.. entries.Select(static entry => entry.Partition)];
            return logs;
        }

        bool IsNamed(FoundLog log) =>
            log.Directory == directory && directory.Checkpointed.GetValueOrDefault(name)?.Contains(log.Partition) == true;
    }

    private List<LogState> LogsIn(TopicPartition? without)
    {
        List<LogState> logs =
        [
            .. store
                .Logs.Select(static log => log.State)
                .Where(log => log.Directory == directory && log.Partition != WellKnown.ClusterMetadata && log.Partition != without)
                .Where(log => !store.Vanished.IsDisplacedBy(log)),
        ];
        // The newest first: an older one of the same log may be waiting for its removal.
        foreach (LogState copy in directory.CompletedCopies.AsEnumerable().Reverse().Select(static copy => copy.State))
        {
            if (copy.Partition != without && !logs.Exists(log => log.Partition == copy.Partition))
                logs.Add(copy);
        }

        return logs;
    }

    // A truncation may lower the flushed offset at the same time: either it finds the point that is stored here, and has it written again,
    // or its offset is found here.
    private static long RecoveryPoint(LogState log)
    {
        long point;
        do
        {
            long flushed = log.Flush.InPlace.Offset;
            point = Math.Clamp(log.Recovery.ConfirmedPoint, log.TransactionChecksums.Limit(flushed), flushed);
            log.Recovery.CheckpointedPoint = point;
            Interlocked.MemoryBarrier();
        } while (log.Flush.InPlace.Offset < point);
        return point;
    }

    // A follower may fetch ahead of its flushes. After a power cut, the records would be missed: see LastRun.
    private static long HighWatermark(LogState log)
    {
        (long committed, long durable) = (log.HighWatermark, log.Flush.Durable.Offset);
        if (!log.Flush.IsOnAppend || committed <= durable)
            return committed;
        log.Directory.HighWatermarksChanged = true;
        return durable;
    }

    private static long[] OffsetsFor(string name, in LogCheckpoints stored) =>
        name switch
        {
            OffsetCheckpointFile.RecoveryPoint => [stored.RecoveryPoint],
            OffsetCheckpointFile.HighWatermark when stored.Committed is { } at && at < stored.HighWatermark => [stored.HighWatermark, at],
            OffsetCheckpointFile.HighWatermark => [stored.HighWatermark],
            OffsetCheckpointFile.Cleaner => [stored.CleanedTo],
            _ => [stored.LogStartOffset],
        };

    private static long? OffsetFor(string name, LogState log) =>
        name switch
        {
            OffsetCheckpointFile.RecoveryPoint => RecoveryPoint(log),
            OffsetCheckpointFile.HighWatermark => HighWatermark(log),
            OffsetCheckpointFile.Cleaner => log.FirstDirty >= 0 ? log.FirstDirty : null,
            _ when log.Config.IsTiered => log.LogStartOffset,
            // While a power cut can still bring back removed segments, the start offset is needed to keep their records deleted.
            _ when log.LogStartOffset > log.Segments[0].BaseOffset || log.Flush.HasNewRemovals => log.LogStartOffset,
            // So it is if the folder is put back from before a trim.
            _ => log.LogStartOffset > 0 && log.Directory.Checkpointed[name].Contains(log.Partition) ? log.LogStartOffset : null,
        };
}
