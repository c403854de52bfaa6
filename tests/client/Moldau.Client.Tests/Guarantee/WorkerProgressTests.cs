using System.Net;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Hosting;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Tests that a worker commits only what is handled, goes on where it can, and says so where it cannot.</summary>
public sealed class WorkerProgressTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory, InlineData(false), InlineData(true)]
    public void A_batch_whose_handler_leaves_its_loop_on_cancellation_is_not_committed(bool byTimeLimit) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", [.. Enumerable.Range(0, 100)]);
            using var stopping = new CancellationTokenSource();
            HashSet<long> handled = [];
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                async (_, records, cancellation) =>
                {
                    foreach (ConsumedRecord<string, Order> record in records.TakeWhile(_ => !cancellation.IsCancellationRequested))
                    {
                        await cluster.Delay(Second, CancellationToken.None);
                        handled.Add(record.Offset);
                    }
                },
                stopping.Token,
                worker =>
                    worker
                        .TimeLimit(byTimeLimit ? 7.5 * Second : Timeout.InfiniteTimeSpan)
                        .DrainWithin(byTimeLimit ? 5 * Second : Second / 2),
                batchMax: 100
            );
            await workers.UntilAsync(() => handled.Count == (byTimeLimit ? 100 : 7));
            stopping.Cancel();
            await running;
            Assert.Equal(byTimeLimit ? 100 : 0, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_worker_commits_its_start_whatever_the_properties_say_about_automatic_commits() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster)
            {
                Properties =
                {
                    ["Kafka:auto.offset.reset"] = "latest",
                    ["Kafka:enable.auto.commit"] = "false",
                    ["Kafka:auto.commit.interval.ms"] = "60000",
                },
            };
            await ProduceAsync(client, "orders", 1, 2, 3);
            await using var worker = new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask);
            await cluster.Delay(10 * Second);
            Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_worker_whose_first_record_fails_commits_its_start_so_that_a_loss_to_retention_shows() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 1, 2, 3);
            await using var worker = new RunningWorker(cluster, workers, static (_, _) => throw new KafkaTimeoutException("an outage"));
            await cluster.Delay(10 * Second);
            Assert.Equal(0, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void An_idle_restart_keeps_the_committed_leader_epoch() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 1, 2, 3);
            for (int run = 0; run < 2; run++)
            {
                await using (new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask))
                    await cluster.Delay(10 * Second);
                CommittedOffset committed = Assert.Single(await client.Admin.Groups.OffsetsAsync("billing"));
                Assert.Equal((3, 0), (committed.Offset, committed.LeaderEpoch));
            }
        });

    [Fact]
    public void A_rebalance_that_takes_longer_than_a_session_cancels_no_handler() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster) { Properties = { ["Kafka:session.timeout.ms"] = "10000" } };
            await ProduceAsync(client, "orders", 0);
            await using var worker = new RunningWorker(cluster, workers, (_, cancellation) => cluster.Delay(90 * Second, cancellation));
            await workers.UntilAsync(() => worker.Attempts.Count == 1);
            // A member that does not poll holds up the rebalance that the next one begins.
            var options = new ConsumerOptions { GroupId = "billing", Assignors = [new Groups.CooperativeStickyAssignor()] };
            await using Consumer slow = new(client, options),
                next = new(client, options);
            slow.Subscribe(["other"]);
            await slow.PollAsync(10 * Second);
            next.Subscribe(["other"]);
            await next.PollAsync(60 * Second);
            await slow.PollAsync(30 * Second);
            Assert.Equal((1, 1), (worker.Attempts.Count, worker.Done.Count));
        });

    [Theory, InlineData(1, 1), InlineData(4, 1), InlineData(1, 5)]
    public void A_record_that_fails_while_others_succeed_does_not_keep_the_worker_paused(int handlers, int batchMax) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", [.. Enumerable.Range(0, 30)]);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                async (order, cancellation) =>
                {
                    await cluster.Delay(Second / 10, cancellation);
                    if (order.Value.Number == 3)
                        throw new HttpRequestException("no such customer", null, HttpStatusCode.NotFound);
                },
                worker => worker.InParallel(handlers).PauseOn<HttpRequestException>().DeadLetters("failed"),
                batchMax
            );
            await cluster.Delay(30 * Second);
            Assert.Equal(Enumerable.Range(0, 30).Except([3]), worker.Done.Order());
            Assert.Equal(["3"], HeadersOf((await ReadAsync(client, "failed", 1))[0], "__dlq.errors.offset"));
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
        });

    [Theory, InlineData(1), InlineData(4)]
    public void An_outage_that_a_condition_selects_gives_up_no_record_although_others_succeed(int handlers) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", [.. Enumerable.Range(0, 30)]);
            bool isDown = true;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                async (order, cancellation) =>
                {
                    await cluster.Delay(Second / 10, cancellation);
                    // The other orders do not need the service.
                    if (isDown && order.Value.Number % 10 == 3)
                        throw new HttpRequestException("unavailable", null, HttpStatusCode.ServiceUnavailable);
                },
                worker =>
                    worker
                        .InParallel(handlers)
                        .PauseOn<HttpRequestException>(static e => e.StatusCode >= HttpStatusCode.InternalServerError)
                        .DeadLetters("failed")
            );
            await cluster.Delay(120 * Second);
            isDown = false;
            await cluster.Delay(60 * Second);
            Assert.Equal(Enumerable.Range(0, 30), worker.Done.Order());
        });

    [Theory, InlineData(false), InlineData(true)]
    public void Retries_and_probes_do_not_wait_for_a_clock_that_is_set_back(bool pauses) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0);
            int calls = 0;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, _) => ++calls == 1 ? throw new IOException("no answer") : Task.CompletedTask,
                worker => worker.PauseOn<IOException>(_ => pauses)
            );
            await workers.UntilAsync(() => calls == 1);
            cluster.MoveClock(TimeSpan.FromHours(-1));
            await cluster.Delay(5 * Second);
            Assert.Equal([0], worker.Done);
        });

    [Fact]
    public void Headers_count_against_the_memory_of_a_worker() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await using (var producer = new Producer(client))
            {
                RecordHeader[] headers = [new("document", new byte[100_000])];
                for (int i = 0; i < 60; i++)
                    await producer.EnqueueAsync(new ProducerRecord("orders", """{"Number":1}"""u8.ToArray()) { Headers = headers });
            }

            var polled = new PolledCount();
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, cancellation) => cluster.Delay(TimeSpan.FromHours(1), cancellation),
                worker => worker.Consumer(options => options with { FetchBytesMax = 1_000_000, Interceptors = [polled] })
            );
            await cluster.Delay(60 * Second);
            Assert.InRange(polled.Records, 10, 21);
        });

    [Fact]
    public void A_share_worker_that_pauses_for_an_hour_and_restarts_uses_up_no_deliveries() =>
        SimulatedCluster.Run(
            async cluster =>
            {
                await using KafkaClient client = cluster.Client();
                await using var workers = new SimulatedWorkers(cluster) { AreShared = true };
                await ProduceAsync(client, "orders", [.. Enumerable.Range(0, 30)]);
                await client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Group, "billing"),
                    [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
                );
                bool isDown = true;
                await using (Start())
                    await cluster.Delay(TimeSpan.FromMinutes(30));
                await using RunningWorker next = Start();
                await cluster.Delay(TimeSpan.FromMinutes(30));
                isDown = false;
                await cluster.Delay(60 * Second);
                Assert.Equal(Enumerable.Range(0, 30), next.Done.Order());

                RunningWorker Start() =>
                    new(
                        cluster,
                        workers,
                        (_, _) => isDown ? throw new InvalidOperationException("no answer") : Task.CompletedTask,
                        static worker => worker.PauseWhenMostFail()
                    );
            },
            limit: TimeSpan.FromHours(2)
        );

    [Theory]
    [InlineData("commits", false, "no commit has succeeded"), InlineData("fetches", false, "no fetch has succeeded")]
    [InlineData("fetches", true, "no fetch has succeeded"), InlineData("broker", false, "no broker has answered")]
    [InlineData("retries", false, "has been retrying orders-0, offset 1")]
    public void A_worker_without_progress_is_degraded_and_not_ready(string fault, bool isShared, string reason) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster) { AreShared = isShared };
            await ProduceAsync(client, "orders", 0);
            bool isFaulty = false;
            cluster.Relay.Answer = api =>
                isFaulty && fault == "commits" && api == ApiKey.OffsetCommit ? Refusals.Commit(ErrorCode.CoordinatorLoadInProgress) : null;
            cluster.Relay.IsSilent = api =>
                isFaulty && (fault == "broker" || (fault == "fetches" && api is ApiKey.Fetch or ApiKey.ShareFetch));
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, _) => isFaulty && fault == "retries" ? throw new InvalidOperationException("no stock") : Task.CompletedTask,
                static worker => worker.Retry(1000, Second)
            );
            await cluster.Delay(60 * Second);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync(isReadiness: true)).Status);

            isFaulty = true;
            if (fault != "broker")
                await ProduceAsync(client, "orders", 1);
            await cluster.Delay(fault == "broker" ? Second : 35 * Second);
            HealthCheckResult health = await workers.HealthAsync();
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains(reason, health.Description, StringComparison.Ordinal);
            Assert.Equal(HealthStatus.Unhealthy, (await workers.HealthAsync(isReadiness: true)).Status);

            isFaulty = false;
            await cluster.Delay(20 * Second);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync(isReadiness: true)).Status);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_worker_for_a_misspelled_topic_is_degraded(bool isShared) =>
        SimulatedCluster.Run(async cluster =>
        {
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log)
            {
                AreShared = isShared,
                Properties = { ["Kafka:allow.auto.create.topics"] = "false" },
            };
            await using var worker = new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask);
            await cluster.Delay(5 * Second);
            HealthCheckResult health = await workers.HealthAsync();
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains("topic 'orders' cannot be read", health.Description, StringComparison.Ordinal);
            Assert.Contains(log.Lines, static line => line.Contains("makes no progress", StringComparison.Ordinal));
        });

    private sealed class PolledCount : IConsumerInterceptor
    {
        public int Records { get; private set; }

        public void OnRead(IReadOnlyList<ConsumedRecord> records) => Records += records.Count;
    }
}
