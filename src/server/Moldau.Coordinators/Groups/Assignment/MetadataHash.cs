using System.Buffers;
using System.Buffers.Binary;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Computes the hash by which a group notices that its topics have changed and need a new assignment. It is written to the group's metadata
/// record, so that a change of the coordinator, to Apache Kafka or back, causes no rebalance.
/// </summary>
/// <remarks>The hash of a topic takes time for each of its partitions, and is kept until the metadata changes.</remarks>
internal sealed class MetadataHash
{
    /// <summary>The version of the hash, its first byte.</summary>
    private const byte Version = 0;

    private readonly Dictionary<string, long> known = new(StringComparer.Ordinal);
    private IClusterView? knownCluster;

    /// <summary>Returns the hash of topics, with their ids, partitions and racks. Topics that do not exist are left out; 0 if none is left.</summary>
    public long Of(IClusterView cluster, IEnumerable<string> topics)
    {
        if (!ReferenceEquals(cluster, knownCluster))
            known.Clear();
        knownCluster = cluster;
        var hashes = new ArrayBufferWriter<byte>();
        var buffer = new ArrayBufferWriter<byte>();
        foreach (string name in topics.Distinct().Order(StringComparer.Ordinal))
        {
            if (!known.TryGetValue(name, out long hash))
            {
                if (cluster.Find(name) is not { } topic)
                    continue;
                buffer.ResetWrittenCount();
                WriteTopic(buffer, topic);
                known.Add(name, hash = Xxh3.Hash(buffer.WrittenSpan));
            }

            WriteInt64(hashes, hash);
        }

        return hashes.WrittenCount == 0 ? 0 : Xxh3.Hash(hashes.WrittenSpan);
    }

    private static void WriteTopic(ArrayBufferWriter<byte> buffer, ITopicView topic)
    {
        buffer.Write([Version]);
        WriteInt64(buffer, topic.Id.MostSignificant);
        WriteInt64(buffer, topic.Id.LeastSignificant);
        WriteText(buffer, topic.Name);
        WriteInt32(buffer, topic.PartitionCount);
        for (int partition = 0; partition < topic.PartitionCount; partition++)
        {
            WriteInt32(buffer, partition);
            foreach (string rack in topic.RacksOf(partition).Order(StringComparer.Ordinal))
            {
                WriteInt32(buffer, rack.Length);
                WriteText(buffer, rack);
            }
        }
    }

    /// <summary>Writes UTF-16 units, then their number.</summary>
    private static void WriteText(ArrayBufferWriter<byte> buffer, string text)
    {
        foreach (char unit in text)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(buffer.GetSpan(sizeof(char)), unit);
            buffer.Advance(sizeof(char));
        }

        WriteInt32(buffer, text.Length);
    }

    private static void WriteInt32(ArrayBufferWriter<byte> buffer, int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(buffer.GetSpan(sizeof(int)), value);
        buffer.Advance(sizeof(int));
    }

    private static void WriteInt64(ArrayBufferWriter<byte> buffer, long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(buffer.GetSpan(sizeof(long)), value);
        buffer.Advance(sizeof(long));
    }
}
