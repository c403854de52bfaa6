using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>Follows the damaged ranges of one log from their detection to their end, in the table. Used by the loop of the repairs.</summary>
internal sealed class DamageAccount(PartitionLog log, DamageTable table, TimeProvider time)
{
    /// <summary>Gets the ranges that were damaged at the last update.</summary>
    public IReadOnlyList<DamageStatus> Open { get; private set; } = [];

    /// <summary>Enters the ranges that are new, and ends those that have left the log. Returns whether there is a new one.</summary>
    /// <param name="end">What has become of the ranges that have left.</param>
    /// <param name="reason">The reason for that.</param>
    public bool Update(DamageState end, string reason) => Update(log.Damage, end, reason);

    /// <summary>Ends all ranges, because the log is gone.</summary>
    public void Close() => Update([], DamageState.Removed, "the replica has left this node");

    /// <summary>Sets the state of the ranges that overlap some offsets.</summary>
    public void Judge(long from, long to, DamageState state, string reason)
    {
        IReadOnlyList<DamageStatus> before = Open;
        Open = [.. before.Select(each => each.Range.Overlaps(from, to) ? each with { State = state, Reason = reason } : each)];
        table.Update(log.Partition, Open, Open.Where((each, index) => each.State != before[index].State));
    }

    private static bool IsSame(DamagedRange one, DamagedRange other) => (one.From, one.To) == (other.From, other.To);

    private static bool Touches(DamagedRange one, DamagedRange other) => IsSame(one, other) || one.Overlaps(other.From, other.To);

    private bool Update(IReadOnlyList<DamagedRange> ranges, DamageState end, string reason)
    {
        List<DamageStatus> open = [],
            found = [];
        foreach (DamagedRange range in ranges)
        {
            DamageStatus? known = Open.FirstOrDefault(each => each.Range.From <= range.From && range.To <= each.Range.To);
            long foundMs = known?.FoundMs ?? time.GetUtcNow().ToUnixTimeMilliseconds();
            string path = Path.Join(log.FolderPath, range.FileName);
            if (known is not null && IsSame(known.Range, range))
                open.Add(known with { Range = range, Path = path });
            else
                open.Add(new DamageStatus(log.Partition, path, range, DamageState.Repairing, "", foundMs));
            if (known is null)
                found.Add(open[^1]);
        }

        DamageStatus[] ended = [.. Open.Where(each => !ranges.Any(range => Touches(range, each.Range)))];
        table.Update(log.Partition, Open = open, [.. ended.Select(each => each with { State = end, Reason = reason }), .. found]);
        return found.Count > 0;
    }
}
