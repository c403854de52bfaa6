namespace Moldau.Insight;

/// <summary>Represents the records that clients write and read: as totals, or per second. Replication is not counted.</summary>
public record struct RecordFlow
{
    /// <summary>Gets or sets the records that were stored.</summary>
    public double RecordsIn { get; set; }

    /// <summary>Gets or sets the bytes of the batches that were stored, as they were sent.</summary>
    public double BytesIn { get; set; }

    /// <summary>Gets or sets the batches that were stored. For a partition, the refused ones too.</summary>
    public double BatchesIn { get; set; }

    /// <summary>Gets or sets the part of <see cref="BytesIn"/> that was sent without compression. Not counted for partitions.</summary>
    public double UncompressedBytesIn { get; set; }

    /// <summary>Gets or sets the records that were refused. Not counted for partitions.</summary>
    public double RefusedRecords { get; set; }

    /// <summary>Gets or sets the bytes of the batches that were fetched. Their records are not counted: brokers do not read them.</summary>
    public double BytesOut { get; set; }

    /// <summary>Returns the sum with a multiple of another flow.</summary>
    public readonly RecordFlow Plus(in RecordFlow other, double factor = 1) =>
        new()
        {
            RecordsIn = RecordsIn + (other.RecordsIn * factor),
            BytesIn = BytesIn + (other.BytesIn * factor),
            BatchesIn = BatchesIn + (other.BatchesIn * factor),
            UncompressedBytesIn = UncompressedBytesIn + (other.UncompressedBytesIn * factor),
            RefusedRecords = RefusedRecords + (other.RefusedRecords * factor),
            BytesOut = BytesOut + (other.BytesOut * factor),
        };

    /// <summary>Returns the rates since earlier totals. If the counting has begun again meanwhile, everything is new.</summary>
    public readonly RecordFlow RateSince(in RecordFlow earlier, double seconds)
    {
        RecordFlow added = Plus(earlier, -1);
        bool isReset = added.RecordsIn < 0 || added.BytesIn < 0 || added.BatchesIn < 0 || added.RefusedRecords < 0 || added.BytesOut < 0;
        return default(RecordFlow).Plus(isReset ? this : added, 1 / seconds);
    }
}
