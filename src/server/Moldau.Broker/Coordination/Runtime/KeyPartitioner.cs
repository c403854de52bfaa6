using Moldau.Encodings;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Maps the keys of a coordinator (group ids, transactional ids, share-partition keys) to partitions of its topic, as Kafka does.
/// </summary>
internal static class KeyPartitioner
{
    /// <summary>Returns the absolute value of Java's <c>String.hashCode</c>, modulo the number of partitions.</summary>
    public static int Partition(string key, int partitions)
    {
        int hash = JavaMapOrder.HashOf(key);
        // Kafka takes 0 for the one hash that has no positive counterpart.
        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % partitions;
    }
}
