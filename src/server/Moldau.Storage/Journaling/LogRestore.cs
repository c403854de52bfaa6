using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the entries of the journal to the segments of one log, also those that are there: after a failed flush, they may be in the page
/// cache only. An intact batch is never replaced by a different one.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="folder">The folder of the log.</param>
/// <param name="marks">The marks in the folder. Entries of other incarnations are left out.</param>
/// <param name="trust">What is known about the last entry with epochs.</param>
internal sealed class LogRestore(IFileSystem files, string folder, HashSet<(long, long)> marks, EpochTrust trust)
{
    private readonly HashSet<string> unflushed = [];
    private byte[] present = [];
    private EpochStart[]? epochs;
    private bool hasNewNames;

    /// <summary>Gets the bytes that the segments lacked.</summary>
    public long MissingBytes { get; private set; }

    /// <summary>Gets the offset up to which the entries prove that the log was flushed; 0 if they prove nothing.</summary>
    public long ProvenEnd { get; private set; }

    /// <summary>Gets the first place at which a segment has an intact batch that differs from the journal's; null if there is none.</summary>
    public FileDamage? Conflict { get; private set; }

    /// <summary>Writes the next entries. Blocking.</summary>
    /// <param name="entries">The entries, in order.</param>
    /// <param name="flushes">Whether to flush each segment before it is closed, instead of leaving that to <see cref="Flush"/>.</param>
    public void Write(List<JournalEntry> entries, bool flushes)
    {
        entries = entries.FindAll(entry => marks.Contains(entry.Log.Mark));
        if (entries.FindLastIndex(static entry => entry.Kind == EntryKind.Epochs) is >= 0 and var last)
            epochs = entries[last].ReadEpochs();
        foreach (IGrouping<long, JournalEntry> segment in BySegment(entries))
        {
            string path = PathOf(segment.Key);
            if (!files.FileExists(path))
            {
                // If retention has removed it, it must not return without its end.
                hasNewNames = true;
            }
            else if (!TryRestore(path, [.. segment], flushes))
            {
                ProvenEnd = 0;
                break;
            }

            ProvenEnd = Math.Max(ProvenEnd, segment.Last().EndOffset());
        }

        present = [];
    }

    /// <summary>Makes everything durable that the entries have changed. Blocking.</summary>
    public void Flush()
    {
        foreach (string path in unflushed)
            files.FlushIfPresent(path);
        // Writing the epochs ends with a flush of the folder.
        if (epochs is not null && ReplacesFile(epochs))
            WriteEpochs(epochs);
        else if (hasNewNames)
            files.FlushDirectory(folder);
    }

    /// <summary>Checks that the segments have the records of entries that were written and flushed. Blocking.</summary>
    /// <exception cref="DiskException">They do not.</exception>
    public void Verify(List<JournalEntry> entries)
    {
        foreach (IGrouping<long, JournalEntry> segment in BySegment(Conflict is null ? entries : []))
        {
            string path = PathOf(segment.Key);
            if (!unflushed.Contains(path))
                continue;
            using IFile file = files.Open(path, FileOpen.Read);
            if (segment.Any(entry => entry.Kind == EntryKind.Records && marks.Contains(entry.Log.Mark) && !Has(file, entry)))
                throw new DiskException(DiskFailure.Flush, path, $"{path}: the disk has lost writes while the file was closed");
        }

        present = [];
    }

    private static IEnumerable<IGrouping<long, JournalEntry>> BySegment(List<JournalEntry> entries) =>
        entries.Where(static entry => entry.Kind != EntryKind.Epochs).GroupBy(static entry => entry.SegmentBase);

    private string PathOf(long segmentBase) => SegmentNames.PathIn(folder, segmentBase, SegmentNames.Log);

    private bool Has(IFile file, in JournalEntry entry) => Read(file, entry.Position, entry.Bytes.Length).SequenceEqual(entry.Bytes.Span);

    private void WriteEpochs(EpochStart[] all)
    {
        try
        {
            LeaderEpochCheckpointFile.Write(files, folder, all);
        }
        catch (DiskException full) when (full.Failure == DiskFailure.Full)
        {
            // Overwriting needs no space. If a crash tears the file, the journal is still there for the next start.
            byte[] text = Encoding.UTF8.GetBytes(LeaderEpochCheckpointFile.Format(all));
            using IFile file = files.Open(Path.Join(folder, LeaderEpochCheckpointFile.Name), FileOpen.OpenOrCreate);
            file.Write(0, text);
            file.SetLength(text.Length);
            file.Flush();
            files.FlushDirectory(folder);
        }
    }

