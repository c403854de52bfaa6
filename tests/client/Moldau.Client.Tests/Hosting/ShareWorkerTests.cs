using Microsoft.Extensions.Diagnostics.HealthChecks;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Tests.Simulated;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

public sealed class ShareWorkerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Records_are_accepted_released_or_rejected() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { AreShared = true };
            await PrepareAsync(client, 30);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (order, _) =>
                    order.Value.Number switch
                    {
                        1 => throw new InvalidOperationException("no stock"),
                        2 => throw new FormatException("no such article"),
                        _ => Task.CompletedTask,
                    },
                static worker => worker.InParallel(4).Retry(1, Second).SkipRetriesOn<FormatException>()
            );
            await cluster.Delay(90 * Second);
            Assert.Equal(Enumerable.Range(0, 30).Except([1, 2]), worker.Done.Order());
            // Two attempts in each of three deliveries.
            Assert.Equal(
                (6, 1),
                (worker.Attempts.Count(static each => each.Number == 1), worker.Attempts.Count(static each => each.Number == 2))
            );
            Assert.Equal(
                3,
                log.Lines.Count(static line =>
                    line.StartsWith("orders-0, offset 1: the record has failed in delivery", StringComparison.Ordinal)
                )
            );
            Assert.Single(log.Lines, static line =>
                line.StartsWith("orders-0, offset 2: the record is rejected", StringComparison.Ordinal)
            );
            Assert.Equal(30, Assert.Single(await client.Admin.ShareGroups.OffsetsAsync("billing")).StartOffset);
        });

    [Fact]
    public void A_paused_worker_stays_in_its_group_and_uses_up_no_deliveries() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { AreShared = true };
            await PrepareAsync(client, 30);
            bool isDown = true;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, _) => isDown ? throw new KafkaTimeoutException("no answer") : Task.CompletedTask,
                static worker => worker.Retry(0, default).ShareConsumer(static options => options with { PollIntervalMax = 2 * Second })
            );
            await workers.UntilAsync(() => worker.Attempts.Count == 3);
            Assert.Equal(HealthStatus.Degraded, (await workers.HealthAsync()).Status);
            isDown = false;
            await cluster.Delay(90 * Second);
            Assert.Equal(Enumerable.Range(0, 30), worker.Done);
            Assert.All(log.Lines, static line => Assert.Contains("is paused", line, StringComparison.Ordinal));
        });

    [Fact]
    public void At_shutdown_the_record_in_work_is_accepted_and_the_others_go_to_the_next_worker() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log)
            {
                AreShared = true,
                Properties = { ["Kafka:AutoOffsetReset"] = "earliest" },
            };
            await PrepareAsync(client, 5);
            await using var first = new RunningWorker(cluster, workers, (_, cancellation) => cluster.Delay(5 * Second, cancellation));
            await workers.UntilAsync(() => first.Attempts.Count == 1);
            await first.StopAsync();
            await using var second = new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask);
            await cluster.Delay(20 * Second);
            Assert.Equal([0], first.Done);
            Assert.Equal([1, 2, 3, 4], second.Done.Order());
            Assert.Contains("without effect on its worker: auto.offset.reset", log.Lines[0], StringComparison.Ordinal);
        });

    [Fact]
    public void The_back_off_goes_on_across_deliveries_and_one_call_gives_the_group_dead_letters_with_their_causes() =>
        SimulatedCluster.Run(
            async cluster =>
            {
                await using KafkaClient client = cluster.Client();
                using var log = new LogCollector();
                await using var workers = new SimulatedWorkers(cluster, log) { AreShared = true };
                await PrepareAsync(client, 2);
                await using var worker = new RunningWorker(
                    cluster,
                    workers,
                    static (order, _) =>
                        order.Value.Number == 0 ? throw new FormatException("no such article") : throw new IOException("no stock"),
                    static worker =>
                        worker.Retry(1, 20 * Second, upTo: 400 * Second).SkipRetriesOn<FormatException>().DeadLetters("dlq.billing")
                );
                await cluster.Delay(1400 * Second);

                // The last waits are longer than max.poll.interval.ms.
                DateTimeOffset[] attempts = [.. worker.Attempts.Where(static each => each.Number == 1).Select(static each => each.Time)];
                Assert.Equal(6, attempts.Length);
                for (int i = 1; i < attempts.Length; i++)
                    Assert.InRange((attempts[i] - attempts[i - 1]).TotalSeconds, 8 << i, (12 << i) + 2);
                await using var reader = new Consumer(
                    client,
                    new ConsumerOptions { OffsetReset = OffsetReset.Earliest, AutoCommit = false }
                );
                reader.Assign([new("dlq.billing", 0)]);
                Assert.Equal(
                    ["System.FormatException: no such article", "System.IO.IOException: no stock"],
                    (await reader.PollAsync(5 * Second)).Select(static letter => letter.Headers.GetText("__dlq.errors.message"))
                );
            },
            limit: 1500 * Second
        );

    // The options are those of docs/tasks/job-queue.md.
    [Fact]
    public void The_worker_of_the_guide_survives_a_slow_job_an_outage_and_a_bug() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { AreShared = true };
            await PrepareAsync(client, 400);
            await ConfigureAsync(client, "release.backoff.mode=exponential", "release.backoff.ms=2000", "partition.max.record.locks=100");
            DateTimeOffset? outageEnd = null;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (order, cancellation) =>
                    order.Value.Number switch
                    {
                        0 => cluster.Delay(40 * Second, cancellation),
                        1 when cluster.Time.GetUtcNow() < (outageEnd ??= cluster.Time.GetUtcNow() + 4 * Second) => throw new IOException(),
                        2 => throw new FormatException("there is no such template"),
                        _ => Task.CompletedTask,
                    },
                static worker => worker.InParallel(8).Retry(0, TimeSpan.Zero).SkipRetriesOn<FormatException>().DeadLetters("dlq.mails")
            );
            await cluster.Delay(90 * Second);

            Assert.Equal(Enumerable.Range(0, 400).Except([2]), worker.Done.Order());
            Assert.Equal(0, worker.Done[^1]);
            Assert.Equal(3, worker.Attempts.Count(static each => each.Number == 1));
            await using var reader = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest, AutoCommit = false });
            reader.Assign([new("dlq.mails", 0)]);
            Assert.Equal("2", Assert.Single(await reader.PollAsync(5 * Second)).Headers.GetText("__dlq.errors.offset"));
        });

    [Fact]
    public void A_worker_whose_dead_letter_topic_cannot_work_takes_no_record() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { AreShared = true };
            await PrepareAsync(client, 1);
            var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => Task.CompletedTask,
                static worker => worker.DeadLetters("failed")
            );
            KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() => worker.Running);
            Assert.Contains("must begin with errors.deadletterqueue.topic.name.prefix=dlq.", refusal.Message, StringComparison.Ordinal);
            Assert.Empty(worker.Attempts);
            Assert.DoesNotContain(await client.Admin.Topics.ListAsync(), static topic => topic.Name == "failed");
        });

    [Fact]
    public void Options_of_the_other_kind_of_group_are_refused()
    {
        var shared = new WorkerBuilder("orders", "billing", isShared: true);
        Assert.Throws<InvalidOperationException>(() => shared.RetryTopic("later", Second));
        Assert.Throws<InvalidOperationException>(() => shared.Consumer(static options => options));
        Assert.Throws<InvalidOperationException>(static () =>
            new WorkerBuilder("orders", "billing").ShareConsumer(static options => options)
        );
    }

    private static async Task PrepareAsync(KafkaClient client, int orders)
    {
        await ProduceAsync(client, "orders", [.. Enumerable.Range(0, orders)]);
        await ConfigureAsync(client, "auto.offset.reset=earliest", "delivery.count.limit=3");
    }

    private static Task ConfigureAsync(KafkaClient client, params string[] settings) =>
        client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, "billing"),
            [.. from each in settings let pair = each.Split('=') select new ConfigChange($"share.{pair[0]}", ConfigOperation.Set, pair[1])]
        );
}
