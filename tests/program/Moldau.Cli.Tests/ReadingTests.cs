using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class ReadingTests(MoldauCli cli)
{
    [Fact]
    public async Task A_group_commits_only_printed_records()
    {
        string topic = MoldauCli.NewName("topic"),
            group = MoldauCli.NewName("group");
        (await cli.RunWithInputAsync(Numbers(0, 1000), "produce", topic)).Succeeded();
        Assert.Equal(
            10,
            (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--max", "10")).Succeeded().Lines.Length
        );
        Assert.Equal(["10", "11"], (await cli.RunAsync("consume", topic, "--group", group, "--max", "2")).Succeeded().Lines);
    }

    [Fact]
    public async Task From_applies_to_a_group_without_committed_offsets()
    {
        string topic = MoldauCli.NewName("topic"),
            group = MoldauCli.NewName("group");
        (await cli.RunWithInputAsync(Numbers(0, 10), "produce", topic)).Succeeded();
        Assert.Equal(["5"], (await cli.RunAsync("consume", topic, "--group", group, "--from", "5", "--max", "1")).Succeeded().Lines);
        Assert.Equal(["6"], (await cli.RunAsync("consume", topic, "--group", group, "--from", "5", "--max", "1")).Succeeded().Lines);
    }

    [Fact]
    public async Task From_a_time_starts_at_the_first_record_that_is_not_older()
    {
        string topic = MoldauCli.NewName("time");
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string[] records =
        [
            .. new[] { 3, 2, 1 }.Select(hours =>
                $$"""{"value":"{{hours}} hours ago","timestamp":{{now.AddHours(-hours).ToUnixTimeMilliseconds()}}}"""
            ),
        ];
        (await cli.RunWithInputAsync(string.Join('\n', records), "produce", topic, "--format", "json")).Succeeded();
        foreach (string time in (string[])["-2h30m", now.AddHours(-2.5).ToString("yyyy-MM-ddTHH:mm:ssZ", null)])
        {
            Assert.Equal(
                ["2 hours ago", "1 hours ago"],
                (await cli.RunAsync("consume", topic, "--from", time, "--max", "2")).Succeeded().Lines
            );
            Assert.Equal(
                ["2 hours ago"],
                (await cli.RunAsync("consume", topic, "--from", time, "--max", "1", "--group", MoldauCli.NewName("time"))).Succeeded().Lines
            );
        }
    }

    [Fact]
    public async Task Last_records_of_several_topics_are_ordered_by_timestamp()
    {
        string older = MoldauCli.NewName("b"),
            newer = MoldauCli.NewName("a");
        (await cli.RunAsync("topic", "create", older, "--partitions", "3")).Succeeded();
        (await cli.RunWithInputAsync(Numbers(0, 100), "produce", older)).Succeeded();
        (await cli.RunWithInputAsync(Numbers(100, 3), "produce", newer)).Succeeded();
        Finished read = (await cli.RunAsync("consume", newer, older, "--last", "5", "--exit-at-end", "--format", "json")).Succeeded();
        JsonElement[] records = MoldauCli.Lines(read);
        Assert.Equal([older, older, newer, newer, newer], records.Select(static record => record.GetProperty("topic").GetString()));
        Assert.Equal(
            records.Select(static record => record.GetProperty("timestamp").GetInt64()).Order(),
            records.Select(static record => record.GetProperty("timestamp").GetInt64())
        );
    }

    [Fact]
    public async Task Consuming_an_unknown_topic_in_a_group_fails_and_names_the_topic()
    {
        string topic = MoldauCli.NewName("none");
        Finished run = await cli.RunAsync("consume", topic, "--group", "any");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains(topic, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Consuming_ends_when_the_reader_closes_the_pipe()
    {
        string topic = MoldauCli.NewName("head");
        (await cli.RunWithInputAsync(Numbers(0, 3), "produce", topic)).Succeeded();
        Finished run = await cli.ShellAsync("\"$0\" consume \"$1\" --from beginning | head -n 1", topic);
        Assert.Equal(["0"], run.Succeeded().Lines);
    }

    [Fact]
    public async Task A_group_does_not_commit_records_that_a_closed_pipe_lost()
    {
        string topic = MoldauCli.NewName("cut");
        // More data than a pipe buffers.
        (
            await cli.RunWithInputAsync(
                string.Concat(Enumerable.Range(0, 3000).Select(static i => $"{i}{new string(' ', 200)}\n")),
                "produce",
                topic
            )
        ).Succeeded();
        Finished run = await cli.ShellAsync("\"$0\" consume \"$1\" --group \"$1\" --from beginning | head -n 1", topic);
        Assert.StartsWith("0 ", run.Succeeded().Output, StringComparison.Ordinal);
        Assert.StartsWith(
            "0 ",
            (await cli.RunAsync("consume", topic, "--group", topic, "--from", "beginning", "--max", "1")).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task From_a_deleted_offset_starts_at_the_first_remaining_record()
    {
        string topic = MoldauCli.NewName("trimmed");
        (await cli.RunWithInputAsync(Numbers(0, 5), "produce", topic)).Succeeded();
        (await cli.RunAsync("topic", "trim", topic, "--before", "3")).Succeeded();
        Assert.Equal(["3", "4"], (await cli.RunAsync("consume", topic, "--from", "1", "--exit-at-end")).Succeeded().Lines);
        Assert.Equal(["3"], (await cli.RunAsync("consume", topic, "--group", topic, "--from", "1", "--max", "1")).Succeeded().Lines);
    }

    [Fact]
    public async Task Command_config_sets_consumer_properties_and_reports_ignored_keys()
    {
        string topic = MoldauCli.NewName("file"),
            file = cli.PathOf(topic);
        (await cli.RunWithInputAsync(Numbers(0, 3), "produce", topic)).Succeeded();
        await File.WriteAllTextAsync(
            file,
            $"group.id={topic}\nauto.offset.reset=earliest\nkey.deserializer=x\n",
            TestContext.Current.CancellationToken
        );
        Finished run = (await cli.RunAsync("consume", topic, "--command-config", file, "--max", "3")).Succeeded();
        Assert.Equal(["0", "1", "2"], run.Lines);
        Assert.Contains("ignored keys: key.deserializer", run.Errors, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, "security.protocol=TLS\n", TestContext.Current.CancellationToken);
        Assert.Equal(3, (await cli.RunAsync("topic", "list", "--command-config", file)).ExitCode);
    }

    [Fact]
    public async Task Topic_totals_show_size_and_write_rate()
    {
        string topic = MoldauCli.NewName("size");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "2")).Succeeded();
        JsonElement before = Of(await cli.JsonAsync("cluster", "logs", "--by-topic"), topic);
        Assert.Equal((2, 0L), (before.GetProperty("replicas").GetInt32(), before.GetProperty("bytes").GetInt64()));
        Task<JsonElement> top = cli.JsonAsync("topic", "top", "--interval", "3");
        (await cli.RunWithInputAsync(Numbers(0, 1000), "produce", topic)).Succeeded();
        Assert.Equal(JsonValueKind.Number, Of(await top, topic).GetProperty("recordsPerSecond").ValueKind);
        Assert.True(Of(await cli.JsonAsync("cluster", "logs", "--by-topic"), topic).GetProperty("bytes").GetInt64() > 1000);
    }

    [Fact]
    public async Task Piped_output_has_no_header()
    {
        string topic = MoldauCli.NewName("pipe");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        Assert.All((await cli.RunAsync("topic", "list")).Succeeded().Lines, static line =>
            Assert.DoesNotContain("Partitions", line, StringComparison.Ordinal)
        );
    }

    private static JsonElement Of(JsonElement rows, string topic) =>
        rows.EnumerateArray().Single(row => row.GetProperty("topic").GetString() == topic);

    private static string Numbers(int from, int count) => string.Concat(Enumerable.Range(from, count).Select(static i => $"{i}\n"));
}
