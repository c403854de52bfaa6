using System.Buffers;
using System.Text;

namespace Moldau.Schemas.Text;

/// <summary>Collects text up to a limit: by the names in a schema, a few bytes of data can become gigabytes.</summary>
/// <param name="bytesMax">The limit of the decoder.</param>
/// <param name="dataBytes">The size of the data, from which a second limit follows.</param>
internal sealed class BoundedBuffer(int bytesMax, int dataBytes) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly long limit = Math.Min(bytesMax, SchemaLimits.JsonBytesMax(dataBytes));

    public void Advance(int count) => buffer.Advance(count);

    /// <exception cref="SchemaDataException">The text is too long.</exception>
    public Memory<byte> GetMemory(int sizeHint = 0) =>
        buffer.WrittenCount <= limit
            ? buffer.GetMemory(sizeHint)
            : throw new SchemaDataException($"the value of {dataBytes} bytes becomes more than {limit} bytes of text");

    /// <exception cref="SchemaDataException">The text is too long.</exception>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override string ToString() => Encoding.UTF8.GetString(buffer.WrittenSpan);
}
