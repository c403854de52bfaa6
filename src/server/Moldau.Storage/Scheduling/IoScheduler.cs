using Moldau.Storage.Journaling;

namespace Moldau.Storage.Scheduling;

/// <summary>
/// Tells each class of work in a log directory what it may have in flight, and notices when the volume stalls. A volume serves its queue in
/// order, so awaited writes go first only if that queue is short. See docs/design/durable-writes.md. Thread-safe; an append takes no lock.
/// </summary>
public sealed class IoScheduler
{
    private const long Idle = -1;

    // Flushes that wait together share commits of the file system. The bytes take a small cloud volume 40 ms, 4 ms and 32 ms.
    private static readonly IoShare AwaitedShare = new(64, 5 * 1024 * 1024),
        YieldingShare = new(8, 512 * 1024),
        FullShare = new(32, 4 * 1024 * 1024),
        LeastShare = new(2, 128 * 1024);

    // How long a class counts as having work after the last sign of it.
    private static readonly TimeSpan Recent = TimeSpan.FromMilliseconds(200);

    // Background work also yields to a producer that sends only every few seconds.
    private static readonly TimeSpan YieldTime = TimeSpan.FromSeconds(5);

    private readonly LogDirectory directory;
    private readonly long createdAt;
    private readonly Lock gate = new();
    private readonly VolumeMeter meter;
    private readonly TimeSpan[] activeUntil = new TimeSpan[(int)IoClass.Scrub + 1];
    private readonly ReadQueue reads,
        uploads;
    private int awaited;

    // Ticks of Now.
    private long awaitedSince = Idle,
        progressAt,
        yieldsUntil,
        pressedUntil;

    internal IoScheduler(LogDirectory directory)
    {
        this.directory = directory;
        createdAt = directory.Scheduler.Time.GetTimestamp();
        meter = new VolumeMeter(() => directory.Files.DeviceOf(directory.Path));
        Reassignments = new ReassignmentPace(this);
        BlockedWrites = new BlockedWrites(directory.Scheduler);
        (reads, uploads) = (new ReadQueue(directory, IoClass.ColdRead), new ReadQueue(directory, IoClass.Upload));
    }

    /// <summary>Gets the appends that are not durable yet.</summary>
    public AppendBacklog Backlog { get; } = new(Limits.BacklogBytes);

    /// <summary>Gets the pace of the reassignments that have no throttle.</summary>
    public ReassignmentPace Reassignments { get; }

    /// <summary>Gets what has been measured of the volume.</summary>
    public VolumeReadings Volume => meter.Read(Now);

    /// <summary>
    /// Gets whether an append has to leave its socket thread: the backlog is full, the volume stalls, or the system has just made a write
    /// wait, as it does at its limit of dirty pages.
    /// </summary>
    public bool DelaysAppends => Backlog.IsFull || BlockedWrites.AreLikely || StalledFor > Recent;

    /// <summary>Gets what watches the writes to the page cache.</summary>
    internal BlockedWrites BlockedWrites { get; }

    /// <summary>Gets the rate of a long task: unlimited, unless the release is behind or writes of producers have just queued.</summary>
    internal long BackgroundBytesPerSecond =>
        !Yields || Now.Ticks >= Volatile.Read(ref pressedUntil) ? long.MaxValue
        : meter.BytesPerSecond is > 0 and var delivered ? Math.Max(LeastShare.Bytes, (long)delivered / Limits.YieldingShare)
        : Limits.YieldingBytesPerSecond;

    /// <summary>Gets for how long writes have been awaited without any reaching the volume of the logs; zero if none is awaited.</summary>
    internal TimeSpan StalledFor =>
        Volatile.Read(ref awaitedSince) is not Idle and var since ? Since(Math.Max(since, Volatile.Read(ref progressAt))) : TimeSpan.Zero;

    /// <summary>Gets the time since a write has last reached the volume.</summary>
    internal TimeSpan SinceProgress => Since(Volatile.Read(ref progressAt));

    /// <summary>Gets the time since the directory was opened.</summary>
    internal TimeSpan Now => directory.Scheduler.Time.GetElapsedTime(createdAt);

    // Whether somebody has recently waited for the flush of a partition.
    private bool Yields => Now.Ticks < Volatile.Read(ref yieldsUntil);

