using System.Collections.Immutable;
using System.Globalization;
using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Policies;

/// <summary>
/// Represents the bounds and defaults for the topics with a prefix (docs/reference/topic-policies.md). <see cref="PolicyText"/> has its
/// stored form, and <see cref="PolicyTally"/> adds the totals. Immutable.
/// </summary>
/// <param name="Prefix">The prefix; empty for all topics.</param>
public sealed record TopicPolicy(string Prefix)
{
    /// <summary>The start of the names of dead letter topics, by default. A policy covers them too.</summary>
    public const string DeadLetterPrefix = "dlq.";

    // Kafka Streams names its topics so, those of foreign-key joins included, and so does Moldau.Streams.
    private static readonly string[] StreamSuffixes = ["-repartition", "-changelog"];
    private static readonly string[] ForeignKeyJoinParts = ["-subscription-registration-", "-subscription-response-"];

    /// <summary>Gets the team that owns the prefix; null if there is none.</summary>
    public string? Team { get; init; }

    /// <summary>Gets the lowest replication factor; null for any.</summary>
    public int? MinReplicas { get; init; }

    /// <summary>Gets the limit for the partitions of all its topics together; null for none.</summary>
    public long? MaxPartitions { get; init; }

    /// <summary>Gets the limit for <c>retention.bytes</c> times the replicas of all its topics together; null for none.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>Gets whether the repartition and changelog topics of stream processors may have an unlimited retention.</summary>
    public bool AllowsUnlimitedStreamTopics { get; init; }

    /// <summary>Gets the bounds by key.</summary>
    public ImmutableSortedDictionary<string, ConfigBound> Bounds { get; init; } =
        ImmutableSortedDictionary.Create<string, ConfigBound>(StringComparer.Ordinal);

