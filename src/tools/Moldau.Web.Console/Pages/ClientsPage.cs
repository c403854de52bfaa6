using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the clients of the cluster, the busiest first.</summary>
internal static class ClientsPage
{
    private const int PageSize = 100,
        NamedTopics = 3,
        RefreshSeconds = 5;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ClusterInsight insight = await InsightReader.ReadAsync(page.Cluster, InsightParts.Clients, page.Cluster.Timeout);
        PageFrame.Begin(html, "Clients", "clients", RefreshSeconds);
        html.WriteGaps(SilenceNotice.OtherGapsOf(page, insight));
        if (insight.IsAvailable)
            WriteList(page, html, insight.Clients);
        PageFrame.End(html);
    }

    private static void WriteList(PageRequest page, Html html, IEnumerable<ClientActivity> all)
    {
        var list = new NamedList(page, PageSize);
        string user = page["user"],
            topic = page["topic"];
        bool showsAll = page["all"].Length > 0;
        IEnumerable<ClientActivity> wanted = ClientTables.Select(
            all,
            user.Length > 0 ? user : null,
            topic.Length > 0 ? topic : null,
            showsAll
        );
        ClientActivity[] clients = list.Select(wanted, static client => client.Identity.ClientId);
        html.Write($"<form action=\"clients\">");
        list.WriteField(html, "Client id", "shop-*");
        html.Write(
            $"""
            <label>User <input name="user" value="{user}" size="14"></label>
            <label>Topic <input name="topic" value="{topic}" size="14"></label>
            <label>Nodes and past clients <select name="all"><option value="">hidden</option>
            <option value="1"{new Flag("selected", showsAll)}>shown</option></select></label><button>Show</button></form>
            """
        );
        list.Write(html, TableOf(clients), clients.Length, "client", "There are no such clients.");
        html.Write(
            $"<p class=\"hint\">Rates are those of the last 30 to 60 seconds. Errors and throttling are counted since the client came.</p>"
        );
    }

    private static Table TableOf(ClientActivity[] clients)
    {
        var table = new Table(
            new("Client", "clientId"),
            new("User", "user"),
            new("Address", "address"),
            new("Software", "software"),
            new("Connections", "connections", true),
            new("Requests/s", "requests", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Errors", "errors", true),
            new("Throttled", "throttled", true),
            new("Topics", "topics")
        );
        IEnumerable<ClientActivity> ordered = clients.OrderByDescending(static each =>
            (each.RecordsPerSecond.BytesIn + each.RecordsPerSecond.BytesOut, each.RequestsPerSecond.Requests)
        );
        foreach (ClientActivity client in ordered)
            table.Add(RowOf(client));
        return table;
    }

    private static Cell[] RowOf(ClientActivity client)
    {
        // Errors other than refused records are often routine.
        Tone errors = client.RecordsPerSecond.RefusedRecords > 0 ? Tone.Bad : Tone.Plain,
            throttling = client.RequestsPerSecond.ThrottleMs > 0 ? Tone.Warning : Tone.Plain;
        return
        [
            Cell.Client(client.Identity.ClientId),
            Cell.Of(client.Identity.User),
            Cell.Of(client.Identity.Address),
            Cell.Of(ClientTables.SoftwareOf(client.Identity)),
            Cell.Count(client.Connections),
            Cell.Rate(client.RequestsPerSecond.Requests),
            Cell.Bytes((long)client.RecordsPerSecond.BytesIn),
            Cell.Bytes((long)client.RecordsPerSecond.BytesOut),
            Cell.Count((long)client.Requests.Errors) with
            {
                Tone = errors,
            },
            Cell.Seconds((long)Math.Ceiling(client.Requests.ThrottleMs / 1000)) with
            {
                Tone = throttling,
            },
            Cell.Topics(client.Topics.Select(static each => each.Topic).ToArray(), NamedTopics),
        ];
    }
}
