using System.Buffers;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Serialization;

public sealed class HeaderTests
{
    [Fact]
    public void The_last_header_with_a_key_is_found()
    {
        RecordHeader[] headers =
        [
            RecordHeader.FromText("a", "1"),
            RecordHeader.FromText("größe", "2"),
            RecordHeader.FromText("a", "3"),
            new("b", null),
        ];
        RecordHeaders read = new ConsumedRecord(new TopicPartition("t", 0), 0, null, null, headers).Headers;
        Assert.Equal(("3", "2", null, null), (read.GetText("a"), read.GetText("größe"), read.GetText("b"), read.GetText("A")));
        Assert.NotNull(read.Find("b"));
        Assert.Null(read.Find("c"));
    }

    [Fact]
    public void A_serializer_sets_headers_that_its_deserializer_reads() =>
        SimulatedCluster.Run(async cluster =>
        {
            using var log = new LogCollector();
            await using KafkaClient client = cluster.Client(log);
            await using var untyped = new Producer(client);
            var producer = new Producer<Order, string>(untyped, "notes", Serdes.Json(ShopJson.Default.Order), new InHeader());
            RecordHeader[] own = [RecordHeader.FromText("text", "stale"), RecordHeader.FromText("other", "kept")];
            await producer.ProduceAsync(new ProducerRecord<Order, string>(new Order(1), "first") { Headers = own });
            await producer.ProduceAsync(new Order(2), "second");
            await using var consumer = new Consumer<Invoice, string>(
                new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest }),
                Serdes.Json(ShopJson.Default.Invoice),
                new InHeader()
            );
            consumer.Untyped.Assign([new TopicPartition("notes", 0)]);
            var records = await consumer.PollAsync(TimeSpan.FromSeconds(10));
            Assert.Equal([("first", 2), ("second", 1)], records.Select(static record => (record.Value, record.Headers.Count)));
            Assert.Equal("stale", own[0].ValueText);
            // The keys are read as another type, which lacks their members.
            Assert.Contains("'number'", log.Lines[0], StringComparison.Ordinal);
        });

    [Fact]
    public void Headers_that_would_not_be_written_are_refused() =>
        Assert.Throws<InvalidOperationException>(() =>
            new InHeader().Serialize("lost", new ArrayBufferWriter<byte>(), new("t", RecordPart.Value))
        );

    private sealed class InHeader : ISerde<string>
    {
        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) =>
            context.Headers.Set(RecordHeader.FromText("text", value));

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => context.Headers.GetText("text")!;
    }
}
