using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests in virtual time how soon a client leaves a broker whose process is suspended. Broker 1 leads and coordinates at first.</summary>
public sealed class FrozenBrokerTests : IDisposable
{
    private const string One = "broker-1:9092",
        Alias = "alias:9092",
        All = "broker-1:9092,broker-2:9092,broker-3:9092";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedWorld world = new(1);
    private readonly LogCollector log = new();
    private readonly ScriptedCluster cluster;
    private readonly ScriptedPartition moved;

    public FrozenBrokerTests()
    {
        cluster = new ScriptedCluster(world, brokers: 3);
        ScriptedPartition[] partitions = cluster.Add("t", 2).Partitions;
        (moved, partitions[1].Leader) = (partitions[0], 2);
        cluster.Special = static (_, request) => request is InitProducerIdRequest ? new InitProducerIdResponse { ProducerId = 7 } : null;
    }

    private static ProducerRecord Record => new("t", "v"u8.ToArray()) { Partition = 0 };

    // The handshake of a connection names the software.
    private int Probes => cluster.Asked.Count(static asked => asked.Request is ApiVersionsRequest { ClientSoftwareName: "" });

    public void Dispose() => world.Dispose();

    [Theory]
    [InlineData(One, true, 3.0)]
    [InlineData(One, true, 9.1)]
    [InlineData(One, false, 3.0)]
    [InlineData(Alias, true, 2.0)]
    [InlineData(All, true, 2.0)]
    public void A_producer_goes_on_within_a_second_of_the_election(string bootstrap, bool isFenced, double seconds) =>
        Run(bootstrap, async client =>
        {
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record);
            Freeze();
            Task sent = producer.ProduceAsync(Record);
            await PassAsync(seconds);
            Assert.False(sent.IsCompleted);
            Assert.Empty(log.Lines);
            Elect(isFenced);
            await WithinASecondAsync(sent);
            Assert.Contains("broker-1:9092 does not answer", Assert.Single(log.Lines), StringComparison.Ordinal);

            // It has been sent nothing but the records and the probe.
            cluster.Asked.Clear();
            cluster.Brokers[0].Host.Resume();
            await PassAsync(1);
            Assert.DoesNotContain(cluster.Asked, static asked => asked is (1, MetadataRequest));
        });

    [Theory]
    [InlineData(One, true)]
    [InlineData(One, false)]
    [InlineData(Alias, true)]
    [InlineData(Alias, false)]
    public void An_idle_producer_loses_less_than_a_second(string bootstrap, bool isConnected) => Run(bootstrap, async client =>
        {
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record with { Partition = isConnected ? 0 : 1 });
            Freeze();
            Elect();
            await PassAsync(60);
            await WithinASecondAsync(producer.ProduceAsync(Record));
        });

    [Fact]
    public void A_new_client_is_not_held_up_by_a_frozen_bootstrap_server() => Run(All, async client =>
        {
            Freeze();
            Elect();
            await using var producer = new Producer(client);
            await WithinASecondAsync(producer.ProduceAsync(Record));
        });

    [Fact]
    public void A_producer_without_acknowledgements_finds_the_new_leader() => Run(One, async client =>
        {
            await using var producer = new Producer(client, new ProducerOptions { Acks = Acks.None, Idempotence = false });
            await producer.ProduceAsync(Record);
            Freeze();
            for (int i = 0; i < 40; i++)
            {
                if (i == 30)
                    Elect();
                await producer.ProduceAsync(Record);
                await PassAsync(0.1);
            }

            Assert.Contains(cluster.Asked, static asked => asked is (2, ProduceRequest));
        });

    [Theory, InlineData(0.5), InlineData(60)]
    public void A_consumer_goes_on_within_a_second_of_the_election(double waitSeconds) => Run(One, async client =>
        {
            await using var consumer = new Consumer(
                client,
                new ConsumerOptions
                {
                    GroupId = "g",
                    OffsetReset = OffsetReset.Earliest,
                    FetchWaitMax = waitSeconds * Second,
                }
            );
            consumer.Subscribe(["t"]);
            moved.Append();
            Assert.Single(await consumer.PollAsync(10 * Second));
            Freeze();
            Assert.Empty(await consumer.PollAsync(3 * Second));
            Elect();
            moved.Append();
            await WithinASecondAsync(ReadAndCommitAsync());

            async Task ReadAndCommitAsync()
            {
                Assert.Equal(1, Assert.Single(await consumer.PollAsync(Second)).Offset);
                await consumer.CommitAsync();
            }
        });

    [Fact]
    public void A_member_that_waits_for_a_rebalance_joins_the_next_coordinator_within_a_second() => Run(One, async client =>
        {
            cluster.Delay = request => request is JoinGroupRequest && cluster.Brokers[0].IsAlive ? 60 * Second : default;
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe(["t"]);
            moved.Append();
            Assert.Empty(await consumer.PollAsync(Second));
            cluster.Asked.Clear();
            Assert.Empty(await consumer.PollAsync(8 * Second));
            Assert.Equal(0, Count<MetadataRequest>());
            Freeze();
            Assert.Empty(await consumer.PollAsync(2 * Second));
            Elect();
            Assert.Single(await consumer.PollAsync(Second));
        });

    [Theory, InlineData(One), InlineData(Alias), InlineData(All)]
    public void Admin_calls_go_on_within_a_second_of_the_election(string bootstrap) => Run(bootstrap, async client =>
        {
            TopicPartition[] partitions = [new("t", 0)];
            await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest);
            Freeze();
            Task[] calls =
            [
                client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest),
                client.Admin.Topics.DescribeAsync(["t"]),
                client.Admin.Groups.OffsetsAsync("g", partitions),
            ];
            await PassAsync(3);
            Elect();
            await WithinASecondAsync(calls);
        });

    [Fact]
    public void Metadata_comes_from_the_one_broker_that_is_not_frozen() => Run(One, async client =>
        {
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record);
            await client.Cluster.BrokerAsync(3, CancellationToken.None);
            Freeze();
            cluster.Brokers[2].Host.Pause();
            Task sent = producer.ProduceAsync(Record);
            await PassAsync(3);
            Elect();
            await WithinASecondAsync(sent);
        });

    [Fact]
    public void A_broker_that_continues_keeps_its_requests() => Run(One, async client =>
        {
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record);
            cluster.Asked.Clear();
            Freeze();
            Task sent = producer.ProduceAsync(Record);
            await PassAsync(5);
            cluster.Brokers[0].Host.Resume();
            await WithinASecondAsync(sent);
            await PassAsync(60);
            Assert.Equal(1, Count<ProduceRequest>());
            Assert.InRange(Count<MetadataRequest>(), 1, 20);
        });

    [Theory, InlineData(0.2, 0), InlineData(0.7, 40), InlineData(6, 40)]
    public void A_slow_broker_gets_few_probes_and_causes_no_metadata_request(double seconds, int probesMax) => Run(One, async client =>
        {
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record);
            cluster.Delay = request => request is ProduceRequest ? seconds * Second : default;
            cluster.Asked.Clear();
            for (int i = 0; i < 60 / seconds; i++)
                await producer.ProduceAsync(Record);
            Assert.Equal(0, Count<MetadataRequest>());
            Assert.InRange(Probes, 0, probesMax);
        });

    [Theory, InlineData(0.5, 0), InlineData(20, 2 * 8)]
    public void Long_polls_cause_no_metadata_request(double waitSeconds, int probesMax) => Run(One, async client =>
        {
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", FetchWaitMax = waitSeconds * Second });
            consumer.Subscribe(["t"]);
            await consumer.PollAsync(3 * Second);
            cluster.Asked.Clear();
            await consumer.PollAsync(10 * Second);
            Assert.Equal(0, Count<MetadataRequest>());
            Assert.InRange(Probes, 0, probesMax);
        });

    private void Run(string bootstrap, Func<KafkaClient, Task> scenario) =>
        world.Run(async () =>
        {
            if (bootstrap == Alias)
                new Relay(world.AddHost("alias").Start(), "broker-1", ScriptedCluster.Port).Start(ScriptedCluster.Port);
            await using KafkaClient client = cluster.Client(world, options =>
                options with
                {
                    BootstrapServers = bootstrap.Split(','),
                    LoggerFactory = log,
                }
            );
            await scenario(client);
        });

    private void Freeze() => cluster.Brokers[0].Host.Pause();

    private void Elect(bool isFenced = true)
    {
        cluster.Brokers[0].IsAlive = !isFenced;
        (moved.Leader, moved.LeaderEpoch) = (2, 1);
        cluster.Group.Coordinator = cluster.Brokers[1];
    }

    private int Count<TRequest>() => cluster.Asked.Count(static asked => asked.Request is TRequest);

    private Task PassAsync(double seconds) => world.Driver.Scheduler.Delay(seconds * Second);

    private async Task WithinASecondAsync(params Task[] calls)
    {
        long began = world.Driver.Scheduler.Time.GetTimestamp();
        foreach (Task call in calls)
            await call;
        Assert.InRange(world.Driver.Scheduler.Time.GetElapsedTime(began), TimeSpan.Zero, Second);
    }
}
