using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Schemas.Avro;
using Moldau.Testing;

namespace Moldau.Client.Schemas.Tests;

/// <summary>Tests that no record is written or read without a rule of its schema, unless the application has waived it.</summary>
public sealed class DataContractTests : IDisposable
{
    private const string Encrypt =
        """{"domainRules":[{"name":"hide","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT","tags":["PII"]}]}""";

    private static readonly AvroRecordSchema Schema = (AvroRecordSchema)
        AvroSchema.Parse("""{"type":"record","name":"Card","fields":[{"name":"number","type":"string"}]}""");

    private readonly RegistryServer server = new();
    private readonly List<SchemaRegistryClient> clients = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        clients.ForEach(static client => client.Dispose());
        server.Dispose();
    }

    [Fact]
    public Task Avro_is_refused() => CheckAsync(static registry => registry.Avro(), new AvroRecord(Schema) { ["number"] = "1" });

    [Fact]
    public Task An_Avro_primitive_is_refused() => CheckAsync(static registry => registry.AvroPrimitive<string>(), "1");

    [Fact]
    public Task JSON_is_refused() =>
        CheckAsync(static registry => registry.Json(JsonSerializerOptions.Default.GetTypeInfo<Card>()), new Card("1"));

    [Fact]
    public Task Protobuf_is_refused() => CheckAsync(static registry => registry.Protobuf<StringValue>(), new StringValue { Value = "1" });

    [Fact]
    public Task One_of_several_types_is_refused() =>
        CheckAsync<object>(
            static registry => registry.OneOf<object>().With(registry.Protobuf<StringValue>()),
            new StringValue { Value = "1" }
        );

    [Fact]
    public async Task A_writer_waits_for_a_node_that_does_not_know_the_new_schema_yet()
    {
        server.Send("POST", "/subjects/orders-value/versions", $$"""{"schema":"\"string\"","ruleSet":{{Encrypt}}}""");
        server.Failures.Enqueue(0);
        server.Failures.Enqueue(404);

        await Assert.ThrowsAsync<DataContractException>(() => Client("retries.wait.ms=1").AvroPrimitive<string>().WriteAsync("1"));
    }

    [Fact]
    public async Task A_writer_writes_nothing_until_it_knows_the_rules()
    {
        server.Send("POST", "/subjects/orders-value/versions", $$"""{"schema":"\"string\"","ruleSet":{{Encrypt}}}""");
        ISerde<string> serde = Client().AvroPrimitive<string>();
        server.Failures.Enqueue(0);
        server.Failures.Enqueue(404);

        SchemaRegistryException unknown = await Assert.ThrowsAsync<SchemaRegistryException>(() => serde.WriteAsync("1"));

        Assert.True(unknown is { IsRetriable: true, IsServiceFailure: true });
        await Assert.ThrowsAsync<DataContractException>(() => serde.WriteAsync("1"));
    }

    [Fact]
    public async Task A_reader_waits_for_a_node_that_is_behind_and_an_id_that_it_gave_up_excuses_no_writer()
    {
        var value = new StringValue { Value = "1" };
        string file = JsonSerializer.Serialize("syntax = \"proto3\"; package google.protobuf; message StringValue { string value = 1; }");
        server.Send("POST", "/subjects/orders-value/versions", $$"""{"schemaType":"PROTOBUF","schema":{{file}},"ruleSet":{{Encrypt}}}""");
        byte[] data = await Client("moldau.waived.rules=hide").Protobuf<StringValue>().WriteAsync(value);

        server.Failures.Enqueue(404);
        await Assert.ThrowsAsync<DataContractException>(() => Client("retries.wait.ms=1").Protobuf<StringValue>().ReadAsync(data));

        server.Failures.Enqueue(404);
        ISerde<StringValue> impatient = Client().Protobuf<StringValue>();
        Assert.Equal(value, await impatient.ReadAsync(data));
        await Assert.ThrowsAsync<DataContractException>(() => impatient.WriteAsync(value));
    }

    [Theory]
    [InlineData("""{"domainRules":[{"name":"a","kind":"CONDITION","mode":"WRITE","type":"CEL"}]}""", true, false)]
    [InlineData("""{"domainRules":[{"name":"a","kind":"TRANSFORM","mode":"READ","type":"CEL"}]}""", false, true)]
    [InlineData("""{"migrationRules":[{"name":"a","kind":"TRANSFORM","mode":"UPGRADE","type":"JSONATA"}]}""", false, true)]
    [InlineData("""{"encodingRules":[{"name":"a","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT_PAYLOAD"}]}""", true, true)]
    [InlineData("""{"domainRules":[{"name":"a","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT","disabled":true}]}""", false, false)]
    public async Task A_rule_stops_only_those_who_would_have_to_execute_it(string rules, bool stopsWriters, bool stopsReaders)
    {
        server.Send("POST", "/subjects/orders-value/versions", $$"""{"schema":"\"string\"","ruleSet":{{rules}}}""");
        byte[] data = await Client("moldau.waived.rules=a").AvroPrimitive<string>().WriteAsync("1");
        Assert.Equal(
            stopsWriters,
            await Record.ExceptionAsync(() => Client().AvroPrimitive<string>().WriteAsync("1")) is DataContractException
        );
        Assert.Equal(
            stopsReaders,
            await Record.ExceptionAsync(() => Client().AvroPrimitive<string>().ReadAsync(data)) is DataContractException
        );
    }

    [Fact]
    public async Task Typed_clients_refuse_the_schema_and_not_the_record()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        server.Send("POST", "/subjects/orders-value/versions", $$"""{"schema":"\"string\"","ruleSet":{{Encrypt}}}""");
        await using var producer = new Producer(kafka.Client);
        await Assert.ThrowsAsync<DataContractException>(() => ProduceAsync(Client()));
        await ProduceAsync(Client("moldau.waived.rules=hide"));
        var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest };
        await using var consumer = new Consumer<string, string>(
            kafka.Client,
            options,
            SerdeSet.Default.With(Client().AvroPrimitive<string>())
        );
        consumer.Untyped.Assign([new("orders", 0)]);
        DataContractException refused = await Assert.ThrowsAsync<DataContractException>(() =>
            consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation)
        );
        Assert.True(refused is { IsServiceFailure: true, IsRetriable: false, Rules: ["hide"] });
        Assert.Single(await kafka.ReadAllAsync("orders"));

        Task ProduceAsync(SchemaRegistryClient registry) =>
            new Producer<string, string>(producer, "orders", Serdes.String, registry.AvroPrimitive<string>()).ProduceAsync(
                null,
                "1",
                Cancellation
            );
    }

    // Adds a rule to the subject of a serializer, and tries each way to the id.
    private async Task CheckAsync<T>(Func<SchemaRegistryClient, ISerde<T>> create, T value)
    {
        await create(Client()).WriteAsync(value);
        JsonObject version = JsonNode.Parse(server.Send("GET", "/subjects/orders-value/versions/1"))!.AsObject();
        var next = new JsonObject { ["ruleSet"] = JsonNode.Parse(Encrypt) };
        foreach (string member in (string[])["schema", "schemaType"])
            next[member] = version[member]?.DeepClone() ?? "AVRO";
        server.Send("DELETE", "/subjects/orders-value");
        server.Send("DELETE", "/subjects/orders-value?permanent=true");
        server.Send("POST", "/subjects/orders-value/versions", next.ToJsonString());
        foreach (string way in (string[])["auto.register.schemas=true", "auto.register.schemas=false", "use.latest.version=true"])
        {
            DataContractException refused = await Assert.ThrowsAsync<DataContractException>(() => create(Client(way)).WriteAsync(value));
            Assert.Contains("'hide' (ENCRYPT)", refused.Message, StringComparison.Ordinal);
        }

        ISerde<T> waiving = create(Client("moldau.waived.rules=other, hide"));
        byte[] data = await waiving.WriteAsync(value);
        Assert.NotNull(await waiving.ReadAsync(data));
        await Assert.ThrowsAsync<DataContractException>(() => create(Client("moldau.waived.rules=other")).ReadAsync(data));
    }

    private SchemaRegistryClient Client(string setting = "max.retries=0")
    {
        string[] pair = setting.Split('=');
        clients.Add(SchemaRegistryClient.Create(new KafkaProperties([new("schema.registry.url", server.Address), new(pair[0], pair[1])])));
        return clients[^1];
    }

    private sealed record Card(string Number);
}
