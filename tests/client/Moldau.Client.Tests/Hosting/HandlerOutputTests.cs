using Moldau.Client.Admin;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests handlers that enqueue records and do not await their deliveries, in virtual time.</summary>
public sealed class HandlerOutputTests
{
    private static readonly int[] Orders = [.. Enumerable.Range(0, 100)];

    [Theory, InlineData(1), InlineData(10)]
    public void No_offset_is_committed_before_the_output_is_written(int batchMax) =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromSeconds(10) });
                await using var worker = new RunningWorker(cluster, workers, (order, _) => InvoiceAsync(producer, 10), batchMax: batchMax);
                await workers.UntilAsync(() => worker.Attempts.Count > 0);
                await cluster.Delay(TimeSpan.FromSeconds(5));
                // A handler of single records does not wait for its output.
                Assert.Equal(batchMax == 1 ? 100 : 10, worker.Attempts.Count);
                Assert.InRange(await SimulatedCluster.CommittedAsync(client, "billing", "orders"), -1, 0);
                await CommittedAsync(cluster, client);
                Assert.Equal(100, await OrderTopics.CountAsync(client, "invoices"));
            }
        );

    [Fact]
    public void A_worker_whose_output_is_not_written_is_degraded() =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromMinutes(1) });
                await using var worker = new RunningWorker(cluster, workers, (order, _) => InvoiceAsync(producer, 10));
                await cluster.Delay(TimeSpan.FromSeconds(45));
                Assert.Contains(
                    "waiting for the output of orders-0, offset 0",
                    (await workers.HealthAsync()).Description,
                    StringComparison.Ordinal
                );
            }
        );

    [Fact]
    public void A_shutdown_waits_for_the_output_and_commits() =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromSeconds(3) });
                var worker = new RunningWorker(cluster, workers, (order, _) => InvoiceAsync(producer, 10));
                await workers.UntilAsync(() => worker.Done.Count == 100);
                await worker.StopAsync();
                Assert.Equal(100, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
                Assert.Equal(100, await OrderTopics.CountAsync(client, "invoices"));
            }
        );

    [Fact]
    public void A_record_whose_output_is_refused_becomes_a_dead_letter() =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var producer = new Producer(client);
                await using var worker = new RunningWorker(
                    cluster,
                    workers,
                    (order, _) => InvoiceAsync(producer, order.Value.Number % 10 == 0 ? 9000 : 10),
                    static worker => worker.DeadLetters("failed")
                );
                await CommittedAsync(cluster, client);
                Assert.Equal((90, 10), (await OrderTopics.CountAsync(client, "invoices"), await OrderTopics.CountAsync(client, "failed")));
            }
        );

    [Fact]
    public void Without_dead_letters_the_worker_stops_at_the_record_whose_output_is_refused() =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var producer = new Producer(client);
                var worker = new RunningWorker(cluster, workers, (order, _) =>
                    InvoiceAsync(producer, order.Value.Number == 40 ? 9000 : 10)
                );
                Assert.Equal(40, (await Assert.ThrowsAsync<WorkerStoppedException>(() => worker.Running)).Offset);
                Assert.Equal(40, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
            }
        );

    [Fact]
    public void After_an_outage_of_the_output_the_records_are_handled_again_in_order() =>
        Run(
            async (cluster, client, workers) =>
            {
                await using var healthy = new Producer(client);
                await using var stuck = new Producer(
                    client,
                    new ProducerOptions { Linger = TimeSpan.FromMinutes(1), DeliveryTimeout = TimeSpan.FromSeconds(5) }
                );
                DateTimeOffset over = cluster.Time.GetUtcNow().AddSeconds(30);
                await using var worker = new RunningWorker(
                    cluster,
                    workers,
                    (order, _) => InvoiceAsync(order.Value.Number >= 40 && cluster.Time.GetUtcNow() < over ? stuck : healthy, 10),
                    static worker => worker.DeadLetters("failed")
                );
                await CommittedAsync(cluster, client);
                Assert.Equal(100, await OrderTopics.CountAsync(client, "invoices"));
                Assert.Equal(Orders[40..], worker.Done.TakeLast(60));
            }
        );

    private static async Task InvoiceAsync(Producer producer, int bytes) =>
        await producer.EnqueueAsync(new ProducerRecord("invoices", new byte[bytes]));

    private static async Task CommittedAsync(SimulatedCluster cluster, KafkaClient client)
    {
        for (int i = 0; i < 300 && await SimulatedCluster.CommittedAsync(client, "billing", "orders") < 100; i++)
            await cluster.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(100, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
    }

    private static void Run(Func<SimulatedCluster, KafkaClient, SimulatedWorkers, Task> scenario) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await client.Admin.Topics.CreateAsync([
                new NewTopic("invoices", 1) { Configs = new Dictionary<string, string> { ["max.message.bytes"] = "8000" } },
            ]);
            await OrderTopics.ProduceAsync(client, "orders", Orders);
            await scenario(cluster, client, workers);
        });
}
