using Moldau.Runtime;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Directories;

/// <summary>
/// Notices that the disk of a log directory hangs. While logs in it are changed, one loop looks at the disk twice a second; an append only
/// reads a flag. Thread-safe.
/// </summary>
/// <remarks>
/// A write that hangs holds the lock of its log. The watch therefore looks for locks that stay taken while their log does not change, and for
/// creations that do not end. These count only for as long as one call to the file system has been in progress: a thread may also be
/// computing, or waiting for the CPU. Flushes hang if no write reaches the volume, however long they queue.
/// A log that is being moved may wait for the disk of the other directory (<see
/// cref="LogState.WaitsFor"/>).
/// </remarks>
internal sealed class DiskWatch(LogStore store, LogDirectory directory) : BackgroundLoop(store.Scheduler, "disk-watch")
{
    /// <summary>
    /// The time after which a write counts as blocked. Writes go to the page cache, and take some hundred milliseconds at most if the
    /// system slows them down.
    /// </summary>
    public static readonly TimeSpan BlockedTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time after which other brokers should lead the partitions: that of a broker that does not answer
    /// (<c>broker.session.timeout.ms</c>). A slow disk may take seconds for a flush.
    /// </summary>
    private static readonly TimeSpan HangingTime = TimeSpan.FromSeconds(9);

    /// <summary>The time after which one flush hangs although others end. No queue of the I/O scheduler is that long.</summary>
    private static readonly TimeSpan LostFlushTime = TimeSpan.FromSeconds(30);

    /// <summary>The time without another slow operation after which a disk can be relied on again.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private const int IdleRoundsMax = 10;

    private readonly Lock gate = new();
    private readonly List<long> creations = [],
        awaitedFlushes = [];
    private volatile bool isAwake,
        isBlocked,
        isHanging;
    private int idleRounds;
    private long slowAtMs;

    /// <summary>Gets whether a write hangs at present. Others would only hang too.</summary>
    public bool IsBlocked => isBlocked;

    /// <summary>Gets whether writes or flushes have taken so long that other brokers should lead the partitions.</summary>
    public bool IsHanging => isHanging;

    /// <summary>Called before each change of a log.</summary>
    public void Changing()
    {
        if (isAwake)
            return;
        isAwake = true;
        Schedule(NextTurn.After(Interval));
    }

    /// <summary>Runs the creation of a log, which may hang too.</summary>
    public void WatchCreation(Action creation) => Watch(creation, creations);

    /// <summary>
    /// Runs flushes that an append waits for on its own thread. After <see cref="HangingTime"/> they block the directory, so that a
    /// fetcher that waits here is replaced, and its partitions in other directories go on.
    /// </summary>
    public void WatchFlushes(Action flushes) => Watch(flushes, awaitedFlushes);

    private void Watch(Action operation, List<long> running)
    {
        long begun = directory.UptimeMs;
        lock (gate)
            running.Add(begun);
        Changing();
        try
        {
            operation();
        }
        finally
        {
            lock (gate)
                running.Remove(begun);
        }
    }

    protected override Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        (TimeSpan write, TimeSpan flush) = Look();
        Judge(write, flush);
        directory.Io.Sample();
        idleRounds =
            isAwake || isHanging || (directory.Io.Backlog.IsFull && !directory.IsOffline) || write + flush > TimeSpan.Zero
                ? 0
                : idleRounds + 1;
        isAwake = false;
        return Task.FromResult(idleRounds < IdleRoundsMax ? NextTurn.After(Interval) : NextTurn.WhenWoken);
    }

    // Returns for how long the oldest write has been in progress, and for how long flushes have made none.
    private (TimeSpan Write, TimeSpan Flush) Look()
    {
        long now = directory.UptimeMs,
            begun = now;
        long? call = store.FileCalls.OldestSinceMs(path => path == directory.Path || directory.Contains(path), now);
        long callBegun = call ?? now;
        TimeSpan flush = directory.Journal.Rounds.BegunAt is > 0 and var round ? store.Scheduler.Time.GetElapsedTime(round) : TimeSpan.Zero;
        lock (gate)
        {
            foreach (long creation in creations)
                begun = Math.Min(begun, Math.Max(creation, callBegun));
            foreach (long awaited in awaitedFlushes)
            {
                var time = TimeSpan.FromMilliseconds(now - awaited);
                flush = Max(flush, time);
                if (WithoutProgress(time) >= HangingTime)
                    begun = Math.Min(begun, awaited);
            }
        }

        // Without a call or a flush in progress, no log can be waiting for the disk.
        if (call is not null || directory.Commits.IsFlushing)
            store.AnyLog(LookAt);
        return (TimeSpan.FromMilliseconds(now - begun), Max(WithoutProgress(flush), directory.StalledFor));

        bool LookAt(PartitionLog log)
        {
            LogState state = log.State;
            if ((state.WaitsFor ?? state.Directory) == directory)
                begun = Math.Min(begun, Math.Max(HeldSince(state, now), callBegun));
            if (state.Directory == directory && state.Ticket.BegunAt is > 0 and var flushing)
                flush = Max(flush, store.Scheduler.Time.GetElapsedTime(flushing));
            return false;
        }
    }

    private TimeSpan WithoutProgress(TimeSpan flush) =>
        flush < LostFlushTime && directory.Io.SinceProgress is var quiet && quiet < flush ? quiet : flush;

    private static long HeldSince(LogState log, long now)
    {
        if (log.Gate.TryEnter())
        {
            log.Gate.Exit();
            log.HeldAt = null;
            return now;
        }

        if (log.HeldAt is not { } held || held.End != log.End || held.Segments != log.Segments.Length)
            log.HeldAt = held = (log.End, log.Segments.Length, now);
        return held.SinceMs;
    }

    private void Judge(TimeSpan write, TimeSpan flush)
    {
        bool wasBlocked = isBlocked,
            wasHanging = isHanging;
        isBlocked = write >= BlockedTime;
        if (isBlocked || wasBlocked)
            directory.Listener.Blocked(directory);
        TimeSpan longest = Max(write, flush);
        // Flushes that lack space are repeated for as long as that lasts.
        directory.Io.Backlog.SetStuck(longest >= BlockedTime || directory.IsOffline || directory.IsFull);
        if (longest >= BlockedTime)
            slowAtMs = directory.UptimeMs;
        isHanging = longest >= HangingTime || (wasHanging && directory.UptimeMs - slowAtMs < QuietTime.TotalMilliseconds);
        if (isHanging == wasHanging)
            return;
        if (isHanging)
            LogMessages.DiskHangs(store.Logger, directory.Path, (long)longest.TotalSeconds);
        else
            LogMessages.DiskAnswers(store.Logger, directory.Path);
        directory.Listener.RoomChanged(directory);
    }

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;
}
