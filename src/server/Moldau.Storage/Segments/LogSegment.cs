using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Segments;

/// <summary>
/// Represents a segment of a log: a log file and its three indexes, named by the base offset. Appended to, truncated and renamed under the
/// lock of the log. Searched without it, since <see cref="Size"/> is raised after the bytes are in the file.
/// </summary>
/// <remarks><paramref name="firstSuffix"/> is appended to its file names while it is being cleaned.</remarks>
internal sealed class LogSegment(FileHandleCache cache, LogFolder folder, long baseOffset, long createdMs, string firstSuffix = "")
{
    // Created at their first use, with the first suffix: most segments are neither searched nor written. A rename uses them all.
    private OffsetIndex? offsets;
    private TimeIndex? times;
    private TransactionIndex? transactions;
    private volatile int size;
    private TimestampOffset? largest;
    private long firstTimestampMs = long.MinValue;
    private long firstWriteMs = -1;
    private int bytesSinceIndexEntry;
    private bool isPreallocated;

    /// <summary>Gets the base offset: at most that of the first record.</summary>
    public long BaseOffset { get; } = baseOffset;

    /// <summary>Gets the time at which the segment was created or opened.</summary>
    public long CreatedMs { get; private set; } = createdMs;

    /// <summary>Gets or sets a time of this node's clock at which the first batch had been written; null if none is known yet.</summary>
    public long? FirstWriteMs
    {
        get => Volatile.Read(ref firstWriteMs) is >= 0 and var known ? known : null;
        set => Volatile.Write(ref firstWriteMs, value ?? -1);
    }

    /// <summary>
    /// Gets or sets how much earlier than <c>segment.ms</c> the segment is rolled. Null until it is needed, since a log is opened before
    /// its configuration is known.
    /// </summary>
    public long? RollJitterMs { get; set; }

    public LogFile Log { get; } = new(cache, folder, SegmentNames.File(baseOffset, SegmentNames.Log + firstSuffix));

    /// <summary>Gets the damaged ranges, in order.</summary>
    public DamagedRange[] Damage => Log.Damage;

    /// <summary>Gets whether offsets are damaged that have no bytes in the file.</summary>
    public bool HasHole => Array.Exists(Damage, static range => range.Position == range.EndPosition);

    /// <summary>Gets or sets the size that the manifest had when the log was opened; null if it had none.</summary>
    public int? RecordedSize { get; set; }

    /// <summary>Gets or sets the checksum that the batches should have; null if it is not known. Changed with the lock of the log held.</summary>
    public SegmentChecksum? Checksum { get; set; }

    /// <summary>Gets or sets whether the checksum is from an earlier run, and this one has not compared the batches with it.</summary>
    public bool IsUnconfirmed { get; set; }

    /// <summary>Gets or sets how often damaged bytes were overwritten.</summary>
    public int Repairs { get; set; }

    /// <summary>Gets the bytes that need no validation before they are sent.</summary>
    public VerifiedBytes Verified => Log.Verified;

    /// <summary>Gets or sets whether the indexes were made from all batches, and not while some were damaged.</summary>
    public bool HasFullIndexes { get; set; } = true;

    public OffsetIndex Offsets =>
        offsets ?? SetOnce(ref offsets, new(cache.Files, cache.IndexPages, folder, FirstName(SegmentNames.OffsetIndex), BaseOffset));

    public TimeIndex Times =>
        times ?? SetOnce(ref times, new(cache.Files, cache.IndexPages, folder, FirstName(SegmentNames.TimeIndex), BaseOffset));

    public TransactionIndex Transactions =>
        transactions ?? SetOnce(ref transactions, new(cache.Files, folder, FirstName(SegmentNames.TransactionIndex)));

    /// <summary>Gets the aborted transactions without reading a file. Opening a log reads all indexes that have any.</summary>
    public ReadOnlySpan<AbortedTransaction> LoadedTransactions => transactions is { IsLoaded: true } index ? index.Entries.AsSpan() : [];

