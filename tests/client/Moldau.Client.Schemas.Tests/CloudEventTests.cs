using System.Buffers;
using System.Text.Json;
using CloudNative.CloudEvents;
using CloudNative.CloudEvents.Kafka;
using CloudNative.CloudEvents.SystemTextJson;
using Moldau.Client.CloudEvents;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Testing;

namespace Moldau.Client.Schemas.Tests;

public sealed class CloudEventTests
{
    private static readonly JsonEventFormatter Json = new();
    private static readonly CloudEventAttribute Attempt = CloudEventAttribute.CreateExtension("attempt", CloudEventAttributeType.Integer);

    [Theory, InlineData(ContentMode.Binary), InlineData(ContentMode.Structured)]
    public void The_binding_of_the_SDK_reads_and_writes_the_same_records(ContentMode mode)
    {
        var serde = new CloudEventSerde(Json, mode, Attempt);
        List<RecordHeader> headers = [RecordHeader.FromText("ce_subject", "of an earlier event")];
        var value = new ArrayBufferWriter<byte>();
        serde.Serialize(Ordered(), value, ContextOf(headers));
        var ours = new Confluent.Kafka.Message<string?, byte[]> { Value = value.WrittenSpan.ToArray(), Headers = [] };
        foreach (RecordHeader header in headers)
            ours.Headers.Add(header.KeyText, header.Value.ToArray());
        AssertOrdered(ours.ToCloudEvent(Json, Attempt));
        var theirs = Ordered().ToKafkaMessage(mode, Json);
        AssertOrdered(
            serde.Deserialize(
                theirs.Value,
                ContextOf([.. theirs.Headers.Select(static each => new RecordHeader(each.Key, each.GetValueBytes()))])
            )
        );
    }

    [Fact]
    public void A_record_that_is_no_event_is_refused() =>
        Assert.Throws<FormatException>(() => new CloudEventSerde(Json).Deserialize("{}"u8.ToArray(), ContextOf([])));

    [Fact]
    public async Task Events_with_and_without_data_pass_through_a_topic()
    {
        SerdeSet serdes = SerdeSet.Default.With(new CloudEventSerde(Json, extensions: [Attempt]));
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Serdes = serdes });
        await kafka.ProduceAsync("events", "42", Ordered());
        await kafka.ProduceAsync(
            "events",
            "42",
            new CloudEvent
            {
                Id = "2",
                Type = "shop.closed",
                Source = new Uri("urn:shop"),
            }
        );
        AssertOrdered(await kafka.NextAsync<CloudEvent>("events"));
        Assert.Null((await kafka.NextAsync<CloudEvent>("events")).Data);
    }

    private static SerializationContext ContextOf(List<RecordHeader> headers) =>
        SerdeRunner.Orders with
        {
            Headers = new SerializationHeaders(headers),
        };

    private static CloudEvent Ordered() =>
        new()
        {
            Id = "1",
            Type = "shop.ordered",
            Source = new Uri("urn:shop"),
            Time = DateTimeOffset.UnixEpoch,
            Data = JsonElement.Parse("""{"number":42}"""),
            [Attempt] = 3,
        };

    private static void AssertOrdered(CloudEvent read)
    {
        Assert.Equal(("1", "shop.ordered", DateTimeOffset.UnixEpoch, null), (read.Id, read.Type, read.Time, read.Subject));
        Assert.Equal((3, 42), ((int)read[Attempt]!, ((JsonElement)read.Data!).GetProperty("number").GetInt32()));
    }
}
