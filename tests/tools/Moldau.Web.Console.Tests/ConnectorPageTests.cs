using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Operations.Connectors;
using Moldau.Runtime;
using Moldau.Testing;

namespace Moldau.Web.Tests;

public sealed class ConnectorPageTests
{
    private static readonly string Address = $"connector?name={Uri.EscapeDataString(JavaWorker.Name)}";

    [Theory]
    [InlineData("skipped_records", "running, has skipped")]
    [InlineData("skipping_all_seconds", "skipping all records")]
    [InlineData("missed_records", "running, has missed")]
    public async Task A_running_sink_that_leaves_records_out_is_shown_as_such(string gauge, string state)
    {
        JavaWorker worker = new()
        {
            TaskState = "RUNNING",
            Gauges = new() { [gauge] = 1 },
        };
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(options: new() { Connect = worker.Open() });

        Assert.Contains(state, await cluster.Browser.PageAsync("connectors"));
        Assert.Contains(state, await cluster.Browser.PageAsync(Address));
    }

    [Fact]
    public async Task A_failed_task_is_shown_with_its_root_cause_and_the_lag_of_its_sink()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(options: new() { Connect = new JavaWorker().Open() });
        await cluster.Kafka.ProduceAsync("orders", "1", "an order");
        await cluster.CommitAsync($"connect-{JavaWorker.Name}", "orders", 0);
        const string Cause = "ConnectException: Exiting Caused by: [hidden] is refused";

        string list = await cluster.Browser.PageAsync("connectors"),
            page = await cluster.Browser.PageAsync(Address);

        Assert.Equal([JavaWorker.Name, "JdbcSinkConnector", "failed", "0 of 1", "1", Cause], Assert.Single(PageText.Rows(list)));
        Assert.Equal(["task 0", "failed", "w:8083", Cause], PageText.Rows(page)[1]);
        Assert.Contains("Lag (records) 1", PageText.Of(page), StringComparison.Ordinal);
        Assert.DoesNotContain(JavaWorker.Password, list + page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incomplete_table_is_shown_with_its_cause()
    {
        var table = new JsonObject
        {
            ["name"] = "public.orders",
            ["state"] = "INCOMPLETE",
            ["cause"] = $"{JavaWorker.Password} is refused",
        };
        var worker = new JavaWorker { TaskState = "RUNNING", Tables = new JsonArray(table) };
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(options: new() { Connect = worker.Open() });

        string page = await cluster.Browser.PageAsync(Address);

        Assert.Equal(["public.orders", "incomplete", "[hidden] is refused"], PageText.Rows(page)[2]);
    }

    [Fact]
    public async Task Connectors_need_Describe_on_the_cluster_and_their_forms_Alter()
    {
        Dictionary<string, string> configuration = new()
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Configuration = configuration });
        var worker = new JavaWorker();
        await using var console = new WebConsole(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(kafka.BootstrapServers),
            TimeProvider.System,
            NullLogger.Instance,
            new ConsoleOptions { Connect = worker.Open() }
        );
        using var browser = new Browser(console.Url);
        (string, string)[] acl = [("user", "ANONYMOUS"), ("resource", "cluster")];
        await browser.ActAsync("add-permission", [.. acl, ("operation", "describe,alter")]);
        Assert.Equal(HttpStatusCode.OK, (await browser.ActAsync("pause-connector", ("name", JavaWorker.Name))).Status);

        await browser.ActAsync("add-permission", [.. acl, ("operation", "alter"), ("permission", "deny")]);

        Assert.Contains("paused", await browser.PageAsync(Address), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await browser.ActAsync("resume-connector", ("name", JavaWorker.Name))).Status);
        Assert.Equal(["pause"], worker.Orders);
    }

    [Theory]
    [InlineData("connection.password", "p@ss w/rd", "login p@ss w/rd, or p%40ss%20w%2Frd", "login [hidden], or [hidden]")]
    [InlineData(
        "connection.url",
        "jdbc:postgresql://db/shop?user=a&password=s3cret",
        "No driver for jdbc:postgresql://db/shop?user=a&password=s3cret",
        "No driver for jdbc:postgresql://db/shop?user=a&password=[hidden]"
    )]
    [InlineData("connection.uri", "mongodb://app:s3cret@db/shop", "app has sent s3cret", "app has sent [hidden]")]
    [InlineData(
        "connection.uri",
        "${file:/secrets:uri}",
        "cannot reach https://app:s3/cr@t@db/shop",
        "cannot reach https://app:[hidden]@db/shop"
    )]
    [InlineData("url", "x", "jdbc:oracle:thin:app/s3cret@db:1521", "jdbc:oracle:thin:app/[hidden]@db:1521")]
    [InlineData("url", "x", "Server=db;Pwd={a;b};User=app", "Server=db;Pwd={[hidden]};User=app")]
    [InlineData(
        "consumer.override.sasl.jaas.config",
        "Plain required username=\"a\" password=\"s3 cret\";",
        "found 's3 cret'",
        "found '[hidden]'"
    )]
    [InlineData("basic.auth.user.info", "app:s3cret", "401 for s3cret", "401 for [hidden]")]
    [InlineData("ssl.private.key", "first line\nsecond line", "bad key first line\nsecond line", "bad key [hidden]")]
    [InlineData("topics", "orders", "http://db:8080/orders fails", "http://db:8080/orders fails")]
    public void A_trace_loses_the_secrets_of_its_connector_and_the_credentials_of_URLs(string key, string value, string trace, string cause)
    {
        var status = new JsonObject
        {
            ["connector"] = new JsonObject { ["state"] = "FAILED", ["trace"] = trace },
        };

        var connector = ConnectorStatus.Read("a", status, new JsonObject { ["config"] = new JsonObject { [key] = value } });

        Assert.Equal(cause, connector.Own.Cause);
    }
}
