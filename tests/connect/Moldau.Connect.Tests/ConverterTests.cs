using System.Buffers;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Processes;
using Moldau.Testing;
using static Moldau.Connect.Tests.ConfigDefTests;

namespace Moldau.Connect.Tests;

/// <summary>Covers what the comparison with Kafka cannot: where ours differs on purpose, bad input, and the registry.</summary>
public sealed class ConverterTests
{
    private static readonly Schema Order = Schema.Struct(("id", Schema.Int16), ("at", Schema.Timestamp.Optional())) with
    {
        Name = "shop.Order",
    };

    [Theory]
    [InlineData("int32", "\"12\"")]
    [InlineData("int32", "1.5")]
    [InlineData("int8", "300")]
    [InlineData("int64", "1e999999999")]
    [InlineData("string", "12")]
    [InlineData("boolean", "\"true\"")]
    [InlineData("bytes", "\"not base64\"")]
    [InlineData("string", "\"\\ud800\"")]
    public Task JSON_that_does_not_fit_its_schema_is_a_bad_record_instead_of_a_zero(string type, string payload) =>
        Assert.ThrowsAsync<DataException>(() => Read(Create("Json"), $$"""{"schema":{"type":"{{type}}"},"payload":{{payload}}}"""));

    [Theory]
    [InlineData("{\"a\":1} trailing")]
    [InlineData("12345678901234567890")]
    [InlineData("\0\0\0\0\u0001avro")]
    [InlineData("{")]
    public Task Bytes_that_are_no_exact_JSON_are_a_bad_record(string text) =>
        Assert.ThrowsAsync<DataException>(() => Read(Create("Json", "schemas.enable=false"), text));

    [Fact]
    public Task Deep_nesting_is_refused_without_exhausting_the_stack() =>
        Assert.ThrowsAsync<DataException>(() => Read(Create("Json", "schemas.enable=false"), new string('[', 1_000_000)));

    [Fact]
    public async Task A_byte_order_mark_and_leading_zeros_are_accepted() =>
        Assert.Equal(
            new object?[] { 7L, "00", -0.5 },
            (await Read(Create("Json", "schemas.enable=false"), "\uFEFF[007,\"00\",-00.5]")).Value
        );

    [Fact]
    public async Task NaN_survives_JSON()
    {
        Converter json = Create("Json");

        Assert.Equal(double.NaN, (await json.ToConnectDataAsync("", await Write(json, Schema.Float64, double.NaN), default)).Value);
    }

    [Theory]
    [InlineData("Short", (short)-2, "FFFE")]
    [InlineData("Integer", 258, "00000102")]
    [InlineData("Long", 1L, "0000000000000001")]
    [InlineData("Float", 1f, "3F800000")]
    [InlineData("Double", -2d, "C000000000000000")]
    [InlineData("Float", float.NaN, "7FC00000")]
    [InlineData("Double", double.NaN, "7FF8000000000000")]
    [InlineData("Boolean", true, "01")]
    public async Task Numbers_are_big_endian_and_of_one_size(string name, object value, string hex)
    {
        Converter converter = Create(name);

        Assert.Equal(hex, Convert.ToHexString(await Write(converter, null, value)));
        Assert.Equal(value, (await converter.ToConnectDataAsync("", Convert.FromHexString(hex), default)).Value);
        await Assert.ThrowsAsync<DataException>(async () =>
            await converter.ToConnectDataAsync("", Convert.FromHexString(hex + "00"), default)
        );
        await Assert.ThrowsAsync<DataException>(() => Write(converter, null, "text"));
    }

    [Theory]
    [InlineData("12:30")]
    [InlineData("[1] and more")]
    public async Task A_header_is_never_cut_to_what_parses(string text) =>
        Assert.Equal(
            text,
            (await Read(new ConnectPlugins().CreateConverter("SimpleHeaderConverter", Settings(), ConverterRoles.Header), text)).Value
        );

    [Fact]
    public async Task Avro_passes_through_a_registry_whose_refusals_are_faults_of_the_record()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        using Converter writer = Create("Avro", $"schema.registry.url={kafka.SchemaRegistryUrl}");
        using Converter reader = Create("Avro", $"schema.registry.url={kafka.SchemaRegistryUrl}");
        Struct order = new(Order, [(short)7, new Instant(1)]);

        byte[] bytes = await Write(writer, Order, order);

        Assert.Equal("00000000010E0202", Convert.ToHexString(bytes));
        Assert.Equal(new(Order, order), await reader.ToConnectDataAsync("orders", bytes, default));
        await Assert.ThrowsAsync<DataException>(() => Write(writer, Schema.String, "incompatible"));
        await Assert.ThrowsAsync<DataException>(async () =>
            await reader.ToConnectDataAsync("orders", Convert.FromHexString("00000000630E"), default)
        );
        await Assert.ThrowsAsync<DataException>(async () => await reader.ToConnectDataAsync("orders", bytes[..6], default));
        await Assert.ThrowsAsync<DataException>(() => Read(reader, "{\"json\":1}"));
    }

    [Fact]
    public async Task NaN_has_the_bits_of_Java_in_Avro()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        using Converter avro = Create("Avro", $"schema.registry.url={kafka.SchemaRegistryUrl}");
        Schema pair = Schema.Struct(("a", Schema.Float32), ("b", Schema.Float64));

        byte[] bytes = await Write(avro, pair, new Struct(pair, [float.NaN, double.NaN]));

        Assert.Equal("0000C07F000000000000F87F", Convert.ToHexString(bytes[5..]));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_registry_that_is_down_is_a_passing_failure()
    {
        using Converter avro = Create("Avro", $"schema.registry.url=http://127.0.0.1:{FreePorts.NextRange(1)}", "max.retries=0");

        await Assert.ThrowsAsync<RetriableException>(() => Write(avro, Schema.String, "good"));
    }

    private static Converter Create(string name, params string[] settings) =>
        new ConnectPlugins().CreateConverter(name, Settings(settings), ConverterRoles.Value);

    private static async Task<SchemaAndValue> Read(Converter converter, string text) =>
        await converter.ToConnectDataAsync("orders", Encoding.UTF8.GetBytes(text), default);

    private static async Task<byte[]> Write(Converter converter, Schema? schema, object value)
    {
        ArrayBufferWriter<byte> bytes = new();
        Assert.True(await converter.FromConnectDataAsync("orders", schema, value, bytes, default));
        return bytes.WrittenSpan.ToArray();
    }
}
