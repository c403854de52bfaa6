using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class RecordTests(MoldauCli cli)
{
    [Fact]
    public async Task Consuming_an_unknown_topic_fails_and_names_the_topic()
    {
        string topic = MoldauCli.NewName("none");
        Finished run = await cli.RunAsync("consume", topic, "--exit-at-end");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"topic '{topic}': UNKNOWN_TOPIC_OR_PARTITION", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_line_without_the_key_separator_fails_after_earlier_lines_were_delivered()
    {
        string topic = MoldauCli.NewName("keys");
        Finished run = await cli.RunWithInputAsync("a:1\nb\n", "produce", topic, "--key-separator", ":");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("line 2", run.Errors, StringComparison.Ordinal);
        Assert.Equal(["1"], await ReadAsync(topic));
    }

    [Theory]
    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("lz4")]
    [InlineData("zstd")]
    public async Task Lines_round_trip_with_every_compression(string codec)
    {
        string topic = MoldauCli.NewName("lines");
        string[] lines = [.. Enumerable.Range(0, 2000).Select(static i => $"line {i} " + new string('x', i % 300)), "", "ž ☃", "last"];
        (await cli.RunWithInputAsync(string.Join('\n', lines), "produce", topic, "--compression", codec, "--partition", "0")).Succeeded();
        Finished read = (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end")).Succeeded();
        Assert.Equal(lines, read.Output.Split('\n')[..^1]);
    }

    [Fact]
    public async Task Producing_a_file_reports_the_record_count_as_json()
    {
        string topic = MoldauCli.NewName("file"),
            file = cli.PathOf(topic);
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, 500).Select(static i => $"{i}"), TestContext.Current.CancellationToken);
        JsonElement result = await cli.JsonAsync("produce", topic, "--file", file);
        Assert.Equal((500, 0), (result.GetProperty("records").GetInt32(), result.GetProperty("failed").GetInt32()));
        Assert.Equal(500, (await ReadAsync(topic)).Length);
    }

    [Fact]
    public async Task Json_output_has_key_value_and_headers()
    {
        string topic = MoldauCli.NewName("json");
        (await cli.RunWithInputAsync("k=v\n", "produce", topic, "--key-separator", "=", "--header", "from=test")).Succeeded();
        Finished read = (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--format", "json")).Succeeded();
        JsonElement record = JsonElement.Parse(read.Lines.Single());
        Assert.Equal(
            (topic, 0L, "k", "v"),
            (
                record.GetProperty("topic").GetString(),
                record.GetProperty("offset").GetInt64(),
                record.GetProperty("key").GetString(),
                record.GetProperty("value").GetString()
            )
        );
        Assert.Equal("test", record.GetProperty("headers")[0].GetProperty("value").GetString());
    }

    [Fact]
    public async Task Key_separator_and_null_marker_apply_to_the_output()
    {
        string topic = MoldauCli.NewName("null");
        (await cli.RunWithInputAsync("a:1\nb:NULL\n", "produce", topic, "--key-separator", ":", "--null-marker", "NULL")).Succeeded();
        string[] consume = ["consume", topic, "--from", "beginning", "--exit-at-end", "--format", "key-value"];
        Assert.Equal(["a\t1", "b\t"], (await cli.RunAsync(consume)).Succeeded().Lines);
        Assert.Equal(
            ["a=1", "b=(deleted)"],
            (await cli.RunAsync([.. consume, "--key-separator", "=", "--null-marker", "(deleted)"])).Succeeded().Lines
        );
    }

    [Fact]
    public async Task Consuming_starts_at_an_offset_or_time_and_stops_at_the_maximum()
    {
        string topic = MoldauCli.NewName("from");
        (await cli.RunWithInputAsync("0\n1\n2\n3\n4\n", "produce", topic)).Succeeded();
        Assert.Equal(["2", "3"], (await cli.RunAsync("consume", topic, "--from", "2", "--max", "2")).Succeeded().Lines);
        Assert.Equal(
            ["0", "1", "2", "3", "4"],
            (await cli.RunAsync("consume", topic, "--from", "2001-01-01", "--exit-at-end")).Succeeded().Lines
        );
        Assert.Empty((await cli.RunAsync("consume", topic, "--exit-at-end")).Succeeded().Lines);
        Assert.Equal(
            "01234",
            (await cli.RunAsync("consume", topic, "--from-beginning", "--exit-at-end", "--format", "raw")).Succeeded().Output
        );
    }

    [Fact]
    public async Task A_closed_pipe_is_not_an_error()
    {
        string topic = MoldauCli.NewName("pipe");
        string lines = string.Concat(Enumerable.Range(0, 50_000).Select(static i => $"{i}\n"));
        (await cli.RunWithInputAsync(lines, "produce", topic)).Succeeded();
        Finished run = await cli.ShellAsync("set -o pipefail; \"$0\" consume \"$1\" --from beginning --exit-at-end | head -2", topic);
        Assert.Equal(0, run.ExitCode);
        Assert.Equal("", run.Errors);
        Assert.Equal(["0", "1"], run.Lines);
    }

    private async Task<string[]> ReadAsync(string topic) =>
        (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end")).Succeeded().Lines;
}