    /// <summary>Gets the declared defaults by key.</summary>
    public ImmutableSortedDictionary<string, string> Defaults { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Gets why the stored text cannot be read; null if it can. Such a policy admits no change.</summary>
    public string? Unreadable { get; init; }

    /// <summary>Gets the prefix, or <c>*</c> for all topics.</summary>
    public string Name => Prefix.Length == 0 ? PolicyKeys.AllTopics : Prefix;

    /// <summary>Gets the prefix, and that of its dead letter topics.</summary>
    public IReadOnlyList<string> Prefixes => Prefix.Length == 0 ? [Prefix] : [Prefix, DeadLetterPrefix + Prefix];

    /// <summary>Gets whether the policy limits its topics together.</summary>
    public bool HasTotals => (MaxPartitions ?? MaxBytes) is not null;

    /// <summary>Gets whether the policy only names a team.</summary>
    public bool IsEmpty =>
        this is { MinReplicas: null, MaxPartitions: null, MaxBytes: null, Bounds.Count: 0, Defaults.Count: 0, Unreadable: null };

    /// <summary>
    /// Gets the lowest replication factor that the bounds allow. Brokers cap <c>min.insync.replicas</c> at the number of replicas, so its
    /// minimum counts too.
    /// </summary>
    public int LeastFactor
    {
        get
        {
            string? minIsr = Bounds.GetValueOrDefault(TopicKeys.MinInsyncReplicas.Name)?.Min;
            return Math.Max(MinReplicas ?? 1, minIsr is null ? 1 : int.Parse(minIsr, CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Returns whether the policy has a default for a key, declared or not.</summary>
    public bool Governs(string key) =>
        Bounds.ContainsKey(key) || Defaults.ContainsKey(key) || (MaxBytes is not null && key == TopicKeys.RetentionBytes.Name);

    /// <summary>Returns whether a topic may have an unlimited retention whatever the bounds are.</summary>
    public bool IsExempt(string topic) => AllowsUnlimitedStreamTopics && IsOfStreams(topic);

    /// <summary>
    /// Returns the values for the keys that a request leaves out. A key with a bound and no declared default gets the allowed value that is
    /// closest to the inherited one. Stored on the topic, it does not depend on the files of the brokers, or on later changes of them.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="given">The configs of the request.</param>
    public ImmutableSortedDictionary<string, string> DefaultsFor(string topic, TopicValues given)
    {
        var filled = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (ConfigKey key in ConfigCatalog.Topic.Keys.Where(key => Governs(key.Name) && !given.Own.ContainsKey(key.Name)))
        {
            if (Applies(key, topic) && !WouldShorten(key, topic, given) && DefaultOf(key, given) is { } value)
                filled[key.Name] = value;
        }

        return filled.ToImmutable();
    }

    /// <summary>Returns the bounds that a topic violates, each as a clause with the bound and the value. Totals are not among them.</summary>
    /// <param name="shape">The topic.</param>
    /// <param name="before">The topic before a change; violations that the change does not worsen are then left out.</param>
    public IEnumerable<string> ViolationsOf(TopicShape shape, TopicShape? before = null)
    {
        bool grows = before is null || shape.Partitions > before.Partitions;
        if (shape.Factor < LeastFactor && (grows || shape.Factor < before!.Factor))
            yield return $"the replication factor is {shape.Factor}, and the policy '{Name}' requires at least {LeastFactor}";
        foreach (ConfigBound bound in Bounds.Values.Where(each => Applies(each.Key, shape.Name)))
        {
            string? value = shape.Values[bound.Key];
            if (Allows(bound, shape))
                continue;
            if (before is null || Allows(bound, before) || !bound.IsNoWorse(before.Values[bound.Key], value))
                yield return $"{bound.Key.Name} is {Show(bound.Key, shape.Values)}, and the policy '{Name}' allows {bound.Phrase}"
                    + (ConfigBound.IsUnlimited(bound.Key, value) ? StreamHint(shape.Name) : "");
        }

        if (LacksSize(shape) && (grows || !LacksSize(before!)))
            yield return $"retention.bytes is {Show(TopicKeys.RetentionBytes, shape.Values)}, and the policy '{Name}' allows {MaxBytes} bytes "
                + $"in total: set retention.bytes{StreamHint(shape.Name)}";
    }

    /// <summary>Returns whether the total of bytes needs a <c>retention.bytes</c> that a topic does not have.</summary>
    internal bool LacksSize(TopicShape shape) => MaxBytes is not null && shape.Values.RetentionBytes is null && !IsExempt(shape.Name);

    private static bool IsOfStreams(string topic) =>
        Array.Exists(StreamSuffixes, suffix => topic.EndsWith(suffix, StringComparison.Ordinal))
        || (
            topic.EndsWith("-topic", StringComparison.Ordinal)
            && Array.Exists(ForeignKeyJoinParts, part => topic.Contains(part, StringComparison.OrdinalIgnoreCase))
        );

    private static string Show(ConfigKey key, TopicValues values)
    {
        if (!ConfigBound.IsUnlimited(key, values[key]))
            return values[key] is { Length: > 0 } value ? value : "empty";
        return values.KeepsEverything ? "unlimited, because cleanup.policy is empty" : $"{values[key]} (unlimited)";
    }

    private static string StreamHint(string topic) =>
        IsOfStreams(topic)
            ? $". The policy can allow this for the topics of stream processors, with {PolicyText.UnlimitedStreamTopics}"
            : "";

    // Some clients write the largest number for no limit.
    private static bool IsEndless(string? retentionMs) => ConfigText.TryWhole(retentionMs ?? "", out long ms) && ms is < 0 or long.MaxValue;

    private bool Allows(ConfigBound bound, TopicShape shape) =>
        bound.Allows(shape.Values[bound.Key]) || (ConfigBound.IsUnlimited(bound.Key, shape.Values[bound.Key]) && IsExempt(shape.Name));

    // A dead letter has the schema of its source topic, or is the record that had none. Validation would refuse it.
    private bool Applies(ConfigKey key, string topic) =>
        !SchemaKeys.IsKey(key.Name)
        || !topic.StartsWith(DeadLetterPrefix, StringComparison.Ordinal)
        || Prefix.StartsWith(DeadLetterPrefix, StringComparison.Ordinal);

    // A limit by size deletes records however long they were meant to stay. Stream processors lose state that way.
    private bool WouldShorten(ConfigKey key, string topic, TopicValues given) =>
        key == TopicKeys.RetentionBytes && (IsExempt(topic) || IsEndless(given.Own.GetValueOrDefault(TopicKeys.RetentionMs.Name)));

    private string? DefaultOf(ConfigKey key, TopicValues given)
    {
        if (Defaults.TryGetValue(key.Name, out string? declared))
            return declared;
        if (!Bounds.TryGetValue(key.Name, out ConfigBound? bound))
            return given.RetentionBytes is null ? null : given[key];
        // A local retention that follows the whole one keeps doing so.
        bool follows = TopicValues.WholeOf(key) is not null && bound.Allows(given[key]);
        return follows ? null : bound.Nearest(given[key]);
    }
}
