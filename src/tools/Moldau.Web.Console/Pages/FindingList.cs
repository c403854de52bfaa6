using Moldau.Operations.Diagnosing;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows what <c>moldau doctor</c> prints.</summary>
internal static class FindingList
{
    /// <summary>Writes the findings; for null, that the examination is under way.</summary>
    public static void Write(Html html, Diagnosis? diagnosis)
    {
        if (diagnosis is null)
        {
            html.Write($"<p class=\"hint\">The cluster is being examined. That takes some seconds.</p>");
            return;
        }

        if (diagnosis.Findings.Count == 0)
            html.Write($"<p class=\"hint\">The rules of <code>moldau doctor</code> find nothing.</p>");
        foreach (Finding finding in diagnosis.Shown)
            Write(html, finding);
        foreach (string omission in diagnosis.Omissions)
            html.Write($"<p class=\"hint\">{omission}</p>");
        foreach (Gap gap in diagnosis.Gaps)
            html.Write($"<p class=\"hint\">Not examined: {gap.What}: {gap.Why}.</p>");
    }

    /// <summary>Writes the age, the window and the last verification of a backup; nothing for null.</summary>
    public static void Write(Html html, BackupStatus? backup)
    {
        if (backup is not null)
            html.Write($"<p class=\"hint\">{backup.ToString()} <a href=\"backup\">Details</a></p>");
    }

    /// <summary>Writes a finding with its remedies.</summary>
    public static void Write(Html html, Finding finding)
    {
        string severity = $"{finding.Severity}";
        html.Write($"<div class=\"warning\" data-severity=\"{severity}\"><p><b>{severity}:</b> {finding.Text}");
        if (PageOf(finding) is { } page)
            html.Write($" <a href=\"{page + Uri.EscapeDataString(finding.Subject.Name)}\">Details</a>");
        html.Write($"</p>");
        foreach (Remedy remedy in finding.Remedies)
        {
            html.Write($"<p class=\"hint\">{remedy.Text}");
            if (remedy.Command?.ToString() is { } command)
                html.Write($"<br><code>{command}</code>");
            html.Write($"</p>");
        }

        html.Write($"</div>");
    }

    private static string? PageOf(Finding finding) =>
        finding.Subject.Kind switch
        {
            SubjectKind.Group => "group?id=",
            SubjectKind.Topic => "topic?name=",
            SubjectKind.Transaction => "transactions?q=",
            SubjectKind.Client => "client?id=",
            SubjectKind.Table => "table?name=",
            SubjectKind.Connector => "connector?name=",
            SubjectKind.Mirror => "mirror?name=",
            // A voter need not be a broker.
            SubjectKind.Broker when finding.Rule != RuleNames.VoterMissing => "broker?id=",
            _ => null,
        };
}
