using Moldau.Protocol;
using static Moldau.Replication.ReplicaCondition;

namespace Moldau.Replication;

#pragma warning disable CS1591 // ReplicaVerdict.Reason explains each member.
/// <summary>Specifies the facts about a replica. Of several that refuse a use, the lowest one is the cause.</summary>
[Flags]
public enum ReplicaCondition
{
    None = 0,
    Gone = 1 << 0,
    Offline = 1 << 1,
    NotLeader = 1 << 2,
    Replaced = 1 << 3,
    Doubtful = 1 << 4,
    Unconfirmed = 1 << 5,
    Suspended = 1 << 6,
    OutOfSync = 1 << 7,
    Stalled = 1 << 8,
    Hanging = 1 << 9,
    Blocked = 1 << 10,
    Mirrored = 1 << 11,
    Sealed = 1 << 12,
    Reserved = 1 << 13,
    Damaged = 1 << 14,
}
#pragma warning restore CS1591

/// <summary>Specifies what a replica is asked to do. Each value consists of the conditions on which the answer depends.</summary>
public enum ReplicaUse
{
    /// <summary>Take any request.</summary>
    Serve = Offline,

    /// <summary>Keep a fetch or a write waiting, and remove followers from the ISR.</summary>
    Wait = Gone | Offline,

    /// <summary>Act on the result of a wait, or on a response of the leader or the controller.</summary>
    Finish = Gone,

    /// <summary>Admit a producer's batch.</summary>
    Admit = Mirrored | Reserved | NotLeader | Replaced | Doubtful,

    /// <summary>Append a batch that was admitted.</summary>
    Append = Replaced | Doubtful | Damaged,

    /// <summary>Let an append wait for room on the volume.</summary>
    Queue = NotLeader | Replaced,

    /// <summary>Acknowledge a write to a replicated partition with <c>acks=1</c>.</summary>
    Acknowledge = Gone | NotLeader | Replaced,

    /// <summary>Take part in a client's transaction, or delete records for a client.</summary>
    Change = Mirrored | Sealed,

    /// <summary>Be named as leader, list offsets, serve groups, and keep a write with <c>acks=all</c> waiting.</summary>
    Lead = Replaced | Doubtful,

    /// <summary>Delay a change of the leader until the followers have caught up.</summary>
    HandOver = Offline | NotLeader | Replaced,

    /// <summary>Keep a consumer of a replicated partition that has waited for records in vain.</summary>
    Poll = Replaced | Doubtful | Unconfirmed | Hanging | OutOfSync | Stalled,

    /// <summary>Serve a consumer in its rack as a follower.</summary>
    ReadNear = OutOfSync,

    /// <summary>Keep a consumer in its rack that has waited for records in vain.</summary>
    PollNear = OutOfSync | Stalled,

    /// <summary>Fetch from the leader.</summary>
    Follow = Gone | Offline | Suspended | Blocked,

    /// <summary>Hold memory for a mirror's records or for a compressed batch.</summary>
    Buffer = Hanging,

    /// <summary>Repair damaged records.</summary>
    Repair = Hanging | Blocked,
}

/// <summary>Represents a decision of <see cref="ReplicaRules"/>.</summary>
/// <param name="Cause">The condition for which the replica refuses; none if it does not.</param>
public readonly record struct ReplicaVerdict(ReplicaCondition Cause)
{
    /// <summary>Gets whether the replica refuses.</summary>
    public bool IsRefused => Cause != None;

    /// <summary>Gets the error for a client.</summary>
    public ErrorCode Error =>
        Cause switch
        {
            None => ErrorCode.None,
            Offline or Blocked or Damaged => ErrorCode.KafkaStorageError,
            Mirrored => ErrorCode.PolicyViolation,
            Reserved => ErrorCode.InvalidRecord,
            _ => ErrorCode.NotLeaderOrFollower,
        };

    /// <summary>Gets why the replica refuses, as a clause of a message; null if it does not.</summary>
    public string? Reason =>
        Cause switch
        {
            Gone => "the replica was removed from this broker",
            Offline => "its log directory has failed",
            NotLeader => "this broker does not lead the partition",
            Replaced => "the controller has named a later leader, which this broker has yet to apply",
            Doubtful => "no controller answers, and this broker may have been fenced",
            Unconfirmed => "no controller answers, and another replica that could lead is down",
            Suspended => "the replica is reported as lost, because its volume is full or hangs, or its log is damaged",
            OutOfSync => "the replica is not in the ISR",
            Stalled => "its flushes have made no progress for half a second",
            Hanging => "its disk here does not answer",
            Blocked => "a write to its disk hangs at present",
            Mirrored => "only a mirror writes to the topic",
            Sealed => "the mirror topic is being made writable",
            Reserved => "only the schema registry writes to the topic, and the batch is another producer's",
            Damaged => "the batch's sequence number cannot be checked until damaged records are repaired",
            _ => null,
        };
}

/// <summary>Decides what a replica may do (docs/design/replication.md#states-of-a-replica).</summary>
public static class ReplicaRules
{
    /// <summary>Returns the verdict. Conditions that are not part of the use may be left out.</summary>
    public static ReplicaVerdict Decide(ReplicaUse use, ReplicaCondition state)
    {
        state &= (ReplicaCondition)use;
        ReplicaCondition obstacles = use switch
        {
            // A broker that may not be the leader may have missed the mirror's promotion. The append sends the producer to the leader.
            ReplicaUse.Admit when (state & (NotLeader | Replaced | Doubtful)) != None => state & Reserved,
            // Only both together suggest that the metadata log has stalled too, so that this broker does not learn of new leaders.
            ReplicaUse.Poll when (~state & (OutOfSync | Stalled)) != None => state & ~(OutOfSync | Stalled),
            _ => state,
        };
        return new ReplicaVerdict(obstacles & ~(obstacles - 1));
    }
}
