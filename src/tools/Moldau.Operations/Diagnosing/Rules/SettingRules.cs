using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics whose settings give up records when a broker fails.</summary>
internal static class SettingRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from topic in evidence.View.Topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
        where evidence.Settings.GetValueOrDefault((topic.Name, TopicKeys.UncleanElection)) == "true"
        where topic.Partitions is [{ Replicas.Count: > 1 }, ..]
        select new Finding(
            RuleNames.UncleanElection,
            Severity.Notice,
            Subject.Topic(topic.Name),
            $"Topic {topic.Name} has {TopicKeys.UncleanElection}=true: a replica that lacks acknowledged records may become its leader, and they are lost.",
            [
                new Remedy(
                    "Unless availability matters more than records, turn it off.",
                    Proposals.Alter(topic.Name, TopicKeys.UncleanElection, "false")
                ),
            ]
        );
}
