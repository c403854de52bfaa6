using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Where a worker begins to read, and how it hands over partitions.</summary>
public sealed class WorkerGroupTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory, InlineData("latest"), InlineData("none"), InlineData("by_duration:PT1S")]
    public void Retry_topics_are_read_from_their_start_also_new_partitions_and_after_a_deletion(string reset) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log)
            {
                Properties = { ["Kafka:auto.offset.reset"] = reset, ["Kafka:group.protocol"] = "consumer" },
            };
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 1, 1), new NewTopic("later", 1, 1)]);
            await using var producer = new Producer(client);
            var later = new Producer<string, Order>(producer, "later", SimulatedWorkers.Serdes);
            await ProduceAsync(client, "orders", 100);
            if (reset == "none")
                await client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new("orders", 0), 1)]);
            await RetryAsync(0, 1);
            await using (RunningWorker first = Start())
            {
                await workers.UntilAsync(() => first.Done.Count == 1);
                await client.Admin.Topics.AddPartitionsAsync("later", 2);
                await RetryAsync(1, 2);
                await workers.UntilAsync(() => first.Done.Count == 2);
                Assert.Equal([1, 2], first.Done);
            }

            await RetryAsync(0, 3);
            await RetryAsync(0, 4);
            await client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("later", 0)] = 2 });
            await using RunningWorker second = Start();
            await workers.UntilAsync(() => second.Done.Count == 1);
            Assert.Equal([4], second.Done);

            RunningWorker Start() =>
                new(cluster, workers, static (_, _) => Task.CompletedTask, static worker => worker.RetryTopic("later", Second));

            async Task RetryAsync(int partition, int number)
            {
                await later.ProduceAsync(new ProducerRecord<string, Order>("key", new Order(number)) { Partition = partition });
                await cluster.Delay(2 * Second);
            }
        });

    [Theory, InlineData("classic"), InlineData("consumer")]
    public void Partitions_that_stay_go_on_while_another_one_is_drained(string protocol) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { Properties = { ["Kafka:group.protocol"] = protocol } };
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 2, 1)]);
            await using var producer = new Producer(client);
            var orders = new Producer<string, Order>(producer, "orders", SimulatedWorkers.Serdes);
            await ProduceToBothAsync(0);
            await using var first = new RunningWorker(
                cluster,
                workers,
                (order, cancellation) => cluster.Delay(order.Offset == 0 ? 25 * Second : TimeSpan.Zero, cancellation),
                static worker => worker.InParallel(4).DrainWithin(60 * Second)
            );
            await workers.UntilAsync(() => first.Attempts.Count == 2);
            await using var second = new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask);
            await cluster.Delay(12 * Second);
            await ProduceToBothAsync(1);
            await cluster.Delay(2 * Second);
            Assert.Equal([1], first.Done);
            Assert.Empty(second.Attempts);
            await workers.UntilAsync(() => second.Done.Count == 1);
            Assert.Equal([1, 0, 0], first.Done);
            Assert.Equal([1], second.Done);

            async Task ProduceToBothAsync(int number)
            {
                for (int partition = 0; partition < 2; partition++)
                    await orders.ProduceAsync(new ProducerRecord<string, Order>($"{number}", new Order(number)) { Partition = partition });
            }
        });
}
