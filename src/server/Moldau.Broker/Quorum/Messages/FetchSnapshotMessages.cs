using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>
/// Converts fetches of snapshots and their responses between the raft core and the wire protocol (FetchSnapshot, key 59).
/// </summary>
internal static class FetchSnapshotMessages
{
    public static FetchSnapshotRequest Write(RaftFetchSnapshotRequest fetch, string? clusterId)
    {
        var partition = new FetchSnapshotRequest.PartitionSnapshot
        {
            Partition = RaftNode.Partition.Partition,
            CurrentLeaderEpoch = fetch.Epoch,
            Position = fetch.Position,
            ReplicaDirectoryId = fetch.Replica.DirectoryId,
        };
        (partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch) = (fetch.SnapshotId.Offset, fetch.SnapshotId.Epoch);
        return new FetchSnapshotRequest
        {
            ClusterId = clusterId,
            ReplicaId = fetch.Replica.Id,
            MaxBytes = fetch.MaxBytes,
            Topics = [new() { Name = RaftNode.Partition.Topic, Partitions = [partition] }],
        };
    }

    /// <summary>Returns the content of a request; null if it is not for the metadata log alone.</summary>
    public static RaftFetchSnapshotRequest? Read(FetchSnapshotRequest request)
    {
        if (request.Topics is not [{ Partitions: [var partition] } topic] || !MetadataPartition.Is(topic.Name, partition.Partition))
            return null;
        return new RaftFetchSnapshotRequest(
            new ReplicaKey(request.ReplicaId, partition.ReplicaDirectoryId),
            partition.CurrentLeaderEpoch,
            new OffsetAndEpoch(partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch),
            partition.Position,
            request.MaxBytes
        );
    }

    /// <summary>Fills a response for a request of the given version that has arrived at a listener.</summary>
    public static void Write(RaftFetchSnapshotResponse fetched, FetchSnapshotResponse response, short version, string listener)
    {
        var partition = new FetchSnapshotResponse.PartitionSnapshot
        {
            Index = RaftNode.Partition.Partition,
            ErrorCode = (short)fetched.Error,
            Size = fetched.Size,
            Position = fetched.Position,
            UnalignedRecords = new RecordBytes(fetched.Bytes),
        };
        (partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch) = (fetched.SnapshotId.Offset, fetched.SnapshotId.Epoch);
        (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (fetched.LeaderId, fetched.Epoch);
        response.Topics = [new() { Name = RaftNode.Partition.Topic, Partitions = [partition] }];
        if (version >= 1 && MetadataPartition.LeaderEndpoint(fetched, listener) is { } leader)
        {
            FetchSnapshotResponse.NodeEndpoint node = response.NodeEndpoints.Add();
            (node.NodeId, node.Host, node.Port) = (fetched.LeaderId, leader.Host, (ushort)leader.Port);
        }
    }

    /// <summary>Returns the content of a response; null if the whole request has failed.</summary>
    public static RaftFetchSnapshotResponse? Read(FetchSnapshotResponse response, string listener)
    {
        if (response.ErrorCode != 0 || response.Topics is not [{ Partitions: [var partition] }])
            return null;
        var nodes = response.NodeEndpoints.Select(static node => (node.NodeId, node.Host, (int)node.Port));
        return new RaftFetchSnapshotResponse(
            (ErrorCode)partition.ErrorCode,
            partition.CurrentLeader.LeaderId,
            partition.CurrentLeader.LeaderEpoch,
            new OffsetAndEpoch(partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch),
            partition.Size,
            partition.Position,
            partition.UnalignedRecords.Memory
        )
        {
            LeaderEndpoints = MetadataPartition.EndpointsOf(partition.CurrentLeader.LeaderId, nodes, listener),
        };
    }
}
