using Microsoft.Extensions.Logging;
using Moldau.Runtime;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Directories;

/// <summary>
/// Runs the background work of a directory in one loop: checkpoints of recovery points, log starts and high watermarks, retention,
/// <c>flush.ms</c>, expiry of producers, delayed deletions, and reclaiming space. The loop sleeps until the next job is due. There are no
/// timers per partition.
/// </summary>
internal sealed class Housekeeping : BackgroundLoop
{
    private readonly LogStore store;
    private readonly LogDirectory directory;
    private readonly Job[] jobs;
    private long fullUntilMs;
    private volatile bool isStarted,
        isExpiryDue,
        isFull;

    public Housekeeping(LogStore store, LogDirectory directory)
        : base(store.Scheduler, "log-housekeeping", store.Options.Memory)
    {
        this.store = store;
        this.directory = directory;
        LogStoreOptions options = store.Options;
        OffsetCheckpoints files = directory.Checkpoints;
        long first = options.InitialTaskDelayMs;
        bool IsRecoveryLong() => directory.BytesSinceCheckpoint >= Limits.RecoveryScanBytesMax;
        jobs =
        [
            new(options.RecoveryCheckpointIntervalMs, files.WriteRecoveryPoints, IsRecoveryLong) { FirstMs = first },
            new(options.LogStartCheckpointIntervalMs, files.WriteLogStarts, () => directory.LogStartsChanged) { FirstMs = first },
            new(options.HighWatermarkCheckpointIntervalMs, files.SaveHighWatermarks),
            new(options.RetentionCheckIntervalMs, Retain) { FirstMs = first },
            new(options.ProducerExpirationCheckIntervalMs, ExpireProducers, () => isExpiryDue),
            new(options.FlushCheckIntervalMs, FlushOverdue) { OnlyWhen = AnyFlushMs },
            new(Limits.JournalCheckMs, directory.Journal.Check) { OnlyWhen = () => directory.Journal.HasRecords },
        ];
    }

    /// <summary>Gets whether the volume counts as full since a write or the records of a client were refused.</summary>
    public bool IsFull => isFull;

    /// <summary>Starts the loop. Until then, waking it does nothing.</summary>
    public void Start()
    {
        long now = directory.UptimeMs;
        foreach (Job job in jobs)
            job.DueMs = AddDelay(now, job.FirstMs ?? job.IntervalMs);
        isStarted = true;
        Wake();
    }

    /// <summary>Expires producers without waiting for the next check.</summary>
    public void RequestExpiry()
    {
        isExpiryDue = true;
        Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (!isStarted)
            return NextTurn.WhenWoken;
        long checkedMs = await WorkAsync();
        long now = directory.UptimeMs;
        foreach (Job job in jobs)
        {
            // As in Kafka, a job without an interval runs once.
            if (job.DueMs <= checkedMs)
                job.DueMs = job.IntervalMs <= 0 ? long.MaxValue : AddDelay(now, job.IntervalMs);
        }

        return NextTurn.WithinMs(SleepMs(now));
    }

    // Returns the time up to which due jobs have had their turn. One that becomes due during a long job runs in the next turn.
    private async Task<long> WorkAsync()
    {
        if (!directory.IsOffline)
            await directory.RunBlocking(() => Guarded(MakeRoom));
        if (!directory.IsOffline && directory.CompletedCopies.Count > 0)
            await directory.RunBlocking(() => Guarded(() => OutdatedCopies.Discard(store, directory)));
        long now = directory.UptimeMs;
        if (directory.Deletions.NextDueMs <= now)
            await directory.RunBlocking(() => directory.Deletions.Run(now));
        foreach (Job job in jobs)
        {
            if (directory.IsOffline || IsStopped)
                break;
            bool due = job.DueMs <= now && (job.OnlyWhen is null || job.OnlyWhen());
            if (!due && job.AlsoWhen?.Invoke() != true)
                continue;
            await directory.RunBlocking(() => Guarded(job.Work));
        }

        return now;
    }

    // The only place that handles a failure of background work: the directory goes offline, unless the work can be done later.
    // The loop runs again after a second. Waking it here would repeat the failing work without a pause.
    private void Guarded(Action work) => directory.Attempt(work, wakesHousekeeping: false);

    // While space is low, removed files are deleted and retention is applied without delay.
    private void MakeRoom()
    {
        VolumeSpace space = directory.Space;
        bool wasRefused = space.WasRefused,
            isReclaimed = false;
        space.Measure();
        if (space.IsLow || wasRefused)
        {
            isReclaimed = directory.ReclaimSpace();
            Retain();
            isReclaimed |= directory.ReclaimSpace();
            space.Measure();
        }

        ReportFullness(!space.HasRoomFor(1) || (wasRefused && !isReclaimed));
    }

