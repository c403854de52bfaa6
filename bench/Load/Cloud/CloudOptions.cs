using System.Collections.Immutable;
using Moldau.Load.Cloud.Cells;
using Moldau.Load.Cloud.Rig;
using Moldau.Load.Compare;
using Moldau.Load.Startup;

namespace Moldau.Load.Cloud;

/// <summary>Represents the command line of <c>cloud</c> and <c>cloud-soak</c>.</summary>
internal sealed record CloudOptions
{
    public const string Usage = """
          cloud                both brokers on simulated network volumes and links; needs root, a JDK and Apache Kafka
            --peer DIR         Apache Kafka, also for its clients (KAFKA_HOME)
            --node FILE        the moldau executable (published to artifacts/moldau first)
            --only BROKER      moldau or kafka (both)
            --cells A,B        cells by name, or by how names begin (those of bench/RESULTS.md; an unknown name lists them)
            --write-ms N       latency of an operation of a volume (1)
            --iops N --mb-s N  its caps (3000, 125)
            --gib N --fs NAME  its size, and ext4 or xfs (16, ext4)
            --rtt-ms N         round-trip time between any two hosts (1)
            --slow N           slow motion: delays are N times as long, and figures are scaled back (each cell's own)
            --length N         multiplies the time of the warm-up and of the cells without a fault (1)
            --journal-volume   a second volume with the same limits for the journal of each node, in all cells
            --kafka-nodes N    how many of Moldau's three nodes are Apache Kafka instead (0)
            --set KEY=VALUE    a setting of the nodes; may be repeated
            --logs --busy-ok   print the nodes' logs; measure although the machine is busy
          cloud-soak           Moldau at 40 % of the bandwidth, on volumes of 3 GiB; the same options, and instead of --cells:
            --minutes N        the length (20)

        """;

    private static readonly CloudOptions Comparison = new(),
        Soak =
            new()
            {
                Cells = [CloudCatalog.Soak],
                Only = "moldau",
                SoakMinutes = 20,
                VolumeBytes = 3L << 30,
                // By default, segments outlive their retention by up to six minutes, which these volumes have no room for.
                Settings = Comparison
                    .Settings.Add("log.retention.check.interval.ms", "5000")
                    .Add("log.segment.delete.delay.ms", "1000")
                    // Its limits are not slowed down: a second of flushes of 40 ms would count as ten seconds of 400 ms.
                    .Add("moldau.demotion.enable", "false"),
            };

    public IReadOnlyList<CloudCell> Cells { get; init; } = [.. CloudCatalog.All.Where(static cell => cell.IsDefault)];

    public string? Peer { get; init; }

    public string? Executable { get; init; }

    /// <summary>Gets the only broker that is measured; null for both.</summary>
    public string? Only { get; init; }

    /// <summary>Gets the limits of each volume. The default is the baseline of Amazon's gp3.</summary>
    public VolumeLimits Volume { get; init; } = new(1, 3000, 125);

    public long VolumeBytes { get; init; } = 16L << 30;

    public string FileSystem { get; init; } = "ext4";

    /// <summary>Gets whether each node has a second volume, which Moldau uses for its journal.</summary>
    public bool HasJournalVolume { get; init; }

    public double RoundTripMs { get; init; } = 1;

    /// <summary>Gets the factor of slow motion; null for that of each cell.</summary>
    public double? Slowness { get; init; }

    public double Length { get; init; } = 1;

    public double SoakMinutes { get; init; }

    public int KafkaNodes { get; init; }

    public ImmutableDictionary<string, string> Settings { get; init; } = ImmutableDictionary<string, string>.Empty;

    public bool ShowsLogs { get; init; }

    public bool IsBusyAccepted { get; init; }

    public bool IsSoak => SoakMinutes > 0;

    /// <summary>Gets the section of bench/RESULTS.md that the run replaces; null if an option changes what is measured.</summary>
    public string? Section =>
        (this with { Peer = null, Executable = null, ShowsLogs = false, IsBusyAccepted = false }) switch
        {
            var run when run == Comparison => "cloud",
            var run when run == Soak => "cloud-soak",
            var run when run with { Cells = Comparison.Cells } == Comparison && Cells.SequenceEqual(CloudCatalog.Chosen(["tail"])) =>
                "cloud-tail",
            _ => null,
        };

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static CloudOptions Parse(string[] args, bool isSoak)
    {
        CloudOptions options = isSoak ? Soak : Comparison;
        for (int i = 0; i < args.Length; i++)
        {
            options = args[i] switch
            {
                "--logs" => options with { ShowsLogs = true },
                "--journal-volume" => options with { HasJournalVolume = true },
                "--busy-ok" => options with { IsBusyAccepted = true },
                var option => options.With(option, ++i < args.Length ? args[i] : throw new LoadUsageException($"{option} needs a value")),
            };
        }

        return options;
    }

    /// <summary>Returns the time of a step in this run.</summary>
    public double Seconds(double usual) => usual * Length;

    private CloudOptions With(string option, string value)
    {
        return option switch
        {
            "--peer" => this with { Peer = value },
            "--node" => this with { Executable = Path.GetFullPath(value) },
            "--only" => this with { Only = Either("moldau", "kafka") },
            "--cells" when !IsSoak => this with
            {
                Cells = CloudCatalog.Chosen(value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)),
            },
            "--write-ms" => this with { Volume = Volume with { LatencyMs = Number(0, 1000) } },
            "--iops" => this with { Volume = Volume with { Iops = Number(10, 1e7) } },
            "--mb-s" => this with { Volume = Volume with { MegabytesPerSecond = Number(1, 1e4) } },
            "--gib" => this with { VolumeBytes = (long)(Number(1, 1024) * 1024) << 20 },
            "--fs" => this with { FileSystem = Either("ext4", "xfs") },
            "--rtt-ms" => this with { RoundTripMs = Number(0, 1000) },
            "--slow" => this with { Slowness = Number(1, 100) },
            "--length" when !IsSoak => this with { Length = Number(0.1, 100) },
            "--minutes" when IsSoak => this with { SoakMinutes = Number(1, Limits.SoakMinutesMax) },
            "--kafka-nodes" => this with { KafkaNodes = (int)Number(0, 2) },
            "--set" => value.Split('=', 2) is [var key, var setting]
                ? this with
                {
                    Settings = Settings.SetItem(key, setting),
                }
                : throw new LoadUsageException($"--set takes KEY=VALUE, not \"{value}\""),
            _ => throw new LoadUsageException($"no option \"{option}\""),
        };

        double Number(double min, double max) => CompareOptions.Number(option, value, min, max);

        string Either(params string[] choices) =>
            Array.Find(choices, choice => choice.Equals(value, StringComparison.OrdinalIgnoreCase))
            ?? throw new LoadUsageException($"{option} is {string.Join(" or ", choices)}, not \"{value}\"");
    }
}
