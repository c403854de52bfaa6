using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows the clients with one id: their requests, topics, errors, refused records and quotas.</summary>
internal static class ClientPage
{
    private const int ClientsMax = 50,
        RefreshSeconds = 5;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        // An empty id is a valid one.
        string id = page.Exact("id");
        ClusterInsight insight = await InsightReader.ReadAsync(page.Cluster, InsightParts.Clients, page.Cluster.Timeout);
        ClientActivity[] clients =
        [
            .. insight
                .Clients.Where(client => client.Identity.ClientId == id)
                .OrderByDescending(static client => (client.RequestsPerSecond.Requests, client.LastMs)),
        ];
        if (clients.Length == 0 && insight.Gaps.Count == 0)
            throw new PageException(404, $"No client has used the id '{id}' within the last hour.");
        PageFrame.Begin(html, $"Client {Cell.Client(id).Text}", "clients", RefreshSeconds);
        html.WriteGaps(SilenceNotice.OtherGapsOf(page, insight));
        html.Write($"<p class=\"links\"><a href=\"events?q={Uri.EscapeDataString(id)}\">Events</a></p>");
        foreach (ClientActivity client in clients.Take(ClientsMax))
            Write(html, client);
        if (clients.Length > ClientsMax)
            html.Write($"<p class=\"hint\">and {clients.Length - ClientsMax} more with fewer requests</p>");
        PageFrame.End(html);
    }

    private static void Write(Html html, ClientActivity client)
    {
        ClientIdentity who = client.Identity;
        string connections = client.Connections > 0 ? Numbers.Of(client.Connections) : $"none since {Numbers.Time(client.LastMs)} UTC";
        html.Write(
            $"""
            <h2>User {who.User} at {who.Address}</h2><dl><dt>Software</dt><dd>{ClientTables.SoftwareOf(
                who
            )}</dd><dt>Connections</dt><dd>{connections}</dd>
            <dt>Brokers</dt><dd>{string.Join(", ", client.Nodes)}</dd><dt>Counted since</dt><dd>{Numbers.Time(client.FirstMs)} UTC</dd>
            """
        );
        if (client.RecordsPerProduceRequest is { } records && client.Compression.Count > 0)
            html.Write(
                $"<dt>Records per request</dt><dd>{Phrases.Rate(records)}</dd><dt>Compression</dt>"
                    + $"<dd>{string.Join(", ", client.Compression)}</dd>"
            );
        if (client.TransactionalIds.Count > 0)
            html.Write($"<dt>Transactional ids</dt><dd>{string.Join(", ", client.TransactionalIds)}</dd>");
        html.Write($"</dl>");
        foreach ((_, Listing rows) in ClientTables.Details(client).Where(static detail => detail.Rows.Count > 0))
            HtmlTable.Write(html, rows, "");
    }
}
