using System.Buffers;
using System.Numerics;
using Moldau.Encodings;

namespace Moldau.DataFiles.Parquet;

/// <summary>Writes and reads Parquet's hybrid of runs and bit-packed groups of eight, in which levels and dictionary indexes are.</summary>
internal static class HybridRle
{
    public static int WidthOf(int max) => 32 - BitOperations.LeadingZeroCount((uint)max);

    public static void Write<T>(ReadOnlySpan<T> values, int width, IBufferWriter<byte> target)
        where T : IBinaryInteger<T>
    {
        int packed = 0;
        for (int at = 0; at + 8 <= values.Length; )
        {
            int run = values[at] != values[at + 7] ? 0 : values[at..].IndexOfAnyExcept(values[at]);
            if (run is >= 0 and < 8)
            {
                at += 8;
                continue;
            }
            run = run < 0 ? values.Length - at : run;
            Pack(values[packed..at], width, target);
            Varint.Append(target, (ulong)run << 1);
            for (int shift = 0; shift < width; shift += 8)
                target.Write([(byte)(int.CreateTruncating(values[at]) >> shift)]);
            packed = at += run;
        }
        Pack(values[packed..], width, target);
    }

    /// <exception cref="InvalidDataException">The bytes are damaged.</exception>
    public static void Read<T>(ReadOnlySpan<byte> bytes, int width, Span<T> values)
        where T : IBinaryInteger<T>
    {
        if (width > 32)
            throw new InvalidDataException($"a page has indexes of {width} bits");
        var input = new ByteInput(bytes);
        while (!values.IsEmpty)
        {
            ulong header = input.ReadVarint() & uint.MaxValue;
            int count = (int)Math.Min((header >> 1) * ((header & 1) == 0 ? 1UL : 8UL), (ulong)values.Length);
            if ((header & 1) == 0)
                values[..count].Fill(T.CreateTruncating(RunValue(input.Take((width + 7) / 8))));
            else
                Unpack(input.Take((((long)count * width) + 7) / 8), width, values[..count]);
            values = values[count..];
        }
    }

    /// <summary>Writes values with a number of bits each, the lowest first, and fills up the last group of eight.</summary>
    public static void PackBits<T>(ReadOnlySpan<T> values, int width, IBufferWriter<byte> target)
        where T : IBinaryInteger<T>
    {
        int length = (values.Length + 7) / 8 * width;
        Span<byte> bytes = target.GetSpan(length)[..length];
        (ulong bits, int filled, int at) = (0, 0, 0);
        foreach (T value in values)
        {
            bits |= ulong.CreateTruncating(value) << filled;
            for (filled += width; filled >= 8; filled -= 8, bits >>= 8)
                bytes[at++] = (byte)bits;
        }
        for (; at < length; bits = 0)
            bytes[at++] = (byte)bits;
        target.Advance(length);
    }

    public static void Unpack<T>(ReadOnlySpan<byte> bytes, int width, Span<T> values)
        where T : IBinaryInteger<T>
    {
        (ulong bits, int filled, int at) = (0, 0, 0);
        for (int i = 0; i < values.Length; i++, bits >>= width, filled -= width)
        {
            for (; filled < width; filled += 8)
                bits |= (ulong)bytes[at++] << filled;
            values[i] = T.CreateTruncating(bits & ((1UL << width) - 1));
        }
    }

    private static uint RunValue(ReadOnlySpan<byte> bytes)
    {
        uint value = 0;
        for (int i = 0; i < bytes.Length; i++)
            value |= (uint)bytes[i] << (8 * i);
        return value;
    }

    private static void Pack<T>(ReadOnlySpan<T> values, int width, IBufferWriter<byte> target)
        where T : IBinaryInteger<T>
    {
        // Readers unpack a whole run at once, and Java's writer ends one at 63 groups.
        const int RunMax = 63 * 8;
        for (; !values.IsEmpty; values = values[Math.Min(values.Length, RunMax)..])
        {
            ReadOnlySpan<T> run = values[..Math.Min(values.Length, RunMax)];
            Varint.Append(target, (ulong)(((run.Length + 7) / 8 * 2) + 1));
            PackBits(run, width, target);
        }
    }
}
