namespace Moldau.Insight;

/// <summary>Represents a critical problem that a broker finds in its configs, clients or groups, and that no other metric shows.</summary>
/// <param name="Rule">The id of the doctor's rule, which names the details and the remedy: one of <see cref="Rules"/>.</param>
/// <param name="Subject">The topic, group or broker.</param>
/// <param name="Text">The problem, as a sentence. It quotes no config, because its reader may lack DescribeConfigs.</param>
public sealed record KnownProblem(string Rule, string Subject, string Text)
{
    /// <summary>Retention applies to an internal topic that keeps state.</summary>
    public const string CleanupPolicy = "cleanup-policy";

    /// <summary>Retention applies to the metadata of tiered storage.</summary>
    public const string TierMetadata = "tier-metadata";

    /// <summary>The broker leads a tiered topic without an object store.</summary>
    public const string StoreMissing = "store-missing";

    /// <summary>Another broker advertises the same address.</summary>
    public const string BrokerAddress = "broker-address";

    /// <summary>New records have timestamps that retention takes for expired.</summary>
    public const string TimestampsWrong = "timestamps-wrong";

    /// <summary>A group has not read records that are close to their retention time.</summary>
    public const string GroupRetention = "group-retention";

    /// <summary>A stored config names a Java class that would guard something, or a controller would not enforce the topic policies.</summary>
    public const string ProtectionIgnored = "protection-ignored";

    /// <summary>The share of <c>retention.ms</c> from which the lag of a group is critical.</summary>
    public const double RetentionShare = 0.75;

    /// <summary>How long a loss of records is critical, in milliseconds.</summary>
    public const long LossCriticalMs = 10 * 60_000;

    /// <summary>Gets the ids of all rules.</summary>
    public static IReadOnlyList<string> Rules { get; } =
    [CleanupPolicy, TierMetadata, StoreMissing, BrokerAddress, TimestampsWrong, GroupRetention, ProtectionIgnored];
}
