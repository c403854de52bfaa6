using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>
/// Contains what was read of a tiered partition, and what may have been deleted. An unclean election may give an offset to a record of
/// another leader epoch, but never to another record of the same epoch.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="plan">Its retention and its elections.</param>
/// <param name="produced">The ledger of its producers.</param>
internal sealed class TieredLedger(Partition partition, TierPlan plan, PartitionLedger produced)
{
    // Retention counts records that are not committed yet, and an election may take them back.
    private const int UncommittedBytes = 1000;

    private readonly SortedDictionary<(long Offset, int Epoch), FetchedRecord> known = [];
    private long trimAsked,
        checkedStart;

    public bool MayLoseRecords { get; } = plan.MayLoseRecords(partition.Topic);

    /// <summary>Gets or sets the start of the log that a leader had last.</summary>
    public long Start { get; set; }

    /// <summary>Gets the offset after the highest one that was read.</summary>
    public long End { get; private set; }

    /// <summary>Gets or sets the latest time that any clock has shown.</summary>
    public long LatestMs { get; set; }

    /// <summary>Gets the records that were read and cannot be gone, without markers.</summary>
    public IEnumerable<FetchedRecord> Certain =>
        MayLoseRecords ? [] : known.Values.Where(each => each.Value is not null && !MayBeDeleted(each.Offset, each.TimestampMs));

    /// <summary>Gets the number of records that were read and then replaced after an unclean election.</summary>
    public int Replaced => known.Count - known.Keys.DistinctBy(static each => each.Offset).Count();

    /// <summary>Notes that the deletion of the records before an offset is requested.</summary>
    public void AskTrim(long before) => trimAsked = Math.Max(trimAsked, before);

    /// <summary>Returns whether DeleteRecords or retention may have removed a record. Retention by size is checked in the end.</summary>
    public bool MayBeDeleted(long offset, long timestampMs) =>
        offset < trimAsked || plan.RetentionBytes >= 0 || (plan.RetentionMs >= 0 && timestampMs < LatestMs - plan.RetentionMs);

    /// <summary>Holds a record against what was read and acknowledged at its offset.</summary>
    public void Read(FetchedRecord record)
    {
        (long, int) key = (record.Offset, MayLoseRecords ? record.Epoch : 0);
        if (!known.TryAdd(key, record) && known[key] != record)
            throw new BrokenPromiseException($"{partition}: {record} is read at offset {record.Offset}, where {known[key]} was before");
        produced.Read(record.Offset, record.Value ?? "a marker");
        End = Math.Max(End, record.Offset + 1);
    }

    /// <summary>Checks the start of any replica.</summary>
    public void StartSeen(string node, long start)
    {
        if (start <= Math.Max(checkedStart, trimAsked))
            return;
        checkedStart = start;
        if (plan is { RetentionBytes: < 0, RetentionMs: < 0 } || Certain.Any(each => each.Offset < start))
            throw new BrokenPromiseException(
                $"{partition} begins at {start} on {node}, and only records before {trimAsked} were to be deleted"
            );
    }

    /// <summary>Checks the answer to a look-up by time, which is -1 if nothing was found.</summary>
    /// <param name="sought">A record that was read before the request, and whose timestamp was asked for.</param>
    /// <param name="offset">The answer.</param>
    public void Found(FetchedRecord sought, long offset)
    {
        long passed = offset < 0 || offset > sought.Offset ? sought.Offset + 1 : offset;
        bool isLate = Certain.Any(each => each.Offset < passed && each.TimestampMs >= sought.TimestampMs);
        if (isLate || (known.TryGetValue((offset, 0), out FetchedRecord found) && found.TimestampMs < sought.TimestampMs))
            throw new BrokenPromiseException($"{partition}: the look-up of {sought} at offset {sought.Offset} finds offset {offset}");
    }

    /// <summary>Checks the whole log of a replica after everything has settled.</summary>
    public void Compare(IReadOnlyList<FetchedRecord> content, long start)
    {
        if (MayLoseRecords)
            return;
        if (start + content.Count < End)
            throw new BrokenPromiseException(
                $"{partition}: offset {End - 1} was read and is gone: the log ends at {start + content.Count}"
            );
        long bytes = content.Sum(static each => (long)each.Bytes);
        if (start > trimAsked && bytes + UncommittedBytes < plan.RetentionBytes)
            throw new BrokenPromiseException($"{partition}: retention has left {bytes} bytes of {plan.RetentionBytes}");
        if (partition.Topic == TierPlan.Events)
            produced.Compare([.. content.Select(static each => (each.Offset, each.Value!))], start);
    }
}
