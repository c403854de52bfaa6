namespace Moldau.Mirroring.Service;

/// <summary>Contains the bounds and intervals of mirrors.</summary>
internal static class Limits
{
    /// <summary>The mirrors of a cluster. Each has its own connections on every broker.</summary>
    public const int Mirrors = 100;

    /// <summary>The size of a definition as JSON, which every broker reads every second.</summary>
    public const int DefinitionBytes = 64 << 10;

    /// <summary>What one fetch asks for: on a slow link, at first or when memory is short, and at most.</summary>
    public const int SlowFetchBytes = 64 << 10,
        FetchBytesMin = 1 << 20,
        FetchBytesMax = 16 << 20;

    /// <summary>The most that one fetch asks of one partition.</summary>
    public const int PartitionFetchBytes = 4 << 20;

    /// <summary>The bytes above the high watermark from which a partition waits for its disk and its followers.</summary>
    public const int UncommittedBytes = 16 << 20;

    /// <summary>The appends for one response of a partition. Only a gap of billions of offsets needs more than one.</summary>
    public const int AppendsPerResponse = 64;

    /// <summary>The earlier source epochs in a position. They are needed only if this cluster loses the end of its copy.</summary>
    public const int EarlierEpochs = 16;

    /// <summary>The partitions in one request of a worker to the coordinator.</summary>
    public const int PartitionsPerSync = 1000;

    /// <summary>The bytes, fetched and decoded, after which a part of a comparison ends.</summary>
    public const int ComparisonBytes = 128 << 20;

    /// <summary>The differences in the result for one part.</summary>
    public const int Differences = 100;

    /// <summary>The keys that a comparison looks for at a time. Each takes 16 bytes in every request and answer.</summary>
    public const int OpenKeys = 1 << 15;

    /// <summary>The time after which a part of a comparison begins no further fetch.</summary>
    public static readonly TimeSpan ComparisonTime = TimeSpan.FromSeconds(2);

    /// <summary>The partitions of a fetcher from which its <see cref="FetchPace"/> grows, since each fetch looks at all of them.</summary>
    public const int PartitionsPerPace = 2000;

    /// <summary>The schemas of a source, which the coordinator keeps in memory.</summary>
    public const int SchemaBytes = 128 << 20;

    /// <summary>The schema ids that a worker reports for a response, and that wait at the coordinator.</summary>
    public const int UsedIds = 4096;

    /// <summary>How often a worker reads the definitions, and follows trims.</summary>
    public static readonly TimeSpan WorkerTurn = TimeSpan.FromSeconds(1);

    /// <summary>How often a worker reads the leaders of the source, and the least time between two such requests.</summary>
    public static readonly TimeSpan MetadataAge = TimeSpan.FromSeconds(5),
        MetadataPause = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a fetch waits at the source.</summary>
    public static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(250);

    /// <summary>The least time between two small fetches. Without it each batch of the source would cost a request and a flush.</summary>
    public static readonly TimeSpan FetchPace = TimeSpan.FromMilliseconds(10);

    /// <summary>How long a partition or a broker of the source is left alone after an error.</summary>
    public static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a fetcher waits for a disk before it goes on with the partitions on other disks.</summary>
    public static readonly TimeSpan DiskWait = TimeSpan.FromSeconds(5);

    /// <summary>How long a problem lasts before it is an event.</summary>
    public static readonly TimeSpan ProblemPatience = TimeSpan.FromSeconds(10);

    /// <summary>How long a leader epoch below that of the copy is taken for outdated metadata, if the source has no topic ids.</summary>
    public static readonly TimeSpan OlderLeaderTime = TimeSpan.FromSeconds(30);

    /// <summary>How often the progress of a partition is saved if it has new records, and if it has none.</summary>
    public static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(15),
        IdleProgressInterval = TimeSpan.FromMinutes(5);

    /// <summary>How long the <c>delete.retention.ms</c> of a source's topic is relied on.</summary>
    public static readonly TimeSpan RetentionAge = TimeSpan.FromSeconds(2);

    /// <summary>The time limit of a request to the source or to another broker, with its retries.</summary>
    public static readonly TimeSpan RequestTime = TimeSpan.FromSeconds(10);

    /// <summary>How long all requests to a source fail before its client is replaced.</summary>
    public static readonly TimeSpan ReconnectAfter = TimeSpan.FromSeconds(30);

    /// <summary>The least time between two passes over topics, configs, offsets, ACLs and schemas.</summary>
    public static readonly TimeSpan PassInterval = TimeSpan.FromSeconds(2);

    /// <summary>How long records wait for the schemas of a registry that cannot be read.</summary>
    public static readonly TimeSpan SchemaWait = TimeSpan.FromSeconds(30);

    /// <summary>How long a trim of the source waits for the point of completeness.</summary>
    public static readonly TimeSpan TrimWait = TimeSpan.FromMinutes(30);

    /// <summary>How long the ends of the source must stand still before a promotion.</summary>
    public static readonly TimeSpan Stillness = TimeSpan.FromSeconds(1);
}
