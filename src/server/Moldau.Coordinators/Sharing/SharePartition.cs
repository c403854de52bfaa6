using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Sharing;

/// <summary>
/// Represents a partition as a share group consumes it (KIP-932): which records its members have locked, acknowledged and given back. Pure,
/// and not thread-safe.
/// </summary>
/// <remarks>
/// An acknowledgement takes effect when it is written: <see cref="TakeWrite"/> returns everything that has changed since the last write, and
/// <see cref="WriteEnded"/> completes it. There is one write at a time, so that the coordinator gets them in order. Until then the lock of
/// the records cannot expire; if the write fails, they are locked as before, or free if the time is over. Locks are not written: after a
/// change of the leader, records that were locked are delivered again. Nor are waits, which end with the leader.
/// </remarks>
public sealed class SharePartition
{
    /// <summary>The most offsets of other records that a fetch reads between two of its own.</summary>
    private const int GapMax = 500;

    private readonly RecordRangeMap ranges;
    private List<DeliveryBatch> acknowledged = [];

    // What has changed without an acknowledgement stays so if the write fails, and is written again.
    private List<DeliveryBatch> changed = [],
        writing = [];

    // Markers and gaps between acquired records. They cause no write, and go with the next one.
    private readonly List<DeliveryBatch> passed = [];

    // The start also moves without a change of records: when records are deleted, and over those of a write that seemed to have failed.
    private long savedStart,
        writingStart;
    private long lastWrite;
    private bool isWriting;

    // One for each cause.
    private List<ShareLoss>? losses;

    /// <summary>Initializes a partition.</summary>
    /// <param name="startOffset">The first offset to deliver.</param>
    /// <param name="batches">What has been written of the records after it.</param>
    public SharePartition(long startOffset, IEnumerable<DeliveryBatch> batches)
    {
        ranges = new RecordRangeMap(startOffset);
        savedStart = startOffset;
        foreach (DeliveryBatch batch in DeliveryBatch.Combine(batches, [], startOffset))
        {
            // Nothing was written of records that were locked. There may also be none.
            if (batch.FirstOffset > ranges.End)
                ranges.Append(new RecordRange(ranges.End, batch.FirstOffset - 1, DeliveryState.Available, 0));
            DeliveryState state = batch.State == DeliveryState.Acquired ? DeliveryState.Available : batch.State;
            ranges.Append(new RecordRange(batch.FirstOffset, batch.LastOffset, state, batch.DeliveryCount));
        }

        PassCompleted();
    }

    /// <summary>Gets the offset below which nothing is delivered any more.</summary>
    public long StartOffset => ranges.Start;

    /// <summary>Gets the offset after the last record that has been delivered.</summary>
    public long EndOffset => ranges.End;

    /// <summary>Gets when the next lock or wait ends, by the clock of the operations; null if there is none.</summary>
    public long? NextExpiryMs
    {
        get
        {
            long next = long.MaxValue;
            foreach (ref readonly RecordRange range in ranges.All)
            {
                if (range.IsHeld)
                    next = Math.Min(next, range.LockedUntilMs);
                else if (range.IsWaiting)
                    next = Math.Min(next, range.DueMs);
            }

            return next == long.MaxValue ? null : next;
        }
    }

    /// <summary>Gets the number of ranges between the offsets whose records have the same state.</summary>
    public int RangeCount => ranges.All.Length;

    /// <summary>Gets the number of records that wait for the end of their back-off.</summary>
    public long WaitingRecords => ranges.Count(static range => range.IsWaiting);

    /// <summary>Gets the records that have to be copied to the dead letter queue. The start does not pass them until then.</summary>
    public IEnumerable<DeadRecords> DeadLetters =>
        Ranges
            .Where(static range => range.State == DeliveryState.Archiving)
            .Select(static range => new DeadRecords(range.First, range.Last, range.Deliveries, range.Cause));

    internal IEnumerable<RecordRange> Ranges => ranges.Between(StartOffset, EndOffset);

    /// <summary>Returns the number of records that count towards <see cref="ShareLimits.RecordLocks"/>.</summary>
    public long InFlight(ShareLimits limits) =>
        limits.CountsUnfinished ? ranges.Count(static range => !range.State.IsFinal()) : EndOffset - StartOffset;

