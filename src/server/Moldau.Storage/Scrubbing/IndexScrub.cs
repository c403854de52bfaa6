using System.Buffers.Binary;
using Moldau.Runtime.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Scrubbing;

/// <summary>Checks the files of a segment's indexes while its batches are read, and replaces wrong ones. Blocking.</summary>
/// <remarks>Created with the lock held, to note the entries that the files should have.</remarks>
internal sealed class IndexScrub(LogState log, LogSegment segment)
{
    private readonly int rebuilds = segment.IndexRebuilds;

    // The active segment of an unchanged log is as the clean stop has closed it.
    private readonly bool isClosed = segment != log.Active || !log.Touched;
    private readonly IndexFile.View offsets = segment.Offsets.File.Current,
        times = segment.Times.File.Current;
    private IndexComparison? comparison;
    private FileDamage? damage;

    /// <summary>Gets the size of the files.</summary>
    public long Bytes => (long)offsets.InFile * OffsetIndex.EntryBytes + (long)times.InFile * TimeIndex.EntryBytes;

    private IndexComparison Comparison =>
        comparison ??= new IndexComparison(
            segment.BaseOffset,
            ReadOffsets(),
            Read(segment.Times.File.Path, times, TimeIndex.EntryBytes, IndexReading.Times)
        );

    /// <summary>Compares the entries up to the batch at which a validator stands.</summary>
    public void Add(SegmentValidator batch)
    {
        if (batch.Damage is null)
            Comparison.Add(batch.Header, batch.Position);
    }

    /// <summary>Replaces what is wrong, after the last batch. Returns false if the segment has changed.</summary>
    public bool Finish(SegmentInspection inspection)
    {
        Comparison.Finish(isClosed && times.Pending == 0);
        damage ??= Comparison.OffsetDamage ?? Comparison.TimeDamage;
        lock (log.SwapGate)
        {
            if (!inspection.IsCurrent)
                return false;
            // The indexes of a damaged segment tell what it has lost.
            if (damage is not null && segment.Damage.Length == 0 && segment.IndexRebuilds == rebuilds)
                IndexRebuild.Heal(log, segment, damage);
            // The repair then writes new ones.
            else if (damage is not null)
                segment.HasFullIndexes &= segment.Damage.Length == 0;
            HealTransactions();
            return true;
        }
    }

    // All entries are in memory, and were checked when the log was opened.
    private void HealTransactions()
    {
        if (segment.LoadedTransactions.IsEmpty || segment.Transactions.IsStored())
            return;
        TransactionIndex index = segment.Transactions;
        lock (log.Flush.Gate)
            lock (log.Gate)
            {
                FileHealing.Run(log, index.Path, "aborted transactions are wrong or missing", "rewritten", () =>
                {
                    index.Replace([.. index.Entries]);
                    log.Flush.HasNewNames = log.Touched = true;
                });
            }
    }

    // The offset of an entry may be that of any batch before the next one, which may still be in memory.
    private (string, IReadOnlyList<OffsetIndexEntry>) ReadOffsets()
    {
        (string path, var entries) = Read(segment.Offsets.File.Path, offsets, OffsetIndex.EntryBytes, IndexReading.Offsets);
        ReadOnlySpan<byte> pending = offsets.PendingBytes(OffsetIndex.EntryBytes);
        if (entries is [.., var last] && !pending.IsEmpty && last.RelativeOffset >= BinaryPrimitives.ReadInt32BigEndian(pending))
            damage ??= new FileDamage(path, (entries.Count - 1L) * OffsetIndex.EntryBytes, $"entry {entries.Count - 1} is out of order");
        return (path, entries);
    }

    // Entries that were written after the view was taken belong to batches that are not read.
    private (string, IReadOnlyList<T>) Read<T>(
        string path,
        IndexFile.View view,
        int entryBytes,
        Func<IFileSystem, string, IndexContent<T>> read
    )
    {
        if (!view.Exists && !isClosed)
            return (path, []);
        try
        {
            IndexContent<T> content = read(log.Files, path);
            // The only entry of a time index may be all zeros, like preallocated space.
            if (content.Entries.Count < view.InFile && (view != times || segment.Largest.TimestampMs != 0))
                damage ??= new FileDamage(path, null, $"{content.Entries.Count} of {view.InFile} entries are left");
            else if (isClosed || content.Damage?.Position < (long)view.InFile * entryBytes)
                damage ??= content.Damage;
            return (path, [.. content.Entries.Take(view.InFile)]);
        }
        catch (IOException unreadable) when (unreadable is not DiskException { Failure: not DiskFailure.Io })
        {
            damage ??= new FileDamage(path, null, unreadable is FileNotFoundException ? FileHealing.Missing : "the file cannot be read");
            return (path, []);
        }
    }
}
