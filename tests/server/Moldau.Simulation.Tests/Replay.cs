using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Corruption;
using Moldau.Simulation.Tests.Groups;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Registries;
using Moldau.Simulation.Tests.Tiers;
using Moldau.Simulation.Tests.Transactions;
using Moldau.Simulation.Tests.Upkeep;
using Moldau.Simulation.Tests.World;

namespace Moldau.Simulation.Tests;

/// <summary>Plays one seed of a scenario again, with its trace as lines, or many to see which fail.</summary>
internal static class Replay
{
    public const string DefaultScenario = "node";

    // A part of the message of the check that has to notice, for each scenario with a lie. Filled with the scenarios.
    private static readonly SortedDictionary<string, string> Findings = new(StringComparer.Ordinal);
    private static readonly SortedDictionary<string, Func<ulong, Action<string>?, ulong>> Scenarios = AllScenarios();

    /// <summary>The command that plays a seed again, for people to copy.</summary>
    public static string Command(ulong seed, string scenario = DefaultScenario) =>
        $"dotnet run --project tests/server/Moldau.Simulation.Tests -- replay {seed} {scenario}";

    /// <summary>
    /// <c>replay SEED [SCENARIO]</c>. Exit code 0 when the scenario passes, 1 when the seed fails again, 2 for arguments that make no
    /// sense.
    /// </summary>
    public static int Run(string[] arguments, TextWriter output)
    {
        if (arguments.Length is 0 or > 2 || !TryRead(arguments[0], out ulong seed) || Find(arguments, 1) is not { } play)
            return Usage(output);
        try
        {
            output.WriteLine($"trace hash {play(seed, output.WriteLine):x16}");
            return 0;
        }
        catch (SimulationException found)
        {
            output.WriteLine(found);
            return 1;
        }
    }

