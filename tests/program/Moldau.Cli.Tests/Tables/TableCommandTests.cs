using System.Net;
using System.Text;
using System.Text.Json;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Tables;

/// <summary>Tests <c>moldau table</c> and the pages of the console against a node that runs a worker.</summary>
public sealed class TableCommandTests(TablesNode node) : IClassFixture<TablesNode>
{
    private const string Order = """{"customer":"ann","total":12.5}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_destination_that_is_not_allowed_fails_with_the_remedy_and_leaves_no_table()
    {
        string topic = await node.TopicWithAsync(Order);
        Finished refused = await node.RunAsync("table", "create", topic, "--to", node.PathOf("elsewhere"));
        Assert.Equal(1, refused.ExitCode);
        Assert.Matches("was not created: .*new/lake.*--tables LOCATION", refused.Errors);
        Assert.False(Directory.Exists(node.PathOf("elsewhere")));
        Assert.Equal(1, (await node.RunAsync("table", "describe", topic)).ExitCode);
    }

    [Theory]
    [InlineData("is no partitioning", "--partition-by", "week")]
    [InlineData("between 100 milliseconds and 1 hour", "--commit-interval", "7200")]
    [InlineData("is not FIELD=seconds", "--epoch", "total=days")]
    [InlineData("no field 'missing'", "--epoch", "missing=millis")]
    [InlineData("no such file", "--value-schema", "/there/is/no/such/file")]
    [InlineData("a folder, and no file", "--value-schema", ".")]
    [InlineData("come from a registry", "--value-format", "text", "--value-schema", "any.json")]
    public async Task An_invalid_definition_exits_with_2(string reason, params string[] options)
    {
        Finished run = await node.RunAsync(["table", "create", await node.TopicWithAsync(Order), "--to", "any", .. options]);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_or_folder_of_another_table_fails_and_leaves_no_table()
    {
        string first = await node.TopicWithAsync(Order),
            second = await node.TopicWithAsync(Order);
        (await node.CreateAsync(first)).Succeeded();
        await TablesNode.UntilRowsAsync(node.RunAsync, first, 1);
        Finished tried = await node.CreateAsync(first, "--dry-run");
        Assert.Equal(1, tried.ExitCode);
        Assert.StartsWith($"moldau: the table '{first}' exists", tried.Errors, StringComparison.Ordinal);
        tried = await node.RunAsync("table", "create", second, "--to", Path.Combine(node.Lake, first, "inner"), "--dry-run");
        Assert.Equal(1, tried.ExitCode);
        Assert.StartsWith($"moldau: the table '{first}' uses", tried.Errors, StringComparison.Ordinal);

        (await node.RunAsync("table", "delete", first)).Succeeded();
        Finished refused = await node.RunAsync("table", "create", second, "--to", Path.Combine(node.Lake, first));
        Assert.Equal(1, refused.ExitCode);
        Assert.Matches($"was not created: .*holds the topic '{first}'", refused.Errors);
        Assert.Equal(1, (await node.RunAsync("table", "describe", second)).ExitCode);
    }

    [Fact]
    public async Task A_table_without_the_fields_of_its_values_gets_a_warning_unless_that_was_asked_for()
    {
        string topic = await node.TopicWithAsync(Order, "no JSON"),
            record = node.PathOf($"{topic}.json");
        await File.WriteAllTextAsync(record, Order, Cancellation);
        Assert.Contains("nine in ten", await WarningsAsync(), StringComparison.Ordinal);
        Assert.Contains("Is it a record", await WarningsAsync("--value-schema", record), StringComparison.Ordinal);
        Assert.Contains("no schema in this registry", await WarningsAsync("--value-format", "registry"), StringComparison.Ordinal);
        Assert.Empty(await WarningsAsync("--value-format", "text"));
        Assert.Empty(await WarningsAsync("--value-format", "json"));

        async Task<string> WarningsAsync(params string[] options) =>
            (await node.CreateAsync(topic, ["--dry-run", .. options])).Succeeded().Errors;
    }

    [Fact]
    public async Task A_refused_user_is_told_the_missing_permission()
    {
        string topic = await node.TopicWithAsync(Order);
        string[] create = ["table", "create", topic, "--to", Path.Combine(node.Lake, topic)];
        Assert.Contains("Read on the topic '_moldau_tables' is needed", await RefusalAsync("table", "list"), StringComparison.Ordinal);
        (await node.RunAsync("acl", "add", "ann", "read", "topic:_moldau_table*", "group:moldau-table-*")).Succeeded();
        Assert.Contains($"Read on the topic '{topic}' is needed", await RefusalAsync(create), StringComparison.Ordinal);
        (await node.CreateAsync(topic)).Succeeded();
        Assert.Contains("needs Write on the topic '_moldau_tables'", await RefusalAsync("table", "pause", topic), StringComparison.Ordinal);

        async Task<string> RefusalAsync(params string[] arguments)
        {
            Finished run = await node.RunAsAsync("ann", arguments);
            Assert.Equal(1, run.ExitCode);
            return run.Errors;
        }
    }

    [Fact]
    public async Task A_user_who_loses_access_to_the_topic_stops_the_table_and_can_no_longer_change_it()
    {
        string topic = await node.TopicWithAsync(Order);
        (
            await node.RunAsync("acl", "add", "bob", "read,write", "topic:_moldau_table*", "group:moldau-table-*", $"topic:{topic}")
        ).Succeeded();
        (await node.RunAsAsync("bob", "table", "create", topic, "--to", Path.Combine(node.Lake, topic))).Succeeded();
        Assert.Contains("or Alter on the cluster", await RefusalAsync("alter", "--owner", "admin"), StringComparison.Ordinal);

        (await node.RunAsync("acl", "add", "bob", "read", $"topic:{topic}", "--deny")).Succeeded();
        // A new revision is checked at once.
        (await node.RunAsync("table", "resume", topic)).Succeeded();
        JsonElement paused = await TablesNode.UntilAsync(node.RunAsync, topic, static table =>
            table.GetProperty("state").GetString() == "paused"
        );
        Assert.Equal(
            ("User:bob", "access"),
            (paused.GetProperty("owner").GetString(), paused.GetProperty("problem").GetProperty("cause").GetString())
        );
        Assert.Contains($"moldau_table_access_lost{{table=\"{topic}\"}} 1", await TablesNode.ScrapeAsync(node.MetricsPort));
        Assert.Contains($"needs Read on the topic '{topic}'", await RefusalAsync("pause"), StringComparison.Ordinal);
        Assert.Contains($"needs Read on the topic '{topic}'", await RefusalAsync("delete"), StringComparison.Ordinal);

        Assert.Equal([$"altered {topic}"], (await node.RunAsAsync("admin", "table", "alter", topic, "--owner", "admin")).Succeeded().Lines);
        string[] events = (await node.RunAsync("event", "list", topic, "--kind", "table-changed")).Succeeded().Lines;
        Assert.Collection(
            events,
            static line => Assert.Matches("user bob, .* asked to create it .active, owner User:bob, destination ", line),
            static line => Assert.Contains("asked to resume it", line, StringComparison.Ordinal),
            static line => Assert.Matches("user admin, .* asked to alter it .active, owner User:admin", line)
        );

        async Task<string> RefusalAsync(params string[] arguments)
        {
            Finished run = await node.RunAsAsync("bob", ["table", .. arguments, topic]);
            Assert.Equal(1, run.ExitCode);
            return run.Errors;
        }
    }

    [Fact]
    public async Task A_topic_of_JSON_becomes_a_table_that_is_listed_measured_paused_and_deleted()
    {
        string topic = await node.TopicWithAsync(Order, Order, Order);
        Finished created = (await node.CreateAsync(topic)).Succeeded();
        Assert.Contains("proposed from 3 records", created.Output, StringComparison.Ordinal);
        Assert.Contains("total\tdouble", created.Lines);
        Assert.Equal($"created {topic}", created.Lines[^1]);

        await TablesNode.UntilRowsAsync(node.RunAsync, topic, 3);
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(node.Lake, topic), "*.parquet", SearchOption.AllDirectories));
        Assert.Contains((await node.RunAsync("table", "list")).Lines, line =>
            line.StartsWith($"{topic}\t{topic}\trunning\t3\t0\t", StringComparison.Ordinal)
        );
        string[] metrics = await TablesNode.ScrapeAsync(node.MetricsPort);
        Assert.Contains($"moldau_table_rows_total{{table=\"{topic}\"}} 3", metrics);
        Assert.Contains($"moldau_table_failing{{table=\"{topic}\"}} 0", metrics);
        Assert.Contains(metrics, line => line.StartsWith($"moldau_table_lag_seconds{{table=\"{topic}\"}} ", StringComparison.Ordinal));

        Assert.Equal([$"paused {topic}"], (await node.RunAsync("table", "pause", topic)).Succeeded().Lines);
        Assert.Equal([$"would delete {topic}"], (await node.RunAsync("table", "delete", topic, "--dry-run")).Succeeded().Lines);
        Assert.Matches(@"State +paused", (await node.RunAsync("table", "describe", topic)).Output);
        Assert.Equal([$"resumed {topic}"], (await node.RunAsync("table", "resume", topic)).Succeeded().Lines);
        Assert.Equal([$"deleted {topic}"], (await node.RunAsync("table", "delete", topic)).Succeeded().Lines);
        Assert.Equal(1, (await node.RunAsync("table", "pause", topic)).ExitCode);
        (await node.RunAsync("table", "delete", topic, "--if-exists")).Succeeded();
    }

    [Fact]
    public async Task The_status_of_the_cluster_names_a_table_whose_records_are_about_to_expire()
    {
        string topic = await node.TopicWithAsync(Order);
        (await node.CreateAsync(topic)).Succeeded();
        await TablesNode.UntilRowsAsync(node.RunAsync, topic, 1);
        (await node.RunAsync("table", "pause", topic)).Succeeded();
        await TablesNode.UntilAsync(node.RunAsync, topic, static table => table.GetProperty("state").GetString() == "paused");
        // The lag counts from when the worker sees the record. Its timestamp keeps retention from deleting it meanwhile.
        long writtenMs = DateTimeOffset.UtcNow.AddMinutes(30).ToUnixTimeMilliseconds();
        await ProduceLateAsync();
        (await node.RunAsync("topic", "alter", topic, "--config", "retention.ms=1000", "--yes")).Succeeded();

        await Visit.UntilAsync(async () =>
        {
            // The worker writes records until it has read of the pause.
            await ProduceLateAsync();
            return (await node.RunAsync("cluster", "status")).Output.Contains(
                $"  table-behind: Table {topic} is paused",
                StringComparison.Ordinal
            );
        });

        (await node.RunAsync("table", "delete", topic)).Succeeded();

        async Task ProduceLateAsync() =>
            (
                await node.RunWithInputAsync($$"""{"value":"late","timestamp":{{writtenMs}}}""", "produce", topic, "--format", "json")
            ).Succeeded();
    }

    [Fact]
    public async Task A_retry_replays_the_error_rows_that_fit_a_corrected_definition()
    {
        string topic = await node.TopicWithAsync("""{"at":1,"n":1}""", """{"at":2,"n":1.5}""", """{"at":3,"n":2}""", "no JSON"),
            file = node.PathOf($"{topic}.json");
        await File.WriteAllTextAsync(file, """{"properties":{"at":{},"n":{"type":"integer"}}}""", Cancellation);
        Assert.Contains(
            "at\ttimestamptz",
            (await node.CreateAsync(topic, "--value-schema", file, "--epoch", "at=millis")).Succeeded().Lines
        );
        await TablesNode.UntilRowsAsync(node.RunAsync, topic, 2);

        (await node.RunAsync("table", "delete", topic)).Succeeded();
        (await node.CreateAsync(topic, "--epoch", "at=millis", "--take-over")).Succeeded();
        Assert.Equal([$"retried {topic}: 1 error row resolved, 1 left"], (await node.RunAsync("table", "retry", topic)).Succeeded().Lines);
        Assert.Contains($"moldau_table_error_rows_total{{table=\"{topic}\"}} 2", await TablesNode.ScrapeAsync(node.MetricsPort));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_dry_run_reads_a_schema_file_of_Windows_makes_the_path_absolute_and_defines_nothing(string encoding)
    {
        string topic = await node.TopicWithAsync(Order),
            file = node.PathOf($"{topic}.json");
        const string Schema = "{\r\n\"type\": \"object\",\r\n\"properties\": {\"größe\": {\"type\": \"integer\"}}\r\n}\r\n";
        await File.WriteAllTextAsync(file, Schema, Encoding.GetEncoding(encoding), Cancellation);
        Finished run = await node.RunAsync("table", "create", topic, "--to", "lake/x", "--value-schema", file, "--dry-run", "--json");
        JsonElement proposal = JsonElement.Parse(run.Succeeded().Output);
        Assert.Contains("größe", ColumnsOf(proposal));
        Assert.EndsWith(
            Path.GetFullPath("lake/x").Replace('\\', '/'),
            proposal.GetProperty("destination").GetString(),
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await node.RunAsync("table", "describe", topic)).ExitCode);
    }

    [Fact]
    public async Task The_worker_reads_the_schemas_of_the_cluster_also_those_registered_later()
    {
        string topic = MoldauCli.NewName("avro");
        const string First = """{"name":"id","type":"int"}""";
        await using KafkaClient client = KafkaClient.Create(node.Bootstrap);
        await using var producer = new Producer(client);
        byte[] first = [0, 0, 0, 0, await RegisterAsync(topic, First), 2];
        await producer.ProduceAsync(new ProducerRecord(topic, default, first), Cancellation);
        Assert.Contains("id\tint", (await node.CreateAsync(topic)).Succeeded().Lines);
        await TablesNode.UntilRowsAsync(node.RunAsync, topic, 1);

        byte[] second = [0, 0, 0, 0, await RegisterAsync(topic, First + """,{"name":"added","type":"long","default":0}"""), 4, 6];
        await producer.ProduceAsync(new ProducerRecord(topic, default, second), Cancellation);
        Assert.Contains("added", ColumnsOf(await TablesNode.UntilRowsAsync(node.RunAsync, topic, 2)));
    }

    [Fact]
    public async Task The_console_escapes_names_and_shows_tables_only_to_those_who_may_read_the_definitions()
    {
        string topic = await node.TopicWithAsync("""{"<b>x</b>":1}""");
        (await node.CreateAsync(topic)).Succeeded();
        using var admin = new Browser(node.ConsoleUrl, "admin");
        await admin.LogInAsync(TablesNode.Password);
        string details = await admin.UntilAsync(PageText.LinkTo(await admin.PageAsync($"tables?q={topic}"), topic), "<b>x</b>");
        Assert.DoesNotContain("<b>x", details, StringComparison.Ordinal);
        await admin.UntilAsync($"topic?name={topic}", $"Its table {topic}");
        Assert.Equal(HttpStatusCode.NotFound, (await admin.OpenAsync("table?name=none")).Status);

        using var eve = new Browser(node.ConsoleUrl, "eve");
        await eve.LogInAsync(TablesNode.Password);
        Assert.Equal(HttpStatusCode.Forbidden, (await eve.OpenAsync("tables")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await eve.OpenAsync($"table?name={topic}")).Status);
    }

    [Fact]
    public async Task The_console_pauses_resumes_and_retries_a_table_for_those_who_may_change_it()
    {
        string topic = await node.TopicWithAsync("""{"id":1}""");
        (await node.CreateAsync(topic)).Succeeded();
        (await node.RunAsync("acl", "add", "bob", "read", "topic:_moldau_table*")).Succeeded();
        using Browser admin = new(node.ConsoleUrl, "admin"),
            bob = new(node.ConsoleUrl, "bob");
        await admin.LogInAsync(TablesNode.Password);
        await bob.LogInAsync(TablesNode.Password);
        Assert.Contains("action=\"pause-table?", await bob.PageAsync($"table?name={topic}"), StringComparison.Ordinal);
        foreach (string action in new[] { "pause-table", "resume-table", "retry-table" })
            Assert.Equal(HttpStatusCode.Forbidden, (await bob.ActAsync(action, ("name", topic))).Status);

        Assert.Matches("(?s)Resume.*State paused.*pause by User:admin", await ActAsync("pause-table"));
        Assert.Equal(HttpStatusCode.Conflict, (await admin.ActAsync("retry-table", ("name", topic))).Status);
        Assert.Contains("resume by User:admin", await ActAsync("resume-table"), StringComparison.Ordinal);
        Assert.Contains("retry by User:admin", await ActAsync("retry-table"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await admin.ActAsync("pause-table", ("name", "none"))).Status);

        async Task<string> ActAsync(string action) => PageText.Of((await admin.ActAsync(action, ("name", topic))).Page);
    }

    private static IEnumerable<string?> ColumnsOf(JsonElement table) =>
        table.GetProperty("columns").EnumerateArray().Select(static column => column.GetProperty("name").GetString());

    private async Task<byte> RegisterAsync(string topic, string fields)
    {
        string file = node.PathOf($"{topic}.avsc");
        await File.WriteAllTextAsync(file, $$"""{"type":"record","name":"Order","fields":[{{fields}}]}""", Cancellation);
        string[] login = ["--registry", node.RegistryUrl, "-X", $"basic.auth.user.info=admin:{TablesNode.Password}", "--json"];
        Finished run = await ChildProcess.RunAsync(
            MoldauCli.Executable,
            ["schema", "register", $"{topic}-value", file, .. login],
            token: Cancellation
        );
        return JsonElement.Parse(run.Succeeded().Output)[0].GetProperty("id").GetByte();
    }
}
