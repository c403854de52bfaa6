using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Tracks where the next recovery of a log would begin: its recovery point and its producer snapshots. Changes of the snapshots require the
/// lock of the log, which they assert. The recovery points belong to the writer of the directory's checkpoint.
/// </summary>
internal sealed class RecoveryState(LogState log)
{
    private readonly List<long> snapshots = [],
        unflushed = [];

    /// <summary>Gets or sets the recovery point that was last written to the checkpoint file.</summary>
    public long CheckpointedPoint { get; set; }

    /// <summary>Gets or sets the recovery point that is durable in the checkpoint file.</summary>
    public long ConfirmedPoint { get; set; }

    /// <summary>Gets the highest point that the disk may have: the confirmed one stays if a lower one cannot be written.</summary>
    public long HighestPoint => Math.Max(CheckpointedPoint, ConfirmedPoint);

    /// <summary>Gets or sets whether the latest leader epoch may be known only from the batches.</summary>
    public bool HasNewEpoch { get; set; }

    /// <summary>Gets or sets the bytes appended since the last producer snapshot, which recovery may have to read again.</summary>
    public long BytesSinceSnapshot
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets the offsets of the producer snapshots in the folder, ascending.</summary>
    public IReadOnlyList<long> Snapshots => snapshots;

    /// <summary>Gets the names of removed files that the last run left in the folder.</summary>
    public List<string> RemovedFiles { get; } = [];

    /// <summary>Returns the path of the snapshot at an offset.</summary>
    public string SnapshotPath(long offset) => SegmentNames.PathIn(log.Folder, offset, SegmentNames.Snapshot);

    /// <summary>Returns whether there is a snapshot at an offset.</summary>
    public bool HasSnapshot(long offset) => snapshots.BinarySearch(offset) >= 0;

    /// <summary>Returns the number of snapshots at or below an offset.</summary>
    public int SnapshotsUpTo(long offset) => snapshots.BinarySearch(offset) is var at && at < 0 ? ~at : at + 1;

    /// <summary>Writes and adds a snapshot. The next flush of the log makes it durable.</summary>
    public void WriteSnapshot(long offset, byte[] content)
    {
        ProducerSnapshotFile.Write(log.Files, SnapshotPath(offset), content);
        AddSnapshot(offset, isFlushed: false);
        log.Flush.HasNewNames = true;
    }

    /// <summary>Adds a snapshot whose file exists, unless it is known.</summary>
    public void AddSnapshot(long offset, bool isFlushed)
    {
        if (snapshots.BinarySearch(log.Owned(offset)) is < 0 and var at)
            snapshots.Insert(~at, offset);
        if (!isFlushed)
            unflushed.Add(offset);
    }

    /// <summary>Forgets a snapshot whose file is gone.</summary>
    public void RemoveSnapshot(long offset)
    {
        if (snapshots.BinarySearch(log.Owned(offset)) is >= 0 and var at)
            snapshots.RemoveAt(at);
        unflushed.Remove(offset);
    }

    /// <summary>Returns the snapshots that a flush has to include. If it fails, they are added again.</summary>
    public long[] TakeUnflushed()
    {
        long[] taken = [.. log.Owned(unflushed)];
        unflushed.Clear();
        return taken;
    }

    /// <summary>Gets or sets what <see cref="Recovery.BehindHole"/> keeps. Read without a lock.</summary>
    public Recovery.KeptBatches[] BehindHole { get; set; } = [];
}
