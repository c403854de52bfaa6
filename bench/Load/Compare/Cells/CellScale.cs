using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>How much a cell moves and how long it takes.</summary>
internal sealed record CellScale
{
    public required long BigBytes { get; init; }

    /// <summary>For cells of small batches, which take longer for each byte.</summary>
    public long SmallBytes => Math.Max(BigBytes / 4, SmallBytesMin);

    /// <summary>The least that such a cell moves.</summary>
    public long SmallBytesMin { get; init; }

    /// <summary>The moldau executable for cells that run more than a broker, whichever broker is measured.</summary>
    public string Executable { get; init; } = "";

    /// <summary>How long cells take that are bound by time.</summary>
    public required TimeSpan Time { get; init; }

    /// <summary>How long a latency is looked at, and as long as before it is not.</summary>
    public required TimeSpan LatencyTime { get; init; }

    /// <summary>How long a load runs that has to include a checkpoint and the system's writeback.</summary>
    public required TimeSpan CheckpointTime { get; init; }

    /// <summary>How long a load runs in one round of a warm-up.</summary>
    public required TimeSpan Warmup { get; init; }

    /// <summary>The time after which no further round of a warm-up begins.</summary>
    public TimeSpan WarmupMax { get; init; }

    /// <summary>How long a broker is left alone before its idle memory is read.</summary>
    public required TimeSpan Idle { get; init; }

    /// <summary>How often a cell is measured at most until the host of a virtual machine leaves it alone.</summary>
    public int Attempts { get; init; } = 1;

    /// <summary>How long the disk is given before a cell to become calm.</summary>
    public required TimeSpan DiskCalmWait { get; init; }

    /// <summary>What a broker holds before it is started again.</summary>
    public required long FillBytes { get; init; }

    /// <summary>Partitions of the cell with many.</summary>
    public required int Partitions { get; init; }

    /// <summary>Partitions of the cell in which a node is killed while they are idle.</summary>
    public required int IdlePartitions { get; init; }

    /// <summary>Partitions of the cells of production's width. Half as many stand beside the busy ones of the everyday load.</summary>
    public required int WidthPartitions { get; init; }

    /// <summary>Partitions of the cells that write the first record to each.</summary>
    public required int ColdPartitions { get; init; }

    /// <summary>Partitions of the cell in which a node of a cluster is killed.</summary>
    public required int FailoverPartitions { get; init; }

    public required int IdleConnections { get; init; }

    /// <summary>Consumers of a group that rebalances.</summary>
    public required int GroupMembers { get; init; }

    public required TimeSpan Soak { get; init; }

    /// <summary>Apache Kafka's tools, which serve as clients; null: they are not here.</summary>
    public KafkaPeer? Tools { get; init; }

    public static CellScale Of(double gibibytes, TimeSpan time, TimeSpan soak) =>
        new()
        {
            BigBytes = (long)(gibibytes * (1L << 30)),
            Time = time,
            // Twelve records stand behind the p99.9 at 1,000 records a second.
            LatencyTime = TimeSpan.FromSeconds(12),
            CheckpointTime = TimeSpan.FromSeconds(60),
            Warmup = TimeSpan.FromSeconds(10),
            Idle = TimeSpan.FromSeconds(60),
            DiskCalmWait = TimeSpan.FromSeconds(15),
            FillBytes = 10_000_000_000,
            Partitions = 10_000,
            IdlePartitions = 100_000,
            WidthPartitions = 3000,
            ColdPartitions = 2000,
            FailoverPartitions = 1000,
            IdleConnections = 5000,
            GroupMembers = 10,
            Soak = soak,
        };

    /// <summary>Returns the same with times so short that three runs of the headline cells take half an hour on two cores.</summary>
    public CellScale Shortened() =>
        this with
        {
            LatencyTime = TimeSpan.FromSeconds(5),
            Warmup = TimeSpan.FromSeconds(5),
            Idle = TimeSpan.FromSeconds(3),
            DiskCalmWait = TimeSpan.FromSeconds(3),
        };

    /// <summary>Enough to see that a cell works.</summary>
    public static CellScale Quick(TimeSpan soak) =>
        new()
        {
            BigBytes = 128L << 20,
            Time = TimeSpan.FromSeconds(0.5),
            LatencyTime = TimeSpan.FromSeconds(1),
            CheckpointTime = TimeSpan.FromSeconds(5),
            Warmup = TimeSpan.FromSeconds(2),
            Idle = TimeSpan.FromSeconds(2),
            DiskCalmWait = TimeSpan.Zero,
            FillBytes = 200_000_000,
            Partitions = 500,
            IdlePartitions = 500,
            WidthPartitions = 200,
            ColdPartitions = 50,
            FailoverPartitions = 60,
            IdleConnections = 200,
            GroupMembers = 2,
            Soak = soak,
        };
}
