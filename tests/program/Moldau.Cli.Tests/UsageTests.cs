using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class UsageTests(MoldauCli cli)
{
    [Theory]
    [InlineData("topik", "topic")]
    [InlineData("prodce", "produce")]
    public async Task An_unknown_command_suggests_the_nearest_one(string word, string nearest)
    {
        Finished run = await cli.RunAsync(word);
        Assert.Equal(2, run.ExitCode);
        Assert.Equal("", run.Output);
        Assert.Contains($"did you mean '{nearest}'", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("produce")]
    [InlineData("create", "topic")]
    public async Task A_missing_command_exits_with_2_and_lists_the_commands(string expected, params string[] path)
    {
        Finished run = await cli.RunAsync(path);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Contains($"\n  {expected} <", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topic", "create")]
    [InlineData("topic", "alter", "any")]
    [InlineData("produce")]
    [InlineData("produce", "any", "--compression", "rar")]
    [InlineData("produce", "any", "--header", "nothing")]
    [InlineData("produce", "any", "--file", "/there/is/no/such/file")]
    [InlineData("consume", "any", "--from", "yesterday")]
    [InlineData("consume", "any", "--group", "g", "--partition", "0")]
    [InlineData("consume", "any", "--group-protocol", "consumer")]
    [InlineData("consume", "any", "--group", "g", "--group-protocol", "new")]
    [InlineData("consume", "any", "--share-group", "s", "--from", "beginning")]
    [InlineData("group", "list", "--type", "old")]
    [InlineData("group", "reset", "any")]
    [InlineData("config", "describe", "topic")]
    [InlineData("config", "describe", "cluster", "--name", "1")]
    [InlineData("config", "set", "topic", "--name", "any", "no-equals-sign")]
    [InlineData("topic", "list", "--bootstrap", "no where")]
    [InlineData("topic", "list", "--timeout", "0")]
    [InlineData("topic", "list", "--timeout", "NaN")]
    [InlineData("transaction", "list", "--older-than", "NaN")]
    [InlineData("cluster", "scrub", "--rate", "0")]
    [InlineData("topic", "accept-gap", "any", "--offsets", "9-1")]
    [InlineData("token", "create", "--max-hours", "-1")]
    [InlineData("produce", "any", "--batch-size", "65M")]
    [InlineData("start", "--listen", "here")]
    public async Task An_invalid_command_line_exits_with_2_and_a_reason(params string[] arguments)
    {
        Finished run = await cli.RunAsync(arguments);
        Assert.Equal(2, run.ExitCode);
        Assert.Equal("", run.Output);
        Assert.StartsWith("moldau: ", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--set", "num.partitons=3")]
    [InlineData("--set", "num.partitions=many")]
    [InlineData("--set", "listeners=nonsense")]
    public async Task An_invalid_configuration_exits_with_3_and_names_the_key(params string[] arguments)
    {
        Finished run = await cli.RunAsync(["start", "--data", cli.PathOf("never"), .. arguments]);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains(arguments[1].Split('=')[0], run.Errors, StringComparison.Ordinal);
        Assert.Single(run.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task An_unformatted_log_directory_exits_with_3()
    {
        string file = cli.PathOf("unformatted.properties");
        await File.WriteAllTextAsync(
            file,
            $"process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=127.0.0.1:2\nlog.dirs={cli.PathOf("unformatted")}\n",
            TestContext.Current.CancellationToken
        );
        Finished run = await cli.RunAsync("start", "--config", file);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("format", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_broker_exits_with_4_and_a_hint()
    {
        Finished run = await cli.RunAsync("topic", "list", "--bootstrap", $"127.0.0.1:{FreePorts.NextPair()}");
        Assert.Equal(4, run.ExitCode);
        Assert.Contains("--bootstrap", run.Errors, StringComparison.Ordinal);
        Assert.Single(run.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory]
    [InlineData]
    [InlineData("start")]
    [InlineData("topic")]
    [InlineData("topic", "create")]
    public async Task Help_shows_usage_and_examples(params string[] command)
    {
        Finished run = (await cli.RunAsync([.. command, "--help"])).Succeeded();
        Assert.Contains("Usage:", run.Output, StringComparison.Ordinal);
        Assert.Contains("Examples:", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bash", "complete -o default -F _moldau moldau")]
    [InlineData("zsh", "#compdef moldau")]
    [InlineData("fish", "complete -c moldau")]
    [InlineData("powershell", "Register-ArgumentCompleter")]
    public async Task Completion_prints_a_script_for_the_shell(string shell, string expected) =>
        Assert.Contains(expected, (await cli.RunAsync("completion", shell)).Succeeded().Output, StringComparison.Ordinal);

    [Fact]
    public async Task Completion_suggests_subcommands() =>
        Assert.Contains("create", (await cli.RunAsync("[suggest:13]", "moldau topic ")).Succeeded().Lines);
}
