using System.Buffers;
using System.Buffers.Binary;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

internal interface IWindowedSerde
{
    /// <summary>Gets the number of bytes behind the key.</summary>
    int WindowBytes { get; }
}

/// <summary>Writes a key and the start of its window, or a key and the end and start of its session, as Kafka Streams does.</summary>
/// <param name="inner">The serializer of the key.</param>
/// <param name="sizeMs">The size of the windows; null for sessions.</param>
internal sealed class WindowedSerde<TKey>(ISerde<TKey> inner, long? sizeMs) : ISerde<Windowed<TKey>>, IWindowedSerde
{
    public int WindowBytes => sizeMs is null ? 2 * sizeof(long) : sizeof(long);

    public void Serialize(Windowed<TKey> value, IBufferWriter<byte> target, SerializationContext context)
    {
        inner.Serialize(value.Key, target, context);
        Span<byte> window = target.GetSpan(WindowBytes)[..WindowBytes];
        if (sizeMs is null)
            BinaryPrimitives.WriteInt64BigEndian(window, value.End.ToUnixTimeMilliseconds());
        BinaryPrimitives.WriteInt64BigEndian(window[^sizeof(long)..], value.Start.ToUnixTimeMilliseconds());
        target.Advance(WindowBytes);
    }

    public Windowed<TKey> Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        TKey key = inner.Deserialize(KeyOf(data), context);
        long start = BinaryPrimitives.ReadInt64BigEndian(data.Span[^sizeof(long)..]);
        long end = start + sizeMs ?? BinaryPrimitives.ReadInt64BigEndian(data.Span[^WindowBytes..]);
        return new Windowed<TKey>(key, EpochTime.ToTime(start), EpochTime.ToTime(end));
    }

    public ValueTask PrepareAsync(Windowed<TKey> value, SerializationContext context, CancellationToken cancellation) =>
        inner.PrepareAsync(value.Key, context, cancellation);

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        ((IDeserializer<TKey>)inner).PrepareAsync(KeyOf(data), context, cancellation);

    private ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> data) =>
        data.Length >= WindowBytes ? data[..^WindowBytes] : throw new FormatException($"a key of {data.Length} bytes has no window");
}
