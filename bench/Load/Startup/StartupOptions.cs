using System.Globalization;

namespace Moldau.Load.Startup;

/// <summary>The bench was called with something it does not understand.</summary>
internal sealed class LoadUsageException(string message) : Exception(message);

/// <summary>What the startup bench is told.</summary>
internal sealed record StartupOptions
{
    public int Runs { get; init; } = 5;

    /// <summary>How long a node that has served one record stays idle before its memory is read.</summary>
    public TimeSpan Idle { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Apache Kafka, measured beside; null: only Moldau is measured.</summary>
    public string? Peer { get; init; }

    /// <summary>The executable to measure; null: the built one when quick, else one is published first, as a user would.</summary>
    public string? Executable { get; init; }

    /// <summary>Whether this is only to see that it works.</summary>
    public bool IsQuick { get; init; }

    public const string Usage =
        """
            load: measures whole nodes.

              startup              from the start of the process to the first acknowledged record, and memory when idle
                --peer DIR         Apache Kafka, measured beside (none)
                --runs N           starts of each, alternating (5)
                --idle-seconds N   idle time before the memory is read (60)
                --node FILE        the moldau executable (published to artifacts/moldau first)
                --quick            one run of the built executable, two seconds of idle time
              partitions           many partitions on one node: created, listed, produced to, idle, restarted
                --count N          partitions (10000)
                --idle-seconds N   time over which the idle node is watched (10)
                --peer --node --quick  as above; quick: 500 partitions of the built executable
              tier                 tiered storage: cold reads, producing beside them, a new replica, many segments, a restore
                --gb N             records in the tier (10); the disk needs that and 3 GB
                --node --quick     as above; quick: 40 MB
              points DIR           restores to two restore points of the backup in a folder, until each partition serves
                --node FILE        as above
              scrub                the scrubber: its speed, producing beside it, and the repair of one bad batch
                --gb N             size of the partition (10); the disk needs twice that
                --node --quick     as above; quick: 20 MB
              tables               a topic into an Iceberg table: a worker beside Spark, and a worker with 1,000 partitions
                --millions N       records in each topic (4)
                --node --quick     as above; quick: 20,000 records, without Spark
              sinks                Connect's Parquet sink beside the table worker, and its JDBC sink beside bare Npgsql loops
                --millions N       records for Parquet (4); PostgreSQL gets a twentieth
                --rounds N         measured runs of each writer (3)
                --only SINK        parquet or jdbc
                --earlier FILE     a moldau executable whose worker is measured in turns with this one
                --node --quick     as above; quick: 20,000 records
              mirror               a mirror of Apache Kafka: throughput beside MirrorMaker 2, lag, a promotion, 5,000 partitions
                --peer DIR         Apache Kafka, the source (required)
                --node --quick     as above; quick: 30 MB and 100 partitions, with the built executable
              produce-cost [FILE]  allocated bytes and shared locks per Produce request, of a built moldau executable (this build)
              large-requests [FILE]  CPU time of requests with 1,000 and 10,000 names (the executable is published first)
              batches DIR          batches, records and bytes of a partition's segments
              chart                draws the chart of the README from bench/RESULTS.md, and measures nothing

            """
        + Cloud.CloudOptions.Usage
        + Compare.CompareOptions.Usage;

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static StartupOptions Parse(string[] args)
    {
        var options = new StartupOptions();
        for (int i = 0; i < args.Length; i++)
        {
            if (args[i] == "--quick")
            {
                options = options with { IsQuick = true, Runs = 1, Idle = TimeSpan.FromSeconds(2) };
                continue;
            }

            string option = args[i],
                value = i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--runs" => options with { Runs = Number(option, value, Limits.RunsMax) },
                "--idle-seconds" => options with { Idle = TimeSpan.FromSeconds(Number(option, value, Limits.IdleSecondsMax)) },
                "--peer" => options with { Peer = value },
                "--node" => options with { Executable = value },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    private static int Number(string option, string value, int max) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= 1 && number <= max
            ? number
            : throw new LoadUsageException($"{option} is a number from 1 to {max}, not \"{value}\"");
}
