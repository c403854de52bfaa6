using Moldau.Load.Startup;

namespace Moldau.Load.Mirrors;

/// <summary>Contains the options of the benchmark of mirrors.</summary>
internal sealed record MirrorOptions
{
    /// <summary>Gets the folder of Apache Kafka.</summary>
    public string? Peer { get; init; }

    /// <summary>Gets the executable to measure; null to publish one, or for the built one in a quick run.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the page that gets the table; null if it is only printed.</summary>
    public string? Results { get; init; }

    /// <summary>Gets whether this is only to see that it works.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Gets further executables, each of which copies the backlog in turn with the first. Nothing else is measured then.</summary>
    public IReadOnlyList<string> Others { get; init; } = [];

    /// <summary>Gets the uncompressed size of the backlog.</summary>
    public long BacklogBytes => IsQuick ? 30_000_000 : 3_000_000_000;

    /// <summary>Gets how long the lag is measured.</summary>
    public TimeSpan LagTime => TimeSpan.FromSeconds(IsQuick ? 1 : 20);

    /// <summary>Gets the number of partitions whose memory is measured.</summary>
    public int Partitions => IsQuick ? 100 : 5000;

    /// <exception cref="LoadUsageException">An option is unknown, or without value.</exception>
    public static MirrorOptions Parse(string[] args)
    {
        var options = new MirrorOptions();
        for (int i = 0; i < args.Length; i++)
        {
            string option = args[i];
            string Value() => i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--quick" => options with { IsQuick = true },
                "--peer" => options with { Peer = Value() },
                "--node" => options with { Executable = Value() },
                "--against" => options with { Others = [.. options.Others, Value()] },
                "--results" => options with { Results = Value() },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options is { Others.Count: > 0, Results: not null }
            ? throw new LoadUsageException("--against only prints its figures, and takes no --results")
            : options;
    }
}
