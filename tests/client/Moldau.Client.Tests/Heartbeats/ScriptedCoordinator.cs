using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Heartbeats;

/// <summary>Represents the coordinator of a consumer group with one member, which gets all partitions of its topics.</summary>
internal sealed class ScriptedCoordinator(ScriptedCluster cluster)
{
    /// <summary>Gets or sets the error of the next heartbeat; none after it was returned.</summary>
    public ErrorCode Error { get; set; }

    /// <summary>Gets or sets the member epoch.</summary>
    public int Epoch { get; set; } = 1;

    /// <summary>Gets or sets the topics whose partitions the member gets; null for those to which it subscribes.</summary>
    public string[]? Assigned { get; set; }

    /// <summary>Gets the heartbeats in the order of their arrival.</summary>
    public List<ConsumerGroupHeartbeatRequest> Heartbeats { get; } = [];

    private string[] subscribed = [];

    public ConsumerGroupHeartbeatResponse Answer(ConsumerGroupHeartbeatRequest request)
    {
        Heartbeats.Add(request);
        subscribed = request.SubscribedTopicNames is { } names ? [.. names] : subscribed;
        if (Error != ErrorCode.None)
        {
            var refusal = new ConsumerGroupHeartbeatResponse { ErrorCode = (short)Error, ErrorMessage = "as scripted" };
            Error = ErrorCode.None;
            return refusal;
        }

        var response = new ConsumerGroupHeartbeatResponse
        {
            MemberId = request.MemberId,
            MemberEpoch = request.MemberEpoch < 0 ? request.MemberEpoch : Epoch,
            HeartbeatIntervalMs = 5000,
            Assignment = new ConsumerGroupHeartbeatResponse.AssignmentEntry(),
        };
        foreach (string topic in Assigned ?? subscribed)
        {
            response.Assignment.TopicPartitions.Add(
                new ConsumerGroupHeartbeatResponse.TopicPartitionsEntry
                {
                    TopicId = cluster.Topics[topic].Id,
                    Partitions = [.. Enumerable.Range(0, cluster.Topics[topic].Partitions.Length)],
                }
            );
        }

        return response;
    }
}
