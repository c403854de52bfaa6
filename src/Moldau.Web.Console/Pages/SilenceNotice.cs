using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Names the brokers for which a page has stopped waiting. To be created before the page asks anything.</summary>
internal sealed class SilenceNotice(IClusterAccess cluster, Html html)
{
    private readonly long begun = cluster.Time.GetTimestamp();
    private readonly HashSet<int> named = [];

    /// <summary>Writes the brokers that are not named yet to the top of the page.</summary>
    public void Write()
    {
        foreach (int id in cluster.Client.Cluster.Links.SilentSince(begun).Reverse().Where(named.Add))
        {
            string address = cluster.Client.Snapshot.Broker(id) is BrokerEndpoint broker ? $" at {broker.Host}:{broker.Port}" : "";
            html.WriteAtTop(() =>
                html.Write(
                    $"<p class=\"missing\" role=\"alert\"><a href=\"broker?id={id}\">Broker {id}</a>{address} does not answer. What only it knows is missing here.</p>"
                )
            );
        }
    }
}
