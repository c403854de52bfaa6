using System.Globalization;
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
/// its entries below that offset. A difference only makes a start read the segment, so the file may be stale. The recovery
/// point does not pass an entry that the file lacks (<see cref="Limit"/>), so that a start checks or rebuilds each one.
/// </summary>
internal sealed class TransactionChecksums(LogState log)
{
    public const string Name = "moldau.aborted";

    // What the file has; empty without a file, and null if it is damaged.
    private volatile string? saved = "";

    private long guardedEnd;

    private string PathOfFile => Path.Join(log.Folder, Name);

    /// <summary>Rebuilds the indexes that differ from their checksums. Called when the end of a log that is being opened is known.</summary>
    public void Open(IReadOnlyList<string> names, in LogCheckpoints checkpoints)
    {
        string[] lines = (names.Contains(Name) ? Load() : null)?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];
        long end = lines is [var first, ..] ? long.Parse(first, CultureInfo.InvariantCulture) : 0,
            complete = checkpoints.IsForeign ? 0 : checkpoints.RecoveryPoint;
        Dictionary<string, string> expected = lines.Skip(1).ToDictionary(static line => line.Split(' ')[0], StringComparer.Ordinal);
        var rebuild = new TransactionIndexRebuild(log);
        foreach (LogSegment segment in log.Segments)
        {
            // Recovery keeps the entries below its start, and so all that were misdirected from an earlier segment.
            bool isUnlisted = Below(segment, complete).Length > Below(segment, end).Length || !Below(segment, segment.BaseOffset).IsEmpty;
            if (isUnlisted || LineOf(segment, end) != expected.GetValueOrDefault(segment.BaseOffset.ToString(CultureInfo.InvariantCulture)))
                rebuild.Correct(segment, isDamage: !MayDiffer(segment, checkpoints.Clean));
        }

        Save();
    }

    /// <summary>Checks the file of an open log. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public void Scrub()
    {
        lock (log.Flush.Gate)
        {
            if (saved is not { Length: > 0 } || IsStored())
                return;
            saved = null;
            FileHealing.Run(log, PathOfFile, "the file is missing or has a wrong checksum", "rewritten", Save);
        }
    }

    /// <summary>Returns an offset, or the marker of the first aborted transaction below it that the file lacks. Takes no lock.</summary>
    public long Limit(long offset)
    {
        LogSegment[] segments = log.Segments;
        long guarded = Volatile.Read(ref guardedEnd);
        for (int i = LogState.Floor(segments, guarded); i < segments.Length; i++)
        {
            ReadOnlySpan<AbortedTransaction> entries = segments[i].LoadedTransactions;
            if (Below(segments[i], guarded).Length is var known && known < entries.Length)
                return Math.Min(offset, entries[known].LastOffset);
        }

        return offset;
    }

    /// <summary>Writes the checksums of the flushed entries durably if they have changed. Blocking.</summary>
    public void Save()
    {
        // Most logs have nothing to write, and need not wait for a flush.
        if (saved is "" && Limit(long.MaxValue) == long.MaxValue)
            return;
        lock (log.Flush.Gate)
        {
            long end = log.Segments.Max(each => Below(each, log.Flush.InPlace.Offset) is [.., var last] ? last.LastOffset + 1 : 0);
            string text = end == 0 ? "" : Format(end);
            try
            {
                if (text != saved && !log.Closed)
                    Write(text);
                Volatile.Write(ref guardedEnd, end);
            }
            catch (IOException failure) when (log.Closed || log.Directory.StaysOnlineAfter(failure))
            {
                // The next checkpoint tries again.
            }
        }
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
        saved = TextChecksum.Unseal(log.Partition.ToString(), FileHealing.ReadStoredText(log.Files, PathOfFile));
        if (saved is null)
            FileHealing.Run(log, PathOfFile, "the checksum is wrong", "rewritten", () => log.Files.DeleteFile(PathOfFile));
        return saved;
    }

    private void Write(string text)
    {
        saved = null;
        if (text.Length == 0)
            log.Files.DeleteFile(PathOfFile);
        else
            AtomicFile.Write(log.Files, log.Folder, Name, TextChecksum.Seal(log.Partition.ToString(), text));
        saved = text;
    }
}
