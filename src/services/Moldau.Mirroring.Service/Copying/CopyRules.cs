using System.Buffers;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Contains what the leader knows when the source has answered.</summary>
/// <param name="LogEnd">The end of the log here.</param>
/// <param name="Run">The batches.</param>
/// <param name="SourceEnd">The high watermark of the source.</param>
/// <param name="Open">The producers with an open transaction here. Needed only where offsets are missing.</param>
/// <param name="MayHaveMissed">Whether the copy has been incomplete for as long as the source keeps tombstones and markers.</param>
internal sealed record CopyFacts(long LogEnd, FetchedRun Run, long SourceEnd, IReadOnlyList<ProducerInfo> Open, bool MayHaveMissed)
{
    /// <summary>Gets the log start offset of the source.</summary>
    public long SourceStart { get; init; }

    /// <summary>
    /// Gets whether the open transactions were fetched within that time. The source still has their markers then, since it keeps a marker
    /// that long after the records are gone.
    /// </summary>
    public bool HasRecentOpen { get; init; }

    /// <summary>Gets whether nothing has shown, since the last interruption, that the source continues the copy.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>Gets the schema ids in the batches if the registry could not be read before them; otherwise null.</summary>
    public IReadOnlyList<int>? MissingSchemaIds { get; init; }
}

/// <summary>Decides what follows from the answers of the source. Pure.</summary>
internal static class CopyRules
{
    /// <summary>Returns the position that must be committed before the batches are appended. It is the same object if that is the case.</summary>
    public static CopyPosition Fetched(CopyPosition position, CopyFacts facts)
    {
        (long logEnd, FetchedRun run) = (facts.LogEnd, facts.Run);
        Invariant.That(position.Stop is null && run.From >= logEnd && run.To >= run.From);
        position = Observed(position, facts);
        long free = FillTo(position, facts) - logEnd;
        if (free == 0 && run.Bytes.IsEmpty)
            return position;
        bool abortsOpen = AbortsOpen(position, facts);
        if (abortsOpen && facts.Open.Count > free)
            return Stop(position, StopKind.Undecided, logEnd, $"{facts.Open.Count} transactions are open before a gap of {free} offsets");
        if (facts.MayHaveMissed && run.HasHoles && logEnd > position.Start)
        {
            if (logEnd >= position.UncheckedTo)
                return Stop(
                    position,
                    StopKind.Compacted,
                    logEnd,
                    "the source has compacted records that waited longer than its delete.retention.ms"
                );
            if (facts.Open.Count > 0 && !abortsOpen && !facts.HasRecentOpen)
                return Stop(
                    position,
                    StopKind.Undecided,
                    logEnd,
                    "the source may have removed the marker of a transaction that is open here"
                );
        }

        var lost = new LostRange(Math.Max(logEnd, position.Start), position.SkipTo);
        if (lost.From < lost.To && !position.Gaps.Any(each => each.From <= lost.From && each.To >= lost.To))
            position = position with { Gaps = [.. position.Gaps, lost] };
        position = WithSchemaIds(position, facts.MissingSchemaIds);
        return WithEpochs(abortsOpen ? position.WithAborts(facts.Open.Select(static each => CopiedBatch.Describe(each))) : position, facts);
    }

    /// <summary>Returns the position after the source has told where the epoch of the last copied record ends.</summary>
    /// <remarks>An earlier epoch in the answer means that this leader never had the record, however long its log is.</remarks>
    public static CopyPosition Validated(CopyPosition position, long logEnd, int answeredEpoch, long epochEnd)
    {
        int epoch = position.EpochAt(logEnd - 1);
        return answeredEpoch == epoch && epochEnd >= logEnd
            ? position
            : Stop(
                position,
                StopKind.Truncated,
                logEnd,
                answeredEpoch == epoch
                    ? $"the source has lost its records from offset {epochEnd}, which were copied"
                    : $"the source has lost the records of its leader epoch {epoch}, which were copied"
            );
    }

    /// <summary>
    /// Returns the position if a new leader of the source has none of the copied offsets any more. It has forgotten their epochs too, and
    /// names its start as their end, also if it has had other records there.
    /// </summary>
    public static CopyPosition Forgotten(CopyPosition position, long logEnd, long sourceStart) =>
        !NeedsEvidence(position, logEnd, sourceStart) ? position
        : position.Stop is { IsAccepted: true, Kind: StopKind.Overtaken } || logEnd < position.SkipTo
            ? position with
            {
                UnconfirmedTo = logEnd,
            }
        : Stop(
            position,
            StopKind.Overtaken,
            logEnd,
            $"the source has deleted {(sourceStart > logEnd ? $"the offsets {logEnd} to {sourceStart - 1}, and " : "")}"
                + "all that was copied. Its new leader cannot tell whether it has had other records at those offsets"
        );

