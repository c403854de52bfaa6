using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Tells which descriptions the cluster has inherited with a take-over, and has not replaced yet. Its logs may differ from those: a restore
/// gives the logs of the group coordinators new epochs, and leaves out what the old cluster writes later. Immutable.
/// </summary>
internal sealed class Inheritance(string? clusterId, IEnumerable<InheritedLog> inherited)
{
    private readonly Dictionary<(Uuid, int), InheritedLog> logs = inherited.ToDictionary(static each => (each.TopicId, each.Partition));

    /// <summary>Gets the cluster; null if the backup has none yet.</summary>
    public string? ClusterId => clusterId;

    /// <summary>Returns what the take-over has recorded of a description; null if this cluster has written it.</summary>
    public InheritedLog? Find(SavedLog saved) =>
        logs.GetValueOrDefault(saved.Key) is { } log && saved.Version.LeaderEpoch < log.LeaderEpoch ? log : null;
}
