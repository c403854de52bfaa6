using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Described = Moldau.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Handles StreamsGroupDescribe for one group.</summary>
internal sealed class StreamsDescriptions(GroupConfig config, IShardContext context, GroupDirectory directory, StreamsGroupRegistry groups)
{
    public static Described.DescribedGroup Refused(string groupId, ErrorCode error, string? message = null) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = (short)error,
            ErrorMessage = message,
        };

    public Described.DescribedGroup Describe(string groupId)
    {
        IGroup? found = directory.Find(groupId);
        if (found is not StreamsGroup group)
        {
            string message = found is null ? $"Group {groupId} not found." : $"Group {groupId} is not a streams group.";
            return Refused(groupId, ErrorCode.GroupIdNotFound, message);
        }

        StreamsActivity activity = groups.ActivityOf(groupId);
        return new Described.DescribedGroup
        {
            GroupId = groupId,
            GroupState = group.State,
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.AssignmentEpoch,
            AssignorName = config.Streams.Of(groupId).Assignor,
            Topology = group.Topology is { } topology ? Describe(topology, activity.TopologyOf(topology, context.Cluster)) : null,
            Members = [.. group.Members().Select(member => Describe(group, member, activity))],
        };
    }

    /// <summary>Describes a topology; with the partitions that its internal topics have, if all topics exist.</summary>
    private static Described.TopologyEntry Describe(StreamsGroupTopologyValue topology, CheckedTopology current)
    {
        Dictionary<string, int> partitions =
            current.Status == TopologyStatus.Ready
                ? current
                    .InternalTopics.DistinctBy(static topic => topic.Name)
                    .ToDictionary(static topic => topic.Name, static topic => topic.Partitions)
                : [];
        return new Described.TopologyEntry
        {
            Epoch = topology.Epoch,
            Subtopologies =
            [
                .. topology
                    .Subtopologies.OrderBy(static part => part.SubtopologyId, StringComparer.Ordinal)
                    .Select(part => new Described.Subtopology
                    {
                        SubtopologyId = part.SubtopologyId,
                        SourceTopics = [.. part.SourceTopics.Order(StringComparer.Ordinal)],
                        RepartitionSinkTopics = [.. part.RepartitionSinkTopics.Order(StringComparer.Ordinal)],
                        StateChangelogTopics = Describe(part.StateChangelogTopics, partitions),
                        RepartitionSourceTopics = Describe(part.RepartitionSourceTopics, partitions),
                    }),
            ],
        };
    }

    private static MessageArray<Described.TopicInfo> Describe(
        MessageArray<StreamsGroupTopologyValue.TopicInfo> topics,
        Dictionary<string, int> partitions
    ) =>
        [
            .. topics
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
                .Select(topic => new Described.TopicInfo
                {
                    Name = topic.Name,
                    Partitions = partitions.GetValueOrDefault(topic.Name, topic.Partitions),
                    ReplicationFactor = topic.ReplicationFactor,
                    TopicConfigs =
                    [
                        .. topic.TopicConfigs.Select(static config => new Described.KeyValue { Key = config.Key, Value = config.Value }),
                    ],
                }),
        ];

    private static Described.Member Describe(StreamsGroup group, StreamsMember member, StreamsActivity activity)
    {
        StreamsGroupMemberMetadataValue metadata = member.Metadata;
        StateOffsets offsets = activity.Offsets.GetValueOrDefault(member.Id, StateOffsets.None);
        return new Described.Member
        {
            MemberId = member.Id,
            MemberEpoch = member.Tasks.Epoch,
            InstanceId = metadata.InstanceId,
            RackId = metadata.RackId,
            ClientId = metadata.ClientId,
            ClientHost = metadata.ClientHost,
            TopologyEpoch = metadata.TopologyEpoch,
            ProcessId = metadata.ProcessId,
            UserEndpoint = metadata.UserEndpoint is { } endpoint
                ? new Described.Endpoint { Host = endpoint.Host, Port = endpoint.Port }
                : null,
            ClientTags = [.. metadata.ClientTags.Select(static tag => new Described.KeyValue { Key = tag.Key, Value = tag.Value })],
            TaskOffsets = Describe(offsets.Current),
            TaskEndOffsets = Describe(offsets.End),
            Assignment = Describe(MemberTasks.Of(member.Tasks.Assigned.Keys)),
            TargetAssignment = Describe(group.TargetOf(member.Id)),
        };
    }

    private static Described.AssignmentEntry Describe(MemberTasks tasks) =>
        new()
        {
            ActiveTasks = Describe(tasks.Active),
            StandbyTasks = Describe(tasks.Standby),
            WarmupTasks = Describe(tasks.WarmUp),
        };

    private static MessageArray<Described.TaskIds> Describe(IReadOnlyDictionary<string, int[]> tasks) =>
        [
            .. tasks
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
                .Select(static entry => new Described.TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] }),
        ];

    private static MessageArray<Described.TaskOffset> Describe(IReadOnlyDictionary<TaskId, long> offsets) =>
        [
            .. offsets
                .OrderBy(static entry => entry.Key.Subtopology, StringComparer.Ordinal)
                .ThenBy(static entry => entry.Key.Partition)
                .Select(static entry => new Described.TaskOffset
                {
                    SubtopologyId = entry.Key.Subtopology,
                    Partition = entry.Key.Partition,
                    Offset = entry.Value,
                }),
        ];
}
