using System.Globalization;
using Moldau.Load.Startup;

namespace Moldau.Load.Sinks;

[Flags]
internal enum MeasuredSinks
{
    None = 0,
    Parquet = 1,
    Jdbc = 2,
}

/// <summary>Contains the options of the benchmark of sinks.</summary>
internal sealed record SinksOptions
{
    /// <summary>Gets the number of records for the Parquet sink. The JDBC sink gets a twentieth.</summary>
    public int Records { get; init; } = 4_000_000;

    /// <summary>Gets the number of measured runs of each writer.</summary>
    public int Rounds { get; init; } = 3;

    public MeasuredSinks Sinks { get; init; } = MeasuredSinks.Parquet | MeasuredSinks.Jdbc;

    /// <summary>Gets the executable to measure; null to publish one.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the executable of an earlier release, whose worker is measured too; or null.</summary>
    public string? Earlier { get; init; }

    /// <summary>Gets the page that gets the table; null if it is only printed.</summary>
    public string? Results { get; init; }

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static SinksOptions Parse(string[] args)
    {
        SinksOptions options = new();
        Queue<string> rest = new(args);
        while (rest.TryDequeue(out string? option))
        {
            string Value() => rest.TryDequeue(out string? value) ? value : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--quick" => options with { Records = 20_000 },
                "--millions" => options with { Records = Count(option, Value()) * 1_000_000 },
                "--rounds" => options with { Rounds = Count(option, Value()) },
                "--only" => options with { Sinks = SinkOf(Value()) },
                "--node" => options with { Executable = Value() },
                "--earlier" => options with { Earlier = Value() },
                "--results" => options with { Results = Value() },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    private static int Count(string option, string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is >= 1 and <= 1000
            ? number
            : throw new LoadUsageException($"{option} is a number from 1 to 1000, not \"{value}\"");

    private static MeasuredSinks SinkOf(string name) =>
        name switch
        {
            "parquet" => MeasuredSinks.Parquet,
            "jdbc" => MeasuredSinks.Jdbc,
            _ => throw new LoadUsageException($"--only is parquet or jdbc, not \"{name}\""),
        };
}
