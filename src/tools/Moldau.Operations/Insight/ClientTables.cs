using System.Text.Json.Nodes;
using Moldau.Insight;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Insight;

/// <summary>Presents clients as tables and as JSON.</summary>
internal static class ClientTables
{
    /// <summary>Number of topics in the row of a client.</summary>
    private const int TopicsInRow = 3;

    /// <summary>Returns the library of a client with its version.</summary>
    public static string SoftwareOf(ClientIdentity who) => who.Software == who.Version ? who.Software : $"{who.Software} {who.Version}";

    /// <summary>Returns the clients that a list shows. Those that have just left count, so that short connections are seen too.</summary>
    /// <param name="clients">The clients.</param>
    /// <param name="user">Their user; null for any.</param>
    /// <param name="topic">A topic that they have written or read; null for any.</param>
    /// <param name="showsAll">Whether to include nodes, and clients that have left earlier.</param>
    public static IEnumerable<ClientActivity> Select(IEnumerable<ClientActivity> clients, string? user, string? topic, bool showsAll) =>
        clients
            .Where(client => showsAll || (!client.IsNode && (client.Connections > 0 || client.RequestsPerSecond.Requests > 0)))
            .Where(client => user is null || client.Identity.User == user)
            .Where(client => topic is null || client.Topics.Any(each => each.Topic == topic));

    /// <summary>Returns a row for each client: who it is, and its most important numbers.</summary>
    public static Listing Overview(IEnumerable<ClientActivity> clients)
    {
        var listing = new Listing(
            new("User", "user"),
            new("Client", "clientId"),
            new("Address", "address"),
            new("Software", "software"),
            new("Connections", "connections", true),
            new("Requests/s", "requestsPerSecond", true),
            new("Bytes in/s", "bytesInPerSecond", true),
            new("Bytes out/s", "bytesOutPerSecond", true),
            new("Errors", "errors", true),
            new("Throttled ms", "throttledMs", true),
            new("Topics", "topics")
        );
        foreach (ClientActivity client in clients)
        {
            ClientIdentity who = client.Identity;
            listing.Add(
                who.User,
                who.ClientId,
                who.Address,
                SoftwareOf(who),
                client.Connections,
                Rate(client.RequestsPerSecond.Requests),
                Whole(client.RecordsPerSecond.BytesIn),
                Whole(client.RecordsPerSecond.BytesOut),
                Whole(client.Requests.Errors),
                Whole(client.Requests.ThrottleMs),
                TopicsOf(client)
            );
        }

        return listing;
    }

    /// <summary>Returns a row for each client with its rates, and the API that it uses most.</summary>
    public static Listing Rates(IEnumerable<ClientActivity> clients)
    {
        var listing = new Listing(
            new("User", "user"),
            new("Client", "clientId"),
            new("Address", "address"),
            new("Requests/s", "requestsPerSecond", true),
            new("Mostly", "api"),
            new("Records in/s", "recordsInPerSecond", true),
            new("Bytes in/s", "bytesInPerSecond", true),
            new("Bytes out/s", "bytesOutPerSecond", true),
            new("Errors/s", "errorsPerSecond", true),
            new("Throttled ms/s", "throttledMsPerSecond", true),
            new("Topics", "topics")
        );
        foreach (ClientActivity client in clients)
        {
            listing.Add(
                client.Identity.User,
                client.Identity.ClientId,
                client.Identity.Address,
                Rate(client.RequestsPerSecond.Requests),
                client.Apis.FirstOrDefault(static api => api.PerSecond > 0)?.Api,
                Rate(client.RecordsPerSecond.RecordsIn),
                Whole(client.RecordsPerSecond.BytesIn),
                Whole(client.RecordsPerSecond.BytesOut),
                Rate(client.RequestsPerSecond.Errors),
                Whole(client.RequestsPerSecond.ThrottleMs),
                TopicsOf(client)
            );
        }

        return listing;
    }

    /// <summary>Returns the lists of a client, each with its name in JSON.</summary>
    public static IEnumerable<(string Name, Listing Rows)> Details(ClientActivity client) =>
        [
            ("apis", Apis(client)),
            ("topics", Topics(client)),
            ("errorCodes", Errors(client)),
            ("refusals", Refusals(client)),
            ("throttles", Throttles(client)),
        ];

    /// <summary>Returns everything that is known of the clients. Scripts depend on the names: do not change them.</summary>
    public static JsonArray ToJson(IEnumerable<ClientActivity> clients) => new([.. clients.Select(ToJson)]);

