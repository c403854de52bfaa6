using Microsoft.Extensions.Logging;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Connections;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>Wakes producers of librdkafka that hang in <c>send_offsets_to_transaction</c>, by closing their connection. Thread-safe.</summary>
/// <remarks>
/// That client closes a broker that Metadata has left out, but keeps it in its cache of group coordinators. After AddOffsetsToTxn it waits
/// for the closed broker, and looks for the coordinator again only when one of its connections opens or closes (librdkafka's issue 5511).
/// Listing the stopped broker for longer is no cure: an admin client sends the same Metadata request as a producer, and its ListGroups
/// waits for every listed broker. The broker's id with a live address would make ListGroups return groups twice.
/// </remarks>
internal sealed class StalledOffsets(MetadataCache metadata, TimeProvider time, ILogger logger) : IMetadataObserver
{
    /// <summary>librdkafka drops an unused coordinator after <c>metadata.max.age.ms</c>, by default 15 minutes.</summary>
    private const long CachedMs = 16 * 60_000;

    /// <summary>Longer than the second that librdkafka lets pass between two searches for a coordinator.</summary>
    private const long WaitMs = 2000;

    private long brokersChangedMs = time.MonotonicMs - CachedMs;

    /// <summary>Watches a connection from its AddOffsetsToTxn until its EndTxn.</summary>
    /// <param name="client">The producer's connection to the transaction coordinator.</param>
    /// <param name="offsets">The group's partition of <c>__consumer_offsets</c>.</param>
    public void Watch(ClientConnection client, TopicPartition offsets)
    {
        if (!client.IsLibrdkafka)
            return;
        var wait = TimeSpan.FromMilliseconds(WaitMs);
        client.OffsetsWatch?.Dispose();
        client.OffsetsWatch = time.CreateTimer(_ => Look(client, offsets), null, wait, wait);
    }

    // A start is a change too: a node that has just started does not know which brokers were away meanwhile.
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        (ClusterImage before, ClusterImage after) = (delta.Image.Cluster, image.Cluster);
        if (ReferenceEquals(before, after))
            return;
        int[] brokers = [.. before.Brokers.Keys.Union(after.Brokers.Keys)];
        if (brokers.Length > 1 && Array.Exists(brokers, id => IsListed(before, id) != IsListed(after, id)))
            Volatile.Write(ref brokersChangedMs, time.MonotonicMs);
    }

    /// <summary>Returns whether a producer that waits for the group of a partition is woken now.</summary>
    /// <remarks>The next connection is not watched, so the producer is woken only when it will find the group's coordinator.</remarks>
    internal bool IsDue(TopicPartition offsets) =>
        time.MonotonicMs - Volatile.Read(ref brokersChangedMs) is >= WaitMs and < CachedMs
        && metadata.Image.Topics.Find(offsets.Topic)?.Partition(offsets.Partition) is { Leader: >= 0 };

    private static bool IsListed(ClusterImage cluster, int broker) => cluster.Broker(broker) is { Fenced: false };

    private void Look(ClientConnection client, TopicPartition offsets)
    {
        if (client.IsClosed)
        {
            client.OffsetsWatch?.Dispose();
        }
        else if (IsDue(offsets))
        {
            logger.ConnectionEnded(client.Remote, "no EndTxn has followed AddOffsetsToTxn, so librdkafka may wait for a stopped broker");
            _ = client.DrainAsync();
        }
    }
}
