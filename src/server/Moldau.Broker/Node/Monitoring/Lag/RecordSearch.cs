using Moldau.Client.Admin;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>
/// Represents the search for the record that a group reads next in a partition of another leader, or in the tier. It is kept from
/// scrape to scrape, and begins again when the group has moved. Used by one caller at a time.
/// </summary>
internal sealed class RecordSearch
{
    private long committed = -1;
    private long? timeMs;

    /// <summary>Gets the offset at which the search continues.</summary>
    public long Offset { get; private set; }

    /// <summary>Gets or sets the number of the last scrape that has asked the leader; 0 if none has.</summary>
    public long LastScrape { get; set; }

    /// <summary>Begins again if the group has committed another offset.</summary>
    public void Begin(long offset)
    {
        if (offset == committed)
            return;
        committed = Offset = offset;
        timeMs = null;
    }

    /// <summary>Continues at the start of the log, because the records before it were deleted.</summary>
    public void SkipTo(long logStart) => Offset = logStart;

    /// <summary>Searches batches that begin at <see cref="Offset"/>. The last one may be incomplete.</summary>
    public void Read(ReadOnlySpan<byte> batches)
    {
        while (timeMs is null && RecordBatch.Probe(batches, out int size) == BatchScan.Batch)
        {
            var batch = new RecordBatchHeader(batches);
            timeMs = batch.FirstRecordTimestamp;
            if (timeMs is null)
                Offset = batch.LastOffset + 1;
            batches = batches[size..];
        }
    }

    /// <summary>Returns what follows the place of the group in a partition with the given end.</summary>
    public Following Until(long end) => new(end, Offset < end ? timeMs : LagRule.NoRecord);
}
