using Google.Protobuf;
using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Client.Schemas.Tests;

public sealed class ProtobufSerdeTests : IDisposable
{
    private readonly RegistryServer server = new();
    private readonly SchemaRegistryClient registry;

    public ProtobufSerdeTests() => registry = new SchemaRegistryClient(server.Address);

    [Fact]
    public async Task Messages_follow_the_place_of_their_type_and_imports_are_registered()
    {
        ISerde<Order> orders = registry.Protobuf<Order>();
        Order order = new()
        {
            Number = 5,
            Address = new Address { City = "Brno" },
        };
        byte[] data = await orders.WriteAsync(order);
        Assert.Equal([0, 0, 0, 0, 2, 0, .. order.ToByteArray()], data);
        Assert.Equal(order, await orders.ReadAsync(data));
        Assert.Equal("""["address.proto","orders-value"]""", server.Send("GET", "/subjects"));
        // The second message inside the first one.
        byte[] line = await registry.Protobuf<Order.Types.Line>().WriteAsync(new Order.Types.Line { Count = 1 });
        Assert.Equal([0, 0, 0, 0, 2, 4, 0, 0, 16, 1], line);
        RegisteredSchema schema = await registry.GetAsync(2, TestContext.Current.CancellationToken);
        Assert.Contains("\"count\":1", new ProtoDecoder((ParsedProtoSchema)schema.Schema).DecodeToJson(line.AsSpan(5)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Messages_with_imports_are_found_without_registering_anything(bool normalizes)
    {
        SchemaRegistryOptions options = registry.Options with { Normalize = normalizes };
        using SchemaRegistryClient registering = new(options),
            finding = new(options with { AutoRegister = false });
        Order order = new() { Address = new Address { City = "Brno" } };
        SchemaRegistryException missing = await Assert.ThrowsAsync<SchemaRegistryException>(() =>
            finding.Protobuf<Order>().WriteAsync(order)
        );
        Assert.Contains("address.proto", missing.Message, StringComparison.Ordinal);
        Assert.Equal("[]", server.Send("GET", "/subjects"));
        byte[] data = await registering.Protobuf<Order>().WriteAsync(order);
        server.Requests.Clear();
        Assert.Equal(data, await finding.Protobuf<Order>().WriteAsync(order));
        Assert.DoesNotContain(server.Requests, static request => request.Contains("/versions", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_nested_message_is_placed_by_the_schema_that_the_registry_serves()
    {
        await registry.Protobuf<Order.Types.Line>().WriteAsync(new Order.Types.Line());
        Assert.Contains(server.Requests, static request => request.Contains("schemas/ids/2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_failure_to_get_a_token_is_an_outage_of_the_registry()
    {
        using SchemaRegistryClient client = new(
            registry.Options with
            {
                Token = static _ => throw new InvalidOperationException("expired"),
                Retries = 0,
            }
        );
        Assert.True(
            (await Assert.ThrowsAsync<SchemaRegistryException>(() => client.Protobuf<Order>().WriteAsync(new Order()))).IsRetriable
        );
    }

    // The requests of Confluent's serializer for .NET.
    [Theory, InlineData(false), InlineData(true)]
    public async Task Messages_are_found_whose_files_were_registered_as_descriptors(bool normalizes)
    {
        Register("address.proto", Address.Descriptor.File.SerializedData, "");
        Register(
            "orders-value",
            Order.Descriptor.File.SerializedData,
            """{"name":"address.proto","subject":"address.proto","version":1}"""
        );
        using SchemaRegistryClient finding = new(registry.Options with { AutoRegister = false, Normalize = normalizes });
        Assert.Equal([0, 0, 0, 0, 2, 0], await finding.Protobuf<Order>().WriteAsync(new Order()));

        void Register(string subject, ByteString file, string references) =>
            server.Send(
                "POST",
                $"/subjects/{subject}/versions?normalize={normalizes}",
                $$"""{"schemaType":"PROTOBUF","schema":"{{file.ToBase64()}}","references":[{{references}}]}"""
            );
    }

    [Fact]
    public async Task Messages_are_found_whose_files_were_registered_as_text_in_their_normal_form()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        string address = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Protos", "address.proto"), cancellation),
            order = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Protos", "order.proto"), cancellation);
        using SchemaRegistryClient finding = new(registry.Options with { AutoRegister = false, Normalize = true }),
            registering = new(finding.Options);
        SchemaReference import = await registering.RegisterReferenceAsync(
            "address.proto",
            ParsedSchema.Parse(SchemaType.Protobuf, address),
            null,
            cancellation
        );
        ParsedSchema schema = ParsedSchema.Parse(SchemaType.Protobuf, order, [new ReferencedSchema(import.Name, address)]);
        int id = await registering.RegisterAsync("orders-value", schema, [import], cancellation);
        Assert.Equal([0, 0, 0, 0, (byte)id, 0], await finding.Protobuf<Order>().WriteAsync(new Order()));
    }

    [Fact]
    public async Task Ids_in_headers_are_read()
    {
        ISerde<Order> orders = registry.Protobuf<Order>();
        Order order = new() { Number = 6 };
        byte[] header = [1, .. new Guid("8e5a1f0c-0000-4000-8000-000000000001").ToByteArray(bigEndian: true), 0];
        ConsumedRecord record = new(
            new TopicPartition("orders", 0),
            0,
            NullableBytes.Null,
            order.ToByteArray(),
            [new RecordHeader("__value_schema_id", header)]
        );
        await Assert.ThrowsAsync<FormatException>(() => orders.ReadAsync(record.Value.Memory));
        new SchemaIdHeaders().OnRead([record]);
        Assert.Equal(order, await orders.ReadAsync(record.Value.Memory));
    }

    public void Dispose()
    {
        registry.Dispose();
        server.Dispose();
    }
}
