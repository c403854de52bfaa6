using System.Globalization;
using Moldau.Load.Startup;

namespace Moldau.Load.Tables;

/// <summary>Contains the options of the benchmark of tables.</summary>
internal sealed record TablesOptions
{
    /// <summary>Gets the number of records in each topic.</summary>
    public int Records { get; init; } = 4_000_000;

    /// <summary>Gets the number of partitions of the wide topic, and of the days over which its records are spread.</summary>
    public int Width { get; init; } = 1000;

    /// <summary>Gets the number of keys of the upsert table.</summary>
    public int Keys { get; init; } = 10_000_000;

    /// <summary>Gets whether Spark is measured too, if it is installed.</summary>
    public bool HasSpark { get; init; } = true;

    /// <summary>Gets the executable to measure; null to publish one.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the page that gets the table; null if it is only printed.</summary>
    public string? Results { get; init; }

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static TablesOptions Parse(string[] args)
    {
        var options = new TablesOptions();
        for (int i = 0; i < args.Length; i++)
        {
            string option = args[i];
            string Value() => i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--quick" => options with { Records = 20_000, Keys = 20_000, Width = 10, HasSpark = false },
                "--millions" => options with { Records = Millions(Value()) },
                "--node" => options with { Executable = Value() },
                "--results" => options with { Results = Value() },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    private static int Millions(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is >= 1 and <= 1000
            ? number * 1_000_000
            : throw new LoadUsageException($"--millions is a number from 1 to 1000, not \"{value}\"");
}
