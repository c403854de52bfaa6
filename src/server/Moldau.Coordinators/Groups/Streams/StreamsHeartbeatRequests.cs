using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Handles StreamsGroupHeartbeat: a member joins with the topology of its application, says what has changed and which tasks it has, and gets its
/// next tasks.
/// </summary>
internal sealed class StreamsHeartbeatRequests(
    GroupConfig config,
    IShardContext context,
    GroupDirectory directory,
    StreamsGroupRegistry groups,
    StreamsRebalance rebalance
)
{
    private readonly StreamsHeartbeatWriter answers = new(config, context, directory.Members, groups);

    /// <summary>Handles the heartbeat of a member, which may be its first one.</summary>
    public void Beat(StreamsHeartbeat heartbeat, CoordinatorResult result) => Handle(heartbeat, result, Apply);

    /// <summary>Handles the heartbeat of a member that leaves, for good or for a while.</summary>
    public void Leave(StreamsHeartbeat heartbeat, CoordinatorResult result) => Handle(heartbeat, result, ApplyLeave);

    private void Handle(StreamsHeartbeat heartbeat, CoordinatorResult result, Func<RecordDraft, StreamsHeartbeat, Refusal?> apply)
    {
        if (groups.Execute(heartbeat.Request.GroupId, result, draft => apply(draft, heartbeat)) is { } refusal)
            result.Answer(heartbeat.Token, StreamsHeartbeatWriter.Refused(refusal));
    }

    private Refusal? ApplyLeave(RecordDraft draft, StreamsHeartbeat heartbeat)
    {
        StreamsGroupHeartbeatRequest request = heartbeat.Request;
        if (groups.Find(request.GroupId) is not { } group)
            return NoGroup(request.GroupId);
        StreamsMember? member = request.InstanceId is { } instance ? group.FindStatic(instance) : group.Find(request.MemberId);
        if (member is null)
            return UnknownMember(request);
        if (member.Id != request.MemberId)
            return new Refusal(ErrorCode.FencedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");

        if (request.ShutdownApplication)
            groups.ActivityOf(group.GroupId).Shutdown.Ask(member.Id);
        if (request.MemberEpoch == TaskHoldings.AwayEpoch)
        {
            KeepForReturn(draft, group, member);
            groups.ActivityOf(group.GroupId).Reporter.Departed(draft, group.GroupId, Cause.Away(member.Named));
            rebalance.Withdraw(group.GroupId, member.Id, draft.Result);
        }
        else
            rebalance.Remove(draft, group, member, Cause.Left(member.Named));
        draft.Result.AnswerWhenCommitted(heartbeat.Token, StreamsHeartbeatWriter.Left(request), StreamsHeartbeatWriter.Refused);
        return null;
    }

    /// <summary>
    /// Keeps the tasks of a static member until its session ends. The epochs of their assignment begin again, because the member returns with
    /// another id and epoch.
    /// </summary>
    private static void KeepForReturn(RecordDraft draft, StreamsGroup group, StreamsMember member)
    {
        var away = new TaskHoldings
        {
            Epoch = TaskHoldings.AwayEpoch,
            PreviousEpoch = member.Tasks.PreviousEpoch,
            Progress = member.Tasks.Progress == TaskProgress.UnrevokedTasks ? TaskProgress.Stable : member.Tasks.Progress,
            Assigned = member.Tasks.Assigned.Keys.ToDictionary(static task => task, static _ => 0),
        };
        draft.Append(StreamsRecords.Holdings(group.GroupId, member.Id, away));
    }

    private Refusal? Apply(RecordDraft draft, StreamsHeartbeat heartbeat)
    {
        StreamsGroupHeartbeatRequest request = heartbeat.Request;
        if (FindGroup(draft, heartbeat) is { } missing)
            return missing;
        StreamsGroup? group = groups.Find(request.GroupId);
        if (IsFull(group, request))
            return new Refusal(ErrorCode.GroupMaxSizeReached, $"The group has the maximum of {config.Streams.MaxSize} members.");
        if (group is not null && heartbeat.Joins)
            groups.ActivityOf(group.GroupId).Shutdown.Joining(group, request.MemberId, request.InstanceId);
        if (FindMember(draft, group, heartbeat, out StreamsMember? member) is { } unknown)
            return unknown;

        bool isFirst = group is null or { IsEmpty: true };
        StreamsGroupMemberMetadataValue metadata = StreamsMetadata.Update(member?.Metadata, request, heartbeat.Origin);
        if (member is null || !StreamsMetadata.AreSame(member.Metadata, metadata))
            draft.Append(StreamsRecords.Member(request.GroupId, request.MemberId, metadata));
        // With the member: until its first tasks are written, Apache Kafka's brokers could not read it.
        if (member is null)
            draft.Append(StreamsRecords.Holdings(request.GroupId, request.MemberId, TaskHoldings.None));
        group = groups.Find(request.GroupId)!;
        if (SetTopology(draft, group, request) is { } mismatch)
            return mismatch;
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        CheckedTopology topology = activity.TopologyOf(group.Topology!, context.Cluster);
        if (CheckTasks(topology, heartbeat) is { } invalid)
            return invalid;

        Note(draft, group, activity, request, isFirst);
        ReportTopology(draft, activity, topology, heartbeat);
        rebalance.BeginEpochIfChanged(draft, group, ReportMember(draft, group, heartbeat, member, metadata));
        rebalance.Continue(draft, group, ToTaskRequest(heartbeat, member));
        return null;
    }

    /// <summary>Reports a member that is new, was away or has a new id. Returns why it needs other tasks; null if it does not.</summary>
    private Cause? ReportMember(
        RecordDraft draft,
        StreamsGroup group,
        StreamsHeartbeat heartbeat,
        StreamsMember? before,
        StreamsGroupMemberMetadataValue metadata
    )
    {
        var member = new NamedMember(heartbeat.Request.MemberId, metadata.InstanceId, metadata.ClientId, metadata.ClientHost);
        bool returns = heartbeat.Joins && before is { InstanceId: not null, Tasks.Epoch: <= 0 };
        Cause? arrival =
            before is null || returns
                ? groups.ActivityOf(group.GroupId).Reporter.Joined(draft, group.GroupId, member, returns, metadata.RebalanceTimeoutMs)
                : null;
        return before is not null && StreamsMetadata.NeedsSameTasks(before.Metadata, metadata)
            ? null
            : arrival ?? new Cause("it has changed what its tasks depend on", member);
    }

    /// <summary>Reports a topology that does not fit the topics, once for each state of them. Its members join, but get no tasks.</summary>
    private static void ReportTopology(RecordDraft draft, StreamsActivity activity, CheckedTopology topology, StreamsHeartbeat heartbeat)
    {
        string? error = topology.Status switch
        {
            TopologyStatus.MissingSourceTopics => "MISSING_SOURCE_TOPICS",
            TopologyStatus.IncorrectlyPartitionedTopics => "INCORRECTLY_PARTITIONED_TOPICS",
            _ => null,
        };
        bool isKnown = activity.ReportedTopology == (topology.Status, topology.Detail);
        activity.ReportedTopology = (topology.Status, topology.Detail);
        if (error is null || isKnown)
            return;
        draft.Report(
            EventCatalog
                .TopologyRefused.Of(heartbeat.Request.GroupId)
                .With(EventField.Client, heartbeat.Origin.ClientId)
                .With(EventField.Address, GroupEvents.AddressOf(heartbeat.Origin.ClientHost))
                .With(EventField.Error, error)
                .With(EventField.Reason, topology.Detail)
        );
    }

    /// <summary>
    /// Ensures that the group is a streams group, or does not exist and can be created. The first member replaces an empty classic group.
    /// </summary>
    private Refusal? FindGroup(RecordDraft draft, StreamsHeartbeat heartbeat)
    {
        string groupId = heartbeat.Request.GroupId;
        IGroup? group = directory.Find(groupId);
        if (group?.Type == GroupType.Streams || (group is null && heartbeat.Joins))
            return null;
        if (group is null)
            return new Refusal(ErrorCode.GroupIdNotFound, $"Streams group {groupId} not found.");
        if (!heartbeat.Joins || group is not { IsEmpty: true, Type: GroupType.Classic })
            return NoGroup(groupId);
        draft.Delete(group);
        return null;
    }

    private bool IsFull(StreamsGroup? group, StreamsGroupHeartbeatRequest request) =>
        group is not null
        && group.MemberCount >= config.Streams.MaxSize
        && !group.HasMember(request.MemberId)
        && (request.InstanceId is not { } instance || group.FindStatic(instance) is null);

    /// <summary>Finds the member, which is null for a new one. A static member that returns with another id replaces the former one.</summary>
    private Refusal? FindMember(RecordDraft draft, StreamsGroup? group, StreamsHeartbeat heartbeat, out StreamsMember? member)
    {
        StreamsGroupHeartbeatRequest request = heartbeat.Request;
        member = request.InstanceId is { } instance ? group?.FindStatic(instance) : group?.Find(request.MemberId);
        if (member is null)
            return heartbeat.Joins ? null : UnknownMember(request);
        if (member.Id == request.MemberId)
            return CheckEpoch(member, heartbeat);
        if (!heartbeat.Joins)
            return new Refusal(ErrorCode.FencedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");
        if (!member.IsAway)
            return new Refusal(ErrorCode.UnreleasedInstanceId, $"{request.InstanceId} is in use by member {member.Id}.");
        member = Replace(draft, group!, member, request.MemberId);
        return null;
    }

    /// <summary>Gives a static member another id. It keeps its target and its tasks.</summary>
    private StreamsMember Replace(RecordDraft draft, StreamsGroup group, StreamsMember former, string memberId)
    {
        MemberTasks target = group.TargetOf(former.Id);
        groups.ActivityOf(group.GroupId).Offsets.Remove(former.Id);
        StreamsRebalance.RemoveRecords(draft, group.GroupId, former.Id);
        draft.Append(StreamsRecords.Member(group.GroupId, memberId, former.Metadata));
        draft.Append(StreamsRecords.Target(group.GroupId, memberId, target));
        draft.Append(StreamsRecords.Holdings(group.GroupId, memberId, former.Tasks with { Epoch = 0, PreviousEpoch = 0 }));
        return group.Find(memberId)!;
    }

    /// <summary>
    /// Checks the epoch of a member. One that is an epoch behind has lost the last response, if it has no task that it must not have.
    /// </summary>
    private static Refusal? CheckEpoch(StreamsMember member, StreamsHeartbeat heartbeat)
    {
        int epoch = heartbeat.Request.MemberEpoch;
        TaskHoldings tasks = member.Tasks;
        if (heartbeat.Joins || epoch == tasks.Epoch)
            return null;
        bool hasLostResponse = epoch == tasks.PreviousEpoch && heartbeat.Owned?.All(tasks.Assigned.ContainsKey) == true;
        return hasLostResponse
            ? null
            : new Refusal(
                ErrorCode.FencedMemberEpoch,
                $"The streams group member has a {(epoch > tasks.Epoch ? "greater" : "smaller")} member epoch ({epoch}) than the one known by the group coordinator ({tasks.Epoch}). The member must abandon all its partitions and rejoin."
            );
    }

    /// <summary>
    /// Gives the group its topology, which the first member sends. A member with an older one is accepted, and told so. As in Kafka 4.4, the
    /// topology of a group does not change.
    /// </summary>
    private static Refusal? SetTopology(RecordDraft draft, StreamsGroup group, StreamsGroupHeartbeatRequest request)
    {
        if (request.Topology is not { } sent)
        {
            return group.Topology is null
                ? new Refusal(ErrorCode.FencedMemberEpoch, "The group has no topology. Its members must join again.")
                : null;
        }

        StreamsGroupTopologyValue topology = RequestedTopology.ToRecord(sent);
        if (group.Topology is null)
            draft.Append(StreamsRecords.Topology(group.GroupId, topology));
        else if (group.Topology.Epoch <= topology.Epoch && !RequestedTopology.AreSame(group.Topology, topology))
            return new Refusal(ErrorCode.InvalidRequest, "Topology updates are not supported yet.");
        return null;
    }

    private static Refusal? CheckTasks(CheckedTopology topology, StreamsHeartbeat heartbeat)
    {
        if (topology.Status == TopologyStatus.Invalid)
            return new Refusal(ErrorCode.StreamsInvalidTopology, $"The topology is invalid: {topology.Detail}");
        if (topology.Status != TopologyStatus.Ready)
            return null;
        foreach (TaskId task in (heartbeat.Owned ?? new HashSet<TaskInRole>()).Select(static owned => owned.Task))
        {
            SubtopologyTasks? subtopology = topology.Find(task.Subtopology);
            if (subtopology is null)
                return new Refusal(ErrorCode.InvalidRequest, $"Subtopology {task.Subtopology} does not exist in the topology.");
            if (task.Partition < 0 || task.Partition >= subtopology.Tasks)
                return new Refusal(ErrorCode.InvalidRequest, $"Task {task.Partition} for subtopology {task.Subtopology} is invalid.");
        }

        return null;
    }

    /// <summary>Notes what is not written to the log.</summary>
    private void Note(RecordDraft draft, StreamsGroup group, StreamsActivity activity, StreamsGroupHeartbeatRequest request, bool isFirst)
    {
        long nowMs = draft.Result.NowMs;
        StreamsGroupSettings settings = config.Streams.Of(group.GroupId);
        if (isFirst && settings.InitialRebalanceDelayMs > 0 && !activity.IsDelayed(nowMs, settings.InitialRebalanceDelayMs))
        {
            activity.DelayedUntilMs = nowMs + settings.InitialRebalanceDelayMs;
            draft.Result.SetTimer(new FirstAssignmentTimer(group.GroupId), settings.InitialRebalanceDelayMs);
        }

        if (request.MemberEpoch == 0)
            activity.JoinedMs = nowMs;
        draft.Result.SetTimer(new StreamsSessionTimer(group.GroupId, request.MemberId), settings.SessionTimeoutMs);
        if (request.ShutdownApplication)
            activity.Shutdown.Ask(request.MemberId);
        if (request.TaskOffsets is null && request.TaskEndOffsets is null)
            return;
        StateOffsets known = activity.Offsets.GetValueOrDefault(request.MemberId, StateOffsets.None);
        activity.Offsets[request.MemberId] = new StateOffsets(
            RequestedTopology.ReadOffsets(request.TaskOffsets) ?? known.Current,
            RequestedTopology.ReadOffsets(request.TaskEndOffsets) ?? known.End
        );
    }

    private TaskRequest ToTaskRequest(StreamsHeartbeat heartbeat, StreamsMember? before) =>
        new()
        {
            GroupId = heartbeat.Request.GroupId,
            MemberId = heartbeat.Request.MemberId,
            Owned = heartbeat.Owned,
            Token = heartbeat.Token,
            Answer = (group, member, result) => answers.Accepted(group, member, before, heartbeat, result.NowMs),
            Refuse = StreamsHeartbeatWriter.Refused,
        };

    private static Refusal NoGroup(string groupId) => new(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a streams group.");

    private static Refusal UnknownMember(StreamsGroupHeartbeatRequest request) =>
        new(ErrorCode.UnknownMemberId, $"Member {request.MemberId} is not a member of group {request.GroupId}.");
}
