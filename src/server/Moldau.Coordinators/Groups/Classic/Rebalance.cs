using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Implements the rebalance of classic groups: waits for members to join, begins a generation and distributes the assignment.
/// </summary>
internal sealed class Rebalance(GroupConfig config)
{
    /// <summary>Begins a rebalance, or completes the one in progress if all members have joined.</summary>
    public void PrepareOrCompleteJoin(ClassicGroup group, Cause cause, CoordinatorResult result)
    {
        if (group.State != ClassicGroupState.PreparingRebalance)
            Prepare(group, cause, result);
        else
            CompleteJoinIfAllJoined(group, result);
    }

    /// <summary>
    /// Begins a rebalance, in which all members have to join again. An empty group waits for group.initial.rebalance.delay.ms, so that its
    /// first generation has as many members as possible.
    /// </summary>
    public void Prepare(ClassicGroup group, Cause cause, CoordinatorResult result)
    {
        group.RebalanceStartMs ??= result.NowMs;
        if (group.Members.Count > 0)
            result.Report(GroupEvents.RebalanceStarted(group.GroupId, cause));
        if (group.State == ClassicGroupState.CompletingRebalance)
            DropAssignments(group, ErrorCode.RebalanceInProgress, result);
        group.ClearExpectedSyncs();
        result.CancelTimer(new SyncTimer(group.GroupId));

        bool initial = group.IsEmpty;
        if (initial)
        {
            int remainingMs = Math.Max(group.RebalanceTimeoutMs - config.InitialRebalanceDelayMs, 0);
            group.NewMemberAdded = false;
            StartInitialDelay(group, config.InitialRebalanceDelayMs, remainingMs, result);
        }

        group.TransitionTo(ClassicGroupState.PreparingRebalance, result.NowMs);
        if (initial)
            return;
        if (group.HasAllMembersJoined)
            CompleteJoin(group, result);
        else
            result.SetTimer(new JoinTimer(group.GroupId), group.RebalanceTimeoutMs);
    }

    /// <summary>Completes the join phase if all members have joined, except during the initial delay.</summary>
    public void CompleteJoinIfAllJoined(ClassicGroup group, CoordinatorResult result)
    {
        if (group.State != ClassicGroupState.PreparingRebalance || group.PreviousState == ClassicGroupState.Empty)
            return;
        if (group.HasAllMembersJoined)
            CompleteJoin(group, result);
    }

    /// <summary>Handles the end of the rebalance timeout, or of a step of the initial delay.</summary>
    public void JoinTimerFired(ClassicGroup group, CoordinatorResult result)
    {
        if (group.State != ClassicGroupState.PreparingRebalance)
            return;
        (int delayMs, int remainingMs) = group.InitialDelay;
        if (group.PreviousState == ClassicGroupState.Empty && group.NewMemberAdded && remainingMs != 0)
        {
            group.NewMemberAdded = false;
            StartInitialDelay(group, Math.Min(config.InitialRebalanceDelayMs, remainingMs), Math.Max(remainingMs - delayMs, 0), result);
            return;
        }

        CompleteJoin(group, result);
    }

    /// <summary>Begins a generation. Dynamic members that have not joined are removed; static ones stay until their sessions end.</summary>
    public void CompleteJoin(ClassicGroup group, CoordinatorResult result)
    {
        Invariant.That(group.State == ClassicGroupState.PreparingRebalance);
        result.CancelTimer(new JoinTimer(group.GroupId));
        foreach (ClassicMember late in group.Members.Where(member => member.AwaitingJoin is null && !member.IsStatic).ToList())
        {
            Cause cause = Cause.Slow(late.Named, "it has not joined the rebalance in time", late.RebalanceTimeoutMs);
            result.Report(GroupEvents.Departed(group.GroupId, cause));
            group.Remove(late.MemberId);
            result.CancelTimer(new SessionTimer(group.GroupId, late.MemberId));
        }

        if (!group.ElectJoinedLeader() && group.Members.Count > 0)
        {
            // Only static members are left, and none of them has joined: wait until one does, or their sessions end.
            result.SetTimer(new JoinTimer(group.GroupId), Math.Max(group.RebalanceTimeoutMs, Limits.ShortestJoinWaitMs));
            return;
        }

        group.BeginGeneration(result.NowMs);
        if (group.IsEmpty)
        {
            group.RebalanceStartMs = null;
            // If this write fails, a reload restores the last generation, whose sessions end without heartbeats.
            result.Append(GroupRecords.GroupMetadata(group, NoAssignments));
            return;
        }

        foreach (ClassicMember member in group.Members)
        {
            ParkedRequests.AnswerJoin(group, member, () => JoinGroupReplies.Joined(group, member.MemberId), result);
            RenewSession(group, member, result);
            member.IsNew = false;
            group.ExpectSync(member.MemberId);
        }

        result.SetTimer(new SyncTimer(group.GroupId), group.RebalanceTimeoutMs);
    }

