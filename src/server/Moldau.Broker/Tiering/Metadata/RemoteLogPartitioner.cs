using System.Buffers.Binary;
using Moldau.Client.Producing;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>Chooses the partition of <c>__remote_log_metadata</c> for the records of a partition, as Kafka does.</summary>
internal static class RemoteLogPartitioner
{
    /// <summary>Returns the partition, in a topic that has <paramref name="count"/> partitions.</summary>
    public static int Of(RemotePartition partition, int count)
    {
        // Java's Objects.hash of the two halves of the id and the number.
        ReadOnlySpan<int> parts = [Fold(partition.TopicId.LeastSignificant), Fold(partition.TopicId.MostSignificant), partition.Partition];
        int hash = 1;
        foreach (int part in parts)
            hash = unchecked((31 * hash) + part);
        Span<byte> key = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, hash);
        return Murmur2.Partition(key, count);
    }

    // Java's Long.hashCode.
    private static int Fold(long value) => unchecked((int)(value ^ (value >>> 32)));
}
