using System.Runtime.CompilerServices;
using Moldau.Encodings;

namespace Moldau.Protocol.Batches;

/// <summary>
/// Zigzag varints in records. As in Java, redundant continuation bytes are accepted: up to 5 bytes for 32 bits and 10 bytes for 64 bits.
/// Excess bits are dropped.
/// </summary>
internal static class RecordVarint
{
    // Marks a number composed of two bytes, in which bit 7 is a data bit.
    private const uint TwoBytes = 0x8000_0000;

    /// <summary>
    /// Reads the number at <paramref name="position"/> and advances the position. Returns false if the number is truncated or too long; the
    /// position is then undefined.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead32(ReadOnlySpan<byte> source, ref int position, out int value)
    {
        int at = position;
        if ((uint)at < (uint)source.Length)
        {
            // Fast path: one byte holds -64 to 63, two bytes -8192 to 8191, which covers nearly all deltas and lengths.
            uint raw = source[at++];
            if (raw >= 0x80 && (uint)at < (uint)source.Length && source[at] < 0x80)
                raw = (raw & 0x7f) | ((uint)source[at++] << 7) | TwoBytes;
            if ((raw & (TwoBytes | 0x80)) != 0x80)
            {
                position = at;
                value = ZigZag.Decode32(raw & ~TwoBytes);
                return true;
            }
        }

        return TryReadLong32(source, ref position, out value);
    }

    /// <summary>Reads a 64-bit number; see <see cref="TryRead32"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead64(ReadOnlySpan<byte> source, ref int position, out long value)
    {
        int at = position;
        if ((uint)at < (uint)source.Length)
        {
            // Fast path as in TryRead32.
            uint raw = source[at++];
            if (raw >= 0x80 && (uint)at < (uint)source.Length && source[at] < 0x80)
                raw = (raw & 0x7f) | ((uint)source[at++] << 7) | TwoBytes;
            if ((raw & (TwoBytes | 0x80)) != 0x80)
            {
                position = at;
                value = ZigZag.Decode64(raw & ~TwoBytes);
                return true;
            }
        }

        return TryReadLong64(source, ref position, out value);
    }

    /// <summary>Writes a number and returns the bytes written. The target must have room for the longest number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(Span<byte> target, long value) => Varint.Write(target, ZigZag.Encode(value));

    /// <summary>Returns the number of bytes that <see cref="Write"/> uses.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SizeOf(long value) => Varint.Size(ZigZag.Encode(value));

    private static bool TryReadLong32(ReadOnlySpan<byte> source, ref int position, out int value)
    {
        bool read = Varint.TryReadLenient(source, ref position, Varint.BytesMax32, out ulong raw);
        value = ZigZag.Decode32((uint)raw);
        return read;
    }

    private static bool TryReadLong64(ReadOnlySpan<byte> source, ref int position, out long value)
    {
        bool read = Varint.TryReadLenient(source, ref position, Varint.BytesMax64, out ulong raw);
        value = ZigZag.Decode64(raw);
        return read;
    }
}
