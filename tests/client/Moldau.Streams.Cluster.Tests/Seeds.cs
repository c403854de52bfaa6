using static Moldau.Streams.Tests.SeedSeries;

namespace Moldau.Streams.Cluster.Tests;

/// <summary>Chooses the seeds of tests: <c>MOLDAU_SEEDS</c> sets how many, and <c>MOLDAU_FIRST_SEED</c> where they begin.</summary>
internal static class Seeds
{
    /// <summary>Returns the seeds of a test of which one run costs as much as so many runs of a usual one.</summary>
    public static TheoryData<int> OfCost(int cost) =>
        [.. Enumerable.Range(Setting("MOLDAU_FIRST_SEED", 1), Math.Max(1, Setting("MOLDAU_SEEDS", 20) / cost))];
}
