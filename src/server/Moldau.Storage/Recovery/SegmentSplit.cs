using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Splits a segment with offsets more than 2^31 above its first one, which index entries cannot represent. Kafka's cleaner once created
/// such segments (KAFKA-6264), and Kafka splits them when it loads a log.
/// </summary>
internal static class SegmentSplit
{
    /// <summary>
    /// Copies the batches from a position on to a new segment, durably. The caller truncates the old one after that. After a crash in
    /// between both exist, and the next start continues with the new segment. Returns false if the batch has an impossible offset: then it
    /// is damaged.
    /// </summary>
    /// <param name="log">The log that is being recovered.</param>
    /// <param name="segment">The segment to split.</param>
    /// <param name="position">The position of the first batch that cannot be indexed.</param>
    /// <param name="end">The offset after the previous batch.</param>
    /// <param name="baseOffset">The first offset of that batch.</param>
    public static bool TryMoveRest(LogState log, LogSegment segment, int position, long end, long baseOffset)
    {
        LogSegment[] segments = log.Segments;
        int next = Array.IndexOf(segments, segment) + 1;
        long bound = next < segments.Length ? segments[next].BaseOffset : long.MaxValue;
        if (baseOffset <= segment.BaseOffset || baseOffset < end || baseOffset > bound)
            return false;
        if (baseOffset == bound)
            return true;
        string path = SegmentNames.PathIn(log.Folder, baseOffset, SegmentNames.Log),
            unfinished = path + SegmentNames.Cleaned;
        Copy(log.Files, segment, position, unfinished);
        log.Files.Rename(unfinished, path);
        log.Files.FlushDirectory(log.Folder);
        var rest = new LogSegment(log.Directory.Handles, log.Location, baseOffset, segment.CreatedMs);
        rest.Opened(segment.Size - position, durable: true);
        log.Segments = [.. segments[..next], rest, .. segments[next..]];
        LogMessages.SegmentSplit(log.Directory.Logger, log.Partition, segment.BaseOffset, baseOffset);
        return true;
    }

    private static void Copy(IFileSystem files, LogSegment segment, int from, string path)
    {
        using OpenFile source = segment.Log.Acquire();
        using IFile target = files.Open(path, FileOpen.CreateEmpty);
        int end = from + FileCopy.Run(new FileRegion(source, from, segment.Size - from), target, 0);
        if (end < segment.Size)
            throw new EndOfStreamException($"{segment.Log.Path} ends at byte {end}, but had {segment.Size} bytes before");
        target.Flush();
    }
}
