using System.Collections.Concurrent;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Keeps a leader that has lost all records from replacing their last copy. The decision follows from the description and the log alone, so
/// it survives restarts and changes of the leader. Thread-safe.
/// </summary>
internal sealed class EmptyLeaderGuard
{
    private readonly ConcurrentDictionary<(Uuid TopicId, int Partition), LogVersion> givenUp = new();

    /// <summary>Returns whether the backup of a partition stays as it is.</summary>
    /// <param name="saved">Its description.</param>
    /// <param name="log">The log of its leader.</param>
    /// <param name="leaderEpoch">The epoch of that leader.</param>
    public bool Holds(SavedLog saved, PartitionLog log, int leaderEpoch)
    {
        var leader = new LeaderLog(log.LogStartOffset, log.LogEndOffset, TierView.EpochsOf(log.Epochs));
        // A restore gives the logs of the group coordinators new epochs, and leaves out what the old cluster writes later.
        return SavePlan.HasLostAll(saved, leader)
            && !LogSource.IsRestoredSince(saved, leaderEpoch)
            && !(givenUp.TryGetValue(saved.Key, out LogVersion version) && version == saved.Version);
    }

    /// <summary>Lets the leader replace a description, because the operator has accepted the loss.</summary>
    public void GiveUp(SavedLog saved) => givenUp[saved.Key] = saved.Version;
}
