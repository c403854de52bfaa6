using System.Collections.Immutable;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Connections;
using Moldau.Metadata.Image;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Remembers the brokers that have just failed, which Metadata still lists for librdkafka. Since 2.10 that client closes a broker that is
/// not listed, and can then forget the new leaders of the same response until its next scan, a second later. Thread-safe.
/// </summary>
internal sealed class RecentlyFenced(TimeProvider time) : IMetadataObserver
{
    /// <summary>Two scans of librdkafka, one of which tells it the new leaders.</summary>
    private const long ListedMs = 2000;

    private volatile ImmutableDictionary<int, long> untilMs = ImmutableDictionary<int, long>.Empty;

    /// <summary>Returns whether a fenced broker is listed for a client.</summary>
    public bool IsListed(int broker, ClientConnection client) =>
        untilMs.TryGetValue(broker, out long until) && time.MonotonicMs < until && client.IsLibrdkafka;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        ClusterImage before = delta.Image.Cluster;
        if (ReferenceEquals(before, image.Cluster))
            return;
        // After a controlled shutdown, clients know the new leaders already.
        IEnumerable<int> failed = image
            .Cluster.Brokers.Values.Where(each => each.Fenced && before.IsActive(each.Id))
            .Select(static each => each.Id);
        long nowMs = time.MonotonicMs;
        untilMs = untilMs
            .Where(each => each.Value > nowMs)
            .ToImmutableDictionary()
            .SetItems(failed.Select(id => KeyValuePair.Create(id, nowMs + ListedMs)));
    }
}
