namespace Moldau.Simulation.Tests.Clusters;

/// <summary>All nodes of a cluster lose power, and not all of them come back.</summary>
public sealed class PowerFailureTests
{
    private static int SeedCount => Nodes.NodeTests.SeedCount / 5;

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    [InlineData(5, 2)]
    public void Every_partition_gets_a_leader_with_all_its_records_among_the_nodes_that_come_back(int nodes, int lost)
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(1, SeedCount, seed => PowerFailureScenario.Play(seed, nodes, lost));
        Assert.True(
            failures.Count == 0,
            $"{failures.Count} of {SeedCount} seeds fail:{Environment.NewLine}{string.Join(Environment.NewLine, failures.Take(10).Select(each => $"{each.Value.Message}{Environment.NewLine}  {Replay.Command(each.Key, $"power-{nodes}-{lost}")}"))}"
        );
    }
}
