using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Avro.Generic;
using Avro.IO;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Operations.Registries;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Schemas;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests;

/// <summary>
/// Sends values of every logical type, as people type them, through <c>moldau produce</c>, and reads them with the libraries of Apache Avro
/// and Google. <c>MOLDAU_MINUTES</c> runs each test with further seeds, from <c>MOLDAU_FIRST_SEED</c> on.
/// </summary>
public sealed partial class LogicalTypeTests(MoldauCli cli, ITestOutputHelper output) : IAsyncLifetime
{
    private const int Lines = 300,
        PrefixBytes = 5;

    private readonly RegistryServer registry = new(
        new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
        ClientOptions.For(cli.Bootstrap),
        TimeProvider.System,
        NullLogger.Instance
    );

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => registry.DisposeAsync();

    [Fact]
    public Task Avro_values_are_stored_as_meant_or_refused() =>
        ForSeedsAsync(async random =>
        {
            LogicalField[] fields = new LogicalValues(random).Fields();
            bool[] areOptional = [.. fields.Select(_ => random.Next(2) == 0)];
            string RecordOf(Func<LogicalField, string> type) =>
                $$"""{"type":"record","name":"R","fields":[{{string.Join(',', fields.Select((field, i) =>
                    $$"""{"name":"f{{i}}","type":{{(areOptional[i] ? $"[\"null\",{type(field)}]" : type(field))}}}"""))}}]}""";
            TypedValue[][] columns = [.. fields.Select(static field => Accepted(SchemaType.Avro, field.Schema, field.Next))];
            string[] lines =
            [
                .. Enumerable
                    .Range(0, Lines)
                    .Select(row => $"{{{string.Join(',', columns.Select((column, i) => $"\"f{i}\":{column[row].Json}"))}}}"),
            ];

            byte[][] stored = await StoreAsync(SchemaType.Avro, RecordOf(static field => field.Schema), lines);

            var schema = Avro.Schema.Parse(
                RecordOf(static field => field.IsKnown ? field.Schema : LogicalName().Replace(field.Schema, ""))
            );
            var reader = new GenericDatumReader<GenericRecord>(schema, schema);
            foreach ((int row, byte[] data) in stored.Index())
            {
                GenericRecord record = reader.Read(null!, new BinaryDecoder(new MemoryStream(data)));
                foreach ((int i, TypedValue[] column) in columns.Index())
                    Assert.Equal((column[row].Json, Comparable(column[row].Meaning)), (column[row].Json, Comparable(record.GetValue(i))));
            }
        });

    [Fact]
    public Task Protobuf_times_are_stored_as_meant_or_refused() =>
        ForSeedsAsync(async random =>
        {
            const string Schema = """
                syntax = "proto3";
                import "google/protobuf/duration.proto";
                import "google/protobuf/timestamp.proto";
                message M { google.protobuf.Timestamp at = 1; google.protobuf.Duration took = 2; }
                """;
            var values = new LogicalValues(random);
            TypedValue[] lines = Accepted(SchemaType.Protobuf, Schema, () =>
            {
                TypedValue at = values.Timestamp(9);
                long took = random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64);
                string json = string.Create(CultureInfo.InvariantCulture, $$"""{"at":{{at.Json}},"took":"{{took / 1e9m}}s"}""");
                return new(json, at.Meaning is long nanos ? ((Int128)nanos, (Int128)took) : null);
            });

            byte[][] stored = await StoreAsync(SchemaType.Protobuf, Schema, [.. lines.Select(static line => line.Json)]);

            foreach ((TypedValue line, byte[] data) in lines.Zip(stored))
            {
                // The first byte is the index of the message.
                using var input = new CodedInputStream(data[1..]);
                (Timestamp at, Duration took) = (Read<Timestamp>(input), Read<Duration>(input));
                object read = (((Int128)at.Seconds * 1_000_000_000) + at.Nanos, ((Int128)took.Seconds * 1_000_000_000) + took.Nanos);
                Assert.Equal(line, line with { Meaning = read });
            }
        });

    [Fact]
    public async Task Json_is_stored_as_typed_and_gets_a_warning_if_its_schema_forbids_it()
    {
        string topic = await RegisterAsync(SchemaType.Json, """{"type":"object","properties":{"price":{"type":"number"}}}""");
        string[] lines = ["""{"price":12345678901234567890.10,"day":"04.03.2026"}""", """{"price":"19,99"}"""];
        Finished run = (await cli.RunWithInputAsync(string.Join('\n', lines), "produce", topic, "--value-schema", topic)).Succeeded();
        Assert.Contains("line 2: the JSON is sent as it is", run.Errors, StringComparison.Ordinal);
        Assert.Equal(lines, (await ReadAsync(topic)).Select(Encoding.UTF8.GetString));
    }

    [Theory]
    [InlineData("""{"type":"int","logicalType":"date"}""", "2026-03-04", "\"2026-03-04\"")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A","B"]}""", "B", "\"B\"")]
    [InlineData("""["null","string"]""", "17", "\"17\"")]
    [InlineData("""["null","string"]""", "say \"ž\"", "\"say \\\"ž\\\"\"")]
    public void A_single_string_needs_no_quotes_because_it_is_decoded_without_them(string schema, string bare, string quoted)
    {
        RecordEncoder encoder = EncoderOf(SchemaType.Avro, schema);
        Assert.Equal(encoder.Encode(Encoding.UTF8.GetBytes(quoted)).Span, encoder.Encode(Encoding.UTF8.GetBytes(bare)).Span);
    }

    // For a value that its type cannot store, the warning that it is truncated counts as a refusal.
    private static RecordEncoder EncoderOf(SchemaType type, string schema) =>
        new(new RegisteredSchema(1, ParsedSchema.Parse(type, schema), []))
        {
            Warn = static warning =>
            {
                if (warning.EndsWith("is truncated", StringComparison.Ordinal))
                    throw new SchemaDataException(warning);
            },
        };

    // A refusal ends the command, so the values without a meaning go to its encoder in this process.
    private static TypedValue[] Accepted(SchemaType type, string schema, Func<TypedValue> next)
    {
        RecordEncoder encoder = EncoderOf(type, schema);
        List<TypedValue> accepted = [];
        while (accepted.Count < Lines)
        {
            TypedValue value = next();
            if (value.Meaning is not null)
                accepted.Add(value);
            else
                Assert.True(
                    Record.Exception(() => encoder.Encode(Encoding.UTF8.GetBytes(value.Json))) is SchemaDataException,
                    $"{value.Json} is not refused for {schema}"
                );
        }

        return [.. accepted];
    }

    private static object? Comparable(object? value) =>
        value switch
        {
            GenericFixed bytes => Convert.ToHexString(bytes.Value),
            byte[] bytes => Convert.ToHexString(bytes),
            Avro.AvroDecimal number => (number.UnscaledValue, number.Scale),
            _ => value,
        };

    private static T Read<T>(CodedInputStream input)
        where T : IMessage, new()
    {
        var message = new T();
        input.ReadTag();
        input.ReadMessage(message);
        return message;
    }

    private static double Setting(string name, double standard) =>
        Environment.GetEnvironmentVariable(name) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : standard;

    private async Task ForSeedsAsync(Func<Random, Task> check)
    {
        long began = TimeProvider.System.GetTimestamp();
        int seed = (int)Setting("MOLDAU_FIRST_SEED", 1);
        do
        {
            output.WriteLine($"seed {seed}");
            await check(new Random(seed++));
        } while (TimeProvider.System.GetElapsedTime(began).TotalMinutes < Setting("MOLDAU_MINUTES", 0));
    }

    // Returns the data of the records without the id of their schema. What is decoded and produced again must be the same.
    private async Task<byte[][]> StoreAsync(SchemaType type, string schema, string[] lines)
    {
        const string Again = """
            set -o pipefail
            "$0" consume "$1" --to end --decode | "$0" produce "$1" --value-schema "$1"
            """;
        string topic = await RegisterAsync(type, schema);
        Assert.Empty((await cli.RunWithInputAsync(string.Join('\n', lines), "produce", topic, "--value-schema", topic)).Succeeded().Errors);
        Assert.Empty((await cli.ShellAsync(Again, topic)).Succeeded().Errors);
        byte[][] stored = await ReadAsync(topic);
        Assert.Equal(stored[..lines.Length], stored[lines.Length..]);
        return stored[..lines.Length];
    }

    // Returns the name of a new subject, which is also that of the topic.
    private async Task<string> RegisterAsync(SchemaType type, string schema)
    {
        string subject = MoldauCli.NewName("logical");
        using var schemas = new Confluent.SchemaRegistry.CachedSchemaRegistryClient(
            new Confluent.SchemaRegistry.SchemaRegistryConfig { Url = registry.Url }
        );
        await schemas.RegisterSchemaAsync(
            subject,
            new Confluent.SchemaRegistry.Schema(schema, System.Enum.Parse<Confluent.SchemaRegistry.SchemaType>($"{type}"))
        );
        return subject;
    }

    private async Task<byte[][]> ReadAsync(string topic) =>
        [
            .. MoldauCli
                .Lines((await cli.RunAsync("consume", topic, "--to", "end", "--format", "json")).Succeeded())
                .Select(static record =>
                    record.TryGetProperty("valueBase64", out JsonElement bytes)
                        ? bytes.GetBytesFromBase64()
                        : Encoding.UTF8.GetBytes(record.GetProperty("value").GetString()!)
                )
                .Select(static data => data[PrefixBytes..]),
        ];

    [GeneratedRegex(""","logicalType":"[a-z-]+["]""")]
    private static partial Regex LogicalName();
}
