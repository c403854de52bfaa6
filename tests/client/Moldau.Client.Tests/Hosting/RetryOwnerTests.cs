using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests whose handler gets the records of a retry topic, in virtual time. Handlers fail for records that are no retries.</summary>
public sealed class RetryOwnerTests : IDisposable
{
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(1);

    private readonly LogCollector log = new();
    private readonly List<string> handled = [];
    private SimulatedCluster cluster = null!;

    [Fact]
    public void Two_groups_that_share_a_retry_topic_handle_only_their_own_records() =>
        Run(
            async (_, workers) =>
            {
                // The second group is named by the options of its consumer.
                await Task.WhenAll(
                    WorkAsync(workers, "orders", "billing", static worker => worker.RetryTopic("later", Later)),
                    WorkAsync(workers, "orders", "billing", static worker =>
                        worker.RetryTopic("later", Later).Consumer(static options => options with { GroupId = "staging" })
                    )
                );
                Assert.Equal(["billing 1", "billing 1", "billing 2", "billing 2"], handled.Order());
                Assert.Contains(log.Lines, static line => line.Contains("to group 'staging'", StringComparison.Ordinal));
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_retry_of_another_topic_does_not_reach_the_handler_unless_it_is_adopted(bool adopts) =>
        Run(
            async (client, workers) =>
            {
                await WorkAsync(workers, "orders", "billing", static worker => worker.RetryTopic("later", Later), seconds: 20);
                await WorkAsync(workers, "refunds", "billing", worker =>
                    worker.RetryTopic("later", Later).DeadLetters("failed").AdoptRetries(topic: adopts ? "orders" : null)
                );
                Assert.Equal(adopts ? 2 : 0, handled.Count);
                if (!adopts)
                    Assert.Contains(
                        "AdoptRetries(topic: \"orders\")",
                        (await OrderTopics.ReadAsync(client, "failed", 2))[1].Headers.GetText("__dlq.errors.message"),
                        StringComparison.Ordinal
                    );
            }
        );

    [Fact]
    public void Records_in_a_renamed_retry_topic_are_reported_and_the_advice_handles_them() =>
        Run(
            async (_, workers) =>
            {
                await WorkAsync(workers, "orders", "billing", static worker => worker.RetryTopic("later", Later), seconds: 20);
                await WorkAsync(workers, "orders", "billing", static worker => worker.RetryTopic("retries", Later));
                Assert.Empty(handled);
                Assert.Single(log.Lines, static line =>
                    line.Contains("(at most 2) wait in", StringComparison.Ordinal)
                    && line.EndsWith("FormerRetryTopic(\"later\")", StringComparison.Ordinal)
                );
                await WorkAsync(workers, "orders", "billing", static worker =>
                    worker.RetryTopic("retries", Later).FormerRetryTopic("later")
                );
                Assert.Equal(["billing 1", "billing 2"], handled);
            }
        );

    [Fact]
    public void Retries_that_earlier_releases_have_written_belong_to_the_group_that_they_name() =>
        Run(
            async (client, workers) =>
            {
                await using var producer = new Producer(client);
                var retries = new Producer<string, Order>(producer, "later", SimulatedWorkers.Serdes);
                foreach ((int number, string group) in new[] { (7, "billing"), (8, "shipping"), (9, "invoicing") })
                    await retries.ProduceAsync(
                        new ProducerRecord<string, Order>(null, new Order(number))
                        {
                            Headers = new[]
                            {
                                RecordHeader.FromText("__dlq.errors.topic", "refunds"),
                                RecordHeader.FromText("__dlq.errors.group", group),
                            },
                        }
                    );
                await WorkAsync(workers, "refunds", "billing", static worker =>
                    worker.RetryTopic("later", Later).AdoptRetries(group: "invoicing")
                );
                Assert.Equal(["billing 7", "billing 9"], handled);
                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, "billing", "later"));
            }
        );

    [Fact]
    public void A_worker_for_several_topics_reads_each_retry_with_the_serializer_of_its_topic() =>
        Run(
            async (client, _) =>
            {
                await using var workers = new SimulatedWorkers(cluster)
                {
                    WorkerSerdes = SimulatedWorkers.Serdes.With("refunds", RecordPart.Value, new Negated()),
                };
                await OrderTopics.ProduceAsync(client, "refunds", 3);
                await WorkAsync(workers, "orders", "billing", static worker => worker.AlsoRead("refunds").RetryTopic("later", Later));
                Assert.Equal(["billing -3", "billing 1", "billing 2"], handled.Order(StringComparer.Ordinal));
            }
        );

    public void Dispose() => log.Dispose();

    private async Task WorkAsync(SimulatedWorkers workers, string topic, string group, Action<WorkerBuilder> configure, int seconds = 100)
    {
        using var stopping = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), cluster.Time);
        await workers.Start<string, Order>(
            topic,
            group,
            (_, records, _) =>
            {
                if (records[0].Partition.Topic is "orders" or "refunds")
                    throw new InvalidOperationException("not yet");
                handled.Add($"{group} {records[0].Value.Number}");
                return Task.CompletedTask;
            },
            stopping.Token,
            worker => configure(worker.Retry(0, TimeSpan.Zero))
        );
    }

    private void Run(Func<KafkaClient, SimulatedWorkers, Task> scenario) =>
        SimulatedCluster.Run(async started =>
        {
            cluster = started;
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster, log);
            foreach (string topic in (string[])["refunds", "later", "retries"])
                await cluster.FillAsync(client, topic, 1, 0);
            await OrderTopics.ProduceAsync(client, "orders", 1, 2);
            await scenario(client, workers);
        });

    private sealed class Negated : ISerde<Order>
    {
        private readonly ISerde<Order> json = SimulatedWorkers.Serdes.Get<Order>();

        public void Serialize(Order value, System.Buffers.IBufferWriter<byte> target, SerializationContext context) =>
            json.Serialize(new Order(-value.Number), target, context);

        public Order Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => new(-json.Deserialize(data, context).Number);
    }
}
