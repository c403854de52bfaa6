using Moldau.Client.Consuming;
using Moldau.Commands.Records;
using Moldau.Operations;
using Moldau.Operations.Records;
using Moldau.Processes;
using Moldau.Protocol.Batches;

namespace Moldau.Cli.Tests;

/// <summary>Ranges, limits, filters and format strings of <c>moldau consume</c>.</summary>
public sealed class ConsumeSelectionTests(MoldauCli cli)
{
    [Fact]
    public async Task A_range_ends_before_an_offset_or_a_time()
    {
        string topic = MoldauCli.NewName("range");
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string[] records =
        [
            .. new[] { 4, 3, 2, 1 }.Select(hours =>
                $$"""{"value":"{{hours}}","timestamp":{{now.AddHours(-hours).ToUnixTimeMilliseconds()}}}"""
            ),
        ];
        (await cli.RunWithInputAsync(string.Join('\n', records), "produce", topic, "--format", "json")).Succeeded();
        Assert.Equal(["3", "2"], await ReadAsync(topic, "--from", "1", "--to", "3"));
        Assert.Equal(["3", "2"], await ReadAsync(topic, "--from", "-3h30m", "--to", "-1h30m"));
        Assert.Equal(["4", "3"], await ReadAsync(topic, "--to", "2"));
        // Offsets and times that the log does not have yet do not make the command wait.
        Assert.Equal(["1"], await ReadAsync(topic, "--from", "3", "--to", "100"));
        Assert.Equal(["4", "3"], await ReadAsync(topic, "--group", topic, "--to", "2"));
        Assert.Equal(["2", "1"], await ReadAsync(topic, "--group", topic, "--exit-at-end"));
    }

