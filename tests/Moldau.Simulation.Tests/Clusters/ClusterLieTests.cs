using Moldau.Simulation.Tests.Lies;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Proves that the checks of <see cref="ClusterScenario"/> notice broken promises. Each lie has the seed that finds it.</summary>
[Trait("category", "full")]
public sealed class ClusterLieTests
{
    [Theory]
    [InlineData("lost-records", 218)]
    [InlineData("lost-commits", 218)]
    [InlineData("lost-metadata", 206)]
    [InlineData("lost-votes", 3)]
    [InlineData("forgotten-sequences", 510)]
    [InlineData("lost-configs", 220)]
    [InlineData("hidden-flush-failures", 218)]
    [InlineData("damaged-logs", 5)]
    [InlineData("granted-votes", 6)]
    [InlineData("early-metadata", 216)]
    [InlineData("early-records", 203)]
    [InlineData("strayed-metadata", 7)]
    [InlineData("strayed-records", 3)]
    [InlineData("other-epochs", 1)]
    [InlineData("shared-producer-ids", 9)]
    [InlineData("early-acknowledgements", 211)]
    [InlineData("refused-commits", 202)]
    [InlineData("lost-isr-changes", 205)]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(ClusterLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => ClusterScenario.Play(seed, lie));
}
