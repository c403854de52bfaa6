using System.Runtime.InteropServices;
using Moldau.Protocol;

namespace Moldau.Coordinators.Sharing;

/// <summary>
/// Represents the records of a share partition between its start and its end, as ranges without gaps. Neighbours differ, and
/// finished ones are joined, so that there are at most two ranges for each unfinished record, however far start and end are apart.
/// </summary>
internal sealed class RecordRangeMap(long start)
{
    private readonly List<RecordRange> ranges = [];

    /// <summary>Gets the offset of the first record that may still be delivered.</summary>
    public long Start { get; private set; } = start;

    /// <summary>Gets the offset after the last record that has been delivered.</summary>
    public long End { get; private set; } = start;

    public ReadOnlySpan<RecordRange> All => CollectionsMarshal.AsSpan(ranges);

    /// <summary>Returns the number of records in the ranges that meet a condition.</summary>
    public long Count(Func<RecordRange, bool> isCounted)
    {
        long count = 0;
        foreach (ref readonly RecordRange range in All)
            count += isCounted(range) ? range.Count : 0;
        return count;
    }

    /// <summary>Returns how many further records may be delivered; 0 or less if none.</summary>
    public long Room(ShareLimits limits) =>
        limits.CountsUnfinished
            ? Math.Min(limits.RecordLocks - Count(static range => !range.State.IsFinal()), ShareLimits.SpanMax - (End - Start))
            : limits.RecordLocks - (End - Start);

    /// <summary>Adds records at the end.</summary>
    public void Append(in RecordRange next)
    {
        Invariant.That(next.First == End && next.Last >= next.First);
        Join(ranges, next);
        End = next.Last + 1;
    }

    /// <summary>Returns the ranges that have records between two offsets, cut at these.</summary>
    public IEnumerable<RecordRange> Between(long first, long last)
    {
        for (int i = IndexOf(first); i < ranges.Count && ranges[i].First <= last; i++)
            yield return Cut(ranges[i], first, last);
    }

    /// <summary>Changes the ranges that meet a condition.</summary>
    public void Change(Predicate<RecordRange> applies, Func<RecordRange, RecordRange> change)
    {
        if (ranges.FindIndex(applies) is >= 0 and var first)
            Change(ranges[first].First, ranges.FindLast(applies).Last, range => applies(range) ? change(range) : range);
    }

    /// <summary>Changes the records between two offsets, as far as they are between start and end.</summary>
    public void Change(long first, long last, Func<RecordRange, RecordRange> change)
    {
        first = Math.Max(first, Start);
        last = Math.Min(last, End - 1);
        if (first > last)
            return;
        int from = IndexOf(first),
            to = IndexOf(last);
        var changed = new List<RecordRange>(to - from + 5);
        if (from > 0)
            changed.Add(ranges[from - 1]);
        if (ranges[from].First < first)
            Join(changed, ranges[from] with { Last = first - 1 });
        for (int i = from; i <= to; i++)
            Join(changed, change(Cut(ranges[i], first, last)));
        if (ranges[to].Last > last)
            Join(changed, ranges[to] with { First = last + 1 });
        if (to + 1 < ranges.Count)
            Join(changed, ranges[to + 1]);
        int replacedFrom = Math.Max(0, from - 1);
        ranges.RemoveRange(replacedFrom, Math.Min(to + 2, ranges.Count) - replacedFrom);
        ranges.InsertRange(replacedFrom, changed);
    }

    /// <summary>Moves the start, and the end if it is earlier. Forgets the records below.</summary>
    public void MoveStart(long offset)
    {
        if (offset <= Start)
            return;
        Start = offset;
        End = Math.Max(End, offset);
        ranges.RemoveRange(0, End == offset ? ranges.Count : IndexOf(offset));
        if (ranges.Count > 0)
            ranges[0] = ranges[0] with { First = offset };
    }

    private static RecordRange Cut(in RecordRange range, long first, long last) =>
        range with
        {
            First = Math.Max(range.First, first),
            Last = Math.Min(range.Last, last),
        };

    private static void Join(List<RecordRange> joined, in RecordRange next)
    {
        if (joined is [.., var last] && last.JoinedWith(next) is { } both)
            joined[^1] = both;
        else
            joined.Add(next);
    }

    // The first range that does not end before the offset.
    private int IndexOf(long offset)
    {
        int low = 0,
            high = ranges.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (ranges[middle].Last < offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}
