using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Policies;

/// <summary>Represents what the topics of a policy count towards its totals.</summary>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Bytes">The sum of <c>retention.bytes</c> over all replicas.</param>
public readonly record struct PolicyUse(long Partitions, Int128 Bytes);

/// <summary>Counts changes of topics towards the totals of their policies, one after the other.</summary>
/// <param name="topicsOf">Returns the topics of a policy before the first change. Called at most once for each policy.</param>
public sealed class PolicyTally(Func<TopicPolicy, IEnumerable<TopicShape>> topicsOf)
{
    private readonly Dictionary<string, PolicyUse> uses = new(StringComparer.Ordinal);

    /// <summary>Returns what the topics of a policy count towards its totals.</summary>
    public PolicyUse UseOf(TopicPolicy policy)
    {
        if (uses.TryGetValue(policy.Prefix, out PolicyUse use))
            return use;
        foreach (TopicShape shape in topicsOf(policy))
            use = new PolicyUse(use.Partitions + shape.Partitions, use.Bytes + shape.Bytes);
        uses[policy.Prefix] = use;
        return use;
    }

    /// <summary>Returns the totals that a change would exceed, each as a clause. Counts the change if there are none.</summary>
    /// <param name="policy">The policy of the topic.</param>
    /// <param name="before">What is changed; null for a new topic.</param>
    /// <param name="after">The same after the change.</param>
    public IReadOnlyList<string> Count(TopicPolicy policy, TopicShape? before, TopicShape after)
    {
        var added = new PolicyUse(after.Partitions - (before?.Partitions ?? 0), after.Bytes - (before?.Bytes ?? 0));
        if (added == default || !policy.HasTotals)
            return [];
        PolicyUse used = UseOf(policy);
        // A first limit is a step towards the policy, also while the other topics have taken all of the total.
        bool getsLimit = before is not null && policy.LacksSize(before) && after.Bytes <= policy.MaxBytes;
        List<string> excesses = [.. Excesses(policy, used, getsLimit ? added with { Bytes = 0 } : added)];
        if (excesses.Count == 0)
            uses[policy.Prefix] = new PolicyUse(used.Partitions + added.Partitions, used.Bytes + added.Bytes);
        return excesses;
    }

    private static IEnumerable<string> Excesses(TopicPolicy policy, PolicyUse used, PolicyUse added)
    {
        if (added.Partitions > 0 && used.Partitions + added.Partitions > policy.MaxPartitions)
            yield return $"the topics of the policy '{policy.Name}' would have {used.Partitions + added.Partitions} partitions, "
                + $"and it allows {policy.MaxPartitions}";
        if (added.Bytes > 0 && used.Bytes + added.Bytes > policy.MaxBytes)
            yield return $"the topics of the policy '{policy.Name}' would have {used.Bytes + added.Bytes} bytes "
                + $"({TopicKeys.RetentionBytes.Name} times partitions and replicas), and it allows {policy.MaxBytes}";
    }
}
