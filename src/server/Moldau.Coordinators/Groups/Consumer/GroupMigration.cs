using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Converts groups with members between the classic and the consumer protocol. A group is a consumer group as long as one of its members uses
/// the consumer protocol.
/// </summary>
internal sealed class GroupMigration(
    GroupConfig config,
    IShardContext context,
    ConsumerGroupRegistry groups,
    ConsumerRebalance rebalance,
    ClassicProtocol classic
)
{
    /// <summary>Returns whether the id belongs to a classic group whose members are waiting for an assignment.</summary>
    public bool IsRebalancing(string groupId) =>
        classic.Groups.Find(groupId) is { State: ClassicGroupState.PreparingRebalance or ClassicGroupState.CompletingRebalance };

    /// <summary>
    /// Converts a classic group, whose members keep their partitions. Its parked requests are answered with REBALANCE_IN_PROGRESS, so that the
    /// members join again.
    /// </summary>
    public Refusal? Upgrade(RecordDraft draft, string groupId)
    {
        ClassicGroup former = classic.Groups.Find(groupId)!;
        string? objection =
            !config.Consumers.AllowsUpgrade ? "the upgrade of groups with members is disabled"
            : !former.UsesConsumerProtocol ? "its members are no consumers"
            : former.Members.Count > config.Consumers.MaxSize ? "it has too many members"
            : null;
        if (objection is null && former.Members.Any(static member => EmbeddedProtocol.HasUserData(member.Assignment)))
        {
            return new Refusal(
                ErrorCode.GroupIdNotFound,
                $"Cannot upgrade classic group {groupId} to consumer group because an unsupported custom assignor is in use. "
                    + "Please refer to the documentation or switch to a default assignor before re-attempting the upgrade."
            );
        }

        List<UpgradedMember>? members = objection is null ? ReadMembers(former) : null;
        if (members is null)
        {
            objection ??= "the subscriptions or assignments of its members cannot be converted";
            return new Refusal(ErrorCode.GroupIdNotFound, $"Classic group {groupId} cannot become a consumer group: {objection}.");
        }

        draft.Delete(new ClassicGroupEntry(former));

        // During a rebalance the last member may have left.
        if (members.Count > 0)
            Write(draft, groupId, EpochAfter(former), members);
        draft.Report(GroupEvents.Migrated(groupId, GroupType.Consumer, "a member with that protocol has joined"));
        draft.Then = () =>
        {
            foreach (ClassicMember member in former.Members)
                ParkedRequests.Refuse(former, member, member.MemberId, ErrorCode.RebalanceInProgress, draft.Result);
        };
        return null;
    }

    /// <summary>Removes members. If all that remain use the classic protocol, the group becomes a classic one, which rebalances.</summary>
    public void Remove(RecordDraft draft, ConsumerGroup group, IReadOnlyCollection<Cause> departures)
    {
        rebalance.Remove(draft, group, departures);
        DowngradeIfClassic(draft, group);
    }

    /// <summary>
    /// Converts a group whose members all use the classic protocol, if that is allowed. Returns the generation of the classic group, or null if
    /// there is none.
    /// </summary>
    /// <param name="draft">The operation.</param>
    /// <param name="group">The group.</param>
    /// <param name="joining">The member whose JoinGroup is answered with the generation; null if there is none.</param>
    public int? DowngradeIfClassic(RecordDraft draft, ConsumerGroup group, string? joining = null)
    {
        string groupId = group.GroupId;
        int size = group.MemberCount;
        if (
            !config.Consumers.AllowsDowngrade
            || size > config.MaxSize
            || size >= groups.ActivityOf(groupId).UnconvertibleSize
            || !group.HasOnlyClassicMembers
        )
            return null;

        // The next generation must be a new one also for members that have left: their epochs may be higher than those of the others.
        int generation = group.Epoch;
        var assignments = group.Members().ToDictionary(static member => member.Id, static member => member.Assignment);
        if (joining is not null)
            assignments[joining] = assignments[joining] with { Epoch = generation, PreviousEpoch = generation };
        CoordinatorRecord record = ToClassic(group, generation, draft.Result.NowMs);
        draft.Delete(group);
        draft.Append(record);
        draft.Report(GroupEvents.Migrated(groupId, GroupType.Classic, "no member uses the consumer protocol any more"));
        draft.Then = () => classic.Adopt(groupId, record, assignments, draft.Result);
        draft.Result.WhenCompleted(
            (error, _) =>
            {
                if (error == ErrorCode.UnknownServerError && groups.Find(groupId) is not null)
                    groups.ActivityOf(groupId).UnconvertibleSize = size;
            }
        );
        return generation;
    }

    private static int EpochAfter(ClassicGroup former) => Math.Max(former.Generation, 1);

    private List<UpgradedMember>? ReadMembers(ClassicGroup group)
    {
        if (group.Members.Count == 0)
            return [];
        string protocol = group.SelectProtocol();
        int epoch = EpochAfter(group);
        var taken = new HashSet<TopicIdPartition>();
        var members = new List<UpgradedMember>();
        foreach (ClassicMember member in group.Members)
        {
            if (
                EmbeddedProtocol.ReadSubscription(member.Metadata(protocol)) is not { } subscription
                || EmbeddedProtocol.ReadAssignment(member.Assignment, context.Cluster) is not { } assigned
            )
                return null;

            // A group that was a consumer group a moment ago has no generation of its own yet: its members are still in their epochs, and those
            // that have joined since have nothing.
            MemberAssignment? current = group.FormerAssignments?.GetValueOrDefault(member.MemberId);
            if (current is null)
            {
                current = new MemberAssignment
                {
                    Epoch = epoch,
                    PreviousEpoch = epoch,
                    // An assignor of a client may have given a partition to two members: only one of them keeps it.
                    Assigned = (group.FormerAssignments is null ? assigned.Where(taken.Add) : []).ToDictionary(
                        static partition => partition,
                        _ => epoch
                    ),
                };
            }

            members.Add(new UpgradedMember(member, subscription, current));
        }

        return members;
    }

    private void Write(RecordDraft draft, string groupId, int epoch, List<UpgradedMember> members)
    {
        foreach ((ClassicMember member, ConsumerProtocolSubscription subscription, _) in members)
        {
            ConsumerGroupMemberMetadataValue metadata = ClassicMetadata.Of(
                subscription,
                member.Protocols,
                member.GroupInstanceId,
                new RequestOrigin(member.ClientId, member.ClientHost, 0),
                member.SessionTimeoutMs,
                member.RebalanceTimeoutMs
            );
            draft.Append(ConsumerRecords.Member(groupId, member.MemberId, metadata));
            draft.Result.SetTimer(new MemberSessionTimer(groupId, member.MemberId), member.SessionTimeoutMs);
        }

        long hash = rebalance.MetadataHashOf(groups.Find(groupId)!);
        draft.Append(ConsumerRecords.Group(groupId, epoch, hash));
        foreach ((ClassicMember member, _, MemberAssignment assignment) in members)
        {
            Dictionary<Uuid, int[]> target = assignment
                .Assigned.Keys.GroupBy(static partition => partition.TopicId, static partition => partition.Partition)
                .ToDictionary(static topic => topic.Key, static topic => topic.Order().ToArray());
            draft.Append(ConsumerRecords.Target(groupId, member.MemberId, target));
        }

        draft.Append(ConsumerRecords.AssignmentEpoch(groupId, epoch, 0));
        foreach ((ClassicMember member, _, MemberAssignment assignment) in members)
            draft.Append(ConsumerRecords.Assignment(groupId, member.MemberId, assignment));
    }

    /// <summary>Returns the record of the classic group, in which each member has its target.</summary>
    private CoordinatorRecord ToClassic(ConsumerGroup group, int generation, long nowMs)
    {
        var classicGroup = new ClassicGroup(group.GroupId);
        foreach (ConsumerMember member in group.Members())
            classicGroup.Add(ClassicMetadata.ToMember(member));
        string protocol = classicGroup.SelectProtocol();
        var value = new GroupMetadataValue
        {
            ProtocolType = ConsumerSubscription.ProtocolType,
            Generation = generation,
            Protocol = protocol,
            Leader = classicGroup.LeaderId,
            CurrentStateTimestamp = nowMs,
        };
        foreach (ClassicMember member in classicGroup.Members)
        {
            byte[] subscription = member.Metadata(protocol);
            IEnumerable<TopicIdPartition> target = group.TargetPartitionsOf(member.MemberId);
            value.Members.Add(
                new GroupMetadataValue.MemberMetadata
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    RebalanceTimeout = member.RebalanceTimeoutMs,
                    SessionTimeout = member.SessionTimeoutMs,
                    Subscription = subscription,
                    Assignment = EmbeddedProtocol.WriteAssignment(target, subscription, context.Cluster),
                }
            );
        }

        return new CoordinatorRecord(new GroupMetadataKey { Group = group.GroupId }, value, GroupRecords.GroupMetadataVersion);
    }

    private sealed record UpgradedMember(ClassicMember Member, ConsumerProtocolSubscription Subscription, MemberAssignment Assignment);
}
