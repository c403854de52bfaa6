using System.Text;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>An input record whose results are passed on later.</summary>
internal sealed record Origin(ConsumedRecord Record, ReadOnlyMemory<RecordHeader> Headers)
{
    public static Origin Read(ByteReader source)
    {
        var partition = new TopicPartition(Encoding.UTF8.GetString(source.Sized().Span), source.Int32());
        (long offset, long timeMs, NullableBytes key, NullableBytes value) = (
            source.Int64(),
            source.Int64(),
            source.Sized(),
            source.Sized()
        );
        var headers = new RecordHeader[source.Int32()];
        for (int i = 0; i < headers.Length; i++)
            headers[i] = new RecordHeader(source.Sized().Memory, source.Sized());
        DateTimeOffset? time = timeMs < 0 ? null : EpochTime.ToTime(timeMs);
        return new Origin(new ConsumedRecord(partition, offset, key, value, headers, time), headers);
    }

    public ByteWriter WriteTo(ByteWriter target)
    {
        target.Sized(Encoding.UTF8.GetBytes(Record.Partition.Topic)).Int32(Record.Partition.Partition);
        target.Int64(Record.Offset).Int64(Record.TimestampMs).Sized(Record.Key).Sized(Record.Value).Int32(Headers.Length);
        foreach (RecordHeader header in Headers.Span)
            target.Sized(header.Key).Sized(header.Value);
        return target;
    }
}
