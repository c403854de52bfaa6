using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests a client with an address that leads to another cluster, in virtual time.</summary>
public sealed class ForeignClusterTests : IDisposable
{
    private static readonly ProducerRecord Order = new("orders", new byte[1]);

    private readonly SimulatedWorld world = new(1);
    private readonly LogCollector log = new();
    private readonly ScriptedCluster own;

    public ForeignClusterTests()
    {
        own = new ScriptedCluster(world);
        own.Add("orders");
    }

    [Fact]
    public void Records_wait_for_their_own_broker_although_a_foreign_bootstrap_address_answers()
    {
        var foreign = new ScriptedCluster(world, name: "foreign") { Id = "other" };
        foreign.Add("orders");
        world.Run(async () =>
        {
            await using KafkaClient client = own.Client(world, options =>
                options with
                {
                    BootstrapServers = ["broker-1:9092", "foreign-1:9092"],
                    LoggerFactory = log,
                }
            );
            await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
            await producer.ProduceAsync(Order);
            own.Brokers[0].Host.Kill();
            Task later = producer.ProduceAsync(Order);
            Task listing = client.Admin.Topics.ListAsync();
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
            own.Brokers[0].Start();
            await later;
            await listing;
        });
        Assert.Equal(2, own.Asked.Count(static asked => asked.Request is ProduceRequest));
        Assert.All(foreign.Asked, static asked => Assert.IsType<ApiVersionsRequest>(asked.Request));
        Assert.Contains(log.Lines, static line => line.Contains("foreign-1:9092 belongs to cluster other", StringComparison.Ordinal));
    }

    [Fact]
    public void A_cluster_that_was_replaced_is_an_error_that_says_what_to_do()
    {
        world.Run(async () =>
        {
            await using KafkaClient client = own.Client(world);
            await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
            await using var consumer = new Consumer(client);
            consumer.Assign([new TopicPartition("orders", 0)]);
            await producer.ProduceAsync(Order);
            await consumer.PollAsync(TimeSpan.FromSeconds(1));
            Replace();
            Func<Task>[] calls =
            [
                () => producer.ProduceAsync(Order),
                () => client.Admin.Topics.ListAsync(),
                () => consumer.PollAsync(TimeSpan.FromSeconds(30)),
            ];
            foreach (Func<Task> call in calls)
                Assert.Contains(
                    "FollowClusterChange",
                    (await Assert.ThrowsAnyAsync<KafkaException>(call)).Message,
                    StringComparison.Ordinal
                );
        });
        Assert.Single(own.Asked, static asked => asked.Request is ProduceRequest);
    }

    [Fact]
    public void With_the_option_the_client_follows_and_warns()
    {
        world.Run(async () =>
        {
            await using KafkaClient client = own.Client(world, options => options with { FollowClusterChange = true, LoggerFactory = log });
            await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
            await producer.ProduceAsync(Order);
            Replace();
            await producer.ProduceAsync(Order);
        });
        Assert.Single(log.Lines, static line => line.Contains("leaves cluster scripted for cluster other", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        world.Dispose();
        log.Dispose();
    }

    private void Replace()
    {
        own.Brokers[0].Host.Kill();
        own.Id = "other";
        own.Brokers[0].Start();
    }
}
