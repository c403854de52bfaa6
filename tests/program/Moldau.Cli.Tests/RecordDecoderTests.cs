using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.Operations.Registries;
using Moldau.Protocol.Batches;
using Moldau.Registry;

namespace Moldau.Cli.Tests;

/// <summary>Decodes data with the schemas of a registry in memory.</summary>
public sealed class RecordDecoderTests : IDisposable
{
    private const string Order =
        """{"type":"record","name":"Order","fields":[{"name":"number","type":"long"},{"name":"note","type":["null","string"]}]}""";

    private readonly MemoryRegistry memory = new();
    private readonly SchemaRegistryClient registry;
    private readonly RecordDecoder decoder;

    public RecordDecoderTests()
    {
        registry = new SchemaRegistryClient(new SchemaRegistryOptions { Addresses = [new Uri("http://memory.invalid")], Handler = memory });
        decoder = new RecordDecoder(registry, static () => { });
    }

    public void Dispose()
    {
        registry.Dispose();
        memory.Dispose();
    }

    [Fact]
    public async Task Integers_keep_all_digits_and_texts_need_no_quotes()
    {
        byte[] largest = [.. WithId(Register(Order)), 254, 255, 255, 255, 255, 255, 255, 255, 255, 1, 2, 2, (byte)'"'];
        DecodedPart decoded = await DecodeAsync(largest);
        Assert.Equal(("""{"number":9223372036854775807,"note":"\""}""", true), (TextOf(decoded), decoded.IsJson));
        decoded = await DecodeAsync([.. WithId(Register("\"string\"")), 4, (byte)'1', (byte)'7']);
        Assert.Equal(("17", false), (TextOf(decoded), decoded.IsJson));
    }

    [Fact]
    public async Task Protobuf_messages_are_found_by_their_position_before_the_data_or_in_a_header()
    {
        const string Shop = "syntax = \"proto3\"; message A { message C { string city = 1; } } message B { int64 number = 1; }";
        int id = Register(Shop, "PROTOBUF");
        Assert.Equal("""{"number":"5"}""", TextOf(await DecodeAsync([.. WithId(id), 2, 2, 8, 5])));
        Assert.Equal("""{"city":"x"}""", TextOf(await DecodeAsync([.. WithId(id), 4, 0, 0, 10, 1, (byte)'x'])));
        Guid guid = JsonElement.Parse(memory.Send("GET", "/subjects/any/versions/latest")).GetProperty("guid").GetGuid();
        Assert.Equal("""{"number":"5"}""", TextOf(await DecodeAsync([8, 5], [1, .. guid.ToByteArray(bigEndian: true), 2, 2])));
    }

    [Fact]
    public async Task Json_becomes_one_line()
    {
        int id = Register("""{"type":"object"}""", "JSON");
        byte[] data = Encoding.UTF8.GetBytes("{\n  \"number\": 12345678901234567890.10, \"note\": \"<ž>\" }");
        Assert.Equal("""{"number":12345678901234567890.10,"note":"<ž>"}""", TextOf(await DecodeAsync([.. WithId(id), .. data])));
    }