    /// <summary><c>explore FIRST COUNT [SCENARIO]</c>. Exit codes as <see cref="Run"/>.</summary>
    public static int Explore(string[] arguments, TextWriter output)
    {
        if (
            arguments.Length is < 2 or > 3
            || !TryRead(arguments[0], out ulong first)
            || !TryRead(arguments[1], out ulong count)
            || Find(arguments, 2) is not { } play
        )
            return Usage(output);
        TextWriter shared = TextWriter.Synchronized(output);
        Stopwatch time = Stopwatch.StartNew();
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(first, (int)count, seed =>
        {
            try
            {
                play(seed, null);
            }
            catch (Exception failure)
            {
                // At once, because many seeds take long.
                shared.WriteLine(failure.Message);
                if (Environment.GetEnvironmentVariable("MOLDAU_TRACES") is { } folder)
                {
                    using StreamWriter trace = File.CreateText(Path.Join(folder, $"{seed}.log"));
                    Run([$"{seed}", .. arguments[2..]], trace);
                }

                throw;
            }
        });
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{count} seeds, {failures.Count} failed, in {time.Elapsed.TotalSeconds:f0} s, {Environment.CpuUsage.TotalTime.TotalSeconds:f0} s of processor time"
            )
        );
        return failures.Count == 0 ? 0 : 1;
    }

    /// <summary>
    /// <c>find FIRST COUNT PREFIX...</c>: a seed at which each scenario fails whose name begins so, those with a lie by the check that has
    /// to notice. Exit code 0 when all do.
    /// </summary>
    public static int Find(string[] arguments, TextWriter output)
    {
        if (arguments.Length < 3 || !TryRead(arguments[0], out ulong first) || !TryRead(arguments[1], out ulong count))
            return Usage(output);
        string[] names = [.. Scenarios.Keys.Where(name => arguments[2..].Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))];
        ConcurrentDictionary<string, ulong> found = new(StringComparer.Ordinal);
        TextWriter shared = TextWriter.Synchronized(output);
        Parallel.For(0, (int)count * names.Length, Seeds.OneForEachProcessor, index =>
        {
            (string name, ulong seed) = (names[index % names.Length], first + (ulong)(index / names.Length));
            if (found.ContainsKey(name))
                return;
            try
            {
                Scenarios[name](seed, null);
            }
            catch (SimulationException failure)
                when (failure.Message.Contains(Findings.GetValueOrDefault(name, ""), StringComparison.Ordinal))
            {
                if (found.TryAdd(name, seed))
                    shared.WriteLine($"{name}: {failure.Message}");
            }
            catch (SimulationException)
            {
                // Another check was faster.
            }
        });
        foreach (string name in names.Where(name => !found.ContainsKey(name)))
            output.WriteLine($"{name}: no seed fails");
        return found.Count == names.Length ? 0 : 1;
    }

    private static SortedDictionary<string, Func<ulong, Action<string>?, ulong>> AllScenarios()
    {
        SortedDictionary<string, Func<ulong, Action<string>?, ulong>> all = new(StringComparer.Ordinal)
        {
            ["backup"] = Backups.BackupScenario.Play,
            ["cluster"] = ClusterScenario.Play,
            ["corruption"] = static (seed, lines) => CorruptionScenario.Play(seed, Lie.None, lines).Hash,
            ["corruption-strict"] = static (seed, lines) => CorruptionScenario.Play(seed, Lie.None, lines, isStrict: true).Hash,
            ["demotion"] = static (seed, lines) => ClusterScenario.PlayWithSlowNodes(seed, lines).Hash,
            ["echo"] = EchoScenario.Play,
            ["faults"] = Faults.FaultScenario.Play,
            ["groups"] = GroupsScenario.Play,
            ["memory"] = static (seed, lines) => Memory.MemoryScenarios.Play(seed, lines).Hash,
            ["memory-recovery"] = static (seed, lines) => Memory.MemoryScenarios.Play(seed, lines, isRecovery: true).Hash,
            ["memory-unguarded"] = Memory.MemoryScenarios.PlayUnguarded,
            ["mirror"] = static (seed, lines) => Mirrors.MirrorScenario.Play(seed, Lie.None, lines).Hash,
            ["node"] = NodeScenario.Play,
            ["plans"] = Backups.PlanScenario.Play,
            ["outage"] = static (seed, lines) => Outages.OutageScenario.Play(seed, lines).Hash,
            ["points"] = Backups.PointScenario.Play,
            ["power-3-1"] = static (seed, lines) => PowerFailureScenario.Play(seed, 3, 1, lines),
            ["power-5-1"] = static (seed, lines) => PowerFailureScenario.Play(seed, 5, 1, lines),
            ["power-5-2"] = static (seed, lines) => PowerFailureScenario.Play(seed, 5, 2, lines),
            ["registry"] = static (seed, lines) => RegistryScenario.Play(seed, lines),
            ["rewind"] = static (seed, lines) => Rewinds.RewindScenario.Play(seed, Lie.None, lines).Hash,
            ["tier"] = static (seed, lines) => TierScenario.Play(seed, Lie.None, lines).Hash,
            ["transactions"] = TransactionScenario.Play,
            ["upkeep"] = UpkeepScenario.Play,
            ["volumes"] = Backups.VolumeScenario.Play,
            ["voters"] = static (seed, lines) => Voters.VoterScenario.Play(seed, lines).Hash,
        };
        foreach (Lie lie in NodeLies.All)
            Add("node", lie, (seed, lines) => NodeScenario.Play(seed, lie, lines));
        foreach (Lie lie in UpkeepLies.All)
            Add("upkeep", lie, (seed, lines) => UpkeepScenario.Play(seed, lie, lines).Hash);
        foreach (Lie lie in ClusterLies.All)
            Add("cluster", lie, (seed, lines) => ClusterScenario.Play(seed, lie, lines));
        foreach (Lie lie in GroupLies.All)
            Add("groups", lie, (seed, lines) => GroupsScenario.Play(seed, lie, lines));
        foreach (Lie lie in TierLies.All)
            Add("tier", lie, (seed, lines) => TierScenario.Play(seed, lie, lines).Hash);
        foreach (Lie lie in CorruptionLies.All)
            Add("corruption", lie, (seed, lines) => CorruptionScenario.Play(seed, lie, lines).Hash);
        foreach (Lie lie in RewindLies.All)
            Add("rewind", lie, (seed, lines) => Rewinds.RewindScenario.Play(seed, lie, lines).Hash);
        foreach (Lie lie in MirrorLies.All)
            Add("mirror", lie, (seed, lines) => Mirrors.MirrorScenario.Play(seed, lie, lines).Hash);
        return all;

        void Add(string scenario, Lie lie, Func<ulong, Action<string>?, ulong> play)
        {
            all.Add($"{scenario}-{lie.Name}", play);
            Findings.Add($"{scenario}-{lie.Name}", lie.Finding);
        }
    }

    private static int Usage(TextWriter output)
    {
        output.WriteLine(
            $"usage: replay SEED [SCENARIO] | explore FIRST COUNT [SCENARIO] | find FIRST COUNT PREFIX...   scenarios: {string.Join(", ", Scenarios.Keys)}"
        );
        return 2;
    }

    private static bool TryRead(string text, out ulong number) => ulong.TryParse(text, CultureInfo.InvariantCulture, out number);

    private static Func<ulong, Action<string>?, ulong>? Find(string[] arguments, int index) =>
        Scenarios.GetValueOrDefault(arguments.Length > index ? arguments[index] : DefaultScenario);
}
