using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Tracks the loop of <see cref="Consumer.ReadAsync"/>: the records that it is handing out, and after its end the record at which it has
/// ended, which the caller may still commit. Used by the consumer's caller only.
/// </summary>
internal sealed class RecordLoop(ConsumerAssignment assigned)
{
    private ConsumedRecord? unfinished;

    /// <summary>Gets or sets the records that the loop is handing out; null outside of a loop.</summary>
    public PolledRecords? Records { get; set; }

    /// <summary>Notes that the loop hands out no further records of a poll.</summary>
    public void End(PolledRecords records) => (unfinished, Records) = (records.Close(), null);

    /// <summary>Marks a record as finished, if it is the current one or that at which the loop has ended.</summary>
    public void Finish(in ConsumedRecord record)
    {
        Records?.Finish(record);
        if (unfinished is { } last && last.Source == record.Source && last.Offset == record.Offset)
            FinishLast();
    }

    /// <summary>Moves the position past the record at which the loop has ended, which would be returned again.</summary>
    public void FinishLast()
    {
        if (unfinished is not { } last || !assigned.Has(last.Source))
            return;
        last.Source.SeekTo(last.Offset + 1, last.LeaderEpoch);
        unfinished = null;
    }

    /// <summary>Forgets the record at which the loop has ended, because the positions have changed.</summary>
    public void Forget() => unfinished = null;

    /// <summary>Forgets that record if it is in a partition.</summary>
    public void Forget(TopicPartition partition)
    {
        if (unfinished?.Partition == partition)
            unfinished = null;
    }
}
