using System.Diagnostics;
using System.Net;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Measures how long a large consumer group of KIP-848 takes to settle. The members send heartbeats without pauses, so that the coordinator is
/// the limit and not the heartbeat interval.
/// </summary>
/// <param name="assignsAtOnce">Whether the group does without the second that both brokers wait between two assignments (KIP-1263).</param>
internal sealed class RebalanceCell(bool assignsAtOnce)
    : ServedCell(
        assignsAtOnce ? "rebalance-at-once" : "rebalance",
        "1,000 members of the consumer protocol and 1,000 partitions, heartbeats without pauses, until each member has its partition"
            + (assignsAtOnce ? "; no pause between assignments" : ""),
        FlushTier.PageCache,
        [new("s until all have joined and settled", Bar.AtMost(0.5)), new("s until settled after half of them left", Bar.AtMost(0.5))]
    )
{
    private const int Members = 1000,
        Connections = 20,
        RebalanceTimeoutMs = 60_000;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Members);
        await using var client = KafkaClient.Create(broker.Bootstrap);
        string group = $"{Name}-{topic.Id}";
        if (assignsAtOnce)
        {
            await client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, group),
                [new ConfigChange("consumer.assignment.interval.ms", ConfigOperation.Set, "0")]
            );
        }

        List<KafkaConnection> connections = [];
        try
        {
            IPEndPoint coordinator = broker.EndPoint;
            ClientOptions options = ClientOptions.For(broker.Bootstrap);
            for (int i = 0; i < Connections; i++)
                connections.Add(
                    await KafkaConnection.OpenAsync(
                        new SocketTransport(),
                        client.Scheduler,
                        coordinator.Address.ToString(),
                        coordinator.Port,
                        options
                    )
                );
            Member[] members = [.. Enumerable.Range(0, Members).Select(i => new Member(connections[i % Connections], topic, group))];
            await members[0].JoinAsync();
            TimeSpan joined = await SettleAsync(members, topic.Partitions);
            Member[] rest = members[..(Members / 2)];
            await Task.WhenAll(members[(Members / 2)..].Select(static member => member.LeaveAsync()));
            TimeSpan left = await SettleAsync(rest, topic.Partitions);
            await Task.WhenAll(rest.Select(static member => member.LeaveAsync()));
            return [joined.TotalSeconds, left.TotalSeconds];
        }
        finally
        {
            foreach (KafkaConnection connection in connections)
                await connection.DisposeAsync();
        }
    }

    private static async Task<TimeSpan> SettleAsync(Member[] members, int partitions)
    {
        long began = Stopwatch.GetTimestamp();
        using var ended = new CancellationTokenSource(Limits.Settling);
        while (members.Sum(static member => member.Owned) != partitions || members.Any(static member => member.Owned == 0))
        {
            if (ended.IsCancellationRequested)
                throw new ReplayException($"the group did not settle within {Limits.Settling}");
            await Task.WhenAll(members.Select(static member => member.HeartbeatAsync()));
        }

        return Stopwatch.GetElapsedTime(began);
    }

    /// <summary>A member that takes and returns partitions as soon as it is told to.</summary>
    private sealed class Member(KafkaConnection connection, TestTopic topic, string group)
    {
        private readonly string id = Guid.NewGuid().ToString("N");
        private int[] owned = [];
        private int epoch;
        private bool hasNews = true;

        public int Owned => owned.Length;

        public async Task JoinAsync()
        {
            long began = Stopwatch.GetTimestamp();
            while (!await TryHeartbeatAsync())
            {
                // Makes the broker create the topic of the offsets.
                await connection.SendAsync(new FindCoordinatorRequest { CoordinatorKeys = { group } });
                if (Stopwatch.GetElapsedTime(began) > Limits.Settling)
                    throw new ReplayException($"no coordinator after {Limits.Settling}");
                await Task.Delay(Limits.SettlingStep);
            }
        }

        public async Task HeartbeatAsync()
        {
            if (!await TryHeartbeatAsync())
                throw new ReplayException("the coordinator is not available");
        }

        public Task LeaveAsync() =>
            connection.SendAsync(
                new ConsumerGroupHeartbeatRequest
                {
                    GroupId = group,
                    MemberId = id,
                    MemberEpoch = -1,
                }
            );

        private async Task<bool> TryHeartbeatAsync()
        {
            var request = new ConsumerGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = id,
                MemberEpoch = epoch,
            };
            if (epoch == 0)
            {
                request.RebalanceTimeoutMs = RebalanceTimeoutMs;
                request.SubscribedTopicNames = [topic.Name];
            }

            if (hasNews)
                request.TopicPartitions = owned.Length == 0 ? [] : [new() { TopicId = topic.Id, Partitions = [.. owned] }];
            ConsumerGroupHeartbeatResponse response = await connection.SendAsync(request);
            switch ((ErrorCode)response.ErrorCode)
            {
                case ErrorCode.None:
                    break;
                case ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress:
                    return false;
                case var error:
                    throw new ReplayException($"heartbeat: {error} {response.ErrorMessage}");
            }

            epoch = response.MemberEpoch;
            hasNews = response.Assignment is not null;
            if (response.Assignment is { } assignment)
                owned = [.. assignment.TopicPartitions.SelectMany(static assigned => assigned.Partitions)];
            return true;
        }
    }
}
