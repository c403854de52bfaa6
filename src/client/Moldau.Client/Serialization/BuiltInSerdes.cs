using System.Buffers;
using System.Buffers.Text;
using System.Numerics;
using System.Text;

namespace Moldau.Client.Serialization;

internal sealed class StringSerde : ISerde<string>
{
    // Refuses text and bytes that could not be restored, instead of replacing parts of them.
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) => Strict.GetBytes(value, target);

    public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => Strict.GetString(data.Span);
}

internal sealed class ByteArraySerde : ISerde<byte[]>
{
    public void Serialize(byte[] value, IBufferWriter<byte> target, SerializationContext context) => target.Write(value);

    public byte[] Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => data.ToArray();
}

internal sealed class MemorySerde : ISerde<ReadOnlyMemory<byte>>
{
    public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> target, SerializationContext context) => target.Write(value.Span);

    public ReadOnlyMemory<byte> Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => data;
}

internal sealed class IntegerSerde<T> : ISerde<T>
    where T : IBinaryInteger<T>
{
    private static readonly int Bytes = T.Zero.GetByteCount();

    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context)
    {
        // WriteBigEndian is a default method of the interface, and boxes the number.
        value.TryWriteBigEndian(target.GetSpan(Bytes), out int written);
        target.Advance(written);
    }

    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
        data.Length == Bytes
            ? T.ReadBigEndian(data.Span, isUnsigned: false)
            : throw new FormatException($"expected {Bytes} bytes, the size of the integer");
}

internal sealed class GuidSerde : ISerde<Guid>
{
    private const int Characters = 36;

    public void Serialize(Guid value, IBufferWriter<byte> target, SerializationContext context)
    {
        value.TryFormat(target.GetSpan(Characters), out int written);
        target.Advance(written);
    }

    public Guid Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
        Utf8Parser.TryParse(data.Span, out Guid value, out int read) && read == data.Length
            ? value
            : throw new FormatException($"expected a GUID as text of {Characters} characters");
}

internal sealed class NullableSerde<T>(ISerde<T> serde) : ISerde<T?>
    where T : struct
{
    public void Serialize(T? value, IBufferWriter<byte> target, SerializationContext context) =>
        serde.Serialize(value.GetValueOrDefault(), target, context);

    public ValueTask PrepareAsync(T? value, SerializationContext context, CancellationToken cancellation) =>
        serde.PrepareAsync(value.GetValueOrDefault(), context, cancellation);

    public T? Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => serde.Deserialize(data, context);

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        serde.PrepareAsync(data, context, cancellation);
}
