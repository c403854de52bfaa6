namespace Moldau.Metadata.Image;

/// <summary>Represents the position of an image in the metadata log: that of its last record.</summary>
/// <param name="LastContainedOffset">The offset of the record; -1 for an empty image.</param>
/// <param name="LastContainedEpoch">The leader epoch of the record; -1 for an empty image.</param>
/// <param name="LastContainedLogTimeMs">The append time of the record in milliseconds since the Unix epoch; -1 for an empty image.</param>
public readonly record struct MetadataProvenance(long LastContainedOffset, int LastContainedEpoch, long LastContainedLogTimeMs)
{
    /// <summary>The position of an empty image.</summary>
    public static readonly MetadataProvenance Empty = new(-1, -1, -1);
}

/// <summary>
/// Represents the metadata of the cluster at one offset of the metadata log. Immutable: readers need no lock, and a new image shares the
/// unchanged parts.
/// <see cref="MetadataDelta"/> creates images from records, <see cref="ImageWriter"/> writes them as snapshots.
/// </summary>
public sealed record MetadataImage
{
    /// <summary>The image before the first record.</summary>
    public static readonly MetadataImage Empty = new();

    /// <summary>Gets the position of the last record in the image.</summary>
    public MetadataProvenance Provenance { get; init; } = MetadataProvenance.Empty;

    /// <summary>Gets the finalized features.</summary>
    public FeaturesImage Features { get; init; } = FeaturesImage.Empty;

    /// <summary>Gets the brokers and controllers.</summary>
    public ClusterImage Cluster { get; init; } = ClusterImage.Empty;

    /// <summary>Gets the topics and partitions.</summary>
    public TopicsImage Topics { get; init; } = TopicsImage.Empty;

    /// <summary>Gets the dynamic configurations, those of client metrics subscriptions and groups included.</summary>
    public ConfigurationsImage Configs { get; init; } = ConfigurationsImage.Empty;

    /// <summary>Gets the client quotas.</summary>
    public ClientQuotasImage ClientQuotas { get; init; } = ClientQuotasImage.Empty;

    /// <summary>Gets the first producer id of the next block; -1 before the first block.</summary>
    public long NextProducerId { get; init; } = -1;

    /// <summary>Gets the access control list.</summary>
    public AclsImage Acls { get; init; } = AclsImage.Empty;

    /// <summary>Gets the SCRAM credentials.</summary>
    public ScramImage Scram { get; init; } = ScramImage.Empty;

    /// <summary>Gets the delegation tokens.</summary>
    public DelegationTokensImage DelegationTokens { get; init; } = DelegationTokensImage.Empty;

    /// <summary>Gets whether the image contains no record.</summary>
    public bool IsEmpty => Provenance.LastContainedOffset < 0;
}