    /// <summary>Returns where to read records for a member; null if too many are unfinished.</summary>
    /// <param name="records">The number of records.</param>
    /// <param name="limits">The settings of the group.</param>
    public ShareFetchWindow? FindWork(int records, ShareLimits limits)
    {
        ShareFetchWindow? window = null;
        long found = 0;
        foreach (ref readonly RecordRange range in ranges.All)
        {
            if (!range.IsFree)
                continue;
            if (IsTooFar(range.First))
                return window;
            window = new ShareFetchWindow(window?.First ?? range.First, range.Last);
            found += range.Count;
            if (found >= records)
                return window;
        }

        long room = ranges.Room(limits);
        return room <= 0 || IsTooFar(EndOffset)
            ? window
            : new ShareFetchWindow(window?.First ?? EndOffset, EndOffset + Math.Min(room, records - found) - 1);

        // A response has all batches between its first and its last record, so distant ones are left to the next fetch.
        bool IsTooFar(long offset) => offset - window?.Last > GapMax;
    }

    /// <summary>Locks records for a member.</summary>
    /// <param name="nowMs">The time, by a clock that never goes back.</param>
    /// <param name="demand">What the member wants.</param>
    /// <param name="from">The offset that was read from.</param>
    /// <param name="batches">What was read, in order. There are no records between the batches.</param>
    /// <param name="limits">The settings of the group.</param>
    public IReadOnlyList<AcquiredRecords> Acquire(
        long nowMs,
        ShareFetchDemand demand,
        long from,
        IEnumerable<LogBatch> batches,
        ShareLimits limits
    )
    {
        var acquisition = new RecordAcquisition(ranges, demand, limits, nowMs);
        // The partition may have moved on since the records were read.
        long next = Math.Max(from, StartOffset);
        foreach (LogBatch batch in batches)
        {
            if (acquisition.IsOver || next > EndOffset)
                break;
            if (batch.Last < next)
                continue;
            PassOver(next, batch.IsDelivered ? batch.First - 1 : batch.Last, passed);
            if (batch.IsDelivered)
                acquisition.Add(Math.Max(next, batch.First), batch.Last);
            next = batch.Last + 1;
        }

        // No acknowledgement follows. Until they are written, they count as lag.
        if (acquisition.Acquired.Count == 0)
            SavePassed();
        PassCompleted();
        return acquisition.Acquired;
    }

    /// <summary>
    /// Handles what a member says of records. Changes nothing if one of them is refused: INVALID_REQUEST if it has never been delivered,
    /// INVALID_RECORD_STATE if the member has not locked it.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="member">The member id.</param>
    /// <param name="acknowledgements">The records, in order.</param>
    /// <param name="limits">The settings of the group.</param>
    /// <param name="write">The number of the write with which the acknowledgement takes effect; 0 if nothing has to be written.</param>
    public ErrorCode Acknowledge(
        long nowMs,
        string member,
        IReadOnlyList<Acknowledgement> acknowledgements,
        ShareLimits limits,
        out long write
    )
    {
        write = 0;
        long next = 0;
        foreach (Acknowledgement acknowledgement in acknowledgements)
        {
            ErrorCode error = acknowledgement.First < next ? ErrorCode.InvalidRecordState : Check(member, acknowledgement, limits);
            if (error != ErrorCode.None)
                return error;
            next = acknowledgement.Last + 1;
        }

        foreach (Acknowledgement acknowledgement in acknowledgements.Where(known => known.Last >= StartOffset))
        {
            foreach ((long first, long last, AcknowledgeType type) in acknowledgement.RunsFrom(StartOffset))
            {
                Apply(nowMs, first, last, type, acknowledgement.Cause, limits);
                if (type != AcknowledgeType.Renew)
                    write = lastWrite + 1;
            }
        }

        // The next leader would deliver the record again if it has ended here only, for instance because its lock has expired too often.
        if (write == 0 && acknowledgements.Any(known => known.First < StartOffset))
            write = FindUnsavedWrite();
        return ErrorCode.None;
    }

    /// <summary>Frees the records that a member has locked, because it has ended its session. They do not wait: it has not begun them.</summary>
    public void Release(string member, ShareLimits limits) => Abandon(0, member, limits with { Backoff = ReleaseBackoff.Off });

    /// <summary>Frees the records of a member whose connection is lost. They wait, because one of them may have made it crash.</summary>
    public void Abandon(long nowMs, string member, ShareLimits limits)
    {
        Free(nowMs, range => range.Member == member, limits);
        // If an acknowledgement that is being written fails, nobody repeats it.
        ranges.Change(range => range.Member == member, static range => range with { LockedUntilMs = 0 });
    }

