using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups;

/// <summary>Counts the members and memory of the consumer, share and streams groups of a shard, as records are replayed.</summary>
internal sealed class MemberCensus(UndoLog undo)
{
    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Counts members that have joined and bytes that were added, or with negative numbers the reverse.</summary>
    public void Add(int members, long bytes = 0)
    {
        if (members == 0 && bytes == 0)
            return;
        (Count, Bytes) = (Count + members, Bytes + bytes);
        undo.Add(() => (Count, Bytes) = (Count - members, Bytes - bytes));
    }
}
