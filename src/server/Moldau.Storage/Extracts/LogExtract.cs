using Moldau.Protocol;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Scheduling;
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

    private readonly List<HeldBatches> parts = [];
    private readonly IoScheduler io;
    private int part;
    private long nextOffset;

    private LogExtract(IoScheduler io, long from, byte[] openTransactions) =>
        (this.io, nextOffset, EndOffset, OpenTransactions) = (io, from, from, openTransactions);

    /// <summary>Gets the offset after the range.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the size of the batches.</summary>
    public long SizeBytes => parts.Sum(static each => (long)each.SizeBytes);

    /// <summary>Gets the transactions that are open where the next run begins, as a producer snapshot; empty if there are none.</summary>
    public byte[] OpenTransactions { get; private set; }

    /// <summary>Opens a range of a log. Blocking.</summary>
    /// <param name="log">The log.</param>
    /// <param name="from">The first offset. The batch that has it is taken whole.</param>
    /// <param name="to">The offset after the range, at which a batch begins.</param>
    /// <param name="openTransactions">The transactions that are open at the first offset; null to find them in the log.</param>
    /// <param name="enoughBytes">The size after which the range may end early, with a segment; null if it may not.</param>
    /// <exception cref="IOException">The log cannot be read, no longer has the first offset, or is damaged in the range.</exception>
    public static LogExtract Open(PartitionLog log, long from, long to, byte[]? openTransactions, long? enoughBytes)
    {
        byte[] open = openTransactions ?? OpenTransactionsAt(log, from);
        LogExtract? extract = GuardedReads.Run(
            log,
            state => Hold(log, state, new LogExtract(state.Directory.Io, from, open), to, enoughBytes),
            null,
            out ErrorCode error
        );
        if (extract is not null)
            return extract;
        if (error == ErrorCode.CorruptMessage && log.Damage.FirstOrDefault(range => range.To >= from) is { } damage)
            throw new DamagedRangeException(damage);
        throw new IOException(
            error == ErrorCode.None ? $"offset {from} of {log} is no longer on the disk" : $"{log} cannot be read: {error}"
        );
    }

    /// <summary>Validates and indexes the next batches. Returns null after the last one. Blocking.</summary>
    /// <param name="enoughBytes">The size after which the run ends.</param>
    /// <exception cref="IOException">A file cannot be read, or records are damaged or missing, which is recorded in the log.</exception>
    public BatchRun? Next(int enoughBytes)
    {
        BatchRun run = Begin();
        Extend(run, enoughBytes);
        if (run.SizeBytes == 0)
            return null;
        if (part < parts.Count)
            run.Finish(null);
        (nextOffset, OpenTransactions) = (run.EndOffset, run.OpenAtEnd);
        return run;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        parts.ForEach(static each => each.Dispose());
        parts.Clear();
    }

    /// <summary>Throws if the state of the producers at an offset may lack batches that were damaged.</summary>
    internal static void RequireProducers(LogState log, long offset)
    {
        if (log.Damage.Unapplied is { } missed && missed.From < offset)
            throw new IOException($"the transactions of {log.Partition} are not known until offset {missed.From} has been repaired");
    }

    /// <summary>Returns an empty run for the next batches.</summary>
    internal BatchRun Begin() => new(nextOffset, OpenTransactions) { RunRead = RunRead };

    /// <summary>Adds batches to a run until it has enough, and finishes it after the last one. Blocking.</summary>
    internal void Extend(BatchRun run, int enoughBytes)
    {
        while (part < parts.Count && run.Add(parts[part], enoughBytes))
        {
            if (++part == parts.Count)
                run.Finish(EndOffset);
        }
    }

    /// <summary>Runs a read within the share of uploads.</summary>
    internal Task RunRead(Action read) => io.ReadForUploadAsync(read);

    private static byte[] OpenTransactionsAt(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        byte[] open = log.Unlocked(() => BatchRun.OpenTransactionsOf(ProducerReplay.StateAt(state, offset, state.Directory.NowMs)));
        RequireProducers(state, offset);
        return open;
    }

    // One array of segments is a consistent log: the cleaner replaces the oldest ones first.
    private static LogExtract? Hold(PartitionLog owner, LogState log, LogExtract extract, long to, long? enoughBytes)
    {
        LogSegment[] segments = log.Segments;
        if (extract.EndOffset < segments[0].BaseOffset)
            return null;
        try
        {
            for (int i = LogState.Floor(segments, extract.EndOffset); extract.EndOffset < to; i++)
            {
                if (enoughBytes is { } enough && (extract.SizeBytes >= enough || extract.parts.Count == FilesMax))
                    break;
                extract.Add(owner, log, segments[i], to, i + 1 < segments.Length ? segments[i + 1].BaseOffset : long.MaxValue);
            }

            return extract;
        }
        catch
        {
            extract.Dispose();
            throw;
        }
    }

    private void Add(PartitionLog owner, LogState log, LogSegment segment, long to, long nextSegment)
    {
        try
        {
            parts.Add(new HeldBatches(owner, log, segment, EndOffset, to, nextSegment));
            EndOffset = Math.Min(to, nextSegment);
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            // The next attempt finds new indexes, or the damage.
            IndexRebuild.Examine(log, segment, misfit);
            throw;
        }
    }
}
