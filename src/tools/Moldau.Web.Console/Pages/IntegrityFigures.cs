using Moldau.Operations.Insight;
using Moldau.Operations.Integrity;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows the tables of <c>moldau cluster scrub --status</c>.</summary>
internal static class IntegrityFigures
{
    /// <summary>Writes the section of a broker; nothing if it has not reported its damage.</summary>
    public static void Write(Html html, ClusterInsight insight)
    {
        ClusterIntegrity integrity = ClusterIntegrity.Of(insight);
        if (integrity.Reports.Count == 0)
            return;
        html.Write($"<h2>Scrubbing and damage</h2>");
        HtmlTable.Write(html, IntegrityTables.Passes(integrity), "It has no log directories.");
        HtmlTable.Write(html, IntegrityTables.Damage(integrity.Damage), "It has found no damage since its start.");
    }
}
