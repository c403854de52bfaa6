using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using ConfigEntry = Moldau.Protocol.Messages.StreamsGroupMetadataValue.LastAssignmentConfig;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Implements the rebalance of streams groups. A change of members, topics or configuration begins a group epoch; a target assignment is
/// computed for it; and each heartbeat moves its member towards the target (<see cref="TaskReconciliation"/>).
/// </summary>
internal sealed class StreamsRebalance(GroupConfig config, IShardContext context, StreamsGroupRegistry groups)
{
    private readonly ComputationRunner<StreamsGroup, StreamsActivity, TaskRequest> computations = new(groups);

    /// <summary>Begins a group epoch if a member has changed, or something else that the assignment depends on.</summary>
    /// <param name="draft">The operation.</param>
    /// <param name="group">The group.</param>
    /// <param name="change">How a member has changed; null if none has.</param>
    public void BeginEpochIfChanged(RecordDraft draft, StreamsGroup group, Cause? change)
    {
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        StreamsGroupTopologyValue topology = group.Topology!;
        long hash = activity.MetadataHashOf(topology, context.Cluster);
        int validatedEpoch = activity.TopologyOf(topology, context.Cluster).Status == TopologyStatus.Ready ? topology.Epoch : -1;
        (string Key, string Value)[] settings = AssignmentSettings(config.Streams.Of(group.GroupId));
        if (hash != group.Metadata.MetadataHash || validatedEpoch != group.Metadata.ValidatedTopologyEpoch)
            change ??= Cause.TopicsChanged;
        if (!settings.SequenceEqual((group.Metadata.LastAssignmentConfigs ?? []).Select(static entry => (entry.Key, entry.Value))))
            change ??= new Cause("its settings have changed");
        if (change is not null)
            BeginEpoch(
                draft,
                group,
                change,
                hash,
                validatedEpoch,
                [.. settings.Select(static setting => new ConfigEntry { Key = setting.Key, Value = setting.Value })]
            );
    }

    /// <summary>Removes a member, and begins a group epoch.</summary>
    public void Remove(RecordDraft draft, StreamsGroup group, StreamsMember member, Cause cause)
    {
        // The timers stay: if the records cannot be written, the member must not stay for ever.
        string groupId = group.GroupId;
        StreamsActivity activity = groups.ActivityOf(groupId);
        RemoveRecords(draft, groupId, member.Id);
        activity.Offsets.Remove(member.Id);
        if (member.Metadata.UserEndpoint is not null)
            activity.EndpointEpoch++;
        StreamsGroupMetadataValue last = group.Metadata;
        activity.Reporter.Departed(draft, groupId, cause);
        BeginEpoch(draft, group, cause.AsDeparture(), last.MetadataHash, last.ValidatedTopologyEpoch, last.LastAssignmentConfigs);
        if (!group.IsEmpty)
            return;

        // Without a timestamp the next member gets its assignment at once.
        draft.Append(StreamsRecords.AssignmentEpoch(groupId, group.Epoch, 0));
    }

    /// <summary>Deletes the records of a member. Kafka needs this order.</summary>
    public static void RemoveRecords(RecordDraft draft, string groupId, string memberId)
    {
        draft.Append(StreamsRecords.HoldingsTombstone(groupId, memberId));
        draft.Append(StreamsRecords.TargetTombstone(groupId, memberId));
        draft.Append(StreamsRecords.MemberTombstone(groupId, memberId));
    }

    /// <summary>
    /// Answers a request with the next tasks of its member. If the group needs a new target assignment, the request waits until that is
    /// computed, so that a member has its tasks as early as possible.
    /// </summary>
    public void Continue(RecordDraft draft, StreamsGroup group, TaskRequest request)
    {
        if (computations.TryReplace(request, draft.Result))
            return;
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        if (activity.Computation is not null || !IsAssignmentDue(group, draft.Result.NowMs))
        {
            Answer(draft, group, request);
            return;
        }

        Compute(draft, group, request);
    }

    /// <summary>
    /// Computes the first assignment of a group when the wait for more members is over. If the first heartbeat after it did, the members whose
    /// heartbeats come during the computation would have no tasks until their next ones.
    /// </summary>
    public void EndDelay(string groupId, CoordinatorResult result)
    {
        if (groups.Find(groupId) is not { IsEmpty: false, Topology: not null } group)
            return;
        using RecordDraft draft = groups.Draft(result);
        // The internal topics have probably been created meanwhile.
        BeginEpochIfChanged(draft, group, change: null);
        if (groups.ActivityOf(groupId).Computation is null && IsAssignmentDue(group, result.NowMs))
            Compute(draft, group, null);
        draft.Keep();
    }

    /// <summary>Answers the request of a member that waits for a computation, because the member leaves for a while.</summary>
    public void Withdraw(string groupId, string memberId, CoordinatorResult result) => computations.Withdraw(groupId, memberId, result);

