using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Implements the rebalance of consumer groups. A change of members, subscriptions or topics begins a group epoch; a target assignment is
/// computed for it; and each heartbeat moves its member towards the target (<see cref="Reconciliation"/>).
/// </summary>
internal sealed class ConsumerRebalance(GroupConfig config, IShardContext context, ConsumerGroupRegistry groups)
{
    private static readonly IPartitionAssignor[] Assignors = [new UniformAssignor(), new RangeAssignor()];
    private static readonly IReadOnlySet<string> EmptySet = new HashSet<string>();

    private readonly ComputationRunner<ConsumerGroup, GroupActivity, MemberRequest> computations = new(groups);
    private readonly MetadataHash hashes = new();

    /// <summary>Returns the hash of the topics that a group subscribes to.</summary>
    public long MetadataHashOf(ConsumerGroup group) => groups.ActivityOf(group.GroupId).MetadataHashOf(group, context.Cluster, hashes);

    /// <summary>Returns the assignor that a group uses: the one that most members prefer, or the first of the configuration.</summary>
    public string AssignorOf(ConsumerGroup? group) =>
        group?.PreferredAssignor() is { } preferred && config.Consumers.Assignors.Contains(preferred, StringComparer.Ordinal)
            ? preferred
            : config.Consumers.Assignors[0];

    /// <summary>Begins a group epoch if a member has changed, or the topics have since the last one.</summary>
    /// <param name="draft">The operation.</param>
    /// <param name="group">The group.</param>
    /// <param name="change">What has changed; null if nothing has, or only the topics may have.</param>
    public void BeginEpochIfChanged(RecordDraft draft, ConsumerGroup group, Cause? change)
    {
        if (change is not null || HaveTopicsChanged(group))
            BeginEpoch(draft, group, change ?? Cause.TopicsChanged);
        else
            groups.ActivityOf(group.GroupId).TopicsAreCurrent();
    }

    /// <summary>Returns whether the next JoinGroup or heartbeat of the consumer protocol would begin an assignment.</summary>
    public bool NeedsAssignment(ConsumerGroup group, long nowMs) => IsAssignmentDue(group, nowMs) || HaveTopicsChanged(group);

    /// <summary>Returns how soon a heartbeat can bring a member something new; null if it waits for nothing.</summary>
    public long? NewsInMs(ConsumerGroup group, ConsumerMember member, long nowMs) =>
        !member.Assignment.IsReconciledTo(group.AssignmentEpoch) || groups.ActivityOf(group.GroupId).Computation is not null
            ? 0
            : UntilAssignmentMs(group, nowMs);

    /// <summary>Removes the members that causes name, and begins a group epoch.</summary>
    public void Remove(RecordDraft draft, ConsumerGroup group, IReadOnlyCollection<Cause> departures)
    {
        // The timers stay: if the records cannot be written, the members must not stay for ever.
        string groupId = group.GroupId;
        GroupActivity activity = groups.ActivityOf(groupId);
        foreach (Cause cause in departures)
        {
            string memberId = cause.Member!.Value.Id;
            RemoveRecords(draft, groupId, memberId);
            activity.Clients.Remove(memberId);
            activity.Rejoining.Remove(memberId);
            activity.Reporter.Departed(draft, groupId, cause);
        }

        DropRegexes(draft, group);
        BeginEpoch(draft, group, departures.First().AsDeparture());
        if (!group.IsEmpty)
            return;

        // Without a timestamp the next member gets its assignment at once.
        draft.Append(ConsumerRecords.AssignmentEpoch(groupId, group.Epoch, 0));
    }

    /// <summary>Deletes the records of a member. Kafka needs this order.</summary>
    public static void RemoveRecords(RecordDraft draft, string groupId, string memberId)
    {
        draft.Append(ConsumerRecords.AssignmentTombstone(groupId, memberId));
        draft.Append(ConsumerRecords.TargetTombstone(groupId, memberId));
        draft.Append(ConsumerRecords.MemberTombstone(groupId, memberId));
    }

