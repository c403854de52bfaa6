using System.IO.Hashing;
using Moldau.Client.Clusters;

namespace Moldau.Client.Producing;

/// <summary>Chooses partitions as the values of librdkafka's property <c>partitioner</c> do. Thread-safe.</summary>
internal sealed class NamedPartitioner : IPartitioner
{
    private readonly Hash? hash;
    private readonly bool hashesNull;
    private uint next;

    private NamedPartitioner(Hash? hash, bool hashesNull) => (this.hash, this.hashesNull) = (hash, hashesNull);

    private delegate uint Hash(ReadOnlySpan<byte> key);

    /// <summary>Returns the partitioners with their names.</summary>
    public static (string Name, IPartitioner? Partitioner)[] All() =>
        [
            ("random", new NamedPartitioner(null, hashesNull: false)),
            ("consistent", new NamedPartitioner(Crc32.HashToUInt32, hashesNull: true)),
            ("consistent_random", new LibrdkafkaPartitioner()),
            ("murmur2", new NamedPartitioner(static key => Murmur2.Hash(key) & int.MaxValue, hashesNull: true)),
            ("murmur2_random", new NamedPartitioner(static key => Murmur2.Hash(key) & int.MaxValue, hashesNull: false)),
            ("fnv1a", new NamedPartitioner(Fnv1a, hashesNull: true)),
            ("fnv1a_random", new NamedPartitioner(Fnv1a, hashesNull: false)),
        ];

    public int? Choose(TopicMetadata topic, in ProducerRecord record) =>
        topic.Partitions.Count == 0 || !(record.Key.HasValue || hashesNull)
            ? null
            : (int)((hash?.Invoke(record.Key.Span) ?? Interlocked.Increment(ref next)) % (uint)topic.Partitions.Count);

    // The absolute value of the signed hash, as in Go's client Sarama.
    private static uint Fnv1a(ReadOnlySpan<byte> key)
    {
        uint sum = 0x811C9DC5;
        foreach (byte each in key)
            sum = unchecked((sum ^ each) * 0x01000193);
        return (uint)Math.Abs((long)unchecked((int)sum));
    }
}
