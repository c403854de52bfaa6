using System.Collections.Concurrent;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Selects the log to clean next: among those that are due, by <see cref="DirtySection.Precedes"/>. A log is cleaned by one worker at a time,
/// and after it was found damaged not again until the scrubber has checked it. Thread-safe.
/// </summary>
internal sealed class DirtyLogs(LogStore store)
{
    private readonly Lock gate = new();
    private readonly HashSet<PartitionLog> taken = [];

    // With the time of their exclusion.
    private readonly ConcurrentDictionary<PartitionLog, DateTimeOffset> uncleanable = [];

    /// <summary>
    /// Gets the logs that were found damaged. Takes no lock: metrics read it, and <see cref="Take"/> may wait for a disk.
    /// </summary>
    public IEnumerable<PartitionLog> Uncleanable =>
        uncleanable
            .Keys.Where(static log => !log.State.Closed)
            .Union(store.LogsWhere(static log => log.Config.Compact && log.State.Damage.Exists));

    /// <summary>Returns whether a log waits for the scrubber. Takes no lock.</summary>
    public bool IsExcluded(PartitionLog log) => uncleanable.ContainsKey(log);

    /// <summary>Returns whether any log may have to be cleaned. Reads two fields of each log and no file.</summary>
    public bool MayHaveWork() => store.AnyLog(static log => DirtySection.MayExist(log.State));

    /// <summary>
    /// Takes the next due log until <see cref="Return"/>, or returns null. May read batch headers.
    /// </summary>
    public (PartitionLog Log, LogState State, DirtySection Section)? Take(long nowMs)
    {
        ReadmitScrubbed();
        lock (gate)
        {
            (PartitionLog Log, LogState State, DirtySection Section)? best = null;
            foreach (PartitionLog log in store.LogsWhere(static log => DirtySection.MayExist(log.State)))
            {
                if (log.Directory.IsOffline || taken.Contains(log) || uncleanable.ContainsKey(log) || log.State.Damage.StopsCleaning)
                    continue;
                // A log that is moved gets another state. This one is used throughout.
                LogState state = log.State;
                if (Look(log, state, nowMs) is not { } section || !section.IsDue(state.Config))
                    continue;
                if (best is null || section.Precedes(best.Value.Section))
                    best = (log, state, section);
            }

            if (best is { } found)
                taken.Add(found.Log);
            return best;
        }
    }

    /// <summary>Takes a log until <see cref="Return"/>, so that it is not cleaned. Returns false if it is taken.</summary>
    public bool TryTake(PartitionLog log)
    {
        lock (gate)
            return taken.Add(log);
    }

    /// <summary>Returns a log that was taken.</summary>
    public void Return(PartitionLog log)
    {
        lock (gate)
            taken.Remove(log);

        foreach (PartitionLog gone in uncleanable.Keys.Where(static log => log.State.Closed))
            uncleanable.TryRemove(gone, out _);
    }

    /// <summary>Excludes a damaged log until the next pass of the scrubber has ended.</summary>
    public void Exclude(PartitionLog log, IOException cause)
    {
        LogMessages.Uncleanable(store.Logger, cause, log.Partition);
        Postpone(log);
    }

    /// <summary>Excludes a log until the next pass of the scrubber has ended.</summary>
    public void Postpone(PartitionLog log) => uncleanable[log] = store.Scheduler.Time.GetUtcNow();

    // The scrubber rebuilds indexes, and turns damage in segments into ranges, which stop the cleaner until they are repaired.
    private void ReadmitScrubbed()
    {
        foreach ((PartitionLog log, DateTimeOffset excluded) in uncleanable)
        {
            if (
                store.Scrubber.Progress.Any(pass =>
                    pass.Directory == log.Directory.Path && pass.Started > excluded && pass.Ended >= pass.Started
                )
            )
                uncleanable.TryRemove(log, out _);
        }
    }

    private DirtySection? Look(PartitionLog log, LogState state, long nowMs)
    {
        int truncations = state.Truncations;
        try
        {
            return DirtySection.Of(state, nowMs);
        }
        catch (FileNotFoundException)
        {
            // Retention removed a segment. The next call sees the new list.
            return null;
        }
        catch (IOException broken)
        {
            // The log was deleted, moved or truncated while it was read.
            bool isOutdated;
            lock (state.Gate)
                isOutdated = state.Closed || state.Truncations != truncations;
            if (isOutdated)
                return null;
            if (LogCleaner.IsDamage(broken))
                Exclude(log, broken);
            else
                state.Directory.FailUnlessShortage(broken);
            return null;
        }
    }
}
