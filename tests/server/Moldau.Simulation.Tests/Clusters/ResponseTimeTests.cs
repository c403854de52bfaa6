using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Registries;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Tests that clients of three healthy nodes wait for events, and not for timers. Network and disks are so fast that a pause shows in the
/// simulated time.
/// </summary>
public sealed class ResponseTimeTests : IDisposable
{
    private const int Rounds = 5;

    private readonly SimulatedWorld world = new(1);
    private readonly RegistryCluster cluster;

    public ResponseTimeTests()
    {
        (world.Weather.LatencyMax, world.Weather.FlushMax) = (TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(0.5));
        (world.Weather.SpikePermille, world.Weather.WindowBytes) = (0, 65_536);
        cluster = new RegistryCluster(world);
    }

    public void Dispose() => world.Dispose();

    // Each node leads one partition, so the coordinator is on another node for two of them.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_transaction_takes_at_most_ten_offset_commits(short transactionVersion) =>
        Run(async client =>
        {
            if (transactionVersion == 1)
                await client.Admin.Features.UpdateAsync([new FeatureUpdate("transaction.version", 1, FeatureMove.SafeDowngrade)]);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", AutoCommit = false });
            await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "tx", Linger = TimeSpan.Zero });
            var read = new TopicPartition("t", 0);
            consumer.Assign([read]);
            double commitMs = await MedianMsAsync(round => consumer.CommitAsync([new CommittedOffset(read, round)]));
            double transactionMs = await MedianMsAsync(async round =>
            {
                await using Transaction transaction = await producer.BeginTransactionAsync();
                for (int i = 0; i < 4; i++)
                    await transaction.EnqueueAsync(new ProducerRecord("t", new byte[10]) { Partition = i % 3 });
                await transaction.AddOffsetsAsync(consumer, [new CommittedOffset(read, round)]);
                await transaction.CommitAsync();
            });
            Assert.InRange(transactionMs, commitMs, 10 * commitMs);
        });

    [Fact]
    public void A_producer_replaces_one_with_an_open_transaction_without_a_pause() =>
        Run(async client =>
        {
            List<Producer> producers = [];
            double ms = await MedianMsAsync(async _ =>
            {
                producers.Add(new Producer(client, new ProducerOptions { TransactionalId = "tx", Linger = TimeSpan.Zero }));
                await (await producers[^1].BeginTransactionAsync()).ProduceAsync(new ProducerRecord("t", new byte[10]));
            });
            foreach (Producer producer in producers)
                await producer.DisposeAsync();
            Assert.InRange(ms, 0, 20);
        });

    [Fact]
    public void A_new_topic_takes_a_record_without_a_pause() =>
        Run(async client =>
        {
            await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.Zero });
            double ms = await MedianMsAsync(async round =>
            {
                (await client.Admin.Topics.CreateAsync([new NewTopic($"new-{round}", 1, 3)]))[0].ThrowIfFailed();
                await producer.ProduceAsync(new ProducerRecord($"new-{round}", new byte[10]));
            });
            // A follower interrupts its waiting fetch for new partitions once a second, and waits for 50 ms in between.
            Assert.InRange(ms, 0, 100);
        });

    [Fact]
    public void A_share_group_receives_and_acknowledges_a_record_without_a_pause() =>
        Run(async client =>
        {
            await client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, "workers"),
                [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
            );
            await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.Zero });
            await using var consumer = new ShareConsumer(client, new ShareConsumerOptions { GroupId = "workers" });
            consumer.Subscribe(["t"]);
            double ms = await MedianMsAsync(async _ =>
            {
                await producer.ProduceAsync(new ProducerRecord("t", new byte[10]) { Partition = 0 });
                Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
                await consumer.CommitAsync();
            });
            Assert.InRange(ms, 0, 20);
        });

    [Fact]
    public void A_schema_is_registered_without_a_pause() =>
        Run(async _ =>
        {
            SimulatedRegistry registry = new SimulatedRegistry(world, "registry", cluster.Nodes.Servers).Start();
            double ms = await MedianMsAsync(async round =>
                Assert.Equal(200, (await registry.RegisterAsync($"s{round}", $"S{round}")).Status)
            );
            Assert.InRange(ms, 0, 20);
        });

    // The first round creates internal topics and opens connections.
    private async Task<double> MedianMsAsync(Func<int, Task> operation)
    {
        List<double> times = [];
        for (int round = 0; round <= Rounds; round++)
        {
            long began = world.NowTicks;
            await operation(round);
            times.Add(TimeSpan.FromTicks(world.NowTicks - began).TotalMilliseconds);
        }

        return times.Skip(1).Order().ElementAt(Rounds / 2);
    }

    private void Run(Func<KafkaClient, Task> test) =>
        world.Run(async () =>
        {
            await cluster.StartAsync();
            await using KafkaClient client = cluster.Connect();
            (await client.Admin.Topics.CreateAsync([new NewTopic("t", 3, 3)]))[0].ThrowIfFailed();
            await cluster.HealAsync();
            await test(client);
        });
}
