using Moldau.Operations.Records;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>
/// Represents a record in a list. Of its key, value and headers only the beginnings are kept: whole ones would keep the batches that they
/// came in.
/// </summary>
internal sealed record FoundRecord(TopicPartition Partition, long Offset, long TimestampMs, RecordText Key, RecordText Value)
{
    private const int HeadersMax = 6,
        HeaderBytes = 80;

    /// <summary>Gets the first headers.</summary>
    public IReadOnlyList<(RecordText Name, RecordText Value)> Headers { get; init; } = [];

    /// <summary>Gets the number of further headers.</summary>
    public int FurtherHeaders { get; init; }

    /// <summary>Gets the field for each column that the reader has chosen; null where the record lacks it.</summary>
    public IReadOnlyList<RecordText?> Fields { get; init; } = [];

    /// <inheritdoc cref="PrintedRecord.Transaction"/>
    public string? Transaction { get; init; }

    /// <summary>Returns the record as it is listed.</summary>
    public static FoundRecord Of(in PrintedRecord record, IReadOnlyList<FieldColumn> columns)
    {
        RecordText?[] fields = columns.Count == 0 ? [] : new RecordText?[columns.Count];
        for (int i = 0; i < fields.Length; i++)
            fields[i] = columns[i].Read(record);
        List<(RecordText, RecordText)> headers = [];
        foreach (RecordHeader header in record.Headers)
        {
            if (headers.Count == HeadersMax)
                break;
            headers.Add((RecordText.Of(header.Key, HeaderBytes), RecordText.Of(header.Value, HeaderBytes)));
        }

        return new FoundRecord(
            record.Partition,
            record.Offset,
            record.TimestampMs,
            RecordText.Of(record.Key, RecordText.PreviewBytes),
            RecordText.Of(record.Value, RecordText.PreviewBytes)
        )
        {
            Fields = fields,
            Headers = headers,
            FurtherHeaders = record.Headers.Count - headers.Count,
            Transaction = record.Transaction,
        };
    }
}
