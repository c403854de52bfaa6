namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Represents offsets that one copy of a log may have lost. The copy is named by its node, or its kind of file if a node has both.</summary>
internal readonly record struct Loss(string Copy, string Log, long From, long To);

/// <summary>
/// Keeps damage within the premise of the promise: an intact copy of each committed batch exists. A committed batch is on two nodes at
/// least, so that one may lose it. Two may lose a batch that all three are known to have. A loss counts until the cluster is proven whole,
/// however soon it is repaired.
/// </summary>
internal sealed class Premise
{
    private readonly List<Loss> losses = [];
    private IReadOnlyDictionary<string, long> onAllNodes = new Dictionary<string, long>();

    /// <summary>Forgets the losses, because the cluster is whole.</summary>
    /// <param name="ends">For each log that stays on all three nodes, the offset below which each of them has flushed it.</param>
    public void Reset(IReadOnlyDictionary<string, long> ends)
    {
        losses.Clear();
        onAllNodes = ends;
    }

    /// <summary>Records losses, unless one of them could take the last copy of a batch.</summary>
    public bool TryAdd(IReadOnlyList<Loss> added)
    {
        if (!added.All(LeavesCopy))
            return false;
        losses.AddRange(added);
        return true;
    }

    private bool LeavesCopy(Loss loss)
    {
        List<Loss> others =
        [
            .. from other in losses
            where other.Log == loss.Log && other.Copy != loss.Copy && other.From < loss.To && loss.From < other.To
            select other with
            {
                From = Math.Max(other.From, loss.From),
                To = Math.Min(other.To, loss.To),
            },
        ];
        return others.TrueForAll(one =>
            one.To <= onAllNodes.GetValueOrDefault(loss.Log)
            && !others.Exists(third => third.Copy != one.Copy && third.From < one.To && one.From < third.To)
        );
    }
}
