using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Distinguishes gaps that the cleaner left between segments from lost records if the recovery point does not: its checkpoint file is
/// missing or damaged, or Kafka wrote it and crashed before it covered the cleaned part.
/// </summary>
internal static class CleaningGaps
{
    /// <summary>
    /// Returns whether the gap before a segment may be due to cleaning. Without a recovery point this may read the headers of the whole
    /// log, once.
    /// </summary>
    public static bool MayBeBefore(LogState log, LogSegment segment, long recoveryPoint) =>
        segment.BaseOffset <= log.CleanedTo || (recoveryPoint == 0 && Array.Exists(log.Segments, IsCleaned));

    // A leader assigns consecutive offsets, so offsets are missing within a segment only if it was cleaned.
    private static bool IsCleaned(LogSegment segment)
    {
        OpenFile file = segment.Log.Acquire();
        try
        {
            var walk = new BatchWalker(file, 0, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
            long next = -1;
            while (walk.MoveNext())
            {
                if (walk.Header.Count <= walk.Header.LastOffsetDelta || (next >= 0 && walk.Header.BaseOffset > next))
                    return true;
                next = walk.Header.LastOffset + 1;
            }

            return false;
        }
        finally
        {
            file.Release();
        }
    }
}
