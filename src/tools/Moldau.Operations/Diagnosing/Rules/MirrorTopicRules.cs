using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Keeps the other rules from blaming this cluster for what the clients and operators of a mirror's source do.</summary>
internal static class MirrorTopicRules
{
    // The configs and the keys of a mirror topic are those of its source, and a change here would be undone.
    private static readonly string[] OfSource =
    [
        RuleNames.CleanupPolicy,
        RuleNames.RetentionShort,
        RuleNames.SettingIneffective,
        RuleNames.KeysSplit,
    ];

    /// <summary>Returns the evidence without the copied offsets of groups, whose members run at the source.</summary>
    public static Evidence WithoutCopiedGroups(Evidence evidence) =>
        evidence with
        {
            Groups =
            [
                .. from watched in evidence.Groups
                let own = watched.Positions.Where(each => IsOwn(evidence, each)).ToArray()
                where own.Length > 0 || watched.Positions.Count == 0 || watched.Looks.Any(static look => look.Members.Count > 0)
                select watched with
                {
                    Positions = [.. own.Select(each => each.IsHeld && IsCopy(evidence, each) ? each with { IsBehind = false } : each)],
                },
            ],
        };

    /// <summary>Returns whether only the operator of a source could act on a finding.</summary>
    public static bool IsOfSource(Evidence evidence, Finding finding) =>
        finding.Subject.Kind == SubjectKind.Topic && OfSource.Contains(finding.Rule) && evidence.MirrorOf(finding.Subject.Name) is not null;

    private static bool IsOwn(Evidence evidence, WatchedPosition position) => position.Owner is not null || !IsCopy(evidence, position);

    private static bool IsCopy(Evidence evidence, WatchedPosition position) => evidence.MirrorOf(position.Partition.Topic) is not null;
}
