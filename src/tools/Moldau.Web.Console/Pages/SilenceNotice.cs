using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Names the brokers for which a page has stopped waiting.</summary>
internal sealed class SilenceNotice(PageRequest page, Html html)
{
    private readonly HashSet<int> named = [];

    /// <summary>Returns what events or clients lack, apart from the brokers that this notice names.</summary>
    public static IReadOnlyList<string> OtherGapsOf(PageRequest page, ClusterInsight insight) =>
        new ClusterInsight(insight.Reports, [.. insight.Silent.ExceptBy(page.SilentBrokers, static each => each.Node)]).Gaps;

    /// <summary>Asks each broker, so that a silent one is named although the page waits for it through another. Never fails.</summary>
    public static async Task ProbeAsync(IClusterAccess access)
    {
        try
        {
            Cluster cluster = access.Client.Cluster;
            await cluster.RefreshAsync(access.Cancellation);
            await Task.WhenAll(
                cluster
                    .Links.ConnectAll(cluster.Snapshot, access.Cancellation)
                    .Select(opening => ResponsiveBroker.ProbeAsync(opening, access.Cancellation))
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The client remembers on which brokers it has given up.
        }
    }

    /// <summary>Writes the brokers that are not named yet to the top of the page.</summary>
    public void Write() => Write(page.SilentBrokers);

    /// <summary>Names the brokers that may be the reason why a page has failed: also those that hold partitions without a leader.</summary>
    public void WriteSuspects()
    {
        ClusterSnapshot known = page.Cluster.Client.Snapshot;
        IEnumerable<int> down =
            from topic in known.Topics
            from partition in topic.Partitions
            where partition.LeaderId < 0
            from replica in partition.Replicas
            where known.Broker(replica) is null
            select replica;
        Write(page.SilentBrokers.Concat(down));
    }

    private void Write(IEnumerable<int> brokers)
    {
        foreach (int id in brokers.OrderDescending().Where(named.Add))
        {
            string address = page.Cluster.Client.Snapshot.Broker(id) is BrokerEndpoint broker ? $" at {broker.Host}:{broker.Port}" : "";
            html.WriteAtTop(() =>
                html.Write(
                    $"<p class=\"missing\" role=\"alert\"><a href=\"broker?id={id}\">Broker {id}</a>{address} does not answer. "
                        + $"What only it knows is missing here.</p>"
                )
            );
        }
    }
}
