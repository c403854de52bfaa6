using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>
/// Handles ShareGroupHeartbeat: members join, leave and get their partitions. Unlike consumers, members of a share group take over a new
/// assignment at once, because several of them may have the same partition.
/// </summary>
internal sealed class ShareHeartbeat(
    GroupConfig config,
    GroupDirectory directory,
    ShareGroupTable groups,
    ShareInitialization initialization,
    IPartitionAssignor assignor,
    IShardContext context
)
{
    private const int Joining = 0,
        Leaving = -1;

    private readonly MetadataHash hashes = new();

    public ShareGroupHeartbeatResponse Handle(ShareGroupHeartbeatRequest request, RequestOrigin origin, CoordinatorResult result)
    {
        ShareGroup? group = groups.Find(request.GroupId);
        if ((Refuse(request, group) ?? directory.RefuseNew(request.GroupId)) is { } refusal)
            return new ShareGroupHeartbeatResponse { ErrorCode = (short)refusal.Code, ErrorMessage = refusal.Message };
        var update = new ShareGroupUpdate(group ?? new ShareGroup(request.GroupId), groups, result);
        if (request.MemberEpoch == Leaving)
        {
            // The timer stays: if the records cannot be written, the member must not stay for ever.
            update.Remove(Cause.Left(update.Named(request.MemberId)));
            return new ShareGroupHeartbeatResponse { MemberId = request.MemberId, MemberEpoch = Leaving };
        }

        ShareMember? before = update.Group.Members.GetValueOrDefault(request.MemberId);
        bool isSubscriptionNew = Update(update, request, origin),
            isSettled = !isSubscriptionNew && groups.IsSettled(request.GroupId, context.Cluster);
        if (
            !isSettled
            && hashes.Of(context.Cluster, update.Group.SubscribedTopics) is var hash
            && (isSubscriptionNew || hash != update.Group.TopicsHash)
        )
            BeginEpoch(update, hash, request.MemberId, before is null, isSubscriptionNew);
        Assign(update);
        ShareMember member = Reconcile(update, request.MemberId);
        bool areStatesMissing = !isSettled && initialization.Begin(update, result);
        if (!isSettled && !areStatesMissing && result.Records.Count == 0)
            groups.Settle(request.GroupId, context.Cluster);
        ShareGroupIntervals intervals = config.Shares.Of(request.GroupId);
        result.SetTimer(new ShareSessionTimer(request.GroupId, request.MemberId), intervals.SessionTimeoutMs);
        int intervalMs = intervals.Pace.NextHeartbeatMs(
            directory.Members,
            areStatesMissing ? 0 : UntilAssignmentMs(update),
            origin.RoundTripMs
        );
        return Accepted(request, before, member, intervalMs);
    }

    /// <summary>Removes a member whose session has ended.</summary>
    public void SessionEnded(string groupId, string memberId, CoordinatorResult result)
    {
        if (groups.Find(groupId) is not { } group || !group.Members.ContainsKey(memberId))
            return;
        var update = new ShareGroupUpdate(group, groups, result);
        update.Remove(Cause.Silent(update.Named(memberId), "group.share.session.timeout.ms", config.Shares.Of(groupId).SessionTimeoutMs));
    }

    private static ShareGroupHeartbeatResponse Accepted(
        ShareGroupHeartbeatRequest request,
        ShareMember? before,
        ShareMember member,
        int intervalMs
    )
    {
        var response = new ShareGroupHeartbeatResponse
        {
            MemberId = request.MemberId,
            MemberEpoch = member.Epoch,
            HeartbeatIntervalMs = intervalMs,
        };
        // A request with all topics comes from a member that does not know what it has.
        bool isFull = request.MemberEpoch == Joining || request.SubscribedTopicNames is not null;
        if (isFull || !ShareAssignment.IsSame(before?.Current ?? ShareAssignment.None, member.Current))
            response.Assignment = ToWire(member.Current);
        return response;
    }

    private static void BeginEpoch(ShareGroupUpdate update, long topicsHash, string memberId, bool isNew, bool isSubscriptionNew)
    {
        NamedMember member = update.Named(memberId);
        Cause cause =
            isNew ? update.Reporter.Joined(update, update.Group.GroupId, member, isKnown: false, rebalanceTimeoutMs: null)
            : isSubscriptionNew ? Cause.SubscriptionChanged(member)
            : Cause.TopicsChanged;
        update.BeginRebalance(topicsHash, cause);
    }

    private Refusal? Refuse(ShareGroupHeartbeatRequest request, ShareGroup? group)
    {
        (string groupId, string memberId, int epoch) = (request.GroupId, request.MemberId, request.MemberEpoch);
        if (group is null && directory.Find(groupId) is not null)
            return new Refusal(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a share group.");
        if (group is null && epoch != Joining)
            return new Refusal(ErrorCode.GroupIdNotFound, $"Share group {groupId} not found.");
        if (group?.Members.GetValueOrDefault(memberId) is { } member)
        {
            return epoch is Joining or Leaving || epoch == member.Epoch || epoch == member.FormerEpoch
                ? null
                : new Refusal(
                    ErrorCode.FencedMemberEpoch,
                    $"Member {memberId} is in epoch {member.Epoch}, not {epoch}. It must give up all partitions and join again."
                );
        }

        if (epoch != Joining)
            return new Refusal(ErrorCode.UnknownMemberId, $"Member {memberId} is not a member of group {groupId}.");
        return group?.Members.Count >= config.Shares.MaxSize
            ? new Refusal(ErrorCode.GroupMaxSizeReached, $"The group has the maximum of {config.Shares.MaxSize} members.")
            : null;
    }

    // Returns whether the member is new, or its subscription.
    private static bool Update(ShareGroupUpdate update, ShareGroupHeartbeatRequest request, RequestOrigin origin)
    {
        ShareMember? known = update.Group.Members.GetValueOrDefault(request.MemberId);
        IReadOnlyList<string> topics = request.SubscribedTopicNames is { } names
            ? [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]
            : known?.Topics ?? [];
        bool isSubscriptionNew = known is null || !known.Topics.SequenceEqual(topics, StringComparer.Ordinal);
        string? rack = request.RackId ?? known?.Rack;
        if (isSubscriptionNew || (known!.Rack, known.ClientId, known.ClientHost) != (rack, origin.ClientId, origin.ClientHost))
        {
            ShareMember member = (known ?? new ShareMember()) with
            {
                Rack = rack,
                ClientId = origin.ClientId,
                ClientHost = origin.ClientHost,
                Topics = topics,
            };
            update.Append(ShareGroupRecords.Member(request.GroupId, request.MemberId, member));
        }

        return isSubscriptionNew;
    }

    private void Assign(ShareGroupUpdate update)
    {
        ShareGroup group = update.Group;
        if (UntilAssignmentMs(update) != 0)
            return;
        List<AssignedMember> members =
        [
            .. group.Members.Select(member => new AssignedMember(
                member.Key,
                null,
                member.Value.Rack,
                member
                    .Value.Topics.Select(name => context.Cluster.Find(name)?.Id ?? Uuid.Zero)
                    .Where(static id => id != Uuid.Zero)
                    .ToHashSet(),
                member.Value.Target
            )),
        ];
        IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> assigned = assignor.Assign(
            members,
            new InitializedTopics(context.Cluster, group)
        );
        foreach ((string memberId, ShareMember member) in group.Members)
        {
            IReadOnlyDictionary<Uuid, int[]> target = assigned.GetValueOrDefault(memberId) ?? ShareAssignment.None;
            if (!ShareAssignment.IsSame(target, member.Target))
                update.Append(ShareGroupRecords.Target(group.GroupId, memberId, target));
        }

        update.Append(ShareGroupRecords.AssignmentEpoch(group.GroupId, group.Epoch, update.NowMs));
        // No member waits for another to give something up.
        update.Reporter.Completed(update, group.GroupId, group.Epoch, group.Members.Count);
    }

    /// <summary>Returns how long the next assignment has to wait; null if the group needs none.</summary>
    private long? UntilAssignmentMs(ShareGroupUpdate update) =>
        update.Group is var group && group.AssignmentEpoch < group.Epoch
            ? config.Shares.Of(group.GroupId).Pace.UntilAssignmentMs(update.NowMs - group.AssignmentTimestampMs, group.LastAssignment())
            : null;

    private ShareMember Reconcile(ShareGroupUpdate update, string memberId)
    {
        ShareMember member = update.Group.Members[memberId];
        int epoch = update.Group.AssignmentEpoch;
        HashSet<string> subscribed = [.. member.Topics];
        // The assignment may be older than the subscription.
        Dictionary<Uuid, int[]> next = member
            .Target.Where(topic => context.Cluster.Find(topic.Key) is { } known && subscribed.Contains(known.Name))
            .ToDictionary();
        if (member.Epoch == epoch && ShareAssignment.IsSame(member.Current, next))
            return member;
        member = member with { Epoch = epoch, FormerEpoch = member.Epoch == epoch ? member.FormerEpoch : member.Epoch, Current = next };
        update.Append(ShareGroupRecords.Current(update.Group.GroupId, memberId, member));
        return member;
    }

    private static ShareGroupHeartbeatResponse.AssignmentEntry ToWire(IReadOnlyDictionary<Uuid, int[]> assignment)
    {
        var written = new ShareGroupHeartbeatResponse.AssignmentEntry();
        foreach ((Uuid topicId, int[] partitions) in assignment.OrderBy(static topic => topic.Key))
            written.TopicPartitions.Add(new() { TopicId = topicId, Partitions = [.. partitions] });
        return written;
    }
}

/// <summary>Fires when a member of a share group has not sent a heartbeat for its session timeout.</summary>
internal sealed record ShareSessionTimer(string GroupId, string MemberId) : GroupTimer;
