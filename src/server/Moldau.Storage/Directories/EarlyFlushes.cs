using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Directories;

/// <summary>
/// Prepares logs for their first append in the background, as soon as that of another log has had to wait (<see cref="FirstAppend"/>). A
/// producer that sends a request for each partition would otherwise wait for the flushes of one log after the other. Thread-safe.
/// </summary>
/// <remarks>
/// The other logs of the topic are prepared, and the rest of the directory too if they are few. An append does not depend on this: it
/// prepares its own log if it comes first.
/// </remarks>
internal sealed class EarlyFlushes(LogStore store, LogDirectory directory) : BackgroundLoop(store.Scheduler, "early-flushes")
{
    private const long SaturatedMs = 500;

    // Their own threads, so that appends and flushes that somebody waits for do not queue behind them.
    private readonly string threads = $"early flushes in {directory.Path}";
    private readonly Lock gate = new();
    private HashSet<string> requested = [];
    private volatile bool isOpen;

    private bool GoesOn => isOpen && !IsStopped && directory is { IsOffline: false, IsBlocked: false, IsHanging: false };

    /// <summary>Begins to accept requests.</summary>
    public void Start() => isOpen = true;

    /// <summary>Requests the preparation of the logs that are likely to be written after one. Never blocks.</summary>
    public void Request(LogState waiting)
    {
        lock (gate)
        {
            if (GoesOn && IsDue(waiting) && requested.Add(waiting.Partition.Topic))
                Wake();
        }
    }

    // The logs of coordinators are prepared when they are created. One without a topic id may get it at any moment.
    private bool IsDue(LogState log) =>
        log.Directory == directory
        && FirstAppend.IsSlow(log)
        && log.TopicId != Uuid.Zero
        && WellKnown.SpaceUseOf(log.Partition) == SpaceUse.Records;

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        HashSet<string> topics;
        lock (gate)
            (topics, requested) = (requested, []);
        LogState[] logs = topics.Count > 0 && GoesOn ? Choose(topics) : [];
        int next = -1,
            workers = Math.Min(logs.Length, Limits.ConcurrentEarlyFlushes);
        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkerAsync()));
        return NextTurn.WhenWoken;

        async Task WorkerAsync()
        {
            for (int i = Interlocked.Increment(ref next); i < logs.Length && GoesOn; i = Interlocked.Increment(ref next))
            {
                if (!topics.Contains(logs[i].Partition.Topic) && IsOtherRequested(topics))
                    return;
                long beganMs = directory.UptimeMs;
                if (!await TryPrepareAsync(logs[i]))
                    return;
                // The device is saturated, and flushes that somebody waits for queue behind these. One worker stays.
                if (directory.UptimeMs - beganMs > SaturatedMs && Interlocked.Decrement(ref workers) > 0)
                    return;
            }
        }
    }

    private bool IsOtherRequested(HashSet<string> topics)
    {
        lock (gate)
            return !requested.IsSubsetOf(topics);
    }

    private LogState[] Choose(HashSet<string> topics)
    {
        int due = 0;
        bool areFew = !store.AnyLog(log => IsDue(log.State) && ++due > Limits.EarlyFlushLogsMax);
        return
        [
            .. store
                .LogsWhere(log => (areFew || topics.Contains(log.Partition.Topic)) && IsDue(log.State))
                .OrderBy(log => !topics.Contains(log.Partition.Topic))
                .Select(static log => log.State),
        ];
    }

    // The only place that handles a failure. Without space or descriptors, the other logs are left to their appends.
    private Task<bool> TryPrepareAsync(LogState log) => directory.Scheduler.ComputeOn(threads, () =>
        {
            try
            {
                FirstAppend.PrepareEarly(log);
                return true;
            }
            catch (IOException failure)
            {
                // On this thread, because an append may be waiting to repeat the flush, which would succeed.
                if (!log.Closed)
                    directory.FailUnlessShortage(failure);
                return log.Closed;
            }
        });
}
