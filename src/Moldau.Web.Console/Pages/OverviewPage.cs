using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Security;
using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Shows whether the cluster is healthy, what the doctor finds, and what to do about it.</summary>
internal static class OverviewPage
{
    private const int RefreshSeconds = 5,
        PartitionsMax = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ClusterStatus status;
        try
        {
            status = await ClusterStatus.ReadAsync(page.Cluster);
        }
        catch (KafkaException e) when (AccessErrors.IsRefusal(e.Code))
        {
            PageFrame.Begin(html, "Overview", "./");
            html.Write($"<p>You may not see the state of the cluster: {e.Message}.</p><p><a href=\"topics\">Your topics</a></p>");
            PageFrame.End(html);
            return;
        }

        PageFrame.Begin(html, "Overview", "./", RefreshSeconds);
        WriteHealth(html, status);
        FindingList.Write(html, page.Checkup.Read(status.Problems.Count));
        WriteFigures(html, page, status);
        if (status.View.Topics.Any(static topic => topic.Name == TopicTier.MetadataTopic))
            TierFigures.Write(html, await TierFigures.ReadAsync(page.Cluster, status.View.Answered.Brokers));
        html.Write($"<h2>Brokers</h2>");
        HtmlTable.Write(html, StatusTables.Brokers(status), "There are no brokers.", static id => $"broker?id={id}");
        if (status.Quorum is { } quorum)
        {
            html.Write($"<h2>KRaft quorum</h2><p class=\"hint\">Node {quorum.LeaderId} is the active controller.</p>");
            HtmlTable.Write(html, StatusTables.Nodes(quorum), "There are no voters.");
        }

        if (status.Partitions.Count > 0)
        {
            html.Write($"<h2>Partitions that are not healthy</h2>");
            HtmlTable.Write(html, StatusTables.Partitions(status.Partitions.Take(PartitionsMax)), "", static topic =>
                $"topic?name={Uri.EscapeDataString(topic)}"
            );
            if (status.Partitions.Count > PartitionsMax)
                html.Write($"<p class=\"hint\">and {status.Partitions.Count - PartitionsMax} more</p>");
        }

        PageFrame.End(html);
    }

    private static void WriteHealth(Html html, ClusterStatus status)
    {
        WriteProblems(html, status);
        foreach (string warning in status.Warnings)
            html.Write($"<p class=\"warning\">Settings differ: {warning}.</p>");
    }

    private static void WriteProblems(Html html, ClusterStatus status)
    {
        if (status.Problems.Count == 0)
        {
            html.Write($"<p class=\"health good\">✓ The cluster is healthy.</p>");
            return;
        }

        html.Write($"<p class=\"health bad\">✗ The cluster is not healthy:</p><ul class=\"problems\">");
        foreach (string problem in status.Problems)
            html.Write($"<li>{problem}</li>");
        html.Write($"</ul>");
    }

    private static void WriteFigures(Html html, PageRequest page, ClusterStatus status)
    {
        IReadOnlyList<TopicMetadata> topics = status.View.Topics;
        ClusterDescription cluster = status.View.Cluster;
        html.Write(
            $"""
            <div class="figures"><div>Brokers that answer <b>{status.View.Directories.Count} of {cluster.Brokers.Count
                + cluster.Fenced.Count}</b></div>
            <div>Topics <b>{Numbers.Of(topics.Count(static topic => !topic.IsInternal))}</b></div>
            <div>Partitions <b>{Numbers.Of(
                topics.Sum(static topic => topic.Partitions.Count)
            )}</b><span class="empty">with internal topics</span></div>
            <div>On the disks <b>{ByteSize.Text(ClusterView.BytesIn(status.View.Directories))}</b></div></div><div class="charts">
            """
        );
        var chart = new Chart(html, page.Cluster.Time.GetUtcNow());
        chart.WriteCounts("Records written per second", page.Trends.RecordRates);
        chart.WriteBytes("On the disks", page.Trends.DiskBytes);
        html.Write($"</div>");
        chart.WriteSpans();
    }
}