    /// <summary>Returns what a class of work may have in flight at present. The class then counts as having work.</summary>
    public IoShare ShareOf(IoClass work)
    {
        if (work == IoClass.Awaited)
            return AwaitedShare;
        double urgency = directory.Journal.Release.Urgency;
        if (work != IoClass.Release && urgency >= JournalRelease.Behind)
            return LeastShare;
        TimeSpan now = Now;
        int classes = 0;
        lock (gate)
        {
            activeUntil[(int)work] = now + Recent;
            for (IoClass each = IoClass.Release; each <= IoClass.Scrub; each++)
                classes += now < activeUntil[(int)each] ? 1 : 0;
        }

        IoShare share = (Yields ? YieldingShare : FullShare).Times(1.0 / classes).AtLeast(LeastShare);
        // In proportion, so that the release takes no more of the volume than it needs to keep up.
        return work == IoClass.Release ? share.AtLeast(FullShare.Times(urgency)) : share;
    }

    /// <summary>Runs a read of logs that may wait for the volume, when it is its turn.</summary>
    public Task ReadAsync(Action read) => reads.RunAsync(read);

    /// <summary>As <see cref="ReadAsync"/>, for an upload to object storage.</summary>
    internal Task ReadForUploadAsync(Action read) => uploads.RunAsync(read);

    /// <summary>Takes the periodic measurements. Called by the <see cref="Directories.DiskWatch"/> while logs are written.</summary>
    internal void Sample()
    {
        TimeSpan now = Now;
        bool isBehind = directory.Journal.Release.IsBehind;
        if (meter.Sample(now, isBehind || Backlog.IsFull) == true || isBehind)
            Volatile.Write(ref pressedUntil, (now + YieldTime).Ticks);
    }

    /// <summary>Begins a write that somebody waits for.</summary>
    internal AwaitedWrite BeginAwaited()
    {
        CountAwaited(1);
        return new AwaitedWrite(this, Now);
    }

    /// <summary>Changes the number of waits for the volume.</summary>
    internal void CountAwaited(int change)
    {
        lock (gate)
        {
            if (awaited == 0 || awaited + change == 0)
                Volatile.Write(ref awaitedSince, awaited == 0 ? Now.Ticks : Idle);
            awaited += change;
        }
    }

    /// <summary>Records that a write has reached the volume.</summary>
    internal void Progressed() => Volatile.Write(ref progressAt, Now.Ticks);

    /// <summary>Records that somebody waits for the flush of a partition, so that background work yields.</summary>
    internal void PartitionAwaited() => Volatile.Write(ref yieldsUntil, (Now + YieldTime).Ticks);

    /// <summary>Called by <see cref="AwaitedWrite"/>. Returns the duration of the write.</summary>
    internal TimeSpan Completed(TimeSpan began, bool isOneWrite)
    {
        TimeSpan now = Now;
        Volatile.Write(ref progressAt, now.Ticks);
        meter.Wrote(now, now - began, isOneWrite);
        return now - began;
    }

    /// <summary>Records a frame of a journal that has a volume of its own. Returns the duration of the write.</summary>
    internal TimeSpan CompletedElsewhere(TimeSpan began)
    {
        TimeSpan now = Now;
        meter.WroteElsewhere(now, now - began);
        return now - began;
    }

    private TimeSpan Since(long ticks) => Now - new TimeSpan(ticks);
}

/// <summary>Represents what some work may have in flight at a volume.</summary>
/// <param name="Flushes">The number of flushes.</param>
/// <param name="Bytes">The bytes.</param>
public readonly record struct IoShare(int Flushes, int Bytes)
{
    internal IoShare Times(double factor) => new((int)(Flushes * factor), (int)(Bytes * factor));

    internal IoShare AtLeast(IoShare least) => new(Math.Max(Flushes, least.Flushes), Math.Max(Bytes, least.Bytes));
}

/// <summary>Represents a wait for a write, until it is disposed.</summary>
internal readonly struct AwaitedWrite(IoScheduler scheduler, TimeSpan began) : IDisposable
{
    /// <summary>Records that bytes have reached the volume, with or without a commit of the file system. Returns the duration.</summary>
    public TimeSpan Completed(bool isOneWrite) => scheduler.Completed(began, isOneWrite);

    public void Dispose() => scheduler.CountAwaited(-1);
}
