using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Runs the commands for clusters against a single node.</summary>
public sealed class ClusterCommandTests(MoldauCli cli)
{
    [Fact]
    public async Task A_node_that_works_is_healthy()
    {
        JsonElement status = await cli.JsonAsync("cluster", "status");
        Assert.True(status.GetProperty("healthy").GetBoolean());
        Assert.Equal("up", status.GetProperty("brokers")[0].GetProperty("state").GetString());
        Assert.Equal("leader", status.GetProperty("quorum").GetProperty("nodes")[0].GetProperty("role").GetString());
        Assert.EndsWith(": healthy", (await cli.RunAsync("cluster", "status")).Succeeded().Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_broker_cannot_be_drained()
    {
        (await cli.RunAsync("topic", "create", MoldauCli.NewName("only"))).Succeeded();
        Finished run = await cli.RunAsync("cluster", "drain", "1", "--yes");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("nothing was moved", run.Errors, StringComparison.Ordinal);
        Finished unknown = await cli.RunAsync("cluster", "drain", "9", "--yes");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("no broker 9", unknown.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_ends_when_the_condition_holds_or_names_the_obstacle()
    {
        (await cli.RunAsync("cluster", "wait")).Succeeded();
        (await cli.RunAsync("cluster", "wait", "--can-stop")).Succeeded();
        Assert.Empty((await cli.JsonAsync("cluster", "wait", "--brokers", "1")).GetProperty("obstacles").EnumerateArray());
        Finished run = await cli.RunAsync("cluster", "wait", "--brokers", "2", "--limit", "0.001");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("1 broker instead of 2", run.Errors, StringComparison.Ordinal);
        Assert.Equal(4, (await cli.RunAsync("cluster", "wait", "--can-stop", "-b", $"127.0.0.1:{FreePorts.NextRange(1)}")).ExitCode);
    }

    [Fact]
    public async Task Brokers_above_an_id_are_not_unregistered_while_they_have_replicas()
    {
        (await cli.RunAsync("topic", "create", MoldauCli.NewName("only"))).Succeeded();
        Assert.Empty((await cli.JsonAsync("cluster", "drain", "--above", "1", "--yes")).GetProperty("moves").EnumerateArray());
        Assert.Empty((await cli.JsonAsync("cluster", "unregister", "--above", "1")).EnumerateArray());
        Finished run = await cli.RunAsync("cluster", "unregister", "--above", "0", "--dry-run");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("drain it first", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_broker_is_balanced()
    {
        Assert.Equal(["The cluster is balanced."], (await cli.RunAsync("cluster", "rebalance")).Succeeded().Lines);
        JsonElement plan = await cli.JsonAsync("cluster", "rebalance", "--dry-run");
        Assert.Equal((false, 0), (plan.GetProperty("complete").GetBoolean(), plan.GetProperty("moves").GetArrayLength()));
        (await cli.RunAsync("cluster", "rebalance", "--cancel")).Succeeded();
    }

    [Theory]
    [InlineData("cluster", "rebalance", "--throttle", "fast")]
    [InlineData("cluster", "rebalance", "--json")]
    [InlineData("cluster", "drain")]
    [InlineData("cluster", "drain", "1", "--above", "3")]
    [InlineData("cluster", "drain", "--above", "3", "--leaders-only")]
    [InlineData("cluster", "unregister")]
    [InlineData("cluster", "unregister", "--above", "3", "--controller")]
    [InlineData("cluster", "wait", "--brokers", "0")]
    [InlineData("cluster", "wait", "--brokers", "1", "--can-stop")]
    [InlineData("cluster", "voters", "add", "4")]
    [InlineData("cluster", "voters", "add", "4", "--address", "here")]
    public async Task An_invalid_command_line_changes_nothing(params string[] arguments) =>
        Assert.Equal(2, (await cli.RunAsync(arguments)).ExitCode);

    [Fact]
    public async Task Voters_are_listed_and_the_last_one_stays()
    {
        Assert.Equal(1, (await cli.JsonAsync("cluster", "voters"))[0].GetProperty("node").GetInt32());
        foreach (
            (string[] arguments, string expected) in ((string[], string)[])
                [
                    (["remove", "1"], "only voter"),
                    (["remove", "9"], "not a voter"),
                    (["add", "1", "--address", "127.0.0.1:1"], "already a voter"),
                    (["add", "9", "--address", "127.0.0.1:1"], "does not replicate"),
                ]
        )
        {
            Finished run = await cli.RunAsync(["cluster", "voters", .. arguments]);
            Assert.Equal(1, run.ExitCode);
            Assert.Contains(expected, run.Errors, StringComparison.Ordinal);
        }
    }
}
