using Microsoft.Extensions.Logging;
using Moldau.Protocol.Compression;
using Moldau.Runtime;
using Moldau.Storage.Directories;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Cleans one log: collects the keys of its dirty part, then rewrites the segments up to there, a group at a time, without overridden
/// records. It works in steps whose size the I/O scheduler sets, so that flushes can run in between, and pauses between them as
/// the I/O budget requires. The log is locked only while segments are swapped.
/// </summary>
internal sealed class CleaningPass(LogState log, DirtySection section, CleanerWorker worker, long nowMs, Func<bool> hasReplicaOutOfSync)
{
    private readonly LogSegment[] segments = log.Segments;
    private readonly BatchFilter filter = new(log, worker.Keys, section.FirstUncleanable, nowMs);
    private long bytesRead,
        bytesWritten,
        legacyHorizonMs;
    private LogSegment[] withAborts = [];
    private SegmentSwap? swap;
    private bool fitsWhole = true;

    /// <summary>Cleans the log. Returns the next dirty offset.</summary>
    /// <exception cref="CleaningAbandonedException">The log changed or is no longer compacted, a resource is missing, or the cleaner
    /// stops.</exception>
    /// <exception cref="IOException">The disk failed, or the log is damaged.</exception>
    public async Task<long> RunAsync()
    {
        try
        {
            await CollectKeysAsync();
            long end = worker.Keys.LatestOffset + 1;
            LogSegment[] covered = [.. segments[..^1].Where(segment => segment.BaseOffset < end)];
            await worker.RunBlocking(() =>
            {
                SegmentSwap.RaiseRecoveryPoint(log, section.FirstUncleanable);
                legacyHorizonMs = LegacyHorizonMs();
            });
            foreach (LogSegment[] group in SegmentGroups.Of(covered, log.Config, section.FirstUncleanable))
                await CleanGroupAsync(group);
            return end;
        }
        catch (IOException failure) when (IsOutdated(failure) || IsShortage(failure))
        {
            // The log was deleted or moved, or retention or a truncation removed what was to be read. After a shortage the log stays
            // unchanged until space or descriptors are available.
            throw new CleaningAbandonedException(log.Partition);
        }
        finally
        {
            filter.Dispose();
        }
    }

    /// <summary>Logs a cleaning that has ended at an offset. Returns the number of tombstones and markers kept for replicas.</summary>
    public long Report(long end)
    {
        ILogger logger = log.Directory.Logger;
        LogMessages.Cleaned(
            logger,
            log.Partition,
            section.FirstDirty,
            end,
            bytesRead,
            bytesWritten,
            filter.RecordsRead,
            filter.RecordsKept
        );
        if (filter.RecordsWithoutKey > 0)
            LogMessages.RecordsWithoutKey(logger, log.Partition, filter.RecordsWithoutKey);
        if (filter.KeptForReplicas > 0)
            LogMessages.KeptForReplicas(logger, log.Partition, filter.KeptForReplicas);
        return filter.KeptForReplicas;
    }

    // As in Kafka, also if compaction is turned off: the topic keeps the history that is left.
    private bool IsOver =>
        worker.Stopping.IsCancellationRequested
        || log.Closed
        || !log.Config.Compact
        || log.Directory.IsMoving(log.Partition)
        || log.Truncations != section.Truncations
        || log.Damage.StopsCleaning;

    private VolumeSpace Space => log.Directory.Space;

    // What is written replaces the old segments only later. The reserve may be used for a group that fits into it in any case: a full
    // volume may have nothing else that can be made smaller. Otherwise as much space as the reserve is left for records.
    private void CheckSpace(int bytes)
    {
        if (!fitsWhole && !Space.HasAmpleRoomFor(bytes))
            throw new CleaningAbandonedException(log.Partition);
    }

    // Waits for the change that caused the failure: retention removes the files before it changes the list, and a move renames the folder
    // before the log is closed there.
    private bool IsOutdated(IOException failure)
    {
        lock (log.Gate)
        {
            return log.Closed
                || (
                    LogCleaner.IsDamage(failure)
                    && (
                        log.Truncations != section.Truncations
                        || log.Segments[0].BaseOffset > segments[0].BaseOffset
                        || log.Directory.IsMoving(log.Partition)
                    )
                );
        }
    }

    private async Task CollectKeysAsync()
    {
        await worker.RunBlocking(() =>
        {
            worker.Keys.Clear();
            withAborts = Array.FindAll(segments, static segment => segment.Transactions.Entries.Count > 0);
        });
        using var scan = new KeyScan(log, segments, withAborts, section, worker.Keys, worker.BufferBytes);
        await StepsAsync(scan.Step);
    }

