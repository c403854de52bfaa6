using System.Buffers;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

/// <summary>A worker tells a bad record from a broken dependency.</summary>
public sealed class WorkerFailureTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData("timeout", 1), InlineData("wrapped", 1), InlineData("aggregate", 1), InlineData("named", 1), InlineData("named", 5)]
    public void An_outage_pauses_the_worker_and_causes_no_dead_letters(string kind, int batchMax) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 20);
            var timeout = new KafkaTimeoutException("no answer");
            Exception? outage = kind switch
            {
                "timeout" => timeout,
                "wrapped" => new InvalidOperationException("cannot bill", timeout),
                "aggregate" => new AggregateException(new FormatException(), timeout),
                _ => new InvalidOperationException("cannot bill", new EndOfStreamException("no answer")),
            };
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, _) => outage is null ? Task.CompletedTask : Task.FromException(outage),
                static worker =>
                    worker
                        .Retry(0, default)
                        .SkipRetriesOn<Exception>()
                        .PauseOn<IOException>()
                        .DeadLetters("failed")
                        .Consumer(static options => options with { PollIntervalMax = 20 * Second }),
                batchMax
            );
            await cluster.Delay(180 * Second);
            HealthCheckResult paused = await workers.HealthAsync();
            Assert.Equal(HealthStatus.Degraded, paused.Status);
            Assert.Contains("is paused", paused.Description, StringComparison.Ordinal);
            Assert.InRange(log.Lines.Count, 2, 6);
            Assert.All(log.Lines, static line => Assert.Contains("paused at orders-0, offset 0", line, StringComparison.Ordinal));
            // After 1, 2, 4, 8 and 16 s, and then every 30 s.
            Assert.InRange(worker.Attempts.Count(static attempt => attempt.Number == 0), 9, 13);
            Assert.Single((await client.Admin.Groups.DescribeAsync("billing")).Members);
            outage = null;
            await workers.UntilAsync(() => worker.Done.Count == 20);
            Assert.Equal(Enumerable.Range(0, 20), worker.Done);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
            Assert.Equal(0, await CountAsync(client, "failed"));
        });

    [Theory, InlineData(true, "client"), InlineData(false, "client"), InlineData(true, "http"), InlineData(true, "cancelled")]
    public void An_outage_of_a_deserializer_pauses_the_worker(bool failsInPrepare, string kind) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            Exception outage = kind switch
            {
                "client" => new KafkaTimeoutException("no answer"),
                "http" => new HttpRequestException("no answer"),
                _ => new TaskCanceledException("no answer"),
            };
            var serde = new FailingSerde(failsInPrepare, outage);
            await using var workers = new SimulatedWorkers(cluster) { WorkerSerdes = SerdeSet.Default.With(serde) };
            await PrepareAsync(client, 10);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => Task.CompletedTask,
                static worker => worker.InParallel(3).DeadLetters("failed")
            );
            await cluster.Delay(60 * Second);
            Assert.Contains("no answer", (await workers.HealthAsync()).Description, StringComparison.Ordinal);
            serde.IsDown = false;
            await workers.UntilAsync(() => worker.Done.Count == 10);
            Assert.Equal(0, await CountAsync(client, "failed"));
        });

    [Theory, InlineData(true), InlineData(false)]
    public void A_failed_record_that_cannot_be_written_pauses_the_worker(bool isRetryTopic) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { Properties = { ["Kafka:delivery.timeout.ms"] = "5000" } };
            await PrepareAsync(client, 1);
            Uuid id = (await client.Admin.Topics.DescribeAsync(["failed"]))[0].Id;
            cluster.Relay.Answer = api => api == ApiKey.Produce ? NotEnoughReplicas(id) : null;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => throw new InvalidOperationException("no stock"),
                worker =>
                    (isRetryTopic ? worker.RetryTopic("failed", TimeSpan.FromDays(1)) : worker.DeadLetters("failed")).TimeLimit(Second)
            );
            await cluster.Delay(60 * Second);
            Assert.DoesNotContain(log.Lines, static line => line.Contains("TimeLimit", StringComparison.Ordinal));
            Assert.Contains("NOT_ENOUGH_REPLICAS", (await workers.HealthAsync()).Description, StringComparison.Ordinal);
            Assert.InRange(await SimulatedCluster.CommittedAsync(client, "billing", "orders"), -1, 0);
            cluster.Relay.Answer = static _ => null;
            await ReadAsync(client, "failed", 1);
            await cluster.Delay(Second);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
            await worker.StopAsync();
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Theory, InlineData("written"), InlineData("undamaged")]
    public void A_dead_letter_for_damaged_records_that_cannot_be_written_shows_as_a_pause(string end) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { Properties = { ["Kafka:delivery.timeout.ms"] = "5000" } };
            await PrepareAsync(client, 3);
            Uuid id = (await client.Admin.Topics.DescribeAsync(["failed"]))[0].Id;
            cluster.Relay.Answer = api => api == ApiKey.Produce ? NotEnoughReplicas(id) : null;
            cluster.Relay.Damage = DeadLetterTests.DamageOrder1;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => Task.CompletedTask,
                static worker => worker.DeadLetters("failed")
            );
            await cluster.Delay(60 * Second);
            HealthCheckResult paused = await workers.HealthAsync();
            Assert.Equal(HealthStatus.Degraded, paused.Status);
            Assert.Matches("is paused: .*NOT_ENOUGH_REPLICAS", paused.Description);
            Assert.Contains(log.Lines, static line => line.Contains("paused at orders-0, offset 1", StringComparison.Ordinal));
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
            if (end == "written")
                cluster.Relay.Answer = static _ => null;
            else
                cluster.Relay.Damage = static (_, _) => { };
            await workers.UntilAsync(() => worker.Done.Contains(2));
            Assert.Equal(end == "written" ? [0, 2] : [0, 1, 2], worker.Done);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
        });

    [Theory, InlineData("classic"), InlineData("consumer")]
    public void A_paused_worker_gives_up_partitions_and_stops_without_waiting_for_its_records(string protocol) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { Properties = { ["Kafka:group.protocol"] = protocol } };
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 2, 1)]);
            await ProduceAsync(client, "orders", [.. Enumerable.Range(0, 20)]);
            int calls = 0;
            await using var paused = new RunningWorker(
                cluster,
                workers,
                // The probe hangs in the dependency.
                (_, cancellation) => ++calls <= 20 ? FailLaterAsync() : cluster.Delay(TimeSpan.FromHours(1), cancellation),
                static worker => worker.InParallel(20).DrainWithin(TimeSpan.FromMinutes(4))
            );
            await workers.UntilAsync(() => calls > 20);
            DateTimeOffset start = cluster.Time.GetUtcNow();
            await using var other = new RunningWorker(cluster, workers, static (_, _) => Task.CompletedTask);
            await workers.UntilAsync(() => other.Done.Count > 0);
            await paused.StopAsync();
            await workers.UntilAsync(() => other.Done.Count == 20);
            Assert.InRange(cluster.Time.GetUtcNow() - start, TimeSpan.Zero, 25 * Second);

            async Task FailLaterAsync()
            {
                await cluster.Delay(2 * Second);
                throw new KafkaTimeoutException("no answer");
            }
        });

    [Fact]
    public void Named_exceptions_and_unreadable_records_skip_the_retries_and_retry_topics() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 2);
            await using (var producer = new Producer(client))
                await producer.ProduceAsync(new ProducerRecord("orders", "no JSON"u8.ToArray()));
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (order, _) => throw new FileNotFoundException("no such customer", $"{order.Value.Number}"),
                static worker =>
                    worker
                        .SkipRetriesOn<IOException>(static _ => false)
                        .SkipRetriesOn<FileNotFoundException>(static missing => missing.FileName == "0")
                        .RetryTopic("later", TimeSpan.FromDays(1))
                        .DeadLetters("failed")
            );
            Assert.Equal(["1"], HeadersOf((await ReadAsync(client, "later", 1))[0], "__dlq.errors.offset"));
            Assert.Equal(
                ["0", "2"],
                (await ReadAsync(client, "failed", 2)).Select(static dead => HeadersOf(dead, "__dlq.errors.offset")[0])
            );
            Assert.Equal([0, 1, 1, 1, 1], worker.Attempts.Select(static attempt => attempt.Number));
        });

    [Theory, InlineData(true), InlineData(false)]
    public void Retries_wait_for_growing_times_with_jitter_only_if_asked_to(bool grows) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 1);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => throw new InvalidOperationException("no stock"),
                worker => (grows ? worker.Retry(5, 10 * Second, upTo: 60 * Second) : worker.Retry(5, 10 * Second)).DeadLetters("failed")
            );
            await ReadAsync(client, "failed", 1);
            double[] waited = [.. worker.Attempts.Zip(worker.Attempts.Skip(1), static (one, next) => (next.Time - one.Time).TotalSeconds)];
            double[] planned = grows ? [10, 20, 40, 60, 60] : [10, 10, 10, 10, 10];
            Assert.Equal(5, waited.Length);
            Assert.All(waited, (time, i) => Assert.InRange(time, (0.8 * planned[i]) - 0.1, Math.Min(1.2 * planned[i], 60) + 0.1));
            Assert.Equal(grows, waited.Where((time, i) => Math.Abs(time - planned[i]) > 0.1).Any());
        });

    [Fact]
    public void A_handler_that_exceeds_its_time_limit_is_cancelled_and_has_failed() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 2);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (order, cancellation) => cluster.Delay(order.Value.Number == 0 ? TimeSpan.FromHours(1) : Second, cancellation),
                static worker => worker.TimeLimit(5 * Second).Retry(1, Second).DeadLetters("failed")
            );
            string reason = HeadersOf((await ReadAsync(client, "failed", 1))[0], "__dlq.errors.message")[0];
            Assert.StartsWith("System.TimeoutException", reason, StringComparison.Ordinal);
            Assert.Equal([0, 1, 0], worker.Attempts.Select(static attempt => attempt.Number));
            Assert.Equal([1], worker.Done);
        });

    [Theory, InlineData(true), InlineData(false)]
    public void A_hung_handler_is_reported_and_keeps_the_order_of_its_key(bool hasLimit) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await ProduceAsync(client, "orders", 0, 0, 1);
            var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (order, _) => order.Offset == 0 ? mayEnd.Task : Task.CompletedTask,
                worker => worker.InParallel(2).TimeLimit(hasLimit ? 28 * Second : Timeout.InfiniteTimeSpan)
            );
            await workers.UntilAsync(() => worker.Done.Count == 1);
            await cluster.Delay(25 * Second);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
            await cluster.Delay(75 * Second);
            HealthCheckResult hung = await workers.HealthAsync();
            Assert.Equal(hasLimit ? HealthStatus.Unhealthy : HealthStatus.Degraded, hung.Status);
            Assert.Contains("orders-0, offset 0 for 100 s", hung.Description, StringComparison.Ordinal);
            Assert.Equal(2, log.Lines.Count);
            Assert.Matches("^orders-0, offset 0: .* for 3[01] s", log.Lines[0]);
            Assert.Equal([0, 1], worker.Attempts.Select(static attempt => attempt.Number));
            mayEnd.SetResult();
            await workers.UntilAsync(() => worker.Done.Count == 3);
            Assert.Equal(3, worker.Attempts.Count);
            Assert.Equal(HealthStatus.Healthy, (await workers.HealthAsync()).Status);
        });

    [Theory, InlineData(1), InlineData(8)]
    public void The_breaker_pauses_when_most_records_fail_and_a_bad_record_does_not_keep_it_open(int batchMax) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 100);
            bool isDown = true;
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (order, _) => isDown || order.Value.Number < 12 ? throw new InvalidOperationException("no stock") : Task.CompletedTask,
                static worker => worker.PauseWhenMostFail(10).DeadLetters("failed"),
                batchMax
            );
            await cluster.Delay(60 * Second);
            Assert.Contains("most of the last 10 records", (await workers.HealthAsync()).Description, StringComparison.Ordinal);
            Assert.Equal(0, await CountAsync(client, "failed"));
            isDown = false;
            await workers.UntilAsync(() => worker.Done.Count == 88);
            Assert.Equal(12, (await ReadAsync(client, "failed", 12)).Count);
        });

    [Fact]
    public void The_retries_of_one_record_do_not_open_the_breaker() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await PrepareAsync(client, 1);
            await using var worker = new RunningWorker(
                cluster,
                workers,
                static (_, _) => throw new InvalidOperationException("no stock"),
                static worker => worker.PauseWhenMostFail(2).Retry(10, Second).DeadLetters("failed")
            );
            await ReadAsync(client, "failed", 1);
            Assert.DoesNotContain(log.Lines, static line => line.Contains("paused", StringComparison.Ordinal));
        });

    private static async Task PrepareAsync(KafkaClient client, int orders)
    {
        await client.Admin.Topics.CreateAsync([new NewTopic("failed", 1, 1)]);
        await ProduceAsync(client, "orders", [.. Enumerable.Range(0, orders)]);
    }

    private static ProduceResponse NotEnoughReplicas(Uuid id)
    {
        var response = new ProduceResponse();
        var topic = response.Responses.Add();
        (topic.Name, topic.TopicId) = ("failed", id);
        topic.PartitionResponses.Add(new() { ErrorCode = (short)ErrorCode.NotEnoughReplicas });
        return response;
    }

    private sealed class FailingSerde(bool failsInPrepare, Exception failure) : ISerde<Order>
    {
        private readonly ISerde<Order> json = SimulatedWorkers.Serdes.Get<Order>();

        public bool IsDown { get; set; } = true;

        public void Serialize(Order value, IBufferWriter<byte> target, SerializationContext context) =>
            json.Serialize(value, target, context);

        public Order Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            IsDown ? throw failure : json.Deserialize(data, context);

        public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            IsDown && failsInPrepare ? ValueTask.FromException(failure) : ValueTask.CompletedTask;
    }
}
