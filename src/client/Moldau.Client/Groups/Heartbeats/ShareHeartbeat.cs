using Moldau.Client.Clusters;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>
/// Sends the heartbeats of a member of a share group (ShareGroupHeartbeat, KIP-932). It does not report its partitions, because several
/// members can have the same ones.
/// </summary>
internal sealed class ShareHeartbeat(Cluster cluster, GroupConnection connection, ShareConsumerOptions options) : IMemberHeartbeat
{
    private const int LeaveEpoch = -1;

    /// <summary>The default of the brokers. It matters for health only: records are guarded by their locks.</summary>
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(45);

    public async Task<HeartbeatAnswer> SendAsync(MemberReport report, MemberReport? last, CancellationToken cancellation)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = options.GroupId,
            MemberId = report.MemberId,
            MemberEpoch = report.Epoch,
            RackId = last is null ? options.Rack : null,
        };
        if (last is null || !last.Subscription.Topics.SetEquals(report.Subscription.Topics))
            request.SubscribedTopicNames = [.. report.Subscription.Topics.Order(StringComparer.Ordinal)];
        ShareGroupHeartbeatResponse response;
        try
        {
            response = await SendAsync(request, cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            throw new KafkaException(
                e.Code,
                $"share group '{options.GroupId}': {e.Message}. Share groups need Apache Kafka 4.1 or later with the feature share.version=1",
                e
            );
        }

        return new HeartbeatAnswer(
            response.MemberEpoch,
            TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs),
            Session,
            response.Assignment is { } assignment
                ? assignment
                    .TopicPartitions.SelectMany(static topic =>
                        topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
                    )
                    .ToHashSet()
                : null
        );
    }

    public IMemberHeartbeat Through(Cluster other) =>
        new ShareHeartbeat(other, new GroupConnection(other, options.GroupId, owner: 0), options);

    public async Task LeaveAsync(string memberId, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(
                new ShareGroupHeartbeatRequest
                {
                    GroupId = options.GroupId,
                    MemberId = memberId,
                    MemberEpoch = LeaveEpoch,
                },
                cancellation
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The coordinator removes the member after the session timeout.
        }
    }

    private Task<ShareGroupHeartbeatResponse> SendAsync(ShareGroupHeartbeatRequest request, CancellationToken cancellation) =>
        connection.SendAsync(
            _ => request,
            ApiKey.ShareGroupHeartbeat,
            short.MaxValue,
            static response => (ErrorCode)response.ErrorCode,
            cluster.Options.RequestTimeout,
            cancellation,
            static response => response.ErrorMessage
        );
}
