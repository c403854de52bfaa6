using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

public sealed class WorkerTests
{
    [Fact]
    public void A_worker_without_dead_letters_stops_at_a_record_that_fails_and_does_not_commit_it() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0, 1, 2);
            List<int> handled = [];
            WorkerStoppedException stopped = await Assert.ThrowsAsync<WorkerStoppedException>(() =>
                workers.Start<string, Order>(
                    "orders",
                    "billing",
                    (_, records, _) =>
                    {
                        handled.Add(records[0].Value.Number);
                        return records[0].Value.Number == 1 ? throw new InvalidOperationException("no stock") : Task.CompletedTask;
                    },
                    CancellationToken.None,
                    worker => worker.Retry(2, TimeSpan.FromSeconds(1))
                )
            );
            Assert.Equal((new TopicPartition("orders", 0), 1), (stopped.Partition, stopped.Offset));
            Assert.Equal(3, handled.Count(static number => number == 1));
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_record_that_fails_in_all_retries_is_a_dead_letter_with_its_headers_origin_and_reason() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await using var producer = new Producer(client);
            await producer.ProduceAsync(
                new ProducerRecord("orders", "42"u8.ToArray(), """{"number":42}"""u8.ToArray())
                {
                    Headers = new RecordHeader[] { new("tenant", "blue"u8.ToArray()) },
                }
            );
            await producer.ProduceAsync(new ProducerRecord("orders", "43"u8.ToArray(), "no JSON"u8.ToArray()));
            using var stopping = new CancellationTokenSource();
            int calls = 0;
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                (_, _, _) => ++calls > 0 ? throw new InvalidOperationException("no stock") : Task.CompletedTask,
                stopping.Token,
                worker => worker.Retry(1, TimeSpan.FromSeconds(1)).DeadLetters("orders.failed")
            );
            List<ConsumedRecord> dead = await ReadAsync(client, "orders.failed", 2);
            stopping.Cancel();
            await running;
            Assert.Equal(2, calls);
            ConsumedRecord order = dead.Single(static record => record.Key.Span.SequenceEqual("42"u8));
            Assert.Equal("""{"number":42}"""u8, order.Value.Span);
            Dictionary<string, string> headers = order
                .Headers.ToArray()
                .ToDictionary(static header => header.KeyText, static header => Encoding.UTF8.GetString(header.Value.Span));
            Assert.Equal(
                ("blue", "orders", "0", "0", "billing", "2", "System.InvalidOperationException: no stock"),
                (
                    headers["tenant"],
                    headers["__dlq.errors.topic"],
                    headers["__dlq.errors.partition"],
                    headers["__dlq.errors.offset"],
                    headers["__dlq.errors.group"],
                    headers["__dlq.errors.delivery.count"],
                    headers["__dlq.errors.message"]
                )
            );
            Assert.Equal(2, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_record_from_a_retry_topic_waits_for_its_time_and_keeps_its_origin() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await client.Admin.Topics.CreateAsync([new NewTopic("orders.later", 1, 1)]);
            await ProduceAsync(client, "orders", 7, 8);
            using var stopping = new CancellationTokenSource();
            List<(int Number, string Topic, DateTimeOffset Time)> handled = [];
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                (_, records, _) =>
                {
                    handled.Add((records[0].Value.Number, records[0].Partition.Topic, cluster.Time.GetUtcNow()));
                    return records[0].Value.Number == 7 ? throw new InvalidOperationException("no stock") : Task.CompletedTask;
                },
                stopping.Token,
                worker => worker.Retry(0, default).RetryTopic("orders.later", TimeSpan.FromMinutes(3)).DeadLetters("orders.failed")
            );
            ConsumedRecord dead = Assert.Single(await ReadAsync(client, "orders.failed", 1));
            stopping.Cancel();
            await running;
            Assert.Equal([(7, "orders"), (8, "orders"), (7, "orders.later")], handled.Select(static each => (each.Number, each.Topic)));
            // The time of a record is in whole milliseconds.
            Assert.InRange((handled[2].Time - handled[0].Time).TotalMilliseconds, 179_999, 186_000);
            Assert.Equal("orders"u8, dead.Headers.ToArray().Single(static header => header.KeyText == "__dlq.errors.topic").Value.Span);
        });

    [Fact]
    public void A_batch_that_fails_is_handled_one_by_one() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0, 1, 2, 3);
            using var stopping = new CancellationTokenSource();
            List<int[]> batches = [];
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                (_, records, _) =>
                {
                    batches.Add([.. records.Select(static record => record.Value.Number)]);
                    return batches[^1].Contains(2) ? throw new InvalidOperationException("no stock") : Task.CompletedTask;
                },
                stopping.Token,
                worker => worker.Retry(0, default).DeadLetters("orders.failed"),
                batchMax: 10
            );
            await ReadAsync(client, "orders.failed", 1);
            while (batches.Count < 5)
                await cluster.Delay(TimeSpan.FromMilliseconds(10));
            stopping.Cancel();
            await running;
            Assert.Equal(
                [
                    [0, 1, 2, 3],
                    [0],
                    [1],
                    [2],
                    [3],
                ],
                batches
            );
            Assert.Equal(4, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void At_shutdown_records_in_work_are_finished_and_committed() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0, 1, 2, 3);
            using var stopping = new CancellationTokenSource();
            int finished = 0;
            await workers.Start<string, Order>(
                "orders",
                "billing",
                async (_, _, cancellation) =>
                {
                    stopping.Cancel();
                    await cluster.Delay(TimeSpan.FromSeconds(15), cancellation);
                    finished++;
                },
                stopping.Token
            );
            Assert.Equal(1, finished);
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_handler_that_takes_too_long_at_shutdown_is_cancelled_and_its_record_is_not_committed() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0);
            using var stopping = new CancellationTokenSource();
            DateTimeOffset begun = cluster.Time.GetUtcNow();
            bool isCancelled = false;
            await workers.Start<string, Order>(
                "orders",
                "billing",
                async (_, _, cancellation) =>
                {
                    stopping.Cancel();
                    try
                    {
                        await cluster.Delay(TimeSpan.FromHours(1), cancellation);
                    }
                    finally
                    {
                        isCancelled = cancellation.IsCancellationRequested;
                    }
                },
                stopping.Token,
                worker => worker.DrainWithin(TimeSpan.FromSeconds(5))
            );
            Assert.True(isCancelled);
            Assert.InRange(cluster.Time.GetUtcNow() - begun, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(12));
            Assert.InRange(await SimulatedCluster.CommittedAsync(client, "billing", "orders"), -1, 0);
        });

    [Fact]
    public void A_handler_that_returns_after_its_cancellation_is_not_committed() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0);
            using var stopping = new CancellationTokenSource();
            await workers.Start<string, Order>(
                "orders",
                "billing",
                async (_, _, cancellation) =>
                {
                    stopping.Cancel();
                    while (!cancellation.IsCancellationRequested)
                        await cluster.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
                },
                stopping.Token,
                worker => worker.DrainWithin(TimeSpan.FromSeconds(4.5))
            );
            Assert.Equal(0, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    /// <summary>The host stops its services one after the other, but tells all of them before.</summary>
    [Fact]
    public void The_time_for_handlers_begins_when_the_host_begins_to_stop() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0);
            using var stopping = new CancellationTokenSource();
            var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            WorkerService<string, Order> worker = workers.Create<string, Order>(
                "orders",
                "billing",
                async (_, _, cancellation) =>
                {
                    begun.SetResult();
                    await cluster.Delay(TimeSpan.FromHours(1), cancellation);
                },
                static worker => worker.DrainWithin(TimeSpan.FromSeconds(10))
            );
            Task running = worker.RunAsync(stopping.Token);
            await begun.Task;
            DateTimeOffset stopped = cluster.Time.GetUtcNow();
            await worker.StoppingAsync(CancellationToken.None);
            await cluster.Delay(TimeSpan.FromSeconds(8));
            stopping.Cancel();
            await running;
            Assert.InRange(cluster.Time.GetUtcNow() - stopped, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(13));
        });

    [Fact]
    public void A_worker_that_may_not_commit_any_more_still_ends_its_records() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0, 1);
            bool isRefused = false;
            cluster.Relay.Answer = api => api == ApiKey.OffsetCommit && !isRefused ? Refuse() : null;
            KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() =>
                workers.Start<string, Order>(
                    "orders",
                    "billing",
                    (_, records, cancellation) => cluster.Delay(TimeSpan.FromSeconds(15 * records[0].Value.Number), cancellation),
                    CancellationToken.None,
                    static worker => worker.InParallel(2)
                )
            );
            Assert.Equal(ErrorCode.GroupAuthorizationFailed, refused.Code);
            Assert.Equal(2, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));

            OffsetCommitResponse Refuse()
            {
                isRefused = true;
                var response = new OffsetCommitResponse();
                OffsetCommitResponse.OffsetCommitResponseTopic topic = response.Topics.Add();
                topic.Name = "orders";
                topic.Partitions.Add(
                    new OffsetCommitResponse.OffsetCommitResponsePartition { ErrorCode = (short)ErrorCode.GroupAuthorizationFailed }
                );
                return response;
            }
        });

    [Fact]
    public void Records_of_a_topic_that_was_created_again_are_committed() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0, 1, 2, 3, 4);
            using var stopping = new CancellationTokenSource();
            List<int> handled = [];
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                (_, records, _) =>
                {
                    handled.Add(records[0].Value.Number);
                    return Task.CompletedTask;
                },
                stopping.Token
            );
            while (await SimulatedCluster.CommittedAsync(client, "billing", "orders") < 5)
                await cluster.Delay(TimeSpan.FromSeconds(1));
            await client.Admin.Topics.DeleteAsync(["orders"]);
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 1, 1)]);
            await ProduceAsync(client, "orders", 10, 11);
            while (handled.Count < 7)
                await cluster.Delay(TimeSpan.FromSeconds(1));
            stopping.Cancel();
            await running;
            Assert.Equal([0, 1, 2, 3, 4, 10, 11], handled);
            Assert.Equal(2, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_busy_worker_keeps_no_more_records_in_memory_than_fetch_max_bytes() =>
        SimulatedCluster.Run(async cluster =>
        {
            const int records = 300;
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await using var producer = new Producer(client);
            for (int i = 0; i < records; i++)
                await producer.EnqueueAsync(new ProducerRecord("orders", new byte[1000]));
            await producer.FlushAsync();
            using var stopping = new CancellationTokenSource();
            var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var polled = new ReadCounter();
            int handled = 0;
            Task running = workers.Start<string, byte[]>(
                "orders",
                "billing",
                async (_, _, _) =>
                {
                    await mayEnd.Task;
                    handled++;
                },
                stopping.Token,
                worker => worker.Consumer(options => options with { FetchBytesMax = 20_000, PollRecordsMax = 5, Interceptors = [polled] })
            );
            await cluster.Delay(TimeSpan.FromMinutes(1));
            Assert.InRange(polled.Records, 20, 30);
            mayEnd.SetResult();
            while (handled < records)
                await cluster.Delay(TimeSpan.FromSeconds(1));
            stopping.Cancel();
            await running;
        });

    /// <summary>A record is committed when it is in the other topic, which acks=0 does not tell.</summary>
    [Theory, InlineData("acks", "0"), InlineData("acks", "1"), InlineData("transactional.id", "billing")]
    public void Dead_letters_do_not_depend_on_the_producer_of_the_application(string property, string value) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster) { Properties = { [$"Kafka:{property}"] = value } };
            await ProduceAsync(client, "orders", 0);
            using var stopping = new CancellationTokenSource();
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                static (_, _, _) => throw new InvalidOperationException("no stock"),
                stopping.Token,
                static worker => worker.Retry(0, default).DeadLetters("orders.failed")
            );
            Assert.Single(await ReadAsync(client, "orders.failed", 1));
            stopping.Cancel();
            await running;
            KafkaSource source = Assert.Single(workers.Sources);
            Assert.NotSame(source.Producer, source.SafeProducer);
        });

    [Fact]
    public void A_worker_does_not_read_its_dead_letters()
    {
        Assert.Throws<ArgumentException>(static () => new WorkerBuilder("orders", "billing").DeadLetters("orders"));
        Assert.Throws<ArgumentException>(static () =>
            new WorkerBuilder("orders", "billing").RetryTopic("later", TimeSpan.Zero).DeadLetters("later")
        );
        Assert.Throws<ArgumentException>(static () =>
            new WorkerBuilder("orders", "billing").DeadLetters("failed").RetryTopic("failed", TimeSpan.Zero)
        );
    }

    [Fact]
    public void Handlers_may_have_any_time_to_end() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, "orders", 0);
            using var stopping = new CancellationTokenSource();
            await workers.Start<string, Order>(
                "orders",
                "billing",
                async (_, _, cancellation) =>
                {
                    stopping.Cancel();
                    await cluster.Delay(TimeSpan.FromMinutes(8), cancellation);
                },
                stopping.Token,
                static worker => worker.DrainWithin(TimeSpan.MaxValue)
            );
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    /// <summary>Workers start and stop, handlers fail and take time, all by a seed.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Every_record_succeeds_once_and_in_the_order_of_its_key(int seed) =>
        SimulatedCluster.Run(cluster => new WorkerScenario(cluster, seed).RunAsync(), (ulong)seed);

    [Theory, MemberData(nameof(Seeds))]
    public void Every_record_succeeds_once_and_in_the_order_of_its_key_with_the_consumer_protocol(int seed) =>
        SimulatedCluster.Run(cluster => new WorkerScenario(cluster, seed, protocol: "consumer").RunAsync(), (ulong)seed);

    /// <summary>The same, but the group excludes workers that believe to be members. Their records are handled again by others.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void No_record_is_lost_when_workers_lose_their_partitions(int seed) =>
        SimulatedCluster.Run(cluster => new WorkerScenario(cluster, seed, exclusions: 3).RunAsync(), (ulong)seed);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    private sealed class ReadCounter : IConsumerInterceptor
    {
        public int Records { get; private set; }

        public void OnRead(IReadOnlyList<ConsumedRecord> records) => Records += records.Count;
    }
}
