using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Draws the records and bytes that clients write and read.</summary>
internal static class TrafficCharts
{
    /// <summary>Writes the charts of a topic; for null those of the cluster.</summary>
    /// <param name="html">The page.</param>
    /// <param name="page">The request.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="disks">The card with the cluster's disk usage, which gets a chart too.</param>
    public static void Write(Html html, PageRequest page, string? topic, Cell? disks = null)
    {
        ClusterTrends trends = page.Trends;
        var chart = new Chart(html, page.Cluster.Time.GetUtcNow());
        html.Write($"<h2>Traffic</h2><div class=\"charts\">");
        if (trends.WhyNoBytes is null)
        {
            chart.WriteBytes("Bytes in per second", trends.BytesIn.Of(topic));
            chart.WriteBytes("Bytes out per second", trends.BytesOut.Of(topic));
        }

        chart.WriteCounts("Records in per second", trends.Records.Of(topic));
        if (disks is not null)
            chart.WriteBytes("Disk usage", trends.DiskBytes, disks);
        html.Write($"</div>");
        chart.WriteSpans();
        WriteWhyNoBytes(html, trends);
    }

    /// <summary>Writes why bytes in and out are missing, if they are.</summary>
    public static void WriteWhyNoBytes(Html html, ClusterTrends trends)
    {
        if (trends.WhyNoBytes is { } why)
            html.Write($"<p class=\"hint\">Bytes in and out are not shown. {why}</p>");
    }
}
