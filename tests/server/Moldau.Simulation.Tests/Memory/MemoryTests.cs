using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Memory;

/// <summary>Tests nodes whose allocations fail. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class MemoryTests
{
    [Fact]
    public void Nodes_that_run_out_of_memory_keep_their_promises_or_stop_with_that_cause() => PlaySeeds("memory", usual: 16);

    [Fact]
    public void Repairs_and_backups_that_run_out_of_memory_keep_their_promises_too() => PlaySeeds("memory-recovery", usual: 6);

    [Theory]
    [InlineData(1538983)] // A leader began a copy to tiered storage, and forgot to delete one that another leader had given up.
    [InlineData(1539429)] // The cleaner replaced segments while the node stopped after an interrupted append.
    [InlineData(1761047)] // A deposed controller said that a deleted topic exists, and the scenario believed it.
    public void A_seed_that_has_found_a_fault_passes(ulong seed) => Assert.NotEqual(0, MemoryScenarios.Play(seed).Failed);

    [Fact]
    [Trait("category", "full")]
    public void A_node_that_goes_on_after_an_interrupted_append_is_found()
    {
        var unguarded = new Lie("unguarded", "is acknowledged at offset", Lie.None.Disk);
        LieSearch.Find(unguarded, kept: 1, static (seed, lie) =>
            new MemoryFaults(aimsAtAppends: true, isUnguarded: lie != Lie.None).Play(() => NodeScenario.Play(seed))
        );
    }

    private static void PlaySeeds(string scenario, int usual)
    {
        int failedAllocations = 0,
            seeds = (int)NodeTests.Setting("MOLDAU_SEEDS", usual);

        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (seeds, Seeds.PlayAll(NodeTests.FirstSeed, seeds, Play));

        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. {failedAllocations} allocations have failed");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, scenario)}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");
        Assert.True(count < 10 || failedAllocations > 0, "no allocation has failed");

        void Play(ulong seed) =>
            Interlocked.Add(ref failedAllocations, MemoryScenarios.Play(seed, isRecovery: scenario != "memory").Failed);
    }
}
