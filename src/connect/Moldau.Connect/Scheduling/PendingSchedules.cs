using System.Runtime.InteropServices;

namespace Moldau.Connect.Scheduling;

/// <summary>Holds the pending schedules of a partition without their records: 24 bytes for each, and 26 for an id. Not thread-safe.</summary>
internal sealed class PendingSchedules
{
    /// <summary>The entries of a page. A removal moves those behind it, and growth copies no other page.</summary>
    private const int PageEntries = 1024;

    /// <summary>The number of ids without a schedule that are not worth removing.</summary>
    private const int Slack = 1024;

    // Ordered by offset. No page is empty.
    private readonly List<List<Entry>> pages = [];
    private readonly ScheduleIdMap ids = new();

    public int Count { get; private set; }

    /// <summary>Gets the lowest offset; null if there is none.</summary>
    public long? FirstOffset => pages is [[var first, ..], ..] ? first.Turn.Offset : null;

    /// <summary>Adds a schedule whose offset is higher than all before.</summary>
    /// <param name="turn">Its time and offset.</param>
    /// <param name="bytes">The size of its record.</param>
    /// <param name="id">The id, which no pending schedule has; null for none.</param>
    /// <param name="waitMs">The time from its timestamp until it is due, for which retention has to keep it.</param>
    /// <param name="isBlocked">Whether its target would refuse it.</param>
    public void Add(ScheduleTurn turn, int bytes, ScheduleId? id, long waitMs, bool isBlocked)
    {
        if (pages is [])
            pages.Add([]);
        else if (pages[^1].Count == PageEntries)
            pages.Add(new List<Entry>(PageEntries));
        pages[^1].Add(new Entry(turn, bytes, isBlocked ? Entry.Blocked : int.CreateSaturating(Math.Max(0, waitMs) / 1000)));
        Count++;
        if (id is { } known)
            ids.Add(known, turn.Offset);
    }

    public bool Contains(long offset) => Find(offset) is not null;

    /// <summary>Removes the schedule with an id, and returns whether there was one.</summary>
    public bool Remove(ScheduleId id) => ids.Remove(id) is { } offset && Remove(offset);

    /// <summary>Removes the schedule at an offset, and returns whether there was one.</summary>
    public bool Remove(long offset)
    {
        if (Find(offset) is not var (number, index))
            return false;
        List<Entry> page = pages[number];
        page.RemoveAt(index);
        Count--;
        if (page.Count == 0)
            pages.RemoveAt(number);
        else if (page.Count < page.Capacity / 4)
            page.Capacity /= 2;
        // A schedule that was deleted from its topic is removed without its id.
        if (ids.Count > 2 * Count + Slack)
            ids.Retain(Contains);
        return true;
    }

    /// <summary>Returns the schedules that are due after a time, with the sizes of their records.</summary>
    public IEnumerable<(ScheduleTurn Turn, int Bytes)> DueAfter(long atMs)
    {
        foreach (List<Entry> page in pages)
        {
            foreach (Entry entry in page)
            {
                if (entry.Turn.AtMs > atMs)
                    yield return (entry.Turn, entry.Bytes);
            }
        }
    }

    /// <summary>Returns the number of schedules that are blocked, or wait for longer than a topic keeps them.</summary>
    public int CountEndangered(long retentionMs)
    {
        int count = 0;
        foreach (List<Entry> page in pages)
        {
            foreach (ref readonly Entry entry in CollectionsMarshal.AsSpan(page))
                count += entry.WaitSeconds == Entry.Blocked || entry.WaitSeconds * 1000L > retentionMs ? 1 : 0;
        }

        return count;
    }

    private (int Page, int Index)? Find(long offset)
    {
        var wanted = new AtOffset(offset);
        int page = CollectionsMarshal.AsSpan(pages).BinarySearch(wanted);
        return page >= 0 && CollectionsMarshal.AsSpan(pages[page]).BinarySearch(wanted) is >= 0 and var index ? (page, index) : null;
    }

    private readonly record struct Entry(ScheduleTurn Turn, int Bytes, int WaitSeconds)
    {
        /// <summary>Stands for the wait of a schedule that is endangered whatever the retention. A flag would add 8 bytes.</summary>
        public const int Blocked = -1;
    }

    private readonly struct AtOffset(long offset) : IComparable<Entry>, IComparable<List<Entry>>
    {
        public int CompareTo(Entry other) => offset.CompareTo(other.Turn.Offset);

        public int CompareTo(List<Entry>? other) => CompareTo(other![0]) < 0 ? -1 : Math.Max(0, CompareTo(other[^1]));
    }
}
