using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Represents a protocol and its groups in a shard. <see cref="GroupDirectory"/> passes it the records and events of its groups; the requests
/// of the protocol are methods of the class.
/// </summary>
internal interface IGroupProtocol
{
    /// <summary>Gets the ids of the groups, in no particular order.</summary>
    IEnumerable<string> Ids { get; }

    /// <summary>Returns a group; null if it does not exist or has another protocol.</summary>
    IGroup? Find(string groupId);

    /// <summary>
    /// Applies a record. Compaction may have removed any of the records before it. Returns the id of its group; null if the record belongs to
    /// another protocol.
    /// </summary>
    string? Replay(CoordinatorRecord record);

    /// <summary>
    /// Forgets a group, if there is one: a record of another protocol has taken over the id. The undo log can revert that.
    /// </summary>
    void Forget(string groupId);

    /// <summary>Begins the sessions of all members.</summary>
    void OnLoaded(CoordinatorResult result);

    /// <summary>Answers all parked requests with NOT_COORDINATOR.</summary>
    void OnUnloaded(CoordinatorResult result) { }

    /// <summary>Reacts to a change of the metadata.</summary>
    void OnClusterChanged(ClusterChange change, CoordinatorResult result) { }
}
