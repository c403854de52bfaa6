using Moldau.Runtime;
using Moldau.Storage.Integrity;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Scrubbing;

/// <summary>
/// Schedules and paces the passes over one log directory, and stores their position. Files are read on a thread of their own, so that no
/// flush waits behind them. Between passes the loop wakes once an hour.
/// </summary>
internal sealed class ScrubLoop(LogStore store, LogDirectory directory)
    : BackgroundLoop(store.Scheduler, "log-scrubber", store.Options.Memory)
{
    private readonly Lock gate = new();
    private readonly string threads = $"scrub of {directory.Path}";
    private ScrubProgress progress = new(directory.Path);
    private ScrubRequest? pending;
    private volatile bool isStarted;

    // Used by the loop only. A pass is incomplete while there is a position.
    private ScrubPosition? position;
    private ScrubRequest? requested;
    private long? startedMs;
    private long savedMs;

    /// <summary>Gets the current or last pass.</summary>
    public ScrubProgress Progress
    {
        get
        {
            lock (gate)
            {
                ScrubProgress now = pending is null ? progress : Next(progress);
                return directory.IsOffline ? now with { IsRunning = false } : now;
            }
        }
    }

    private ScrubOptions Options => store.Scrubber.Options;

    /// <summary>Starts the loop. Until then, waking it does nothing.</summary>
    public void Start()
    {
        isStarted = true;
        Wake();
    }

    /// <summary>Starts a new pass, with a rate of its own unless that is null.</summary>
    public void Request(long? bytesPerSecond)
    {
        lock (gate)
            pending = directory.IsOffline ? null : new ScrubRequest(bytesPerSecond);
        Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (!isStarted || directory.IsOffline)
            return NextTurn.WhenWoken;
        if (startedMs is null)
        {
            long nowMs = directory.UptimeMs;
            await directory.RunBlocking(() => Guarded(Load));
            startedMs = nowMs;
            return NextTurn.Now;
        }

        long waitMs = WaitMs();
        if (!TryBegin(isDue: waitMs <= 0))
            return Within(waitMs);
        await ScrubAsync();
        return NextTurn.Now;
    }

    private static NextTurn Within(long pauseMs) => NextTurn.WithinMs(Math.Clamp(pauseMs, 1, Limits.HousekeepingSleepMs));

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
        long first = Math.Min(delay, interval) - (directory.UptimeMs - startedMs!.Value);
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
            return IsStopped || pending is not null || directory.IsOffline || (requested is null && Options.IntervalMs <= 0);
    }

    private async Task ScrubAsync()
    {
        using var pass = new ScrubPass(store, directory, position!, progress);
        savedMs = directory.UptimeMs;
        while (position is not null && !IsInterrupted())
        {
            long rate = requested?.BytesPerSecond ?? Math.Min(Options.BytesPerSecond, directory.Io.BackgroundBytesPerSecond),
                beganMs = directory.UptimeMs,
                spent = 0;
            // A step has one operation in flight, however large it is.
            int bytesMax = Math.Max(Limits.UncachedReadBytes, directory.Io.ShareOf(IoClass.Scrub).Bytes);
            await store.Scheduler.RunBlockingOn(threads, () => spent = Step(pass, Math.Clamp(rate / 4, 1, bytesMax)));
            // A new rate ends the pause.
            if (position is not null && spent * 1000 / rate - (directory.UptimeMs - beganMs) is > 0 and var pauseMs)
                await PauseAsync(Within(pauseMs));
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
        if (directory.Attempt(work) is { } shortage)
            LogMessages.ScrubNotSaved(store.Logger, directory.Path, shortage.Message);
    }

    private sealed record ScrubRequest(long? BytesPerSecond);
}