    private async Task CleanGroupAsync(LogSegment[] group)
    {
        CleanedGroup? target = null;
        bool swapped = false;
        try
        {
            await worker.RunBlocking(() =>
            {
                fitsWhole = Space.HasRoomFor(group.Sum(static segment => (long)segment.Size), SpaceUse.OwnTopics);
                target = new CleanedGroup(log, group[0].BaseOffset, worker.Room, nowMs);
            });
            filter.Transactions.Kept = target!.Keep;
            filter.Producers = LastBatches.Of(log);
            filter.HasReplicaOutOfSync = hasReplicaOutOfSync();
            foreach (LogSegment segment in group)
                await CleanInto(target, segment);
            await worker.RunBlocking(() =>
            {
                target.Finish(group[^1]);
                // A new replica may have copied a value that is removed here together with its tombstone.
                if (!log.Config.Compact || log.Damage.StopsCleaning || (!filter.HasReplicaOutOfSync && hasReplicaOutOfSync()))
                    throw new CleaningAbandonedException(log.Partition);
                swap = new SegmentSwap(log, group, target.Segments, section.Truncations);
                swap.Run();
            });
            swap = null;
            swapped = true;
        }
        // An interrupted swap has taken the directory offline. Only a start can tell which of the files count.
        catch (Exception failure) when ((EndsBeforeSwap(failure) && !log.Closed && !log.Directory.IsOffline) || IsShortage(failure))
        {
            // With these files left, the next start would take the completed swap of a later cleaning for an unfinished one.
            if (target is not null)
                await worker.RunBlocking(target.Discard);
            throw;
        }
        finally
        {
            if (!swapped)
                target?.Retire();
            target?.Dispose();
        }
    }

    private static bool EndsBeforeSwap(Exception failure) =>
        failure is CleaningAbandonedException or OutOfMemoryException || (failure is IOException broken && LogCleaner.IsDamage(broken));

    private bool IsShortage(Exception failure) => swap is not { IsCommitted: true } && log.Directory.StaysOnlineAfter(failure);

    private async Task CleanInto(CleanedGroup target, LogSegment segment)
    {
        using SegmentBatches batches = await worker.Compute(() =>
        {
            filter.Transactions.AddAborted(LogReader.AbortedIn(segments, LogState.Floor(segments, segment.BaseOffset), withAborts));
            filter.KeepsLegacyTombstones = SegmentAge.WrittenMs(log, segment) > legacyHorizonMs;
            return new SegmentBatches(log, segment, worker.BufferBytes);
        });
        await StepsAsync((int bytesMax, ref long bytes) => Copy(batches, target, bytesMax, ref bytes));
    }

    private bool Copy(SegmentBatches batches, CleanedGroup target, int bytesMax, ref long bytes)
    {
        bool more = true;
        try
        {
            // A step ends after a large batch, so that others get their turn at the memory for decompression.
            while (bytes < bytesMax && !filter.HoldsLargeBatch && (more = batches.MoveNext()))
            {
                filter.Filter(batches.Current, target.Output);
                bytes += batches.Current.Length;
                CheckSpace(target.Output.Length);
                Written(target.Place(), ref bytes);
                if (target.Output.Length >= worker.BufferBytes)
                    Written(target.Write(), ref bytes);
            }
        }
        catch (DecompressionLimitException)
        {
            batches.Repeat();
            throw;
        }
        finally
        {
            filter.Dispose();
        }

        Written(target.Write(), ref bytes);
        target.WriteBack();
        return more;
    }

    private void Written(int count, ref long bytes)
    {
        bytesWritten += count;
        bytes += count;
        log.Directory.Written(count);
    }

    private delegate bool StepOf(int bytesMax, ref long bytes);

    private async Task StepsAsync(StepOf step)
    {
        bool more = true;
        while (more)
        {
            if (IsOver)
                throw new CleaningAbandonedException(log.Partition);
            long bytes = 0;
            int bytesMax = Math.Min(worker.Budget.StepBytes, log.Directory.Io.ShareOf(IoClass.Compaction).Bytes);
            await log.Directory.Memory.DecompressAsync(worker.RunBlocking, () => more = step(bytesMax, ref bytes));
            bytesRead += bytes;
            long wait = worker.Budget.Spend(bytes, log.Directory.UptimeMs);
            if (wait > 0)
                await worker.Scheduler.PauseAsync(TimeSpan.FromMilliseconds(wait), worker.Stopping);
        }
    }

    // Message formats 0 and 1 have no delete horizon: the age of the file tells when their records were cleaned first.
    private long LegacyHorizonMs()
    {
        LogSegment? lastClean = Array.FindLast(segments, segment => segment.BaseOffset < section.FirstDirty);
        return lastClean is null ? 0 : SegmentAge.WrittenMs(log, lastClean) - log.Config.DeleteRetentionMs;
    }
}
