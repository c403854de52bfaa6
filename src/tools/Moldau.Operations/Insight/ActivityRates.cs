using Moldau.Insight;

namespace Moldau.Operations.Insight;

/// <summary>Computes rates from the totals of two readings.</summary>
internal static class ActivityRates
{
    /// <summary>
    /// Returns the later reading with the rates since the earlier one. A broker that is missing in the earlier one keeps its own rates.
    /// </summary>
    public static ClusterInsight Between(ClusterInsight earlier, ClusterInsight later) =>
        new(
            [
                .. later.Reports.Select(report =>
                    earlier.Reports.FirstOrDefault(before => before.Node == report.Node && before.NowMs < report.NowMs) is { } before
                        ? Between(before, report)
                        : report
                ),
            ],
            later.Silent
        );

    // What a full report has left out is not new, and keeps the rates of the broker.
    private static NodeReport Between(NodeReport earlier, NodeReport later)
    {
        double seconds = (later.NowMs - earlier.NowMs) / 1000.0;
        ILookup<ClientIdentity, ClientActivity> clients = earlier.Clients.ToLookup(static client => client.Identity);
        ILookup<(string, int), RecordFlow> partitions = earlier.Partitions.ToLookup(
            static each => (each.Topic, each.Partition),
            static each => each.Records
        );
        return later with
        {
            Clients =
            [
                .. later.Clients.Select(client =>
                    earlier.OmittedClients > 0 && !clients.Contains(client.Identity)
                        ? client
                        : client.WithRatesSince(clients[client.Identity].FirstOrDefault(), seconds)
                ),
            ],
            Partitions =
            [
                .. later.Partitions.Select(each =>
                    earlier.OmittedPartitions > 0 && !partitions.Contains((each.Topic, each.Partition))
                        ? each
                        : each with
                        {
                            PerSecond = each.Records.RateSince(partitions[(each.Topic, each.Partition)].FirstOrDefault(), seconds),
                        }
                ),
            ],
        };
    }
}
