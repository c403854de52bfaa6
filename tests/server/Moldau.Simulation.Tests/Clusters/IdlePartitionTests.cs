using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Replication;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Tests fetch sessions whose partitions are idle. <see cref="SessionAuditor"/> checks each of their responses too.</summary>
public sealed class IdlePartitionTests
{
    private const string Quiet = "quiet";
    private const int QuietPartitions = 20;

    private static readonly string[] Settings = ["replica.lag.time.max.ms=4000", "log.retention.check.interval.ms=1000"];

    [Theory]
    [InlineData("records", 1, "high watermark 2, log start 0, records, None")]
    [InlineData("records", 2, "high watermark 2, log start 0, records, None")]
    [InlineData("deleted records", 1, "high watermark 1, log start 1, no records, None")]
    [InlineData("deleted records", 2, "high watermark 1, log start 1, no records, None")]
    [InlineData("retention", 1, "high watermark 1, log start 1, no records, None")]
    [InlineData("new leader", 1, "high watermark -1, log start -1, no records, FencedLeaderEpoch")]
    [InlineData("moved replica", 3, "high watermark -1, log start -1, no records, NotLeaderOrFollower")]
    [InlineData("deleted topic", 1, "high watermark -1, log start -1, no records, UnknownTopicOrPartition")]
    public void An_idle_consumer_learns_of_a_change(string change, int broker, string expected) =>
        Run(async plain => Assert.Equal(expected, await FetchAfterAsync(plain, change, broker)));

    [Theory]
    [InlineData("records")]
    [InlineData("new leader")]
    [InlineData("deleted records")]
    [InlineData("retention")]
    public void A_missed_wake_up_is_detected(string change)
    {
        Action<BrokerNode> lie = change is "records" or "new leader" ? SessionLies.LoseSubscriptions : SessionLies.HideLogStarts;

        SimulationException failure = Assert.Throws<SimulationException>(() =>
            Run(plain =>
            {
                lie(plain[1].Running!);
                return FetchAfterAsync(plain, change, broker: 1);
            })
        );

        Assert.Contains(SessionAuditor.Finding, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_record_ends_the_wait_of_a_session_whose_partitions_are_all_idle() =>
        Run(async plain =>
        {
            await using IdleConsumer consumer = await IdleConsumer.OpenAsync(plain, broker: 1);
            Task<FetchResponse> waiting = consumer.FetchAsync(maxWaitMs: 20_000);
            await plain.PassAsync(1);

            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 1));

            await plain.UntilAsync(0.1, () => waiting.IsCompleted);
            Assert.NotEqual(0, (await waiting).Responses[0].Partitions[0].Records.Length);
        });

    [Fact]
    public void Leaders_and_followers_read_only_the_busy_partition() =>
        Run(async plain =>
        {
            await CreateQuietAsync(plain);
            List<int> due = [];
            plain[1].Running!.Part<PartitionsPart>().IdleTargets.Collected += (session, _) => due.Add(session.Changes.Due.Count);

            for (int i = 1; i <= 20; i++)
            {
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, i));
                Assert.Equal(QuietPartitions, QuietOf(plain, 2).Count(static each => each.IsIdle));
            }

