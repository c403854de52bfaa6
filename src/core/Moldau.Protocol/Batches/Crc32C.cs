using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using ArmCrc32 = System.Runtime.Intrinsics.Arm.Crc32;

namespace Moldau.Protocol.Batches;

/// <summary>
/// CRC-32C (Castagnoli), the checksum of record batches with magic 2 and of producer snapshots. The processor's CRC instruction has a
/// latency of three cycles and a throughput of one per cycle, so from 768 bytes on three blocks are processed in parallel, at twice the
/// speed of one. Thread-safe.
/// </summary>
public static class Crc32C
{
    private const int LongBlock = 4096;
    private const int ShortBlock = 256;

    private static readonly uint[] Table = Crc32Tables.Bytewise();
    private static readonly uint[] LongShift = Crc32Tables.Shift(Table, LongBlock);
    private static readonly uint[] ShortShift = Crc32Tables.Shift(Table, ShortBlock);

    /// <summary>Returns the checksum of <paramref name="source"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> source) => Append(0, source);

    /// <summary>Continues a checksum. <paramref name="crc"/> is the checksum of the preceding bytes, or 0.</summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> source)
    {
        if (Sse42.X64.IsSupported || ArmCrc32.Arm64.IsSupported)
        {
            uint state = ~crc;
            while (source.Length >= 3 * LongBlock)
            {
                state = ThreeLanes(state, source, LongBlock, LongShift);
                source = source[(3 * LongBlock)..];
            }

            while (source.Length >= 3 * ShortBlock)
            {
                state = ThreeLanes(state, source, ShortBlock, ShortShift);
                source = source[(3 * ShortBlock)..];
            }

            return ~OneLane(state, source);
        }

        return AppendBytewise(crc, source);
    }

    /// <summary>Continues a checksum with one table lookup per byte, for processors without the CRC instruction.</summary>
    internal static uint AppendBytewise(uint crc, ReadOnlySpan<byte> source)
    {
        uint state = ~crc;
        uint[] table = Table;
        foreach (byte value in source)
            state = table[(byte)(state ^ value)] ^ (state >> 8);
        return ~state;
    }

    private static uint OneLane(uint state, ReadOnlySpan<byte> source)
    {
        ref byte first = ref MemoryMarshal.GetReference(source);
        int position = 0;
        for (; position <= source.Length - 8; position += 8)
            state = Step(state, Word(ref first, position));
        for (; position < source.Length; position++)
            state = Step(state, Unsafe.Add(ref first, position));
        return state;
    }

    private static uint ThreeLanes(uint state, ReadOnlySpan<byte> source, int block, uint[] shift)
    {
        ref byte first = ref MemoryMarshal.GetReference(source[..(3 * block)]);
        uint a = state;
        uint b = 0;
        uint c = 0;
        for (int position = 0; position < block; position += 8)
        {
            a = Step(a, Word(ref first, position));
            b = Step(b, Word(ref first, position + block));
            c = Step(c, Word(ref first, position + (2 * block)));
        }

        return Crc32Tables.Apply(shift, Crc32Tables.Apply(shift, a) ^ b) ^ c;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Word(ref byte first, int position) => Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref first, position));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Step(uint state, ulong word) =>
        Sse42.X64.IsSupported ? (uint)Sse42.X64.Crc32(state, word) : ArmCrc32.Arm64.ComputeCrc32C(state, word);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Step(uint state, byte value) =>
        Sse42.X64.IsSupported ? Sse42.Crc32(state, value) : ArmCrc32.ComputeCrc32C(state, value);
}
