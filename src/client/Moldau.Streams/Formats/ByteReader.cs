using System.Buffers.Binary;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Formats;

/// <summary>Reads what a <see cref="ByteWriter"/> has written.</summary>
internal sealed class ByteReader(ReadOnlyMemory<byte> bytes)
{
    public ReadOnlyMemory<byte> Rest { get; private set; } = bytes;

    public byte Byte() => Take(1).Span[0];

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)).Span);

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)).Span);

    /// <summary>Reads what <see cref="ByteWriter.Sized"/> has written.</summary>
    public NullableBytes Sized() => Int32() is >= 0 and var length ? Take(length) : NullableBytes.Null;

    private ReadOnlyMemory<byte> Take(int count)
    {
        ReadOnlyMemory<byte> taken = Rest[..count];
        Rest = Rest[count..];
        return taken;
    }
}
