using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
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

    /// <summary>Gets whether its gap is only the past of a topic that is read for the first time.</summary>
    bool IsFirstLoad { get; }

    void Note(LogGap gap);

    /// <summary>Does one step of what must precede the next record of the task.</summary>
    RepairStep Step();

    /// <summary>Begins a survey if a record of a stream could need its result. Returns whether the record has to wait.</summary>
    bool TryPrecedeJoin();
}

/// <summary>Tells a join of a stream what a table lacks.</summary>
internal interface ITableRepair<in TKey>
{
    /// <summary>Gets or sets whether a stream is joined with a table of the topic.</summary>
    bool IsJoined { get; set; }

    /// <summary>Gets the time before which records may need rows that were removed; <see cref="long.MaxValue"/> within a gap.</summary>
    long IncompleteUntilMs { get; }

    /// <summary>Returns whether the first record that is left of a key within the gap has a value, and is not processed yet.</summary>
    bool HasUpcoming(TKey key);

    /// <summary>Reports the gap if a lookup before <see cref="IncompleteUntilMs"/> may have missed a row.</summary>
    /// <param name="timeMs">The time of the lookup.</param>
    /// <param name="hasRow">Whether the key had a row at that time.</param>
    /// <param name="hasLaterRow">Whether its first row is a later one.</param>
    void Review(long timeMs, bool hasRow, bool hasLaterRow);
}

/// <summary>The store of a table that is made of the records of an input topic.</summary>
/// <param name="Rows">The store.</param>
/// <param name="Keys">The codec of its keys.</param>
/// <param name="Changelog">Its changelog.</param>
/// <param name="IsOneToOne">Whether each record of the topic replaces or deletes the row of its key.</param>
internal sealed record RepairedStore<TKey>(LoggedStore Rows, StateCodec<TKey> Keys, string Changelog, bool IsOneToOne);

/// <summary>
/// Rebuilds the tables of a topic from what compaction has left of records that their task had not read. Such a gap lasts up to the end that the
/// partition has at that moment, because any record before it may have replaced a removed one.
/// </summary>
/// <remarks>
/// A survey reads up to that end without processing, notes the first record of each key, and returns. If tombstones may have expired, it begins at
/// offset 0, and the rows whose keys it has not seen are deleted. If a stream is joined within the gap, a key without a row gets its first one.
/// The notes are entries of the local files only. The next task keeps them if they were left at its offset, and otherwise makes its own survey.
/// </remarks>
internal sealed class TableRepair<TKey, TValue> : ITableRepair, ITableRepair<TKey>, ICache
{
    // The rows of the table begin with a lower byte.
    private const byte Tag = 2;

    private readonly TaskContext task;
    private readonly SourceQueue<TKey, TValue> source;
    private readonly StateCodec<TKey> keys;
    private readonly StateCodec<TValue> values;
    private readonly IOrderedStore notes;
    private readonly ByteWriter noteKey = new();
    private readonly ByteWriter note = new();

    // A store in which a lost tombstone leaves a row behind, and whether any other lacks the rows of some records.
    private RepairedStore<TKey>? copy;
    private bool isFiltered;

    // The wall time since which the topic has had a record of each row.
    private long verifiedAtMs;

    // A gap that the task has not reached yet, whether it has reached one, and where that ends.
    private LogGap? ahead;
    private bool hasEntered;
    private long? endOffset;

    // Where the task continues after the survey and the deletions.
    private long? resumeOffset;
    private bool isSurveying;
    private long? deletesUnseenSinceMs;
    private IEnumerator<StoredEntry>? remaining;

    // The offset up to which the notes are complete, and the one at which they were last saved.
    private long surveyedUntil = -1;
    private long? savedAtOffset;