    /// <summary>Deletes the topics of regular expressions that no member subscribes to any more.</summary>
    public static void DropRegexes(RecordDraft draft, ConsumerGroup group)
    {
        foreach (
            string regex in group.Regexes.Keys.Where(regex => !group.IsSubscribedToRegex(regex)).Order(StringComparer.Ordinal).ToList()
        )
            draft.Append(ConsumerRecords.RegexTombstone(group.GroupId, regex));
    }

    /// <summary>
    /// Answers a request with the next assignment of its member. If the group needs a new target assignment, the request waits until that is
    /// computed, so that the first member has its partitions with its first heartbeat.
    /// </summary>
    public void Continue(RecordDraft draft, ConsumerGroup group, MemberRequest request)
    {
        if (computations.TryReplace(request, draft.Result))
            return;
        GroupActivity activity = groups.ActivityOf(group.GroupId);
        long nowMs = draft.Result.NowMs;
        if (activity.Computation is not null || !TopicMatching.IsDue(group, activity, nowMs, config.Consumers.RegexRefreshIntervalMs))
        {
            AssignAndAnswer(draft, group, request);
            return;
        }

        int changes = activity.TopicChanges;
        var matching = new TopicMatching(group, activity, context.Cluster);
        computations.Start(
            draft,
            group.GroupId,
            request,
            matching.Compute,
            (next, current, matched) =>
            {
                WriteTopics(next, current, matched, nowMs);
                bool isComplete = current.SubscribedRegexes.All(matched.ContainsKey);
                next.Result.WhenCompleted(
                    (error, later) =>
                    {
                        activity.MatchingFailedMs = error == ErrorCode.None ? null : later.NowMs;
                        if (error == ErrorCode.None && isComplete)
                            activity.MatchedChanges = changes;
                    }
                );
            },
            AssignAndAnswer
        );
    }

    /// <summary>Answers the request of a member that waits for a computation, because the member leaves for a while.</summary>
    public void Withdraw(string groupId, string memberId, CoordinatorResult result) => computations.Withdraw(groupId, memberId, result);

    /// <summary>Answers all requests that wait for a computation.</summary>
    public void RefuseWaiting(ErrorCode error, CoordinatorResult result) => computations.Refuse(error, result);

    private void AssignAndAnswer(RecordDraft draft, ConsumerGroup group, MemberRequest request)
    {
        if (groups.ActivityOf(group.GroupId).Computation is not null || !IsAssignmentDue(group, draft.Result.NowMs))
        {
            Answer(draft, group, request);
            return;
        }

        string name = AssignorOf(group);
        var target = new TargetAssignment(group, Assignors.First(assignor => assignor.Name == name), context.Cluster);
        computations.Start(
            draft,
            group.GroupId,
            request,
            target.Compute,
            (next, current, computed) => WriteTargets(next, current, target.Epoch, computed),
            Answer
        );
    }

    private bool IsAssignmentDue(ConsumerGroup group, long nowMs) => UntilAssignmentMs(group, nowMs) == 0;

    /// <summary>Returns how long the next assignment has to wait; null if the group needs none.</summary>
    private long? UntilAssignmentMs(ConsumerGroup group, long nowMs) =>
        group.AssignmentEpoch >= group.Epoch
            ? null
            : config
                .Consumers.Of(group.GroupId)
                .Pace.UntilAssignmentMs(nowMs - group.AssignmentTimestampMs, groups.ActivityOf(group.GroupId).LastAssignment);

    private void WriteTopics(
        RecordDraft draft,
        ConsumerGroup group,
        IReadOnlyDictionary<string, IReadOnlyCollection<string>> matched,
        long timestampMs
    )
    {
        bool isChanged = false;
        foreach ((string regex, IReadOnlyCollection<string> topics) in matched.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (!group.IsSubscribedToRegex(regex))
                continue;
            isChanged |= !(group.Regexes.GetValueOrDefault(regex)?.Names ?? EmptySet).SetEquals(topics);
            draft.Append(ConsumerRecords.Regex(group.GroupId, regex, topics, timestampMs));
        }

        BeginEpochIfChanged(draft, group, isChanged ? new Cause("its regular expressions match other topics") : null);
    }