    /// <summary>Returns the position after the source has returned another record in place of the last copied one.</summary>
    public static CopyPosition Replaced(CopyPosition position, long logEnd) => position with { Stop = SourceChecks.Replaced(logEnd) };

    /// <summary>Returns the position after the source's leader epochs have stayed below that of the last copied record.</summary>
    public static CopyPosition Restarted(CopyPosition position, long logEnd) =>
        Stop(
            position,
            StopKind.Truncated,
            logEnd,
            "the source's leader epochs have begun again, so its topic was created again or restored"
        );

    /// <summary>Returns the position after the source has told the range of its log.</summary>
    /// <param name="position">The position.</param>
    /// <param name="logEnd">The end of the log here.</param>
    /// <param name="first">The first offset of the source; before the copy has begun, the first that the definition asks for.</param>
    /// <param name="end">Its high watermark.</param>
    /// <param name="isByTime">Whether the time in the definition leaves out records that the source has.</param>
    public static CopyPosition Located(CopyPosition position, long logEnd, long first, long end, bool isByTime)
    {
        Invariant.That(first <= end);
        long next = Math.Max(logEnd, position.SkipTo);
        if (!position.IsBegun && logEnd > 0)
            return Stop(position, StopKind.Undecided, logEnd, "the record of the copy's position is lost");
        if (!position.IsBegun)
            return first == position.Start
                ? position
                : position with
                {
                    Start = first,
                    SkipTo = first,
                    StartsAtTime = isByTime,
                    IsCatchingUp = first < end,
                };
        // The source has deleted more than the groups had read when the gap was accepted.
        if (position.Stop is { IsAccepted: true } && first > position.ConsentTo && first > next)
            return position with { Stop = SourceChecks.OfRange(next, first, end) };
        if (position.Stop is { IsAccepted: true } accepted)
            return accepted.Kind == StopKind.Overtaken
                ? position with
                {
                    Stop = null,
                    SkipTo = Math.Max(first, position.SkipTo),
                }
                : position with
                {
                    Stop = null,
                    UncheckedTo = end,
                };
        return SourceChecks.OfRange(next, first, end) is { } stop ? position with { Stop = stop } : position;
    }

    /// <summary>Returns a recorded position without a stop of 2dbd0536 for a batch that is now cut.</summary>
    public static CopyPosition Loaded(CopyPosition position) =>
        position.Stop?.Reason.EndsWith("across the end of the copy", StringComparison.Ordinal) == true
            ? position with
            {
                Stop = null,
            }
            : position;

    /// <summary>Returns what to append, in order: markers and empty batches for the missing offsets, and the adopted batches.</summary>
    /// <remarks>Offsets in a segment are 31 bits from its base, so no append spans more.</remarks>
    public static List<ReadOnlyMemory<byte>> Appends(CopyPosition position, CopyFacts facts, long nowMs)
    {
        Invariant.That(position is { IsBegun: true, Stop: null } && facts.Run.From >= facts.LogEnd);
        var appends = new AppendList(facts.LogEnd, new LeaderEpoch(position.LeaderEpoch));
        Memory<byte> bytes = facts.Run.Bytes;
        var walk = new RecordBatchEnumerator(bytes.Span);
        while (walk.MoveNext())
            CopiedBatch.Adopt(bytes.Span.Slice(walk.Position, walk.CurrentBytes.Length), appends.Epoch);
        if (!facts.Run.HasHoles && facts.Run.From == facts.LogEnd && facts.Run.To - facts.LogEnd <= int.MaxValue)
            return bytes.IsEmpty ? [] : [bytes];
        foreach (ProducerInfo open in AbortsOpen(position, facts) ? facts.Open : [])
            appends.Add(CopiedBatch.Abort(open, appends.End, appends.Epoch, nowMs));
        appends.FillTo(FillTo(position, facts));
        for (walk = new RecordBatchEnumerator(bytes.Span); walk.MoveNext() && appends.FillTo(walk.Current.BaseOffset); )
            appends.Add(walk.CurrentBytes);
        return appends.Finish();
    }

