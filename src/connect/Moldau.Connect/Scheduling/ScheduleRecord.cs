using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Scheduling;

/// <summary>Represents a record of the topic of schedules. Its bytes are slices of a fetch response, or of the result of <see cref="Pack"/>.</summary>
internal readonly record struct ScheduleRecord(long Offset, long TimestampMs, NullableBytes Key, NullableBytes Value, RecordHeaders Headers)
{
    /// <summary>The header of a batch, and the objects around a record in memory.</summary>
    public const int Overhead = 224;

    /// <summary>Gets an upper bound of the size of the record: in memory, and in a batch of its own.</summary>
    public int Bytes
    {
        get
        {
            const int Lengths = 10;
            long bytes = (long)Overhead + Key.Length + Value.Length;
            foreach (RecordHeader header in Headers)
                bytes += Lengths + header.Key.Length + header.Value.Length;
            return int.CreateSaturating(bytes);
        }
    }

    public static ScheduleRecord Of(in ConsumedRecord record) =>
        new(record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers);

    /// <summary>Returns the record in a result of <see cref="Pack"/>.</summary>
    public static ScheduleRecord Unpack(byte[] packed)
    {
        using RecordReader records = RecordReader.Open(packed);
        records.MoveNext();
        Record record = records.Current;
        return new ScheduleRecord(record.Offset.Value, record.TimestampMs, record.Key, record.Value, record.Headers);
    }

    /// <summary>Returns a copy in one array. The record itself would keep its whole fetch response in memory.</summary>
    public byte[] Pack()
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = new Offset(Offset) });
        batch.Append(TimestampMs, Key, Value, Headers.ToArray());
        return batch.BuildArray();
    }
}
