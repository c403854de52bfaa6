using System.Text.Json.Nodes;
using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Tests.Diagnosing;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Connectors;

public sealed class ConnectorRuleTests
{
    [Theory]
    [InlineData("JdbcSink", """{"id":0,"state":"RUNNING"}""", "")]
    [InlineData("JdbcSink", """{"id":0,"state":"RESTARTING"}""", "")]
    [InlineData("JdbcSink", """{"id":0,"state":"RESTARTING","trace":"Retrying: no table"}""", "Warning connector-retrying")]
    [InlineData("JdbcSink", """{"id":0,"state":"RUNNING","trace":"No commit yet since: no table"}""", "Warning connector-retrying")]
    [InlineData("JdbcSink", """{"id":0,"state":"RUNNING","gauges":{"skipped_records":1}}""", "Warning connector-skipping")]
    [InlineData("JdbcSink", """{"id":0,"state":"RUNNING","gauges":{"missed_records":1}}""", "Critical connector-skipping")]
    [InlineData(
        "JdbcSink",
        """{"id":0,"state":"RUNNING","trace":"all were skipped","gauges":{"skipped_records":9,"skipping_all_seconds":59}}""",
        "Warning connector-skipping"
    )]
    [InlineData(
        "JdbcSink",
        """{"id":0,"state":"RUNNING","trace":"all were skipped","gauges":{"skipped_records":9,"skipping_all_seconds":60}}""",
        "Critical connector-skipping"
    )]
    [InlineData("JdbcSink", """{"id":0,"state":"RUNNING"},{"id":1,"state":"FAILED","trace":"x"}""", "Critical connector-failed")]
    [InlineData(DebeziumKeys.Class, """{"id":0,"state":"RUNNING","gauges":{"retained_wal_bytes":1000000}}""", "")]
    [InlineData(DebeziumKeys.Class, """{"id":0,"state":"RUNNING","gauges":{"retained_wal_bytes":2000000000}}""", "Warning connector-slot")]
    [InlineData(
        DebeziumKeys.Class,
        """{"id":0,"state":"RUNNING","tables":[{"name":"a.b","state":"INCOMPLETE"}]}""",
        "Critical connector-incomplete"
    )]
    [InlineData("Schedule", """{"id":0,"state":"RUNNING","gauges":{"pending_schedules":9,"endangered_schedules":0}}""", "")]
    [InlineData("Schedule", """{"id":0,"state":"RUNNING","gauges":{"endangered_schedules":1}}""", "Warning connector-schedules")]
    [InlineData("Schedule", """{"id":0,"state":"RUNNING","gauges":{"dead_schedules":1}}""", "Notice connector-schedules")]
    [InlineData("PostgresConnector", """{"id":0,"state":"FAILED","trace":"x"}""", "Critical connector-failed, Warning connector-slot")]
    public void A_connector_that_Connect_calls_running_is_judged_by_its_tasks(string plugin, string tasks, string findings)
    {
        using ConnectApi connect = new("user:hunter2@connect.example:8083", TimeSpan.FromSeconds(1), TimeProvider.System);
        ConnectorStatus connector = ConnectorStatus.Read(
            "shop",
            JsonNode.Parse($$"""{"connector":{"state":"RUNNING"},"tasks":[{{tasks}}]}"""),
            new JsonObject { ["config"] = new JsonObject { ["connector.class"] = plugin } }
        );
        Evidence evidence = RuleTests.Of([]);

        Diagnosis diagnosis = Doctor.Diagnose(
            evidence with
            {
                Connectors = [connector],
                Options = evidence.Options with { Connect = connect },
            }
        );

        Assert.Equal(findings, string.Join(", ", diagnosis.Findings.Select(static each => $"{each.Severity} {each.Rule}")));
        Assert.DoesNotContain("hunter2", diagnosis.ToJson().ToJsonString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("connect-shop", """{"id":0,"state":"RESTARTING","trace":"Retrying: no table"}""", "connector-retrying")]
    [InlineData("connect-shop", """{"id":0,"state":"RUNNING"}""", "group-rebalancing")]
    [InlineData("billing", """{"id":0,"state":"FAILED","trace":"x"}""", "connector-failed group-rebalancing")]
    public void The_rebalances_of_a_failing_sink_are_no_second_finding(string group, string task, string rules)
    {
        using ConnectApi connect = new("connect.example:8083", TimeSpan.FromSeconds(1), TimeProvider.System);
        JsonNode status = JsonNode.Parse($$"""{"type":"sink","connector":{"state":"RUNNING"},"tasks":[{{task}}]}""")!;
        Evidence evidence = RuleTests.Of([]);

        Diagnosis diagnosis = Doctor.Diagnose(
            evidence with
            {
                Connectors = [ConnectorStatus.Read("shop", status, null)],
                Groups = [new([new(group, ErrorCode.None, "PreparingRebalance", "consumer", "range", 1, [])], [], 30)],
                Options = evidence.Options with { Connect = connect },
            }
        );

        Assert.Equal(rules, string.Join(' ', diagnosis.Findings.Select(static each => each.Rule)));
    }

    [Theory]
    [InlineData("database.password", "x", true)]
    [InlineData("producer.override.sasl.jaas.config", "x", true)]
    [InlineData("aws.secret.access.key", "x", true)]
    [InlineData("value.converter.basic.auth.user.info", "a:b", true)]
    [InlineData("connection.url", "jdbc:postgresql://db/x?user=a&password=b", true)]
    [InlineData("schema.registry.url", "https://a:b@registry.example", true)]
    [InlineData("connection.url", "jdbc:postgresql://db:5432/x", false)]
    [InlineData("database.password", "${file:/run/db.properties:password}", false)]
    [InlineData("transforms.k.type", "ExtractField$Key", false)]
    public void Secrets_are_hidden(string key, string value, bool isHidden) =>
        Assert.Equal(isHidden ? ConnectorStatus.Hidden : value, ConnectorStatus.Shown(key, value));
}
