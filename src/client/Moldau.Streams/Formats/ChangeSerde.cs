using System.Buffers;
using Moldau.Client.Serialization;
using Moldau.Encodings;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Formats;

/// <summary>A row that joins a group, one that leaves it, or both.</summary>
internal readonly record struct Change<T>(Maybe<T> New, Maybe<T> Old);

/// <summary>
/// Writes the changes of a regrouped table as Kafka Streams does: the old value and a 0, the new value and a 1, or the length of the new
/// value as a varint, both values and a 2.
/// </summary>
internal sealed class ChangeSerde<T>(ISerde<T> inner) : ISerde<Change<T>>
{
    public void Serialize(Change<T> value, IBufferWriter<byte> target, SerializationContext context)
    {
        // The old and the new value cannot share the headers of one record.
        context = context with { Headers = default };
        bool both = value.New.HasValue && value.Old.HasValue;
        if (both)
        {
            var first = new ByteWriter();
            inner.Serialize(value.New.Value, first, context);
            Varint.Append(target, ZigZag.Encode(first.Length));
            target.Write(first.Span);
        }

        inner.Serialize(value.Old.HasValue ? value.Old.Value : value.New.Value, target, context);
        target.Write([(byte)(both ? 2 : (value.New.HasValue ? 1 : 0))]);
    }

    public Change<T> Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        Change<ReadOnlyMemory<byte>> parts = Split(data);
        return new Change<T>(Read(parts.New), Read(parts.Old));

        Maybe<T> Read(Maybe<ReadOnlyMemory<byte>> part) => part.HasValue ? new(inner.Deserialize(part.Value, context)) : default;
    }

    public async ValueTask PrepareAsync(Change<T> value, SerializationContext context, CancellationToken cancellation)
    {
        if (value.New.HasValue)
            await inner.PrepareAsync(value.New.Value, context, cancellation);
        if (value.Old.HasValue)
            await inner.PrepareAsync(value.Old.Value, context, cancellation);
    }

    public async ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation)
    {
        Change<ReadOnlyMemory<byte>> parts = Split(data);
        if (parts.New.HasValue)
            await ((IDeserializer<T>)inner).PrepareAsync(parts.New.Value, context, cancellation);
        if (parts.Old.HasValue)
            await ((IDeserializer<T>)inner).PrepareAsync(parts.Old.Value, context, cancellation);
    }

    private static Change<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> data)
    {
        if (data.IsEmpty || data.Span[^1] > 2)
            throw new FormatException("the value is not the change of a regrouped table");
        ReadOnlyMemory<byte> body = data[..^1];
        if (data.Span[^1] < 2)
            return data.Span[^1] == 1 ? new(new(body), default) : new(default, new(body));
        int position = 0;
        bool hasLength = Varint.TryReadLenient(body.Span, ref position, Varint.BytesMax32, out ulong zigzag);
        int length = ZigZag.Decode32((uint)zigzag);
        if (!hasLength || length < 0 || length > body.Length - position)
            throw new FormatException("the change of a regrouped table has an invalid length");
        return new(new(body.Slice(position, length)), new(body[(position + length)..]));
    }
}
