using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>
/// Sends the heartbeats of a member with the consumer protocol (ConsumerGroupHeartbeat, KIP-848). A heartbeat contains what has changed since
/// the last one. Without a last one it contains everything, and the response contains the whole assignment.
/// </summary>
internal sealed class ConsumerHeartbeat(Cluster cluster, GroupConnection connection, ConsumerOptions options, TimeSpan? knownSession = null)
    : IMemberHeartbeat
{
    private const int LeaveEpoch = -1;

    /// <summary>The epoch with which a static member leaves for its restart.</summary>
    private const int AwayEpoch = -2;

    /// <summary>The first version with regular expressions.</summary>
    private const short FirstVersionWithPattern = 1;

    private readonly GroupSession session = new(cluster, connection, options);

    public async Task<HeartbeatAnswer> SendAsync(MemberReport report, MemberReport? last, CancellationToken cancellation)
    {
        ConsumerGroupHeartbeatResponse response;
        try
        {
            response = await SendAsync(version => ToRequest(report, last, version), cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            throw new KafkaException(
                e.Code,
                $"group '{options.GroupId}': {e.Message}. GroupProtocol.Consumer (group.protocol=consumer) needs Apache Kafka 4.0 or later; use GroupProtocol.Classic with these brokers, and subscribe to topics by name",
                e
            );
        }

        return new HeartbeatAnswer(
            response.MemberEpoch,
            TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs),
            knownSession ?? await session.GetAsync(cancellation),
            response.Assignment is { } assignment
                ? assignment
                    .TopicPartitions.SelectMany(static topic =>
                        topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
                    )
                    .ToHashSet()
                : null
        );
    }

    // The result serves for one heartbeat, and would look up the session each time.
    public IMemberHeartbeat Through(Cluster other) =>
        new ConsumerHeartbeat(other, new GroupConnection(other, options.GroupId!, owner: 0), options, session.Last);

    public async Task LeaveAsync(string memberId, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(
                _ => new ConsumerGroupHeartbeatRequest
                {
                    GroupId = options.GroupId!,
                    MemberId = memberId,
                    InstanceId = options.GroupInstanceId,
                    MemberEpoch = options.GroupInstanceId is null ? LeaveEpoch : AwayEpoch,
                },
                cancellation
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The coordinator removes the member after the session timeout.
        }
    }

    private Task<ConsumerGroupHeartbeatResponse> SendAsync(
        Func<short, ConsumerGroupHeartbeatRequest> make,
        CancellationToken cancellation
    ) =>
        connection.SendAsync(
            make,
            ApiKey.ConsumerGroupHeartbeat,
            short.MaxValue,
            static response => (ErrorCode)response.ErrorCode,
            options.SessionTimeout / 2 < cluster.Options.RequestTimeout ? options.SessionTimeout / 2 : cluster.Options.RequestTimeout,
            cancellation,
            static response => response.ErrorMessage
        );

    private ConsumerGroupHeartbeatRequest ToRequest(MemberReport report, MemberReport? last, short version)
    {
        if (report.Subscription.Pattern is not null && version < FirstVersionWithPattern)
            throw new KafkaException(ErrorCode.UnsupportedVersion, "the broker does not support subscriptions with regular expressions");
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = options.GroupId!,
            MemberId = report.MemberId,
            MemberEpoch = report.Epoch,
            InstanceId = options.GroupInstanceId,
        };
        if (last is null)
        {
            request.RackId = options.Rack;
            request.RebalanceTimeoutMs = (int)options.PollIntervalMax.TotalMilliseconds;
            request.ServerAssignor = options.RemoteAssignor;
        }

        if (last is null || !last.Subscription.Topics.SetEquals(report.Subscription.Topics))
            request.SubscribedTopicNames = [.. report.Subscription.Topics.Order(StringComparer.Ordinal)];
        // An empty expression ends a former subscription.
        if (version >= FirstVersionWithPattern && (last is null || last.Subscription.Pattern != report.Subscription.Pattern))
            request.SubscribedTopicRegex = report.Subscription.Pattern ?? (report.Epoch == 0 ? null : "");
        // Not by content: an acknowledgement with the same partitions ends a revocation, too.
        if (last is null || last.Owned != report.Owned)
            request.TopicPartitions = ToTopics(report.Owned);
        return request;
    }

    private static MessageArray<ConsumerGroupHeartbeatRequest.TopicPartitionsEntry> ToTopics(IReadOnlySet<TopicIdPartition> partitions)
    {
        var topics = new MessageArray<ConsumerGroupHeartbeatRequest.TopicPartitionsEntry>();
        foreach (
            IGrouping<Uuid, TopicIdPartition> topic in partitions.GroupBy(static each => each.TopicId).OrderBy(static topic => topic.Key)
        )
        {
            ConsumerGroupHeartbeatRequest.TopicPartitionsEntry entry = topics.Add();
            entry.TopicId = topic.Key;
            entry.Partitions = [.. topic.Select(static each => each.Partition).Order()];
        }

        return topics;
    }
}
