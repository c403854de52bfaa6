using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// The voter sets and kraft.version levels in the log and its latest snapshot, by the offset of their record. The latest one applies even
/// before it is committed (KIP-853). Truncating the log restores the previous one.
/// </summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class VoterHistory
{
    /// <summary>The offset for entries of the bootstrap checkpoint, which are not in the log yet.</summary>
    public const long BootstrapOffset = -1;

    private readonly VoterSet configured;
    private readonly List<(long Offset, VoterSet Voters)> sets = [];
    private readonly List<(long Offset, short Level)> levels = [];

    /// <summary>Initializes an empty history.</summary>
    /// <param name="configured">The voters of <c>controller.quorum.voters</c>, which apply until the log contains a voter set.</param>
    public VoterHistory(VoterSet configured) => this.configured = configured;

    /// <summary>Gets the current voter set.</summary>
    public VoterSet Current => sets.Count > 0 ? sets[^1].Voters : configured;

    /// <summary>Gets the voter set before the current one; null if it is unknown.</summary>
    public VoterSet? Previous => sets.Count > 1 ? sets[^2].Voters : null;

    /// <summary>Gets the offset of the current voter set; null if it comes from the configuration.</summary>
    public long? CurrentOffset => sets.Count > 0 ? sets[^1].Offset : null;

    /// <summary>Gets the current kraft.version. From 1 on, records in the log change the voters.</summary>
    public short KRaftVersion => levels.Count > 0 ? levels[^1].Level : (short)0;

    /// <summary>Returns whether any known voter set has a replica.</summary>
    public bool Knows(ReplicaKey replica) => sets.Exists(entry => entry.Voters.Contains(replica));

    /// <summary>Returns whether a replica is the only voter of each known voter set.</summary>
    internal bool HasOnlyHad(ReplicaKey replica) => sets.TrueForAll(entry => entry.Voters.IsOnly(replica));

    /// <summary>Returns the voter set and kraft.version before <paramref name="endOffset"/>, for a snapshot that ends there.</summary>
    public (VoterSet? Voters, short KRaftVersion) At(long endOffset)
    {
        VoterSet? voters = null;
        short level = 0;
        foreach ((long offset, VoterSet set) in sets)
            if (offset < endOffset || offset == BootstrapOffset)
                voters = set;
        foreach ((long offset, short value) in levels)
            if (offset < endOffset || offset == BootstrapOffset)
                level = value;
        return (voters, level);
    }

    /// <summary>Adds a voter set record. The offset must be greater than all previous ones.</summary>
    public void Add(long offset, VoterSet voters)
    {
        Invariant.That(sets.Count == 0 || offset > sets[^1].Offset);
        sets.Add((offset, voters));
    }

    /// <summary>Adds a kraft.version record. The offset must be greater than all previous ones.</summary>
    public void Add(long offset, short kraftVersion)
    {
        Invariant.That(levels.Count == 0 || offset > levels[^1].Offset);
        levels.Add((offset, kraftVersion));
    }

    /// <summary>Removes entries at <paramref name="endOffset"/> and above.</summary>
    public void TruncateTo(long endOffset)
    {
        sets.RemoveAll(entry => entry.Offset >= endOffset);
        levels.RemoveAll(entry => entry.Offset >= endOffset);
    }

    /// <summary>Removes all entries below <paramref name="startOffset"/> except the latest one.</summary>
    public void TruncateBefore(long startOffset)
    {
        while (sets.Count > 1 && sets[1].Offset < startOffset)
            sets.RemoveAt(0);
        while (levels.Count > 1 && levels[1].Offset < startOffset)
            levels.RemoveAt(0);
    }

    /// <summary>Replaces the history with the content of a snapshot that ends at <paramref name="endOffset"/>.</summary>
    public void Reset(long endOffset, VoterSet? voters, short kraftVersion)
    {
        sets.Clear();
        levels.Clear();
        long offset = endOffset == 0 ? BootstrapOffset : endOffset - 1;
        if (kraftVersion > 0)
            levels.Add((offset, kraftVersion));
        if (voters is not null)
            sets.Add((offset, voters));
    }
}
