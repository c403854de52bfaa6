using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups;

/// <summary>Counts the members of all consumer, share and streams groups of a shard. Only replayed records change the count.</summary>
internal sealed class MemberCensus(UndoLog undo)
{
    public int Count { get; private set; }

    /// <summary>Counts members that have joined, or with a negative number those that have left.</summary>
    public void Add(int members)
    {
        if (members == 0)
            return;
        Count += members;
        undo.Add(() => Count -= members);
    }
}
