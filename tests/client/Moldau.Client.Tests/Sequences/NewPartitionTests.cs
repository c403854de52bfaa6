using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests producers while partitions are added and leaders change.</summary>
public sealed class NewPartitionTests
{
    private static readonly ProducerOptions Options = new() { Idempotence = false };

    [Fact]
    public void A_record_for_a_partition_that_does_not_exist_fails_without_delaying_others()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, Options);
            await producer.ProduceAsync(Record(0));
            long start = world.NowTicks;
            Task<DeliveryReport>[] wrong = [producer.ProduceAsync(Record(7)), producer.ProduceAsync(Record(7))];
            await producer.ProduceAsync(Record(0));
            Assert.InRange(Since(world, start), TimeSpan.Zero, TimeSpan.FromSeconds(1));
            foreach (Task<DeliveryReport> call in wrong)
                Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Assert.ThrowsAsync<KafkaException>(() => call)).Code);
            Assert.InRange(Since(world, start), TimeSpan.Zero, TimeSpan.FromSeconds(7));
        });
    }

    [Theory, InlineData(0), InlineData(2)]
    public void A_new_partition_can_be_named_at_once(int secondsUntilKnown)
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        ScriptedTopic topic = cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, Options);
            await producer.ProduceAsync(Record(0));
            Task<DeliveryReport>? early = secondsUntilKnown > 0 ? producer.ProduceAsync(Record(1)) : null;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(secondsUntilKnown));
            cluster.Topics["t"] = topic with { Partitions = [.. topic.Partitions, new ScriptedPartition()] };
            if (early is not null)
                await early;
            Assert.Equal(1, (await producer.ProduceAsync(Record(1))).Partition.Partition);
        });
    }

    [Fact]
    public void Flushing_includes_a_record_for_a_new_partition_of_a_new_topic()
    {
        using SimulatedWorld world = new(4);
        var cluster = new ScriptedCluster(world);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, Options);
            Task<DeliveryReport> call = producer.ProduceAsync(Record(1));
            Task flushing = producer.FlushAsync();
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            ScriptedTopic topic = cluster.Add("t");
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(3));
            cluster.Topics["t"] = topic with { Partitions = [.. topic.Partitions, new ScriptedPartition()] };
            await flushing;
            Assert.Contains(cluster.Asked, static asked => asked.Request is ProduceRequest);
            await call;
        });
    }

    [Fact]
    public void A_record_for_a_new_partition_waits_for_a_broker_that_answers()
    {
        using SimulatedWorld world = new(5);
        var cluster = new ScriptedCluster(world);
        ScriptedTopic topic = cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, Options);
            await producer.ProduceAsync(Record(0));
            cluster.Topics["t"] = topic with { Partitions = [.. topic.Partitions, new ScriptedPartition()] };
            cluster.Brokers[0].IsSilent = true;
            Task<DeliveryReport> call = producer.ProduceAsync(Record(1));
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(8));
            cluster.Brokers[0].IsSilent = false;
            Assert.Equal(1, (await call).Partition.Partition);
        });
    }

    [Fact]
    public void Disposing_delivers_the_records_of_a_crashed_leader_to_the_next_one()
    {
        using SimulatedWorld world = new(3);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.Leader = 2;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            var producer = new Producer(client, Options);
            await producer.ProduceAsync(Record(0));
            cluster.Brokers[1].Host.Kill();
            Delivery last = await producer.EnqueueAsync(Record(0));
            Task closing = producer.DisposeAsync().AsTask();
            // The default of broker.session.timeout.ms is 9 s.
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
            cluster.Brokers[1].IsAlive = false;
            log.Leader = 1;
            await closing;
            await last;
        });
    }

    private static ProducerRecord Record(int partition) => new("t", "x"u8.ToArray()) { Partition = partition };

    private static TimeSpan Since(SimulatedWorld world, long start) => TimeSpan.FromTicks(world.NowTicks - start);
}
