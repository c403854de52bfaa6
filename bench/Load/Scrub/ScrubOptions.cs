using System.Globalization;
using Moldau.Load.Startup;

namespace Moldau.Load.Scrub;

/// <summary>Contains the options of the benchmark of scrubbing and repair.</summary>
internal sealed record ScrubOptions
{
    /// <summary>Gets the size of the partition.</summary>
    public long Bytes { get; init; } = 10_000_000_000;

    /// <summary>Gets how long each measurement of latencies takes.</summary>
    public TimeSpan LatencyTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the number of these measurements, half of them with scrubbing.</summary>
    public int LatencyIntervals { get; init; } = 12;

    /// <summary>Gets the executable to measure; null to publish one.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the page that gets the table; null if it is only printed.</summary>
    public string? Results { get; init; }

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static ScrubOptions Parse(string[] args)
    {
        var options = new ScrubOptions();
        for (int i = 0; i < args.Length; i++)
        {
            string option = args[i];
            string Value() => i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--quick" => options with { Bytes = 20_000_000, LatencyTime = TimeSpan.FromSeconds(0.2), LatencyIntervals = 2 },
                "--gb" => options with { Bytes = Gigabytes(Value()) },
                "--node" => options with { Executable = Value() },
                "--results" => options with { Results = Value() },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    private static long Gigabytes(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is >= 1 and <= 1000
            ? number * 1_000_000_000L
            : throw new LoadUsageException($"--gb is a number from 1 to 1000, not \"{value}\"");
}
