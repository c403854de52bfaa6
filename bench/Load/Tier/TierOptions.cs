using System.Globalization;
using Moldau.Load.Startup;

namespace Moldau.Load.Tier;

/// <summary>Contains the options of the benchmark of tiered storage.</summary>
internal sealed record TierOptions
{
    /// <summary>Gets the size of the records in the tier.</summary>
    public long Bytes { get; init; } = 10_000_000_000;

    /// <summary>Gets <c>segment.bytes</c>; by default that of every topic.</summary>
    public int SegmentBytes { get; init; } = 1 << 30;

    /// <summary>Gets the number of remote segments that a node loads.</summary>
    public int Segments { get; init; } = 100_000;

    /// <summary>Gets the number of partitions that are restored.</summary>
    public int Partitions { get; init; } = 1000;

    /// <summary>Gets how long each measurement of latencies takes.</summary>
    public TimeSpan LatencyTime { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>Gets the executable to measure; null to publish one.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the page that gets the table; null if it is only printed.</summary>
    public string? Results { get; init; }

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static TierOptions Parse(string[] args)
    {
        var options = new TierOptions();
        for (int i = 0; i < args.Length; i++)
        {
            string option = args[i];
            string Value() => i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--quick" => options with
                {
                    Bytes = 40_000_000,
                    SegmentBytes = 16 << 20,
                    Segments = 1000,
                    Partitions = 10,
                    LatencyTime = TimeSpan.FromSeconds(0.3),
                },
                "--gb" => options with { Bytes = Gigabytes(Value()) },
                "--node" => options with { Executable = Value() },
                "--results" => options with { Results = Value() },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    private static long Gigabytes(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is >= 2 and <= 1000
            ? number * 1_000_000_000L
            : throw new LoadUsageException($"--gb is a number from 2 to 1000, not \"{value}\"");
}
