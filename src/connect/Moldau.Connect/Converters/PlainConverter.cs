using System.Buffers;
using Moldau.Connect.Data;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Converters;

/// <summary>A converter whose bytes carry no schema, and whose null is null.</summary>
/// <param name="nullSchema">The schema with which a null is read.</param>
/// <param name="write">Writes a value.</param>
/// <param name="read">Reads a value.</param>
internal sealed class PlainConverter(
    Schema? nullSchema,
    Action<object, IBufferWriter<byte>> write,
    Func<ReadOnlySpan<byte>, SchemaAndValue> read
) : Converter
{
    public override ValueTask<bool> FromConnectDataAsync(
        string topic,
        Schema? schema,
        object? value,
        IBufferWriter<byte> target,
        CancellationToken cancellation
    )
    {
        if (value is not null)
            write(value, target);
        return new(value is not null);
    }

    public override ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, NullableBytes bytes, CancellationToken cancellation) =>
        new(bytes.HasValue ? read(bytes.Span) : new(nullSchema, null));
}
