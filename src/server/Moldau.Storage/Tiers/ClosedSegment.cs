using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Storage.Epochs;
using Moldau.Storage.Extracts;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tiers;

/// <summary>
/// Represents a closed segment with everything that a copy of it needs. Its log returns only bytes that have passed the validator, and its
/// indexes are made from these bytes, since the files of the indexes have no checksums. The records stay readable until it is disposed,
/// even if retention removes the segment. Used by one thread at a time.
/// </summary>
public sealed class ClosedSegment : ISegmentContent, IRegionFile, IDisposable
{
    private readonly LogState state;
    private readonly int truncations;
    private readonly LogExtract extract;
    private readonly BatchRun run;

    // Set if the open transactions at the start of the segment are not known, so that its batches do not tell what its markers abort.
    private readonly byte[]? storedAborts;

    private ClosedSegment(LogState state, LogSegment segment, LogExtract extract, int truncations)
    {
        (this.state, this.extract, this.truncations, run) = (state, extract, truncations, extract.Begin());
        long end = extract.EndOffset;
        Extent = new SegmentExtent(segment.BaseOffset, end, (int)extract.SizeBytes);
        AbortedTransaction[]? aborted = segment.Transactions.TryLoad() ? [.. segment.Transactions.Entries] : null;
        Stated = new SegmentSummary(SegmentAge.LargestTimestampMs(state, segment), aborted is not []);
        if (aborted is [_, ..] && !HasProducersAt(state, segment.BaseOffset))
            storedAborts = Indexes.TransactionIndex.Encode(aborted);
        ProducerSnapshot = BoundarySnapshots.Read(state, end);
        EpochStart[] epochs = Array.FindAll(state.Epochs.Entries, entry => entry.StartOffset < end);
        LeaderEpochs = BatchRun.EpochFile(epochs);
        var own = new EpochTable(epochs);
        own.TruncateFromStart(segment.BaseOffset);
        Epochs = own.Entries;
    }

    /// <summary>Gets the offsets and the size.</summary>
    public SegmentExtent Extent { get; }

    /// <summary>Gets what the indexes on the disk say about the records.</summary>
    public SegmentSummary Stated { get; }

    /// <summary>Gets <see cref="Stated"/> with what the batches add to it. Valid after the log has been read.</summary>
    public SegmentSummary Found => new(Math.Max(Stated.MaxTimestampMs, run.MaxTimestampMs), TransactionIndex is not null);

    /// <summary>Gets the leader epochs within the segment.</summary>
    public IReadOnlyList<EpochStart> Epochs { get; }

    /// <inheritdoc/>
    public IRegionFile Log => this;

    /// <inheritdoc/>
    public byte[] OffsetIndex => run.OffsetIndex();

    /// <inheritdoc/>
    public byte[] TimeIndex => run.TimeIndex();

    /// <inheritdoc/>
    public byte[]? TransactionIndex => storedAborts ?? run.TransactionIndex();

    /// <inheritdoc/>
    public byte[] ProducerSnapshot { get; }

    /// <inheritdoc/>
    public byte[] LeaderEpochs { get; }

    /// <summary>
    /// Gets whether the log was not truncated since. Otherwise what was read from <see cref="Log"/> may be other records.
    /// </summary>
    public bool IsIntact => state.Truncations == truncations;

    /// <inheritdoc/>
    SafeFileHandle? IRegionFile.Handle => null;

    /// <summary>Opens the closed segment that has an offset; null if there is none. Blocking.</summary>
    /// <exception cref="IOException">The log is closed or cannot be read, or the segment is damaged.</exception>
    public static ClosedSegment? Open(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        (LogSegment[] segments, int truncations) = (state.Segments, state.Truncations);
        int at = LogState.Floor(segments, offset);
        if (at == segments.Length - 1 || segments[at].BaseOffset > offset)
            return null;
        LogExtract extract = LogExtract.Open(log, segments[at].BaseOffset, segments[at + 1].BaseOffset, null, null);
        try
        {
            ClosedSegment closed = log.Unlocked(() => new ClosedSegment(state, segments[at], extract, truncations));
            LogExtract.RequireProducers(state, extract.EndOffset);
            // An empty segment is never read.
            closed.Validate(0);
            return closed;
        }
        catch
        {
            extract.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => extract.Dispose();

    /// <inheritdoc/>
    int IRegionFile.Read(long position, Span<byte> target)
    {
        Validate(position + target.Length);
        return run.Read(position, target);
    }

    /// <inheritdoc/>
    Task? IRegionFile.RunRead(Action read) => extract.RunRead(read);

    /// <inheritdoc/>
    void IRegionFile.Release() { }

    private static bool HasProducersAt(LogState log, long offset)
    {
        lock (log.Gate)
            return log.LogStartOffset >= log.Segments[0].BaseOffset || log.Recovery.Snapshots.Any(snapshot => snapshot <= offset);
    }

    private void Validate(long bytes) => extract.Extend(run, (int)Math.Min(bytes, int.MaxValue));
}

/// <summary>Contains what the metadata of the tier says about the records of a segment.</summary>
/// <param name="MaxTimestampMs">Their largest timestamp, or the time of the file if they have none.</param>
/// <param name="HasAborts">Whether a transaction may be aborted in the segment.</param>
public readonly record struct SegmentSummary(long MaxTimestampMs, bool HasAborts);

/// <summary>Describes a segment on the disk.</summary>
/// <param name="BaseOffset">The base offset.</param>
/// <param name="NextOffset">The base offset of the next segment, or the log end.</param>
/// <param name="SizeBytes">The size of its records.</param>
public readonly record struct SegmentExtent(long BaseOffset, long NextOffset, int SizeBytes);
