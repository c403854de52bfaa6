using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Reports the brokers that <see cref="SettingComparison"/> finds to differ in cluster-wide settings.</summary>
internal static class DifferenceRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from difference in evidence.View.Differences
        group difference by difference.Broker into same
        select new Finding(
            RuleNames.SettingsDiffer,
            same.Any(static each => each.IsHarmful || ConcernsBackup(each.Key)) ? Severity.Warning : Severity.Notice,
            Subject.Broker(same.Key),
            $"Broker {same.Key} {string.Join(". It ", same.Select(static each => each.Text))}.",
            RemediesOf(same.First().IsForeign, same.Any(static each => each.IsProblem))
        );

    private static bool ConcernsBackup(string key) => key.Split('.') is ["moldau", "backup", ..] or ["rsm", ..];

    private static Remedy[] RemediesOf(bool isForeign, bool isAvoided)
    {
        const string Copy = "Give it the settings and secrets of the other brokers, and restart it.";
        return isForeign
                ? [new($"{Copy} It inherits none, because it runs Apache Kafka, which has no moldau.* keys, or an earlier release.")]
            : isAvoided
                ?
                [
                    new($"{Copy} Until then, balancing gives it no replica or leadership."),
                    new("If it has inherited them, its log says why it does not use them (event 4761)."),
                ]
            : [new(Copy)];
    }
}
