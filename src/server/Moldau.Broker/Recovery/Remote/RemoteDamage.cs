using Moldau.Broker.Tiering;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>Follows the damaged ranges of one remote segment from their detection to their end. Changed by one loop, read by any thread.</summary>
/// <param name="partition">The partition.</param>
/// <param name="segment">The segment.</param>
/// <param name="announce">Called after each change, with the entries that are new, have another state or have ended.</param>
internal sealed class RemoteDamage(TieredPartition partition, RemoteSegment segment, Action<IReadOnlyList<DamageStatus>> announce)
{
    private volatile DamageStatus[] open = [];
    private volatile DamagedRange[] unreadable = [];

    /// <summary>Gets the ranges that are listed as damaged.</summary>
    public IReadOnlyList<DamageStatus> Open => open;

    /// <summary>Gets the range of all offsets of the segment.</summary>
    public DamagedRange Whole { get; } =
        new(segment.StartOffset, segment.EndOffset + 1, DamageKind.Missing, segment.StartOffset, 0, segment.SizeBytes);

    /// <summary>Returns whether some offsets cannot be read until the operator has accepted a gap.</summary>
    public bool IsLost(long from, long to) =>
        Array.Exists(open, static each => each.State == DamageState.Lost) && Array.Exists(unreadable, each => each.Overlaps(from, to));

    /// <summary>Sets the damaged bytes of the log, and lets cold reads go around them.</summary>
    public void Locate(IEnumerable<DamagedRange> ranges) => partition.Services.Reads.Avoid(segment, unreadable = [.. ranges]);

    /// <summary>Returns an entry for a range of the log, or of the object with a key.</summary>
    public DamageStatus EntryOf(DamagedRange range, DamageState state, string reason, string? key = null) =>
        new(
            partition.Hosted.Name,
            key ?? (SegmentKey.Of(segment).Path + SegmentKey.LogSuffix),
            range,
            state,
            reason.TrimEnd('.'),
            Overlapping(open, range)?.FoundMs ?? partition.Services.NowMs
        )
        {
            IsInTier = true,
        };

    /// <summary>Returns the entry for offsets of which no source has a copy.</summary>
    public DamageStatus EntryOf(MissingRecords missing)
    {
        DamagedRange range = unreadable.First(each => each.Overlaps(missing.From, missing.To));
        DamageState state = missing.IsCertain ? DamageState.Lost : DamageState.Waiting;
        return EntryOf(range with { From = missing.From, To = missing.To }, state, missing.Reason);
    }

    /// <summary>Replaces the entries.</summary>
    public void List(IEnumerable<DamageStatus> entries)
    {
        (DamageStatus[] before, DamageStatus[] now) = (open, [.. entries]);
        List<DamageStatus> changes =
        [
            .. from each in before
            where Overlapping(now, each.Range) is null
            select each with
            {
                State = DamageState.Removed,
                Reason = "a copy was found, and is written together with the other ranges",
            },
        ];
        foreach (DamageStatus entry in now)
        {
            DamageStatus? known = Overlapping(before, entry.Range);
            if (known is null)
                changes.Add(entry with { State = DamageState.Repairing });
            if (entry.State != (known?.State ?? DamageState.Repairing))
                changes.Add(entry);
        }

        open = now;
        announce(changes);
    }

    /// <summary>Ends all entries.</summary>
    public void End(DamageState state, string reason)
    {
        DamageStatus[] ended = Array.ConvertAll(open, each => each with { State = state, Reason = reason });
        (open, unreadable) = ([], []);
        partition.Services.Reads.Forget(segment);
        announce(ended);
    }

    private static DamageStatus? Overlapping(DamageStatus[] entries, DamagedRange range) =>
        Array.Find(entries, each => each.Range == range || each.Range.Overlaps(range.From, range.To));
}