    private static JsonNode ToJson(ClientActivity client)
    {
        var json = new JsonObject
        {
            ["user"] = client.Identity.User,
            ["clientId"] = client.Identity.ClientId,
            ["address"] = client.Identity.Address,
            ["software"] = client.Identity.Software,
            ["version"] = client.Identity.Version,
            ["isNode"] = client.IsNode,
            ["brokers"] = JsonArrays.Of(client.Nodes),
            ["connections"] = client.Connections,
            ["firstTimestamp"] = client.FirstMs,
            ["lastTimestamp"] = client.LastMs,
            ["recordsPerProduceRequest"] = client.RecordsPerProduceRequest is { } records ? Rate(records) : null,
            ["compression"] = JsonArrays.Of(client.Compression),
            ["transactionalIds"] = JsonArrays.Of(client.TransactionalIds),
        };
        void Add(string name, double total, double perSecond) => (json[name], json[$"{name}PerSecond"]) = (Whole(total), Rate(perSecond));
        Add("connects", client.Requests.Connects, client.RequestsPerSecond.Connects);
        Add("requests", client.Requests.Requests, client.RequestsPerSecond.Requests);
        Add("errors", client.Requests.Errors, client.RequestsPerSecond.Errors);
        Add("throttledMs", client.Requests.ThrottleMs, client.RequestsPerSecond.ThrottleMs);
        Add("recordsIn", client.Records.RecordsIn, client.RecordsPerSecond.RecordsIn);
        Add("refusedRecords", client.Records.RefusedRecords, client.RecordsPerSecond.RefusedRecords);
        Add("bytesIn", client.Records.BytesIn, client.RecordsPerSecond.BytesIn);
        Add("bytesOut", client.Records.BytesOut, client.RecordsPerSecond.BytesOut);
        foreach ((string name, Listing rows) in Details(client))
            json[name] = rows.ToJson();
        return json;
    }

    private static Listing Apis(ClientActivity client)
    {
        var listing = new Listing(new("API", "api"), new("Requests", "requests", true), new("Requests/s", "requestsPerSecond", true));
        foreach (ApiActivity api in client.Apis)
            listing.Add(api.Api, Whole(api.Requests), Rate(api.PerSecond));
        return listing;
    }

    private static Listing Topics(ClientActivity client)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Records in", "recordsIn", true),
            new("Bytes in", "bytesIn", true),
            new("Bytes out", "bytesOut", true),
            new("Records in/s", "recordsInPerSecond", true),
            new("Bytes in/s", "bytesInPerSecond", true),
            new("Bytes out/s", "bytesOutPerSecond", true)
        );
        foreach ((string topic, RecordFlow total, RecordFlow rate) in client.Topics)
        {
            listing.Add(
                topic,
                Whole(total.RecordsIn),
                Whole(total.BytesIn),
                Whole(total.BytesOut),
                Rate(rate.RecordsIn),
                Whole(rate.BytesIn),
                Whole(rate.BytesOut)
            );
        }

        return listing;
    }

    private static Listing Errors(ClientActivity client)
    {
        var listing = new Listing(new("Error", "error"), new("API", "api"), new("Responses", "count", true), new("Last (UTC)", "last"));
        foreach (ClientError error in client.Errors)
            listing.Add(error.Error, error.Api, error.Count, Numbers.Time(error.LastMs));
        return listing;
    }

    private static Listing Refusals(ClientActivity client)
    {
        var listing = new Listing(
            new("Refused by topic", "topic"),
            new("Records", "records", true),
            new("Error", "error"),
            new("Setting", "setting"),
            new("Limit", "limit"),
            new("Reason", "reason"),
            new("Last (UTC)", "last")
        );
        foreach (RecordRefusal each in client.Refusals)
            listing.Add(each.Topic, each.Records, each.Error, each.Setting, each.Limit, each.Reason, Numbers.Time(each.LastMs));
        return listing;
    }

    private static Listing Throttles(ClientActivity client)
    {
        var listing = new Listing(
            new("Throttled by quota", "quota"),
            new("Limit", "limit", true),
            new("Pauses", "count", true),
            new("Total ms", "totalMs", true),
            new("Last (UTC)", "last")
        );
        foreach (Throttling each in client.Throttles)
            listing.Add(each.Quota, each.Limit, each.Count, each.TotalMs, Numbers.Time(each.LastMs));
        return listing;
    }

    private static JsonArray TopicsOf(ClientActivity client)
    {
        IEnumerable<string> first = client.Topics.Take(TopicsInRow).Select(static topic => topic.Topic);
        return JsonArrays.Of(client.Topics.Count > TopicsInRow ? first.Append($"+{client.Topics.Count - TopicsInRow}") : first);
    }

    private static long Whole(double number) => (long)Math.Round(number);

    private static double Rate(double number) => Math.Round(number, 1);
}
