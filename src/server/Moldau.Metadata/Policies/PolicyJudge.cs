using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Policies;

/// <summary>Represents what the topics of a policy count towards its totals.</summary>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Bytes">The sum of <c>retention.bytes</c> over all replicas.</param>
public readonly record struct PolicyUse(long Partitions, Int128 Bytes);

/// <summary>
/// Judges the changes of one request against the policies. The changes that it has admitted count towards the totals, because they are not
/// in the image yet. The controller replays them before it handles the next request.
/// </summary>
/// <param name="image">The metadata before the request.</param>
/// <param name="policies">The policies in that image.</param>
/// <param name="inherited">Returns the value of a key for topics that do not set it.</param>
public sealed class PolicyJudge(MetadataImage image, TopicPolicies policies, Func<ConfigKey, string?> inherited)
{
    private readonly Dictionary<string, PolicyUse> uses = new(StringComparer.Ordinal);

    /// <summary>Gets the policies.</summary>
    public TopicPolicies Policies => policies;

    /// <summary>Returns the configs of a topic that sets some values.</summary>
    public TopicValues ValuesOf(IReadOnlyDictionary<string, string> own) => new(own, inherited);

    /// <summary>Returns the shape of some partitions of an existing topic.</summary>
    public TopicShape ShapeOf(string topic, IEnumerable<PartitionRegistration> partitions) =>
        TopicShape.Of(topic, ValuesOf(image.Configs.Of(ConfigResource.Topic(topic))), partitions);

    /// <summary>Returns what the topics of a policy count towards its totals. The first call for a policy reads all topic names.</summary>
    public PolicyUse UseOf(TopicPolicy policy)
    {
        if (uses.TryGetValue(policy.Prefix, out PolicyUse use))
            return use;
        IReadOnlyList<string> prefixes = policy.Prefixes;
        foreach (string name in image.Topics.Ids.Keys)
        {
            bool hasPrefix =
                name.StartsWith(prefixes[0], StringComparison.Ordinal) || name.StartsWith(prefixes[^1], StringComparison.Ordinal);
            if (!hasPrefix || !ReferenceEquals(policies.For(name), policy))
                continue;
            TopicShape shape = ShapeOf(name, image.Topics.Find(name)!.Partitions.Values);
            use = new PolicyUse(use.Partitions + shape.Partitions, use.Bytes + shape.Bytes);
        }

        uses[policy.Prefix] = use;
        return use;
    }

    /// <summary>Returns POLICY_VIOLATION with the bounds and values if a change is not allowed. Otherwise counts it towards the totals.</summary>
    /// <param name="before">What the request changes; null for a new topic.</param>
    /// <param name="after">The same after the change.</param>
    public ApiError Admit(TopicShape? before, TopicShape after)
    {
        if (policies.For(after.Name) is not { } policy)
            return ApiError.None;
        if (policy.Unreadable is { } reason)
            return Refusal(after, [$"{PolicyKeys.KeyOf(policy.Name)} cannot be read, and an operator must correct it: {reason}"]);
        if (policy.ViolationsOf(after, before).ToList() is [_, ..] violations)
            return Refusal(after, violations);
        var added = new PolicyUse(after.Partitions - (before?.Partitions ?? 0), after.Bytes - (before?.Bytes ?? 0));
        if (added == default || policy is { MaxPartitions: null, MaxBytes: null })
            return ApiError.None;
        PolicyUse used = UseOf(policy);
        // A first limit is a step towards the policy, also while the other topics have taken all of the total.
        bool getsLimit = before is not null && policy.LacksSize(before) && after.Bytes <= policy.MaxBytes;
        if (Excesses(policy, used, getsLimit ? added with { Bytes = 0 } : added).ToList() is [_, ..] excesses)
            return Refusal(after, excesses);
        uses[policy.Prefix] = new PolicyUse(used.Partitions + added.Partitions, used.Bytes + added.Bytes);
        return ApiError.None;
    }

    private static IEnumerable<string> Excesses(TopicPolicy policy, PolicyUse used, PolicyUse added)
    {
        if (added.Partitions > 0 && used.Partitions + added.Partitions > policy.MaxPartitions)
            yield return $"the topics of the policy '{policy.Name}' would have {used.Partitions + added.Partitions} partitions, "
                + $"and it allows {policy.MaxPartitions}";
        if (added.Bytes > 0 && used.Bytes + added.Bytes > policy.MaxBytes)
            yield return $"the topics of the policy '{policy.Name}' would have {used.Bytes + added.Bytes} bytes "
                + $"(retention.bytes times partitions and replicas), and it allows {policy.MaxBytes}";
    }

    private static ApiError Refusal(TopicShape topic, IEnumerable<string> reasons) =>
        new(Protocol.ErrorCode.PolicyViolation, $"Topic '{topic.Name}' violates its policy: {string.Join("; ", reasons)}.");
}
