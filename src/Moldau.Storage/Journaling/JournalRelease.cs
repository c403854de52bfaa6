using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Flushes the logs of the older journal file in place, and then clears that file. No append waits for this, so that it has the share of
/// background work, unless the other file fills up faster than the release proceeds.
/// </summary>
internal sealed class JournalRelease(LogDirectory directory, Journal journal)
{
    private readonly CancellationTokenSource closing = new();
    private volatile Task running = Task.CompletedTask;

    /// <summary>Begins the release of a file. The previous one has ended.</summary>
    public void Start(JournalFile older, LogState[] logs) =>
        running = directory.Scheduler.Start("journal-release", () => RunAsync(older, logs));

    /// <summary>Stops after the flushes in progress. Called when no more rounds and checkpoints run.</summary>
    public Task StopAsync()
    {
        closing.Cancel();
        return running;
    }

    private bool GoesOn => !closing.IsCancellationRequested && !directory.IsOffline;

    private async Task RunAsync(JournalFile older, LogState[] logs)
    {
        for (int next = 0; next < logs.Length && GoesOn; )
        {
            double done = (double)next / logs.Length;
            LogState[] some = TakeSome(logs.AsSpan(next), ShareAt(done));
            await Task.WhenAll(Array.ConvertAll(some, log => RepeatAsync(() => FlushAsync(log, some.Length, done))));
            next += some.Length;
        }

        // A deleted log is not flushed, and must then stay deleted.
        if (Array.Exists(logs, static log => log.Closed))
            await RepeatAsync(() => RunBlocking(() => directory.Files.FlushDirectory(directory.Path)));
        await RepeatAsync(() => RunBlocking(() => journal.Released(older)));
    }

    private IoShare ShareAt(double done) => directory.Io.ShareOf(journal.Fill > 0.4 + done / 2 ? IoClass.Awaited : IoClass.Release);

    // Logs that are flushed together share the commit of the file system.
    private static LogState[] TakeSome(ReadOnlySpan<LogState> logs, IoShare share)
    {
        int count = 1;
        long bytes = LogWriteBack.DirtyBytes(logs[0]);
        while (count < Math.Min(logs.Length, share.Flushes) && (bytes += LogWriteBack.DirtyBytes(logs[count])) <= share.Bytes)
            count++;
        return [.. logs[..count]];
    }

    private async Task FlushAsync(LogState log, int concurrent, double done)
    {
        await LogWriteBack.RunAsync(log, FlushScope.All, IoClass.Release, () => ShareAt(done).Bytes, RunBlocking);
        IoCost cost = IoCost.OfAppend(LogWriteBack.DirtyBytes(log), concurrent);
        using RunningIo running = directory.Io.Begin(IoClass.Release);
        await RunBlocking(() => LogFlush.RunForJournal(log));
        running.End(cost);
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
                await directory.PauseAfterShortageAsync(closing.Token);
            }
        }
    }
}