    /// <summary>Frees the records whose locks have expired, and returns their number.</summary>
    public long ExpireLocks(long nowMs, ShareLimits limits) => Free(nowMs, range => range.LockedUntilMs <= nowMs, limits);

    /// <summary>Lets the records be delivered whose back-off is over.</summary>
    public void EndWaits(long nowMs) =>
        ranges.Change(range => range.IsWaiting && range.DueMs <= nowMs, static range => range with { DueMs = 0 });

    /// <summary>Returns what has to be written now; null if there is nothing, or a write has not ended yet.</summary>
    public ShareWrite? TakeWrite()
    {
        if (isWriting || (changed.Count + acknowledged.Count == 0 && StartOffset <= savedStart))
            return null;
        isWriting = true;
        lastWrite++;
        SavePassed();
        long start = StartOffset,
            complete = 0;
        foreach (ref readonly RecordRange range in ranges.All)
        {
            if (!range.Outcome.IsFinal())
                continue;
            if (range.First == start)
                start = range.Last + 1;
            else
                complete += range.Count;
        }

        var write = new ShareWrite(
            lastWrite,
            start,
            (int)Math.Min(complete, int.MaxValue),
            DeliveryBatch.Combine(changed, acknowledged, start)
        );
        (writing, writingStart, changed, acknowledged) = (changed, start, [], []);
        return write;
    }

    /// <summary>Called when the write has ended.</summary>
    /// <param name="isSaved">Whether it has succeeded. Otherwise its acknowledgements have no effect, as far as this leader knows.</param>
    public void WriteEnded(bool isSaved)
    {
        Invariant.That(isWriting);
        isWriting = false;
        if (isSaved)
            savedStart = writingStart;
        else
            changed.InsertRange(0, writing);
        writing = [];
        ranges.Change(range => range.Write == lastWrite, range => range.AfterWrite(isSaved));
        PassCompleted();
    }

    /// <summary>
    /// Called when records have been deleted from the log. Those that wait for a delivery are lost. A member may still accept those that it
    /// has locked, and rejected ones still get their dead letters.
    /// </summary>
    /// <param name="logStart">The offset of the first record in the log.</param>
    public void LogStartMoved(long logStart)
    {
        foreach (RecordRange range in ranges.Between(StartOffset, logStart - 1))
        {
            if (range.State == DeliveryState.Available)
                Lose(ShareLossCause.Deleted, range.First, range.Last);
        }

        if (logStart > EndOffset)
            Lose(ShareLossCause.Deleted, EndOffset, logStart - 1);
        PassOver(StartOffset, logStart - 1, changed);
        PassCompleted();
    }

    /// <summary>Returns the records that were given up since the last call. They must be reported before the next write is sent.</summary>
    public IReadOnlyList<ShareLoss> TakeLosses()
    {
        List<ShareLoss>? taken = losses;
        losses = null;
        return taken ?? (IReadOnlyList<ShareLoss>)[];
    }

    /// <summary>Gives up the records that wait for the dead letter queue, because the group has none any more.</summary>
    public void DropDeadLetters()
    {
        foreach (DeadRecords batch in DeadLetters.ToArray())
        {
            Lose(ShareLossCause.DeadLettersUnset, batch.FirstOffset, batch.LastOffset);
            DeadLettersCopied(batch);
        }
    }

    /// <summary>Called when records have been copied to the dead letter queue.</summary>
    public void DeadLettersCopied(in DeadRecords batch)
    {
        ranges.Change(batch.FirstOffset, batch.LastOffset, range =>
            range.State == DeliveryState.Archiving ? Save(range.In(DeliveryState.Archived), changed) : range
        );
        PassCompleted();
    }

    private ErrorCode Check(string member, in Acknowledgement acknowledgement, ShareLimits limits)
    {
        // The start may have passed records that were deleted, or whose acknowledgement was repeated.
        if (acknowledgement.Last < StartOffset)
            return ErrorCode.None;
        if (acknowledgement.Last >= EndOffset)
            return ErrorCode.InvalidRequest;
        if (!limits.CanRenew && acknowledgement.Types.Contains(AcknowledgeType.Renew))
            return ErrorCode.InvalidRecordState;
        return ranges.Between(acknowledgement.First, acknowledgement.Last).All(range => range.IsHeld && range.Member == member)
            ? ErrorCode.None
            : ErrorCode.InvalidRecordState;
    }

