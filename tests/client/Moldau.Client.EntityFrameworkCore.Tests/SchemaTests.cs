using System.Text.Json.Serialization;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;
using Moldau.Processes;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Testing;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class SchemaTests(Databases databases)
{
    private const string Old = """{"type":"record","name":"Parcel","fields":[{"name":"id","type":"int"}]}""";
    private const string New =
        """{"type":"record","name":"Parcel","fields":[{"name":"id","type":"long"},{"name":"note","type":"string","default":"none"}]}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task Records_are_added_without_the_registry_and_sent_as_a_producer_writes_them(bool usesLatest)
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        TestDatabase database = await databases.NewAsync(Engine.Sqlite);
        var parcel = new AvroRecord((AvroRecordSchema)AvroSchema.Parse(Old)) { ["id"] = 7 };
        var duration = new Duration { Seconds = 3 };
        using var down = new SchemaRegistryClient($"http://127.0.0.1:{FreePorts.NextRange(1)}");
        await using (TestApp app = await StartAsync(down))
        {
            await app.SaveAsync(outbox =>
                (
                    outbox.Add("json", new Label("key"), new Label("value")),
                    outbox.Add("avro", "a", parcel),
                    outbox.Add("proto", "a", duration),
                    outbox.Add("refused", "a", parcel)
                )
            );
            Assert.Equal(4, (await app.Admin.GetStatusAsync(Cancellation)).Backlog);
        }

        using var first = new SchemaRegistryClient(kafka.SchemaRegistryUrl);
        await first.RegisterAsync(
            "refused-value",
            ParsedSchema.Parse(SchemaType.Json, """{"type":"string"}"""),
            cancellation: Cancellation
        );
        if (usesLatest)
        {
            await ProduceAllAsync(first);
            await first.RegisterAsync("avro-value", ParsedSchema.Parse(SchemaType.Avro, New), cancellation: Cancellation);
        }

        using var registry = new SchemaRegistryClient(
            SchemaRegistryOptions.For(kafka.SchemaRegistryUrl) with
            {
                UseLatestVersion = usesLatest,
            }
        );
        await using TestApp relay = await StartAsync(registry);
        await relay.UntilSentAsync();
        Assert.Equal("refused", Assert.Single(await relay.Admin.ListParkedAsync(cancellation: Cancellation)).Topic);
        await ProduceAllAsync(registry);
        foreach (string topic in (string[])["json", "avro", "proto"])
        {
            IReadOnlyList<TestRecord> records = await kafka.ReadAllAsync(topic);
            Assert.Contains(records[^2].Headers, static header => header.Key == Outbox.MessageIdHeader);
            Assert.Equal(records[^1].KeyBytes, records[^2].KeyBytes);
            Assert.Equal(records[^1].ValueBytes, records[^2].ValueBytes);
        }

        Task<TestApp> StartAsync(SchemaRegistryClient schemas) =>
            TestApp.StartAsync(database, kafka.BootstrapServers, added =>
                added
                    .UseSerde(schemas.Json(LabelJson.Default.Label))
                    .UseSerde(schemas.Avro())
                    .UseSerde("proto", schemas.Protobuf<Duration>())
                    .AddOutbox<ShopDb>()
            );

        async Task ProduceAllAsync(SchemaRegistryClient schemas)
        {
            SerdeSet serdes = SerdeSet
                .Default.With(schemas.Json(LabelJson.Default.Label))
                .With(schemas.Avro())
                .With(schemas.Protobuf<Duration>());
            await using var producer = new Producer(kafka.Client);
            await new Producer<Label, Label>(producer, "json", serdes).ProduceAsync(new Label("key"), new Label("value"), Cancellation);
            await new Producer<string, AvroRecord>(producer, "avro", serdes).ProduceAsync("a", parcel, Cancellation);
            await new Producer<string, Duration>(producer, "proto", serdes).ProduceAsync("a", duration, Cancellation);
        }
    }
}

internal sealed record Label(string Text);

[JsonSerializable(typeof(Label))]
internal sealed partial class LabelJson : JsonSerializerContext;
