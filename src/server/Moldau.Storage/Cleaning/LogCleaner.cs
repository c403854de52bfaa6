using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Runs <c>log.cleaner.threads</c> loops. Each cleans the next due log (<see cref="DirtyLogs"/>), and pauses for
/// <c>log.cleaner.backoff.ms</c> when none is due. A damaged log is excluded, and a disk failure takes its directory offline; the loops
/// continue.
/// </summary>
internal sealed class LogCleaner(LogStore store)
{
    // A log for which the heap is too small must not keep the cleaner from the others.
    private const int OutOfMemoryAttempts = 3;

    private readonly Lock gate = new();
    private readonly MemoryBudget memory = store.Options.Memory;
    private readonly DirtyLogs dirty = new(store);
    private readonly List<Loop> workers = [];
    private CleanerOptions options = store.Options.Cleaner;
    private (PartitionLog? Log, int Times) outOfMemory;
    private bool running;

    /// <summary>Gets the current options.</summary>
    public CleanerOptions Options => options;

    /// <summary>Gets the logs that are being cleaned. A repair takes its log from there, since it uses the same file names.</summary>
    public DirtyLogs Logs => dirty;

    public void Start()
    {
        lock (gate)
        {
            running = true;
            memory.Cleaner.Measure = MapBytes;
            StartWorkers();
        }
    }

    /// <summary>Changes the options. Cleanings in progress are abandoned and start again.</summary>
    public void Configure(CleanerOptions next)
    {
        lock (gate)
        {
            if (options == next)
                return;
            options = next;
            StopWorkers();
            workers.RemoveAll(static worker => worker.Idle.IsCompleted);
            if (running)
                StartWorkers();
        }
    }

    /// <summary>Stops all loops after their current step.</summary>
    public Task StopAsync()
    {
        lock (gate)
        {
            running = false;
            StopWorkers();
            return Task.WhenAll(workers.Select(static worker => worker.Idle));
        }
    }

    /// <summary>Cleans the next due log. Returns false if none is due or the cleaning was abandoned.</summary>
    internal async Task<bool> CleanOneAsync(CleanerWorker worker)
    {
        if (store.AnyLog(CompactionDeadline.MayRoll))
            await worker.RunBlocking(RollOverdue);
        if (!dirty.MayHaveWork() || await worker.Compute(() => dirty.Take(store.NowMs)) is not { } work)
            return false;
        return await CleanAsync(work.Log, work.State, work.Section, worker);
    }

    /// <summary>Returns whether a failure concerns only the files of one log.</summary>
    internal static bool IsDamage(IOException failure) => failure is DamagedRangeException || SegmentRead.IsMisfit(failure);

    private void StartWorkers()
    {
        if (!options.Enabled)
            return;
        var budget = new IoBudget(options.IoBytesPerSecondMax);
        for (int i = 0; i < options.Threads; i++)
        {
            CleanerWorker worker = CleanerWorker.Of(store.Scheduler, options, budget, memory.Cleaner.Limit);
            workers.Add(new Loop(this, worker, $"log-cleaner-{i}"));
            workers[^1].Wake();
        }
    }

    private long MapBytes()
    {
        lock (gate)
            return workers.Sum(static each => each.Worker.Keys.Bytes);
    }

    private void StopWorkers() => workers.ForEach(static worker => worker.StopAsync());

    private async Task<NextTurn> TurnAsync(CleanerWorker worker)
    {
        bool cleaned = await CleanOneAsync(worker);
        if (store.AnyLog(MayRetain))
            await worker.RunBlocking(Retain);
        return cleaned ? NextTurn.Now : NextTurn.WithinMs(Math.Clamp(options.BackoffMs, 1, Limits.HousekeepingSleepMs));
    }

    // The only place that handles a failure of cleaning.
    private async Task<bool> CleanAsync(PartitionLog log, LogState state, DirtySection section, CleanerWorker worker)
    {
        try
        {
            var pass = new CleaningPass(state, section, worker, store.NowMs, () => log.HasReplicaOutOfSync);
            long end = await pass.RunAsync();
            await worker.RunBlocking(() => SaveProgress(state, end, section.Truncations));
            log.KeptForReplicas = pass.Report(end);
            if (worker.HasLessMemory && end < section.FirstUncleanable)
                memory.Cleaner.ReportShortage();
        }
        catch (CleaningAbandonedException)
        {
            LogMessages.CleaningAbandoned(store.Logger, log.Partition);
            return false;
        }
        catch (OutOfMemoryException)
        {
            worker.Keys.Clear();
            RanOutOfMemory(log);
            return false;
        }
        catch (IOException damage) when (IsDamage(damage))
        {
            // A corrupt log is cleaned again once it is repaired.
            if (damage is not DamagedRangeException)
                dirty.Exclude(log, damage);
        }
        catch (IOException broken)
        {
            state.Directory.Fail(broken);
        }
        finally
        {
            dirty.Return(log);
            worker.Keys.Clear();
        }

        return true;
    }

    private void RanOutOfMemory(PartitionLog log)
    {
        memory.ReportOutOfMemory($"the compaction of {log.Partition}");
        lock (gate)
        {
            outOfMemory = (log, outOfMemory.Log == log ? outOfMemory.Times + 1 : 1);
            if (outOfMemory.Times < OutOfMemoryAttempts)
                return;
            outOfMemory = default;
        }

        LogMessages.CompactionPostponed(store.Logger, log.Partition, OutOfMemoryAttempts);
        dirty.Postpone(log);
    }

    // After a truncation the offset would cover records that have not been cleaned.
    private static void SaveProgress(LogState log, long cleanedTo, int truncations)
    {
        lock (log.SwapGate)
        {
            if (log.Closed || log.Truncations != truncations)
                return;
            (log.CleanedTo, log.IsWhollyDirty) = (cleanedTo, false);
            try
            {
                log.Manifest.SaveOrClear();
                log.Directory.Checkpoints.WriteCleaned();
            }
            catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
            {
                // The next cleaning writes it. A restart before that cleans this part again.
            }
        }
    }

    private void RollOverdue()
    {
        foreach (PartitionLog log in store.LogsWhere(CompactionDeadline.MayRoll))
            CompactionDeadline.RollIfDue(log, store.NowMs);
    }

    // Applies retention to compacted logs: segments below the log start and, with `compact,delete`, old segments.
    private void Retain()
    {
        foreach (PartitionLog log in store.LogsWhere(MayRetain))
        {
            if (!log.Directory.IsOffline)
                log.Directory.Attempt(() => Directories.Housekeeping.Retain(log, store.Logger, store.NowMs));
        }
    }

    // Without the delete policy only segments below the log start are removed.
    private static bool MayRetain(PartitionLog log) =>
        log.Config.Compact && (log.Config.Delete || (log.SegmentCount > 1 && log.State.Segments[1].BaseOffset <= log.LogStartOffset));

    private sealed class Loop(LogCleaner cleaner, CleanerWorker worker, string name)
        : BackgroundLoop(worker.Scheduler, name, cleaner.memory)
    {
        public CleanerWorker Worker => worker;

        protected override Task<NextTurn> TurnAsync(CancellationToken stopped) => cleaner.TurnAsync(worker with { Stopping = stopped });
    }
}
