using Moldau.Protocol;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Extracts;

/// <summary>
/// Represents a range of a log as it was at one moment, across its segments. The batches stay readable until it is disposed, whatever
/// retention, the cleaner or the deletion of the topic do. After a truncation they may be other ones. Used by one thread at a time.
/// </summary>
public sealed class LogExtract : IDisposable
{
    // A compacted log is taken whole.
    private const int FilesMax = 256;

    private readonly List<FileRegion> regions = [];
    private int region;
    private int position;
    private long nextOffset;

    private LogExtract(long from, byte[] openTransactions) => (nextOffset, EndOffset, OpenTransactions) = (from, from, openTransactions);

    /// <summary>Gets the offset after the range.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the size of the batches.</summary>
    public long SizeBytes => regions.Sum(static each => (long)each.Length);

    /// <summary>Gets the transactions that are open where the next run begins, as a producer snapshot; empty if there are none.</summary>
    public byte[] OpenTransactions { get; private set; }

    /// <summary>Opens a range of a log. Blocking.</summary>
    /// <param name="log">The log.</param>
    /// <param name="from">The first offset. The batch that has it is taken whole.</param>
    /// <param name="to">The offset after the range, at which a batch begins.</param>
    /// <param name="openTransactions">The transactions that are open at the first offset; null to find them in the log.</param>
    /// <param name="enoughBytes">The size after which the range may end early, with a segment; null if it may not.</param>
    /// <exception cref="IOException">The log cannot be read, or no longer has the first offset.</exception>
    public static LogExtract Open(PartitionLog log, long from, long to, byte[]? openTransactions, long? enoughBytes)
    {
        byte[] open = openTransactions ?? OpenTransactionsAt(log, from);
        return GuardedReads.Run(log, state => Hold(state, new LogExtract(from, open), to, enoughBytes), null, out ErrorCode error)
            ?? throw new IOException(
                error == ErrorCode.None ? $"offset {from} of {log} is no longer on the disk" : $"{log} cannot be read: {error}"
            );
    }

    /// <summary>Checks and indexes the next batches. Returns null after the last one. Blocking.</summary>
    /// <param name="enoughBytes">The size after which the run ends.</param>
    /// <exception cref="IOException">A file cannot be read, or a batch is damaged.</exception>
    public BatchRun? Next(int enoughBytes)
    {
        if (region == regions.Count)
            return null;
        var run = new BatchRun(nextOffset, OpenTransactions);
        for (; region < regions.Count; region++, position = 0)
        {
            FileRegion rest = regions[region];
            position += run.Add(rest with { Position = rest.Position + position, Length = rest.Length - position }, enoughBytes);
            if (position < rest.Length)
                break;
        }

        run.Finish(region == regions.Count ? EndOffset : null);
        (nextOffset, OpenTransactions) = (run.EndOffset, run.OpenAtEnd);
        return run;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        regions.ForEach(static each => each.File.Release());
        regions.Clear();
    }

    private static byte[] OpenTransactionsAt(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        return log.Unlocked(() =>
        {
            var producers = new ProducerStateTable();
            long known;
            lock (state.Gate)
                known = ProducerReplay.LoadSnapshot(state, producers, offset, state.Directory.NowMs);
            ProducerReplay.ReplayTo(state, producers, known, offset);
            return BatchRun.OpenTransactionsOf(producers);
        });
    }

    // One array of segments is a consistent log: the cleaner replaces the oldest ones first.
    private static LogExtract? Hold(LogState log, LogExtract extract, long to, long? enoughBytes)
    {
        LogSegment[] segments = log.Segments;
        if (extract.EndOffset < segments[0].BaseOffset)
            return null;
        try
        {
            for (int i = LogState.Floor(segments, extract.EndOffset); extract.EndOffset < to; i++)
            {
                if (enoughBytes is { } enough && (extract.SizeBytes >= enough || extract.regions.Count == FilesMax))
                    break;
                extract.Add(log, segments[i], to, i + 1 < segments.Length ? segments[i + 1].BaseOffset : long.MaxValue);
            }

            return extract;
        }
        catch
        {
            extract.Dispose();
            throw;
        }
    }

    private void Add(LogState log, LogSegment segment, long to, long nextSegment)
    {
        IndexRebuild.Ensure(log, segment);
        // Before the searches, because the segment may grow.
        int size = segment.Size;
        int start = segment.Find(EndOffset, out BatchPlace first) ? first.Position : size,
            end = to < nextSegment && segment.Find(to, out BatchPlace after) ? after.Position : size;
        if (end > start)
            regions.Add(new FileRegion(segment.Log.Acquire(), start, end - start));
        EndOffset = Math.Min(to, nextSegment);
    }
}