    // Reports each change once. A quota refuses writes although the volume has free space, so the volume counts as full until no write has
    // failed for some time.
    private void ReportFullness(bool isFullNow)
    {
        VolumeSpace space = directory.Space;
        bool wasFull = isFull;
        if (isFullNow)
        {
            isFull = true;
            fullUntilMs = space.HasAmpleRoom ? directory.UptimeMs + Limits.QuotaQuietMs : 0;
        }
        else if (isFull && space.HasAmpleRoom && directory.UptimeMs >= fullUntilMs)
        {
            isFull = false;
        }

        if (isFull == wasFull)
            return;
        if (isFull)
            LogMessages.VolumeFull(store.Logger, directory.Path, space.FreeBytes);
        else
            LogMessages.VolumeHasRoom(store.Logger, directory.Path, space.FreeBytes);
        directory.Listener.RoomChanged(directory);
    }

    private long SleepMs(long now)
    {
        long next = AddDelay(
            now,
            (directory.Space.IsLow || directory.Space.WasRefused || isFull) && !directory.IsOffline
                ? Limits.LowVolumeCheckMs
                : Limits.HousekeepingSleepMs
        );
        foreach (Job job in jobs)
        {
            if (job.OnlyWhen is null || job.OnlyWhen())
                next = Math.Min(next, job.DueMs);
        }

        next = Math.Min(next, directory.Deletions.NextDueMs);
        return Math.Max(1, next - now);
    }

    private void Retain()
    {
        long pausedMs = directory.UptimeMs;
        foreach (PartitionLog log in LogsHere().TakeWhile(_ => !directory.IsOffline && !IsStopped))
        {
            // Separate failure handling for each log: one that lacks space for a new segment must not keep the others from freeing some.
            Guarded(() => Retain(log, store.Logger, directory.NowMs));
            // Each log that loses a segment takes two flushes, and the urgent jobs do not wait for thousands of them.
            if (directory.UptimeMs - pausedMs < Limits.SlowJobPauseMs || directory.IsOffline)
                continue;
            Guarded(directory.Checkpoints.SaveHighWatermarks);
            Guarded(directory.Journal.Check);
            directory.Deletions.Run(directory.Space.IsLow ? long.MaxValue : directory.UptimeMs);
            pausedMs = directory.UptimeMs;
        }
    }

    /// <summary>Applies retention to a log. Blocks while the cleaner swaps segments of the log.</summary>
    public static void Retain(PartitionLog log, ILogger logger, long nowMs)
    {
        int removed;
        using (HeldLog held = log.HoldSegments())
        {
            LogState state = held.State;
            LogRetention.KnownDue? due = state.Closed ? null : state.Retention.Prepare(nowMs);
            lock (state.Gate)
                removed = state.Closed ? 0 : state.Retention.Expire(nowMs, log.IsFollower, due);
            state.Retention.Remove(removed);
        }

        if (removed > 0)
            LogMessages.Retained(logger, log.Partition, removed);
    }

    /// <summary>Removes idle producers from the logs of the directory.</summary>
    public void ExpireProducers()
    {
        isExpiryDue = false;
        foreach (PartitionLog log in LogsHere())
        {
            using HeldLog held = log.Hold();
            if (!held.State.Closed)
                held.State.Producers.Expire(new Producers.ProducerExpiry(held.State, directory.NowMs));
            held.State.CountProducers();
        }
    }

    private void FlushOverdue()
    {
        long now = directory.NowMs;
        foreach (PartitionLog log in LogsHere())
        {
            LogState state = log.State;
            bool overdue;
            // The clock may have been set back since the append.
            lock (state.Gate)
                overdue =
                    state.Flush.UnflushedSinceMs >= 0
                    && state.Config.FlushMs < long.MaxValue
                    && Math.Abs(now - state.Flush.UnflushedSinceMs) >= state.Config.FlushMs;
            if (overdue)
                log.RequestFlush();
        }
    }

    private bool AnyFlushMs() => store.AnyLog(static log => log.Config.FlushMs < long.MaxValue);

    private IEnumerable<PartitionLog> LogsHere() => store.Logs.Where(log => log.Directory == directory);

    private static long AddDelay(long now, long delayMs) => delayMs > long.MaxValue - now ? long.MaxValue : now + delayMs;

    /// <summary>Represents periodic work. It also runs early when <see cref="AlsoWhen"/> holds.</summary>
    private sealed record Job(long IntervalMs, Action Work, Func<bool>? AlsoWhen = null)
    {
        public Func<bool>? OnlyWhen { get; init; }

        /// <summary>Gets the delay of the first run; null for the interval.</summary>
        public long? FirstMs { get; init; }

        /// <summary>Gets or sets the next run by <see cref="LogDirectory.UptimeMs"/>.</summary>
        public long DueMs { get; set; }
    }
}
