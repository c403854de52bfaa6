using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Web.Actions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows a broker with its log directories, its damage and its settings.</summary>
internal static class BrokerPage
{
    private const int RefreshSeconds = 10;

    private static readonly (ConfigSource Source, string Title)[] Sources =
    [
        (ConfigSource.DynamicBroker, "Set at run time for this broker"),
        (ConfigSource.DynamicDefaultBroker, "Set at run time for all brokers"),
        (ConfigSource.StaticBroker, "From its configuration"),
    ];

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        int id = page.Number("id") ?? throw new PageException(400, "'id' is missing.");
        ClusterDescription all = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        BrokerEndpoint broker = all.Brokers.Concat(all.Fenced).FirstOrDefault(each => each.Id == id)
            ?? throw new PageException(404, $"There is no broker {id}.");
        if (all.Fenced.Contains(broker))
        {
            Begin(html, broker, null);
            html.Write(
                $"<p class=\"health bad\">✗ It is down, or still starting. Only a broker that runs tells its directories and settings.</p>"
            );
        }
        else
        {
            await WriteDetailsAsync(page, html, broker);
        }

        PageFrame.End(html);
    }

    private static void Begin(Html html, BrokerEndpoint broker, Action<ActionBar>? actions)
    {
        PageFrame.Begin(html, $"Broker {broker.Id}", "brokers", RefreshSeconds, actions);
        html.Write($"<dl><dt>Address</dt><dd>{broker.Host}:{broker.Port}</dd><dt>Rack</dt><dd>{broker.Rack ?? "none"}</dd></dl>");
    }

    // Directories and settings need different permissions.
    private static async Task WriteDetailsAsync(PageRequest page, Html html, BrokerEndpoint broker)
    {
        (IClusterAccess cluster, int id) = (page.Cluster, broker.Id);
        Task<ClusterInsight> report = InsightReader.ReadAsync(
            cluster,
            new ClusterDescription("", -1, [broker]),
            InsightParts.Tier | InsightParts.Integrity,
            ShownSizes.LongestWait
        );
        var resource = new ConfigResource(ConfigResourceType.Broker, $"{id}");
        Task<IReadOnlyList<ConfigEntry>> settings = cluster.Admin.Configs.DescribeAsync(
            resource,
            documentation: true,
            cluster.Cancellation
        );
        Task<IReadOnlyList<LogDirDescription>> directories = cluster.Admin.Cluster.DescribeLogDirsAsync(id, cluster.Cancellation);
        IReadOnlyList<ConfigEntry> known = await Html.OrNullAsync(settings) ?? [];
        Begin(html, broker, bar => bar.Open(ConfigActions.SetOfBroker, ConfigActions.ValuesOf(known, ("broker", $"{id}"))));
        html.Write($"<h2>Log directories (JBOD)</h2>");
        await html.TryAsync(async () => BrokersPage.WriteDirectories(html, [new(id, await directories)]));
        IntegrityFigures.Write(html, await report);
        TierFigures.Write(html, await report);
        FindingList.Write(html, BackupStatus.Of((await report).Reports));
        html.Write($"<h2>Configuration</h2>");
        await html.TryAsync(async () => WriteSettings(html, page, id, await settings));
    }

    private static void WriteSettings(Html html, PageRequest page, int id, IReadOnlyList<ConfigEntry> settings)
    {
        var list = new NamedList(page, int.MaxValue);
        ConfigEntry[] wanted = list.Select(settings, static each => each.Name);
        html.Write($"<form action=\"broker\"><input type=\"hidden\" name=\"id\" value=\"{id}\">");
        list.WriteField(html, "Name", "log.*");
        html.Write($"<button>Show</button></form>");
        foreach ((ConfigSource source, string title) in Sources.Where(kind => wanted.Any(each => each.Source == kind.Source)))
        {
            html.Write($"<h3>{title}</h3>");
            SettingsList.Write(html, Array.FindAll(wanted, each => each.Source == source), "");
        }

        html.Write($"<details{new Flag("open", list.Wanted.Length > 0)}><summary>Defaults</summary>");
        SettingsList.Write(
            html,
            Array.FindAll(wanted, static each => Sources.All(kind => kind.Source != each.Source)),
            "There are none of this name."
        );
        html.Write($"</details>");
    }
}
