using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class TopicPatternTests(MoldauCli cli)
{
    [Fact]
    public async Task Topics_are_listed_described_read_and_deleted_by_pattern()
    {
        string prefix = MoldauCli.NewName("pattern"),
            one = $"{prefix}.1",
            two = $"{prefix}.2",
            other = $"{prefix}-3";
        foreach (string topic in (string[])[one, two, other])
            (await cli.RunWithInputAsync($"{topic}\n", "produce", topic)).Succeeded();
        Assert.Equal([one, two], await NamesAsync("topic", "list", $"{prefix}.*"));
        Assert.Equal([other, one, two], await NamesAsync("topic", "list", $"^{prefix}"));
        Assert.Equal([one, two], await NamesAsync("topic", "describe", $"^{prefix}[.][0-9]$"));
        Assert.Equal(
            [one, two],
            (await cli.RunAsync("consume", $"{prefix}.?", "--from", "beginning", "--exit-at-end")).Succeeded().Lines.Order()
        );
        Assert.Equal(
            [one, two],
            (await cli.RunAsync("consume", $"{prefix}.?", "--group", prefix, "--from", "beginning", "--max", "2")).Succeeded().Lines.Order()
        );

        Assert.Equal(
            [$"would delete {one}", $"would delete {two}"],
            (await cli.RunAsync("topic", "delete", $"{prefix}.*", "--dry-run")).Lines
        );
        Finished unconfirmed = await cli.RunAsync("topic", "delete", $"{prefix}.*");
        Assert.Equal(2, unconfirmed.ExitCode);
        Assert.Contains(one, unconfirmed.Errors, StringComparison.Ordinal);
        Assert.Equal(
            [$"deleted {one}", $"deleted {two}"],
            (await cli.RunAsync("topic", "delete", $"{prefix}.*", "--yes")).Succeeded().Lines
        );
        Assert.Equal([other], await NamesAsync("topic", "list", $"{prefix}*"));
        (await cli.RunAsync("topic", "delete", other)).Succeeded();
    }

    [Theory]
    [InlineData(1, "describe", "no-such-topic-*")]
    [InlineData(2, "delete", "^(", "--yes")]
    public async Task A_pattern_that_is_invalid_or_matches_nothing_is_reported(int code, params string[] command)
    {
        Finished run = await cli.RunAsync(["topic", .. command]);
        Assert.Equal((code, ""), (run.ExitCode, run.Output));
        Assert.Contains(command[1], run.Errors, StringComparison.Ordinal);
    }

    private async Task<string?[]> NamesAsync(params string[] command)
    {
        JsonElement found = await cli.JsonAsync(command);
        return [.. found.EnumerateArray().Select(static topic => topic.GetProperty("name").GetString())];
    }
}