    /// <summary>
    /// Writes the targets that have changed. The group may be in a later epoch, for which the next assignment is computed: what has changed
    /// meanwhile is treated as if it had happened after the assignment.
    /// </summary>
    private void WriteTargets(RecordDraft draft, ConsumerGroup group, int epoch, IReadOnlyList<ComputedTarget> computed)
    {
        if (epoch <= group.AssignmentEpoch || epoch > group.Epoch)
            return;
        groups.ActivityOf(group.GroupId).LastAssignment = AssignmentCost.OfPartitions(
            computed.Select(static target => (target.Topics, target.Partitions.Values))
        );

        // The targets of a large group do not fit into one batch. If only some are written, the assignment epoch is not, and all are computed
        // again.
        draft.Result.IsAtomic = false;
        foreach (ComputedTarget target in computed)
        {
            // A static member may have returned with another id.
            ConsumerMember? member = group.Find(target.MemberId) ?? (target.InstanceId is { } instance ? group.FindStatic(instance) : null);
            if (member is not null && !TargetAssignment.AreSame(group.TargetOf(member.Id), target.Partitions))
                draft.Append(ConsumerRecords.Target(group.GroupId, member.Id, target.Partitions));
        }

        draft.Append(ConsumerRecords.AssignmentEpoch(group.GroupId, epoch, draft.Result.NowMs));
        if (epoch == group.Epoch)
            groups.ActivityOf(group.GroupId).Reporter.Assigned(computed.Select(static target => (target.MemberId, target.InstanceId)));
    }

    private void Answer(RecordDraft draft, ConsumerGroup group, MemberRequest request)
    {
        ConsumerMember member = group.Find(request.MemberId)!;
        if (request.IsSubscriptionChanged || !member.Assignment.IsReconciledTo(group.AssignmentEpoch))
        {
            TopicSubscription subscription = group.SubscriptionOf(member);
            MemberAssignment next = Reconciliation.Next(
                group,
                member,
                topic => subscription.Contains(topic, context.Cluster),
                request.Owned
            );
            if (next != member.Assignment)
                member = Move(draft, group, member, next);
        }

        if (member.Assignment.IsReconciledTo(group.Epoch))
            groups.ActivityOf(group.GroupId).Reporter.Reconciled(draft, group, group.Epoch, member.Id, member.InstanceId);
        draft.Result.AnswerWhenCommitted(request.Token, request.Answer(group, member, draft.Result), request.Refuse);
    }

    private static ConsumerMember Move(RecordDraft draft, ConsumerGroup group, ConsumerMember member, MemberAssignment next)
    {
        draft.Append(ConsumerRecords.Assignment(group.GroupId, member.Id, next));
        if (next.State == MemberState.UnrevokedPartitions && !member.UsesClassicProtocol)
            draft.Result.SetTimer(new RevocationTimer(group.GroupId, member.Id), member.Metadata.RebalanceTimeoutMs);
        return group.Find(member.Id)!;
    }

    private bool HaveTopicsChanged(ConsumerGroup group) =>
        groups.ActivityOf(group.GroupId).MayHaveChangedTopics && MetadataHashOf(group) != group.MetadataHash;

    private void BeginEpoch(RecordDraft draft, ConsumerGroup group, Cause cause)
    {
        groups.ActivityOf(group.GroupId).Reporter.EpochBegun(draft, group, cause);
        draft.Append(ConsumerRecords.Group(group.GroupId, group.Epoch + 1, MetadataHashOf(group)));
        if (group.HasPartitionMetadata)
            draft.Append(ConsumerRecords.PartitionMetadataTombstone(group.GroupId));
    }
}
