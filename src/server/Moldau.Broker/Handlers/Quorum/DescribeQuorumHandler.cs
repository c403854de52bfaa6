using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Messages;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeQuorum (key 55, v0-2): returns the state of the metadata quorum and the progress of its voters and observers (KIP-595).
/// </summary>
/// <remarks>
/// v1 adds the times of each replica's last fetch and of when it last caught up with the leader (KIP-836), v2 directories and the endpoints
/// of the voters (KIP-853). Errors:
/// UNKNOWN_TOPIC_OR_PARTITION unless the request is for the partition of the metadata log, NOT_LEADER_OR_FOLLOWER if this node does not
/// lead.
/// </remarks>
internal sealed class DescribeQuorumHandler(RaftNode raft)
    : ApiHandler<DescribeQuorumRequest, DescribeQuorumResponse>(ApiKey.DescribeQuorum, 0, 2, ListenerKind.Both)
{
    private const short FirstVersionWithDirectories = 2;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        context.Response.ErrorMessage = "";
        if (!AsksForMetadataLog(context.Request))
        {
            Refuse(context.Request, context.Response);
            return;
        }

        (QuorumStatus status, IReadOnlyList<ReplicaStatus> replicas) = await raft.DescribeAsync();
        var partition = new DescribeQuorumResponse.PartitionData { PartitionIndex = RaftNode.Partition.Partition };
        context.Response.Topics.Add(new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] });
        if (replicas.Count == 0)
        {
            Set(partition, ErrorCode.NotLeaderOrFollower);
            return;
        }

        partition.ErrorMessage = "";
        partition.LeaderId = status.LeaderId;
        partition.LeaderEpoch = status.Epoch;
        partition.HighWatermark = status.HighWatermark;
        // As in Kafka, configured voters are identified by their node ids alone, although the leader knows their directories.
        foreach (ReplicaStatus replica in replicas)
        {
            bool hasDirectory = context.Version >= FirstVersionWithDirectories && (status.KRaftVersion > 0 || !replica.IsVoter);
            Add(replica.IsVoter ? partition.CurrentVoters : partition.Observers, replica, hasDirectory);
        }

        if (context.Version >= FirstVersionWithDirectories)
            AddNodes(context.Response, status.Voters);
    }

    private static bool AsksForMetadataLog(DescribeQuorumRequest request) =>
        request.Topics is [{ Partitions: [var partition] } topic] && MetadataPartition.Is(topic.TopicName, partition.PartitionIndex);

    private static void Refuse(DescribeQuorumRequest request, DescribeQuorumResponse response)
    {
        foreach (DescribeQuorumRequest.TopicData asked in request.Topics)
        {
            DescribeQuorumResponse.TopicData topic = response.Topics.Add();
            topic.TopicName = asked.TopicName;
            foreach (DescribeQuorumRequest.PartitionData number in asked.Partitions)
            {
                DescribeQuorumResponse.PartitionData partition = topic.Partitions.Add();
                partition.PartitionIndex = number.PartitionIndex;
                Set(partition, ErrorCode.UnknownTopicOrPartition);
            }
        }
    }

    private static void Set(DescribeQuorumResponse.PartitionData partition, ErrorCode error)
    {
        partition.ErrorCode = (short)error;
        partition.ErrorMessage = error.KafkaName();
    }

    private static void Add(MessageArray<DescribeQuorumResponse.ReplicaState> to, ReplicaStatus replica, bool hasDirectory)
    {
        DescribeQuorumResponse.ReplicaState state = to.Add();
        state.ReplicaId = replica.Key.Id;
        if (hasDirectory)
            state.ReplicaDirectoryId = replica.Key.DirectoryId;
        state.LogEndOffset = replica.LogEndOffset;
        state.LastFetchTimestamp = replica.LastFetchMs;
        state.LastCaughtUpTimestamp = replica.LastCaughtUpMs;
    }

    private static void AddNodes(DescribeQuorumResponse response, VoterSet voters)
    {
        foreach (VoterNode voter in voters.Nodes)
        {
            DescribeQuorumResponse.Node node = response.Nodes.Add();
            node.NodeId = voter.Id;
            foreach (VoterEndpoint endpoint in voter.Endpoints)
            {
                DescribeQuorumResponse.Listener listener = node.Listeners.Add();
                listener.Name = endpoint.Listener;
                listener.Host = endpoint.Host;
                listener.Port = (ushort)endpoint.Port;
            }
        }
    }
}
