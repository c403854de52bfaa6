namespace Moldau.Web.Records;

/// <summary>Holds the records that were selected in a range of a partition, at most as many as are wanted.</summary>
/// <param name="begin">The first offset of the range.</param>
/// <param name="end">The offset behind the range.</param>
/// <param name="isBackwards">Whether the newest record comes first.</param>
/// <param name="limit">The number of records that are wanted.</param>
internal sealed class RangeRecords(long begin, long end, bool isBackwards, int limit)
{
    private readonly LinkedList<FoundRecord> records = [];

    // The record beyond the limit that is nearest to those that are kept.
    private long? dropped;

    /// <summary>Gets the offset at which the scan leaves the range.</summary>
    public long Last => isBackwards ? begin : end - 1;

    /// <summary>
    /// Gets the time of the record nearest to <see cref="Last"/> that was seen, selected or not; null if none was. The records that are left
    /// in the partition come after it in the order of the scan.
    /// </summary>
    public long? ReachedMs { get; private set; }

    /// <summary>Gets the number of selected records that were not taken.</summary>
    public int Count => records.Count;

    /// <summary>Gets the offset behind the range.</summary>
    public long End => end;

    /// <summary>Gets the next record in the order of the scan; null if there is none.</summary>
    public FoundRecord? Head => isBackwards ? records.Last?.Value : records.First?.Value;

    /// <summary>
    /// Gets where the next range begins: behind this one, or with the first record of this one that was not taken. Backwards, it is the
    /// offset above that record.
    /// </summary>
    public long Next =>
        (Head?.Offset ?? dropped) is { } open ? open + (isBackwards ? 1 : 0)
        : isBackwards ? begin
        : end;

    /// <summary>Notes the time of a record, which comes after the earlier ones.</summary>
    public void See(long timestampMs) => ReachedMs = isBackwards ? ReachedMs ?? timestampMs : timestampMs;

    /// <summary>Adds a record, which comes after the earlier ones.</summary>
    public void Add(FoundRecord record)
    {
        if (records.Count < limit)
        {
            records.AddLast(record);
        }
        else if (isBackwards)
        {
            records.AddLast(record);
            dropped = records.First!.Value.Offset;
            records.RemoveFirst();
        }
        else
        {
            dropped ??= record.Offset;
        }
    }

    /// <summary>Takes the next record.</summary>
    public FoundRecord Take()
    {
        FoundRecord head = Head!;
        if (isBackwards)
            records.RemoveLast();
        else
            records.RemoveFirst();
        return head;
    }
}
