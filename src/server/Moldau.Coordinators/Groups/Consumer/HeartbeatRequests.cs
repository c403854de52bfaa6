using Moldau.Coordinators.Patterns;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Handles ConsumerGroupHeartbeat: a member joins, says what has changed and which partitions it has, and gets its next assignment.
/// </summary>
internal sealed class HeartbeatRequests(
    GroupConfig config,
    GroupDirectory directory,
    ConsumerGroupRegistry groups,
    ConsumerRebalance rebalance,
    GroupMigration migration
)
{
    /// <summary>Handles the heartbeat of a member, which may be its first one.</summary>
    public void Beat(ConsumerHeartbeat heartbeat, CoordinatorResult result) => Handle(heartbeat, result, Apply);

    /// <summary>Handles the heartbeat of a member that leaves, for good or for a while.</summary>
    public void Leave(ConsumerHeartbeat heartbeat, CoordinatorResult result) => Handle(heartbeat, result, ApplyLeave);

    private void Handle(ConsumerHeartbeat heartbeat, CoordinatorResult result, Func<RecordDraft, ConsumerHeartbeat, Refusal?> apply)
    {
        if (groups.Execute(heartbeat.Request.GroupId, result, draft => apply(draft, heartbeat)) is { } refusal)
            result.Answer(heartbeat.Token, Refused(refusal));
    }

    private static ConsumerGroupHeartbeatResponse Refused(Refusal refusal) =>
        new() { ErrorCode = (short)refusal.Code, ErrorMessage = refusal.Message };

    private Refusal? ApplyLeave(RecordDraft draft, ConsumerHeartbeat heartbeat)
    {
        ConsumerGroupHeartbeatRequest request = heartbeat.Request;
        if (groups.Find(request.GroupId) is not { } group)
            return new Refusal(ErrorCode.GroupIdNotFound, $"Group {request.GroupId} is not a consumer group.");
        ConsumerMember? member = request.InstanceId is { } instance ? group.FindStatic(instance) : group.Find(request.MemberId);
        if (member is null)
            return new Refusal(ErrorCode.UnknownMemberId, $"Member {request.MemberId} is unknown.");
        if (member.Id != request.MemberId)
            return new Refusal(ErrorCode.FencedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");

        if (request.MemberEpoch == MemberAssignment.AwayEpoch)
        {
            KeepForReturn(draft, group, member);
            groups.ActivityOf(group.GroupId).Reporter.Departed(draft, group.GroupId, Cause.Away(member.Named));
            rebalance.Withdraw(group.GroupId, member.Id, draft.Result);
        }
        else
            migration.Remove(draft, group, [Cause.Left(member.Named)]);
        draft.Result.AnswerWhenCommitted(
            heartbeat.Token,
            new ConsumerGroupHeartbeatResponse { MemberId = member.Id, MemberEpoch = request.MemberEpoch },
            static error => Refused(new Refusal(error))
        );
        return null;
    }

    /// <summary>
    /// Keeps the partitions of a static member until its session ends. The epochs of their assignment begin again, because the member returns
    /// with another id and epoch.
    /// </summary>
    private static void KeepForReturn(RecordDraft draft, ConsumerGroup group, ConsumerMember member)
    {
        var away = new MemberAssignment
        {
            Epoch = MemberAssignment.AwayEpoch,
            PreviousEpoch = member.Assignment.PreviousEpoch,
            State = member.Assignment.State == MemberState.UnrevokedPartitions ? MemberState.Stable : member.Assignment.State,
            Assigned = member.Assignment.Assigned.Keys.ToDictionary(static partition => partition, static _ => 0),
        };
        draft.Append(ConsumerRecords.Assignment(group.GroupId, member.Id, away));
    }

    private Refusal? Apply(RecordDraft draft, ConsumerHeartbeat heartbeat)
    {
        ConsumerGroupHeartbeatRequest request = heartbeat.Request;
        // A static member that changes its protocol is no reason for an assignment, but the members may still wait for the last one.
        bool isAssignmentMissing = migration.IsRebalancing(request.GroupId);
        if (FindGroup(draft, heartbeat) is { } missing)
            return missing;
        ConsumerGroup? group = groups.Find(request.GroupId);
        if (IsFull(group, heartbeat))
            return new Refusal(ErrorCode.GroupMaxSizeReached, $"The group has the maximum of {config.Consumers.MaxSize} members.");
        if (FindMember(draft, group, heartbeat, out ConsumerMember? member) is { } unknown)
            return unknown;

        ConsumerGroupMemberMetadataValue metadata = MemberMetadata.Update(member?.Metadata, request, heartbeat.Origin);
        bool isChanged = member is null || !MemberMetadata.AreSame(member.Metadata, metadata);
        bool isSubscriptionChanged = false,
            isAssignorChanged = false;
        if (isChanged)
        {
            if (CheckRegex(member?.Regex, metadata.SubscribedTopicRegex) is { } invalid)
                return invalid;
            string assignor = rebalance.AssignorOf(group);
            HashSet<string> topics = member is null ? [] : [.. group!.SubscriptionOf(member).Topics];
            draft.Append(ConsumerRecords.Member(request.GroupId, heartbeat.MemberId, metadata));
            group = groups.Find(request.GroupId)!;
            ConsumerRebalance.DropRegexes(draft, group);
            isSubscriptionChanged = !topics.SetEquals(group.SubscriptionOf(group.Find(heartbeat.MemberId)!).Topics);
            isAssignorChanged = assignor != rebalance.AssignorOf(group);
        }

        Cause? arrival = ReportJoin(draft, group!, heartbeat, member);
        Cause? change =
            !isAssignmentMissing && !isSubscriptionChanged && !isAssignorChanged
                ? null
                : arrival ?? ChangeOf(group!.Find(heartbeat.MemberId)!, isSubscriptionChanged);
        rebalance.BeginEpochIfChanged(draft, group!, change);
        KeepAlive(draft, group!, heartbeat);
        rebalance.Continue(draft, group!, ToMemberRequest(heartbeat, member?.Assignment ?? MemberAssignment.None, isSubscriptionChanged));
        return null;
    }

    /// <summary>Reports a member that is new, was away or has a new id. Returns null for any other.</summary>
    private Cause? ReportJoin(RecordDraft draft, ConsumerGroup group, ConsumerHeartbeat heartbeat, ConsumerMember? before)
    {
        if (!heartbeat.Joins || before?.Assignment.Epoch > 0)
            return null;
        ConsumerMember member = group.Find(heartbeat.MemberId)!;
        // Without an instance id, a known member in epoch 0 repeats its first heartbeat.
        if (before is not null && member.InstanceId is null)
            return null;
        return groups
            .ActivityOf(group.GroupId)
            .Reporter.Joined(draft, group.GroupId, member.Named, before is not null, member.Metadata.RebalanceTimeoutMs);
    }

    private static Cause ChangeOf(ConsumerMember member, bool isSubscriptionChanged) =>
        isSubscriptionChanged ? Cause.SubscriptionChanged(member.Named) : new Cause("it has changed its assignor", member.Named);

    /// <summary>
    /// Ensures that the group is a consumer group, or does not exist and can be created. The first member replaces an empty classic group,
    /// and converts one with members if that is allowed.
    /// </summary>
    private Refusal? FindGroup(RecordDraft draft, ConsumerHeartbeat heartbeat)
    {
        string groupId = heartbeat.Request.GroupId;
        IGroup? group = directory.Find(groupId);
        if (group?.Type == GroupType.Consumer || (group is null && heartbeat.Joins))
            return null;
        if (!heartbeat.Joins)
            // The group was deleted, or became a classic one, while the member was silent. It joins again, and creates or converts the group.
            // Apache Kafka answers GROUP_ID_NOT_FOUND, which ends Java's consumer.
            return new Refusal(
                ErrorCode.UnknownMemberId,
                $"Member {heartbeat.MemberId} is unknown: group {groupId} is not a consumer group."
            );
        if (group!.Type != GroupType.Classic)
            return new Refusal(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a consumer group.");
        if (!group.IsEmpty)
            return migration.Upgrade(draft, groupId);
        draft.Delete(group);
        return null;
    }

    private bool IsFull(ConsumerGroup? group, ConsumerHeartbeat heartbeat) =>
        group is not null
        && group.MemberCount >= config.Consumers.MaxSize
        && group.Find(heartbeat.MemberId) is null
        && (heartbeat.Request.InstanceId is not { } instance || group.FindStatic(instance) is null);

    /// <summary>Finds the member, which is null for a new one. A static member that returns with another id replaces the former one.</summary>
    private static Refusal? FindMember(RecordDraft draft, ConsumerGroup? group, ConsumerHeartbeat heartbeat, out ConsumerMember? member)
    {
        ConsumerGroupHeartbeatRequest request = heartbeat.Request;
        member = request.InstanceId is { } instance ? group?.FindStatic(instance) : group?.Find(heartbeat.MemberId);
        if (member is null)
            return heartbeat.Joins ? null : new Refusal(ErrorCode.UnknownMemberId, $"Member {heartbeat.MemberId} is unknown.");
        if (member.Id == heartbeat.MemberId)
            return CheckEpoch(member, heartbeat);
        if (!heartbeat.Joins)
            return new Refusal(ErrorCode.FencedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");
        if (!member.IsAway && !member.UsesClassicProtocol)
            return new Refusal(ErrorCode.UnreleasedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");
        member = Replace(draft, group!, member, heartbeat.MemberId);
        return null;
    }

    /// <summary>Gives a static member another id. It keeps its subscription, its target and its partitions.</summary>
    public static ConsumerMember Replace(RecordDraft draft, ConsumerGroup group, ConsumerMember former, string memberId)
    {
        IReadOnlyDictionary<Uuid, int[]> target = group.TargetOf(former.Id);
        ConsumerRebalance.RemoveRecords(draft, group.GroupId, former.Id);
        draft.Append(ConsumerRecords.Member(group.GroupId, memberId, former.Metadata));
        draft.Append(ConsumerRecords.Target(group.GroupId, memberId, target));
        draft.Append(ConsumerRecords.Assignment(group.GroupId, memberId, former.Assignment with { Epoch = 0, PreviousEpoch = 0 }));
        return group.Find(memberId)!;
    }

    /// <summary>
    /// Checks the epoch of a member. One that is an epoch behind has lost the last response, if it has no partition that it must not have.
    /// </summary>
    private static Refusal? CheckEpoch(ConsumerMember member, ConsumerHeartbeat heartbeat)
    {
        int epoch = heartbeat.Request.MemberEpoch;
        MemberAssignment assignment = member.Assignment;
        if (heartbeat.Joins || epoch == assignment.Epoch)
            return null;
        // A member that does not say what it has cannot have too much: it has entered its epoch with nothing left to give up.
        bool hasNothingElse = heartbeat.Owned?.All(assignment.Assigned.ContainsKey)
            ?? (heartbeat.Origin.MayHaveLostResponse && !member.IsAway);
        bool hasLostResponse = epoch == assignment.PreviousEpoch && hasNothingElse;
        return hasLostResponse
            ? null
            : new Refusal(
                ErrorCode.FencedMemberEpoch,
                $"Member {member.Id} is in epoch {assignment.Epoch}, not {epoch}. It must give up all partitions and join again."
            );
    }

    private static Refusal? CheckRegex(string? former, string? regex) =>
        string.IsNullOrEmpty(regex) || regex == former || RegularExpression.Parse(regex, out string? error) is not null
            ? null
            : new Refusal(ErrorCode.InvalidRegularExpression, $"{regex} is not a valid regular expression: {error}");

    private void KeepAlive(RecordDraft draft, ConsumerGroup group, ConsumerHeartbeat heartbeat)
    {
        draft.Result.SetTimer(
            new MemberSessionTimer(group.GroupId, heartbeat.MemberId),
            config.Consumers.Of(group.GroupId).SessionTimeoutMs
        );
        SortedDictionary<string, IClientPermissions> clients = groups.ActivityOf(group.GroupId).Clients;
        if (group.Find(heartbeat.MemberId)!.Regex is not null)
            clients[heartbeat.MemberId] = heartbeat.Client;
        else
            clients.Remove(heartbeat.MemberId);
    }

    private MemberRequest ToMemberRequest(ConsumerHeartbeat heartbeat, MemberAssignment before, bool isSubscriptionChanged) =>
        new()
        {
            GroupId = heartbeat.Request.GroupId,
            MemberId = heartbeat.MemberId,
            Owned = heartbeat.Owned,
            IsSubscriptionChanged = isSubscriptionChanged,
            Token = heartbeat.Token,
            Answer = (group, member, result) =>
                Accepted(
                    group,
                    member,
                    heartbeat.Origin,
                    heartbeat.NeedsAssignment || !MemberAssignment.AreSame(before.Assigned, member.Assignment.Assigned),
                    result.NowMs
                ),
            Refuse = static error => Refused(new Refusal(error)),
        };

    private ConsumerGroupHeartbeatResponse Accepted(
        ConsumerGroup group,
        ConsumerMember member,
        RequestOrigin origin,
        bool includesAssignment,
        long nowMs
    )
    {
        GroupPace pace = config.Consumers.Of(group.GroupId).Pace;
        var response = new ConsumerGroupHeartbeatResponse
        {
            MemberId = member.Id,
            MemberEpoch = member.Assignment.Epoch,
            HeartbeatIntervalMs = pace.NextHeartbeatMs(directory.Members, rebalance.NewsInMs(group, member, nowMs), origin.RoundTripMs),
        };
        if (!includesAssignment)
            return response;
        response.Assignment = new ConsumerGroupHeartbeatResponse.AssignmentEntry();
        foreach (
            var topic in member.Assignment.Assigned.Keys.GroupBy(static partition => partition.TopicId).OrderBy(static topic => topic.Key)
        )
        {
            response.Assignment.TopicPartitions.Add(
                new ConsumerGroupHeartbeatResponse.TopicPartitionsEntry
                {
                    TopicId = topic.Key,
                    Partitions = [.. topic.Select(static partition => partition.Partition).Order()],
                }
            );
        }

        return response;
    }
}
