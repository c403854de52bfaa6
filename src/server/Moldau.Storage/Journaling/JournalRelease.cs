using Moldau.Runtime;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Flushes the logs of the ring in place, and then frees its full files. No append waits for this, so it begins with the share of background
/// work, which grows with its <see cref="Urgency"/>. Thread-safe.
/// </summary>
internal sealed class JournalRelease(LogDirectory directory, JournalState state, RingWriter ring)
    : BackgroundLoop(directory.Scheduler, "journal-release")
{
    /// <summary>The <see cref="Urgency"/> from which other background work gets its minimum.</summary>
    public const double Behind = 0.5;

    // The part of a release that is done when the pages of its logs are written.
    private const double WrittenShare = 0.8;

    /// <summary>Gets whether new frames have used half of their room, and the release has not ended.</summary>
    public bool IsBehind => directory.Journal.Usage is { Release: not null } usage && usage.FreshBytes >= Behind * usage.RoomBytes;

    /// <summary>
    /// Gets the part of their room that new frames have used; 1 if they wait for room, or if records would stay in the ring for too long.
    /// </summary>
    public double Urgency =>
        directory.Journal.Usage switch
        {
            { Release: null } => 0,
            { Release.AgeMs: >= Limits.JournalReleaseMsMax / 2 } => 1,
            _ when directory.Journal.Rounds.IsHeld => 1,
            var usage => Math.Min(1, (double)usage.FreshBytes / usage.RoomBytes),
        };

    private bool GoesOn => !IsStopped && !directory.IsOffline;

    private IoShare Share => directory.Io.ShareOf(IoClass.Release);

    // Each commit of the file system writes the inodes of all logs that have got records since the last one. So the pages of all logs are
    // written before the first flush, and the flushes leave out later records. The whole release then needs only a few commits.
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        RunningRelease release;
        lock (state.Gate)
            release = state.Release!;
        LogState[] logs = release.Logs;
        Dictionary<LogState, LogPrefix> prefixes = [];
        await RunBlocking(() => prefixes = logs.ToDictionary(static log => log, LogPrefix.Of));
        await InGroupsAsync(
            logs,
            0,
            WrittenShare,
            static log => LogWriteBack.DirtyBytes(log),
            some => RepeatAsync(() => WriteBackAsync(some))
        );
        await InGroupsAsync(
            logs,
            WrittenShare,
            1,
            static _ => 0,
            some => Task.WhenAll(some.Select(log => RepeatAsync(() => RunBlocking(() => LogFlush.RunForJournal(log, prefixes[log])))))
        );

        // A deleted log is not flushed, and must then stay deleted.
        if (Array.Exists(logs, static log => log.Closed))
            await RepeatAsync(() => RunBlocking(() => directory.Files.FlushDirectory(directory.Path)));
        foreach (JournalFile file in release.Files)
            await RepeatAsync(() =>
                directory.Journal.Growth.EraseAsync(file, directory.UptimeMs - Limits.JournalReleaseMsMax, () => GoesOn)
            );
        await RepeatAsync(() => RunBlocking(End));
        directory.Journal.Rounds.Resume();
        return NextTurn.WhenWoken;
    }

    private void End()
    {
        ring.EndRelease();
        directory.Io.Progressed();
    }

    // Passes as many logs at a time as the share allows, and gives room in proportion.
    private async Task InGroupsAsync(LogState[] logs, double from, double to, Func<LogState, long> bytesOf, Func<LogState[], Task> run)
    {
        for (int next = 0, end; next < logs.Length && GoesOn; next = end)
        {
            IoShare share = Share;
            long bytes = bytesOf(logs[next]);
            end = next + 1;
            while (end < Math.Min(logs.Length, next + share.Flushes) && (bytes += bytesOf(logs[end])) <= share.Bytes)
                end++;
            await run(logs[next..end]);
            lock (state.Gate)
                state.ReleaseProgressed(from + (to - from) * end / logs.Length);
            directory.Journal.Rounds.Resume();
        }
    }

    private async Task WriteBackAsync(LogState[] logs)
    {
        foreach (LogState log in logs)
            await LogWriteBack.RunAsync(log, FlushScope.All, () => Share.Bytes, RunBlocking);
        await RunBlocking(() => LogWriteBack.TryWrite(logs, 2 * Share.Bytes));
    }

    private Task RunBlocking(Action work) => directory.Scheduler.RunBlockingOn(directory.BackgroundThreads, work);

    // The only place that handles a failure of the release. Returns without success only if no further step will run.
    private async Task RepeatAsync(Func<Task> step)
    {
        while (GoesOn)
        {
            try
            {
                await step();
                return;
            }
            catch (IOException failure) when (!directory.StaysOnlineAfter(failure))
            {
                directory.Fail(failure);
            }
            catch (IOException)
            {
                // On a volume that has filled up, the logs that wait for the ring are flushed in place.
                directory.Journal.Rounds.Resume();
                await directory.PauseAfterShortageAsync(Stopping);
            }
        }
    }
}
