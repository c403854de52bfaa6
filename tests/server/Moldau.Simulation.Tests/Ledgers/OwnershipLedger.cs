using System.Globalization;

namespace Moldau.Simulation.Tests.Ledgers;

/// <summary>
/// Remembers which member of a group had which partition, or which task, in which epochs. A member has what it was assigned until it says that
/// it has given it up, however long that takes.
/// </summary>
internal sealed class OwnershipLedger(string group)
{
    private readonly SortedDictionary<string, List<Tenure>> tenures = new(StringComparer.Ordinal);

    /// <summary>Notes that a member has something in an epoch.</summary>
    public void Claim(string item, string owner, int epoch)
    {
        if (!tenures.TryGetValue(item, out List<Tenure>? known))
            tenures.Add(item, known = []);
        Tenure? own = known.Find(tenure => tenure.IsOpen && tenure.Owner == owner);
        if (own is null)
            known.Add(own = new Tenure(owner, epoch));
        own.Last = Math.Max(own.Last, epoch);
        if (known.Find(other => other.Owner != owner && other.First <= own.Last && own.First <= other.Last) is { } other)
            throw new BrokenPromiseException($"{item} of group {group} has two owners in one epoch: {other}, and {own}");
    }

    /// <summary>Notes that a member does not have something any more.</summary>
    public void Release(string item, string owner)
    {
        if (tenures.TryGetValue(item, out List<Tenure>? known) && known.Find(each => each.IsOpen && each.Owner == owner) is { } own)
            own.IsOpen = false;
    }

    private sealed class Tenure(string owner, int first)
    {
        public string Owner => owner;

        public int First { get; } = first;

        public int Last { get; set; } = first;

        public bool IsOpen { get; set; } = true;

        public override string ToString() =>
            string.Create(CultureInfo.InvariantCulture, $"{owner} from epoch {First} to {Last}{(IsOpen ? " or later" : "")}");
    }
}
