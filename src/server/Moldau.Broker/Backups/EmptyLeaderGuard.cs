using System.Collections.Concurrent;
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
    public bool Holds(SavedLog saved, PartitionLog log) =>
        SavePlan.HasLostAll(saved, TierView.LeaderLogOf(log))
        && !(givenUp.TryGetValue(saved.Key, out LogVersion version) && version == saved.Version);

    /// <summary>Lets the leader replace a description, because the operator has accepted the loss.</summary>
    public void GiveUp(SavedLog saved) => givenUp[saved.Key] = saved.Version;
}
