using System.CommandLine;
using System.Globalization;
using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Output;
using Moldau.Security.Sasl;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau client describe</c>.</summary>
internal static class ClientDescribeCommand
{
    private static readonly Argument<string> Id = new("CLIENT-ID") { Description = "The client.id." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("describe", "Show the requests, topics, errors, refused records and quotas of the clients with an id.")
                {
                    Id,
                    ClientSelection.User,
                },
                RunAsync
            )
            .WithExamples("moldau client describe checkout", "moldau client describe rdkafka --user alice");

    private static async Task<int> RunAsync(Session session)
    {
        string id = session.Parsed.GetValue(Id)!;
        string? user = session.Parsed.GetValue(ClientSelection.User);
        ClusterInsight insight = await InsightReading.ReadAsync(session, InsightParts.Clients);
        ClientActivity[] clients =
        [
            .. insight.Clients.Where(client => client.Identity.ClientId == id && (user is null || client.Identity.User == user)),
        ];
        int code = InsightReading.Show(insight, () =>
        {
            if (clients.Length == 0)
                Terminal.Error(
                    $"no client has used the id {SafeText.Quote(id)} within the last hour. To see all: moldau client list --all"
                );
            else if (session.Json)
                JsonText.Write(ClientTables.ToJson(clients));
            else
                Array.ForEach(clients, Write);
        });
        return clients.Length == 0 ? ExitCode.Failure : code;
    }

    private static void Write(ClientActivity client)
    {
        ClientIdentity who = client.Identity;
        WriteLine($"Client {who.ClientId}  user {who.User}  address {who.Address}  software {who.Software} {who.Version}");
        string state = client.Connections > 0 ? Numbers.Of(client.Connections, "connection") : $"left at {Numbers.Time(client.LastMs)} UTC";
        WriteLine($"{state}  brokers {string.Join(',', client.Nodes)}  counted since {Numbers.Time(client.FirstMs)} UTC");
        if (client.RecordsPerProduceRequest is { } records && client.Compression.Count > 0)
            WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Records per request {records:0.#}  compression {string.Join(',', client.Compression)}"
                )
            );
        if (client.TransactionalIds.Count > 0)
            WriteLine($"Transactional ids {string.Join(',', client.TransactionalIds)}");
        foreach (Listing listing in ClientTables.Details(client).Select(static detail => detail.Rows).Where(static rows => rows.Count > 0))
            listing.WriteNames();
    }

    private static void WriteLine(string line) => Console.Out.WriteLine(SafeText.OneLine(line));
}