    /// <summary>Answers all requests that wait for a computation.</summary>
    public void RefuseWaiting(ErrorCode error, CoordinatorResult result) => computations.Refuse(error, result);

    private void Compute(RecordDraft draft, StreamsGroup group, TaskRequest? request)
    {
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        CheckedTopology topology = activity.TopologyOf(group.Topology!, context.Cluster);
        var targets = new TaskTargets(group, activity, topology, config.Streams.Of(group.GroupId));
        computations.Start(
            draft,
            group.GroupId,
            request,
            targets.Compute,
            (next, current, computed) => WriteTargets(next, current, targets.Epoch, computed),
            Answer
        );
    }

    /// <summary>Returns the settings that the targets depend on, as the group's record has them.</summary>
    private static (string Key, string Value)[] AssignmentSettings(StreamsGroupSettings settings)
    {
        (string, string) standby = ("num.standby.replicas", $"{settings.StandbyReplicas}");
        return settings.RackAwareAssignmentTags.Count == 0
            ? [standby]
            : [standby, ("rack.aware.assignment.tags", string.Join(',', settings.RackAwareAssignmentTags))];
    }

    private bool IsAssignmentDue(StreamsGroup group, long nowMs) =>
        groups.ActivityOf(group.GroupId).UntilAssignmentMs(group, config.Streams.Of(group.GroupId), nowMs) == 0;

    /// <summary>
    /// Writes the targets that have changed. The group may be in a later epoch, for which the next assignment is computed: what has changed
    /// meanwhile is treated as if it had happened after the assignment.
    /// </summary>
    private void WriteTargets(RecordDraft draft, StreamsGroup group, int epoch, IReadOnlyList<ComputedTasks> computed)
    {
        if (epoch <= group.AssignmentEpoch || epoch > group.Epoch)
            return;
        groups.ActivityOf(group.GroupId).LastAssignment = AssignmentCost.OfTasks(
            computed.Select(static target => target.Tasks.All().Count())
        );

        // The targets of a large group do not fit into one batch. If only some are written, the assignment epoch is not, and all are computed
        // again.
        draft.Result.IsAtomic = false;
        foreach (ComputedTasks target in computed)
        {
            // A static member may have returned with another id.
            StreamsMember? member = group.Find(target.MemberId) ?? (target.InstanceId is { } instance ? group.FindStatic(instance) : null);
            if (member is not null && !group.TargetOf(member.Id).Equals(target.Tasks))
                draft.Append(StreamsRecords.Target(group.GroupId, member.Id, target.Tasks));
        }

        draft.Append(StreamsRecords.AssignmentEpoch(group.GroupId, epoch, draft.Result.NowMs));
        if (epoch == group.Epoch)
            groups.ActivityOf(group.GroupId).Reporter.Assigned(computed.Select(static target => (target.MemberId, target.InstanceId)));
    }

    private void Answer(RecordDraft draft, StreamsGroup group, TaskRequest request)
    {
        StreamsMember member = group.Find(request.MemberId)!;
        TaskHoldings next = TaskReconciliation.Next(group, member, request.Owned);
        if (next != member.Tasks)
        {
            draft.Append(StreamsRecords.Holdings(group.GroupId, member.Id, next));
            if (next.Progress == TaskProgress.UnrevokedTasks)
                draft.Result.SetTimer(new TaskRevocationTimer(group.GroupId, member.Id), member.Metadata.RebalanceTimeoutMs);
            member = group.Find(member.Id)!;
        }

        if (member.Tasks.IsReconciledTo(group.Epoch))
            groups.ActivityOf(group.GroupId).Reporter.Reconciled(draft, group, group.Epoch, member.Id, member.InstanceId);
        draft.Result.AnswerWhenCommitted(request.Token, request.Answer(group, member, draft.Result), request.Refuse);
    }

    private void BeginEpoch(
        RecordDraft draft,
        StreamsGroup group,
        Cause cause,
        long hash,
        int validatedEpoch,
        MessageArray<ConfigEntry>? settings
    )
    {
        groups.ActivityOf(group.GroupId).Reporter.EpochBegun(draft, group, cause);
        draft.Append(
            StreamsRecords.Group(
                group.GroupId,
                new StreamsGroupMetadataValue
                {
                    Epoch = group.Epoch + 1,
                    MetadataHash = hash,
                    ValidatedTopologyEpoch = validatedEpoch,
                    LastAssignmentConfigs = settings,

                    // What a plugin of Apache Kafka has stored, for when its brokers take over again.
                    StoredDescriptionTopologyEpoch = group.Metadata.StoredDescriptionTopologyEpoch,
                    FailedDescriptionTopologyEpoch = group.Metadata.FailedDescriptionTopologyEpoch,
                }
            )
        );
    }
}
