using System.Text.Json;
using Moldau.Client;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Cli.Tests.Insight;

/// <summary>Tests <c>moldau client</c>, <c>moldau event</c> and <c>moldau topic top --partitions</c> against a node.</summary>
public sealed class InsightCommandTests(MoldauCli cli)
{
    private readonly string topic = MoldauCli.NewName("insight"),
        id = MoldauCli.NewName("shop");

    [Theory]
    [InlineData("client", "top", "--interval", "0")]
    [InlineData("client", "top", "--by", "colour")]
    [InlineData("client", "top", "--max", "0")]
    [InlineData("event", "list", "--kind", "member-jioned")]
    [InlineData("event", "list", "--from", "yesterday")]
    [InlineData("event", "list", "--last", "-1")]
    public async Task An_invalid_option_exits_with_2(params string[] arguments)
    {
        Finished run = await cli.RunAsync(arguments);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
    }

    [Fact]
    public async Task An_unknown_client_or_topic_exits_with_1()
    {
        Assert.Equal(1, (await cli.RunAsync("client", "describe", id)).ExitCode);
        Assert.Equal(1, (await cli.RunAsync("topic", "top", topic, "--partitions")).ExitCode);
    }

    [Fact]
    public async Task Refused_records_lead_to_their_client_and_the_limit()
    {
        (await cli.RunAsync("topic", "create", topic, "-c", "max.message.bytes=1000")).Succeeded();
        (await cli.RunWithInputAsync("a\nb\n", "produce", topic, "-X", $"client.id={id}")).Succeeded();
        Assert.Equal(1, (await cli.RunWithInputAsync(new string('x', 2000) + "\n", "produce", topic, "-X", $"client.id={id}")).ExitCode);

        JsonElement[] events = [.. (await cli.JsonAsync("event", "list", topic)).EnumerateArray()];
        Assert.Equal(["topic-created", "records-refused"], events.Select(static each => each.GetProperty("kind").GetString()));
        Assert.Equal(id, events[1].GetProperty("fields").GetProperty("client").GetString());
        Assert.Single((await cli.RunAsync("event", "list", id, "--warnings", "--from", "-1h", "--kind", "records-*")).Succeeded().Lines);
        Assert.Single((await cli.RunAsync("event", "list", topic, "--last", "1")).Succeeded().Lines);

        JsonElement client = Assert.Single((await cli.JsonAsync("client", "list", "--all", "--topic", topic)).EnumerateArray());
        Assert.Equal((id, 2), (client.GetProperty("clientId").GetString(), client.GetProperty("recordsIn").GetInt32()));
        Assert.NotEqual("unknown", client.GetProperty("software").GetString());
        Assert.Contains(
            "MESSAGE_TOO_LARGE\tmax.message.bytes\t1000",
            (await cli.RunAsync("client", "describe", id)).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_names_of_clients_cannot_control_the_terminal_or_forge_rows()
    {
        string name = $"{id}\u001b[2J\tx\ny";
        await using (KafkaClient client = KafkaClient.Create(ClientOptions.For(cli.Bootstrap) with { ClientId = name }))
            await client.Admin.Topics.CreateAsync([new(topic)], cancellation: TestContext.Current.CancellationToken);

        foreach (
            string[] arguments in (string[][])
                [
                    ["client", "list", "--all"],
                    ["client", "describe", name],
                    ["event", "list", topic],
                ]
        )
        {
            string output = (await cli.RunAsync(arguments)).Succeeded().Output;
            Assert.Contains($"{id}?[2J?x?y", output, StringComparison.Ordinal);
            Assert.DoesNotContain('\u001b', output);
        }
    }

    [Fact]
    public async Task Other_commands_keep_tabs_and_line_breaks_but_print_no_escapes()
    {
        string group = $"{id}\ta\r\nb\rc\u001b[2J\u009b",
            shown = $"{id}\ta\r\nb?c?[2J?";
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        (await cli.RunAsync("group", "reset", group, "--type", "consumer", "--topic", topic, "--to", "beginning")).Succeeded();
        foreach (
            string[] arguments in (string[][])
                [
                    ["group", "list"],
                    ["group", "describe", group],
                    ["group", "delete", group],
                ]
        )
            Assert.Contains(shown, (await cli.RunAsync(arguments)).Succeeded().Output, StringComparison.Ordinal);
        Assert.Contains(shown, (await cli.RunAsync("group", "delete", group)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partition_whose_leader_gives_no_report_does_not_look_idle()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.Client.Admin.Topics.CreateAsync([new(topic, 3, 1)], cancellation: TestContext.Current.CancellationToken);
        await kafka.StopNodeAsync(3);

        Finished run = await cli.RunAsync(
            "topic",
            "top",
            topic,
            "--partitions",
            "--interval",
            "0.1",
            "--timeout",
            "60",
            "--bootstrap",
            kafka.BootstrapServers
        );
        Assert.Equal(1, run.ExitCode);
        Assert.Equal(["-", "0", "0"], run.Lines.Select(static line => line.Split('\t')[3]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Top_shows_the_busy_client_and_the_busy_partition()
    {
        (await cli.RunAsync("topic", "create", topic, "--partitions", "3")).Succeeded();
        await using var load = await SteadyLoad.StartAsync(cli.Bootstrap, id, topic, partition: 1);

        JsonElement client = Assert.Single((await cli.JsonAsync("client", "top", "--topic", topic, "--by", "in")).EnumerateArray());
        Assert.Equal(id, client.GetProperty("clientId").GetString());
        Assert.True(client.GetProperty("bytesInPerSecond").GetDouble() > 0);

        JsonElement[] rows = [.. (await cli.JsonAsync("topic", "top", topic, "--partitions")).EnumerateArray()];
        Assert.Equal(
            [(1, 100), (0, 0), (2, 0)],
            rows.Select(static row => (row.GetProperty("partition").GetInt32(), row.GetProperty("percentOfTopic").GetInt32()))
        );
        Assert.True(rows[0].GetProperty("bytesInPerSecond").GetDouble() > 0);
    }
}
