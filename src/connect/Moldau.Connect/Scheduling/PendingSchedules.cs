using System.Runtime.InteropServices;

namespace Moldau.Connect.Scheduling;

/// <summary>Knows which offsets of a partition are pending schedules, in 16 bytes each, and which ids they have. Not thread-safe.</summary>
internal sealed class PendingSchedules
{
    /// <summary>The number of finished entries that are not worth removing.</summary>
    private const int Slack = 1024;

    private readonly List<Entry> entries = [];
    private readonly Dictionary<ScheduleId, long> offsets = [];
    private int first;

    public int Count { get; private set; }

    /// <summary>Gets the lowest offset; null if there is none.</summary>
    public long? FirstOffset => first < entries.Count ? entries[first].Offset : null;

    /// <summary>Adds a schedule whose offset is higher than all before.</summary>
    /// <param name="offset">The offset.</param>
    /// <param name="id">The id, which no pending schedule has; null for none.</param>
    /// <param name="waitMs">The time from its timestamp until it is due, for which retention has to keep it.</param>
    /// <param name="isBlocked">Whether its target would refuse it.</param>
    public void Add(long offset, ScheduleId? id, long waitMs, bool isBlocked)
    {
        entries.Add(new Entry(offset, int.CreateSaturating(waitMs / 1000), isBlocked) { IsPending = true });
        Count++;
        if (id is { } known)
            offsets[known] = offset;
    }

    public bool Contains(long offset) => IndexOf(offset) is >= 0 and var index && entries[index].IsPending;

    /// <summary>Removes the schedule with an id, and returns whether there was one.</summary>
    public bool Remove(ScheduleId id) => offsets.Remove(id, out long offset) && Remove(offset);

    /// <summary>Removes the schedule at an offset, and returns whether there was one.</summary>
    public bool Remove(long offset)
    {
        int index = IndexOf(offset);
        if (index < 0 || !entries[index].IsPending)
            return false;
        entries[index] = entries[index] with { IsPending = false };
        Count--;
        if (entries.Count > 2 * Count + Slack)
        {
            entries.RemoveAll(static entry => !entry.IsPending);
            first = 0;
            // A schedule that was deleted from its topic is removed without its id.
            foreach ((ScheduleId id, long at) in offsets)
            {
                if (IndexOf(at) < 0)
                    offsets.Remove(id);
            }
        }

        while (first < entries.Count && !entries[first].IsPending)
            first++;
        return true;
    }

    /// <summary>Returns the number of schedules that are blocked, or wait for longer than a topic keeps them.</summary>
    public int CountEndangered(long retentionMs)
    {
        int count = 0;
        foreach (ref readonly Entry entry in CollectionsMarshal.AsSpan(entries))
            count += entry.IsPending && (entry.IsBlocked || entry.WaitSeconds * 1000L > retentionMs) ? 1 : 0;
        return count;
    }

    private int IndexOf(long offset) => CollectionsMarshal.AsSpan(entries).BinarySearch(new AtOffset(offset));

    private readonly record struct Entry(long Offset, int WaitSeconds, bool IsBlocked)
    {
        public bool IsPending { get; init; }
    }

    private readonly struct AtOffset(long offset) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => offset.CompareTo(other.Offset);
    }
}
