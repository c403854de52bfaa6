using System.Diagnostics;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests;

/// <summary>Tests what applications replace or add: partitioners, interceptors, patterns, and the client itself in unit tests.</summary>
public sealed class CustomizationTests
{
    [Fact]
    public void A_partitioner_that_names_no_partition_of_the_topic_fails_the_call() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 2, records: 0);
            await using var producer = new Producer(client, new ProducerOptions { Partitioner = new Fixed(7) });
            KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() =>
                producer.ProduceAsync(new ProducerRecord("a", "x"u8.ToArray()))
            );
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, refused.Code);
        });

    [Fact]
    public void Records_go_to_the_partition_that_the_partitioner_chooses() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 3, records: 0);
            await using var producer = new Producer(client, new ProducerOptions { Partitioner = new Fixed(2) });
            DeliveryReport sent = await producer.ProduceAsync(new ProducerRecord("a", "key"u8.ToArray(), "x"u8.ToArray()));
            Assert.Equal(2, sent.Partition.Partition);
        });

    // The CRC-32 of these digits, 0xCBF43926, is the check value in the definition of the algorithm.
    [Fact]
    public void The_partitioner_of_librdkafka_takes_the_CRC32_of_the_key()
    {
        var partitions = Enumerable.Range(0, 1000).Select(static number => new PartitionMetadata(number, ErrorCode.None, 1, 0, [], [], []));
        var topic = new TopicMetadata("a", Uuid.Zero, ErrorCode.None, false, [.. partitions]);
        var partitioner = new LibrdkafkaPartitioner();
        Assert.Equal(
            (int)(0xCBF43926 % 1000),
            partitioner.Choose(topic, new ProducerRecord("a", "123456789"u8.ToArray(), NullableBytes.Null))
        );
        Assert.Null(partitioner.Choose(topic, new ProducerRecord("a", "x"u8.ToArray())));
    }

    [Fact]
    public void Interceptors_see_and_change_records_and_their_exceptions_after_the_delivery_have_no_effect() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            var audit = new Audit();
            await using var producer = new Producer(client, new ProducerOptions { Interceptors = [audit] });
            DeliveryReport sent = await producer.ProduceAsync(new ProducerRecord("a", "x"u8.ToArray()));
            Assert.Equal([(sent.Partition, sent.Offset, 1)], audit.Completed);
            await using var consumer = new Consumer(
                client,
                new ConsumerOptions { OffsetReset = OffsetReset.Earliest, Interceptors = [audit] }
            );
            consumer.Assign([sent.Partition]);
            ConsumedRecord read = Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
            Assert.Equal("audit", Assert.Single(read.Headers.ToArray()).KeyText);
            Assert.Equal(1, audit.Read);
        });

    [Fact]
    public void A_classic_group_reads_topics_that_match_a_pattern_also_new_ones() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "orders.eu", partitions: 1, records: 1);
            await cluster.FillAsync(client, "my.orders.eu", partitions: 1, records: 1);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
            Assert.ThrowsAny<ArgumentException>(() => consumer.SubscribePattern("a(b"));
            consumer.SubscribePattern(@"orders\..*");
            Assert.Equal("orders.eu", (await NextAsync(consumer)).Partition.Topic);
            await cluster.FillAsync(client, "orders.us", partitions: 1, records: 1);
            Assert.Equal("orders.us", (await NextAsync(consumer)).Partition.Topic);
            Assert.Equal(["orders.eu", "orders.us"], consumer.Assignment.Select(static each => each.Topic).Order(StringComparer.Ordinal));
        });

    [Fact]
    public void A_group_can_begin_with_the_records_of_the_last_minute() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 1, records: 3);
            await cluster.Delay(TimeSpan.FromMinutes(5));
            await cluster.ProduceAsync(client, "a", partitions: 1, records: 1);
            await using var consumer = new Consumer(
                client,
                new ConsumerOptions { OffsetReset = OffsetReset.ByDuration, OffsetResetAge = TimeSpan.FromMinutes(1) }
            );
            consumer.Assign([new TopicPartition("a", 0)]);
            Assert.Equal(3, (await NextAsync(consumer)).Offset);
        });

    [Fact]
    public void The_current_activity_in_the_loop_is_that_of_the_record()
    {
        using var source = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(source);
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "traced", partitions: 1, records: 3);
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
            consumer.Assign([new TopicPartition("traced", 0)]);
            List<object?> offsets = [];
            await foreach (ConsumedRecord record in consumer.ReadAsync())
            {
                await cluster.Delay(TimeSpan.FromMilliseconds(1));
                Assert.Equal("process traced", Activity.Current?.OperationName);
                offsets.Add(Activity.Current?.GetTagItem("messaging.kafka.offset"));
                if (record.Offset == 2)
                    break;
            }

            Assert.Equal([0L, 1L, 2L], offsets);
            Assert.Null(Activity.Current);
        });
    }

    [Fact]
    public async Task A_unit_test_can_replace_the_producer()
    {
        var fake = new FakeProducer();
        IProducer<string, int> producer = fake;
        DeliveryReport sent = await producer.ProduceAsync("a", 7, TestContext.Current.CancellationToken);
        Assert.Equal((7, 42), (fake.Sent, sent.Offset));
        Delivery delivery = await producer.EnqueueAsync("a", 8, TestContext.Current.CancellationToken);
        Assert.True(delivery.IsCompleted);
        Assert.Equal(42, (await delivery).Offset);
    }

    private static async Task<ConsumedRecord> NextAsync(Consumer consumer)
    {
        while (true)
        {
            IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromSeconds(1));
            if (records.Count > 0)
                return Assert.Single(records);
        }
    }

    private sealed class Fixed(int partition) : IPartitioner
    {
        public int? Choose(TopicMetadata topic, in ProducerRecord record) => partition;
    }

    private sealed class Audit : IProducerInterceptor, IConsumerInterceptor
    {
        public List<(TopicPartition, long, int)> Completed { get; } = [];

        public int Read { get; private set; }

        public ProducerRecord OnSending(ProducerRecord record) =>
            record with
            {
                Headers = new RecordHeader[] { new("audit", NullableBytes.Null) },
            };

        public void OnCompleted(TopicPartition partition, long firstOffset, int records, KafkaException? failure)
        {
            Completed.Add((partition, firstOffset, records));
            throw new InvalidOperationException("the audit is broken");
        }

        public void OnRead(IReadOnlyList<ConsumedRecord> records)
        {
            Read += records.Count;
            throw new InvalidOperationException("the audit is broken");
        }
    }

    private sealed class FakeProducer : IProducer<string, int>
    {
        public int Sent { get; private set; }

        public async Task<DeliveryReport> ProduceAsync(ProducerRecord<string, int> record, CancellationToken cancellation) =>
            await await EnqueueAsync(record, cancellation);

        public ValueTask<Delivery> EnqueueAsync(in ProducerRecord<string, int> record, CancellationToken cancellation)
        {
            Sent = record.Value;
            return ValueTask.FromResult(Delivery.Completed(new DeliveryReport(new TopicPartition("any", 0), 42, 0)));
        }
    }
}
