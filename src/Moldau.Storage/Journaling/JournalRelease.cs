using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Flushes the logs of the older journal file in place, and then clears that file. No append waits for this, so that it flushes one log at a
/// time and leaves the disk to the journal, unless the other file is filling up.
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
            LogState[] some = logs[next..Math.Min(logs.Length, next + (journal.NeedsRoom ? Limits.ConcurrentFlushes : 1))];
            await Task.WhenAll(Array.ConvertAll(some, log => RepeatAsync(() => LogFlush.RunForJournal(log))));
            next += some.Length;
        }

        // A deleted log is not flushed, and must then stay deleted.
        if (Array.Exists(logs, static log => log.Closed))
            await RepeatAsync(() => directory.Files.FlushDirectory(directory.Path));
        await RepeatAsync(() => journal.Released(older));
    }

    // The only place that handles a failure of the release. Returns without success only if no further step will run.
    private async Task RepeatAsync(Action step)
    {
        while (GoesOn)
        {
            try
            {
                await directory.RunBlocking(step);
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
