using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// The replicas whose majority elects leaders and commits records. Immutable. Ordered by node id, which is unique within the set.
/// </summary>
public sealed class VoterSet : IEquatable<VoterSet>
{
    /// <summary>The empty set, for a node that does not know the voters yet.</summary>
    public static readonly VoterSet Empty = new([]);

    /// <summary>Initializes a set of voters.</summary>
    public VoterSet(IEnumerable<VoterNode> voters)
    {
        Nodes = [.. voters.OrderBy(voter => voter.Id)];
        for (int i = 1; i < Nodes.Length; i++)
            Invariant.That(Nodes[i].Id != Nodes[i - 1].Id);
        Invariant.That(Nodes.Length <= Limits.Voters);
    }

    /// <summary>Gets the voters, ordered by node id.</summary>
    public ImmutableArray<VoterNode> Nodes { get; }

    /// <summary>Gets the number of voters.</summary>
    public int Count => Nodes.Length;

    /// <summary>Gets the number of voters that form a majority.</summary>
    public int Majority => Nodes.Length / 2 + 1;

    /// <summary>Returns the voter with this node id, or null.</summary>
    public VoterNode? Find(int id)
    {
        foreach (VoterNode voter in Nodes)
            if (voter.Id == id)
                return voter;
        return null;
    }

    /// <summary>Returns whether a replica is a voter.</summary>
    public bool Contains(ReplicaKey key) => Find(key.Id)?.Is(key) ?? false;

    /// <summary>Returns whether a replica is the only voter, which becomes the leader without an election.</summary>
    public bool IsOnly(ReplicaKey key) => Nodes.Length == 1 && Nodes[0].Is(key);

    /// <summary>Returns a set in which <paramref name="voter"/> replaces the entry of the same node.</summary>
    public VoterSet WithUpdated(VoterNode voter)
    {
        Invariant.That(Find(voter.Id) is not null);
        return new VoterSet(Nodes.Select(node => node.Id == voter.Id ? voter : node));
    }

    /// <summary>Returns a set with another voter, whose node id is new.</summary>
    public VoterSet With(VoterNode voter) => new(Nodes.Add(voter));

    /// <summary>Returns a set without a voter.</summary>
    public VoterSet Without(int id) => new(Nodes.Where(voter => voter.Id != id));

    public bool Equals(VoterSet? other) => other is not null && Nodes.SequenceEqual(other.Nodes);

    public override bool Equals(object? obj) => Equals(obj as VoterSet);

    public override int GetHashCode() => Nodes.Length;

    public override string ToString() => string.Join(",", Nodes.Select(node => node.Key));
}
