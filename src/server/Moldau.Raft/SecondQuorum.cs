namespace Moldau.Raft;

/// <summary>
/// Recognizes that this replica was formatted as the only voter, although another quorum has its cluster id
/// (docs/design/damage.md#witnesses). Only an only voter can know that, and only until a snapshot replaces the first voter sets.
/// </summary>
internal sealed class SecondQuorum(Quorum quorum, LeaderDiscovery discovery)
{
    /// <summary>Gets the nodes to ask before the start. If this replica has always been the only voter, none knows another leader.</summary>
    public IEnumerable<VoterNode> Witnesses =>
        KnowsAllVoters && quorum.Voters.HasOnlyHad(quorum.Local) ? quorum.Options.BootstrapNodes : [];

    /// <summary>Gets a request that changes no epoch, and whose response has the epoch and the leader.</summary>
    public RaftRequest Question => new RaftFetchRequest(quorum.Local, 0, 0, 0, 0, -1) { MaxBytes = 1 };

    private bool KnowsAllVoters =>
        quorum.Voters.KRaftVersion > 0 && quorum.Voters.Current.IsOnly(quorum.Local) && quorum.Log.LatestSnapshot is null or { Offset: 0 };

    /// <summary>Refuses to go on if a witness has seen an election without this replica.</summary>
    public void Heard(VoterNode witness, RaftResponse response)
    {
        string name = $"{witness.Endpoints[0].Host}:{witness.Endpoints[0].Port} of controller.quorum.bootstrap.servers";
        if (response.LeaderId >= 0 && response.LeaderId != quorum.Local.Id)
            quorum.Effects.Add(new RefuseSecondQuorum($"{name} has node {response.LeaderId} as its leader"));
        else if (!quorum.Losses.Any && response.Epoch > Math.Max(quorum.Epoch, quorum.Log.LastEpoch))
            quorum.Effects.Add(new RefuseSecondQuorum($"{name} is in epoch {response.Epoch}, which this node has never reached"));
    }

    /// <summary>Refuses to go on if a request addresses another disk of this node that the quorum has never had.</summary>
    /// <returns>Whether it refuses.</returns>
    public bool Refuses(int senderId, ReplicaKey voter)
    {
        if (voter.Id != quorum.Local.Id || discovery.IsMeantForLocal(voter) || !KnowsAllVoters || quorum.Voters.Knows(voter))
            return false;
        quorum.Effects.Add(new RefuseSecondQuorum($"node {senderId} has it as a voter with another disk, {voter.DirectoryId}"));
        return true;
    }
}
