using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Usage;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics and teams outside their policies, and protection that is configured and not in force.</summary>
internal static class PolicyRules
{
    /// <summary>The topics of a policy that get a finding each. A new policy may find thousands.</summary>
    private const int NamedMax = 20;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ILookup<string?, UsedTopic> topics = evidence.Usage.Topics.ToLookup(static each => each.Policy);
        return [.. Ignored(evidence), .. evidence.Usage.Policies.SelectMany(policy => OfPolicy(policy, [.. topics[policy.Name]]))];
    }

    private static IEnumerable<Finding> Ignored(Evidence evidence) =>
        from problem in evidence.Insight.Reports.SelectMany(static report => report.Problems ?? []).Distinct()
        where problem.Rule == KnownProblem.ProtectionIgnored
        select new Finding(
            RuleNames.ProtectionIgnored,
            Severity.Critical,
            problem.Subject.Length == 0 ? Subject.Cluster : new Subject(SubjectKind.Broker, problem.Subject),
            problem.Text,
            [
                new Remedy(
                    "Replace a class as described, and remove its key with 'moldau config delete'. Upgrade a controller, or unregister it."
                ),
            ]
        );

    private static IEnumerable<Finding> OfPolicy(PolicyUsage policy, UsedTopic[] topics)
    {
        UsedTopic[] violating = Array.FindAll(topics, static each => each.Violations.Any());
        foreach (UsedTopic topic in violating.Take(NamedMax))
            yield return new Finding(
                RuleNames.PolicyViolated,
                Severity.Warning,
                Subject.Topic(topic.Name),
                $"Topic {topic.Name} violates its policy: {string.Join("; ", topic.Violations)}.",
                [new Remedy("Change the topic with 'moldau topic alter', which the policy allows, or give its name a policy of its own.")]
            );
        if (violating.Length > NamedMax)
            yield return Violated(
                $"{Numbers.Of(violating.Length - NamedMax, "more topic")} of {Title(policy)} violate it: "
                    + $"{Phrases.List(violating.Skip(NamedMax).Select(static each => each.Name))}."
            );
        if (policy.Unreadable is { } reason)
            yield return Violated(
                $"{PolicyKeys.KeyOf(policy.Name)} cannot be read, so that none of its topics can be created or changed: {reason}."
            );
        if (policy.Partitions > policy.MaxPartitions)
            yield return Violated(
                $"The topics of {Title(policy)} have {Numbers.Of(policy.Partitions)} partitions, and it allows {Numbers.Of(policy.MaxPartitions)}."
            );
        if (policy is { ReservedBytes: { } reserved, MaxBytes: { } max } && reserved > max)
            yield return Violated(
                $"The retention.bytes of the topics of {Title(policy)} add up to {ByteSize.Text(reserved)}, and it allows {ByteSize.Text(max)}."
            );
        if (Outgrown(policy, topics) is { } outgrown)
            yield return outgrown;
    }

    private static Finding? Outgrown(PolicyUsage policy, UsedTopic[] topics)
    {
        static long BytesOf(UsedTopic topic) => topic.DiskBytes + topic.TierBytes;
        UsedTopic[] unbounded = [.. topics.Where(static each => each.IsUnbounded && BytesOf(each) > 0).OrderByDescending(BytesOf)];
        long stored = topics.Sum(BytesOf);
        if (policy.MaxBytes is not { } max || stored <= max || unbounded.Length == 0)
            return null;
        return new Finding(
            RuleNames.PolicyOutgrown,
            Severity.Warning,
            Subject.Topic(unbounded[0].Name),
            $"The topics of {Title(policy)} store {ByteSize.Text(stored)}, and it allows {ByteSize.Text(max)}. No retention.bytes limits "
                + $"the compacted or unlimited ones: {Phrases.List(unbounded.Select(static each => $"{each.Name} ({ByteSize.Text(BytesOf(each))})"))}.",
            [
                new Remedy(
                    "Have their owners delete keys or topics, or raise the total. This shows the sizes.",
                    ShellCommand.Of("usage", policy.Team ?? policy.Name).With("--topics")
                ),
            ]
        );
    }

    private static Finding Violated(string text) =>
        new(
            RuleNames.PolicyViolated,
            Severity.Warning,
            Subject.Cluster,
            text,
            [new Remedy("Change the topics or the policy. This shows what each team uses.", ShellCommand.Of("usage"))]
        );

    private static string Title(PolicyUsage policy) => $"the policy '{policy.Name}'{(policy.Team is null ? "" : $" (team {policy.Team})")}";
}
