using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Scripted;

/// <summary>Represents the coordinator of groups with one member and without committed offsets.</summary>
internal sealed class ScriptedGroup(ScriptedBroker first)
{
    /// <summary>Gets or sets the coordinator that look-ups name.</summary>
    public ScriptedBroker Coordinator { get; set; } = first;

    private int generation;

    public IResponse Answer(IRequest request) =>
        request switch
        {
            FindCoordinatorRequest find => Find(find),
            JoinGroupRequest join => Join(join),
            SyncGroupRequest sync => new SyncGroupResponse
            {
                ProtocolType = "consumer",
                ProtocolName = sync.ProtocolName,
                Assignment = sync.Assignments[0].Assignment,
            },
            HeartbeatRequest => new HeartbeatResponse(),
            LeaveGroupRequest => new LeaveGroupResponse(),
            DescribeConfigsRequest => new DescribeConfigsResponse(),
            OffsetFetchRequest fetch => Fetch(fetch),
            OffsetCommitRequest commit => Commit(commit),
            _ => throw new NotSupportedException($"{request.Key} has no script"),
        };

    private FindCoordinatorResponse Find(FindCoordinatorRequest request)
    {
        var response = new FindCoordinatorResponse();
        response.Coordinators.Add(
            new FindCoordinatorResponse.Coordinator
            {
                Key = request.CoordinatorKeys[0],
                NodeId = Coordinator.Id,
                Host = Coordinator.Address,
                Port = ScriptedCluster.Port,
            }
        );
        return response;
    }

    private JoinGroupResponse Join(JoinGroupRequest request)
    {
        JoinGroupRequest.JoinGroupRequestProtocol protocol = request.Protocols[0];
        var response = new JoinGroupResponse
        {
            GenerationId = ++generation,
            ProtocolType = "consumer",
            ProtocolName = protocol.Name,
            Leader = "member",
            MemberId = "member",
        };
        response.Members.Add(new JoinGroupResponse.JoinGroupResponseMember { MemberId = "member", Metadata = protocol.Metadata });
        return response;
    }

    private static OffsetFetchResponse Fetch(OffsetFetchRequest request)
    {
        var response = new OffsetFetchResponse();
        OffsetFetchResponse.OffsetFetchResponseGroup group = response.Groups.Add();
        group.GroupId = request.Groups[0].GroupId;
        foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in request.Groups[0].Topics!)
        {
            OffsetFetchResponse.OffsetFetchResponseTopics entry = group.Topics.Add();
            entry.Name = topic.Name;
            entry.TopicId = topic.TopicId;
            foreach (int partition in topic.PartitionIndexes)
                entry.Partitions.Add(
                    new OffsetFetchResponse.OffsetFetchResponsePartitions
                    {
                        PartitionIndex = partition,
                        CommittedOffset = -1,
                        Metadata = "",
                    }
                );
        }

        return response;
    }

    private static OffsetCommitResponse Commit(OffsetCommitRequest request)
    {
        var response = new OffsetCommitResponse();
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            OffsetCommitResponse.OffsetCommitResponseTopic entry = response.Topics.Add();
            entry.Name = topic.Name;
            entry.TopicId = topic.TopicId;
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
                entry.Partitions.Add(new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex });
        }

        return response;
    }
}