            Assert.Equal(1, due.Max());
        });

    [Fact]
    public void Idle_followers_stay_in_sync_through_their_sessions() =>
        Run(async plain =>
        {
            await plain.PassAsync(20);
            int epoch = plain.Partition.PartitionEpoch;
            // The follower is behind at a review of the ISR, long after the last read of the partition.
            plain.World.Network.Block(plain[1].Host, plain[2].Host);
            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: 1, 1));
            await plain.PassAsync(2.5);
            Assert.Equal(epoch, plain.Partition.PartitionEpoch);

            await plain.UntilAsync(5, () => !plain.Partition.Isr.Contains(2));
        });

    [Fact]
    public void A_restarted_follower_joins_the_ISR_of_idle_partitions_and_becomes_idle_again() =>
        Run(async plain =>
        {
            await CreateQuietAsync(plain);

            await plain[2].RestartAsync();

            await plain.UntilAsync(60, () => plain.Cluster.FindTrouble() is null);
            await plain.UntilAsync(5, () => QuietOf(plain, 2).Count(static each => each.IsIdle) == QuietPartitions);
        });

    [Fact]
    public void A_follower_catches_up_when_its_throttle_is_lifted() =>
        Run(async plain =>
        {
            await CreateQuietAsync(plain);
            await plain.ReassignAsync(1, 3);
            for (int i = 1; i <= 10; i++)
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, i, keyBytes: 300_000));
            var leader = new ConfigResource(ConfigResourceType.Broker, "1");
            await SetAsync(
                plain,
                new ConfigResource(ConfigResourceType.Topic, PlainCluster.Name.Topic),
                "leader.replication.throttled.replicas",
                "*"
            );
            await SetAsync(plain, leader, "leader.replication.throttled.rate", "1");
            await plain.ReassignAsync(1, 3, 2);
            await plain.PassAsync(5);
            Assert.DoesNotContain(2, plain.Partition.Isr);

            await SetAsync(plain, leader, "leader.replication.throttled.rate", "1000000000");

            await plain.UntilAsync(3, () => plain.Partition.Isr.Contains(2));
        });

    private static void Run(Func<PlainCluster, Task> scenario) => PlainCluster.Run(1, PlainCluster.WithOwnController, Settings, scenario);

    private static async Task CreateQuietAsync(PlainCluster plain)
    {
        var topic = new NewTopic(Quiet, -1, -1) { Assignment = [.. Enumerable.Repeat<IReadOnlyList<int>>([1, 2, 3], QuietPartitions)] };
        await TopicKeeper.CreateAsync(plain.World.Driver, plain.Client, topic);
        await plain.PassAsync(3);
    }

    private static IEnumerable<FollowedPartition> QuietOf(PlainCluster plain, int broker) =>
        plain[broker].Running!.Part<ReplicationPart>().Fetchers.Followed.Where(static each => each.Partition.Name.Topic == Quiet);

    private static Task SetAsync(PlainCluster plain, ConfigResource resource, string key, string value) =>
        plain.Client.Admin.Configs.AlterAsync(resource, [new ConfigChange(key, ConfigOperation.Set, value)]);

    private static async Task<string> FetchAfterAsync(PlainCluster plain, string change, int broker)
    {
        await using IdleConsumer consumer = await IdleConsumer.OpenAsync(plain, broker);
        await ChangeAsync(plain, change);
        await plain.PassAsync(2);
        FetchResponse.PartitionData found = Assert.Single(Assert.Single((await consumer.FetchAsync(maxWaitMs: 0)).Responses).Partitions);
        string records = found.Records.Length > 0 ? "records" : "no records";
        return $"high watermark {found.HighWatermark}, log start {found.LogStartOffset}, {records}, {(ErrorCode)found.ErrorCode}";
    }

    private static async Task ChangeAsync(PlainCluster plain, string change)
    {
        switch (change)
        {
            case "records":
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 1));
                break;
            case "deleted records":
                await plain.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [PlainCluster.Name] = 1 });
                break;
            case "retention":
                await SetAsync(plain, new ConfigResource(ConfigResourceType.Topic, PlainCluster.Name.Topic), "retention.ms", "20000");
                await plain.PassAsync(40);
                break;
            case "new leader":
                await plain.ElectAsync(2, 1, 3);
                break;
            case "moved replica":
                await plain.ReassignAsync(1, 2);
                break;
            default:
                await TopicKeeper.DeleteAsync(plain.World.Driver, plain.Client, PlainCluster.Name.Topic);
                break;
        }
    }

    /// <summary>Represents a consumer whose session is at the end of the cluster's partition.</summary>
    private sealed class IdleConsumer(WireConnection connection, int session) : IAsyncDisposable
    {
        private int epoch;

        public static async Task<IdleConsumer> OpenAsync(PlainCluster plain, int broker)
        {
            // Followers learn the high watermark with their next response.
            await plain.PassAsync(2);
            WireConnection connection = await WireConnection.OpenAsync(
                plain.World.Driver,
                $"{plain[broker].Host.Address}",
                SimulatedNode.Port
            );
            FetchRequest first = Requests.Fetch([(new Partition(PlainCluster.Name.Topic, 0), 1)], maxWaitMs: 0);
            first.SessionEpoch = 0;
            first.Topics[0].Partitions[0].CurrentLeaderEpoch = plain.Partition.LeaderEpoch;
            var consumer = new IdleConsumer(connection, (await connection.AskAsync(first, Requests.FetchVersion)).SessionId);
            int due = -1;
            plain[broker].Running!.Part<PartitionsPart>().IdleTargets.Collected += (session, origin) =>
                due = origin.IsFollower ? due : session.Changes.Due.Count;
            Assert.Empty((await consumer.FetchAsync(maxWaitMs: 0)).Responses);
            Assert.Equal(0, due);
            return consumer;
        }

        public Task<FetchResponse> FetchAsync(int maxWaitMs)
        {
            FetchRequest request = Requests.Fetch([], maxWaitMs);
            request.SessionId = session;
            request.SessionEpoch = ++epoch;
            return connection.AskAsync(request, Requests.FetchVersion);
        }

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }
}
