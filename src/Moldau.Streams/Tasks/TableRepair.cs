using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Tasks;

internal enum RepairStep
{
    /// <summary>The task can process records.</summary>
    None,
    Worked,
    Waits,
}

/// <inheritdoc cref="TableRepair{TKey, TValue}"/>
internal interface ITableRepair
{
    /// <summary>Gets whether the table has a gap before it, or is within one.</summary>
    bool IsActive { get; }

    /// <summary>Gets the offset to commit meanwhile. It stays before a gap until that is dealt with, so the next task finds it again.</summary>
    long? NextOffset { get; }

    void Note(LogGap gap);

    /// <summary>Does one step of what must precede the next record of the task.</summary>
    RepairStep Step();

    /// <summary>Begins a survey if a record of a stream could need its result. Returns whether the record has to wait.</summary>
    bool TryPrecedeJoin();
}

/// <summary>
/// Rebuilds a table from what compaction has left of records that its task had not read. Such a gap lasts up to the end that the partition has at
/// that moment, because any record before it may have replaced a removed one.
/// </summary>
/// <remarks>
/// A survey reads up to that end without processing, notes the first record of each key, and returns. If tombstones may have expired, it begins at
/// offset 0, and the rows whose keys it has not seen are deleted. If a stream is joined within the gap, a key without a row gets its first one.
/// The notes are entries of the local files only: another task makes its own survey.
/// </remarks>
internal sealed class TableRepair<TKey, TValue> : ITableRepair
{
    // The rows of the table begin with a lower byte.
    private const byte Tag = 2;

    private readonly TaskContext task;
    private readonly SourceQueue<TKey, TValue> source;
    private readonly RowCache<TKey, TValue> rows;
    private readonly StateCodec<TKey> keys;
    private readonly string changelog;
    private readonly long emptyAtMs;
    private readonly ByteWriter noteKey = new();
    private readonly ByteWriter note = new();

    // A gap that the task has not reached yet, whether it has reached one, and where that ends.
    private LogGap? ahead;
    private bool hasEntered;
    private long? endOffset;

    // Where the task continues after the survey and the deletions.
    private long? resumeOffset;
    private bool deletesUnseen;
    private IEnumerator<StoredEntry>? remaining;
    private bool isSurveyed;

    public TableRepair(
        TaskContext task,
        SourceQueue<TKey, TValue> source,
        RowCache<TKey, TValue> rows,
        StateCodec<TKey> keys,
        string changelog
    )
    {
        (this.task, this.source, this.rows, this.keys, this.changelog) = (task, source, rows, keys, changelog);
        IncompleteUntilMs = task.Memory.Note(TaskMemory.ShortKey('i', source.Partition.Topic), () =>
            IncompleteUntilMs < 0 ? null : IncompleteUntilMs
        ) ?? -1;
        (source.Repair, emptyAtMs) = (this, IsEmpty ? task.WallTimeMs : -1);
        DeleteNotes();
    }

    /// <summary>Gets or sets whether a stream is joined with the table.</summary>
    public bool IsJoined { get; set; }

    /// <summary>Gets the time before which records may need rows that were removed; <see cref="long.MaxValue"/> within a gap.</summary>
    public long IncompleteUntilMs { get; private set; }

    public bool IsActive => ahead is not null || IsWithinGap;

    public long? NextOffset => resumeOffset ?? (source.HeadOffset > ahead?.Offset ? ahead!.Value.Offset : source.HeadOffset);

    private bool IsWithinGap => IncompleteUntilMs == long.MaxValue;

    private bool IsEmpty => KeyValueLayout.ReadPage(rows.Store.Reader, [], [], 1).Count == 0;

    private IOrderedStore Notes => rows.Store.Local;

    public void Note(LogGap gap)
    {
        if (!gap.IsCompacted)
            deletesUnseen = false;
        else if ((resumeOffset is null || isSurveyed) && (!hasEntered || gap.Offset >= endOffset))
            ahead ??= gap;
    }

    public RepairStep Step()
    {
        if (ahead is { } gap && resumeOffset is null && source.HeadOffset >= gap.Offset)
            Enter(gap);
        if (!IsWithinGap)
            return RepairStep.None;
        if (source.IsAtEnd)
            endOffset ??= source.Position;
        if (resumeOffset is not null)
            return isSurveyed ? DeleteNextUnseen() : SurveyNext();
        if (source.HeadOffset >= endOffset)
        {
            (IncompleteUntilMs, task.NeedsCommit) = (source.TimeMs, true);
            DeleteNotes();
        }

        return RepairStep.None;
    }

