using System.CommandLine;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Output;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau client top</c>.</summary>
internal static class ClientTopCommand
{
    private static readonly Option<string> By = new Option<string>("--by")
    {
        Description = "What to sort by: bytes in both directions, bytes in or out, records written, requests, errors, or throttled time.",
        DefaultValueFactory = static _ => "bytes",
    }.AcceptOnlyFromAmong("bytes", "in", "out", "records", "requests", "errors", "throttled");

    private static readonly Option<int> Max = new("--max")
    {
        Description = "The number of clients to show.",
        HelpName = "N",
        DefaultValueFactory = static _ => 20,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("top", "Measure what each client does, the busiest first.")
                {
                    ClientSelection.Ids,
                    InsightReading.Interval,
                    By,
                    Max,
                    ClientSelection.User,
                    ClientSelection.Topic,
                    ClientSelection.All,
                },
                RunAsync
            )
            .WithExamples("moldau client top", "moldau client top --by requests --interval 10", "moldau client top --topic orders --by in");

    private static async Task<int> RunAsync(Session session)
    {
        int rows = InsightReading.RowsOf(session, Max);
        string by = session.Parsed.GetValue(By)!;
        ClusterInsight insight = await InsightReading.MeasureAsync(session, InsightParts.Clients);
        ClientActivity[] clients =
        [
            .. ClientSelection
                .Of(session.Parsed, insight)
                .OrderByDescending(client => (RateOf(client, by), client.RequestsPerSecond.Requests))
                .Take(rows),
        ];
        return InsightReading.Show(insight, () =>
        {
            if (session.Json)
                JsonText.Write(ClientTables.ToJson(clients));
            else if (clients.Length == 0)
                Console.Error.WriteLine("There are no such clients.");
            else
                ClientTables.Rates(clients).WriteNames();
        });
    }

    private static double RateOf(ClientActivity client, string by) =>
        by switch
        {
            "in" => client.RecordsPerSecond.BytesIn,
            "out" => client.RecordsPerSecond.BytesOut,
            "records" => client.RecordsPerSecond.RecordsIn,
            "requests" => client.RequestsPerSecond.Requests,
            "errors" => client.RequestsPerSecond.Errors,
            "throttled" => client.RequestsPerSecond.ThrottleMs,
            _ => client.RecordsPerSecond.BytesIn + client.RecordsPerSecond.BytesOut,
        };
}
