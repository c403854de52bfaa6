using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds stray folders, which brokers never delete.</summary>
internal static class StrayRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from report in evidence.Insight.Reports
        from stray in report.Outlook?.Strays ?? []
        select new Finding(
            RuleNames.StrayFolders,
            Severity.Notice,
            Subject.Broker(report.Node),
            $"Broker {report.Node} keeps {ByteSize.Text(stray.Bytes)} of topic {stray.Topic} in {Numbers.Of(stray.Folders, "stray folder")}, which it "
                + $"neither serves nor deletes: {stray.Largest}{(stray.Folders > 1 ? $" and {stray.Folders - 1} more" : "")}. {CauseOf(evidence, stray)}",
            [
                new Remedy(
                    "If the records may be needed, read them on that broker's machine.",
                    ShellCommand.Of("log dump", stray.Largest).With("--records")
                ),
                new Remedy("Then delete the folders of that topic whose names end in -stray. No restart is needed."),
            ]
        );

    private static string CauseOf(Evidence evidence, StrayLogs stray) =>
        evidence.HasTopic(stray.Topic) || evidence.View.Hidden is not null
            ? "They may be records that the partition has lost, or those of an earlier topic or replica."
            : "The cluster has no such topic, as when it was deleted while the broker was down.";
}
