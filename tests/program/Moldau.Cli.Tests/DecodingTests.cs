using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Client;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Web;
using Moldau.Web.Schemas;
using ProducerRecord = Moldau.Client.Producing.ProducerRecord;
using RecordProducer = Moldau.Client.Producing.Producer;

namespace Moldau.Cli.Tests;

/// <summary>Reads records of Confluent's serializers with the command line and in the console.</summary>
public sealed class DecodingTests(MoldauCli cli) : IAsyncLifetime
{
    private const string Order = """
        {"type":"record","name":"Order","doc":"<script>alert(1)</script>","fields":[
        {"name":"number","type":"long"},
        {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":12,"scale":2}},
        {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
        {"name":"note","type":["null","string"],"default":null}]}
        """;

    private readonly string topic = MoldauCli.NewName("orders");
    private readonly HttpClient browser = new();
    private RegistryServer registry = null!;
    private WebConsole console = null!;
    private CachedSchemaRegistryClient schemas = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync()
    {
        var options = ClientOptions.For(cli.Bootstrap);
        registry = new RegistryServer(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            options,
            TimeProvider.System,
            NullLogger.Instance
        );
        console = new WebConsole(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            options,
            TimeProvider.System,
            NullLogger.Instance
        );
        schemas = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = registry.Url });
        browser.BaseAddress = new Uri(console.Url);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        browser.Dispose();
        schemas.Dispose();
        await console.DisposeAsync();
        await registry.DisposeAsync();
    }

    [Fact]
    public async Task Avro_is_printed_and_selected_as_text()
    {
        await ProduceAsync("17", await WriteAsync(1, "refused"));
        await ProduceAsync("18", await WriteAsync(long.MaxValue, null));
        const string First = """{"number":1,"price":12.50,"at":"2026-01-31T12:00:00.000Z","note":"refused"}""",
            Second = """{"number":9223372036854775807,"price":12.50,"at":"2026-01-31T12:00:00.000Z","note":null}""";
        Assert.Equal([First, Second], await ReadAsync("--format", "avro"));
        Assert.Equal([$"17\t{First}", $"18\t{Second}"], await ReadAsync("--decode", "--format", "key-value"));
        Assert.Equal([Second], await ReadAsync("--decode", "--key", "18"));
        Assert.Equal([Second], await ReadAsync("--decode", "--grep", "9223372036854775807"));
        JsonElement json = JsonElement.Parse((await ReadAsync("--decode", "--format", "json"))[0]);
        Assert.Equal(("17", 1), (json.GetProperty("key").GetString(), json.GetProperty("value").GetProperty("number").GetInt32()));
        Assert.Equal([First], await ReadAsync("--decode", "--max", "1", "-X", $"schema.registry.url={registry.Url}"));
        Assert.Equal(
            [Second],
            (await cli.RunAsync("consume", topic, "--last", "1", "--exit-at-end", "--decode", "--key", "18")).Succeeded().Lines
        );
        Assert.StartsWith("\0", (await ReadAsync())[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_is_printed_without_the_id()
    {
        byte[] value = await new JsonSerializer<Invoice>(schemas).SerializeAsync(new Invoice { Number = 5 }, Context);
        await ProduceAsync("1", value);
        Assert.Equal(["""{"Number":5}"""], await ReadAsync("--decode"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Decoded_emoji_are_printed_and_found(bool isAvro)
    {
        const string Note = "thanks 😀";
        await ProduceAsync(
            "1",
            isAvro
                ? await WriteAsync(123456789, Note)
                : await new JsonSerializer<Review>(schemas).SerializeAsync(new Review(123456789, Note), Context)
        );
        Assert.Contains(Note, Assert.Single(await ReadAsync("--decode", "--grep", "😀", "--format", "json")), StringComparison.Ordinal);
        Assert.Contains("123456789", await PageAsync($"records?topic={topic}&q={Uri.EscapeDataString("😀")}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_does_not_match_its_schema_is_printed_as_it_is()
    {
        byte[] value = await WriteAsync(1, null);
        await ProduceAsync("1", value[..8]);
        await ProduceAsync("1", [0, 127, 0, 0, 0, (byte)'x']);
        await ProduceAsync("1", "plain"u8.ToArray());
        Finished run = await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--decode", "--format", "json");
        Assert.Equal(1, run.ExitCode);
        Assert.Equal(3, run.Lines.Length);
        Assert.Contains(
            "offset 0: the value is not decoded: what follows the id does not match schema",
            run.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains("offset 1: the value is not decoded: there is no schema 2130706432", run.Errors, StringComparison.Ordinal);
        Assert.Equal("plain", JsonElement.Parse(run.Lines[2]).GetProperty("value").GetString());
        Assert.Contains(
            "there is no schema 2130706432",
            await PageAsync($"record?topic={topic}&partition=0&offset=1"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Lines_are_encoded_with_the_schema_of_a_subject()
    {
        await WriteAsync(0, null);
        string[] produce = ["produce", topic, "--value-schema", $"{topic}-value"];
        const string Line = """{"number":9007199254740993,"price":0.10,"at":"2026-01-31T12:00:00.000Z","note":"ž"}""";
        (await cli.RunWithInputAsync(Line, produce)).Succeeded();
        Assert.Equal([Line], await ReadAsync("--decode"));
        GenericRecord read = await new AvroDeserializer<GenericRecord>(schemas).DeserializeAsync(
            await ValueAsync(),
            isNull: false,
            Context
        );
        Assert.Equal((9007199254740993, "ž"), ((long)read["number"], (string)read["note"]));

        Finished refused = await cli.RunWithInputAsync($"{Line}\n{Line.Replace("\"ž\"", "1")}", produce);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("line 2: Order.note: 1 has none of the types", refused.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schema_with_a_rule_is_refused_unless_the_rule_is_waived()
    {
        const string Contract = """
            {"schema":"\"string\"","ruleSet":{"domainRules":[{"name":"hide","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT"}]}}
            """;
        using var body = new StringContent(Contract, Encoding.UTF8, "application/json");
        (
            await browser.PostAsync($"{registry.Url.TrimEnd('/')}/subjects/{topic}-value/versions", body, Cancellation)
        ).EnsureSuccessStatusCode();
        string[] produce = ["produce", topic, "--value-schema", $"{topic}-value"];
        Finished refused = await cli.RunWithInputAsync("secret", [.. produce, "--waive-rule", "other"]);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("'hide' (ENCRYPT)", refused.Errors, StringComparison.Ordinal);
        (await cli.RunWithInputAsync("public", [.. produce, "--waive-rule", "hide"])).Succeeded();
        Assert.Equal(["public"], await ReadAsync("--decode"));
    }

    [Fact]
    public async Task Blank_lines_are_not_encoded_and_other_encodings_are_refused()
    {
        await WriteAsync(0, null);
        string[] produce = ["produce", topic, "--value-schema", $"{topic}-value"];
        const string Line = """{"number":1,"price":0.10,"at":"2026-01-31T12:00:00.000Z","note":"é"}""";
        (await cli.RunWithInputAsync($"{Line}\n\n \n", produce)).Succeeded();

        string file = cli.PathOf(topic);
        await File.WriteAllBytesAsync(file, Encoding.Latin1.GetBytes($"\n{Line}\n"), Cancellation);
        Finished refused = await cli.RunAsync([.. produce, "--file", file]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("line 2: the byte 0xE9 is not UTF-8", refused.Errors, StringComparison.Ordinal);
        Assert.Equal([Line], await ReadAsync("--decode"));
    }

    [Fact]
    public async Task The_console_shows_and_searches_what_the_schema_says()
    {
        await ProduceAsync("17", await WriteAsync(123456789, "<script>alert(2)</script>"));
        await ProduceAsync("18", await WriteAsync(5, null));
        string list = await PageAsync($"records?topic={topic}&q=123456789");
        Assert.Contains("\"number\":123456789", PageText.Of(list), StringComparison.Ordinal);
        Assert.DoesNotContain("\"number\":5,", PageText.Of(list), StringComparison.Ordinal);
        Assert.Contains("\"number\":5,", PageText.Of(await PageAsync($"records?topic={topic}&key=18")), StringComparison.Ordinal);
        string record = await PageAsync($"record?topic={topic}&partition=0&offset=0");
        Assert.Contains("&lt;script&gt;alert(2)", record, StringComparison.Ordinal);
        Assert.Contains($", version 1 of {topic}-value</a>", record, StringComparison.Ordinal);
        string schema = await PageAsync($"schema?subject={topic}-value");
        Assert.Contains("&lt;script&gt;alert(1)", schema, StringComparison.Ordinal);
        foreach (string page in new[] { list, record, schema, await PageAsync("schemas?q=<script>alert(3)") })
            Assert.DoesNotContain("<script>alert", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_shows_what_has_changed_between_versions()
    {
        string subject = $"{topic}-value";
        await WriteAsync(0, null);
        string next = Order.Replace("""{"name":"number","type":"long"},""", "", StringComparison.Ordinal);
        await schemas.RegisterSchemaAsync(subject, new Confluent.SchemaRegistry.Schema(next, SchemaType.Avro));
        string page = await PageAsync($"schema?subject={subject}");
        Assert.Contains("Changes since version 1", page, StringComparison.Ordinal);
        Assert.Contains("<span class=\"bad\">-       &quot;name&quot;: &quot;number&quot;,</span>", page, StringComparison.Ordinal);
        Assert.Contains($"schema?subject={subject}\">{subject}</a>", await PageAsync($"schemas?q={topic}"), StringComparison.Ordinal);
        Assert.Contains(
            "There is no such schema",
            await PageAsync("schema?subject=none", HttpStatusCode.NotFound),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_record_of_5_MB_is_decoded()
    {
        string[] create = ["topic", "create", topic, "--config", "max.message.bytes=10M"];
        (await cli.RunAsync(create)).Succeeded();
        await ProduceAsync("1", await WriteAsync(1, new string('x', 5_000_000)));
        Assert.Equal(5_000_000, (await ReadAsync("--decode"))[0].Count(static letter => letter == 'x'));
        Assert.Contains("Avro, 4.8 MiB", await PageAsync($"record?topic={topic}&partition=0&offset=0"), StringComparison.Ordinal);
        await PageAsync($"records?topic={topic}");
    }

    private SerializationContext Context => new(MessageComponentType.Value, topic);

    private async Task<byte[]> WriteAsync(long number, string? note)
    {
        var record = new GenericRecord((RecordSchema)Avro.Schema.Parse(Order));
        record.Add("number", number);
        record.Add("price", new AvroDecimal(12.50m));
        record.Add("at", DateTime.Parse("2026-01-31T12:00:00Z", CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal));
        record.Add("note", note);
        return await new AvroSerializer<GenericRecord>(schemas).SerializeAsync(record, Context);
    }

    private async Task ProduceAsync(string key, byte[] value)
    {
        byte[] keyData = await new AvroSerializer<string>(schemas).SerializeAsync(key, new(MessageComponentType.Key, topic));
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using var producer = new RecordProducer(client, new() { RequestBytesMax = 10_000_000 });
        await producer.ProduceAsync(new ProducerRecord(topic, keyData, value) { Partition = 0 }, Cancellation);
    }

    private async Task<byte[]> ValueAsync()
    {
        using HttpResponseMessage answer = await browser.GetAsync($"value?topic={topic}&partition=0&offset=0", Cancellation);
        return await answer.Content.ReadAsByteArrayAsync(Cancellation);
    }

    private async Task<string[]> ReadAsync(params string[] options) =>
        (await cli.RunAsync(["consume", topic, "--from", "beginning", "--exit-at-end", .. options])).Succeeded().Lines;

    private async Task<string> PageAsync(string address, HttpStatusCode status = HttpStatusCode.OK)
    {
        using HttpResponseMessage answer = await browser.GetAsync(address, Cancellation);
        string page = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.StatusCode == status, $"{answer.StatusCode}: {page}");
        return page;
    }

    internal sealed record Review(long Number, string Note);

    internal sealed class Invoice
    {
        public int Number { get; set; }
    }
}
