using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Handles the requests of the classic protocol for members of a consumer group. The member epoch is their generation, and instead of a leader
/// the coordinator assigns the partitions.
/// </summary>
internal sealed class ClassicProtocolAdapter(
    GroupConfig config,
    IShardContext context,
    ConsumerGroupRegistry groups,
    ConsumerRebalance rebalance,
    GroupMigration migration
)
{
    /// <summary>Returns whether a group has members and is a consumer group: a classic group replaces an empty one.</summary>
    public bool Serves(string groupId) => groups.Find(groupId) is { IsEmpty: false };

    public void Join(JoinParameters join, CoordinatorResult result)
    {
        using RecordDraft draft = groups.Draft(result);
        string memberId = join.IsUnknownMember ? join.NewMemberId : join.MemberId;
        ErrorCode error = RequestChecks.FitsOnWire(memberId)
            ? Join(draft, groups.Find(join.GroupId)!, join, memberId)
            : ErrorCode.UnknownServerError;
        if (error == ErrorCode.None)
            draft.Keep();
        else
        {
            // As in Kafka, no other refusal of a consumer group repeats the id.
            string named = error == ErrorCode.MemberIdRequired ? memberId : JoinGroupReplies.UnknownMemberId;
            result.Answer(join.Token, JoinGroupReplies.Refused(named, error));
        }
    }

    public void Sync(SyncGroupRequest request, ReplyToken token, CoordinatorResult result)
    {
        ConsumerGroup group = groups.Find(request.GroupId)!;
        ErrorCode error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out ConsumerMember? member);
        if (error == ErrorCode.None && !Matches(request, member!))
            error = ErrorCode.InconsistentGroupProtocol;

        // A member that gives up partitions has joined already. It joins again when it has.
        bool hasToJoin = error == ErrorCode.None && group.AssignmentEpoch > member!.Assignment.Epoch;
        if (hasToJoin && member!.Assignment.State != MemberState.UnrevokedPartitions)
        {
            ExpectJoin(group, member, result);
            error = ErrorCode.RebalanceInProgress;
        }

        if (error != ErrorCode.None)
        {
            result.Answer(token, SyncGroupReplies.Refused(error));
            return;
        }

        result.CancelTimer(new AssignmentTimer(group.GroupId, member!.Id));
        KeepAlive(group, member, result);
        byte[] subscription = member.Metadata.ClassicMemberMetadata!.SupportedProtocols[0].Metadata;
        var response = new SyncGroupResponse
        {
            ProtocolType = request.ProtocolType,
            ProtocolName = request.ProtocolName,
            Assignment = EmbeddedProtocol.WriteAssignment(member.Assignment.Assigned.Keys, subscription, context.Cluster),
        };
        result.AnswerWhenCommitted(token, response, SyncGroupReplies.Refused);
    }

    /// <summary>Renews the session, and returns whether the member has to join again: if there is something to give up or to get.</summary>
    public ErrorCode Heartbeat(HeartbeatRequest request, CoordinatorResult result)
    {
        ConsumerGroup group = groups.Find(request.GroupId)!;
        ErrorCode error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out ConsumerMember? member);
        if (error != ErrorCode.None)
            return error;
        KeepAlive(group, member!, result);
        bool hasToJoin =
            member!.Assignment.Epoch < group.AssignmentEpoch
            || member.Assignment.State == MemberState.UnrevokedPartitions
            || (member.Assignment.State == MemberState.UnreleasedPartitions && !IsWaiting(group, member))
            // Otherwise the heartbeats of the other members begin the assignment. Apache Kafka leaves such a group without one.
            || (rebalance.NeedsAssignment(group, result.NowMs) && group.HasOnlyClassicMembers);
        if (!hasToJoin)
            return ErrorCode.None;
        ExpectJoin(group, member, result);
        return ErrorCode.RebalanceInProgress;
    }

    /// <summary>Removes members, also those with the consumer protocol: administrators remove static members in this way.</summary>
    public LeaveGroupResponse Leave(LeaveGroupRequest request, CoordinatorResult result)
    {
        using RecordDraft draft = groups.Draft(result);
        ConsumerGroup group = groups.Find(request.GroupId)!;
        var response = new LeaveGroupResponse();
        var leaving = new Dictionary<string, Cause>(StringComparer.Ordinal);
        foreach (LeaveGroupRequest.MemberIdentity identity in request.Members)
        {
            ConsumerMember? member = identity.GroupInstanceId is { } instance ? group.FindStatic(instance) : group.Find(identity.MemberId);
            ErrorCode error =
                member is null ? ErrorCode.UnknownMemberId
                : identity.MemberId.Length > 0 && identity.MemberId != member.Id ? ErrorCode.FencedInstanceId
                : ErrorCode.None;
            if (error == ErrorCode.None)
                leaving[member!.Id] = Cause.OfLeaveGroup(
                    member.Named,
                    identity.MemberId.Length > 0,
                    identity.Reason,
                    member.Metadata.RebalanceTimeoutMs
                );
            response.Members.Add(
                new LeaveGroupResponse.MemberResponse
                {
                    MemberId = identity.MemberId,
                    GroupInstanceId = identity.GroupInstanceId,
                    ErrorCode = (short)error,
                }
            );
        }

        if (leaving.Count > 0)
            migration.Remove(draft, group, leaving.Values);
        draft.Keep();
        return response;
    }

    private ErrorCode Join(RecordDraft draft, ConsumerGroup group, JoinParameters join, string memberId)
    {
        if (!config.Consumers.AllowsUpgrade && !config.Consumers.AllowsDowngrade)
            return ErrorCode.InconsistentGroupProtocol;
        ConsumerMember? member = join.GroupInstanceId is { } instance ? group.FindStatic(instance) : group.Find(memberId);
        if (member is null && group.MemberCount >= config.Consumers.MaxSize)
            return ErrorCode.GroupMaxSizeReached;
        if (!Supports(group, join))
            return ErrorCode.InconsistentGroupProtocol;
        if (join is { IsUnknownMember: true, RequiresKnownMemberId: true, GroupInstanceId: null })
            return ErrorCode.MemberIdRequired;
        if (EmbeddedProtocol.ReadSubscription(join.Protocols[0].Metadata) is not { } subscription)
            return ErrorCode.InconsistentGroupProtocol;
        if (join is { IsUnknownMember: false, GroupInstanceId: not null } && member?.Id != memberId)
            return member is null ? ErrorCode.UnknownMemberId : ErrorCode.FencedInstanceId;

        HashSet<string> topics = member is null ? [] : [.. group.SubscriptionOf(member).Topics];
        string assignor = rebalance.AssignorOf(group);
        Cause? arrival = member?.Id == memberId ? null : ReportJoin(draft, join, memberId, isKnown: member is not null);
        if (member is not null && member.Id != memberId)
            member = HeartbeatRequests.Replace(draft, group, member, memberId);
        ConsumerGroupMemberMetadataValue metadata = ClassicMetadata.Of(
            subscription,
            join.Protocols,
            join.GroupInstanceId,
            join.Origin,
            join.SessionTimeoutMs,
            join.RebalanceTimeoutMs
        );
        if (member is null || !MemberMetadata.AreSame(member.Metadata, metadata))
            draft.Append(ConsumerRecords.Member(group.GroupId, memberId, metadata));
        ConsumerRebalance.DropRegexes(draft, group);
        bool isChanged = !topics.SetEquals(metadata.SubscribedTopicNames);
        bool needsEpoch = isChanged || assignor != rebalance.AssignorOf(group);
        rebalance.BeginEpochIfChanged(draft, group, needsEpoch ? arrival ?? Cause.SubscriptionChanged(group.Find(memberId)!.Named) : null);
        if (member is not null && migration.DowngradeIfClassic(draft, group, memberId) is { } generation)
        {
            draft.Result.AnswerWhenCommitted(join.Token, Joined(generation, memberId, join), error =>
                JoinGroupReplies.Refused(memberId, error)
            );
            return ErrorCode.None;
        }

        // The member is in the group from now on, also if its request is refused because the commit is late.
        KeepAlive(group, group.Find(memberId)!, draft.Result);
        rebalance.Continue(draft, group, ToMemberRequest(join, memberId, subscription, isChanged));
        return ErrorCode.None;
    }

    private Cause ReportJoin(RecordDraft draft, JoinParameters join, string memberId, bool isKnown)
    {
        var member = new NamedMember(memberId, join.GroupInstanceId, join.Origin.ClientId, join.Origin.ClientHost);
        return groups.ActivityOf(join.GroupId).Reporter.Joined(draft, join.GroupId, member, isKnown, join.RebalanceTimeoutMs);
    }

    private MemberRequest ToMemberRequest(
        JoinParameters join,
        string memberId,
        ConsumerProtocolSubscription subscription,
        bool isSubscriptionChanged
    )
    {
        IEnumerable<TopicIdPartition> owned =
            from topic in subscription.OwnedPartitions
            let id = context.Cluster.Find(topic.Topic)?.Id
            where id is not null
            from partition in topic.Partitions
            select new TopicIdPartition(id.Value, partition);
        return new MemberRequest
        {
            GroupId = join.GroupId,
            MemberId = memberId,
            Owned = owned.ToHashSet(),
            IsSubscriptionChanged = isSubscriptionChanged,
            Token = join.Token,
            Answer = (group, member, result) =>
            {
                groups.ActivityOf(group.GroupId).Rejoining.Remove(memberId);
                result.CancelTimer(new RejoinTimer(group.GroupId, memberId));
                result.SetTimer(new AssignmentTimer(group.GroupId, memberId), join.RebalanceTimeoutMs);
                KeepAlive(group, member, result);
                return Joined(member.Assignment.Epoch, memberId, join);
            },
            Refuse = error => JoinGroupReplies.Refused(memberId, error),
        };
    }

    private static JoinGroupResponse Joined(int epoch, string memberId, JoinParameters join) =>
        new()
        {
            MemberId = memberId,
            GenerationId = epoch,
            ProtocolType = ConsumerSubscription.ProtocolType,
            ProtocolName = join.Protocols[0].Name,
        };

    /// <summary>Returns whether a client has a protocol in common with all members that use the classic protocol.</summary>
    private static bool Supports(ConsumerGroup group, JoinParameters join) =>
        join.ProtocolType == ConsumerSubscription.ProtocolType
        && group.HasCommonProtocol(join.Protocols.Select(static protocol => protocol.Name), join.MemberId);

    private static ErrorCode Find(ConsumerGroup group, string memberId, string? instanceId, int generation, out ConsumerMember? member)
    {
        member = instanceId is null ? group.Find(memberId) : group.FindStatic(instanceId);
        if (member is null)
            return ErrorCode.UnknownMemberId;
        if (member.Id != memberId)
            return ErrorCode.FencedInstanceId;
        if (!member.UsesClassicProtocol)
            return ErrorCode.UnknownMemberId;
        return member.Assignment.Epoch == generation ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    private static bool Matches(SyncGroupRequest request, ConsumerMember member) =>
        request.ProtocolType is null or ConsumerSubscription.ProtocolType
        && (request.ProtocolName is null || request.ProtocolName == member.Metadata.ClassicMemberMetadata!.SupportedProtocols[0].Name);

    /// <summary>Returns whether other members still have partitions of a member's target.</summary>
    private static bool IsWaiting(ConsumerGroup group, ConsumerMember member) =>
        group.TargetPartitionsOf(member.Id).Any(partition => group.OwnerOf(partition) is { } owner && owner != member.Id);

    private static void KeepAlive(ConsumerGroup group, ConsumerMember member, CoordinatorResult result) =>
        result.SetTimer(new MemberSessionTimer(group.GroupId, member.Id), member.Metadata.ClassicMemberMetadata!.SessionTimeoutMs);

    /// <summary>Removes the member if it does not join within its rebalance timeout. Further heartbeats do not extend that.</summary>
    private void ExpectJoin(ConsumerGroup group, ConsumerMember member, CoordinatorResult result)
    {
        if (groups.ActivityOf(group.GroupId).Rejoining.Add(member.Id))
            result.SetTimer(new RejoinTimer(group.GroupId, member.Id), member.Metadata.RebalanceTimeoutMs);
    }
}
