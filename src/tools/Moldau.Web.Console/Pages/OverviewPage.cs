using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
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
        Task<(IReadOnlyList<Finding> Findings, string? Failure)> examining = ExamineConnectorsAsync(page, status);
        Diagnosis? diagnosis = page.Checkup.Read(status.Problems.Count);
        IReadOnlyList<Finding> urgent = diagnosis?.Urgent ?? (await Doctor.GlanceAsync(page.Cluster, status)).Urgent;
        (IReadOnlyList<Finding> connectors, string? failure) = await examining;
        HealthBanner.Write(
            html,
            status,
            diagnosis is null
                ? null
                : diagnosis with
                {
                    Findings = [.. diagnosis.Findings.Concat(connectors).OrderByDescending(static each => each.Severity)],
                },
            [.. urgent, .. connectors.Where(static each => each.Severity != Severity.Notice)],
            failure
        );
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

    // For each page, because a task fails, and is restarted, sooner than the doctor looks again.
    private static async Task<(IReadOnlyList<Finding>, string?)> ExamineConnectorsAsync(PageRequest page, ClusterStatus status)
    {
        try
        {
            return (page.Connect is { } connect ? Doctor.Examine(status, connect, await ConnectorAccess.ListAsync(page)) : [], null);
        }
        catch (Exception e) when (e is PageException or KafkaException)
        {
            return ([], $"The state of the connectors is unknown. {e.Message}");
        }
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
