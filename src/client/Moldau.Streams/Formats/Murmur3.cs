using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Moldau.Streams.Formats;

/// <summary>Implements the 128-bit MurmurHash3 for x64 with the seed of Kafka Streams, whose joins by foreign key store such hashes.</summary>
internal static class Murmur3
{
    private const ulong Seed = 104729;
    private const ulong C1 = 0x87c37b91114253d5;
    private const ulong C2 = 0x4cf5ad432745937f;

    /// <summary>Returns 64 bits of the hash of a text, which unlike its hash code is the same in each process.</summary>
    public static long Hash(string text) => (long)(ulong)Hash(Encoding.UTF8.GetBytes(text));

    public static UInt128 Hash(ReadOnlySpan<byte> data)
    {
        ulong length = (ulong)data.Length;
        ulong high = Seed;
        ulong low = Seed;
        for (; data.Length >= 16; data = data[16..])
        {
            high = ((BitOperations.RotateLeft(high ^ First(data), 27) + low) * 5) + 0x52dce729;
            low = ((BitOperations.RotateLeft(low ^ Second(data), 31) + high) * 5) + 0x38495ab5;
        }

        Span<byte> tail = stackalloc byte[16];
        tail.Clear();
        data.CopyTo(tail);
        high ^= First(tail) ^ length;
        low ^= Second(tail) ^ length;
        high += low;
        low = Avalanche(low + high);
        high = Avalanche(high) + low;
        return new UInt128(high, low + high);
    }

    private static ulong First(ReadOnlySpan<byte> block) =>
        BitOperations.RotateLeft(BinaryPrimitives.ReadUInt64LittleEndian(block) * C1, 31) * C2;

    private static ulong Second(ReadOnlySpan<byte> block) =>
        BitOperations.RotateLeft(BinaryPrimitives.ReadUInt64LittleEndian(block[8..]) * C2, 33) * C1;

    private static ulong Avalanche(ulong value)
    {
        value = (value ^ (value >> 33)) * 0xff51afd7ed558ccd;
        value = (value ^ (value >> 33)) * 0xc4ceb9fe1a85ec53;
        return value ^ (value >> 33);
    }
}
