using Moldau.Client.Clusters;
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

    /// <summary>Writes the brokers that are not named yet to the top of the page.</summary>
    public void Write()
    {
        foreach (int id in page.SilentBrokers.Reverse().Where(named.Add))
        {
            string address = page.Cluster.Client.Snapshot.Broker(id) is BrokerEndpoint broker ? $" at {broker.Host}:{broker.Port}" : "";
            html.WriteAtTop(() =>
                html.Write(
                    $"<p class=\"missing\" role=\"alert\"><a href=\"broker?id={id}\">Broker {id}</a>{address} does not answer. What only it knows is missing here.</p>"
                )
            );
        }
    }
}
