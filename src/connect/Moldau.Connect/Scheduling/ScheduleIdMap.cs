namespace Moldau.Connect.Scheduling;

/// <summary>Maps the ids of schedules to their offsets. Not thread-safe.</summary>
/// <remarks>
/// It grows by adding a dictionary. One that resizes itself would leave more garbage than it has content, in the large object heap, which
/// a quiet worker does not collect.
/// </remarks>
internal sealed class ScheduleIdMap
{
    private const int CapacityMin = 1024;

    private readonly List<Dictionary<ScheduleId, long>> tables = [];

    public int Count { get; private set; }

    /// <summary>Adds an id that is not in the map.</summary>
    public void Add(ScheduleId id, long offset)
    {
        Dictionary<ScheduleId, long>? table = tables.Find(static each => each.Count < each.Capacity);
        if (table is null)
        {
            table = new Dictionary<ScheduleId, long>(Math.Max(CapacityMin, Count / 2));
            tables.Add(table);
        }

        table.Add(id, offset);
        Count++;
    }

    /// <summary>Removes an id, and returns its offset; null if it is not in the map.</summary>
    public long? Remove(ScheduleId id)
    {
        foreach (Dictionary<ScheduleId, long> table in tables)
        {
            if (!table.Remove(id, out long offset))
                continue;
            Count--;
            return offset;
        }

        return null;
    }

    /// <summary>Removes the ids whose offsets do not meet a condition.</summary>
    public void Retain(Predicate<long> isKept)
    {
        foreach (Dictionary<ScheduleId, long> table in tables)
        {
            foreach ((ScheduleId id, long offset) in table)
            {
                if (!isKept(offset))
                    table.Remove(id);
            }
        }

        Count = tables.Sum(static table => table.Count);
    }
}
