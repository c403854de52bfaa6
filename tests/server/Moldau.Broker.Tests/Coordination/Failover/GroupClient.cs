using Moldau.Broker.Coordination.Groups;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>Sends the requests of a consumer to the coordinator of one broker.</summary>
internal sealed class GroupClient(GroupCoordinator coordinator) : IMemberClient
{
    private const string Group = "g";
    private static readonly RequestOrigin Origin = new("c", "/h", 3);

    public GroupCoordinator Coordinator => coordinator;

    public Task<JoinGroupResponse> JoinAsync(JoinGroupRequest request) =>
        coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Classic.JoinGroup(now, request, Origin, coordinator.NewMemberIdSuffix(), token),
            error => new JoinGroupResponse { MemberId = request.MemberId, ErrorCode = (short)error }
        );

    public Task<SyncGroupResponse> SyncAsync(SyncGroupRequest request) =>
        coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Classic.SyncGroup(now, request, token),
            error => new SyncGroupResponse { ErrorCode = (short)error }
        );

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request) =>
        coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Classic.Heartbeat(now, request, token),
            error => new HeartbeatResponse { ErrorCode = (short)error }
        );

    public async Task<ErrorCode> CommitAsync(long offset)
    {
        var request = new OffsetCommitRequest { GroupId = Group };
        request.Topics.Add(new() { Name = "in", Partitions = [new() { CommittedOffset = offset }] });
        OffsetCommitResponse response = await coordinator.Shards.ExecuteAsync(
            Group,
            (shard, now, token) => shard.Offsets.OffsetCommit(now, request, Origin, token),
            error => new OffsetCommitResponse { Topics = [new() { Partitions = [new() { ErrorCode = (short)error }] }] }
        );
        return (ErrorCode)response.Topics[0].Partitions[0].ErrorCode;
    }

    /// <summary>Returns the committed offset, or null after an error.</summary>
    public async Task<long?> FetchAsync(bool requireStable)
    {
        var request = new OffsetFetchRequest.OffsetFetchRequestGroup
        {
            GroupId = Group,
            Topics = [new() { Name = "in", PartitionIndexes = [0] }],
        };
        OffsetFetchResponse.OffsetFetchResponseGroup response = await coordinator.Shards.ExecuteAsync(
            Group,
            (shard, now, token) => shard.Offsets.OffsetFetch(now, request, requireStable, static _ => default, token),
            error => new OffsetFetchResponse.OffsetFetchResponseGroup { ErrorCode = (short)error }
        );
        return response.ErrorCode == 0 ? response.Topics[0].Partitions[0].CommittedOffset : null;
    }
}
