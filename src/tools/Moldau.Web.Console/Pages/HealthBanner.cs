using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Says in one line whether the cluster is healthy and how many findings the doctor has. The line expands to the findings.</summary>
internal static class HealthBanner
{
    /// <summary>Writes the banner, and below it the problems and the urgent findings.</summary>
    /// <param name="html">The page.</param>
    /// <param name="status">The state of the cluster.</param>
    /// <param name="diagnosis">The findings; null while the examination is under way.</param>
    /// <param name="urgent">The findings that are named like problems.</param>
    /// <param name="doubt">Why a part that could be failing was not examined; null if all were.</param>
    public static void Write(Html html, ClusterStatus status, Diagnosis? diagnosis, IReadOnlyList<Finding> urgent, string? doubt)
    {
        (string tone, string verdict) = VerdictOf(status, diagnosis, urgent, doubt is not null);
        html.Write($"<details id=\"findings\"><summary class=\"health {tone}\">{verdict} <span>{CountOf(diagnosis)}</span></summary>");
        foreach (string warning in status.Warnings)
            html.Write($"<p class=\"warning\">Settings differ: {warning}.</p>");
        FindingList.Write(html, diagnosis);
        html.Write($"</details>");
        string[] problems = [.. status.Problems, .. urgent.Select(static each => each.Text), .. doubt is null ? [] : (string[])[doubt]];
        if (problems.Length > 0)
        {
            html.Write($"<ul class=\"problems\">");
            foreach (string problem in problems)
                html.Write($"<li>{ErrorWords.In(problem)}</li>");
            html.Write($"</ul>");
        }

        html.WriteGaps([.. status.Gaps.Select(static gap => $"Not examined: {gap}.")]);
    }

    // As for the exit code of the doctor, notices leave a cluster healthy.
    private static (string Tone, string Verdict) VerdictOf(
        ClusterStatus status,
        Diagnosis? diagnosis,
        IReadOnlyList<Finding> urgent,
        bool hasDoubt
    )
    {
        if (status.Problems.Count > 0)
            return ("bad", "✗ The cluster is not healthy.");
        bool isCritical = (diagnosis?.Findings ?? urgent).Any(static each => each.Severity == Severity.Critical);
        if (diagnosis is { IsHealthy: false } || urgent.Count > 0 || hasDoubt)
            return (isCritical ? "bad" : "warn", "▲ The cluster needs attention.");
        return status.IsInconclusive
            ? ("", "The health of the cluster is unknown. What you may see has no problem.")
            : ("good", "✓ The cluster is healthy.");
    }

    private static string CountOf(Diagnosis? diagnosis)
    {
        if (diagnosis is null)
            return "Looking for findings…";
        IEnumerable<string> counts =
            from same in diagnosis.Findings.CountBy(static each => each.Severity)
            orderby same.Key descending
            select same.Key switch
            {
                Severity.Critical => $"{Numbers.Of(same.Value)} critical",
                Severity.Warning => Numbers.Of(same.Value, "warning"),
                _ => Numbers.Of(same.Value, "notice"),
            };
        return (
                diagnosis.Findings.Count == 0
                    ? "No findings"
                    : $"{Numbers.Of(diagnosis.Findings.Count, "finding")}: {string.Join(", ", counts)}"
            ) + (diagnosis.Gaps.Count > 0 ? $"; {Numbers.Of(diagnosis.Gaps.Count, "part")} not examined" : "");
    }
}
