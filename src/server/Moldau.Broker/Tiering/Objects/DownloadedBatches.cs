using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Presents bytes of a remote segment's log to the validator. They begin with a batch, from which positions count.</summary>
internal sealed class DownloadedBatches(ReadOnlyMemory<byte> bytes)
{
    /// <summary>Returns the size of the batches that are complete by their lengths; that of all bytes if a length is invalid.</summary>
    public static int FramedBytes(ReadOnlySpan<byte> bytes)
    {
        int framed = 0;
        BatchScan state;
        while ((state = RecordBatch.Probe(bytes[framed..], out int size)) == BatchScan.Batch)
            framed += size;
        return state == BatchScan.Corrupt ? bytes.Length : framed;
    }

    /// <summary>Returns a validator.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="lowest">The offset after the batches before these; <see cref="long.MinValue"/> if it is not known.</param>
    public SegmentValidator Validate(RemoteSegment segment, long lowest)
    {
        SegmentBounds bounds = BoundsOf(segment, bytes.Length);
        return new SegmentValidator(new MemoryFile(bytes), bounds, 0, Math.Max(lowest, bounds.BaseOffset));
    }

    /// <summary>Returns the bounds for batches of a size that begin with these bytes.</summary>
    public SegmentBounds BoundsOf(RemoteSegment segment, int sizeBytes) =>
        new(StartOf(segment), segment.EndOffset + 1, sizeBytes)
        {
            Epochs = [.. segment.Epochs.Select(static each => new EpochStart((LeaderEpoch)each.Epoch, each.StartOffset))],
        };

    // A segment of the backup begins with the start of its log, which DeleteRecords can put within a batch.
    private long StartOf(RemoteSegment segment) =>
        BackupKeys.IsOwn(segment.Id)
        && RecordBatch.Probe(bytes.Span, out _) == BatchScan.Batch
        && new RecordBatchHeader(bytes.Span) is var first
        && first.LastOffset >= segment.StartOffset
            ? Math.Min(first.BaseOffset, segment.StartOffset)
            : segment.StartOffset;
}
