using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests commands that write records whose timestamps the retention of their topic has passed.</summary>
/// <remarks>They have a node of their own, because such records make a cluster report that it needs attention.</remarks>
public sealed class ExpiryWarningTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    private const string Dump = """
        {"key":"a","value":"now"}
        {"key":"b","value":"old","timestamp":1600000000000}
        {"key":"c","value":"older","timestamp":1500000000000}
        """;

    [Theory]
    [InlineData("retention.ms=3600000", true)]
    [InlineData("retention.ms=-1", false)]
    [InlineData("cleanup.policy=compact", false)]
    [InlineData("message.timestamp.type=LogAppendTime", false)]
    public async Task Produce_warns_once_if_retention_deletes_the_records_at_once(string config, bool warns)
    {
        string topic = await CreateAsync(config);

        Finished run = (await cli.RunWithInputAsync(Dump, "produce", topic, "--format", "json")).Succeeded();

        Assert.Equal(warns ? 1 : 0, run.Errors.Split("is older than retention.ms").Length - 1);
        Assert.Equal(warns, run.Errors.Contains("line 2: the timestamp", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_copy_warns_too_and_its_advice_works()
    {
        string source = await CreateAsync("retention.ms=-1"),
            target = await CreateAsync("retention.ms=3600000");
        (await cli.RunWithInputAsync(Dump, "produce", source, "--format", "json")).Succeeded();

        Finished run = (await cli.RunAsync("topic", "copy", source, target)).Succeeded();

        Assert.Contains($"offset 1 of {source}-0: the timestamp", run.Errors, StringComparison.Ordinal);
        (await cli.RunAsync(run.Errors.Split("'moldau ")[1].Split('\'')[0].Split(' '))).Succeeded();
        Assert.Empty((await cli.RunWithInputAsync(Dump, "produce", target, "--format", "json")).Succeeded().Errors);
    }

    private async Task<string> CreateAsync(string config)
    {
        string topic = MoldauCli.NewName("dump");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "1", "-c", config)).Succeeded();
        return topic;
    }
}
