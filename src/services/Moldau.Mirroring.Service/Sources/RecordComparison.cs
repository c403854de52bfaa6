using Moldau.Protocol.Batches;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>Contains what may explain that a record is on one side only, or is aborted only here.</summary>
internal sealed record Explanations
{
    public long NowMs { get; init; }

    /// <summary>Gets the log start offset of the copy.</summary>
    public long CopyStart { get; init; }

    /// <summary>Gets the timestamp up to which retention, or a client, may have deleted records below <see cref="CopyStart"/>.</summary>
    public long ExpiredMs { get; init; } = long.MinValue;

    public bool IsSourceCompacted { get; init; }

    /// <summary>Gets the <c>delete.retention.ms</c> of the copy; null if it is not compacted.</summary>
    public long? TombstoneMs { get; init; }

    /// <summary>Gets when clients began to write to the copy; null if they cannot.</summary>
    public long? EndedMs { get; init; }

    public IReadOnlyList<LostRange> Gaps { get; init; } = [];

    public IReadOnlyList<OpenTransaction> Aborts { get; init; } = [];
}

/// <summary>Compares the records of both sides as consumers get them. Pure, and shares no code with the copying.</summary>
/// <remarks>
/// A compacted log may lack markers, aborted records, records without a key, and old tombstones. It may lack any other record only if a
/// later one has its key. Otherwise the two sides disagree about the latest value of that key.
/// </remarks>
internal sealed class RecordComparison(Explanations facts, OpenKeys open)
{
    private readonly List<Difference> differences = [];
    private long equal,
        explained,
        lastEqual = -1;

    /// <summary>Gets the bytes of the records that were decoded.</summary>
    public long DecodedBytes { get; private set; }

    /// <summary>Compares the records from an offset on, or looks among them for the open keys.</summary>
    /// <param name="source">The batches of the source.</param>
    /// <param name="copy">The batches of the copy.</param>
    /// <param name="from">The first offset.</param>
    /// <param name="to">The offset up to which both cursors have all that their logs have.</param>
    /// <param name="isCopied">Whether the offsets should be equal. Beyond the copied end, each side has records of its own.</param>
    /// <returns>The offset with which to continue.</returns>
    /// <exception cref="RecordFormatException">Records are damaged.</exception>
    /// <remarks>After a <see cref="Protocol.Compression.DecompressionLimitException"/>, the same call continues.</remarks>
    public long Compare(LogCursor source, LogCursor copy, long from, long to, bool isCopied)
    {
        while (Math.Min(source.Offset, copy.Offset) is var offset && offset < to)
        {
            if ((DecodedBytes >= Limits.ComparisonBytes && offset > from) || open is { ResumeAt: not null, Count: 0 })
                return offset;
            if (isCopied && open.IsFull)
                open.ResumeAt ??= Math.Max(offset, from);
            (bool isThere, bool isHere) = (source.Offset == offset, copy.Offset == offset);
            if (isCopied && isThere && isHere && offset >= from && SkipEqualBatches(source, copy, to))
                continue;
            if (isThere && !source.IsInBatch)
                source.Advance();
            else if (isHere && !copy.IsInBatch)
                copy.Advance();
            else
                Take(isThere ? source : null, isHere ? copy : null, offset >= from, isCopied);
        }

        return to;
    }

    /// <summary>Passes over offsets that are not read. The later records of the open keys may be among them.</summary>
    public void Skip(long offsetsOfOneSide) => explained += offsetsOfOneSide + open.RemoveAll().Length;

    /// <summary>Reports the keys that are still open, after both logs were read to their ends.</summary>
    public void CloseKeys()
    {
        lastEqual = long.MaxValue;
        foreach ((long offset, bool isOfSource) in open.RemoveAll())
            Differ(
                offset,
                offset + 1,
                isOfSource ? "the copy lacks the latest record of a key" : "the copy has a key that the source has deleted, or never had"
            );
    }

