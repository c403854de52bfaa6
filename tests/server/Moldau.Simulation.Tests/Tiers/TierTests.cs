using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>The seeds of tiered clusters, which every build plays. <c>MOLDAU_SEEDS</c> sets how many.</summary>
public sealed class TierTests
{
    [Fact]
    public void A_tiered_cluster_serves_every_record_and_leaves_nothing_else_in_its_store()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount * 7 / 20, static seed =>
            TierScenario.Play(seed, Lie.None)
        );
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "tier")}");
        Assert.True(failures.Count == 0, string.Join(Environment.NewLine, lines));
    }

    [Fact]
    public void The_same_seed_uses_the_store_in_the_same_way()
    {
        TierOutcome first = TierScenario.Play(1, Lie.None);
        Assert.Equal(first, TierScenario.Play(1, Lie.None));
        Assert.True(first is { Writes: > 0, Reads: > 0 }, $"{first}");
    }

    [Fact]
    [Trait("category", "long")]
    public void A_tiered_cluster_has_the_same_trace_in_another_process()
    {
        (int exit, string output) = OwnProcess.Run("replay", "2", "tier");
        Assert.Equal(0, exit);
        Assert.Contains($"trace hash {TierScenario.Play(2, Lie.None).Hash:x16}", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public void Unclean_elections_replace_records_that_were_read() =>
        Assert.NotEqual(0UL, UncleanSeeds().FirstOrDefault(static seed => TierScenario.Play(seed, Lie.None).Replaced > 0));

    [Fact]
    [Trait("category", "full")]
    public void A_follower_of_an_idle_partition_learns_the_high_watermark_after_a_truncation() => TierScenario.Play(231, Lie.None);

    [Fact]
    [Trait("category", "full")]
    public void The_backlog_of_a_long_outage_is_copied() => TierScenario.Play(1326, Lie.None);

    [Fact]
    [Trait("category", "full")]
    public void A_replica_that_starts_from_the_tier_while_it_waits_for_a_flush_gets_in_sync() => TierScenario.Play(26205, Lie.None);

    /// <summary>Proves that the checks notice broken promises. Each lie has the seed that finds it.</summary>
    [Theory]
    [Trait("category", "long")]
    [InlineData("dropped-puts", 2)]
    [InlineData("other-segments", 2)]
    [InlineData("forged-records", 1)]
    [InlineData("hidden-aborts", 6)]
    [InlineData("hidden-producers", 202)]
    [InlineData("unfinished-uploads", 1)]
    [InlineData("deleted-neighbours", 4)]
    [InlineData("kept-objects", 1)]
    [InlineData("excess-deletions", 1)]
    [InlineData("late-look-ups", 2)]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(TierLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => TierScenario.Play(seed, lie));

    private static IEnumerable<ulong> UncleanSeeds()
    {
        for (ulong seed = 1; seed <= 100; seed++)
        {
            bool isUnclean;
            using (SimulatedWorld world = new(seed))
                isUnclean = new TierPlan(world.Random).IsUnclean;
            if (isUnclean)
                yield return seed;
        }
    }
}
