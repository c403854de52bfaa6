using Moldau.Protocol;

namespace Moldau.Raft.Roles;

/// <summary>
/// The leader of an epoch. It tracks the progress of all replicas, and derives the high watermark from that of the voters.
/// </summary>
internal sealed class LeaderRole(int epoch, ReplicaKey local, long epochStartOffset, VoterSet voters) : Role(RaftRole.Leader, epoch)
{
    private readonly SortedSet<int> heardFrom = [];

    public override int LeaderId => local.Id;

    /// <summary>Gets the offset of the first record of the epoch.</summary>
    public long EpochStartOffset { get; } = epochStartOffset;

    public QuorumProgress Progress { get; } = new(local, voters);

    /// <summary>
    /// Gets the highest offset known to be committed; -1 until a record of this epoch is committed (Raft paper, section 5.4.2).
    /// </summary>
    public long HighWatermark { get; private set; } = -1;

    /// <summary>Gets whether the leader is the only voter, which needs no majority and has nobody to inform.</summary>
    public bool IsAlone => Progress.Voters.IsOnly(local);

    /// <summary>
    /// Gets or sets when the leader resigns unless it hears from a majority of the voters before. Ignored while it is alone.
    /// </summary>
    public long CheckQuorumMs { get; set; }

    /// <summary>Gets or sets when the leader next sends BeginQuorumEpoch. Ignored while it is alone.</summary>
    public long BeginEpochMs { get; set; }

    /// <summary>Gets or sets the change of the voter set or kraft.version in progress.</summary>
    public VoterChange? Change { get; set; }

    /// <summary>
    /// Gets or sets the voters with the directories, endpoints and versions that they have reported in this epoch. Needed for the upgrade
    /// from kraft.version 0, whose log does not contain them.
    /// </summary>
    public VoterSet Reported { get; set; } = voters;

    public ParkedFetches Parked { get; } = new();

    public PendingReads Reads { get; } = new();

    public override long DeadlineMs
    {
        get
        {
            long own = Math.Min(Parked.DeadlineMs, Change?.DeadlineMs ?? long.MaxValue);
            return IsAlone ? own : Math.Min(own, Math.Min(CheckQuorumMs, BeginEpochMs));
        }
    }

    public override void Postpone(long ms) => CheckQuorumMs += ms;

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) => false;

    /// <summary>Recalculates the high watermark. Returns whether it has advanced.</summary>
    public bool MoveHighWatermark()
    {
        long majorityHas = Progress.MajorityEnd;
        // A record of an older epoch is committed only together with a record of this epoch; otherwise it could be lost after all.
        if (majorityHas <= EpochStartOffset || majorityHas <= HighWatermark)
            return false;
        HighWatermark = majorityHas;
        return true;
    }

    /// <summary>
    /// Called when a replica has sent a request. Returns true when a majority of the voters has done so since the last time it returned
    /// true.
    /// </summary>
    public bool HeardFrom(ReplicaKey key)
    {
        VoterSet voters = Progress.Voters;
        if (!voters.Contains(key))
            return false;
        heardFrom.Add(key.Id);
        int others = voters.Contains(local) ? voters.Majority - 1 : voters.Majority;
        if (heardFrom.Count < others)
            return false;
        heardFrom.Clear();
        return true;
    }

    /// <summary>Changes the voter set, which applies from its record on, and starts to wait for its majority.</summary>
    public void UseVoters(VoterSet next, long nowMs, long checkQuorumMs)
    {
        Progress.Use(next);
        heardFrom.Clear();
        (BeginEpochMs, CheckQuorumMs) = (nowMs, checkQuorumMs);
    }
}