    /// <summary>Adds a difference, or extends the last one.</summary>
    public void Differ(long from, long to, string reason)
    {
        if (differences is [.., var last] && last.Reason == reason && (last.To == from || (lastEqual < last.From && last.To < from)))
            differences[^1] = last with { To = to };
        else if (differences.Count < Limits.Differences)
            differences.Add(new Difference(from, to, reason));
    }

    public Comparison ToResult(long next, long end) =>
        new(next, end, equal, differences) { Explained = explained, OpenKeys = open.ToBytes() };

    /// <summary>Returns in what two records differ; null if they are equal.</summary>
    public static string? PartThatDiffers(in Record one, in Record other) =>
        one.Key != other.Key ? "keys"
        : one.Value != other.Value ? "values"
        : one.TimestampMs != other.TimestampMs ? "timestamps"
        : !HaveEqualHeaders(one, other) ? "headers"
        : null;

    private static bool HaveEqualHeaders(in Record one, in Record other)
    {
        RecordHeaders.Enumerator others = other.Headers.GetEnumerator();
        foreach (RecordHeader header in one.Headers)
        {
            if (!others.MoveNext() || !header.Key.Span.SequenceEqual(others.Current.Key.Span) || header.Value != others.Current.Value)
                return false;
        }

        return !others.MoveNext();
    }

    // Equal bytes need no decompression, unless keys are looked for.
    private bool SkipEqualBatches(LogCursor source, LogCursor copy, long to)
    {
        if (source.IsInBatch || copy.IsInBatch || open.Count > 0 || source.Header.IsLegacy || source.Header.LastOffset >= to)
            return false;
        Range offsetsAndTimes = RecordBatchLayout.LastOffsetDelta..RecordBatchLayout.ProducerId;
        if (
            source.Header.Attributes.WithoutDeleteHorizon().Value != copy.Header.Attributes.WithoutDeleteHorizon().Value
            || (source.Outcome != copy.Outcome && source.Outcome != Outcome.Undecided && copy.Outcome != Outcome.Undecided)
            || !source.Batch[offsetsAndTimes].SequenceEqual(copy.Batch[offsetsAndTimes])
            || !source.Batch[RecordBatchLayout.Count..].SequenceEqual(copy.Batch[RecordBatchLayout.Count..])
        )
            return false;
        lastEqual = source.Header.LastOffset;
        equal += source.Outcome == Outcome.Marker ? 0 : source.Header.Count!.Value;
        source.SkipBatch();
        copy.SkipBatch();
        return true;
    }

    // Handles the records at one offset, and moves past them.
    private void Take(LogCursor? source, LogCursor? copy, bool counts, bool isCopied)
    {
        if (counts && isCopied && open.ResumeAt is not null)
        {
            Search(source, copy);
        }
        else if (counts && isCopied && (source is null || copy is null))
        {
            TakeSingle((source ?? copy)!, isOfSource: copy is null);
        }
        else if (counts)
        {
            // The copy's cleaner has not seen what only the source has beyond the copied end.
            if (isCopied || source is not { Record.Key: { HasValue: true } key } || !open.IsOfSource(key.Span))
                Supersede(source);
            Supersede(copy);
            if (isCopied)
                TakeBoth(source!, copy!);
        }

        DecodedBytes += counts ? (source ?? copy)!.Record.SizeInBytes : 0;
        source?.Advance();
        copy?.Advance();
    }

    // A tombstone that one side lacks, although it has the record before it, stays open: the later pass cannot know of that record.
    private void Search(LogCursor? source, LogCursor? copy)
    {
        LogCursor side = (source ?? copy)!;
        bool isOfSource = copy is null;
        if (Supersede(side) == !isOfSource && (source is null || copy is null) && !side.Record.Value.HasValue)
            open.Add(side.Record.Key.Span, side.Offset, isOfSource);
    }

