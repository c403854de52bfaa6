namespace Moldau.Storage.Tests.Crash;

/// <summary>Provides the seeds of tests that cut the power.</summary>
internal static class CrashSeeds
{
    /// <summary>Gets the number that MOLDAU_CRASH_SEEDS specifies; otherwise four, or fewer for a MOLDAU_SEEDS below 40.</summary>
    public static int Count { get; } = Setting("MOLDAU_CRASH_SEEDS") ?? Math.Clamp((Setting("MOLDAU_SEEDS") ?? 40) / 10, 1, 4);

    /// <summary>Gets the seeds, from MOLDAU_FIRST_SEED on.</summary>
    public static TheoryData<ulong> All =>
        [.. Enumerable.Range(Setting("MOLDAU_FIRST_SEED") ?? 1, Count).Select(static seed => (ulong)seed)];

    private static int? Setting(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out int value) ? value : null;
}
