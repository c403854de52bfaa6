using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>
/// Makes a consumer skip the batches that a filter rules out. Copies of their records would cause a garbage collection for every 4 MiB, and
/// each collection stops the socket threads of the node. Used by the consumer's caller only.
/// </summary>
/// <param name="endPoll">Ends the current poll, which would otherwise read beyond the end of a range until its timeout.</param>
internal sealed class BatchSkipper(Action endPoll)
{
    private bool hasSkipped;

    /// <summary>Gets or sets the filter; null to skip nothing.</summary>
    public ContentFilter? Filter { get; set; }

    /// <summary>
    /// Gets or sets the offsets, in order, whose batches are never skipped. The times of their records tell how far a search has come. A
    /// batch does not name its partition, so these are the offsets of all.
    /// </summary>
    public long[] Kept { get; set; } = [];

    /// <summary>Gets whether a batch of a transaction has passed. Until then, the state of records need not be looked up.</summary>
    public bool HasSeenTransaction { get; private set; }

    /// <summary>Returns whether to skip a batch.</summary>
    public bool Skips(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        HasSeenTransaction |= header.IsTransactional;
        int next = Array.BinarySearch(Kept, header.BaseOffset.Value);
        bool isKept = next >= 0 || (~next < Kept.Length && Kept[~next] <= header.LastOffset.Value);
        if (isKept || Filter?.RulesOut(batch) != true)
            return false;
        if (!hasSkipped)
            endPoll();
        hasSkipped = true;
        return true;
    }

    /// <summary>Returns whether a batch was skipped since the last call. To call after each poll.</summary>
    public bool TakeProgress()
    {
        bool skipped = hasSkipped;
        hasSkipped = false;
        return skipped;
    }
}