    /// <summary>Removes members that have not sent SyncGroup in time.</summary>
    public void SyncTimerFired(ClassicGroup group, CoordinatorResult result)
    {
        if (group.State is not (ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable) || group.HasAllSynced)
            return;
        Cause? first = null;
        foreach (ClassicMember silent in group.Members.Where(member => group.IsExpectedToSync(member.MemberId)).ToList())
        {
            Cause cause = Cause.Slow(silent.Named, "it has not asked for its assignment in time", silent.RebalanceTimeoutMs);
            first ??= cause;
            Evict(group, silent, cause, result);
        }

        Prepare(group, first?.AsDeparture() ?? new Cause("not all members have asked for their assignments"), result);
    }

    /// <summary>Handles the end of the session of a member or a pending member.</summary>
    public void SessionTimerFired(ClassicGroup group, string memberId, CoordinatorResult result)
    {
        if (group.IsPending(memberId))
        {
            group.Remove(memberId);
            if (group.State == ClassicGroupState.PreparingRebalance && group.HasAllMembersJoined)
                CompleteJoin(group, result);
        }
        else if (group.Find(memberId) is { HasLiveRequest: false } member)
        {
            Cause cause = member.IsNew
                ? new Cause("its first rebalance has taken too long", member.Named)
                : Cause.Silent(member.Named, "session.timeout.ms", member.SessionTimeoutMs);
            Evict(group, member, cause, result);
            MembersLeft(group, cause.AsDeparture(), result);
        }
    }

    /// <summary>
    /// Removes a member. Its parked requests are answered with UNKNOWN_MEMBER_ID, so that its client joins again if it is still alive.
    /// </summary>
    public void Evict(ClassicGroup group, ClassicMember member, Cause cause, CoordinatorResult result)
    {
        result.Report(GroupEvents.Departed(group.GroupId, cause));
        result.CancelTimer(new SessionTimer(group.GroupId, member.MemberId));
        ParkedRequests.Refuse(group, member, JoinGroupReplies.UnknownMemberId, ErrorCode.UnknownMemberId, result);
        group.Remove(member.MemberId);
    }

    /// <summary>
    /// Begins a rebalance after members have been removed, or completes the one in progress if it has waited only for them.
    /// </summary>
    public void MembersLeft(ClassicGroup group, Cause cause, CoordinatorResult result)
    {
        if (group.State is ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance)
            Prepare(group, cause, result);
        else if (group.State == ClassicGroupState.PreparingRebalance && group.HasAllMembersJoined)
            CompleteJoin(group, result);
    }

    /// <summary>Restarts the session timeout of a member.</summary>
    public void RenewSession(ClassicGroup group, ClassicMember member, CoordinatorResult result) =>
        result.SetTimer(new SessionTimer(group.GroupId, member.MemberId), member.SessionTimeoutMs);

    /// <summary>Distributes a committed assignment, which makes the group stable.</summary>
    public void Assign(ClassicGroup group, IReadOnlyDictionary<string, byte[]> assignments, CoordinatorResult result)
    {
        Invariant.That(group.State == ClassicGroupState.CompletingRebalance);
        foreach (ClassicMember member in group.Members)
        {
            member.Assignment = assignments.GetValueOrDefault(member.MemberId) ?? [];

            // The session timer may have fired while the request was parked, without effect.
            if (ParkedRequests.AnswerSync(member, SyncGroupReplies.Assigned(group, member), result))
                RenewSession(group, member, result);
        }

        group.TransitionTo(ClassicGroupState.Stable, result.NowMs);
        long? durationMs = result.NowMs - group.RebalanceStartMs;
        result.Report(GroupEvents.RebalanceCompleted(group.GroupId, group.Generation, group.Members.Count, durationMs));
        group.RebalanceStartMs = null;
    }

    /// <summary>Begins another rebalance after the assignment could not be written.</summary>
    public void AssignmentFailed(ClassicGroup group, ErrorCode error, CoordinatorResult result)
    {
        DropAssignments(group, error, result);
        Prepare(group, new Cause($"its assignment could not be stored: {error.KafkaName()}"), result);
    }

    /// <summary>Answers all members that wait for the assignment with an error.</summary>
    private void DropAssignments(ClassicGroup group, ErrorCode error, CoordinatorResult result)
    {
        Invariant.That(group.State == ClassicGroupState.CompletingRebalance);
        foreach (ClassicMember member in group.Members)
        {
            member.Assignment = [];
            if (ParkedRequests.AnswerSync(member, SyncGroupReplies.Refused(error), result))
                RenewSession(group, member, result);
        }
    }

    internal static readonly IReadOnlyDictionary<string, byte[]> NoAssignments = new Dictionary<string, byte[]>();

    private static void StartInitialDelay(ClassicGroup group, int delayMs, int remainingMs, CoordinatorResult result)
    {
        group.InitialDelay = (delayMs, remainingMs);
        result.SetTimer(new JoinTimer(group.GroupId), delayMs);
    }
}
