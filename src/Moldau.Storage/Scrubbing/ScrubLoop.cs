using Moldau.Storage.Integrity;

namespace Moldau.Storage.Scrubbing;

/// <summary>
/// Schedules and paces the passes over one log directory, and stores their position. Files are read on a thread of their own, so that no
/// flush waits behind them. Between passes the loop wakes once an hour.
/// </summary>
internal sealed class ScrubLoop(LogStore store, LogDirectory directory)
{
    private readonly Lock gate = new();
    private readonly string threads = $"scrub of {directory.Path}";
    private TaskCompletionSource wake = New();
    private Task loop = Task.CompletedTask;
    private ScrubProgress progress = new(directory.Path);
    private ScrubRequest? pending;
    private bool stopping;

    // Used by the loop only. A pass is incomplete while there is a position.
    private ScrubPosition? position;
    private ScrubRequest? requested;
    private long startedMs,
        savedMs;

    /// <summary>Gets the current or last pass.</summary>
    public ScrubProgress Progress
    {
        get
        {
            lock (gate)
                return (pending is null ? progress : Next(progress)) is var now && directory.IsOffline
                    ? now with
                    {
                        IsRunning = false,
                    }
                    : now;
        }
    }

    private ScrubOptions Options => store.Scrubber.Options;

    /// <summary>Starts the loop.</summary>
    public void Start() => loop = directory.Memory.StartLoop(store.Scheduler, "log-scrubber", RunAsync);

    /// <summary>Starts a new pass, with a rate of its own unless that is null.</summary>
    public void Request(long? bytesPerSecond)
    {
        lock (gate)
            pending = directory.IsOffline ? null : new ScrubRequest(bytesPerSecond);
        Wake();
    }

    /// <summary>Ends the current pause.</summary>
    public void Wake()
    {
        lock (gate)
            wake.TrySetResult();
    }

    /// <summary>Stops the loop after its current step.</summary>
    public Task StopAsync()
    {
        lock (gate)
            stopping = true;
        Wake();
        return loop;
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task RunAsync()
    {
        startedMs = directory.UptimeMs;
        await directory.RunBlocking(() => Guarded(Load));
        while (!Volatile.Read(ref stopping) && !directory.IsOffline)
        {
            long waitMs = WaitMs();
            if (TryBegin(isDue: waitMs <= 0))
                await ScrubAsync();
            else
                await PauseAsync(waitMs);
        }
    }

    private void Load()
    {
        (ScrubProgress stored, position) = ScrubFile.Read(directory.Files, directory.Path, out bool isDamaged);
        lock (gate)
            progress = stored;
        if (!isDamaged)
            return;
        string path = Path.Join(directory.Path, ScrubFile.Name);
        directory.Files.DeleteFile(path);
        directory.Report(new DamagedFile(path, "the checksum is wrong", true, "the scrubber starts over"));
    }

    // No pass competes with the start of the node. A start in the future means that the clock was set back.
    private long WaitMs()
    {
        long interval = Options.IntervalMs;
        if (interval <= 0)
            return long.MaxValue;
        long delay = progress.Started is null ? Limits.FirstScrubMs : store.Options.InitialTaskDelayMs;
        long first = Math.Min(delay, interval) - (directory.UptimeMs - startedMs);
        return progress.Started is { } last && position is null
            ? Math.Max(first, interval - Math.Abs(directory.NowMs - last.ToUnixTimeMilliseconds()))
            : first;
    }

    private bool TryBegin(bool isDue)
    {
        lock (gate)
        {
            (requested, pending) = (pending, null);
            if (requested is null && !isDue)
                return false;
            if (requested is not null || position is null)
                (progress, position) = (Next(progress), ScrubPosition.Start);
            progress = progress with { IsRunning = true };
            return true;
        }
    }

    private ScrubProgress Next(ScrubProgress last) =>
        last with
        {
            Pass = last.Pass + 1,
            IsRunning = true,
            BytesDone = 0,
            Findings = 0,
            Started = store.Scheduler.Time.GetUtcNow(),
        };

    private bool IsInterrupted()
    {
        lock (gate)
            return stopping || pending is not null || directory.IsOffline || (requested is null && Options.IntervalMs <= 0);
    }

    private async Task ScrubAsync()
    {
        using var pass = new ScrubPass(store, directory, position!, progress);
        savedMs = directory.UptimeMs;
        while (position is not null && !IsInterrupted())
        {
            long rate = requested?.BytesPerSecond ?? Options.BytesPerSecond,
                beganMs = directory.UptimeMs,
                spent = 0;
            await store.Scheduler.RunBlockingOn(threads, () => spent = Step(pass, Math.Clamp(rate / 4, 1, Limits.ScrubStepBytesMax)));
            // A new rate ends the pause.
            if (position is not null && spent * 1000 / rate - (directory.UptimeMs - beganMs) is > 0 and var pauseMs)
                await PauseAsync(pauseMs);
        }

        await store.Scheduler.RunBlockingOn(threads, Save);
        lock (gate)
            progress = progress with { IsRunning = false };
        if (position is null)
            LogMessages.ScrubEnded(store.Logger, progress.Pass, directory.Path, progress.BytesDone, progress.Findings);
    }

    private long Step(ScrubPass pass, long bytes)
    {
        long spent = pass.Run(bytes);
        position = pass.Position;
        lock (gate)
        {
            progress = progress with
            {
                BytesDone = pass.BytesDone,
                BytesTotal = position is null ? pass.BytesDone : Math.Max(pass.BytesDone, pass.BytesTotal),
                Findings = pass.Findings,
                Ended = position is null ? store.Scheduler.Time.GetUtcNow() : progress.Ended,
            };
        }

        if (directory.UptimeMs - savedMs >= Limits.ScrubCheckpointMs)
            Save();
        return spent;
    }

    private void Save()
    {
        savedMs = directory.UptimeMs;
        if (!directory.IsOffline)
            Guarded(() => ScrubFile.Write(directory.Files, progress, position));
    }

    private void Guarded(Action work)
    {
        try
        {
            work();
        }
        catch (IOException broken)
        {
            if (directory.StaysOnlineAfter(broken))
                LogMessages.ScrubNotSaved(store.Logger, directory.Path, broken.Message);
            else
                directory.Fail(broken);
        }
    }

    // A single task, not Task.WhenAny, which would continue on a thread of the pool.
    private async Task PauseAsync(long milliseconds)
    {
        TaskCompletionSource woken = wake;
        await using ITimer alarm = store.Scheduler.Time.CreateTimer(
            static state => ((TaskCompletionSource)state!).TrySetResult(),
            woken,
            TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 1, Limits.HousekeepingSleepMs)),
            Timeout.InfiniteTimeSpan
        );
        await woken.Task;
        lock (gate)
            wake = New();
    }

    private sealed record ScrubRequest(long? BytesPerSecond);
}
