using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Moldau.Encodings;

/// <summary>Variable-length integers: seven bits per byte, least significant first. The top bit is set on all bytes but the last.</summary>
internal static class Varint
{
    public const int BytesMax32 = 5;
    public const int BytesMax64 = 10;

    /// <summary>Returns the number of bytes read, 0 if the input ends within the number, or -1 if the number has too many bits.</summary>
    public static int TryRead(ReadOnlySpan<byte> source, out uint value)
    {
        value = 0;
        for (int i = 0; i < source.Length; i++)
        {
            byte next = source[i];
            if (i == 4 && next > 0x0f)
                return -1;
            value |= (uint)(next & 0x7f) << (7 * i);
            if (next < 0x80)
                return i + 1;
        }

        return 0;
    }

    /// <inheritdoc cref="TryRead(ReadOnlySpan{byte}, out uint)"/>
    public static int TryRead(ReadOnlySpan<byte> source, out ulong value)
    {
        value = 0;
        for (int i = 0; i < source.Length; i++)
        {
            byte next = source[i];
            if (i == 9 && next > 1)
                return -1;
            value |= (ulong)(next & 0x7f) << (7 * i);
            if (next < 0x80)
                return i + 1;
        }

        return 0;
    }

    /// <summary>Returns the error text for a result of <c>TryRead</c> that is 0 or less.</summary>
    public static string Reason(int result) => result == 0 ? "truncated varint" : "varint with too many bits";

    /// <summary>
    /// Reads the number at <paramref name="position"/> and drops excess bits, as Java's readers do. The position advances past the bytes that
    /// were read, also after a failure.
    /// </summary>
    /// <returns>False if the input ends within the number, or the number has more than <paramref name="bytesMax"/> bytes.</returns>
    public static bool TryReadLenient(ReadOnlySpan<byte> source, ref int position, int bytesMax, out ulong value)
    {
        value = 0;
        for (int i = 0; i < bytesMax && position < source.Length; i++)
        {
            byte next = source[position++];
            value |= (ulong)(next & 0x7f) << (7 * i);
            if (next < 0x80)
                return true;
        }

        return false;
    }

    /// <summary>Returns the error text for a 64-bit number at which <see cref="TryReadLenient"/> has failed after some bytes.</summary>
    public static string LenientReason(int bytesRead) =>
        bytesRead < BytesMax64 ? "expected 1 more bytes, but only 0 are left" : "an integer has more than 10 bytes";

    /// <summary>Returns the encoded size of <paramref name="value"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Size(ulong value) => (70 - BitOperations.LeadingZeroCount(value | 1)) / 7;

    /// <summary>Writes the value and returns the number of bytes written.</summary>
    public static int Write(Span<byte> target, ulong value)
    {
        int used = 0;
        for (; value >= 0x80; value >>= 7)
            target[used++] = (byte)(value | 0x80);
        target[used] = (byte)value;
        return used + 1;
    }

    /// <summary>Appends the value.</summary>
    public static void Append(IBufferWriter<byte> target, ulong value) => target.Advance(Write(target.GetSpan(BytesMax64), value));
}
