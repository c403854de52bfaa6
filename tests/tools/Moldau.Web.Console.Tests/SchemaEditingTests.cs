using System.Net;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;

namespace Moldau.Web.Tests;

/// <summary>Changes schemas in the console, and writes records with them.</summary>
public abstract class SchemaEditingTests(ClusterSource clusters)
{
    private const string Topic = "orders",
        Subject = $"{Topic}-value";

    [Fact]
    public async Task A_schema_is_checked_registered_and_deleted()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        Browser browser = cluster.Browser;
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(browser, "register-schema", Order("long"))).Status);
        Assert.Contains(
            "\"type\": \"long\"",
            PageText.Of(await browser.PageAsync($"edit-schema?subject={Subject}")),
            StringComparison.Ordinal
        );

        string refusal = (await SendAsync(browser, "check-schema", Order("string"))).Page;
        Assert.Contains("would refuse it", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("errorType", refusal, StringComparison.Ordinal);
        (HttpStatusCode status, string page) = await SendAsync(browser, "register-schema", Order("string"));
        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains(Order("string"), PageText.Of(page), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await SendAsync(browser, "register-schema", "{")).Status);

        await browser.ActAsync("set-compatibility", ("subject", Subject), ("level", "none"));
        Assert.Contains(
            "valid, and compatible",
            (await SendAsync(browser, "check-schema", Order("string"))).Page,
            StringComparison.Ordinal
        );
        Assert.Equal("1", PageText.Rows(await browser.PageAsync("schemas"))[0][1]);
        Assert.Contains(
            "Changes since version 1",
            (await SendAsync(browser, "register-schema", Order("string"))).Page,
            StringComparison.Ordinal
        );

        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await browser.ActAsync("delete-schema", ("subject", Subject), ("confirmed", "other"))).Status
        );
        page = (await browser.ActAsync("delete-schema", ("subject", Subject), ("version", "2"), ("confirmed", Subject))).Page;
        Assert.Equal("1", PageText.Rows(page)[0][1]);
        Assert.Empty(PageText.Rows((await browser.ActAsync("delete-schema", ("subject", Subject), ("confirmed", Subject))).Page));
    }

    [Fact]
    public async Task A_console_without_a_registry_says_how_to_get_one()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        (HttpStatusCode status, string page) = await SendAsync(cluster.Browser, "register-schema", Order("long"));
        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("--registry", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_for_an_Avro_topic_is_encoded_so_that_the_deserializer_of_Confluent_reads_it()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        await SendAsync(cluster.Browser, "register-schema", Order("long"));
        Assert.Contains(
            $"{Subject}: Avro Order",
            PageText.Of(await cluster.Browser.PageAsync($"topic?name={Topic}")),
            StringComparison.OrdinalIgnoreCase
        );

        await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("key", "17"), ("value", """{"id": 42}"""));
        var written = Assert.Single(await cluster.ReadAllAsync(Topic));
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = cluster.RegistryUrl });
        var context = new SerializationContext(MessageComponentType.Value, Topic);
        GenericRecord read = await new AvroDeserializer<GenericRecord>(registry).DeserializeAsync(
            written.ValueBytes,
            isNull: false,
            context
        );
        Assert.Equal(("17", 42L), (written.Key, (long)read["id"]));
    }

    [Theory]
    [InlineData("Avro", """{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}""", """{"id":"x"}""")]
    [InlineData("Protobuf", """syntax = "proto3"; message Order { int32 id = 1; }""", """{"di":1}""")]
    [InlineData("Json", """{"type":"object"}""", """{"id":""")]
    public async Task A_value_that_does_not_match_the_schema_is_only_written_as_typed(string type, string schema, string wrong)
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        await SendAsync(cluster.Browser, "register-schema", schema, type);

        (HttpStatusCode status, string page) = await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", wrong));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains($"does not match the latest schema of {Subject}", page, StringComparison.Ordinal);
        Assert.Contains($"\n{wrong}", PageText.Of(page), StringComparison.Ordinal);
        page = (await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", """{"id":7}"""))).Page;
        Assert.Contains($"version 1 of {Subject}", page, StringComparison.Ordinal);
        await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", wrong), ("plain", "1"));
        Assert.Equal(
            [wrong, """{"id":7}"""],
            PageText.Rows(await cluster.Browser.PageAsync($"records?topic={Topic}")).Select(static row => row[4])
        );
    }

    [Fact]
    public async Task A_schema_with_a_rule_is_refused_unless_the_rule_is_waived()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        using var http = new HttpClient();
        using var body = new StringContent(
            """{"schema":"\"string\"","ruleSet":{"domainRules":[{"name":"hide","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT"}]}}""",
            null,
            "application/json"
        );
        string versions = $"{cluster.RegistryUrl.TrimEnd('/')}/subjects/{Subject}/versions";
        (await http.PostAsync(versions, body, TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();

        (HttpStatusCode status, string page) = await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", "secret"));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("(ENCRYPT)", page, StringComparison.Ordinal);
        await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", "public"), ("waived-rules", "hide"));
        Assert.EndsWith("public", Assert.Single(await cluster.ReadAllAsync(Topic)).Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_string_for_a_decimal_is_a_number_unless_the_encoding_of_Avro_is_chosen()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        await SendAsync(cluster.Browser, "register-schema", """{"type":"bytes","logicalType":"decimal","precision":12,"scale":2}""");

        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", "\"n/a\""))).Status
        );
        await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", "\"19.99\""));
        await cluster.Browser.ActAsync("write-record", ("topic", Topic), ("value", "\"12\""), ("avro-encoding", "1"));
        Assert.Equal(
            [
                [0x07, 0xCF],
                "12"u8.ToArray(),
            ],
            (await cluster.ReadAllAsync(Topic)).Select(static record => record.ValueBytes![^2..])
        );
    }

    [Fact]
    public async Task A_value_that_would_be_truncated_is_written_only_without_the_stop_at_warnings()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        await SendAsync(cluster.Browser, "register-schema", """{"type":"int","logicalType":"date"}""");
        (string, string)[] fields = [("topic", Topic), ("value", "1970-01-02 10:00")];

        (HttpStatusCode status, string page) = await cluster.Browser.ActAsync("write-record", [.. fields, ("stop-at-warnings", "1")]);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("more precise than days", page, StringComparison.Ordinal);
        await cluster.Browser.ActAsync("write-record", fields);
        Assert.Equal(2, Assert.Single(await cluster.ReadAllAsync(Topic)).ValueBytes![^1]);
    }

    private static string Order(string type) => $$"""{"type":"record","name":"Order","fields":[{"name":"id","type":"{{type}}"}]}""";

    private static Task<(HttpStatusCode Status, string Page)> SendAsync(
        Browser browser,
        string action,
        string schema,
        string type = "Avro"
    ) => browser.ActAsync(action, ("subject", Subject), ("type", type), ("schema", schema));

    public sealed class OnMoldau() : SchemaEditingTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : SchemaEditingTests(kafka);
}
