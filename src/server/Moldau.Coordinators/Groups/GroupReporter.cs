namespace Moldau.Coordinators.Groups;

/// <summary>
/// Reports the members and rebalances of a consumer, streams or share group. A rebalance lasts from a new group epoch until every member
/// has reached its target. Not durable, and decides nothing.
/// </summary>
internal sealed class GroupReporter
{
    /// <summary>Number of members that are recognized if they return after they have left.</summary>
    private const int RememberedLeavers = 32;

    private Queue<string>? leavers;
    private long? startMs;

    // By instance id, or else member id. Asking all members with each heartbeat would make a rebalance quadratic.
    private HashSet<string>? moving;

    /// <summary>Reports a member that is new, or was away. Returns the cause of the rebalance that may follow.</summary>
    /// <param name="draft">The operation.</param>
    /// <param name="groupId">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="isKnown">Whether the group has kept the partitions of its instance id.</param>
    /// <param name="rebalanceTimeoutMs">The rebalance timeout of the member; null if its protocol has none.</param>
    public Cause Joined(IEventDraft draft, string groupId, NamedMember member, bool isKnown, int? rebalanceTimeoutMs)
    {
        // These protocols have no reason for leaving. But a member keeps its id as long as it lives, so one that returns was not closed.
        Cause cause =
            leavers?.Contains(member.Id) == true
                ? Cause.Slow(
                    member,
                    "it had left without being closed, because it was not polled in time or unsubscribed",
                    rebalanceTimeoutMs
                )
            : isKnown ? Cause.Returned(member)
            : new Cause(null, member);
        draft.Report(GroupEvents.Joined(groupId, cause));
        return cause.AsArrival();
    }

    /// <summary>Reports a member that has left or was removed.</summary>
    public void Departed(IEventDraft draft, string groupId, Cause cause)
    {
        draft.Report(GroupEvents.Departed(groupId, cause));
        if (!cause.IsVoluntary)
            return;
        (leavers ??= []).Enqueue(cause.Member!.Value.Id);
        if (leavers.Count > RememberedLeavers)
            leavers.Dequeue();
    }

    /// <summary>Reports a new group epoch, unless the group has no member left.</summary>
    public void EpochBegun(IEventDraft draft, IGroup group, Cause cause)
    {
        moving = null;
        startMs = group.IsEmpty ? null : startMs ?? draft.NowMs;
        if (!group.IsEmpty)
            draft.Report(GroupEvents.RebalanceStarted(group.GroupId, cause));
    }

    /// <summary>Notes that the members have targets for the current epoch.</summary>
    public void Assigned(IEnumerable<(string Id, string? InstanceId)> members) =>
        moving = [.. members.Select(static member => member.InstanceId ?? member.Id)];

    /// <summary>Notes that a member has its target for the current epoch, and reports the end of the rebalance with the last one.</summary>
    public void Reconciled(IEventDraft draft, IAssignedGroup group, int epoch, string memberId, string? instanceId)
    {
        if (moving?.Remove(instanceId ?? memberId) == true && moving.Count == 0)
            Completed(draft, group.GroupId, epoch, group.MemberCount);
    }

    /// <summary>Reports the end of the rebalance.</summary>
    public void Completed(IEventDraft draft, string groupId, int epoch, int members)
    {
        draft.Report(GroupEvents.RebalanceCompleted(groupId, epoch, members, draft.NowMs - startMs));
        (moving, startMs) = (null, null);
    }
}