    // The write after which everything is saved that has changed without an acknowledgement; 0 if it is.
    private long FindUnsavedWrite() =>
        changed.Count > 0 ? lastWrite + 1
        : writing.Count > 0 ? lastWrite
        : 0;

    private void Apply(long nowMs, long first, long last, AcknowledgeType type, string? cause, ShareLimits limits)
    {
        if (type == AcknowledgeType.Renew)
        {
            ranges.Change(first, last, range => range with { LockedUntilMs = nowMs + limits.LockDurationMs });
            return;
        }

        ranges.Change(first, last, range =>
        {
            DeliveryState next = type switch
            {
                AcknowledgeType.Accept => DeliveryState.Acknowledged,
                AcknowledgeType.Release => AfterRelease(range, limits),
                AcknowledgeType.Reject => AfterRejection(range, limits),
                _ => DeliveryState.Archived,
            };
            Save(range.In(next), acknowledged);
            return range with
            {
                Next = next,
                Write = lastWrite + 1,
                DueMs = next == DeliveryState.Available ? limits.Backoff.DueMs(nowMs, range) : 0,
                Cause = next == DeliveryState.Archiving ? cause : null,
            };
        });
    }

    // Returns the number of records.
    private long Free(long nowMs, Func<RecordRange, bool> isFreed, ShareLimits limits)
    {
        long freed = 0;
        ranges.Change(
            range => range.IsHeld && isFreed(range),
            range =>
            {
                freed += range.Count;
                RecordRange next = Save(range.In(AfterRelease(range, limits)), changed);
                return next.IsFree ? next with { DueMs = limits.Backoff.DueMs(nowMs, range) } : next;
            }
        );
        PassCompleted();
        return freed;
    }

    private DeliveryState AfterRejection(in RecordRange range, ShareLimits limits)
    {
        if (!limits.HasDeadLetters)
            Lose(ShareLossCause.Rejected, range.First, range.Last);
        return limits.AfterRejection;
    }

    private DeliveryState AfterRelease(in RecordRange range, ShareLimits limits)
    {
        DeliveryState next = limits.AfterRelease(range.Deliveries);
        if (next == DeliveryState.Archived)
            Lose(ShareLossCause.DeliveryLimit, range.First, range.Last);
        return next;
    }

    private void Lose(ShareLossCause cause, long first, long last)
    {
        losses ??= [];
        var loss = new ShareLoss(cause, last - first + 1, first, last);
        if (losses.FindIndex(each => each.Cause == cause) is >= 0 and var index && losses[index] is var known)
            losses[index] = new(cause, known.Records + loss.Records, Math.Min(known.FirstOffset, first), Math.Max(known.LastOffset, last));
        else
            losses.Add(loss);
    }

    // Markers, aborted and deleted records, and offsets without a record.
    private void PassOver(long first, long last, List<DeliveryBatch> unsaved)
    {
        if (first > last)
            return;
        ranges.Change(first, last, range =>
            range.State == DeliveryState.Available ? Save(range.In(DeliveryState.Archived), unsaved) : range
        );
        if (last >= EndOffset)
            ranges.Append(Save(new RecordRange(EndOffset, last, DeliveryState.Archived, 0), unsaved));
    }

    // The coordinator cannot join finished ranges across offsets of which it knows nothing.
    private void SavePassed()
    {
        changed.AddRange(passed);
        passed.Clear();
    }

    private static RecordRange Save(RecordRange range, List<DeliveryBatch> unsaved)
    {
        DeliveryBatch.Append(unsaved, new DeliveryBatch(range.First, range.Last, range.State, range.Deliveries));
        return range;
    }

    private void PassCompleted()
    {
        long start = StartOffset;
        foreach (ref readonly RecordRange range in ranges.All)
        {
            if (!range.State.IsFinal())
                break;
            start = range.Last + 1;
        }

        ranges.MoveStart(start);
    }
}

/// <summary>Represents a write of a share partition's state.</summary>
/// <param name="Number">The number of the write.</param>
/// <param name="StartOffset">The start offset, as it will be once everything is written.</param>
/// <param name="CompleteCount">The number of records after it that need no delivery.</param>
/// <param name="Batches">The states of records that have changed.</param>
public sealed record ShareWrite(long Number, long StartOffset, int CompleteCount, IReadOnlyList<DeliveryBatch> Batches);
