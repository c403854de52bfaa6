using Moldau.Simulation;

namespace Moldau.Fuzz;

/// <summary>Executes targets and describes their findings.</summary>
internal static class FuzzRun
{
    /// <summary>Returns the random numbers of one execution, which are the same for the same target and seed on every machine.</summary>
    public static SeededRandom RandomOf(FuzzTarget target, ulong seed)
    {
        ulong name = 14695981039346656037;
        foreach (char letter in target.Name)
            name = (name ^ letter) * 1099511628211;
        return new SeededRandom(name ^ (seed * 0x9E3779B97F4A7C15));
    }

    /// <summary>Gets the current execution, to report those that take too long.</summary>
    public static (string Target, ulong Seed)? Current { get; private set; }

    /// <summary>Executes a target with consecutive seeds until its first finding.</summary>
    /// <returns>The number of executions.</returns>
    public static int Execute(FuzzTarget target, ulong firstSeed, int count, List<string> findings)
    {
        for (int i = 0; i < count; i++)
        {
            ulong seed = firstSeed + (ulong)i;
            Current = (target.Name, seed);
            try
            {
                target.Execute(RandomOf(target, seed));
            }
#pragma warning disable CA1031 // Every exception that gets here is a finding.
            catch (Exception escaped)
#pragma warning restore CA1031
            {
                findings.Add(
                    $"{target.Name}: {escaped}\n  repeat with: dotnet run --project tests/suites/Moldau.Fuzz -- --replay {target.Name} {seed}"
                );
                return i + 1;
            }
        }

        return count;
    }
}