    // The facts that any answer gives, also one without records.
    private static CopyPosition Observed(CopyPosition position, CopyFacts facts)
    {
        long logEnd = facts.LogEnd;
        if (!position.IsBegun)
            position = position with { IsBegun = true };
        if (facts.IsUnconfirmed && NeedsEvidence(position, logEnd, facts.SourceStart))
            position = position with { UnconfirmedTo = logEnd };
        return facts.SourceStart == logEnd && logEnd > Math.Max(position.Start, position.DeletedTo)
            ? position with
            {
                DeletedTo = logEnd,
            }
            : position;
    }

    private static bool NeedsEvidence(CopyPosition position, long logEnd, long sourceStart) =>
        logEnd > Math.Max(position.Start, position.UnconfirmedTo) && (sourceStart != logEnd || position.DeletedTo < logEnd);

    private static CopyPosition WithSchemaIds(CopyPosition position, IReadOnlyList<int>? missing)
    {
        IReadOnlyList<int> known = position.MissingSchemaIds ?? [];
        int[]? all = missing is null ? null : [.. known.Union(missing).Take(SchemaIds.CountMax)];
        // An empty list is recorded too, since not all ids can be found.
        return all?.Length == position.MissingSchemaIds?.Count ? position : position with { MissingSchemaIds = all };
    }

    // Without a batch it is unknown where the next one begins, unless the source has none.
    private static long FillTo(CopyPosition position, CopyFacts facts) =>
        !facts.Run.Bytes.IsEmpty ? facts.Run.From
        : facts.SourceEnd == position.SkipTo ? Math.Max(facts.LogEnd, position.SkipTo)
        : facts.LogEnd;

    // Their markers may be among the offsets that are skipped. Left open, they would end as the producer's next transaction does.
    private static bool AbortsOpen(CopyPosition position, CopyFacts facts) =>
        facts.LogEnd < position.SkipTo && FillTo(position, facts) > facts.LogEnd;

    private static CopyPosition WithEpochs(CopyPosition position, CopyFacts facts)
    {
        List<(int Epoch, long Offset)> epochs = facts.Run.Epochs is [var (first, _), .. var later]
            ? [(first, facts.LogEnd), .. later]
            : [(-1, facts.LogEnd)];
        long end = Math.Max(facts.Run.To, facts.LogEnd + 1);
        // The epoch can change only where one of the two lists has an entry.
        bool isKnown = epochs
            .Select(static each => each.Offset)
            .Concat(position.Epochs.Select(static each => each.Offset).Where(offset => offset > facts.LogEnd && offset < end))
            .All(offset => position.EpochAt(offset) == epochs.FindLast(each => each.Offset <= offset).Epoch);
        return isKnown
            ? position
            : position with
            {
                Epochs =
                [
                    .. position.Epochs.Where(each => each.Offset < facts.LogEnd).TakeLast(Limits.EarlierEpochs),
                    .. epochs.Select(each => new SourceEpoch(each.Epoch, each.Offset, position.LeaderEpoch)),
                ],
            };
    }

    private static CopyPosition Stop(CopyPosition position, StopKind kind, long offset, string reason) =>
        position with
        {
            Stop = new CopyStop(kind, offset, reason),
        };

    private sealed class AppendList(long start, LeaderEpoch epoch)
    {
        private readonly List<ReadOnlyMemory<byte>> all = [];
        private ArrayBufferWriter<byte> current = new();
        private long currentStart = start;

        public LeaderEpoch Epoch => epoch;

        public long End { get; private set; } = start;

        public void Add(ReadOnlySpan<byte> batch)
        {
            Invariant.That(new RecordBatchHeader(batch).BaseOffset == End);
            long end = new RecordBatchHeader(batch).LastOffset + 1;
            if (end - currentStart > int.MaxValue)
            {
                all.Add(current.WrittenMemory);
                (current, currentStart) = (new(), End);
            }

            current.Write(batch);
            End = end;
        }

        // Returns false if the rest has to wait for the next response.
        public bool FillTo(long offset)
        {
            while (End < offset && all.Count < Limits.AppendsPerResponse)
                Add(GapBatch.Create(End, Math.Min(offset, End + int.MaxValue), epoch));
            return End == offset;
        }

        public List<ReadOnlyMemory<byte>> Finish() => current.WrittenCount == 0 ? all : [.. all, current.WrittenMemory];
    }
}