    [Fact]
    public async Task Data_that_names_no_schema_stays_as_it_is()
    {
        foreach (byte[] data in new byte[][] { [], [0], "{}"u8.ToArray(), [0, 0, 0, 0, 0, 0, 0, 17], [1, 0, 0, 0, 1, 2] })
            Assert.Equal(new DecodedPart(data), await DecodeAsync(data));
        Assert.Equal(
            default,
            await decoder.DecodeAsync("orders", NullableBytes.Null, default, isKey: false, TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task Damaged_data_stays_as_it_is_and_the_problem_has_its_place()
    {
        int id = Register(Order);
        await CheckAsync([.. WithId(id), 10, 2, 200], $"schema {id}: note at byte 3: expected 1 more bytes");
        await CheckAsync([.. WithId(id), 10, 9], $"schema {id}: note at byte 2: -5 is no type of the union");
        await CheckAsync(WithId(100), "there is no schema 100");
        await CheckAsync([.. WithId(Register("{}", "JSON")), (byte)'{'], "does not match schema");
        await CheckAsync([.. WithId(Register("{}", "JSON")), .. "\"\\ud800\""u8], "does not match schema");
        await CheckAsync([.. WithId(Register("syntax = \"proto3\"; message P {}", "PROTOBUF")), 2, 8], "no message at the position 4");

        async Task CheckAsync(byte[] data, string problem)
        {
            DecodedPart decoded = await DecodeAsync(data);
            Assert.Contains(problem, decoded.Problem, StringComparison.Ordinal);
            Assert.Equal(data, decoded.Text.ToArray());
        }
    }

    [Fact]
    public async Task An_unknown_schema_is_asked_for_once_until_records_arrive()
    {
        byte[] data = [.. WithId(1), 2, 0];
        for (int i = 0; i < 3; i++)
            Assert.NotNull((await DecodeAsync(data)).Problem);
        Assert.Equal(1, memory.Requests);
        Register(Order);
        Assert.NotNull((await DecodeAsync(data)).Problem);
        decoder.OnFetched();
        Assert.Equal("""{"number":1,"note":null}""", TextOf(await DecodeAsync(data)));
    }

    [Fact]
    public async Task Where_contexts_use_the_same_id_the_subject_of_the_topic_decides()
    {
        foreach ((string subject, string schema) in new[] { ("others-value", "int"), (":.lab:orders-value", "string") })
            memory.Send("POST", $"/subjects/{subject}/versions", $$"""{"schema":"\"{{schema}}\""}""");
        byte[] data = [.. WithId(1), 2, (byte)'x'];
        Assert.Equal("x", TextOf(await DecodeAsync(data)));
        var others = await decoder.DecodeAsync("others", data[..6], default, isKey: false, TestContext.Current.CancellationToken);
        Assert.Equal("1", TextOf(others));
    }

    private static byte[] WithId(int id)
    {
        byte[] prefix = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), id);
        return prefix;
    }

    private static string TextOf(DecodedPart decoded)
    {
        Assert.Null(decoded.Problem);
        return Encoding.UTF8.GetString(decoded.Text.Span);
    }

    private int Register(string schema, string type = "AVRO") =>
        JsonElement
            .Parse(
                memory.Send(
                    "POST",
                    $"/subjects/{(type == "PROTOBUF" ? "any" : schema.GetHashCode())}/versions",
                    new JsonObject { ["schema"] = schema, ["schemaType"] = type }.ToJsonString()
                )
            )
            .GetProperty("id")
            .GetInt32();

    private async Task<DecodedPart> DecodeAsync(byte[] data, byte[]? header = null)
    {
        RecordHeader[] headers = header is null ? [] : [new RecordHeader("__value_schema_id", header)];
        var record = new ConsumedRecord(new("orders", 0), 0, NullableBytes.Null, data, headers);
        return await decoder.DecodeAsync("orders", record.Value, record.Headers, isKey: false, TestContext.Current.CancellationToken);
    }

    private sealed class MemoryRegistry : HttpMessageHandler
    {
        private readonly SchemaRegistry registry = new(new RegistryOptions());

        public int Requests { get; private set; }

        public string Send(string method, string target, string body = "") => Handle(new RegistryRequest(method, target, body)).Body;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            RegistryResponse response = Handle(new RegistryRequest("GET", request.RequestUri!.PathAndQuery));
            return Task.FromResult(new HttpResponseMessage((HttpStatusCode)response.Status) { Content = new StringContent(response.Body) });
        }

        private RegistryResponse Handle(RegistryRequest request)
        {
            RegistryResult result = registry.Handle(request);
            foreach (RegistryRecord record in result.Records)
                registry.Replay(record);
            return result.Response;
        }
    }
}
