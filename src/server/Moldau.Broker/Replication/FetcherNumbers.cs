using Moldau.Encodings;
using Moldau.Protocol;

namespace Moldau.Broker.Replication;

/// <summary>Spreads partitions over the fetchers of a leader as Kafka does, so that the same configuration gives the same load.</summary>
internal static class FetcherNumbers
{
    /// <summary>Returns the number of the fetcher for a partition.</summary>
    public static int Of(TopicPartition partition, int fetchers)
    {
        int hash = unchecked(31 * JavaMapOrder.HashOf(partition.Topic) + partition.Partition);
        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % fetchers;
    }
}
