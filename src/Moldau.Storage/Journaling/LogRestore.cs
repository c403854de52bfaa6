using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the entries of the journal to the segments of one log, also those that are there: after a failed flush, they may be in the page
/// cache only. An intact batch is never replaced by a different one.
/// </summary>
internal sealed class LogRestore(IFileSystem files, string folder)
{
    private byte[] present = [];

    /// <summary>Gets the bytes that the segments lacked.</summary>
    public long MissingBytes { get; private set; }

    /// <summary>Gets the offset up to which the entries prove that the log was flushed; 0 if they prove nothing.</summary>
    public long ProvenEnd { get; private set; }

    /// <summary>Gets the first place at which a segment has an intact batch that differs from the journal's; null if there is none.</summary>
    public FileDamage? Conflict { get; private set; }

    /// <summary>Writes entries, and flushes their segments. Blocking.</summary>
    public void Run(List<JournalEntry> entries)
    {
        foreach (IGrouping<long, JournalEntry> segment in entries.GroupBy(static entry => entry.SegmentBase))
        {
            string path = Path.Join(folder, SegmentNames.File(segment.Key, SegmentNames.Log));
            if (!files.FileExists(path))
            {
                // Its name was durable before its first entry. If retention has removed it, it must not return without its end.
                files.FlushDirectory(folder);
            }
            else if (!TryRestore(path, [.. segment]))
            {
                ProvenEnd = 0;
                return;
            }

            ProvenEnd = Math.Max(ProvenEnd, segment.Last().EndOffset());
        }
    }

    // Returns false if the entries are those of another log.
    private bool TryRestore(string path, JournalEntry[] entries)
    {
        using IFile file = files.Open(path, FileOpen.ReadWrite);
        if (entries[0].Log.IsUnknown && FindContradiction(file, entries) is { } position)
        {
            NoteConflict(path, position);
            return false;
        }

        foreach (JournalEntry entry in entries)
        {
            if (Read(file, entry.Position, entry.Bytes.Length).SequenceEqual(entry.Bytes.Span))
            {
                file.Write(entry.Position, entry.Bytes.Span);
                continue;
            }

            var batches = new RecordBatchEnumerator(entry.Bytes.Span);
            while (batches.MoveNext())
                Restore(file, path, entry.Position + batches.Position, batches.CurrentBytes);
        }

        file.Flush();
        return true;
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