    private bool ReplacesFile(EpochStart[] all)
    {
        if (trust == EpochTrust.Latest)
            return true;
        if (all is not [.., var latest])
            return false;
        if (LeaderEpochCheckpointFile.Read(files, folder, out _) is not [.., var stored])
            return true;
        return latest.Epoch.Value > stored.Epoch.Value || (latest.Epoch.Value == stored.Epoch.Value && trust == EpochTrust.Likely);
    }

    // Returns false if the entries are those of another log.
    private bool TryRestore(string path, JournalEntry[] entries, bool flushes)
    {
        using IFile file = files.Open(path, FileOpen.ReadWrite);
        if (entries[0].Log.IsUnknown && FindContradiction(file, entries) is { } position)
        {
            NoteConflict(path, position);
            return false;
        }

        foreach (JournalEntry entry in entries)
        {
            if (entry.Kind == EntryKind.Roll)
                Roll(file, entry);
            else if (Has(file, entry))
                file.Write(entry.Position, entry.Bytes.Span);
            else
            {
                for (var batches = new RecordBatchEnumerator(entry.Bytes.Span); batches.MoveNext(); )
                    Restore(file, path, entry.Position + batches.Position, batches.CurrentBytes);
            }
        }

        if (flushes)
            file.Flush();
        else
            unflushed.Add(path);
        return true;
    }

    // The closed segment exists, and retention removes the oldest first. So the next one is missing only if its name was not durable.
    private void Roll(IFile closed, in JournalEntry entry)
    {
        if (closed.Length > entry.Position && !Read(closed, entry.Position, Limits.BlockBytes).ContainsAnyExcept((byte)0))
            closed.SetLength(entry.Position);
        if (PathOf(entry.EndOffset()) is var next && !files.FileExists(next))
            files.Open(next, FileOpen.CreateEmpty).Dispose();
        hasNewNames = true;
    }

    private void Restore(IFile file, string path, int position, ReadOnlySpan<byte> batch)
    {
        ReadOnlySpan<byte> found = Read(file, position, batch.Length);
        bool isMissing = !found.SequenceEqual(batch);
        if (isMissing && found.ContainsAnyExcept((byte)0) && HasOtherBatch(file, position, new RecordBatchHeader(batch)))
        {
            NoteConflict(path, position);
            return;
        }

        file.Write(position, batch);
        MissingBytes += isMissing ? batch.Length : 0;
    }

    // With the same checksum it has the same records, and damage in a field that the checksum does not cover.
    private static bool HasOtherBatch(IFile file, int position, RecordBatchHeader batch)
    {
        using var reader = new BatchReader(file, SizeOf(file), Limits.WalkWindowBytes);
        return reader.TryRead(position, out _)
            && new RecordBatchHeader(reader.Window(position, RecordBatchLayout.HeaderBytes)).Crc != batch.Crc;
    }

    // The entries of another log need not begin where batches do. Returns the position of one that differs from intact batches.
    private int? FindContradiction(IFile file, JournalEntry[] entries)
    {
        int size = SizeOf(file);
        if (Array.TrueForAll(entries, entry => Agrees(file, entry, size)))
            return null;
        int intact = SegmentValidator.IntactEnd(file, 0, size);
        int index = Array.FindIndex(entries, entry => !Agrees(file, entry, intact));
        return index < 0 ? null : entries[index].Position;
    }

    private bool Agrees(IFile file, in JournalEntry entry, int before) =>
        entry.Bytes.Span.StartsWith(Read(file, entry.Position, Math.Clamp(before - entry.Position, 0, entry.Bytes.Length)));

    private static int SizeOf(IFile file) => (int)Math.Min(file.Length, int.MaxValue);

    private ReadOnlySpan<byte> Read(IFile file, int position, int bytes)
    {
        if (present.Length < bytes)
            present = new byte[bytes];
        return present.AsSpan(0, file.Read(position, present.AsSpan(0, bytes)));
    }

    private void NoteConflict(string path, int position) =>
        Conflict ??= new FileDamage(path, position, "the journal has other records for this place; those of the segment are kept");
}

/// <summary>Specifies whether the last entry with the epochs of a log is the latest that was written.</summary>
internal enum EpochTrust
{
    /// <summary>The journal is corrupt. The entry replaces their file only if it has a later epoch.</summary>
    Doubtful,

    /// <summary>The journal has a volume of its own, which may be a few seconds behind unnoticed. A file with a later epoch stays.</summary>
    Likely,

    /// <summary>It is the latest.</summary>
    Latest,
}
