using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows the backup as the brokers report it to <c>moldau doctor</c>. Nothing here asks the object store.</summary>
internal static class BackupPage
{
    private const int RefreshSeconds = 10,
        EventsMax = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ClusterInsight insight = await InsightReader.ReadAsync(page.Cluster, InsightParts.Tier | InsightParts.Events, page.Cluster.Timeout);
        PageFrame.Begin(html, "Backup", "backup", RefreshSeconds);
        html.WriteGaps(SilenceNotice.OtherGapsOf(page, insight));
        if (insight.IsAvailable)
            Write(html, insight);
        PageFrame.End(html);
    }

    /// <summary>Writes the content of the page for the reports of at least one broker.</summary>
    public static void Write(Html html, ClusterInsight insight)
    {
        if (BackupStatus.Of(insight.Reports) is { } status)
        {
            WriteHealth(html, insight);
            WriteFigures(html, status);
            html.Write($"<dl><dt>Object store</dt><dd>{status.Store}</dd></dl><h2>Brokers</h2>");
            BrokersOf(insight.Reports).Write(html, "");
            WriteCommands(html, status.Store ?? "");
        }
        else
        {
            html.Write(
                $"<p class=\"empty\">No broker that answers keeps a backup. <code>moldau start --store LOCATION</code> turns it on.</p>"
            );
        }

        ClusterEvent[] events =
        [
            .. insight.Events.Reverse().Where(static each => each.Kind.StartsWith("backup-", StringComparison.Ordinal)).Take(EventsMax),
        ];
        if (events.Length == 0)
            return;
        html.Write($"<h2>Latest events</h2>");
        EventsPage.TableOf(events).Write(html, "");
    }

    // A broker that has not reported may be the one whose partitions are not saved.
    private static void WriteHealth(Html html, ClusterInsight insight)
    {
        Finding[] findings = [.. BackupRules.Apply(insight.Reports).OrderByDescending(static each => each.Severity)];
        foreach (Finding finding in findings)
            FindingList.Write(html, finding);
        if (findings.Length == 0 && insight.Silent.Count == 0 && insight.Reports.All(static each => each.Backup?.AgeMs is not null))
            html.Write($"<p class=\"health good\">✓ The backup is healthy.</p>");
    }

    private static void WriteFigures(Html html, BackupStatus status) =>
        Figure.Write(
            html,
            new Figure("Newest complete state", Ago(status.AgeMs, "none yet")),
            new("Newest consistent point", Ago(status.Points?.ConsistentAgeMs, "none")),
            new(
                "Oldest restore point",
                Ago(status.Points?.OldestAgeMs, "none"),
                status.Points is { } points ? $"window: {Phrases.Time(points.WindowMs)}" : ""
            ),
            new("Verified", Ago(status.VerifiedAgoMs, "not yet"), "by all brokers since their start")
        );

    private static Table BrokersOf(IEnumerable<NodeReport> reports)
    {
        var table = new Table(
            new("Broker", "id", true),
            new("State", "state"),
            new("Newest state", "age", true),
            new("Verified", "verified", true),
            new("Furthest behind", "oldest"),
            new("Last failure", "failure")
        );
        foreach (NodeReport report in reports.OrderBy(static each => each.Node))
        {
            table.Add(
                Cell.Broker(report.Node),
                StateOf(report.Backup),
                Ago(report.Backup?.AgeMs, Cell.None),
                Ago(report.Backup?.VerifiedAgoMs, Cell.None),
                Cell.Of(report.Backup?.Oldest),
                Cell.Of(report.Backup?.Failure) with
                {
                    IsLong = true,
                }
            );
        }

        return table;
    }

    private static Cell StateOf(BackupReport? backup) =>
        backup switch
        {
            null => new Cell("keeps no backup") { Tone = Tone.Bad },
            { LostStore: not null } or { FailedRounds: > 0 } => new Cell("failing") { Tone = Tone.Bad },
            { IsBehind: true } => new Cell("behind") { Tone = Tone.Warning },
            { AgeMs: null } => new Cell("starting"),
            _ => new Cell("saving") { Tone = Tone.Good },
        };

    private static void WriteCommands(Html html, string store)
    {
        (string Purpose, ShellCommand Command)[] commands =
        [
            ("List the restore points", ShellCommand.Of("backup list").With("--from", store)),
            ("Verify all objects", ShellCommand.Of("backup verify").With("--from", store)),
            ("Restore a deleted topic", ShellCommand.Of("topic restore", "TOPIC")),
            ("Restore a copy, as a drill", ShellCommand.Of("restore").With("--from", store).With("--data", "drill")),
        ];
        html.Write($"<h2>On the command line</h2><dl>");
        foreach ((string purpose, ShellCommand command) in commands)
            html.Write($"<dt>{purpose}</dt><dd><code>{command.ToString()}</code></dd>");
        html.Write($"</dl>");
    }

    private static Cell Ago(long? ms, string missing) =>
        ms is { } known ? new Cell($"{Phrases.Time(known)} ago", known) : new Cell(missing);
}
