using System.IO.Hashing;

namespace Moldau.Protocol;

/// <summary>XXH3 with 64 bits and without a seed, by which Kafka notices that topics have changed.</summary>
public static class Xxh3
{
    public static long Hash(ReadOnlySpan<byte> bytes) => (long)XxHash3.HashToUInt64(bytes);
}
