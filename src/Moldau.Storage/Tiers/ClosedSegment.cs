using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tiers;

/// <summary>
/// Represents a closed segment with everything that a copy of it needs, in the formats of its files. Its records stay readable until it
/// is disposed, even if retention removes the segment.
/// </summary>
public sealed class ClosedSegment : IDisposable
{
    private readonly LogState state;
    private readonly int truncations;

    private ClosedSegment(LogState state, LogSegment segment, long end)
    {
        this.state = state;
        truncations = state.Truncations;
        Extent = new SegmentExtent(segment.BaseOffset, end, segment.Size);
        MaxTimestampMs = SegmentAge.LargestTimestampMs(state, segment);
        // Indexes that were rebuilt may be in memory only, as may aborted transactions.
        lock (state.Gate)
            segment.FinishIndexes();
        LogFlush.Run(state, FlushScope.Rolled);
        OffsetIndex = ReadFile(segment.Offsets.File.Path) ?? [];
        TimeIndex = ReadFile(segment.Times.File.Path) ?? [];
        TransactionIndex = ReadFile(segment.Transactions.Path) is { Length: > 0 } aborted ? aborted : null;
        ProducerSnapshot = BoundarySnapshots.Read(state, end);
        EpochStart[] epochs = Array.FindAll(state.Epochs.Entries, entry => entry.StartOffset < end);
        LeaderEpochs = System.Text.Encoding.UTF8.GetBytes(LeaderEpochCheckpointFile.Format(epochs));
        var own = new EpochTable(epochs);
        own.TruncateFromStart(segment.BaseOffset);
        Epochs = own.Entries;
        Log = segment.Log.Acquire();
    }

    /// <summary>Gets the offsets and the size.</summary>
    public SegmentExtent Extent { get; }

    /// <summary>Gets the largest timestamp of the records, or the time of the file if they have none.</summary>
    public long MaxTimestampMs { get; }

    /// <summary>Gets the leader epochs within the segment.</summary>
    public IReadOnlyList<EpochStart> Epochs { get; }

    /// <summary>Gets the file with the records.</summary>
    public IRegionFile Log { get; }

    /// <summary>Gets the offset index.</summary>
    public byte[] OffsetIndex { get; }

    /// <summary>Gets the time index.</summary>
    public byte[] TimeIndex { get; }

    /// <summary>Gets the transaction index; null if no transaction is aborted in the segment.</summary>
    public byte[]? TransactionIndex { get; }

    /// <summary>Gets the state of the producers at the end of the segment.</summary>
    public byte[] ProducerSnapshot { get; }

    /// <summary>Gets the leader epochs of the whole log up to the end of the segment.</summary>
    public byte[] LeaderEpochs { get; }

    /// <summary>
    /// Gets whether the log was not truncated since. Otherwise what was read from <see cref="Log"/> may be other records.
    /// </summary>
    public bool IsIntact => state.Truncations == truncations;

    /// <summary>Opens the closed segment that has an offset; null if there is none. Blocking.</summary>
    /// <exception cref="LogUnavailableException">The log is closed or cannot be read.</exception>
    public static ClosedSegment? Open(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        LogSegment[] segments = state.Segments;
        int at = LogState.Floor(segments, offset);
        if (at == segments.Length - 1 || segments[at].BaseOffset > offset)
            return null;
        return log.Unlocked(() => new ClosedSegment(state, segments[at], segments[at + 1].BaseOffset));
    }

    /// <inheritdoc/>
    public void Dispose() => Log.Release();

    private byte[]? ReadFile(string path)
    {
        if (!state.Files.FileExists(path))
            return null;
        using IFile file = state.Files.Open(path, FileOpen.Read);
        return AtomicFile.ReadAll(file, path, Array.MaxLength);
    }
}

/// <summary>Describes a segment on the disk.</summary>
/// <param name="BaseOffset">The base offset.</param>
/// <param name="NextOffset">The base offset of the next segment, or the log end.</param>
/// <param name="SizeBytes">The size of its records.</param>
public readonly record struct SegmentExtent(long BaseOffset, long NextOffset, int SizeBytes);
