using System.Text;
using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Tiers;

/// <summary>Contains the state with which a replica begins to copy a log whose older records are in the tier.</summary>
public sealed class TieredStart
{
    private readonly long logStart,
        localStart;
    private readonly EpochStart[] epochs;
    private readonly byte[] snapshot;
    private readonly List<ProducerState> producers;

    /// <summary>Initializes the state from the indexes of a remote segment.</summary>
    /// <param name="logStart">The start of the whole log.</param>
    /// <param name="localStart">The offset after the segment, above <paramref name="logStart"/>.</param>
    /// <param name="leaderEpochs">The leader epochs of the log up to there, in the format of their file.</param>
    /// <param name="producerSnapshot">The producers at that offset, in the format of their file; null for none.</param>
    /// <exception cref="CheckpointException">An index is damaged.</exception>
    public TieredStart(long logStart, long localStart, byte[] leaderEpochs, byte[]? producerSnapshot)
    {
        Invariant.That(logStart < localStart);
        (this.logStart, this.localStart, snapshot) = (logStart, localStart, producerSnapshot ?? ProducerSnapshotFile.Encode([]));
        var table = new EpochTable(LeaderEpochCheckpointFile.Parse("the leader epochs", Encoding.UTF8.GetString(leaderEpochs)));
        table.TruncateFromEnd(localStart);
        table.TruncateFromStart(logStart);
        epochs = table.Entries;
        producers = ProducerSnapshotFile.Decode(snapshot) ?? throw new CheckpointException("the producer snapshot", "it is damaged");
    }

    /// <summary>
    /// Replaces the content of a log by this state. Returns FENCED_LEADER_EPOCH if an epoch after that of the leader has begun. Blocking.
    /// </summary>
    /// <remarks>
    /// The log is first emptied at its start, then gets the files of the state, and only then its new segment. After a crash it is
    /// therefore empty and asks for the tier again, or it has the whole state.
    /// </remarks>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public ErrorCode Apply(PartitionLog log, int leaderEpoch)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        // A flush in between would write the epochs of the empty log.
        lock (state.Flush.Gate)
        {
            ErrorCode error = log.TruncateFullyAndStartAt((Offset)logStart, leaderEpoch);
            if (error != ErrorCode.None)
                return error;
            string path = state.Recovery.SnapshotPath(localStart);
            try
            {
                log.Unlocked(() => WriteFiles(state, path));
                return GuardedTruncation.Run(log, 0, leaderEpoch, Continue, localStart);
            }
            finally
            {
                if (state.End.Offset != localStart && !state.Directory.IsOffline)
                    log.Unlocked(() => Discard(state, path));
            }
        }
    }

    private void WriteFiles(LogState log, string snapshotPath)
    {
        log.Directory.Checkpoints.SaveLogStarts();
        ProducerSnapshotFile.Write(log.Files, snapshotPath, snapshot);
        log.Files.FlushIfPresent(snapshotPath);
        LeaderEpochCheckpointFile.Write(log.Files, log.Folder, epochs);
    }

    private static void Discard(LogState log, string snapshotPath)
    {
        log.Files.DeleteFile(snapshotPath);
        lock (log.Gate)
            log.Epochs.MarkDirty();
    }

    private void Continue(LogState log, long offset, long nowMs)
    {
        LogTruncation.TruncateFully(log, logStart, offset, nowMs);
        log.Epochs = new EpochTable(epochs);
        log.Recovery.AddSnapshot(offset, isFlushed: true);
        producers.ForEach(log.Producers.Load);
        log.UpdateLastStableOffset();
    }
}
