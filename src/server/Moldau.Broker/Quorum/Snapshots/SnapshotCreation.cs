using Microsoft.Extensions.Logging;
using Moldau.Metadata;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Creates snapshots of the metadata log. The file is written off the raft loop; everything that touches the core runs on it.
/// </summary>
internal sealed class SnapshotCreation(
    RaftCore core,
    RaftLog log,
    SnapshotStore snapshots,
    MetadataRetention retention,
    SnapshotDemand demand,
    CommandQueue commands,
    IFileSystem files,
    MetadataDisk disk,
    QuorumClock clock,
    ILogger logger
)
{
    /// <summary>
    /// Writes a snapshot of the state as of a committed offset, then deletes the segments and snapshots that retention no longer keeps.
    /// </summary>
    /// <param name="id">The offset after the last record in the snapshot, and that record's epoch.</param>
    /// <param name="lastContainedLogTimestampMs">That record's timestamp.</param>
    /// <param name="records">The state. Enumerated once, on a thread that may block.</param>
    /// <exception cref="SnapshotRefusedException">The offset is not committed, is below the log start, or has a snapshot.</exception>
    /// <exception cref="IOException">The disk failed. The incomplete snapshot is ignored.</exception>
    public async Task RunAsync(OffsetAndEpoch id, long lastContainedLogTimestampMs, IEnumerable<MetadataRecord> records)
    {
        (VoterSet? voters, short kraftVersion) = await commands.RunAsync(() => Check(id));
        long bytes = await disk.ComputeAsync(Write);
        await commands.RunAsync(() => Add(new SnapshotInfo(id, bytes, lastContainedLogTimestampMs)));
        logger.SnapshotWritten(id.Offset, id.Epoch, bytes);

        long Write()
        {
            using var writer = new SnapshotWriter(
                files,
                snapshots.Folder,
                id,
                lastContainedLogTimestampMs,
                kraftVersion,
                voters,
                clock.UtcMs
            );
            return writer.Complete(records);
        }
    }

    // Returns the voter set and the kraft.version as of the offset.
    private (VoterSet?, short) Check(OffsetAndEpoch id)
    {
        if (id.Offset > core.HighWatermark)
            throw new SnapshotRefusedException(id, $"only what is below {core.HighWatermark} is committed");
        // A damaged snapshot is replaced under its name.
        if (demand.IsMetBy(id.Offset) && snapshots.Contains(id))
            return core.Voters.At(id.Offset);
        if (id.Offset <= core.Log.StartOffset)
            throw new SnapshotRefusedException(id, $"the log begins at {core.Log.StartOffset}");
        if (core.Log.Epochs.EpochOf(id.Offset - 1) != id.Epoch)
            throw new SnapshotRefusedException(id, "the record before it is of another epoch");
        if (snapshots.Contains(id))
            throw new SnapshotRefusedException(id, "it exists");
        return core.Voters.At(id.Offset);
    }

    private bool Add(SnapshotInfo snapshot)
    {
        snapshots.Add(snapshot);
        if (snapshot.Id.Offset < core.Log.StartOffset || snapshot.Id.Offset > core.HighWatermark)
        {
            // In the meantime a snapshot of the leader has replaced the log, or it was discarded because of damage.
            snapshots.DeleteWhere(id => id == snapshot.Id);
            return false;
        }

        core.SnapshotCreated(snapshot.Id);
        bool isDemanded = demand.IsMetBy(snapshot.Id.Offset);
        if ((isDemanded ? snapshot : retention.KeepFrom(snapshots.All, log.SizeInBytes, clock.UtcMs)) is not { } first)
            return false;
        log.DeleteBefore(first.Id.Offset);
        core.LogStartRaised(first.Id.Offset);
        snapshots.DeleteBefore(first.Id.Offset);
        if (isDemanded)
            demand.Met(snapshot.Id.Offset);
        return true;
    }
}
