using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Status = Moldau.Protocol.Messages.StreamsGroupHeartbeatResponse.StatusEntry;
using TaskIds = Moldau.Protocol.Messages.StreamsGroupHeartbeatResponse.TaskIds;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Creates the answers to StreamsGroupHeartbeat.</summary>
internal sealed class StreamsHeartbeatWriter(GroupConfig config, IShardContext context, MemberCensus members, StreamsGroupRegistry groups)
{
    private const sbyte StaleTopology = 0,
        ShutdownApplication = 4,
        AssignmentDelayed = 5,
        MissingClientTags = 6;

    /// <summary>The first version in which clients know <see cref="MissingClientTags"/>.</summary>
    private const short MissingClientTagsSince = 1;

    /// <summary>How often a member that has just joined asks whether the internal topics have been created.</summary>
    private const long TopicCreationMs = 500;

    public static StreamsHeartbeatAnswer Refused(ErrorCode error) => Refused(new Refusal(error));

    public static StreamsHeartbeatAnswer Refused(Refusal refusal) =>
        new(new StreamsGroupHeartbeatResponse { ErrorCode = (short)refusal.Code, ErrorMessage = refusal.Message }, []);

    public static StreamsHeartbeatAnswer Left(StreamsGroupHeartbeatRequest request) =>
        new(
            new StreamsGroupHeartbeatResponse
            {
                MemberId = request.MemberId,
                MemberEpoch = request.MemberEpoch,
                Status = [],
            },
            []
        );

    /// <summary>Answers a member.</summary>
    /// <param name="group">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="before">The member before the heartbeat; null for a new one.</param>
    /// <param name="heartbeat">The heartbeat.</param>
    /// <param name="nowMs">The time.</param>
    public StreamsHeartbeatAnswer Accepted(
        StreamsGroup group,
        StreamsMember member,
        StreamsMember? before,
        StreamsHeartbeat heartbeat,
        long nowMs
    )
    {
        StreamsGroupSettings settings = config.Streams.Of(group.GroupId);
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        CheckedTopology topology = activity.TopologyOf(group.Topology!, context.Cluster);
        MessageArray<Status> statuses = [.. Statuses(group, member, topology, heartbeat, settings, nowMs)];
        var response = new StreamsGroupHeartbeatResponse
        {
            MemberId = member.Id,
            MemberEpoch = member.Tasks.Epoch,
            HeartbeatIntervalMs = NextHeartbeatMs(group, member, heartbeat.Origin, statuses.Count > 0, nowMs),
            TaskOffsetIntervalMs = settings.TaskOffsetIntervalMs,
            AcceptableRecoveryLag = settings.AcceptableRecoveryLag,
            Status = statuses,
        };
        bool isChanged = !MemberAssignment.AreSame((before?.Tasks ?? TaskHoldings.None).Assigned, member.Tasks.Assigned);
        if (isChanged || NeedsTasks(member, before, heartbeat))
            AddTasks(response, member);
        AddEndpoints(response, group, member, before, isChanged, heartbeat);
        return new StreamsHeartbeatAnswer(response, [.. topology.MissingTopics.Select(ToRequest)])
        {
            CreationPauseMs = 2L * settings.Pace.HeartbeatIntervalMs,
        };
    }

    /// <summary>
    /// Returns the interval of a member. One with a status that may last gets the longest: Kafka Streams logs a warning for each response with a
    /// status, and ends if source topics are missing for two intervals.
    /// </summary>
    private int NextHeartbeatMs(StreamsGroup group, StreamsMember member, RequestOrigin origin, bool hasStatus, long nowMs)
    {
        StreamsGroupSettings settings = config.Streams.Of(group.GroupId);
        GroupPace pace = settings.Pace;
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        long? newsInMs =
            !member.Tasks.IsReconciledTo(group.AssignmentEpoch) || activity.Computation is not null
                ? 0
                : activity.UntilAssignmentMs(group, settings, nowMs);
        // The clock may have been set back.
        bool isJoinRecent = activity.JoinedMs <= nowMs && nowMs - activity.JoinedMs < pace.HeartbeatIntervalMs;
        return activity.TopologyOf(group.Topology!, context.Cluster).Status switch
        {
            TopologyStatus.Ready when newsInMs is not null || !hasStatus => pace.NextHeartbeatMs(members, newsInMs, origin.RoundTripMs),
            // They are being created. If that takes longer than an interval, something is wrong.
            TopologyStatus.MissingInternalTopics when isJoinRecent => pace.NextHeartbeatMs(
                members,
                Math.Max(newsInMs ?? 0, TopicCreationMs),
                origin.RoundTripMs
            ),
            _ => pace.HeartbeatIntervalMs,
        };
    }

    /// <summary>Returns whether a member may not know its tasks: when it joins, and when it has lost a response.</summary>
    private static bool NeedsTasks(StreamsMember member, StreamsMember? before, StreamsHeartbeat heartbeat) =>
        heartbeat.Joins
        || heartbeat.MemberEpoch != before?.Tasks.Epoch
        || (heartbeat.Owned is { } owned && !owned.SetEquals(member.Tasks.Assigned.Keys));

