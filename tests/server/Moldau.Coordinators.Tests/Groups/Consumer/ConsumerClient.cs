using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

/// <summary>
/// Represents a member of a consumer group as Kafka's consumer behaves: it gives up partitions at once, and tells the coordinator with its
/// next heartbeat.
/// </summary>
internal sealed class ConsumerClient(ShardDriver driver, string memberId, string? instance = null, string groupId = "g")
    : IClientPermissions
{
    private bool hasToTellPartitions,
        isAnswerLost;

    public ShardDriver Driver { get; set; } = driver;

    public string MemberId { get; set; } = memberId;

    public int Epoch { get; set; }

    public string[]? Topics { get; set; } = ["in"];

    public string? Regex { get; set; }

    public string? Rack { get; set; }

    public string? Assignor { get; set; }

    public int RebalanceTimeoutMs { get; set; } = 60_000;

    /// <summary>Gets or sets the topics that the client may not see.</summary>
    public HashSet<string> Hidden { get; set; } = [];

    /// <summary>Gets or sets the partitions that the client uses.</summary>
    public HashSet<TopicIdPartition> Owned { get; set; } = [];

    /// <summary>Gets the numbers of the partitions, for tests with one topic.</summary>
    public int[] Partitions => [.. Owned.Select(static partition => partition.Partition).Order()];

    public bool MayDescribe(string topic) => !Hidden.Contains(topic);

    /// <summary>Sends a heartbeat and follows its answer. Returns the error.</summary>
    public ErrorCode Beat(bool isComplete = false) => Follow(Driver.Answer<ConsumerGroupHeartbeatResponse>(Send(isComplete)));

    public ReplyToken Send(bool isComplete = false)
    {
        // After a timeout or an error the client does not know what the coordinator knows.
        bool tellsAll = isComplete || Epoch == 0 || isAnswerLost;
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = MemberId,
            MemberEpoch = Epoch,
            InstanceId = instance,
            RackId = Rack,
            RebalanceTimeoutMs = tellsAll ? RebalanceTimeoutMs : -1,
            SubscribedTopicNames = tellsAll && Topics is not null ? [.. Topics] : null,
            SubscribedTopicRegex = tellsAll ? Regex : null,
            ServerAssignor = tellsAll ? Assignor : null,
            TopicPartitions = tellsAll || hasToTellPartitions ? [.. OwnedPartitions()] : null,
        };
        (hasToTellPartitions, isAnswerLost) = (false, true);
        return Send(request);
    }

    public ReplyToken Send(ConsumerGroupHeartbeatRequest request) =>
        Driver.Ask(
            (shard, now, token) =>
                shard.Consumer.ConsumerGroupHeartbeat(
                    now,
                    request,
                    new RequestOrigin("app", "/127.0.0.1", 1),
                    this,
                    $"new-{token.Value}",
                    token
                )
        );

    public ErrorCode Follow(ConsumerGroupHeartbeatResponse response)
    {
        var error = (ErrorCode)response.ErrorCode;
        isAnswerLost = error != ErrorCode.None;
        if (error is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
            (Epoch, Owned) = (0, []);
        if (error != ErrorCode.None)
            return error;
        Epoch = response.MemberEpoch;
        if (response.Assignment is not { } assignment)
            return error;
        Owned =
        [
            .. assignment.TopicPartitions.SelectMany(static topic =>
                topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
            ),
        ];
        hasToTellPartitions = true;
        return error;
    }

    /// <summary>Leaves for good, or for a while.</summary>
    public ErrorCode Leave(int epoch = -1)
    {
        ReplyToken token = Send(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = groupId,
                MemberId = MemberId,
                MemberEpoch = epoch,
                InstanceId = instance,
            }
        );
        (Epoch, Owned) = (0, []);
        return (ErrorCode)Driver.Answer<ConsumerGroupHeartbeatResponse>(token).ErrorCode;
    }

    /// <summary>Sends heartbeats for all members until nothing changes, and returns how many rounds that took.</summary>
    public static int Settle(params ConsumerClient[] clients)
    {
        for (int round = 1; round <= 20; round++)
        {
            string before = State(clients);
            foreach (ConsumerClient client in clients)
                Assert.Equal(ErrorCode.None, client.Beat());
            clients[0].Driver.Advance(5_000);
            if (State(clients) == before)
                return round;
        }

        Assert.Fail($"not settled: {State(clients)}");
        return 0;
    }

    private static string State(ConsumerClient[] clients) =>
        string.Join(' ', clients.Select(static client => $"{client.MemberId}@{client.Epoch}:{string.Join(',', client.Partitions)}"));

    private IEnumerable<ConsumerGroupHeartbeatRequest.TopicPartitionsEntry> OwnedPartitions() =>
        Owned
            .GroupBy(static partition => partition.TopicId)
            .Select(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsEntry
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(static partition => partition.Partition)],
            });
}
