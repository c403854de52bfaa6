using System.Globalization;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Manifests;

/// <summary>
/// Guards the transaction indexes of a log. They have no checksum, and a lost one looks like that of a segment without aborts. The
/// <see cref="Manifest"/> has an offset, and for each segment the CRC-32C of its entries below that offset. A difference only makes a start
/// read the segment, so they may be stale. The recovery point does not pass an entry that they lack (<see cref="Limit"/>), so that a start
/// checks or rebuilds each one.
/// </summary>
internal sealed class TransactionChecksums(LogState log)
{
    private long guardedEnd;

    /// <summary>Gets or sets the offset and the checksums, as the manifest has them; empty without aborted transactions.</summary>
    public string Words { get; set; } = "";

    /// <summary>Rebuilds the indexes that differ from their checksums. Called when the end of a log that is being opened is known.</summary>
    public void Open(in LogCheckpoints checkpoints)
    {
        string[] words = Words.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        long end = words is [var first, ..] ? Manifest.Number(first) : 0,
            complete = checkpoints.IsForeign ? 0 : checkpoints.RecoveryPoint;
        Dictionary<string, string> expected = words.Skip(1).ToDictionary(static word => word.Split(':')[0], StringComparer.Ordinal);
        var rebuild = new TransactionIndexRebuild(log);
        foreach (LogSegment segment in log.Segments)
        {
            bool isUnlisted = Below(segment, complete).Length > Below(segment, end).Length || HasStray(segment);
            if (isUnlisted || WordOf(segment, end) != expected.GetValueOrDefault(segment.BaseOffset.ToString(CultureInfo.InvariantCulture)))
                rebuild.Correct(segment, isDamage: !MayDiffer(segment, checkpoints.Clean));
        }
    }

    /// <summary>Returns an offset, or the marker of the first aborted transaction below it that the manifest lacks. Takes no lock.</summary>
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
        if (Words is "" && Limit(long.MaxValue) == long.MaxValue)
            return;
        lock (log.Flush.Gate)
        {
            long end = log.Segments.Max(each => Below(each, log.Flush.InPlace.Offset) is [.., var last] ? last.LastOffset + 1 : 0);
            Words = end == 0 ? "" : Format(end);
            if (log.Manifest.TrySave())
                Volatile.Write(ref guardedEnd, end);
        }
    }

    // A marker outside of the segment may be where neither a checksum nor recovery looks.
    private bool HasStray(LogSegment segment) =>
        segment.LoadedTransactions is [var first, ..] all
        && (first.LastOffset < segment.BaseOffset || all[^1].LastOffset >= log.NextOffsetOf(segment));

    // A replay yields other entries after compaction or retention, or from a trimmed start. A crash may interrupt the removal of files.
    private bool MayDiffer(LogSegment segment, bool isClean) =>
        (!isClean && (segment.BaseOffset < log.LocalStartOffset || !log.Files.FileExists(segment.Transactions.Path)))
        || segment.Transactions.Entries.Any(entry => entry.FirstOffset >= 0 && entry.FirstOffset < log.Segments[0].BaseOffset)
        || Adoption.MayBeCompacted(log, segment.BaseOffset);

    private static ReadOnlySpan<AbortedTransaction> Below(LogSegment segment, long end)
    {
        ReadOnlySpan<AbortedTransaction> entries = segment.LoadedTransactions;
        while (entries is [.., var last] && last.LastOffset >= end)
            entries = entries[..^1];
        return entries;
    }

    private static string? WordOf(LogSegment segment, long end) =>
        Below(segment, end) is { IsEmpty: false } entries
            ? string.Create(CultureInfo.InvariantCulture, $"{segment.BaseOffset}:{Crc32C.Compute(TransactionIndex.Encode(entries)):x8}")
            : null;

    private string Format(long end) =>
        string.Join(
            ' ',
            log.Segments.Select(each => WordOf(each, end)).OfType<string>().Prepend(end.ToString(CultureInfo.InvariantCulture))
        );
}
