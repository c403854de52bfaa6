using System.Buffers;
using System.Buffers.Binary;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Formats;

/// <summary>A reusable buffer for keys and values. Numbers are big-endian, as in Kafka's formats, so that those from 0 up sort as bytes.</summary>
internal sealed class ByteWriter : IBufferWriter<byte>
{
    private byte[] bytes = new byte[128];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Span => bytes.AsSpan(0, Length);

    public ReadOnlyMemory<byte> Memory => bytes.AsMemory(0, Length);

    /// <summary>Keeps only the first bytes.</summary>
    public ByteWriter Reset(int length = 0)
    {
        Length = length;
        return this;
    }

    public ByteWriter Byte(byte value)
    {
        GetSpan(1)[0] = value;
        return Reset(Length + 1);
    }

    public ByteWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(GetSpan(sizeof(int)), value);
        return Reset(Length + sizeof(int));
    }

    public ByteWriter Int64(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(GetSpan(sizeof(long)), value);
        return Reset(Length + sizeof(long));
    }

    public ByteWriter Bytes(ReadOnlySpan<byte> value)
    {
        value.CopyTo(GetSpan(value.Length));
        return Reset(Length + value.Length);
    }

    /// <summary>Writes bytes behind their length, which is -1 for null.</summary>
    public ByteWriter Sized(NullableBytes value) => value.HasValue ? Int32(value.Length).Bytes(value.Span) : Int32(-1);

    public void Advance(int count) => Length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => Reserve(sizeHint).AsSpan(Length);

    public Memory<byte> GetMemory(int sizeHint = 0) => Reserve(sizeHint).AsMemory(Length);

    private byte[] Reserve(int count)
    {
        if (bytes.Length - Length < Math.Max(count, 1))
            Array.Resize(ref bytes, (int)Math.Min(Array.MaxLength, Math.Max(2L * bytes.Length, (long)Length + count)));
        return bytes;
    }
}
