using Moldau.Operations.Records;
using Moldau.Protocol;

namespace Moldau.Web.Records;

/// <summary>
/// Represents a record in a list. Of its key and value only the beginnings are kept: whole ones would keep the batches that they came in.
/// </summary>
internal sealed record FoundRecord(TopicPartition Partition, long Offset, long TimestampMs, RecordText Key, RecordText Value, int Headers)
{
    /// <summary>Returns the record as it is listed.</summary>
    public static FoundRecord Of(in PrintedRecord record) =>
        new(
            record.Partition,
            record.Offset,
            record.TimestampMs,
            RecordText.Of(record.Key, RecordText.PreviewBytes),
            RecordText.Of(record.Value, RecordText.PreviewBytes),
            record.Headers.Count
        );
}
