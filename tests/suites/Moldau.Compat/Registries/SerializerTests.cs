using System.Text.Json;
using Confluent.Kafka;
using Moldau.Processes;

namespace Moldau.Compat.Registries;

/// <summary>Serializers of others register and read schemas in Moldau's registry, as a user of the cluster.</summary>
public sealed class SerializerTests(SecuredRegistry registry) : IClassFixture<SecuredRegistry>
{
    [Theory]
    [InlineData("confluent")]
    [InlineData("kafkajs")]
    public async Task JavaScript_clients_write_and_read_with_a_schema(string client) =>
        Check(
            await RunAsync(Client.Require(ForeignProgramFinder.SchemaSerializers), ForeignProgramFinder.Script("registry.mjs"), [client])
        );

    [Theory]
    [InlineData("avro", "prefix")]
    [InlineData("json", "prefix")]
    [InlineData("protobuf", "prefix")]
    [InlineData("protobuf", "header")]
    public async Task Confluent_s_serializers_for_Node_js_write_to_a_validated_topic(string format, string idPlace)
    {
        string program = Client.Require(ForeignProgramFinder.SchemaSerializers);
        string topic = NodeFixture.Name("orders");
        string[] create = ["topic", "create", topic, "--config", "moldau.schema.validation=content", "--bootstrap", registry.Bootstrap];
        (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), create, token: TestContext.Current.CancellationToken)).Succeeded();
        JsonElement record = Json.LastLine(await RunAsync(program, ForeignProgramFinder.Script("serialize.mjs"), [format, idPlace], topic));
        byte[] data = record.GetProperty("data").GetBytesFromBase64();
        Headers headers = [];
        if (idPlace == "header")
            headers.Add("__value_schema_id", record.GetProperty("header").GetBytesFromBase64());

        using var producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = registry.Bootstrap }).Build();
        Task SendAsync(byte[] value) =>
            producer.ProduceAsync(topic, new() { Value = value, Headers = headers }, TestContext.Current.CancellationToken);
        await SendAsync(data);
        var refusal = await Assert.ThrowsAsync<ProduceException<Null, byte[]>>(() => SendAsync(data[..^1]));
        Assert.Equal(ErrorCode.InvalidRecord, refusal.Error.Code);
    }

    [Fact]
    public async Task Python_clients_write_and_read_with_a_schema() =>
        Check(await RunAsync(Client.Require(ForeignProgramFinder.ConfluentPython), ForeignProgramFinder.Script("registry_client.py"), []));

    private static void Check(Finished client)
    {
        JsonElement facts = Json.LastLine(client);
        Assert.True(facts.GetProperty("id").GetInt32() > 0);
        Assert.Equal("42 Brno", $"{facts.GetProperty("read").GetProperty("number")} {facts.GetProperty("read").GetProperty("city")}");
    }

    private Task<Finished> RunAsync(string program, string script, string[] arguments, string? topic = null) =>
        ChildProcess.RunAsync(
            program,
            [script, .. arguments, registry.Url, SecuredRegistry.User, SecuredRegistry.Password, topic ?? NodeFixture.Name("orders")],
            token: TestContext.Current.CancellationToken
        );
}