    /// <summary>Gets whether the transaction index has changes, or a name, that are not durable.</summary>
    public bool HasUnflushedTransactions => transactions is { Dirty: true } or { NameUnflushed: true };

    /// <summary>Gets the size of the complete batches in the log file.</summary>
    public int Size => size;

    /// <summary>Gets or sets the number of durable bytes.</summary>
    public int FlushedSize { get; set; }

    /// <summary>Gets or sets whether the indexes of a closed segment have to be flushed.</summary>
    public bool IndexesUnflushed { get; set; }

    /// <summary>
    /// Gets or sets whether the indexes are known to match the log file: they were written or checked in this run. Those of existing
    /// segments are checked at their first use (<see cref="SegmentSearch.IndexesFit"/>), so that opening a log does not read them all.
    /// </summary>
    public bool IndexesTrusted { get; set; }

    /// <summary>Gets or sets whether the indexes are being rebuilt in the background.</summary>
    public bool IsRebuilding { get; set; }

    /// <summary>Gets how often the indexes were rebuilt since the log was opened.</summary>
    public int IndexRebuilds { get; private set; }

    /// <summary>Gets the largest timestamp in the segment and the last offset of its batch; -1 if there is none.</summary>
    public TimestampOffset Largest
    {
        get
        {
            largest ??= Times.Last;
            return largest.Value;
        }
    }

    /// <summary>
    /// Gets the timestamp from which the time to roll counts: the largest of the first batch; -1 if it has none or the segment is empty.
    /// </summary>
    public long FirstTimestampMs
    {
        get
        {
            if (firstTimestampMs == long.MinValue && size > 0)
                firstTimestampMs = this.ReadFirstTimestamp();
            return size > 0 ? firstTimestampMs : -1;
        }
    }

    /// <summary>Gets what is known of the segment without reading a file.</summary>
    public SegmentFacts Facts => new(BaseOffset, size, size > 0 ? firstTimestampMs : -1, largest?.TimestampMs ?? -1);

    /// <summary>Returns whether an offset can be stored relative to the base offset.</summary>
    public bool Reaches(long offset) => offset >= BaseOffset && offset - BaseOffset <= int.MaxValue;

    /// <summary>Creates the log file, empty or preallocated. Index files are created with their first write.</summary>
    public void Create(int preallocatedBytes = 0)
    {
        Log.Create();
        Checksum = new SegmentChecksum(BaseOffset);
        IndexesTrusted = true;
        if (preallocatedBytes == 0)
            return;
        isPreallocated = true;
        SetLength(preallocatedBytes);
    }

    /// <summary>Truncates unused preallocated space. The next flush makes that durable.</summary>
    public void Trim()
    {
        if (!isPreallocated)
            return;
        isPreallocated = false;
        SetLength(size);
    }

    /// <summary>Sets the size that was found when the file was opened or recovered.</summary>
    public void Opened(int bytes, bool durable)
    {
        size = bytes;
        FlushedSize = durable ? bytes : 0;
        if (durable)
            Verified.Forget(bytes);
    }

    /// <summary>
    /// Frees the indexes that have nothing in memory that their files lack. Called when the log was opened, before it is in use.
    /// </summary>
    public void UnloadIndexes()
    {
        // The time index has been checked, and may be damaged by the time it is read again.
        if (size > 0)
            _ = Largest;
        if (offsets is { File.Current.Pending: 0 })
            offsets = null;
        if (times is { File.Current.Pending: 0 })
            times = null;
        // Entries stay, so that no fetch or append has to read them.
        if (!HasUnflushedTransactions && transactions is { IsLoaded: true, Entries.Count: 0 })
            transactions = null;
    }

    /// <summary>Sets the largest timestamp below the position where recovery starts.</summary>
    public void BeginRecovery(in TimestampOffset largestBefore)
    {
        largest = largestBefore;
        IndexesTrusted = true;
    }

