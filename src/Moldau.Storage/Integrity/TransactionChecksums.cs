using System.Globalization;
using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Represents <c>moldau.aborted</c> in the folder of a log with aborted transactions, which Apache Kafka ignores. A transaction index has
/// no checksum, and a lost one looks like that of a segment without aborts. This file has an offset, and for each segment the CRC-32C of
/// its entries below that offset. A difference only makes a start read the segment, so the file may be stale, and only a clean stop flushes it.
/// </summary>
internal sealed class TransactionChecksums(LogState log)
{
    public const string Name = "moldau.aborted";

    // What the file has; empty without a file, and null if it is damaged.
    private string? saved = "";

    private string PathOfFile => Path.Join(log.Folder, Name);

    /// <summary>Rebuilds the indexes that differ from their checksums. Called when the end of a log that is being opened is known.</summary>
    public void Open(IReadOnlyList<string> names, bool isClean)
    {
        if (names.Contains(Name) && Load()?.Split('\n', StringSplitOptions.RemoveEmptyEntries) is [var first, .. var lines])
        {
            long end = long.Parse(first, CultureInfo.InvariantCulture);
            Dictionary<string, string> expected = lines.ToDictionary(static line => line.Split(' ')[0], StringComparer.Ordinal);
            var rebuild = new TransactionIndexRebuild(log);
            foreach (LogSegment segment in log.Segments)
            {
                if (LineOf(segment, end) != expected.GetValueOrDefault(segment.BaseOffset.ToString(CultureInfo.InvariantCulture)))
                    rebuild.Correct(segment, isDamage: !MayDiffer(segment, isClean));
            }
        }

        lock (log.Gate)
            Save();
    }

    /// <summary>Checks the file of an open log. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public void Scrub()
    {
        if (saved is not { Length: > 0 } || IsStored())
            return;
        lock (log.Gate)
        {
            if (saved is not { Length: > 0 } || IsStored())
                return;
            saved = null;
            FileHealing.Run(log, PathOfFile, "the file is missing or has a wrong checksum", "rewritten", Save);
        }
    }

    /// <summary>Writes the checksums of the flushed entries if they have changed. Called with the lock held.</summary>
    public void Save()
    {
        long end = 0;
        foreach (LogSegment segment in log.Segments)
        {
            if (Below(segment, log.Flush.InPlace.Offset) is [.., var last])
                end = last.LastOffset + 1;
        }

        string text = end == 0 ? "" : Format(end);
        if (text == saved || log.Closed)
            return;
        try
        {
            (saved, log.Touched) = (null, true);
            Write(text);
            saved = text;
        }
        catch (DiskException shortage) when (log.Directory.StaysOnlineAfter(shortage))
        {
            // The next checkpoint tries again.
        }
    }

    /// <summary>Makes the file durable. Called without the lock.</summary>
    public void Flush()
    {
        if (saved is not "")
            log.Files.FlushIfPresent(PathOfFile);
    }

    // A replay does not yield the same entries after compaction or retention, and a crash may interrupt the removal of a segment's files.
    private bool MayDiffer(LogSegment segment, bool isClean) =>
        (!isClean && !log.Files.FileExists(segment.Transactions.Path))
        || segment.Transactions.Entries.Any(entry => entry.FirstOffset >= 0 && entry.FirstOffset < log.Segments[0].BaseOffset)
        || OffsetGaps.MayBeCompacted(log, segment.BaseOffset);

    private static ReadOnlySpan<AbortedTransaction> Below(LogSegment segment, long end)
    {
        ReadOnlySpan<AbortedTransaction> entries = segment.LoadedTransactions;
        while (entries is [.., var last] && last.LastOffset >= end)
            entries = entries[..^1];
        return entries;
    }

    private static string? LineOf(LogSegment segment, long end) =>
        Below(segment, end) is { IsEmpty: false } entries
            ? string.Create(CultureInfo.InvariantCulture, $"{segment.BaseOffset} {Crc32C.Compute(TransactionIndex.Encode(entries)):x8}")
            : null;

    private string Format(long end) =>
        string.Join(
            '\n',
            log.Segments.Select(each => LineOf(each, end)).OfType<string>().Prepend(end.ToString(CultureInfo.InvariantCulture))
        );

    private bool IsStored() => TextChecksum.Unseal(log.Partition.ToString(), FileHealing.ReadStoredText(log.Files, PathOfFile)) == saved;

    private string? Load()
    {
        string? content = FileHealing.ReadStoredText(log.Files, PathOfFile);
        saved = TextChecksum.Unseal(log.Partition.ToString(), content);
        // A power cut may leave it short or with zeros.
        if (saved is null && log.Directory.WasClean && content.AsSpan().ContainsAnyExcept('\0'))
            FileHealing.Run(log, PathOfFile, "the checksum is wrong", "rewritten", () => log.Files.DeleteFile(PathOfFile));
        return saved;
    }

    private void Write(string text)
    {
        if (text.Length == 0)
        {
            log.Files.DeleteFile(PathOfFile);
            return;
        }

        using IFile file = log.Files.Open(PathOfFile, FileOpen.CreateEmpty);
        file.Write(0, Encoding.ASCII.GetBytes(TextChecksum.Seal(log.Partition.ToString(), text)));
    }
}
