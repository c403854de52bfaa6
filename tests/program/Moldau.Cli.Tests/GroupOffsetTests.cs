using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>The lag of groups, new offsets for them, and the removal of members.</summary>
public sealed class GroupOffsetTests(MoldauCli cli)
{
    [Fact]
    public async Task The_lag_is_added_up_by_group_and_by_topic()
    {
        string one = MoldauCli.NewName("lag-1"),
            two = MoldauCli.NewName("lag-2");
        foreach (string topic in (string[])[one, two])
            await WriteAndReadAsync(topic, one, 3);
        (await cli.RunWithInputAsync("3\n4\n", "produce", one)).Succeeded();
        (await cli.RunWithInputAsync("3\n", "produce", two)).Succeeded();
        JsonElement group = Of(await cli.JsonAsync("group", "list", "--lag"), one).Single();
        Assert.Equal((3, "classic"), (group.GetProperty("lag").GetInt64(), group.GetProperty("type").GetString()));
        Assert.Equal(
            [(one, 2L), (two, 1L)],
            Of(await cli.JsonAsync("group", "list", "--by-topic"), one)
                .Select(static each => (each.GetProperty("topic").GetString()!, each.GetProperty("lag").GetInt64()))
        );
    }

    [Fact]
    public async Task Offsets_are_moved_copied_exported_and_imported()
    {
        string topic = MoldauCli.NewName("reset"),
            copy = MoldauCli.NewName("copy"),
            file = cli.PathOf(topic);
        await WriteAndReadAsync(topic, topic, 10);
        Assert.Equal(7, await ResetAsync(topic, "--by", "-3", "--dry-run"));
        Assert.Equal(7, await ResetAsync(topic, "--by", "-3"));
        Assert.Equal(0, await ResetAsync(topic, "--by", "-100"));
        Assert.Equal(10, await ResetAsync(topic, "--by", "9223372036854775807"));
        Assert.Equal(4, await ResetAsync(topic, "--to", "4"));
        Assert.Equal(4, await ResetAsync(copy, "--type", "consumer", "--from-group", topic));

        Assert.Equal([$"{topic},0,4"], (await cli.RunAsync("group", "export", topic)).Succeeded().Lines);
        Finished both = (await cli.RunAsync("group", "export", topic, copy)).Succeeded();
        Assert.Equal([$"{topic},{topic},0,4", $"{copy},{topic},0,4"], both.Lines);
        await File.WriteAllTextAsync(file, both.Output, TestContext.Current.CancellationToken);
        Assert.Equal(4, await ResetAsync(copy, "--from-file", file, "--dry-run"));
        // Apache Kafka's tool quotes long names; a spreadsheet may add a header, a mark and other line ends.
        await File.WriteAllTextAsync(
            file,
            $"topic;partition;offset\r\n\"{topic}\"; 0 ;6\r\n",
            System.Text.Encoding.Unicode,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(6, await ResetAsync(copy, "--from-file", file));

        await File.WriteAllTextAsync(file, $"{topic},0,5\n{topic},0,99\nother,{topic},0,1\n", TestContext.Current.CancellationToken);
        string warnings = (await cli.RunAsync("group", "reset", copy, "--from-file", file)).Succeeded().Errors;
        Assert.All(
            ["offset 99 is beyond the end of the log, so the new offset is 10", "line 2 replaces the offset 5", "ignored 1 line for other"],
            warning => Assert.Contains(warning, warnings, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Members_are_removed()
    {
        string topic = MoldauCli.NewName("leave");
        (await cli.RunWithInputAsync("0\n", "produce", topic)).Succeeded();
        // kill -9: the member leaves without a word, and its session lasts for 45 seconds.
        const string script = """
            "$0" consume "$1" --group "$1" --from beginning > "$2" & first=$!
            until grep -q 0 "$2"; do sleep 0.1; done
            kill -9 $first
            """;
        await cli.ShellAsync(script, topic, cli.PathOf(topic));
        JsonElement member = (await cli.JsonAsync("group", "members", topic))[0];
        string id = member.GetProperty("member").GetString()!;
        Assert.Equal([$"would remove {id}"], (await cli.RunAsync("group", "remove-member", topic, "--all", "--dry-run")).Succeeded().Lines);
        Finished unknown = await cli.RunAsync("group", "remove-member", topic, "nobody");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("nobody", unknown.Errors, StringComparison.Ordinal);
        Assert.Equal([$"removed {id}"], (await cli.RunAsync("group", "remove-member", topic, id)).Succeeded().Lines);
        Assert.Equal(0, (await cli.JsonAsync("group", "members", topic)).GetArrayLength());
    }

    [Theory]
    [InlineData("--to", "end", "--by", "1")]
    [InlineData("--by", "-1h")]
    [InlineData("--from-group", "no-such-group")]
    [InlineData("--from-file", "/there/is/no/such/file")]
    public async Task Offsets_that_cannot_be_found_are_refused(params string[] options)
    {
        Finished run = await cli.RunAsync(["group", "reset", "no-such-reader", .. options]);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.StartsWith("moldau: ", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_line_of_a_file_is_named()
    {
        string file = cli.PathOf(MoldauCli.NewName("offsets"));
        await File.WriteAllTextAsync(file, "lines,0,4\nlines,one,4\n", TestContext.Current.CancellationToken);
        Finished run = await cli.RunAsync("group", "reset", "any", "--from-file", file);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("line 2", run.Errors, StringComparison.Ordinal);
    }

    private static IEnumerable<JsonElement> Of(JsonElement rows, string group) =>
        rows.EnumerateArray().Where(row => row.GetProperty("group").GetString() == group);

    private async Task WriteAndReadAsync(string topic, string group, int count)
    {
        (await cli.RunWithInputAsync(string.Concat(Enumerable.Range(0, count).Select(static i => $"{i}\n")), "produce", topic)).Succeeded();
        (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--exit-at-end")).Succeeded();
    }

    private async Task<long> ResetAsync(string group, params string[] options) =>
        (await cli.JsonAsync(["group", "reset", group, .. options]))[0].GetProperty("after").GetInt64();
}
