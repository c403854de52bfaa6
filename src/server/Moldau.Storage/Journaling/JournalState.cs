using Moldau.Protocol;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Owns all state of a journal: its ring, the logs that have entries in it, and the running release. Everything is read and changed with
/// <see cref="Gate"/> held, which is asserted. Nothing here uses the disk or a clock, and each change checks the invariants of
/// docs/design/durable-writes.md.
/// </summary>
/// <param name="unique">Returns a random number.</param>
internal sealed class JournalState(Func<UInt128> unique)
{
    private readonly JournalRing ring = new();
    private readonly RingEntries entries = new();
    private RunningRelease? release;
    private long id,
        incarnations;
    private bool hasReleasedSinceCheckpoint;

    /// <summary>Gets the lock. No other lock is taken with it held, and the disk is not used.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Gets whether the ring takes frames. Appends ask, so this alone needs no lock.</summary>
    public bool HasRing => ring.Exists;

    /// <summary>Gets the files.</summary>
    public JournalRing Ring => Owned(ring);

    /// <summary>Gets what the files have of each log.</summary>
    public RingEntries Entries => Owned(entries);

    /// <summary>Gets the running release; null if there is none.</summary>
    public RunningRelease? Release => Owned(release);

    /// <summary>Gets the id of the journal.</summary>
    public long Id
    {
        get
        {
            if (Owned(id) == 0)
                id = JournalMark.IdMin + (long)(unique() % (JournalMark.IdMin - 1));
            return id;
        }
    }

    /// <summary>Returns a value that belongs to this state, and stops the node unless this thread holds <see cref="Gate"/>.</summary>
    public T Owned<T>(T value)
    {
        Invariant.That(Gate.IsHeldByCurrentThread);
        return value;
    }

    /// <summary>Returns an incarnation that no entry has had.</summary>
    public LogIncarnation NextIncarnation(Uuid topicId)
    {
        incarnations = Owned(incarnations + 1);
        return new LogIncarnation(Id, incarnations, topicId);
    }

    /// <summary>Returns how far the ring is used.</summary>
    public RingUsage UsageAt(long nowMs) =>
        Ring.UsageAt(nowMs) with
        {
            Logs = entries.Count,
            Release = release is null ? null : (nowMs - release.BeganMs, release.Done),
        };

    /// <summary>Returns what the ring has of the leader epochs of a log, whose lock is held.</summary>
    public RingEpochs EpochsOf(LogState log) => Entries.EpochsOf(log, ring.FirstLive);

    /// <summary>Begins a release if <see cref="ReleaseChoice"/> says so, and returns whether it has. No frame is being built.</summary>
    public bool TryBeginRelease(bool isCheckpoint, bool canGrow, long nowMs)
    {
        ReleaseScope scope = ReleaseChoice.Decide(UsageAt(nowMs), OccasionOf(isCheckpoint), canGrow);
        JournalFile[] files = scope == ReleaseScope.None ? [] : ring.BeginRelease(scope, nowMs);
        if (files.Length > 0)
            release = new RunningRelease(files, entries.BeginRelease(), nowMs);
        hasReleasedSinceCheckpoint = !isCheckpoint && (hasReleasedSinceCheckpoint || files.Length > 0);
        return files.Length > 0;
    }

    /// <summary>Records the part of the release that is done.</summary>
    public void ReleaseProgressed(double done) => release = Release! with { Done = done };

    /// <summary>Lets the files of the release get new generations, because its logs are flushed in place. Can be repeated.</summary>
    public void FreeReleasedFiles()
    {
        Invariant.That(Entries.AreReleasedInPlace);
        ring.FreeReleased();
    }

    /// <summary>Ends the release, when its files have their new generations.</summary>
    public void EndRelease()
    {
        Entries.ForgetBefore(ring.FirstLive);
        release = null;
    }

    private ReleaseOccasion OccasionOf(bool isCheckpoint) =>
        (isCheckpoint, hasReleasedSinceCheckpoint) switch
        {
            (false, _) => ReleaseOccasion.Routine,
            (true, true) => ReleaseOccasion.CheckpointAfterRelease,
            (true, false) => ReleaseOccasion.Checkpoint,
        };
}

/// <summary>Represents a release in progress.</summary>
/// <param name="Files">The files that it frees.</param>
/// <param name="Logs">The logs that may have entries in them.</param>
/// <param name="BeganMs">When it began.</param>
/// <param name="Done">The part that is done.</param>
internal sealed record RunningRelease(JournalFile[] Files, LogState[] Logs, long BeganMs, double Done = 0);
