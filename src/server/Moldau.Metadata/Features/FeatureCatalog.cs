using System.Collections.Immutable;

namespace Moldau.Metadata.Features;

/// <summary>Represents a range of feature levels, both ends included.</summary>
public readonly record struct LevelRange(short Min, short Max)
{
    /// <summary>The range of a node that does not list the feature.</summary>
    public static readonly LevelRange Disabled = new(0, 0);

    /// <summary>Returns whether a level is in the range.</summary>
    public bool Contains(short level) => level >= Min && level <= Max;

    public override string ToString() => Min == Max ? Min.ToString() : $"{Min}-{Max}";
}

/// <summary>Represents a feature of the cluster and the requirements of its levels.</summary>
/// <param name="Name">The name in the protocol.</param>
/// <param name="Levels">For each level from 1: the lowest metadata.version at which a new cluster starts with that level.</param>
/// <param name="RequiredMetadataVersion">The lowest metadata.version at which level 1 or above can be set; 0 for any.</param>
public sealed record Feature(string Name, ImmutableArray<short> Levels, short RequiredMetadataVersion)
{
    /// <summary>Gets the levels that this version of Moldau supports.</summary>
    public LevelRange Supported => new(0, (short)Levels.Length);

    /// <summary>Returns the level of a new cluster with a metadata.version.</summary>
    public short DefaultLevel(MetadataVersion version)
    {
        short level = 0;
        while (level < Levels.Length && Levels[level] <= version.Level)
            level++;
        return level;
    }
}

/// <summary>Lists the features of a 4.4 cluster (KIP-584, KIP-1022).</summary>
public static class FeatureCatalog
{
    /// <summary>The version of the quorum. It is stored in control records of the metadata log, not in feature records.</summary>
    public const string KRaftVersion = "kraft.version";

    /// <summary>The version of transactions. Level 2 is the protocol of KIP-890.</summary>
    public const string TransactionVersion = "transaction.version";

    /// <summary>The version of group protocols. Level 1 enables KIP-848.</summary>
    public const string GroupVersion = "group.version";

    /// <summary>The version of eligible leader replicas. Level 1 enables them (KIP-966).</summary>
    public const string ElrVersion = "eligible.leader.replicas.version";

    /// <summary>The version of share groups (KIP-932).</summary>
    public const string ShareVersion = "share.version";

    /// <summary>The version of streams groups (KIP-1071).</summary>
    public const string StreamsVersion = "streams.version";

    /// <summary>
    /// Marks the brokers and controllers that are Moldau nodes. Listed in their registration only; Apache Kafka's controllers store it as a
    /// feature that is not in use.
    /// </summary>
    public const string MoldauVersion = "moldau.version";

    /// <summary>
    /// The level of <see cref="MoldauVersion"/> that this node announces. Its controllers enforce topic policies, its brokers validate
    /// schemas, and its share coordinators merge finished ranges.
    /// </summary>
    public const short MoldauWithPolicies = 6;

    /// <summary>
    /// Marks the nodes that take part in fast failover, like <see cref="MoldauVersion"/>. Such a controller asks the voters before it
    /// confirms a leadership. Such a broker relies on that, sends frequent heartbeats, and may be fenced before its session ends.
    /// </summary>
    public const string FastFailover = "moldau.fast.failover";

    /// <summary>
    /// Marks the nodes that take part in the demotion of slow brokers, like <see cref="MoldauVersion"/>. Such a broker reports its delays,
    /// and as a leader does not wait for demoted replicas. Such a controller ends demotions.
    /// </summary>
    public const string Demotion = "moldau.demotion";

    /// <summary>
    /// Marks the brokers that take part in restore points, like <see cref="MoldauVersion"/>. Such a broker deletes no object that a point
    /// needs.
    /// </summary>
    public const string RestorePoints = "moldau.restore.points";

    /// <summary>The level of <see cref="RestorePoints"/> from which a broker records outages and restores of deleted topics.</summary>
    public const short GapRecordsLevel = 2;

    /// <summary>All features except metadata.version, ordered by name.</summary>
    public static readonly ImmutableArray<Feature> All =
    [
        new(ElrVersion, [26], 23),
        new(GroupVersion, [22], 0),
        new(KRaftVersion, [21], 0),
        new(ShareVersion, [28, 31], 0),
        new(StreamsVersion, [29], 0),
        new(TransactionVersion, [24, 24], 0),
    ];

    /// <summary>The supported levels of all features, metadata.version included, ordered by name.</summary>
    public static readonly ImmutableSortedDictionary<string, LevelRange> Supported = All.ToImmutableSortedDictionary(
            feature => feature.Name,
            feature => feature.Supported,
            StringComparer.Ordinal
        )
        .Add(MetadataVersion.FeatureName, new LevelRange(MetadataVersion.Minimum.Level, MetadataVersion.Latest.Level));

    /// <summary>Returns the feature with a name; null if it is unknown.</summary>
    public static Feature? Find(string name)
    {
        foreach (Feature feature in All)
        {
            if (feature.Name == name)
                return feature;
        }

        return null;
    }
}
