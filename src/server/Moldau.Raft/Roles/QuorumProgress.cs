using Moldau.Protocol;

namespace Moldau.Raft.Roles;

/// <summary>
/// The progress of all replicas as known to the leader: one state for each voter, which its latest fetch overwrites, and one for each
/// observer. The state of a node with another disk replaces the old one, so that records which only the old disk had do not count for the
/// majority.
/// </summary>
internal sealed class QuorumProgress
{
    private readonly ReplicaKey local;
    private readonly SortedDictionary<ReplicaKey, ReplicaProgress> observers = [];
    private SortedDictionary<int, ReplicaProgress> voters = [];

    public QuorumProgress(ReplicaKey local, VoterSet voters)
    {
        this.local = local;
        Voters = VoterSet.Empty;
        Use(voters);
    }

    /// <summary>Gets the voter set in effect.</summary>
    public VoterSet Voters { get; private set; }

    /// <summary>Gets the known observers, ordered by key.</summary>
    public IEnumerable<ReplicaProgress> Observers => observers.Values;

    /// <summary>Gets the offset up to which a majority of the voters has all records; -1 if it is unknown.</summary>
    public long MajorityEnd
    {
        get
        {
            if (voters.Count == 0)
                return -1;
            long[] ends = [.. voters.Values.Select(voter => voter.EndOffset)];
            Array.Sort(ends);
            return ends[ends.Length - Voters.Majority];
        }
    }

    /// <summary>Changes the voter set. Replicas keep their progress when they become voters or observers.</summary>
    public void Use(VoterSet next)
    {
        SortedDictionary<int, ReplicaProgress> before = voters;
        voters = [];
        foreach (VoterNode voter in next.Nodes)
        {
            if (before.TryGetValue(voter.Id, out ReplicaProgress? known) && voter.Is(known.Key))
                before.Remove(voter.Id);
            else if (!observers.Remove(voter.Key, out known))
                known = new ReplicaProgress(voter.Is(local) ? local : voter.Key);
            voters[voter.Id] = known;
        }

        Voters = next;
        foreach (ReplicaProgress former in before.Values)
            if (former.LastFetchMs >= 0)
                observers[former.Key] = former;
    }

    /// <summary>Returns the progress of a replica; null if it has never fetched and is no voter.</summary>
    public ReplicaProgress? Of(ReplicaKey key) => Voters.Contains(key) ? voters[key.Id] : observers.GetValueOrDefault(key);

    /// <summary>Called when the leader's own log is durable up to an offset.</summary>
    public void LocalFlushed(long offset)
    {
        if (Voters.Contains(local))
            voters[local.Id].Advance(offset);
    }

    /// <summary>Called when a replica has fetched.</summary>
    public void Fetched(ReplicaKey key, long fetchOffset, long leaderEnd, long nowMs)
    {
        if (Of(key) is not { } replica)
        {
            if (observers.Count >= Limits.Observers)
                observers.Remove(observers.Values.MinBy(observer => observer.LastFetchMs)!.Key);
            replica = observers[key] = new ReplicaProgress(key);
        }

        replica.Fetched(key, fetchOffset, leaderEnd, nowMs);
    }

    /// <summary>Returns the other voters, most up-to-date log first.</summary>
    public IReadOnlyList<ReplicaKey> OthersByLog() =>
        [
            .. Voters
                .Nodes.Where(voter => !voter.Is(local))
                .OrderByDescending(voter => voters[voter.Id].EndOffset)
                .ThenBy(voter => voter.Id)
                .Select(voter => voter.Key),
        ];
}