    public bool TryPrecedeJoin()
    {
        if (!IsJoined || !IsWithinGap || isSurveyed)
            return false;
        BeginSurvey(source.HeadOffset!.Value, source.HeadOffset.Value);
        return true;
    }

    /// <summary>Completes a lookup for a record before <see cref="IncompleteUntilMs"/>.</summary>
    public Row<TValue> Complete(ReadOnlySpan<byte> key, Row<TValue> found)
    {
        source.Gaps.Report(isCompacted: true, source.NextOffset ?? -1);
        if (found.Value.HasValue || !isSurveyed || !Notes.TryGet(NoteKey(key), out ReadOnlyMemory<byte> first) || first.Span[0] == 0)
            return found;
        task.LaterRowMs = EpochTime.MaxMs;
        return task.LookupTimeMs == EpochTime.MaxMs ? new(new(rows.Values.Read(first[1..])), source.TimeMs) : found;
    }

    /// <summary>Notes that a record of a key is processed, from which on its history is complete.</summary>
    public void Pass(ReadOnlySpan<byte> key)
    {
        if (isSurveyed)
            Notes.Delete(NoteKey(key));
    }

    private void Enter(LogGap gap)
    {
        (ahead, hasEntered, endOffset, IncompleteUntilMs, task.NeedsCommit) = (null, true, null, long.MaxValue, true);
        DeleteNotes();

        // A tombstone in the gap was written after the last processed record. It stays for delete.retention.ms after its row has gone.
        if (IsEmpty || task.WallTimeMs - Math.Max(source.TimestampMs, emptyAtMs) < task.TombstoneMs(source.Partition.Topic))
            return;

        // After retention, a key that the topic lacks need not have been deleted.
        deletesUnseen = gap.LogStart == 0;
        if (deletesUnseen)
            BeginSurvey(0, gap.Offset);
        else
            source.Gaps.Report(isCompacted: true, gap.Offset);
    }

    private void BeginSurvey(long from, long resume)
    {
        (ahead, endOffset, resumeOffset) = (null, null, resume);
        source.Seek(from);
    }

    private RepairStep SurveyNext()
    {
        if (source.HeadOffset >= endOffset)
        {
            isSurveyed = true;
            source.Seek(resumeOffset!.Value);
            return RepairStep.Worked;
        }

        if (source.Count == 0 || source.PeekTime() is null)
            return RepairStep.Waits;
        task.NeedsCommit = true;
        bool isAhead = source.HeadOffset >= resumeOffset;
        (NullableBytes rawKey, Maybe<TKey> key, Maybe<TValue> value) = source.TakeFirst();

        // A key that cannot be read now may have a row from when it could.
        if (!rawKey.HasValue || Notes.TryGet(NoteKey(key.HasValue ? keys.Write(key.Value).Span : rawKey.Span), out _))
            return RepairStep.Worked;
        NullableBytes row = isAhead && IsJoined ? rows.Values.WriteOrNull(value) : NullableBytes.Null;
        Notes.Put(noteKey.Span, row.HasValue ? note.Reset().Byte(1).Bytes(row.Span).Span : [0]);
        return RepairStep.Worked;
    }

    private RepairStep DeleteNextUnseen()
    {
        if (!deletesUnseen || !(remaining ??= KeyValueLayout.ReadAll(rows.Store.Reader, [], []).GetEnumerator()).MoveNext())
        {
            (resumeOffset, deletesUnseen, remaining, task.NeedsCommit) = (null, false, null, true);
            return RepairStep.Worked;
        }

        (ReadOnlyMemory<byte> key, StoredValue stored) = remaining.Current;
        if (Notes.TryGet(NoteKey(key.Span), out _))
            return RepairStep.Worked;
        source.Gaps.Report(isCompacted: true, resumeOffset!.Value);
        task.Resume(task.OriginInStore(changelog, key.Span, stored.Value.Span, stored.TimeMs));
        source.SendTombstone(keys.Read(key));
        return RepairStep.Worked;
    }

    private void DeleteNotes()
    {
        isSurveyed = false;
        bool hasNotes;
        using (IStoreCursor cursor = Notes.Scan([Tag], [Tag + 1]))
            hasNotes = cursor.MoveNext();
        if (hasNotes)
            Notes.DeleteRange([Tag], [Tag + 1]);
    }

    private ReadOnlySpan<byte> NoteKey(ReadOnlySpan<byte> key) => noteKey.Reset().Byte(Tag).Bytes(key).Span;
}
