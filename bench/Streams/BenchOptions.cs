using System.Globalization;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Thrown for a command line that cannot be carried out.</summary>
internal sealed class UsageException(string message) : Exception(message);

/// <summary>Represents the command line.</summary>
internal sealed record BenchOptions
{
    public const string State = "state";

    public const string Usage = """
        Runs queries exactly once in Moldau.Streams and its peers, on one Moldau node (MOLDAU_EXE, or the built one).

          --peer DIR        also in Kafka Streams, from this installation of Apache Kafka; needs a JDK
          --streamiz        also in Streamiz; build bench/Streams/Streamiz in Release first
          --engines LIST    only some of these: moldau,kafka,streamiz
          --queries LIST    only some of q1,q3,q5,q8,q11,words,state
          --scale N         a factor for the records of a round, from 0.005 to 10 (1)
          --seconds N       the least measured time of a run (30; less with a scale below 1)
          --java-heap MB    -Xmx of Kafka Streams (the smallest that keeps its speed, found for each query)
          --results FILE    replaces the section of this benchmark in a page
        """;

    private static readonly string[] AllQueries = [.. Query.All.Select(static query => query.Name), State];

    public string? Peer { get; init; }

    public IReadOnlyList<string> Engines { get; init; } = [];

    public IReadOnlyList<string> Queries { get; init; } = AllQueries;

    public double Scale { get; init; } = 1;

    /// <summary>Gets the time for which rounds are repeated.</summary>
    public TimeSpan Duration => TimeSpan.FromSeconds(Seconds ?? (30 * Math.Min(Scale, 1)));

    public double? Seconds { get; init; }

    public int? JavaHeapMb { get; init; }

    public string? Results { get; init; }

    /// <exception cref="UsageException">An option is unknown, has no value or is out of range.</exception>
    public static BenchOptions Parse(string[] args)
    {
        var options = new BenchOptions();
        for (int i = 0; i < args.Length; i++)
        {
            string option = args[i];
            options = option switch
            {
                "--streamiz" => options,
                "--peer" => options with { Peer = Value() },
                "--engines" => options with { Engines = Names(option, Value(), [Engine.Ours, Engine.Java, Engine.Streamiz]) },
                "--queries" => options with { Queries = Names(option, Value(), AllQueries) },
                "--scale" => options with { Scale = Number(option, Value(), 0.005, 10) },
                "--seconds" => options with { Seconds = Number(option, Value(), 0, 60) },
                "--java-heap" => options with { JavaHeapMb = (int)Number(option, Value(), 64, 1 << 20) },
                "--results" => options with { Results = Value() },
                _ => throw new UsageException($"no option \"{option}\""),
            };

            string Value() => ++i < args.Length ? args[i] : throw new UsageException($"{option} needs a value");
        }

        return options.WithEngines(args.Contains("--streamiz"));
    }

    private static string[] Names(string option, string value, string[] known)
    {
        string[] names = value.Split(',', StringSplitOptions.TrimEntries);
        return names.Except(known).FirstOrDefault() is { } unknown
            ? throw new UsageException($"{option} takes {string.Join(", ", known)}, not \"{unknown}\"")
            : [.. known.Intersect(names)];
    }

    private static double Number(string option, string value, double min, double max) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out double number) && number >= min && number <= max
            ? number
            : throw new UsageException($"{option} is a number from {min} to {max}, not \"{value}\"");

    private BenchOptions WithEngines(bool hasStreamiz)
    {
        List<string> available = [Engine.Ours];
        if (Peer is not null)
            available.Add(Engine.Java);
        if (hasStreamiz)
            available.Add(Engine.Streamiz);
        if (Engines.Except(available).FirstOrDefault() is { } missing)
            throw new UsageException($"the engine {missing} needs {(missing == Engine.Java ? "--peer" : "--streamiz")}");
        IReadOnlyList<string> chosen = Engines.Count > 0 ? Engines : available;
        if (JavaHeapMb is not null && !chosen.Contains(Engine.Java))
            throw new UsageException("--java-heap needs the engine kafka, and --peer");
        if (Queries is [State] && !chosen.Contains(Engine.Ours))
            throw new UsageException("only the engine moldau runs the query state");
        return this with { Engines = chosen };
    }
}
