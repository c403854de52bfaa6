using Moldau.Simulation.Tests.Lies;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Proves that the checks of <see cref="ClusterScenario"/> notice broken promises. Each lie has the seed that finds it.</summary>
[Trait("category", "full")]
public sealed class ClusterLieTests
{
    [Theory]
    [Trait("category", "long")]
    [InlineData("lost-records", 213)]
    [InlineData("lost-commits", 24)]
    [InlineData("lost-metadata", 267)]
    [InlineData("lost-votes", 213)]
    [InlineData("forgotten-sequences", 4)]
    [InlineData("lost-configs", 201)]
    [InlineData("hidden-flush-failures", 71)]
    [InlineData("damaged-logs", 1)]
    [InlineData("granted-votes", 44)]
    [InlineData("early-metadata", 7)]
    [InlineData("early-records", 202)]
    [InlineData("strayed-metadata", 5)]
    [InlineData("strayed-records", 3)]
    [InlineData("other-epochs", 3)]
    [InlineData("shared-producer-ids", 27)]
    [InlineData("early-acknowledgements", 8)]
    [InlineData("refused-commits", 202)]
    [InlineData("lost-isr-changes", 42)]
    [InlineData("missed-wake-ups", 1)]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(ClusterLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => ClusterScenario.Play(seed, lie));
}