    /// <summary>Returns whether the append of some batches needs neither the indexes' files nor the first batch. Takes no lock.</summary>
    public bool IsLoadedFor(int batches) =>
        (size == 0 || firstTimestampMs != long.MinValue)
        && largest is not null
        && times is { IsLastLoaded: true }
        && times.File.HasRoomInMemory(batches)
        && offsets?.File.HasRoomInMemory(batches) == true;

    /// <summary>Looks for the indexes of an empty segment, so that its first append need not. Called with the lock held.</summary>
    public void LoadIfEmpty()
    {
        if (size == 0)
            _ = (Largest, Offsets.File.Count, Times.File.Count);
    }

    /// <summary>Appends complete batches with one write, and adds index entries.</summary>
    public void Append(ReadOnlySpan<byte> batches, int indexIntervalBytes)
    {
        int position = size;
        // Before the write: the read of the time index may lack a descriptor, and the append must then have had no effect.
        _ = (Largest, Times.LastForAppend);
        using OpenFile file = Log.Acquire();
        try
        {
            file.Append(position, batches);
        }
        catch (IOException)
        {
            // Some of the batches may have been written. A later, shorter append would leave complete batches after it that were never
            // acknowledged.
            file.SetLength(position);
            throw;
        }

        var walk = new RecordBatchEnumerator(batches);
        while (walk.MoveNext())
        {
            Index(walk.Current, position + walk.Position, indexIntervalBytes);
            Checksum = Checksum?.With(walk.Current);
        }

        Invariant.That(walk.State == BatchScan.End);
        size = position + batches.Length;
    }

    /// <summary>Updates the indexes for a batch at a position. Entries are added once per index interval.</summary>
    public void Index(in RecordBatchHeader batch, int position, int indexIntervalBytes)
    {
        if (position == 0)
            firstTimestampMs = batch.MaxTimestamp;
        TimestampOffset now = Largest;
        if (batch.MaxTimestamp > now.TimestampMs)
            largest = now = new TimestampOffset(batch.MaxTimestamp, batch.LastOffset);
        if (bytesSinceIndexEntry > indexIntervalBytes)
        {
            Offsets.Append(batch.LastOffset, position);
            Times.MaybeAppend(now, Times.LastForAppend);
            bytesSinceIndexEntry = 0;
        }

        bytesSinceIndexEntry += batch.SizeInBytes;
    }

    /// <summary>Updates the time index for the batch at which recovery starts, which the offset index has already.</summary>
    public void IndexAgain(in RecordBatchHeader batch)
    {
        if (batch.MaxTimestamp > Largest.TimestampMs)
            largest = new TimestampOffset(batch.MaxTimestamp, batch.LastOffset);
        Times.MaybeAppend(Largest, Times.Last);
        bytesSinceIndexEntry = batch.SizeInBytes;
    }

    /// <summary>Clears the indexes before they are rebuilt.</summary>
    public void ResetIndexes()
    {
        Offsets.File.Truncate(0);
        Times.File.Truncate(0);
        largest = new TimestampOffset(-1, BaseOffset);
        bytesSinceIndexEntry = 0;
        IndexesTrusted = true;
    }

    /// <summary>
    /// Replaces the indexes by rebuilt ones with temporary names; null if the existing ones cover more of a damaged log. Called with the
    /// lock of the log held.
    /// </summary>
    public void ReplaceIndexes(LogSegment? built)
    {
        IndexesTrusted = true;
        IndexRebuilds++;
        if (built is null)
            return;
        Offsets.File.Replace(built.Offsets.File);
        Times.File.Replace(built.Times.File);
        HasFullIndexes = Damage.Length == 0;
        largest = built.largest;
        bytesSinceIndexEntry = built.bytesSinceIndexEntry;
        IndexesUnflushed = true;
    }