    private static void AddTasks(StreamsGroupHeartbeatResponse response, StreamsMember member)
    {
        MemberTasks tasks = MemberTasks.Of(member.Tasks.Assigned.Keys);
        response.ActiveTasks = Write(tasks.Active);
        response.StandbyTasks = Write(tasks.Standby);
        response.WarmupTasks = Write(tasks.WarmUp);
    }

    private static MessageArray<TaskIds> Write(IReadOnlyDictionary<string, int[]> tasks) =>
        [
            .. tasks
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
                .Select(static entry => new TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] }),
        ];

    private IEnumerable<Status> Statuses(
        StreamsGroup group,
        StreamsMember member,
        CheckedTopology topology,
        StreamsHeartbeat heartbeat,
        StreamsGroupSettings settings,
        long nowMs
    )
    {
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        int epoch = member.Metadata.TopologyEpoch,
            groupEpoch = group.Topology!.Epoch;
        if (epoch < groupEpoch)
            yield return Because(StaleTopology, $"The member's topology epoch {epoch} is behind the group's topology epoch {groupEpoch}.");
        // A member that has tasks pauses them after this status, which a computation is not worth.
        if (group.AssignmentEpoch < group.Epoch && (activity.Computation is null || group.AssignmentTimestampMs == 0))
        {
            yield return Because(
                AssignmentDelayed,
                activity.IsDelayed(nowMs, settings.InitialRebalanceDelayMs)
                        ? "Assignment delayed due to the configured initial rebalance delay."
                    : activity.Computation is null ? "Assignment delayed due to the configured assignment interval."
                    : "The assignment is being computed."
            );
        }

        if (topology.Status != TopologyStatus.Ready)
            yield return Because((sbyte)topology.Status, topology.Detail!);
        if (activity.Shutdown.RequesterFor(member.Id) is { } requester)
        {
            yield return Because(
                ShutdownApplication,
                $"Streams group member {requester} encountered a fatal error and requested a shutdown for the entire application."
            );
        }

        string[] missing =
            heartbeat.ApiVersion < MissingClientTagsSince
                ? []
                : [.. settings.RackAwareAssignmentTags.Except(member.Metadata.ClientTags.Select(static tag => tag.Key))];
        if (missing.Length > 0)
        {
            yield return Because(
                MissingClientTags,
                $"Missing required client tags for rack-aware standby assignment: {string.Join(", ", missing)}. Set client.tag.NAME in the configuration of the application."
            );
        }
    }

    private static Status Because(sbyte code, string detail) => new() { StatusCode = code, StatusDetail = detail };

    /// <summary>Adds which member has which partitions, for interactive queries, unless the member knows the latest state.</summary>
    private void AddEndpoints(
        StreamsGroupHeartbeatResponse response,
        StreamsGroup group,
        StreamsMember member,
        StreamsMember? before,
        bool areTasksChanged,
        StreamsHeartbeat heartbeat
    )
    {
        StreamsActivity activity = groups.ActivityOf(group.GroupId);
        bool isEndpointChanged = before is null
            ? member.Metadata.UserEndpoint is not null
            : !StreamsMetadata.HasSameEndpoint(before.Metadata, member.Metadata);

        // What the member that creates the group is told is the initial state, as in Kafka.
        bool isNewGroup = before is null && group.Epoch == StreamsGroup.FirstEpoch;
        if (!isNewGroup && (isEndpointChanged || (areTasksChanged && member.Metadata.UserEndpoint is not null)))
            activity.EndpointEpoch++;
        response.EndpointInformationEpoch = activity.EndpointEpoch;
        if (heartbeat.EndpointEpoch != activity.EndpointEpoch)
            response.PartitionsByUserEndpoint = [.. TaskEndpoints.Of(group, context.Cluster)];
    }

    private static CreateTopicsRequest.CreatableTopic ToRequest(InternalTopic topic) =>
        new()
        {
            Name = topic.Name,
            NumPartitions = topic.Partitions,
            ReplicationFactor = topic.ReplicationFactor,
            Configs =
            [
                .. topic.Configs.Select(static config => new CreateTopicsRequest.CreatableTopicConfig
                {
                    Name = config.Key,
                    Value = config.Value,
                }),
            ],
        };
}

/// <summary>Represents the answer to a StreamsGroupHeartbeat.</summary>
/// <param name="Response">The response.</param>
/// <param name="MissingTopics">The internal topics of the application that are to be created in the name of the client.</param>
public sealed record StreamsHeartbeatAnswer(
    StreamsGroupHeartbeatResponse Response,
    IReadOnlyList<CreateTopicsRequest.CreatableTopic> MissingTopics
)
{
    /// <summary>Gets how long a topic whose creation has failed is not tried again.</summary>
    public long CreationPauseMs { get; init; }
}
