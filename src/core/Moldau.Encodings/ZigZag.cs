using System.Runtime.CompilerServices;

namespace Moldau.Encodings;

/// <summary>Maps 0, -1, 1, -2 and so on to 0, 1, 2, 3, so that small negative numbers are short as a <see cref="Varint"/>.</summary>
internal static class ZigZag
{
    /// <summary>Returns the unsigned form of a number. It has 32 bits if the number has.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Encode(long value) => (ulong)((value << 1) ^ (value >> 63));

    /// <summary>Returns the signed number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Decode32(uint value) => (int)(value >> 1) ^ -(int)(value & 1);

    /// <inheritdoc cref="Decode32"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Decode64(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);
}
