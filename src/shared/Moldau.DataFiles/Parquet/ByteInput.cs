using Moldau.Encodings;

namespace Moldau.DataFiles.Parquet;

/// <summary>Reads bytes of a Parquet file. Reading beyond their end is an <see cref="InvalidDataException"/>.</summary>
internal ref struct ByteInput(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public ReadOnlySpan<byte> Take(long count)
    {
        if (count < 0 || count > Rest.Length)
            throw new InvalidDataException("a part of the Parquet file ends too early");
        ReadOnlySpan<byte> taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }

    public ulong ReadVarint()
    {
        int length = 0;
        if (!Varint.TryReadLenient(Rest, ref length, Varint.BytesMax64, out ulong value))
            throw new InvalidDataException($"a part of the Parquet file is damaged: {Varint.LenientReason(length)}");
        Rest = Rest[length..];
        return value;
    }

    public long ReadSigned() => ZigZag.Decode64(ReadVarint());
}
