using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class TopicCopyTests(MoldauCli cli)
{
    [Fact]
    public async Task A_copy_has_the_same_records_and_continues_where_it_stopped()
    {
        string source = MoldauCli.NewName("source"),
            copy = MoldauCli.NewName("copy");
        (await cli.RunAsync("topic", "create", source, "--partitions", "3", "-c", "retention.ms=987654321")).Succeeded();
        await WriteAsync(source, 0, 100);
        Assert.Equal([$"copied 100 records of {source} to {copy}"], (await cli.RunAsync("topic", "copy", source, copy)).Succeeded().Lines);
        Assert.Equal(
            "987654321",
            (await cli.JsonAsync("topic", "describe", copy))[0].GetProperty("configs").GetProperty("retention.ms").GetString()
        );
        await WriteAsync(source, 100, 5);
        Assert.Equal(5, (await cli.JsonAsync("topic", "copy", source, copy)).GetProperty("records").GetInt64());
        Assert.Equal(0, (await cli.JsonAsync("topic", "copy", source, copy)).GetProperty("records").GetInt64());
        Assert.Equal(await ReadAsync(source), await ReadAsync(copy));
    }

    [Fact]
    public async Task Records_that_a_killed_copy_has_not_noted_are_not_copied_twice()
    {
        string source = MoldauCli.NewName("source"),
            copy = MoldauCli.NewName("copy");
        await WriteAsync(source, 0, 10);
        (await cli.RunAsync("topic", "copy", source, copy)).Succeeded();
        // The state that a copy leaves that was killed after it had written three records more.
        await WriteAsync(source, 10, 8);
        string[] next = (await ReadAsync(source))[10..13];
        (await cli.RunWithInputAsync(string.Join('\n', next), "produce", copy, "--format", "json")).Succeeded();
        Assert.Equal(5, (await cli.JsonAsync("topic", "copy", source, copy)).GetProperty("records").GetInt64());
        Assert.Equal(await ReadAsync(source), await ReadAsync(copy));
    }

    [Fact]
    public async Task A_topic_is_copied_to_another_cluster()
    {
        string topic = MoldauCli.NewName("away");
        await WriteAsync(topic, 0, 10);
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("target")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        (await cli.RunAsync("topic", "copy", topic, "--to", setup.Bootstrap)).Succeeded();
        Assert.Equal(await ReadAsync(topic), await ReadAsync(topic, "--bootstrap", setup.Bootstrap));
    }

    [Fact]
    public async Task A_copy_does_not_mix_with_other_records()
    {
        string source = MoldauCli.NewName("source"),
            other = MoldauCli.NewName("other");
        await WriteAsync(source, 0, 1);
        await WriteAsync(other, 0, 1);
        Finished mixed = await cli.RunAsync("topic", "copy", source, other);
        Assert.Equal(1, mixed.ExitCode);
        Assert.Contains("choose another name", mixed.Errors, StringComparison.Ordinal);
        Finished same = await cli.RunAsync("topic", "copy", source);
        Assert.Equal(2, same.ExitCode);
        Assert.Contains("--to", same.Errors, StringComparison.Ordinal);
        Assert.Equal(1, (await cli.RunAsync("topic", "copy", MoldauCli.NewName("none"), other)).ExitCode);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_gap_is_reported_once_and_a_recreated_source_is_refused()
    {
        string source = MoldauCli.NewName("source"),
            copy = MoldauCli.NewName("copy");
        await WriteAsync(source, 0, 2);
        (await cli.RunAsync("topic", "copy", source, copy)).Succeeded();
        await WriteAsync(source, 2, 8);
        (await cli.RunAsync("topic", "trim", source, "--before", "5")).Succeeded();

        Finished overtaken = await cli.RunAsync("topic", "copy", source, copy);
        Assert.Equal((1, $"copied 5 records of {source} to {copy}"), (overtaken.ExitCode, overtaken.Output.Trim()));
        Assert.Contains("deleted the offsets 2 to 4", overtaken.Errors, StringComparison.Ordinal);
        (await cli.RunAsync("topic", "copy", source, copy)).Succeeded();

        (await cli.RunAsync("topic", "delete", source)).Succeeded();
        await WriteAsync(source, 100, 15);
        Finished recreated = await cli.RunAsync("topic", "copy", source, copy);
        Assert.Equal((1, 7), (recreated.ExitCode, (await ReadAsync(copy)).Length));
        Assert.Contains("created again", recreated.Errors, StringComparison.Ordinal);
    }

    private async Task WriteAsync(string topic, int from, int count) =>
        (
            await cli.RunWithInputAsync(
                string.Concat(Enumerable.Range(from, count).Select(static i => $"k{i}:žluť {i}\n")),
                "produce",
                topic,
                "--key-separator",
                ":",
                "--header",
                "from=test"
            )
        ).Succeeded();

    // All fields of the records, without the name of the topic and in the order of partitions.
    private async Task<string[]> ReadAsync(string topic, params string[] options)
    {
        Finished read = await cli.RunAsync(["consume", topic, "--from", "beginning", "--exit-at-end", "--format", "json", .. options]);
        return
        [
            .. MoldauCli
                .Lines(read.Succeeded())
                .OrderBy(static record => record.GetProperty("partition").GetInt32())
                .ThenBy(static record => record.GetProperty("offset").GetInt64())
                .Select(record => record.GetRawText().Replace(topic, "TOPIC", StringComparison.Ordinal)),
        ];
    }
}
