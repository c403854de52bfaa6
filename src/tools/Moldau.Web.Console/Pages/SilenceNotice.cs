using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Names the brokers for which a page has stopped waiting.</summary>
internal sealed class SilenceNotice(PageRequest page, Html html)
{
    private static readonly TimeSpan LongestProbe = TimeSpan.FromMilliseconds(250);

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
    public Task WriteAsync() => WriteAsync(page.SilentBrokers);

    /// <summary>Names the brokers that may be the reason why a page has failed: also those that hold partitions without a leader.</summary>
    public Task WriteSuspectsAsync()
    {
        ClusterSnapshot known = page.Cluster.Client.Snapshot;
        IEnumerable<int> down =
            from topic in known.Topics
            from partition in topic.Partitions
            where partition.LeaderId < 0
            from replica in partition.Replicas
            where known.Broker(replica) is null
            select replica;
        return WriteAsync(page.SilentBrokers.Concat(down));
    }

    private async Task WriteAsync(IEnumerable<int> brokers)
    {
        int[] suspects = [.. brokers.OrderDescending().Where(named.Add)];
        foreach ((int id, bool runs) in suspects.Zip(await Task.WhenAll(suspects.Select(RunsAsync))))
        {
            string address = page.Cluster.Client.Snapshot.Broker(id) is BrokerEndpoint broker ? $" at {broker.Host}:{broker.Port}" : "",
                state = runs
                    ? "runs, but is late with an answer, for which it may need the controller or other brokers"
                    : "does not answer";
            html.WriteAtTop(() =>
                html.Write(
                    $"<p class=\"missing\" role=\"alert\"><a href=\"broker?id={id}\">Broker {id}</a>{address} {state}. "
                        + $"What only it knows is missing here.</p>"
                )
            );
        }
    }

    // On a new connection: one request that waits for a broker that is down holds up all later ones of its connection.
    private async Task<bool> RunsAsync(int id)
    {
        Cluster cluster = page.Cluster.Client.Cluster;
        if (cluster.Snapshot.Broker(id) is not { } broker)
            return false;
        int owner = cluster.NextOwner();
        using var over = new CancellationTokenSource(LongestProbe, page.Cluster.Time);
        try
        {
            await cluster.Links.ConnectAsync(broker, LinkPurpose.General, owner, over.Token);
            return true;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            await cluster.Links.CloseAsync(owner);
        }
    }
}
