using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Groups;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Tiers;
using Moldau.Simulation.Tests.Transactions;
using Moldau.Simulation.Tests.Upkeep;

namespace Moldau.Simulation.Tests.Memory;

/// <summary>Plays the other scenarios with <see cref="MemoryFaults"/>. The seed decides which one.</summary>
internal static class MemoryScenarios
{
    private static readonly Func<ulong, Action<string>?, ulong>[] Scenarios =
    [
        NodeScenario.Play,
        UpkeepScenario.Play,
        ClusterScenario.Play,
        TransactionScenario.Play,
        NodeScenario.Play,
        UpkeepScenario.Play,
        GroupsScenario.Play,
        static (seed, lines) => TierScenario.Play(seed, Lie.None, lines).Hash,
    ];

    /// <summary>Returns the trace hash, and the number of allocations that have failed.</summary>
    public static (ulong Hash, int Failed) Play(ulong seed, Action<string>? lines = null)
    {
        var faults = new MemoryFaults();
        return (faults.Play(() => Scenarios[seed % (ulong)Scenarios.Length](seed, lines)), faults.Failed);
    }

    /// <summary>Plays one node that goes on after an interrupted append.</summary>
    public static ulong PlayUnguarded(ulong seed, Action<string>? lines = null) =>
        new MemoryFaults(aimsAtAppends: true, isUnguarded: true).Play(() => NodeScenario.Play(seed, lines));
}
