using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>What a result that is passed on later comes from, and what becomes a dead letter if it fails.</summary>
/// <param name="Partition">The partition of the input record, or of the changelog for a stored one; null if there is no record.</param>
/// <param name="Offset">The offset of the input record, or -1.</param>
/// <param name="TimestampMs">The timestamp of the record.</param>
/// <param name="Key">The key of the record.</param>
/// <param name="Value">The value of the record.</param>
/// <param name="OwnHeaders">The headers of the record.</param>
internal sealed record Origin(
    TopicPartition? Partition,
    long Offset,
    long TimestampMs,
    NullableBytes Key,
    NullableBytes Value,
    ReadOnlyMemory<RecordHeader> OwnHeaders
)
{
    public static readonly Origin None = new(null, -1, -1, NullableBytes.Null, NullableBytes.Null, default);

    /// <summary>Gets the headers of the results.</summary>
    public ReadOnlyMemory<RecordHeader> Headers { get; init; } = OwnHeaders;

    public static Origin Read(ByteReader source)
    {
        (string topic, int partition) = (Encoding.UTF8.GetString(source.Sized().Span), source.Int32());
        (long offset, long timeMs, NullableBytes key, NullableBytes value) = (
            source.Int64(),
            source.Int64(),
            source.Sized(),
            source.Sized()
        );
        var headers = new RecordHeader[source.Int32()];
        for (int i = 0; i < headers.Length; i++)
            headers[i] = new RecordHeader(source.Sized().Memory, source.Sized());
        return new Origin(topic.Length == 0 ? null : new TopicPartition(topic, partition), offset, timeMs, key, value, headers);
    }

    public ByteWriter WriteTo(ByteWriter target)
    {
        target.Sized(Encoding.UTF8.GetBytes(Partition?.Topic ?? "")).Int32(Partition?.Partition ?? 0);
        target.Int64(Offset).Int64(TimestampMs).Sized(Key).Sized(Value).Int32(Headers.Length);
        foreach (RecordHeader header in Headers.Span)
            target.Sized(header.Key).Sized(header.Value);
        return target;
    }
}
