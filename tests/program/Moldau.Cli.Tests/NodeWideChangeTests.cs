using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Changes settings that apply to all topics and groups, and therefore has a node of its own.</summary>
public sealed class NodeWideChangeTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    [Theory]
    [InlineData("topic")]
    [InlineData("broker", "--name", "1")]
    [InlineData("cluster")]
    public async Task A_configuration_is_set_described_and_deleted(params string[] resource)
    {
        string key = resource[0] == "topic" ? "retention.ms" : "log.retention.ms";
        if (resource[0] == "topic")
        {
            string topic = MoldauCli.NewName("config");
            (await cli.RunAsync("topic", "create", topic)).Succeeded();
            resource = ["topic", "--name", topic];
        }

        (await cli.RunAsync(["config", "set", resource[0], $"{key}=123456", .. resource[1..]])).Succeeded();
        JsonElement entry = (await cli.JsonAsync(["config", "describe", .. resource]))
            .EnumerateArray()
            .Single(each => each.GetProperty("name").GetString() == key);
        Assert.Equal(("123456", resource[0]), (entry.GetProperty("value").GetString(), entry.GetProperty("source").GetString()));
        (await cli.RunAsync(["config", "delete", resource[0], key, .. resource[1..]])).Succeeded();
        Assert.DoesNotContain((await cli.JsonAsync(["config", "describe", .. resource])).EnumerateArray(), each =>
            each.GetProperty("name").GetString() == key
        );
    }

    [Fact]
    public async Task A_feature_level_is_lowered_only_with_downgrade()
    {
        Finished refused = await cli.RunAsync("cluster", "set-feature", "streams.version=0");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("INVALID_UPDATE_VERSION", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(2, (await cli.RunAsync("cluster", "set-feature", "streams.version=high")).ExitCode);
        Assert.Equal(
            "could set streams.version",
            (await cli.RunAsync("cluster", "set-feature", "streams.version=0", "--downgrade", "--dry-run")).Succeeded().Lines[0]
        );
        Assert.Equal(1, await LevelAsync());
        Assert.Equal(
            "set streams.version",
            (await cli.RunAsync("cluster", "set-feature", "streams.version=0", "--downgrade")).Succeeded().Lines[0]
        );
        (await cli.RunAsync("cluster", "set-feature", "streams.version=1")).Succeeded();
        Assert.Equal(1, await LevelAsync());

        async Task<int> LevelAsync() =>
            (await cli.JsonAsync("cluster", "features"))
                .EnumerateArray()
                .Single(static each => each.GetProperty("name").GetString() == "streams.version")
                .GetProperty("level")
                .GetInt32();
    }

    [Fact]
    public async Task Logger_levels_can_be_set_and_described()
    {
        Assert.Contains(
            "INVALID_CONFIG",
            (await cli.RunAsync("config", "set", "broker-logger", "root=LOUD", "--name", "1")).Errors,
            StringComparison.Ordinal
        );
        (await cli.RunAsync("config", "set", "broker-logger", "Moldau.Broker=DEBUG", "--name", "1")).Succeeded();
        JsonElement[] levels = [.. (await cli.JsonAsync("config", "describe", "broker-logger", "--name", "1")).EnumerateArray()];
        Assert.Equal(
            "DEBUG",
            levels.Single(static each => each.GetProperty("name").GetString() == "Moldau.Broker").GetProperty("value").GetString()
        );
        (await cli.RunAsync("config", "delete", "broker-logger", "Moldau.Broker", "--name", "1")).Succeeded();
    }
}
