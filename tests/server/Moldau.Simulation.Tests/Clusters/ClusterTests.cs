using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// The seeds of whole clusters, which every build plays. <c>MOLDAU_SEEDS</c> and <c>MOLDAU_FIRST_SEED</c> set how many, and where they
/// begin.
/// </summary>
public sealed class ClusterTests
{
    private static int SeedCount => NodeTests.SeedCount * 2;

    [Fact]
    public void A_cluster_loses_nothing_acknowledged_and_recovers_from_any_failure()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, SeedCount, static seed =>
            ClusterScenario.Play(seed)
        );
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "cluster")}");
        Assert.True(
            failures.Count == 0,
            $"{failures.Count} of {SeedCount} seeds fail:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}"
        );
    }

    /// <summary>Followers fetch ahead of their flushes (docs/design/replication.md#fetching-ahead), and lose that in a power cut.</summary>
    [Fact]
    public void A_cluster_with_slow_disks_loses_no_acknowledged_record()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, SeedCount / 5, static seed =>
            ClusterScenario.PlayWithSlowDisks(seed)
        );
        Assert.True(
            failures.Count == 0,
            string.Join(Environment.NewLine, failures.Take(10).Select(static each => $"{each.Key}: {each.Value.Message}"))
        );
    }

    [Fact]
    public void The_same_seed_gives_a_cluster_the_same_trace()
    {
        for (ulong seed = 1; seed <= 5; seed++)
            Assert.Equal(ClusterScenario.Play(seed), ClusterScenario.Play(seed));
    }

    [Fact]
    [Trait("category", "full")]
    public void A_cluster_has_the_same_trace_in_another_process()
    {
        (int exit, string output) = OwnProcess.Run("replay", "2", "cluster");
        Assert.Equal(0, exit);
        Assert.Contains($"trace hash {ClusterScenario.Play(2):x16}", output, StringComparison.Ordinal);
    }
}
