using Moldau.Protocol;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage;

/// <summary>
/// Represents the result of a read. <see cref="RecordBytes"/> is a region of the segment's file, which stays open until the region is
/// released once (<see cref="IRegionFile.Release"/>). The region may end within a batch, but never within the first one.
/// </summary>
public readonly struct LogReadResult
{
    internal LogReadResult(ErrorCode error, RecordBytes records, LogState log)
    {
        Error = error;
        Records = records;
        LogStartOffset = (Offset)log.LogStartOffset;
    }

    /// <summary>Gets NONE, OFFSET_OUT_OF_RANGE, or KAFKA_STORAGE_ERROR if the log directory is offline.</summary>
    public ErrorCode Error { get; }

    /// <summary>
    /// Gets whether nothing was read, because the read has to wait for the disk or to rebuild an index. Only if the caller did not allow
    /// that.
    /// </summary>
    public bool NeedsDisk { get; private init; }

    /// <summary>Gets the batches; empty if there are none in the range, or if the first one exceeds the requested size.</summary>
    public RecordBytes Records { get; }

    /// <summary>Gets the size of <see cref="RecordBytes"/>.</summary>
    public int SizeInBytes => Records.Length;

    /// <summary>Gets the start offset of the log at the time of the read.</summary>
    public Offset LogStartOffset { get; }

    /// <summary>Gets the offset after the first batch if that is a <see cref="Integrity.GapBatch"/>; otherwise 0.</summary>
    public long GapEnd { get; internal init; }

    /// <summary>
    /// Gets the segments at the time of the read. Later questions about the result need them even if retention has removed them.
    /// </summary>
    internal LogSegment[]? Segments { get; init; }

    internal int SegmentIndex { get; init; }

    /// <summary>Gets the offset before which the read had to end.</summary>
    internal long UpperBound { get; init; }

    internal int Position { get; init; }

    internal static LogReadResult Fail(ErrorCode error, LogState log) => new(error, RecordBytes.Empty, log);

    internal static LogReadResult Cold(LogState log) => new(ErrorCode.None, RecordBytes.Empty, log) { NeedsDisk = true };

    internal static LogReadResult Nothing(LogState log) => new(ErrorCode.None, RecordBytes.Empty, log);
}
