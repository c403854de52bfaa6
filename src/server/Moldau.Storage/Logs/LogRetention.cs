using Moldau.Runtime.Files;
using Moldau.Storage.Directories;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Removes the segments of a log that are below its start, exceed <c>retention.bytes</c> or are older than <c>retention.ms</c>: the oldest
/// first, and none above the high watermark. If all are due, the log is rolled first, so that one segment remains and offsets continue.
/// </summary>
/// <remarks>
/// A follower never raises its start: it takes that of its leader, and removes only what lies below. Its own clock may be wrong.
/// A log that is copied to a tier removes by its local retention, only what the tier has, and keeps its start. A tiered log that is not
/// copied removes nothing while older records are only in the tier: its start must not pass them before the leader has found them due.
/// </remarks>
internal sealed class LogRetention(LogState log)
{
    // The last segment that was found too old with a complete time index, so that each is examined once.
    private long examinedBase = -1;

    /// <summary>
    /// Gets or sets the offset below which the tier is known to have the records that are on the disk. Set with the lock held.
    /// </summary>
    public long TieredEnd
    {
        get => Volatile.Read(ref field);
        set
        {
            log.AssertHeld();
            Volatile.Write(ref field, value);
        }
    }

    private (long Bytes, long Ms, bool IsLocal) Limits =>
        log.Config switch
        {
            { IsCopied: true } config => (config.LocalRetentionBytes, config.LocalRetentionMs, true),
            { IsTiered: true } when log.LogStartOffset < log.Segments[0].BaseOffset => (-1, -1, false),
            { Delete: true } config => (config.RetentionBytes, config.RetentionMs, false),
            _ => (-1, -1, false),
        };

    /// <summary>
    /// Determines the age of the segments in advance, so that reading their files does not delay appends, and runs a deferred flush that
    /// the roll would need. Called with <see cref="LogState.SwapGate"/> held until <see cref="Expire"/>, and without the lock.
    /// </summary>
    public KnownDue Prepare(long nowMs)
    {
        (long Bytes, long Ms, bool IsLocal) limits = Limits;
        long closedEnd = log.Active.BaseOffset;
        long dueEnd = DueEnd(nowMs);
        if (log.Flush.IsDeferred && log.Active.Size > 0 && dueEnd > log.Active.BaseOffset)
            FirstAppend.PrepareAlone(log);
        return new KnownDue(Math.Min(dueEnd, closedEnd), limits);
    }

    /// <summary>Returns the offset below which segments are due, whether they are committed and tiered or not. Blocking.</summary>
    public long DueEnd(long nowMs)
    {
        LogSegment[] segments = log.Segments;
        int due = CountDue(segments, LogState.Floor(segments, log.LogStartOffset), segments.Length, Limits, nowMs);
        return due < segments.Length ? segments[due].BaseOffset : log.End.Offset;
    }

    /// <summary>Raises the log start past the segments that are due. Returns the number to <see cref="Remove"/>. Called with the lock held.</summary>
    public int Expire(long nowMs, bool isFollower, KnownDue? known = null)
    {
        ForgetTierIfOff();
        int below = ExpireBelowStart(nowMs);
        (long Bytes, long Ms, bool IsLocal) limits = Limits;
        int removable = CountRemovable(limits.IsLocal, isFollower),
            examined = known is not null && known.Limits == limits ? LogState.Floor(log.Segments, known.End) : 0;
        int due = CountDue(log.Segments, Math.Max(below, Math.Min(examined, removable)), removable, limits, nowMs);
        // The active segment of a copied log is only rolled: it is removed after its copy.
        if (due == log.Segments.Length && (!TryRoll(nowMs, isNeeded: due == 1) || limits.IsLocal))
            due--;
        if (due > below && !limits.IsLocal)
            RaiseStart(log.Segments[due].BaseOffset, isLeaders: !isFollower);
        return due;
    }

    /// <summary>Removes the first segments. Blocking. Called with <see cref="LogState.SwapGate"/> held, and no other lock.</summary>
    public void Remove(int count)
    {
        if (count == 0)
            return;
        log.Manifest.BeginAt(log.Segments[count].BaseOffset);
        for (int left = count; left > 0; left -= Storage.Limits.SegmentsPerStep)
        {
            if (left < count)
                LogDeletion.PauseBetweenSteps(log);
            lock (log.Gate)
            {
                if (log.Closed)
                    return;
                Delete(Math.Min(left, Storage.Limits.SegmentsPerStep));
            }
        }
    }

    /// <summary>Makes a log that is not tiered start with its local part. Called with the lock held.</summary>
    public void ForgetTierIfOff()
    {
        log.AssertHeld();
        if (log.Config.IsTiered)
            return;
        TieredEnd = 0;
        RaiseStart(log.Segments[0].BaseOffset);
    }