    /// <summary>Initializes the repair of a partition, which keeps its notes in the first store that the partition feeds.</summary>
    public TableRepair(TaskContext task, SourceQueue<TKey, TValue> source, RepairedStore<TKey> first)
    {
        string topic = source.Partition.Topic;
        (this.task, this.source, keys, values, notes) = (task, source, first.Keys, source.NewValueCodec(), first.Rows.Local);
        IncompleteUntilMs = task.Memory.Note(TaskMemory.ShortKey('i', topic), () => IncompleteUntilMs < 0 ? null : IncompleteUntilMs) ?? -1;
        verifiedAtMs = task.Memory.Note(TaskMemory.ShortKey('j', topic), () => verifiedAtMs > source.TimestampMs ? verifiedAtMs : null)
            ?? -1;
        IsFirstLoad =
            task.Memory.Note(TaskMemory.ShortKey('o', topic), () => IsFirstLoad && IncompleteUntilMs >= 0 ? 0 : null) is not null
            || IncompleteUntilMs < 0;
        task.Caches.Add(this);
        ByteReader? mark = IsWithinGap && notes.TryGet(MarkKey, out ReadOnlyMemory<byte> saved) ? new(saved) : null;
        if (mark is not null && mark.Int64() == task.CommittedOffsetOf(topic))
            surveyedUntil = mark.Int64();
        else
            DeleteNotes();
    }

    public bool IsJoined { get; set; }

    public bool IsFirstLoad { get; private set; }

    public long IncompleteUntilMs { get; private set; }

    public bool IsActive => ahead is not null || IsWithinGap;

    public long? NextOffset => resumeOffset ?? (source.HeadOffset > ahead?.Offset ? ahead!.Value.Offset : source.HeadOffset);

    public bool IsWithinGap => IncompleteUntilMs == long.MaxValue;

    private static ReadOnlySpan<byte> MarkKey => [Tag + 1];

    // The note of a key that has no upcoming row.
    private static ReadOnlySpan<byte> Seen => [0];

    private long TombstoneMs => task.TombstoneMs(source.Partition.Topic);

    private bool HasRows => copy is not null && KeyValueLayout.ReadPage(copy.Rows.Reader, [], [], 1).Count > 0;

    /// <summary>Adds a store that the partition feeds.</summary>
    public void Add(RepairedStore<TKey> store)
    {
        isFiltered |= !store.IsOneToOne;
        if (copy is not null || !store.IsOneToOne)
            return;
        copy = store;
        if (!HasRows)
            verifiedAtMs = task.WallTimeMs;
    }

    public void Note(LogGap gap)
    {
        if (!gap.IsCompacted)
        {
            deletesUnseenSinceMs = null;
        }
        else if (!isSurveying && (!hasEntered || gap.Offset >= endOffset))
        {
            IsFirstLoad &= ahead is not null || (IsWithinGap ? !hasEntered : !source.Gaps.HasFollowed);
            ahead ??= gap;
        }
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
            return isSurveying ? SurveyNext() : DeleteNextUnseen();
        if (source.HeadOffset >= endOffset)
        {
            (IncompleteUntilMs, task.NeedsCommit) = (source.TimeMs, true);
            DeleteNotes();
        }

        return RepairStep.None;
    }

    public bool TryPrecedeJoin()
    {
        if (!IsJoined || !IsWithinGap || source.HeadOffset < surveyedUntil)
            return false;
        BeginSurvey(source.HeadOffset!.Value, source.HeadOffset.Value);
        return true;
    }

    public bool HasUpcoming(TKey key) => TryFindUpcoming(key, out _);

    /// <summary>Returns the value of the record that <see cref="HasUpcoming"/> finds.</summary>
    public Maybe<TValue> Upcoming(TKey key)
    {
        if (!TryFindUpcoming(key, out ReadOnlyMemory<byte> found))
            return default;
        Origin record = Origin.Read(new ByteReader(found.ToArray()));
        return new(values.Read(record.Value.Memory, new SerializationHeaders(new List<RecordHeader>(record.Headers.ToArray()))));
    }

    // At the first load, each row has survived compaction, so it was the latest of its key. A key that has none may have had one until a tombstone.
    public void Review(long timeMs, bool hasRow, bool hasLaterRow)
    {
        if (!IsFirstLoad || hasLaterRow || (!hasRow && task.WallTimeMs - timeMs > TombstoneMs))
            source.Gaps.Report(isCompacted: true, source.NextOffset ?? -1);
    }

    /// <summary>Notes that a record within the gap is processed, from which on the history of its key is complete.</summary>
    public void Pass(in Message<TKey, TValue> record)
    {
        // Before a survey, the row shows that too, if the record leaves one.
        if (IsJoined && record.Key.HasValue && (surveyedUntil >= 0 || isFiltered || !record.Value.HasValue))
            notes.Put(NoteKey(keys.Write(record.Key.Value).Span), Seen);
    }

