using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>Converts fetches of the metadata log and their responses between the raft core and the wire protocol (Fetch, key 1).</summary>
internal static class FetchMessages
{
    private const short FirstVersionWithEndpoints = 16;

    public static FetchRequest Write(RaftFetchRequest fetch, string? clusterId)
    {
        var partition = new FetchRequest.FetchPartition
        {
            Partition = RaftNode.Partition.Partition,
            CurrentLeaderEpoch = fetch.Epoch,
            FetchOffset = fetch.FetchOffset,
            LastFetchedEpoch = fetch.LastFetchedEpoch,
            ReplicaDirectoryId = fetch.Replica.DirectoryId,
            HighWatermark = fetch.HighWatermark,
            LastChecksum = fetch.LastChecksum,
        };
        var request = new FetchRequest
        {
            ClusterId = clusterId,
            MaxWaitMs = fetch.MaxWaitMs,
            MaxBytes = fetch.MaxBytes,
            Topics =
            [
                new()
                {
                    Topic = RaftNode.Partition.Topic,
                    TopicId = Uuid.ClusterMetadata,
                    Partitions = [partition],
                },
            ],
        };
        request.ReplicaState.ReplicaId = fetch.Replica.Id;
        return request;
    }

    /// <summary>Returns the content of a request; null if it is not for the metadata log alone.</summary>
    public static RaftFetchRequest? Read(FetchRequest request)
    {
        if (request.Topics is not [{ Partitions: [var partition] } topic])
            return null;
        if (topic.TopicId != Uuid.ClusterMetadata || partition.Partition != RaftNode.Partition.Partition)
            return null;
        int replica = request.ReplicaId >= 0 ? request.ReplicaId : request.ReplicaState.ReplicaId;
        return new RaftFetchRequest(
            new ReplicaKey(replica, partition.ReplicaDirectoryId),
            partition.CurrentLeaderEpoch,
            partition.FetchOffset,
            partition.LastFetchedEpoch,
            request.MaxWaitMs,
            partition.HighWatermark
        )
        {
            MaxBytes = request.MaxBytes,
            LastChecksum = partition.LastChecksum,
        };
    }

    /// <summary>Fills a response for a request of the given version that has arrived at a listener.</summary>
    public static void Write(RaftFetchResponse fetched, FetchResponse response, short version, string listener)
    {
        var partition = new FetchResponse.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            ErrorCode = (short)fetched.Error,
            HighWatermark = fetched.HighWatermark,
            LogStartOffset = fetched.LogStartOffset,
            Records = fetched.Records is { } records ? new RecordBytes(records.Bytes) : RecordBytes.Empty,
        };
        (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (fetched.LeaderId, fetched.Epoch);
        if (fetched.Check.Diverging is { } end)
            (partition.DivergingEpoch.Epoch, partition.DivergingEpoch.EndOffset) = (end.Epoch, end.Offset);
        if (fetched.Check.Snapshot is { } id)
            (partition.SnapshotId.Epoch, partition.SnapshotId.EndOffset) = (id.Epoch, id.Offset);
        response.Responses =
        [
            new()
            {
                Topic = RaftNode.Partition.Topic,
                TopicId = Uuid.ClusterMetadata,
                Partitions = [partition],
            },
        ];
        if (version >= FirstVersionWithEndpoints && MetadataPartition.LeaderEndpoint(fetched, listener) is { } leader)
            response.NodeEndpoints =
            [
                new()
                {
                    NodeId = fetched.LeaderId,
                    Host = leader.Host,
                    Port = leader.Port,
                },
            ];
    }

    /// <summary>Returns the content of a response; null if the whole request has failed.</summary>
    /// <exception cref="RecordFormatException">A batch is damaged.</exception>
    /// <exception cref="WireFormatException">A control record is damaged.</exception>
    public static RaftFetchResponse? Read(FetchResponse response, string listener)
    {
        if (response.ErrorCode != 0 || response.Responses is not [{ Partitions: [var partition] }])
            return null;
        OffsetAndEpoch? diverging =
            partition.DivergingEpoch.EndOffset < 0
                ? null
                : new OffsetAndEpoch(partition.DivergingEpoch.EndOffset, partition.DivergingEpoch.Epoch);
        OffsetAndEpoch? snapshot =
            partition.SnapshotId.EndOffset < 0 ? null : new OffsetAndEpoch(partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch);
        var nodes = response.NodeEndpoints.Select(static node => (node.NodeId, node.Host, node.Port));
        return new RaftFetchResponse(
            (ErrorCode)partition.ErrorCode,
            partition.CurrentLeader.LeaderId,
            partition.CurrentLeader.LeaderEpoch,
            partition.HighWatermark,
            partition.LogStartOffset,
            new FetchCheck(diverging, snapshot),
            ControlRecordCodec.OutlineAll(partition.Records.Memory)
        )
        {
            LeaderEndpoints = MetadataPartition.EndpointsOf(partition.CurrentLeader.LeaderId, nodes, listener),
        };
    }
}
