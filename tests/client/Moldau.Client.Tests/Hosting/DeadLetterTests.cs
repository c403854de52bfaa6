using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Records that a worker can neither handle nor copy as they are.</summary>
public sealed class DeadLetterTests
{
    [Fact]
    public void A_damaged_record_becomes_a_dead_letter_with_its_place_and_the_worker_goes_on() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, 0, 1, 2);
            cluster.Relay.Damage = DamageOrder1;
            List<int> handled = [];
            using var stopping = new CancellationTokenSource();
            Task running = workers.Start<string, Order>(
                "orders",
                "billing",
                (_, records, _) =>
                {
                    handled.Add(records[0].Value.Number);
                    return Task.CompletedTask;
                },
                stopping.Token,
                static worker => worker.DeadLetters("failed")
            );
            ConsumedRecord dead = await ReadAsync(client);
            while (handled.Count < 2)
                await cluster.Delay(TimeSpan.FromMilliseconds(100));
            stopping.Cancel();
            await running;
            Assert.Equal([0, 2], handled);
            Assert.Equal((false, false), (dead.Key.HasValue, dead.Value.HasValue));
            Assert.Equal(("orders", "0", "1"), (HeaderOf(dead, "topic"), HeaderOf(dead, "partition"), HeaderOf(dead, "offset")));
            Assert.Equal("key, value (damaged in the log)", HeaderOf(dead, "omitted"));
            Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Fact]
    public void A_worker_without_dead_letters_stops_at_a_damaged_record() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await ProduceAsync(client, 0, 1, 2);
            cluster.Relay.Damage = DamageOrder1;
            DateTimeOffset start = cluster.Time.GetUtcNow();
            WorkerStoppedException stopped = await Assert.ThrowsAsync<WorkerStoppedException>(() =>
                workers.Start<string, Order>("orders", "billing", static (_, _, _) => Task.CompletedTask, CancellationToken.None)
            );
            Assert.Equal((new TopicPartition("orders", 0), 1), (stopped.Partition, stopped.Offset));
            Assert.Contains("which cannot be read", stopped.Message, StringComparison.Ordinal);
            // Another replica may have an undamaged copy.
            Assert.True(cluster.Time.GetUtcNow() - start >= TimeSpan.FromSeconds(3));
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    [Theory, InlineData(1_572_864, null), InlineData(20_000, "5000")]
    public void A_record_that_is_too_large_is_compressed_for_the_retry_topic_and_the_dead_letter(int bytes, string? topicLimit) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            Dictionary<string, string> limit = topicLimit is null ? [] : new() { ["max.message.bytes"] = topicLimit };
            await client.Admin.Topics.CreateAsync([
                new("later", 1, 1) { Configs = limit },
                new NewTopic("failed", 1, 1) { Configs = limit },
            ]);
            byte[] value = [.. Enumerable.Range(0, bytes).Select(static i => (byte)(i % 251))];
            await using (var producer = new Producer(client, new() { Compression = CompressionType.Gzip, RequestBytesMax = 2 * bytes }))
                await producer.ProduceAsync(new ProducerRecord("orders", "42"u8.ToArray(), value));
            using var stopping = new CancellationTokenSource();
            Task running = workers.Start<byte[], byte[]>(
                "orders",
                "billing",
                static (_, _, _) => throw new InvalidOperationException("no stock"),
                stopping.Token,
                static worker => worker.Retry(0, default).RetryTopic("later", TimeSpan.Zero).DeadLetters("failed")
            );
            ConsumedRecord dead = await ReadAsync(client);
            stopping.Cancel();
            await running;
            Assert.True(dead.Value.Span.SequenceEqual(value));
            Assert.Equal(("", "2"), (HeaderOf(dead, "omitted"), HeaderOf(dead, "delivery.count")));
        });

    [Theory]
    [InlineData(10, 990, "value (990 bytes)")]
    [InlineData(990, 10, "key (990 bytes), value (10 bytes)")]
    public void A_dead_letter_that_would_be_too_large_says_what_it_lacks_and_where_the_whole_record_is(
        int keyBytes,
        int valueBytes,
        string omitted
    ) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log) { Properties = new() { ["Kafka:max.request.size"] = "1000" } };
            await using (var producer = new Producer(client))
                await producer.ProduceAsync(new ProducerRecord("orders", Incompressible(keyBytes), Incompressible(valueBytes)));
            using var stopping = new CancellationTokenSource();
            Task running = workers.Start<byte[], byte[]>(
                "orders",
                "billing",
                static (_, _, _) => throw new InvalidOperationException("no stock"),
                stopping.Token,
                static worker => worker.Retry(0, default).RetryTopic("later", TimeSpan.FromMinutes(1)).DeadLetters("failed")
            );
            ConsumedRecord dead = await ReadAsync(client);
            stopping.Cancel();
            await running;
            Assert.Equal((keyBytes == 10, false, omitted), (dead.Key.HasValue, dead.Value.HasValue, HeaderOf(dead, "omitted")));
            Assert.Single(log.Lines, line => line.Contains($"lacks {omitted}", StringComparison.Ordinal));
            Assert.Equal(0, await OrderTopics.CountAsync(client, "later"));
            Assert.Equal(("orders", "0"), (HeaderOf(dead, "topic"), HeaderOf(dead, "offset")));
            Assert.Equal("System.InvalidOperationException: no stock", HeaderOf(dead, "message"));
            Assert.Equal(1, await SimulatedCluster.CommittedAsync(client, "billing", "orders"));
        });

    private static byte[] Incompressible(int count)
    {
        byte[] bytes = new byte[count];
#pragma warning disable CA5394 // The bytes have to repeat.
        new Random(count).NextBytes(bytes);
#pragma warning restore CA5394
        return bytes;
    }

    // Its checksum is wrong then.
    internal static void DamageOrder1(ApiKey api, byte[] response)
    {
        if (api == ApiKey.Fetch && response.AsSpan().IndexOf("""{"number":1,"""u8) is >= 0 and var at)
            response[at] ^= 1;
    }

    private static async Task ProduceAsync(KafkaClient client, params int[] numbers)
    {
        await using var producer = new Producer(client);
        var orders = new Producer<string, Order>(producer, "orders", SimulatedWorkers.Serdes);
        foreach (int number in numbers)
            await orders.ProduceAsync($"{number}", new Order(number));
    }

    private static async Task<ConsumedRecord> ReadAsync(KafkaClient client)
    {
        await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartition("failed", 0)]);
        await foreach (ConsumedRecord record in consumer.ReadAsync())
            return record;
        throw new InvalidOperationException("there is no dead letter");
    }

    private static string HeaderOf(ConsumedRecord record, string name)
    {
        foreach (RecordHeader header in record.Headers)
        {
            if (header.KeyText == $"__dlq.errors.{name}")
                return Encoding.UTF8.GetString(header.Value.Span);
        }

        return "";
    }
}
