namespace Moldau.Insight;

/// <summary>Represents what a broker knows of the usage of the topics that the reader may describe.</summary>
public sealed record UsageReport
{
    /// <summary>Gets or sets the topics of which the broker has replicas, or has served clients.</summary>
    public IReadOnlyList<TopicUsage> Topics { get; set; } = [];

    /// <summary>Gets or sets the policies whose prefix the reader may describe, or the configs of one of their topics.</summary>
    public IReadOnlyList<PolicyUsage> Policies { get; set; } = [];
}

/// <summary>Represents the usage of a topic on one broker. Times are in milliseconds since 1970.</summary>
/// <param name="Topic">The topic.</param>
public sealed record TopicUsage(string Topic)
{
    /// <summary>Gets or sets the name of its policy; null if it has none.</summary>
    public string? Policy { get; set; }

    /// <summary>Gets or sets the team whose prefix it has; null if there is none.</summary>
    public string? Team { get; set; }

    /// <summary>Gets or sets the number of its replicas on the broker.</summary>
    public int Replicas { get; set; }

    /// <summary>Gets or sets their size.</summary>
    public long DiskBytes { get; set; }

    /// <summary>Gets or sets the size in tiered storage of the partitions that the broker leads, before compression.</summary>
    public long TierBytes { get; set; }

    /// <summary>Gets or sets the bytes that clients have written in a second, during the last 30 to 60 seconds.</summary>
    public double InPerSecond { get; set; }

    /// <summary>Gets or sets the bytes that clients have read in a second, during the same time.</summary>
    public double OutPerSecond { get; set; }

    /// <summary>Gets or sets the bytes that clients have written since the broker has opened the replicas.</summary>
    public double BytesIn { get; set; }

    /// <summary>Gets or sets the bytes that clients have read since then.</summary>
    public double BytesOut { get; set; }

    /// <summary>Gets or sets since when the broker has watched the topic, also across restarts.</summary>
    public long WatchedSinceMs { get; set; }

    /// <summary>Gets or sets when a client has last written; null if none has since <see cref="WatchedSinceMs"/>.</summary>
    public long? WrittenMs { get; set; }

    /// <summary>Gets or sets when a client has last read records, with or without a group; null if none has since then.</summary>
    public long? ReadMs { get; set; }

    /// <summary>Gets or sets whether no <c>retention.bytes</c> applies to a topic with a policy: it is only compacted, or unlimited.</summary>
    public bool IsUnbounded { get; set; }

    /// <summary>Gets or sets the bounds of its policy that it violates; null for none, and without DescribeConfigs on the topic.</summary>
    public IReadOnlyList<string>? Violations { get; set; }
}

/// <summary>Represents the totals of a topic policy.</summary>
/// <param name="Name">The prefix, or <c>*</c> for all topics.</param>
public sealed record PolicyUsage(string Name)
{
    /// <summary>Gets or sets the team that owns the prefix; null if there is none.</summary>
    public string? Team { get; set; }

    /// <summary>Gets or sets the limit for partitions; null if there is none.</summary>
    public long? MaxPartitions { get; set; }

    /// <summary>Gets or sets the limit for bytes; null if there is none.</summary>
    public long? MaxBytes { get; set; }

    /// <summary>Gets or sets the partitions of its topics; null if the reader may not describe all of them.</summary>
    public long? Partitions { get; set; }

    /// <summary>Gets or sets their <c>retention.bytes</c> times their replicas; null if the reader may not describe all of them.</summary>
    public long? ReservedBytes { get; set; }

    /// <summary>Gets or sets the keys to which the policy gives values.</summary>
    public IReadOnlyList<string> Keys { get; set; } = [];

    /// <summary>Gets or sets why the stored policy cannot be read; null if it can.</summary>
    public string? Unreadable { get; set; }
}