    // Returns whether the record that this one replaces was the source's; null if its key was not open.
    private bool? Supersede(LogCursor? side)
    {
        bool? replaced = side is { Outcome: Outcome.Visible or Outcome.Undecided, Record.Key: { HasValue: true } key }
            ? open.Remove(key.Span)
            : null;
        explained += replaced is null ? 0 : 1;
        return replaced;
    }

    private void TakeBoth(LogCursor source, LogCursor copy)
    {
        string? part = PartThatDiffers(source.Record, copy.Record);
        string? reason = (source.Outcome, copy.Outcome) switch
        {
            (Outcome.Marker, Outcome.Marker) => part is null ? null
            : part == "keys" ? "one side commits a transaction that the other aborts"
            : "the markers of a transaction differ",
            (Outcome.Marker, _) or (_, Outcome.Marker) => "one side has a record, and the other the marker of a transaction",
            _ when part is not null => $"the {part} differ",
            _ when source.Header.IsTransactional != copy.Header.IsTransactional => "the records are in a transaction on one side only",
            (Outcome.Aborted, Outcome.Visible) => "the records are aborted at the source, and committed here",
            (Outcome.Visible, Outcome.Aborted) when !IsListedAbort(source) => "the records are committed at the source, and aborted here",
            _ => null,
        };
        if (reason is not null)
            Differ(source.Offset, source.Offset + 1, reason);
        else if ((source.Outcome, copy.Outcome) is (Outcome.Visible, Outcome.Aborted))
            explained++;
        else
            (lastEqual, equal) = (source.Offset, equal + (source.Outcome == Outcome.Marker ? 0 : 1));
    }

    private void TakeSingle(LogCursor side, bool isOfSource)
    {
        (long offset, Record record) = (side.Offset, side.Record);
        bool isCompacted = isOfSource ? facts.TombstoneMs is not null : facts.IsSourceCompacted,
            isDeleted = offset < facts.CopyStart;
        // A cleaner removes the earlier records of a key before its tombstone.
        bool isOutlived = Supersede(side) == !isOfSource;
        if ((isDeleted && record.TimestampMs <= facts.ExpiredMs) || facts.Gaps.Any(gap => gap.From <= offset && offset < gap.To))
            explained += side.Outcome == Outcome.Marker ? 0 : 1;
        else if (isDeleted && (!isCompacted || facts.ExpiredMs == long.MinValue))
            Differ(offset, offset + 1, "the copy has deleted records that the source has, and its retention does not explain that");
        else if (!isCompacted)
            Differ(offset, offset + 1, isOfSource ? "the copy lacks records that the source has" : "the source lacks records of the copy");
        else if (side.Outcome != Outcome.Visible || !record.Key.HasValue || (!isOutlived && MayHaveExpired(side, isOfSource)))
            explained += side.Outcome == Outcome.Marker ? 0 : 1;
        else
            open.Add(record.Key.Span, offset, isOfSource);
    }

    // Whether a cleaner may have removed a record although neither log has a later one with its key.
    private bool MayHaveExpired(LogCursor side, bool isOfSource)
    {
        bool isTombstone = !side.Record.Value.HasValue;
        if (!isOfSource)
            return isTombstone;
        long ageMs = facts.NowMs - side.Record.TimestampMs;
        // After the end, a client here may have written the tombstone.
        return (isTombstone && (ageMs < 0 || ageMs >= facts.TombstoneMs))
            || facts.NowMs - facts.EndedMs >= facts.TombstoneMs
            || IsListedAbort(side);
    }

    // The mirror's marker follows the copied end, or is in the next gap.
    private bool IsListedAbort(LogCursor source)
    {
        (long producer, long offset) = (source.Header.ProducerId, source.Offset);
        return source.Header.IsTransactional
            && facts.Aborts.Any(each =>
                each.ProducerId == producer
                && each.FirstOffset <= offset
                && !facts.Gaps.Any(gap => each.FirstOffset < gap.From && gap.From <= offset)
            );
    }
}
