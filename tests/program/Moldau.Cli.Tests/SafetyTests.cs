using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Mistyped commands and dry runs must not change anything.</summary>
public sealed class SafetyTests(MoldauCli cli)
{
    [Theory]
    [InlineData("--dry-rn", "topic", "delete", "any", "--dry-rn")]
    [InlineData("\u2013dry-run", "topic", "delete", "any", "\u2013dry-run")]
    [InlineData("--partitons", "topic", "create", "any", "--partitons", "3")]
    [InlineData("--frce", "group", "delete", "any", "--frce")]
    [InlineData("--nme", "config", "delete", "topic", "retention.ms", "--nme", "any")]
    [InlineData("--al", "topic", "describe", "any", "--al")]
    [InlineData("-x", "consume", "any", "-x")]
    public async Task An_unknown_option_is_not_taken_as_a_name(string option, params string[] arguments)
    {
        Finished run = await cli.RunAsync(arguments);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains($"has no command or option '{option}'", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Arguments_after_two_dashes_are_not_options()
    {
        string topic = "-" + MoldauCli.NewName("dash");
        (await cli.RunAsync("topic", "create", "--", topic)).Succeeded();
        (await cli.RunAsync("topic", "delete", "--", topic)).Succeeded();
    }

    [Fact]
    public async Task A_signal_ends_the_wait_for_a_password() =>
        Assert.Equal(130, (await cli.InterruptAsync("Password for", "user", "add", MoldauCli.NewName("user"))).ExitCode);

    [Fact]
    public async Task A_dry_run_deletes_nothing()
    {
        string topic = MoldauCli.NewName("dry"),
            group = MoldauCli.NewName("dry");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        (await cli.RunAsync("config", "set", "topic", "retention.ms=123456", "--name", topic)).Succeeded();
        (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--exit-at-end")).Succeeded();
        Assert.Equal([$"would delete {topic}"], (await cli.RunAsync("topic", "delete", topic, "--dry-run")).Succeeded().Lines);
        Assert.Equal([$"would delete {group}"], (await cli.RunAsync("group", "delete", group, "--dry-run")).Succeeded().Lines);
        Assert.Equal(
            [$"would forget {topic}-0"],
            (await cli.RunAsync("group", "forget", group, "--topic", topic, "--dry-run")).Succeeded().Lines
        );
        Assert.Equal(
            ["would delete retention.ms"],
            (await cli.RunAsync("config", "delete", "topic", "retention.ms", "--name", topic, "--dry-run")).Succeeded().Lines
        );
        Assert.Equal(1, (await cli.JsonAsync("topic", "trim", topic, "--before", "1", "--dry-run"))[0].GetProperty("begins").GetInt64());
        Assert.Equal(1, (await cli.RunAsync("topic", "delete", MoldauCli.NewName("none"), "--dry-run")).ExitCode);
        Assert.Equal(1, (await cli.RunAsync("group", "delete", MoldauCli.NewName("none"), "--dry-run")).ExitCode);

        Assert.Equal(["0", "1"], (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end")).Succeeded().Lines);
        Assert.Equal(2, (await cli.JsonAsync("group", "describe", group)).GetProperty("partitions")[0].GetProperty("committed").GetInt64());
        Assert.Contains((await cli.JsonAsync("config", "describe", "topic", "--name", topic)).EnumerateArray(), static each =>
            each.GetProperty("name").GetString() == "retention.ms"
        );
    }

    [Fact]
    public void Each_command_that_deletes_has_a_dry_run()
    {
        static IEnumerable<Command> Below(Command parent) => parent.Subcommands.SelectMany(static each => Below(each).Prepend(each));

        Command[] deleting =
        [
            .. Below(CommandTree.Root)
                .Where(static each =>
                    Regex.IsMatch(each.Name, "delete|remove|forget|trim|abort|terminate|unregister|detach|accept-gap|take-back")
                ),
        ];
        Assert.NotEmpty(deleting);
        Assert.All(deleting, static each => Assert.Contains(each.Options, static option => option.Name == "--dry-run"));
    }

    [Fact]
    public async Task One_wrong_name_keeps_the_others_from_being_deleted()
    {
        string topic = MoldauCli.NewName("kept"),
            none = MoldauCli.NewName("none");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        (await cli.RunAsync("group", "reset", topic, "--type", "consumer", "--topic", topic, "--to", "1")).Succeeded();
        string[][] commands =
        [
            ["group", "forget", topic, "--topic", $"{topic}:0,99"],
            ["group", "delete", topic, none],
            ["topic", "delete", topic, none],
        ];
        foreach (string[] command in commands)
        {
            Finished run = await cli.RunAsync(command);
            Assert.Equal((1, ""), (run.ExitCode, run.Output));
            Assert.Contains("OPERATION_NOT_ATTEMPTED", run.Errors, StringComparison.Ordinal);
        }

        Assert.Equal(1, (await cli.JsonAsync("group", "describe", topic)).GetProperty("partitions")[0].GetProperty("lag").GetInt64());
        Assert.Contains($"deleted {topic}", (await cli.RunAsync("topic", "delete", topic, none, topic, "--if-exists")).Succeeded().Lines);
    }

    [Fact]
    public async Task A_dry_run_sets_nothing()
    {
        string topic = MoldauCli.NewName("dry"),
            group = MoldauCli.NewName("dry"),
            none = MoldauCli.NewName("none");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--exit-at-end")).Succeeded();
        Assert.Equal([$"could create {none}"], (await cli.RunAsync("topic", "create", none, "--dry-run")).Succeeded().Lines);
        Assert.Equal(
            ["could set retention.ms"],
            (await cli.RunAsync("config", "set", "topic", "retention.ms=123456", "--name", topic, "--dry-run")).Succeeded().Lines
        );
        Assert.Equal(
            0,
            (await cli.JsonAsync("group", "reset", group, "--to", "beginning", "--dry-run"))[0].GetProperty("after").GetInt64()
        );

        Assert.Equal(1, (await cli.RunAsync("topic", "describe", none)).ExitCode);
        Assert.DoesNotContain((await cli.JsonAsync("config", "describe", "topic", "--name", topic)).EnumerateArray(), static each =>
            each.GetProperty("name").GetString() == "retention.ms"
        );
        Assert.Equal(2, (await cli.JsonAsync("group", "describe", group)).GetProperty("partitions")[0].GetProperty("committed").GetInt64());
    }

    // On a separate node: if the dry run did unregister the broker, all other tests would fail too.
    [Fact]
    public async Task A_dry_run_unregisters_nothing()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("dry")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(
            ["would unregister broker 1"],
            (await cli.RunAsync("cluster", "unregister", "1", "--dry-run", "--bootstrap", setup.Bootstrap)).Succeeded().Lines
        );
        Assert.Equal(
            1,
            (await cli.JsonAsync("cluster", "describe", "--bootstrap", setup.Bootstrap)).GetProperty("brokers").GetArrayLength()
        );
    }

    [Fact]
    public async Task A_change_takes_a_number_beyond_the_end_for_milliseconds_but_not_for_seconds()
    {
        const long FirstMs = 1_797_778_085_000;
        string topic = MoldauCli.NewName("beyond"),
            group = MoldauCli.NewName("beyond"),
            lines = string.Join('\n', Enumerable.Range(0, 3).Select(static i => $$"""{"value":"a","timestamp":{{FirstMs + i}}}"""));
        (await cli.RunAsync("topic", "create", topic, "--partitions", "1", "-c", "retention.ms=-1")).Succeeded();
        (await cli.RunWithInputAsync(lines, "produce", topic, "--format", "json")).Succeeded();
        (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--max", "1")).Succeeded();

        Finished reset = await cli.RunAsync("group", "reset", group, "--to", $"{FirstMs / 1000}");
        Assert.Equal(2, reset.ExitCode);
        Assert.Contains("to give a time, use 2026-12-20T14:48:05Z", reset.Errors, StringComparison.Ordinal);
        Assert.Equal(1, (await cli.RunAsync("topic", "trim", topic, "--before", $"{FirstMs / 1000}")).ExitCode);

        foreach (
            string[] command in (string[][])
                [
                    ["group", "reset", group, "--to"],
                    ["topic", "trim", topic, "--before"],
                ]
        )
        {
            Finished run = (await cli.RunAsync([.. command, $"{FirstMs + 2}", "--json"])).Succeeded();
            Assert.Contains("the time 2026-12-20 14:48:05.002 UTC", run.Errors, StringComparison.Ordinal);
            Assert.Equal(2, JsonElement.Parse(run.Output)[0].GetProperty(command[0] == "group" ? "after" : "begins").GetInt64());
        }
    }
}
