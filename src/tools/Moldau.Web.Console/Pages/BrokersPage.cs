using Moldau.Client.Admin;
using Moldau.Operations.Alerts;
using Moldau.Operations.Health;
using Moldau.Protocol;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the brokers and their log directories.</summary>
internal static class BrokersPage
{
    private const int RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ClusterStatus status = await ClusterStatus.ReadAsync(page.Cluster);
        PageFrame.Begin(html, "Brokers", "brokers", RefreshSeconds);
        HtmlTable.Write(html, StatusTables.Brokers(status), "There are no brokers.", static id => $"broker?id={id}");
        html.Write(
            $"<p class=\"hint\">The page of a broker has its settings. Lag: the records that its followers lack.</p>"
                + $"<h2>Log directories (JBOD)</h2>"
        );
        WriteDirectories(html, status.View.Directories.OrderBy(static each => each.Key));
        PageFrame.End(html);
    }

    /// <summary>Writes the table of the log directories of brokers.</summary>
    public static void WriteDirectories(Html html, IEnumerable<KeyValuePair<int, IReadOnlyList<LogDirDescription>>> brokers)
    {
        var table = new Table(
            new("Broker", "id", true),
            new("Directory", "path"),
            new("State", "state"),
            new("Replicas", "replicas", true),
            new("Bytes", "bytes", true),
            new("Free", "free", true),
            new("Volume", "volume", true)
        );
        foreach ((int broker, IReadOnlyList<LogDirDescription> directories) in brokers)
        {
            foreach (LogDirDescription each in directories)
            {
                table.Add(
                    Cell.Broker(broker),
                    Cell.Of(each.Path),
                    StateOf(each),
                    Cell.Count(each.Replicas.Count),
                    Cell.Bytes(each.Replicas.Sum(static replica => replica.Bytes)),
                    Cell.Bytes(each.UsableBytes >= 0 ? each.UsableBytes : null),
                    Cell.Bytes(each.TotalBytes >= 0 ? each.TotalBytes : null)
                );
            }
        }

        table.Write(html, "None was reported.");
    }

    private static Cell StateOf(LogDirDescription directory) =>
        directory switch
        {
            { Error: not ErrorCode.None } => new Cell("offline") { Tone = Tone.Bad },
            { UsableBytes: 0, TotalBytes: < 0 } => new Cell("does not answer") { Tone = Tone.Bad },
            { UsableBytes: 0 } => new Cell("full") { Tone = Tone.Bad },
            { UsableBytes: > 0, TotalBytes: > 0 }
                when SharedAlerts.DiskFillsUp.IsRaisedBy((double)directory.UsableBytes / directory.TotalBytes) => new Cell("fills up")
            {
                Tone = Tone.Warning,
            },
            { IsCordoned: true } => new Cell("cordoned") { Tone = Tone.Warning },
            _ => new Cell("online") { Tone = Tone.Good },
        };
}
