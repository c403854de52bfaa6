using System.Runtime.InteropServices;

namespace Moldau.Client.Consuming;

/// <summary>Hands out the records of a poll one by one. A record is finished when the caller requests the next one or commits it.</summary>
/// <param name="records">The records.</param>
/// <param name="isRepeated">Whether a record that is unfinished when the caller stops is handed out again. Otherwise reading continues
/// after it.</param>
/// <param name="stopping">The token of the caller's loop.</param>
internal sealed class PolledRecords(List<ConsumedRecord> records, bool isRepeated, CancellationToken stopping)
{
    private const int None = -1;
    private int next;
    private int current = None;

    /// <summary>Returns the next record. Skips partitions that were removed, paused or repositioned since the poll.</summary>
    public bool TryTake(out ConsumedRecord record)
    {
        while (next < records.Count)
        {
            record = records[next];
            current = next++;
            if (!record.IsCurrent)
                continue;
            if (!record.Source.IsHeld)
                return true;
            // This also invalidates the later records of the partition.
            record.PutBack();
        }

        current = None;
        record = default;
        return false;
    }

    /// <summary>Marks the current record as finished.</summary>
    public void Finish()
    {
        if (current == None)
            return;
        ref readonly ConsumedRecord record = ref CollectionsMarshal.AsSpan(records)[current];
        current = None;
        if (record.IsCurrent)
            record.Finish();
    }

    /// <summary>Marks the current record as finished, unless the cancellation of the loop may have interrupted its handler.</summary>
    public void FinishUnlessCancelled()
    {
        if (!stopping.IsCancellationRequested)
            Finish();
    }

    /// <summary>Marks the current record as finished if it is <paramref name="record"/>.</summary>
    public void Finish(in ConsumedRecord record)
    {
        if (current != None && records[current].Source == record.Source && records[current].Offset == record.Offset)
            Finish();
    }

    /// <summary>Returns the offset of the next record of a partition; null if there is none.</summary>
    public long? NextOffset(AssignedPartition partition)
    {
        for (int i = next; i < records.Count; i++)
        {
            if (records[i].Source == partition && records[i].IsCurrent)
                return records[i].Offset;
        }

        return null;
    }

    /// <summary>Returns the emptied list after <see cref="Close"/>, so that another poll can use it.</summary>
    public List<ConsumedRecord> Take()
    {
        records.Clear();
        return records;
    }

    /// <summary>Sets the positions back to the records that were not handed out or not finished.</summary>
    /// <returns>The current record, if it is unfinished.</returns>
    public ConsumedRecord? Close()
    {
        ConsumedRecord? open = current != None && records[current].IsCurrent ? records[current] : null;
        current = None;
        if (isRepeated)
            open?.PutBack();
        for (; next < records.Count; next++)
        {
            if (records[next].IsCurrent)
                records[next].PutBack();
        }

        return open;
    }
}