    public void Flush()
    {
        if (!IsWithinGap || !IsJoined || resumeOffset is not null || savedAtOffset == NextOffset)
            return;
        savedAtOffset = NextOffset;
        notes.Put(MarkKey, note.Reset().Int64(savedAtOffset ?? -1).Int64(surveyedUntil).Span);
    }

    public void Clear() { }

    private void Enter(LogGap gap)
    {
        (ahead, hasEntered, endOffset, IncompleteUntilMs, task.NeedsCommit) = (null, true, null, long.MaxValue, true);

        // A tombstone in the gap was written after the last processed record. It stays for delete.retention.ms after its row has gone.
        if (!HasRows || task.WallTimeMs - Math.Max(source.TimestampMs, verifiedAtMs) < TombstoneMs)
            return;
        IsFirstLoad = false;

        // After retention, a key that the topic lacks need not have been deleted.
        if (gap.LogStart != 0)
        {
            source.Gaps.Report(isCompacted: true, gap.Offset);
            return;
        }

        DeleteNotes();
        deletesUnseenSinceMs = task.WallTimeMs;
        BeginSurvey(0, gap.Offset);
    }

    private void BeginSurvey(long from, long resume)
    {
        (ahead, endOffset, resumeOffset, isSurveying, savedAtOffset) = (null, null, resume, true, null);
        source.Seek(from);
    }

    private RepairStep SurveyNext()
    {
        if (source.HeadOffset >= endOffset)
        {
            (isSurveying, surveyedUntil) = (false, endOffset!.Value);
            source.Seek(resumeOffset!.Value);
            return RepairStep.Worked;
        }

        if (source.Count == 0 || source.PeekTime() is null)
            return RepairStep.Waits;
        task.NeedsCommit = true;
        (ConsumedRecord record, Maybe<TKey> key, bool hasRow) = source.TakeFirst();

        // A key that cannot be read now may have a row from when it could.
        if (!record.Key.HasValue || notes.TryGet(NoteKey(key.HasValue ? keys.Write(key.Value).Span : record.Key.Span), out _))
            return RepairStep.Worked;
        Origin? first =
            hasRow && IsJoined && record.Offset >= resumeOffset
                ? new(null, record.Offset, record.TimestampMs, NullableBytes.Null, record.Value, record.Headers.ToArray())
                : null;
        notes.Put(noteKey.Span, first is null ? Seen : first.WriteTo(note.Reset().Byte(1)).Span);
        return RepairStep.Worked;
    }

    private RepairStep DeleteNextUnseen()
    {
        if (deletesUnseenSinceMs is null || !(remaining ??= KeyValueLayout.ReadAll(copy!.Rows.Reader, [], []).GetEnumerator()).MoveNext())
        {
            verifiedAtMs = deletesUnseenSinceMs ?? verifiedAtMs;
            (resumeOffset, deletesUnseenSinceMs, remaining, task.NeedsCommit) = (null, null, null, true);
            return RepairStep.Worked;
        }

        (ReadOnlyMemory<byte> key, StoredValue stored) = remaining.Current;
        if (notes.TryGet(NoteKey(key.Span), out _))
            return RepairStep.Worked;
        source.Gaps.Report(isCompacted: true, resumeOffset!.Value);
        task.Resume(task.OriginInStore(copy!.Changelog, key.Span, stored.Value.Span, stored.TimeMs));
        source.SendTombstone(copy.Keys.Read(key));
        return RepairStep.Worked;
    }

    private bool TryFindUpcoming(TKey key, out ReadOnlyMemory<byte> record)
    {
        bool isFound = notes.TryGet(NoteKey(keys.Write(key).Span), out ReadOnlyMemory<byte> found) && found.Span[0] == 1;
        record = isFound ? found[1..] : default;
        return isFound;
    }

    private void DeleteNotes()
    {
        (surveyedUntil, savedAtOffset) = (-1, null);
        bool hasNotes;
        using (IStoreCursor cursor = notes.Scan([Tag], [Tag + 2]))
            hasNotes = cursor.MoveNext();
        if (hasNotes)
            notes.DeleteRange([Tag], [Tag + 2]);
    }

    private ReadOnlySpan<byte> NoteKey(ReadOnlySpan<byte> key) => noteKey.Reset().Byte(Tag).Bytes(key).Span;
}
