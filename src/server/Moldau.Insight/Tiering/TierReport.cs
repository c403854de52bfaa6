namespace Moldau.Insight;

/// <summary>Represents the state of tiered storage on one broker.</summary>
public sealed record TierReport
{
    /// <summary>The metric with the largest <see cref="TieredLog.DueSeconds"/> of a broker, by its name in Prometheus.</summary>
    public const string BacklogSeconds = "moldau_tier_backlog_seconds";

    /// <summary>Gets or sets the address of the object store; null if the broker has none.</summary>
    public string? Store { get; set; }

    /// <summary>Gets or sets the tiered partitions that the broker leads, those with the oldest backlog first.</summary>
    public IReadOnlyList<TieredLog> Logs { get; set; } = [];

    /// <summary>Gets or sets the number of partitions that are left out to bound the report.</summary>
    public int OmittedLogs { get; set; }

    /// <summary>
    /// Gets or sets the quota of copies in bytes a second, if copies have waited for it in the last minute; otherwise null.
    /// </summary>
    public long? ReachedCopyQuota { get; set; }

    /// <summary>Gets or sets whether copies have waited for a quota that the reader may not see.</summary>
    public bool HidesCopyQuota { get; set; }

    /// <summary>Gets or sets the size of the cache of cold reads on the disk.</summary>
    public long CacheBytes { get; set; }
}