    /// <summary>
    /// Returns the number of segments below the log start, to <see cref="Remove"/>. A log whose records are all deleted is rolled first, so
    /// that its last segment is among them. If a full volume refuses that, the next run tries again. Called with the lock held.
    /// </summary>
    public int ExpireBelowStart(long nowMs)
    {
        long start = Math.Min(log.LogStartOffset, log.HighWatermark);
        // The metadata log reaches its start with snapshots, and keeps its last segment as in Kafka.
        if (start >= log.End.Offset && log.Active.Size > 0 && log.Partition != WellKnown.ClusterMetadata && !IsKept())
            TryRoll(nowMs, isNeeded: false);
        return LogState.Floor(log.Segments, start);

        bool IsKept() => log.Directory.DeletedTailKeptMs is > 0 and var keptMs && nowMs - SegmentAge.WrittenMs(log, log.Active) < keptMs;
    }

    /// <summary>Raises the log start, and records the epoch below one that a leader has set. Called with the lock held.</summary>
    public void RaiseStart(long offset, bool isLeaders = false)
    {
        log.AssertHeld();
        if (offset <= log.LogStartOffset)
            return;
        (log.LogStartOffset, log.StartEpoch) = (offset, isLeaders ? log.Epochs.EpochAt(offset - 1) : -1);
        if (log.Config.IsTiered)
            log.Directory.LogStartsChanged = true;
        log.Epochs.TruncateFromStart(offset);
        if (log.HighWatermark < offset)
            log.HighWatermark = offset;
        log.Producers.ForgetReplicated(offset);
        log.UpdateLastStableOffset();
        log.Touched = true;
    }

    private int CountRemovable(bool isLocal, bool isFollower)
    {
        LogSegment[] segments = log.Segments;
        // The leader of a mirror aborts the open transactions that it knows. A replica that starts over knows only those with records.
        long settled = log.Config.WriteMode == WriteMode.Clients ? log.HighWatermark : log.LastStableOffset,
            end = isFollower && !isLocal ? Math.Min(log.LogStartOffset, log.HighWatermark) : settled;
        int closed = LogState.Floor(segments, isLocal ? Math.Min(TieredEnd, end) : end);
        return closed == segments.Length - 1 && segments[closed].Size > 0 && end >= log.End.Offset ? closed + 1 : closed;
    }

    // Returns the index of the first segment from one to before another that stays: first by size, then by time.
    private int CountDue(LogSegment[] segments, int due, int end, (long Bytes, long Ms, bool IsLocal) limits, long nowMs)
    {
        if (limits.Bytes >= 0)
        {
            for (long size = segments.Skip(due).Sum(static each => (long)each.Size); due < end; due++)
            {
                if ((size -= segments[due].Size) < limits.Bytes)
                    break;
            }
        }

        while (limits.Ms >= 0 && due < end && IsTooOld(segments.AsSpan(due), limits.Ms, limits.IsLocal, nowMs))
            due++;
        return due;
    }

    // The largest timestamp of a segment may be lost with its damage, and the start of a leader's log deletes the intact copies of its
    // followers. A damaged segment therefore waits for the next one, and the last one for the time of its file.
    private bool IsTooOld(ReadOnlySpan<LogSegment> segments, long retentionMs, bool isLocal, long nowMs)
    {
        foreach (LogSegment segment in segments)
        {
            if (!IsExpired(segment) || (Examine(segment) && !IsExpired(segment)))
                return false;
            if (segment.Damage.Length == 0 && segment.HasFullIndexes)
                return true;
        }

        return nowMs - SegmentAge.WrittenMs(log, segments[^1]) > retentionMs;

        bool IsExpired(LogSegment segment)
        {
            long sinceMs = SegmentAge.LargestTimestampMs(log, segment);
            // A timestamp from the future would keep the segment, and all after it, on the disk although the tier has them (KAFKA-20609).
            return nowMs - (isLocal && sinceMs > nowMs ? SegmentAge.WrittenMs(log, segment) : sinceMs) > retentionMs;
        }
    }

    // Returns whether the age of the segment may have changed.
    private bool Examine(LogSegment segment)
    {
        if (segment == log.Active || segment.BaseOffset <= Volatile.Read(ref examinedBase))
            return false;
        SegmentAge.CompleteTimeIndex(log, segment);
        Volatile.Write(ref examinedBase, segment.BaseOffset);
        return true;
    }

    private void Delete(int count)
    {
        LogSegment[] segments = log.Segments;
        int removed = 0;
        try
        {
            for (; removed < count; removed++)
            {
                // In this order: a tiered log whose first segment lacks its snapshot after a crash has lost the producers before it.
                LogDeletion.Delete(log, segments.AsSpan(removed, 1));
                LogDeletion.DeleteSnapshot(log, segments[removed].BaseOffset);
            }
        }
        finally
        {
            // A full volume may refuse a new name. The segment stays in the list, below the log start, and the next run removes it.
            log.Segments = segments[removed..];
        }

        log.Damage.Save();
        log.Touched = true;
    }

    // Rolling needs space. On a full volume the older segments are removed first and free some.
    private bool TryRoll(long nowMs, bool isNeeded)
    {
        try
        {
            LogRoll.Roll(log, log.End.Offset, nowMs);
            return true;
        }
        catch (DiskException full) when (full.Failure == DiskFailure.Full && !isNeeded)
        {
            return false;
        }
    }

    /// <summary>Represents the offset below which the closed segments were found to exceed some limits.</summary>
    internal sealed record KnownDue(long End, (long Bytes, long Ms, bool IsLocal) Limits);
}