    /// <summary>
    /// Adds the final time index entry and writes the indexes to their files when the segment is rolled or closed. Does not flush.
    /// </summary>
    public void FinishIndexes()
    {
        Log.AppendedEnd = 0;
        if (Largest.TimestampMs >= 0)
            Times.MaybeAppend(Largest, Times.Last);
        Offsets.File.Persist();
        Times.File.Persist();
        Transactions.WriteIfPossible();
        IndexesUnflushed = true;
    }

    /// <summary>Flushes the index files. Blocking.</summary>
    public void FlushIndexes()
    {
        Offsets.File.Flush();
        Times.File.Flush();
        Transactions.Flush();
    }

    /// <summary>Forgets what was recorded of a segment that becomes the active one. Only that of an empty one is known without reading it.</summary>
    public void Reopen() =>
        (RecordedSize, IsUnconfirmed, Checksum) = (null, false, size == 0 && Damage.Length == 0 ? new SegmentChecksum(BaseOffset) : null);

    /// <summary>Truncates the files at an offset that is not within a batch.</summary>
    public void TruncateTo(long offset, long nowMs)
    {
        int cut = this.CutPosition(offset);
        Log.Damage =
        [
            .. from range in Damage
            where range.From < offset
            select range with
            {
                To = Math.Min(range.To, offset),
                EndPosition = Math.Min(range.EndPosition, cut),
            },
        ];
        Verified.Restart(cut);
        // Entries that leave a file must not reappear after a power cut, when other batches have their positions. The latest are in memory.
        IndexesUnflushed |= Offsets.TruncateTo(offset);
        IndexesUnflushed |= Times.TruncateTo(offset);
        Transactions.TruncateTo(offset);
        IndexesUnflushed |= Transactions.Dirty;
        if (cut < size)
        {
            // Readers without the lock must not see a size that exceeds the file.
            size = cut;
            isPreallocated = false;
            SetLength(cut);
        }

        Reopen();
        FlushedSize = Math.Min(FlushedSize, cut);
        bytesSinceIndexEntry = 0;
        largest = this.LargestAfterIndex();
        if (cut == 0)
        {
            CreatedMs = nowMs;
            firstTimestampMs = long.MinValue;
        }
    }

    private static T SetOnce<T>(ref T? index, T created)
        where T : class => Interlocked.CompareExchange(ref index, created, null) ?? created;

    private string FirstName(string kind) => SegmentNames.File(BaseOffset, kind + firstSuffix);

    private void SetLength(int bytes)
    {
        using OpenFile file = Log.Acquire();
        file.SetLength(bytes);
    }

    /// <summary>Appends a suffix to the names of all files that do not have it. Reads in progress continue.</summary>
    public void AddSuffix(string suffix)
    {
        // A lost file needs no removal.
        string? lost = suffix == SegmentNames.Deleted && !cache.Files.FileExists(Log.Path) ? Log.Name : null;
        RenameFiles(name => name == lost || name.EndsWith(suffix, StringComparison.Ordinal) ? null : name + suffix);
    }

    /// <summary>Replaces one suffix of the file names by another. Files without the suffix keep their names.</summary>
    public void ReplaceSuffix(string from, string to) =>
        RenameFiles(name => name.EndsWith(from, StringComparison.Ordinal) ? name[..^from.Length] + to : null);

    private void RenameFiles(Func<string, string?> newNameOf)
    {
        if (newNameOf(Log.Name) is { } logName)
            Log.Rename(logName);
        if (newNameOf(Offsets.File.Name) is { } offsetsName)
            Offsets.File.Rename(offsetsName);
        if (newNameOf(Times.File.Name) is { } timesName)
            Times.File.Rename(timesName);
        if (newNameOf(Transactions.Name) is { } transactionsName)
            Transactions.Rename(transactionsName);
    }
}

/// <summary>Represents a batch in a segment by its offsets, position and size.</summary>
internal readonly record struct BatchPlace(long BaseOffset, long LastOffset, int Position, int Size, bool IsGap = false)
{
    /// <summary>Gets the position of the next batch.</summary>
    public int End => Position + Size;
}
