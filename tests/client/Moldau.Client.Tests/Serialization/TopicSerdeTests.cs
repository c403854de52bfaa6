using System.Buffers;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Serialization;

public sealed class TopicSerdeTests
{
    [Fact]
    public void Producers_and_consumers_choose_the_serializer_by_the_topic_of_each_record() =>
        SimulatedCluster.Run(async cluster =>
        {
            SerdeSet serdes = SerdeSet.Default.With("a", new Marked("A")).With("b", RecordPart.Value, new Marked("B"));
            string[] topics = ["a", "b", "c"];
            await using KafkaClient client = cluster.Client();
            await using var producer = new Producer(client);
            var typed = new Producer<string, string>(producer, "a", serdes);
            foreach (string topic in topics)
                await typed.ProduceAsync(new ProducerRecord<string, string>("k", "v") { Topic = topic });
            await using var consumer = new Consumer<string, string>(
                client,
                new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest },
                serdes
            );
            consumer.Subscribe(topics);
            List<ConsumedRecord<string, string>> read = [];
            while (read.Count < topics.Length)
                read.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(10)));
            Assert.All(read, static record => Assert.Equal(("k", "v"), (record.Key, record.Value)));
            Assert.Equal(
                ["a Ak Av", "b k Bv", "c k v"],
                read.Select(static record =>
                        $"{record.Partition.Topic} {Encoding.UTF8.GetString(record.Source.Key.Span)} {Encoding.UTF8.GetString(record.Source.Value.Span)}"
                    )
                    .Order(StringComparer.Ordinal)
            );
        });

    [Fact]
    public void Topics_with_copies_use_the_serializers_of_their_source()
    {
        SerdeSet serdes = SerdeSet
            .Default.With("a", new Marked("A"))
            .With("a.dead", new Marked("D"))
            .WithCopies("a", ["a.retry", "a.dead"]);
        Assert.Equal(("Av", "Dv", "v"), (Write(serdes, "a.retry", "v"), Write(serdes, "a.dead", "v"), Write(serdes, "b", "v")));
    }

    [Fact]
    public void A_topic_without_a_serializer_is_named()
    {
        SerdeSet serdes = SerdeSet.Default.With("a", Serdes.Json(ShopJson.Default.Invoice));
        Assert.Equal("""{"order":1}""", Write(serdes, "a", new Invoice(1)));
        Assert.Contains(
            "'b'",
            Assert.Throws<InvalidOperationException>(() => Write(serdes, "b", new Invoice(1))).Message,
            StringComparison.Ordinal
        );
    }

    private static string Write<T>(SerdeSet serdes, string topic, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serdes.Get<T>().Serialize(value, buffer, new SerializationContext(topic, RecordPart.Value));
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private sealed class Marked(string mark) : ISerde<string>
    {
        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) =>
            Serdes.String.Serialize(mark + value, target, context);

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            Serdes.String.Deserialize(data[mark.Length..], context);
    }
}
