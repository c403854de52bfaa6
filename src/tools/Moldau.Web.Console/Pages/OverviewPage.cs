using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Health;
using Moldau.Security;
using Moldau.Web.Markup;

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
        Diagnosis? diagnosis = page.Checkup.Read(status.Problems.Count);
        HealthBanner.Write(html, status, diagnosis, diagnosis?.Urgent ?? (await Doctor.GlanceAsync(page.Cluster, status)).Urgent);
        WriteFigures(html, status);
        FindingList.Write(html, diagnosis?.Backup);
        TrafficCharts.Write(html, page, topic: null, DiskUsageOf(status));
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
            html.Write($"<h2>Unhealthy partitions</h2>");
            HtmlTable.Write(html, StatusTables.Partitions(status.Partitions.Take(PartitionsMax)), "", static topic =>
                $"topic?name={Uri.EscapeDataString(topic)}"
            );
            if (status.Partitions.Count > PartitionsMax)
                html.Write($"<p class=\"hint\">and {status.Partitions.Count - PartitionsMax} more</p>");
        }

        PageFrame.End(html);
    }

    // Without one of the brokers the size has no number, because the chart's line would fall.
    private static Cell DiskUsageOf(ClusterStatus status) =>
        Cell.Bytes(ClusterView.BytesIn(status.View.Directories)) is var size
        && status.View.Directories.Count < status.View.Cluster.Brokers.Count
            ? size with
            {
                Number = null,
            }
            : size;

    private static void WriteFigures(Html html, ClusterStatus status)
    {
        IReadOnlyList<TopicMetadata> topics = status.View.Topics;
        ClusterDescription cluster = status.View.Cluster;
        Figure.Write(
            html,
            new Figure("Brokers online", new Cell($"{status.View.Directories.Count} of {cluster.Brokers.Count + cluster.Fenced.Count}")),
            new("Topics", Cell.Count(topics.Count(static topic => !InternalNames.HasTopic(topic.Name, topic.IsInternal)))),
            new("Partitions", Cell.Count(topics.Sum(static topic => topic.Partitions.Count)), "with internal topics"),
            new("Disk usage", DiskUsageOf(status))
        );
    }
}
