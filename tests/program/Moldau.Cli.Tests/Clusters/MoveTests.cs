using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Moves replicas and leaderships between brokers.</summary>
public sealed class MoveTests(MoldauCli cli)
{
    [Fact]
    public async Task A_lost_broker_is_drained_and_unregistered()
    {
        int[] replicas = [3, 1];
        await using Ward ward = await Ward.StartAsync(3);
        string[] bootstrap = ["--bootstrap", ward.Bootstrap];
        await ward.CreateAsync("orders", [replicas], ("min.insync.replicas", "2"));
        (await cli.RunWithInputAsync("before\n", ["produce", "orders", .. bootstrap])).Succeeded();
        await ward.Nodes.StopAsync(3);
        await ward.SettleAsync();

        (await cli.RunAsync(["cluster", "drain", "3", "--yes", .. bootstrap])).Succeeded();
        (await cli.RunAsync(["cluster", "unregister", "3", .. bootstrap])).Succeeded();

        (await cli.RunWithInputAsync("after\n", ["produce", "orders", .. bootstrap])).Succeeded();
        Finished read = await cli.RunAsync(["consume", "orders", "--from", "beginning", "--max", "2", .. bootstrap]);
        Assert.Equal(["before", "after"], read.Succeeded().Lines);
    }

    [Fact]
    public Task A_broker_is_drained_and_gets_its_share_back() => TwoBrokers.UseAsync(cli, async cluster =>
        {
            await cluster.RunAsync("topic", "create", "single", "--assignment", "1,1", "-c", "min.insync.replicas=1");
            await cluster.CatchUpAsync();
            (await cli.RunWithInputAsync("0\n1\n2\n", ["produce", "single", .. cluster.Bootstrap])).Succeeded();
            Finished unasked = await cli.RunAsync(["cluster", "drain", "1", .. cluster.Bootstrap]);
            Assert.Equal((2, 2), (unasked.ExitCode, unasked.Lines.Length));
            Assert.Equal(130, (await cli.InterruptAsync("[y/N]", ["cluster", "drain", "1", .. cluster.Bootstrap])).ExitCode);

            JsonElement drained = await cluster.JsonAsync("cluster", "drain", "1", "--yes", "--throttle", "50M");
            Assert.Equal((true, 2), (drained.GetProperty("complete").GetBoolean(), drained.GetProperty("moves").GetArrayLength()));
            Assert.Equal([0, 2], await ReplicasAsync(cluster));
            // It is also a voter.
            Assert.Contains(
                "take it out of controller.quorum.voters",
                (await cluster.RunAsync("cluster", "drain", "1", "--yes")).Output,
                StringComparison.Ordinal
            );
            await cluster.CatchUpAsync();
            Assert.DoesNotContain(
                "throttled",
                (await cluster.RunAsync("config", "describe", "topic", "--name", "single")).Output,
                StringComparison.Ordinal
            );

            await cluster.RunAsync("topic", "create", "pair", "--partitions", "4", "--replication-factor", "2");
            await cluster.CatchUpAsync();
            Assert.Contains(
                "Broker 2 can be stopped",
                (await cluster.RunAsync("cluster", "drain", "2", "--leaders-only", "--yes")).Output,
                StringComparison.Ordinal
            );
            await cluster.RunAsync("cluster", "rebalance", "--yes");
            Assert.Equal([5, 5], await ReplicasAsync(cluster));
            Assert.Equal(3, (await cluster.RunAsync("consume", "single", "--from", "beginning", "--exit-at-end")).Lines.Length);
        });

    private static async Task<IEnumerable<int>> ReplicasAsync(TwoBrokers cluster) =>
        (await cluster.JsonAsync("cluster", "status"))
            .GetProperty("brokers")
            .EnumerateArray()
            .Select(static broker => broker.GetProperty("replicas").GetInt32());
}
