using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Quorum;

/// <summary>Recovers the state of the raft core from the log and the snapshots on disk.</summary>
internal sealed class RaftRecovery
{
    /// <summary>Gets the bounds, epochs and snapshots of the log.</summary>
    public LogState Log { get; } = new();

    /// <summary>Gets the voter sets of the latest snapshot and of the log after it.</summary>
    public VoterHistory Voters { get; }

    /// <summary>Recovers the state. Deletes snapshots that the log no longer needs.</summary>
    /// <exception cref="MetadataLogCorruptException">The log and the snapshots contradict each other.</exception>
    public RaftRecovery(RaftLog log, SnapshotStore snapshots, VoterSet configured)
    {
        Voters = new VoterHistory(configured);
        snapshots.Load();
        SnapshotInfo? latest = snapshots.Latest;
        if (latest is { } snapshot)
            StartAfterSnapshot(log, snapshot.Id);
        if (log.StartOffset > 0 && (latest is null || latest.Value.Id.Offset < log.StartOffset))
            throw new MetadataLogCorruptException(
                snapshots.Folder,
                $"the log begins at offset {log.StartOffset}, and no snapshot covers what is before"
            );

        // After a crash, the last epoch may have no records left. The leader may not know it, and could not tell where the logs diverge.
        log.TruncateTo(log.EndOffset);
        snapshots.DeleteBefore(log.StartOffset);
        Log.Restore(log.StartOffset, log.EndOffset, log.FlushedOffset);
        foreach (SnapshotInfo info in snapshots.All)
            Log.AddSnapshot(info.Id);
        foreach (EpochStart epoch in log.Epochs)
            Log.Epochs.Append(epoch.Epoch, epoch.StartOffset);
        ReadVoters(log, snapshots, latest?.Id);
    }

    // A follower may have stopped between installing a snapshot and truncating its log.
    private static void StartAfterSnapshot(RaftLog log, OffsetAndEpoch snapshot)
    {
        int lastEpoch = log.Epochs.Count > 0 ? log.Epochs[^1].Epoch : 0;
        bool isAhead = snapshot.Epoch > lastEpoch || (snapshot.Epoch == lastEpoch && snapshot.Offset > log.EndOffset);
        if (isAhead && snapshot != OffsetAndEpoch.Bootstrap)
            log.StartAt(snapshot.Offset);
    }

    private void ReadVoters(RaftLog log, SnapshotStore snapshots, OffsetAndEpoch? latest)
    {
        long offset = log.StartOffset;
        if (latest is { } id)
        {
            using SnapshotReader reader = snapshots.Open(id);
            Voters.Reset(id.Offset, reader.Voters, reader.KRaftVersion);
            offset = Math.Max(offset, id.Offset);
        }

        while (offset < log.EndOffset)
        {
            if (log.Read(offset, log.EndOffset) is not { Count: > 0 } batches)
                throw new MetadataLogCorruptException(snapshots.Folder, $"offset {offset} of the log cannot be read");
            foreach (ReadOnlyMemory<byte> batch in batches)
            {
                BatchOutline outline = Outline(batch, snapshots.Folder);
                if (outline.KRaftVersion is { } level)
                    Voters.Add(outline.BaseOffset, level);
                if (outline.Voters is { } voters)
                    Voters.Add(outline.LastOffset, voters);
                offset = outline.LastOffset + 1;
            }
        }
    }

    private static BatchOutline Outline(ReadOnlyMemory<byte> batch, string folder)
    {
        try
        {
            return ControlRecordCodec.Outline(batch);
        }
        catch (Exception broken) when (broken is RecordFormatException or WireFormatException)
        {
            throw new MetadataLogCorruptException(folder, broken.Message, broken);
        }
    }
}
