using System.Buffers;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Serialization;

public sealed class TypedClientTests(Peers peers)
{
    private static readonly SerdeSet Shop = SerdeSet.Default.WithJson(ShopJson.Default);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_value_that_cannot_be_written_names_topic_and_type()
    {
        await using KafkaClient client = await peers.ClientAsync("moldau");
        await using var producer = new Producer(client);
        var orders = new Producer<string, Order>(producer, "orders", Shop);
        SerializationException failed = await Assert.ThrowsAsync<SerializationException>(() =>
            orders.ProduceAsync("\uD800", new Order(1), Cancellation)
        );
        Assert.Equal(("orders", RecordPart.Key, typeof(string)), (failed.Topic, failed.Part, failed.Type));
        Assert.Contains("topic 'orders': the key cannot be written as System.String", failed.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Reading_stays_at_a_value_of_another_format_until_it_is_skipped(bool inLoop)
    {
        string topic = Names.New("damaged");
        var partition = new TopicPartition(topic, 0);
        await using KafkaClient client = await peers.ClientAsync("moldau");
        await using var producer = new Producer(client);
        foreach (string value in (string[])["""{"number":1}""", "no JSON", """{"number":3}"""])
            await producer.ProduceAsync(
                new ProducerRecord(topic, System.Text.Encoding.UTF8.GetBytes(value)) { Partition = 0 },
                Cancellation
            );
        await using var consumer = new Consumer<string, Order>(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest }, Shop);
        consumer.Untyped.Assign([partition]);
        Assert.Equal(1, (await NextAsync(consumer, inLoop)).Value.Number);
        for (int i = 0; i < 2; i++)
        {
            SerializationException failed = await Assert.ThrowsAsync<SerializationException>(() => NextAsync(consumer, inLoop));
            Assert.Equal((partition, 1), (failed.Partition, failed.Offset));
            Assert.Contains($"{partition}, offset 1: the value of 7 bytes", failed.Message, StringComparison.Ordinal);
        }

        consumer.Untyped.Seek(partition, 2);
        Assert.Equal(3, (await NextAsync(consumer, inLoop)).Value.Number);
    }

    [Fact]
    public async Task Keys_values_headers_and_tombstones_are_restored()
    {
        string topic = Names.New("typed");
        DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_123);
        await using KafkaClient client = await peers.ClientAsync("moldau");
        await using var producer = new Producer(client);
        var orders = new Producer<int, Order>(producer, topic, Shop);
        // The first call waits for the metadata of the topic, the second one does not.
        await orders.ProduceAsync(
            new ProducerRecord<int, Order>(42, new Order(42, "book"))
            {
                Timestamp = time,
                Headers = new RecordHeader[] { new("a", "b"u8.ToArray()) },
            },
            Cancellation
        );
        await orders.ProduceAsync(42, null, Cancellation);
        await using var consumer = new Consumer<int, Order>(
            client,
            new ConsumerOptions
            {
                GroupId = Names.New("typed"),
                OffsetReset = OffsetReset.Earliest,
                AutoCommit = false,
            },
            Shop
        );
        consumer.Subscribe([topic]);
        List<ConsumedRecord<int, Order>> read = [];
        await foreach (ConsumedRecord<int, Order> record in consumer.ReadAsync(Cancellation))
        {
            read.Add(record);
            await consumer.CommitAsync(record, Cancellation);
            if (read.Count == 2)
                break;
        }

        Assert.Equal((42, new Order(42, "book"), time), (read[0].Key, read[0].Value, read[0].Timestamp));
        Assert.Equal("a", Assert.Single(read[0].Headers.ToArray()).KeyText);
        Assert.Equal((42, false), (read[1].Key, read[1].HasValue));
    }

    [Fact]
    public async Task A_serializer_can_wait_for_its_schema()
    {
        string topic = Names.New("schema");
        var serde = new Numbered();
        await using KafkaClient client = await peers.ClientAsync("moldau");
        await using var producer = new Producer(client);
        var texts = new Producer<string, string>(producer, topic, Serdes.String, serde);
        Task<DeliveryReport> sending = texts.ProduceAsync(null, "hello", Cancellation);
        Assert.False(sending.IsCompleted);
        serde.Schema.SetResult(7);
        DeliveryReport sent = await sending;
        await using var consumer = new Consumer<string, string>(
            new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest }),
            Serdes.String,
            serde
        );
        consumer.Untyped.Assign([sent.Partition]);
        ConsumedRecord<string, string> read = await NextAsync(consumer, inLoop: true);
        Assert.Equal((null, "hello", 7), (read.Key, read.Value, read.Source.Value.Span[0]));
    }

    private static async Task<ConsumedRecord<TKey, TValue>> NextAsync<TKey, TValue>(Consumer<TKey, TValue> consumer, bool inLoop)
    {
        if (inLoop)
        {
            await foreach (ConsumedRecord<TKey, TValue> record in consumer.ReadAsync(Cancellation))
                return record;
        }

        while (true)
        {
            IReadOnlyList<ConsumedRecord<TKey, TValue>> records = await consumer.PollAsync(TimeSpan.FromSeconds(1), Cancellation);
            if (records.Count > 0)
                return Assert.Single(records);
        }
    }

    /// <summary>Writes the id of a schema, which it has to wait for, before the text.</summary>
    private sealed class Numbered : ISerde<string>
    {
        public TaskCompletionSource<byte> Schema { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask PrepareAsync(string value, SerializationContext context, CancellationToken cancellation) =>
            await Schema.Task.WaitAsync(cancellation);

        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context)
        {
            target.Write([Schema.Task.Result]);
            Serdes.String.Serialize(value, target, context);
        }

        public async ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            await Task.Yield();

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => Serdes.String.Deserialize(data[1..], context);
    }
}
