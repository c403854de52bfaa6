using Moldau.Processes;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests that commands without <c>--throttle</c> keep the limits that others have set for their own copies.</summary>
public sealed class ForeignThrottleTests(MoldauCli cli)
{
    [Theory]
    [Trait("category", "long")]
    [InlineData("rebalance")]
    [InlineData("drain", "1")]
    public Task Limits_of_others_stay(params string[] command) => TwoBrokers.UseAsync(cli, async cluster =>
        {
            await cluster.RunAsync("topic", "create", "single", "--assignment", "1,1,1", "-c", "min.insync.replicas=1");
            await cluster.RunAsync("config", "set", "broker", "leader.replication.throttled.rate=50000000", "--name", "1");
            await cluster.RunAsync("config", "set", "topic", "leader.replication.throttled.replicas=*", "--name", "single");
            await cluster.CatchUpAsync();

            Finished moved = await cluster.RunAsync(["cluster", .. command, "--yes"]);
            Assert.Contains("leader.replication.throttled.rate", moved.Errors, StringComparison.Ordinal);
            await cluster.CatchUpAsync();
            Assert.Contains("50000000", await DescribeAsync("broker", "1"), StringComparison.Ordinal);
            Assert.Contains("leader.replication.throttled.replicas", await DescribeAsync("topic", "single"), StringComparison.Ordinal);

            // Nothing is left to move, so the limits are removed right after they were set.
            await cluster.RunAsync(["cluster", .. command, "--yes", "--throttle", "50M"]);
            await cluster.CatchUpAsync();
            Assert.DoesNotContain("throttled", await DescribeAsync("broker", "1"), StringComparison.Ordinal);
            Assert.DoesNotContain("throttled", await DescribeAsync("broker", "2"), StringComparison.Ordinal);
            Assert.DoesNotContain("throttled", await DescribeAsync("topic", "single"), StringComparison.Ordinal);

            async Task<string> DescribeAsync(string kind, string name) =>
                (await cluster.RunAsync("config", "describe", kind, "--name", name)).Output;
        });
}
