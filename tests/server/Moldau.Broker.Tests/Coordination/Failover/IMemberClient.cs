using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>Sends the requests of a group's member to a coordinator.</summary>
internal interface IMemberClient
{
    Task<JoinGroupResponse> JoinAsync(JoinGroupRequest request);

    Task<SyncGroupResponse> SyncAsync(SyncGroupRequest request);

    Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request);
}
