using System.CommandLine;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Output;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau client list</c>.</summary>
internal static class ClientListCommand
{
    public static Command Create() =>
        Session
            .SetAction(
                new Command("list", "List the clients of all brokers, with their rates in the last minute.")
                {
                    ClientSelection.Ids,
                    ClientSelection.User,
                    ClientSelection.Topic,
                    ClientSelection.All,
                },
                RunAsync
            )
            .WithExamples(
                "moldau client list",
                "moldau client list --topic orders",
                "moldau client list --json | jq -r '.[] | .software + \" \" + .version' | sort | uniq -c"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ClusterInsight insight = await InsightReading.ReadAsync(session, InsightParts.Clients);
        ClientActivity[] clients = [.. ClientSelection.Of(session.Parsed, insight)];
        return InsightReading.Show(insight, () =>
        {
            if (session.Json)
                JsonText.Write(ClientTables.ToJson(clients));
            else if (clients.Length == 0)
                Console.Error.WriteLine("There are no such clients. --all includes those that have left.");
            else
                ClientTables.Overview(clients).WriteNames();
        });
    }
}