    [Fact]
    public async Task Positions_without_an_effect_get_a_warning()
    {
        string topic = MoldauCli.NewName("idle");
        (await cli.RunWithInputAsync("0\n1\n2\n", "produce", topic)).Succeeded();
        (await cli.RunAsync("topic", "trim", topic, "--before", "1")).Succeeded();
        (string Options, string[] Warnings)[] cases =
        [
            ("--from 0 --to 0", ["begins at offset 1", "the range is empty"]),
            ("--exit-at-end -X auto.offset.reset=earliest", ["--exit-at-end prints nothing", "auto.offset.reset=earliest"]),
            ($"--from-beginning --from 2 --to end --group {topic}", ["--from 2 is ignored"]),
            ($"--from 2999-01-01 --to end --group {topic}", ["has not come yet", "continues at its committed offsets"]),
        ];
        foreach ((string options, string[] warnings) in cases)
        {
            string errors = (await cli.RunAsync(["consume", topic, .. options.Split(' ')])).Succeeded().Errors;
            Assert.All(warnings, warning => Assert.Contains(warning, errors, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_time_limit_ends_the_wait_for_records()
    {
        string topic = MoldauCli.NewName("limit");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        Assert.Equal(["0", "1"], await ReadAsync(topic, "--from", "beginning", "--time-limit", "1"));
    }

    [Theory]
    [InlineData("--key a", true)]
    [InlineData("--key b --key a", true)]
    [InlineData("--key b", false)]
    [InlineData("--header from", true)]
    [InlineData("--header from=test --header kind=", true)]
    [InlineData("--header from=test --header none", false)]
    [InlineData("--header from=tes", false)]
    [InlineData("--grep ^(?i)ŽLUŤ", true)]
    [InlineData("--grep ŽLUŤ", false)]
    [InlineData("--grep [0-9]$ --key a --header from=test", true)]
    [InlineData("--grep [0-9]$ --key a --header from=other", false)]
    public void Records_are_selected_by_key_header_and_value(string options, bool isSelected)
    {
        var record = PrintedRecord.Of(
            new ConsumedRecord(
                new("topic", 0),
                0,
                "a"u8.ToArray(),
                "žluť 1"u8.ToArray(),
                [new RecordHeader("from", "test"u8.ToArray()), new RecordHeader("kind", ""u8.ToArray())]
            )
        );
        Assert.Equal(isSelected, RecordFilter.Of(CommandTree.Root.Parse($"consume any {options}"))!.Matches(record));
    }

    [Fact]
    public async Task The_maximum_and_the_last_records_count_those_that_are_selected()
    {
        string topic = MoldauCli.NewName("filter");
        (await cli.RunWithInputAsync("a:1\nb:2\na:3\nb:4\n", "produce", topic, "--key-separator", ":")).Succeeded();
        Assert.Equal(["2"], await ReadAsync(topic, "--from", "beginning", "--max", "1", "--key", "b"));
        Assert.Equal(["3"], await ReadAsync(topic, "--last", "1", "--exit-at-end", "--key", "a"));
    }

    [Fact]
    public async Task A_format_string_has_the_fields_of_kcat()
    {
        string topic = MoldauCli.NewName("format");
        string[] produce = ["produce", topic, "--key-separator", ":", "--null-marker", "NULL"];
        (await cli.RunWithInputAsync("ž:☃\nk:NULL\n", [.. produce, "--header", "a=1", "--header", "b=2"])).Succeeded();
        string[] lines = await ReadAsync(topic, "--to", "end", "--format", @"%t %p %o %k=%s (%K,%S) [%h] 100%%\x7c%d\n");
        Assert.Equal(
            [$"{topic} 0 0 ž=☃ (2,3) [a=1,b=2] 100%", $"{topic} 0 1 k= (1,-1) [a=1,b=2] 100%"],
            lines.Select(static line => line.Split('|')[0])
        );
        Assert.All(lines, static line => Assert.Matches("^20[0-9]{2}-[0-9-]+T[0-9:]+[.][0-9]{3}Z$", line.Split('|')[1]));
    }

    [Fact]
    public async Task Reading_to_the_end_in_a_group_ends_if_other_members_have_all_partitions()
    {
        string topic = MoldauCli.NewName("taken");
        (await cli.RunWithInputAsync("0\n", "produce", topic)).Succeeded();
        foreach (string protocol in (string[])["classic", "consumer"])
        {
            // The first member waits for a second record. A sticky assignor leaves it the only partition.
            const string script = """
                group="$1-$2"
                sticky=partition.assignment.strategy=cooperative-sticky
                "$0" consume "$1" --group "$group" --group-protocol "$2" --from beginning --time-limit 40 -X $sticky > "$3" &
                first=$!
                until grep -q 0 "$3"; do sleep 0.1; done
                "$0" consume "$1" --group "$group" --group-protocol "$2" --exit-at-end -X $sticky
                code=$?
                kill -TERM $first; wait $first
                exit $code
                """;
            Finished run = await cli.ShellAsync(script, topic, protocol, cli.PathOf($"{topic}-{protocol}"));
            Assert.Equal((0, ""), (run.ExitCode, run.Output));
            Assert.Contains("read all partitions", run.Errors, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("--format %q")]
    [InlineData("--format csv")]
    [InlineData(@"--format %s\q")]
    [InlineData(@"--format %s\x7")]
    public void A_format_without_a_meaning_is_refused(string option) =>
        Assert.NotEmpty(CommandTree.Root.Parse($"consume any {option}").Errors);

    [Theory]
    [InlineData("(")]
    [InlineData(@"(a)\1")]
    public void A_regular_expression_that_could_take_long_is_refused(string expression) =>
        Assert.Throws<UsageException>(() => RecordFilter.Of(CommandTree.Root.Parse(["consume", "any", "--grep", expression])));

    [Theory]
    [InlineData("--to", "soon")]
    [InlineData("--key", "a", "--share-group", "any")]
    public async Task An_invalid_selection_exits_with_2(params string[] options)
    {
        Finished run = await cli.RunAsync(["consume", "any", .. options]);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Contains(options[0], run.Errors, StringComparison.Ordinal);
    }

    private async Task<string[]> ReadAsync(string topic, params string[] options) =>
        (await cli.RunAsync(["consume", topic, .. options])).Succeeded().Lines;
}
