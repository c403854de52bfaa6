namespace Moldau.Metadata;

/// <summary>Limits of everything in this project that could grow without bound.</summary>
public static class Limits
{
    /// <summary>
    /// Maximum number of partitions that one CreateTopics or CreatePartitions request may create, as in Kafka. Larger requests get
    /// POLICY_VIOLATION.
    /// </summary>
    public const int PartitionsPerRequest = 10_000;

    /// <summary>
    /// Maximum number of metadata records that one user request may create, as in Kafka. Larger requests get POLICY_VIOLATION.
    /// </summary>
    public const int RecordsPerOperation = 10_000;

    /// <summary>
    /// Maximum length of a topic name. With the partition number and a suffix, the name must still fit into a directory name (255).
    /// </summary>
    public const int TopicNameLength = 249;

    /// <summary>Maximum length of a configuration value, as in Kafka: the longest string with an int16 length.</summary>
    public const int ConfigValueLength = 32_767;

    /// <summary>
    /// Maximum number of replayed batches that are not committed yet. The shell stops appending long before; exceeding this limit is a bug.
    /// </summary>
    public const int UncommittedBatches = 65_536;

    /// <summary>
    /// Maximum number of partitions in one periodic election. The rest follow with the next tick, so that a tick stays short.
    /// </summary>
    public const int ElectionsPerTick = 1_000;

    /// <summary>Maximum number of partitions that one tick examines for an election.</summary>
    public const int PartitionsPerTick = 20_000;

    /// <summary>Maximum number of partitions for which the controller remembers that the directory of a new replica is not known.</summary>
    public const int UnreportedDirectories = 10_000;

    /// <summary>
    /// How long brokers have to report the directory of a new replica before the controller asks for it. Brokers of Moldau need some
    /// milliseconds.
    /// </summary>
    public const int DirectoryReportMs = 1_000;

    /// <summary>Number of producer ids in a block (KIP-730).</summary>
    public const int ProducerIdsPerBlock = 1_000;

    /// <summary>Maximum number of expired delegation tokens that are removed in one batch, as in Kafka.</summary>
    public const int ExpiredTokensPerPass = 1_000;
}
