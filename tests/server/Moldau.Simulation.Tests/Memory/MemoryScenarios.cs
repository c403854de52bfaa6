using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Corruption;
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

    private static readonly Func<ulong, Action<string>?, ulong>[] Recoveries =
    [
        static (seed, lines) => CorruptionScenario.Play(seed, Lie.None, lines, isStrict: true).Hash,
        BackupScenario.Play,
    ];

    /// <summary>Returns the trace hash, and the number of allocations that have failed.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="lines">Receives the trace.</param>
    /// <param name="isRecovery">Whether the nodes repair damaged files, or keep a backup.</param>
    public static (ulong Hash, int Failed) Play(ulong seed, Action<string>? lines = null, bool isRecovery = false)
    {
        var faults = new MemoryFaults { AimsAtRepairs = isRecovery };
        Func<ulong, Action<string>?, ulong>[] scenarios = isRecovery ? Recoveries : Scenarios;
        return (faults.Play(() => scenarios[seed % (ulong)scenarios.Length](seed, lines)), faults.Failed);
    }

    /// <summary>Plays one node that goes on after an interrupted append.</summary>
    public static ulong PlayUnguarded(ulong seed, Action<string>? lines = null) =>
        new MemoryFaults(aimsAtAppends: true, isUnguarded: true).Play(() => NodeScenario.Play(seed, lines));
}
