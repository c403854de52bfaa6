using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// Keeps the promises that a replica made before its files were damaged (protocol-aware recovery). A replica that has lost records votes
/// as if it still had them, or the longest log that it may have had; one that has lost its votes does not vote; none stands for election.
/// </summary>
internal sealed class LossRules(Quorum quorum, ReplicaLoss loss)
{
    // Ordinary elections rarely take more attempts.
    private const int RefusedElectionsMax = 2;

    private readonly SortedSet<int> answered = [];
    private readonly Dictionary<int, OffsetAndEpoch> toldEnds = [];
    private int refusedElections;

    /// <summary>Gets what is still lost.</summary>
    public ReplicaLoss Current { get; private set; } = loss;

    /// <summary>Gets whether anything is lost.</summary>
    public bool Any => Current != default;

    /// <summary>
    /// Gets whether this replica seeks records without a leader: its own lost ones, or those for whose lack it is refused again and again.
    /// The voter that refuses may have lost the snapshot before them, so that it can neither lead nor heal its own log. A new disk does
    /// not seek: with the log of a voter that lags, it would get that voter's vote.
    /// </summary>
    public bool SeeksRecords =>
        !Current.HasAllRecords || (refusedElections >= RefusedElectionsMax && quorum.Log.EndOffset > 0 && !quorum.HasForgotten);

    /// <summary>Gets the end of the records that this replica may have acknowledged, whether it has them or not.</summary>
    public OffsetAndEpoch Acknowledged => OffsetAndEpoch.Later(Current.LogEnd ?? default, quorum.Log.FlushedEnd);

    /// <summary>
    /// Gets the identity for fetches. Without its votes a replica is anonymous: it may have elected a newer leader, and must not help an
    /// older one to commit.
    /// </summary>
    public ReplicaKey Fetcher => Current.Votes ? new ReplicaKey(-1, default) : quorum.Local;

    // After this time, an election that had a lost vote is over, and a leader that it has replaced has resigned for lack of a majority.
    private long OldElectionsEndMs =>
        quorum.StartedMs + 2L * quorum.CheckQuorumTimeoutMs + 2L * quorum.Options.ElectionTimeoutMs + quorum.Options.RequestTimeoutMs;

    // A committed record was on another voter too. A log that names none has lost the records that added them.
    private OffsetAndEpoch? EndOfOthers =>
        quorum.Voters.Current.Nodes.Where(voter => voter.Id != quorum.Local.Id).ToList() is [_, ..] others
        && others.TrueForAll(voter => toldEnds.ContainsKey(voter.Id))
            ? toldEnds.Values.Max()
            : null;

    /// <summary>Returns whether the losses allow a vote for a log.</summary>
    public bool AllowVoteFor(OffsetAndEpoch candidateEnd)
    {
        if (Current.Votes)
            return false;
        // Where every vote is needed, every other voter has all that was committed. A voter set in a damaged log may be outdated.
        bool isUnanimous = quorum.Voters.KRaftVersion == 0 && quorum.Voters.Current.Majority == quorum.Voters.Current.Count;
        bool isRecovered = candidateEnd.Epoch - quorum.Log.LastEpoch > ReplicaLoss.RecoveryEpochJump / 2;
        return isUnanimous
            || (
                Reaches(candidateEnd, Current.LogEnd ?? default)
                && (!Current.MayBeShort || isRecovered || Reaches(candidateEnd, EndOfOthers))
            );
    }

    /// <summary>Called before the log of a running replica is discarded.</summary>
    public void LoseLog() => Current = Current with { LogEnd = Acknowledged };

    /// <summary>Called when a running replica learns that it has forgotten its votes, and how far its log reached.</summary>
    public void LosePromises() => Current = Current with { Votes = true, MayBeShort = true };

    /// <summary>Called after this replica has handled the response of another one, and so has taken its epoch if that is higher.</summary>
    public void Answered(int nodeId, RaftResponse response)
    {
        if (Current.Votes && response.Epoch >= 0 && response.Epoch <= quorum.Epoch)
            answered.Add(nodeId);
    }

    /// <summary>Called when another node has told how far its records reach.</summary>
    public void Told(int nodeId, OffsetAndEpoch end) => toldEnds[nodeId] = end;

    /// <summary>Called when a pre-vote has failed, and a voter has refused it.</summary>
    public void ElectionRefused() => refusedElections = Math.Min(refusedElections + 1, RefusedElectionsMax);

    /// <summary>Called when the leader has accepted a fetch.</summary>
    /// <param name="isAtEnd">Whether this replica has all records of the leader on its disk.</param>
    public void Fetched(bool isAtEnd)
    {
        refusedElections = 0;
        // Without its election state, the replica may follow a leader that is older than the lost records.
        if (isAtEnd && !Current.Votes)
            Current = default;
        if (Current.Votes && quorum.NowMs >= OldElectionsEndMs)
            ResumeVoting();
    }

    /// <summary>Ends the losses that are made up for.</summary>
    public void Poll()
    {
        if (quorum.Role is LeaderRole)
            refusedElections = 0;
        if (Reaches(quorum.Log.FlushedEnd, Current.LogEnd))
            Current = Current with { LogEnd = null };
        if (Current.MayBeShort && Reaches(quorum.Log.FlushedEnd, EndOfOthers))
            Current = Current with { MayBeShort = false };
        // A candidate stores its epoch before it asks for votes, so the other voters together know every epoch with a lost vote.
        bool knowsVoters = quorum.IsVoter && (Current.HasAllRecords || quorum.Voters.KRaftVersion == 0);
        if (Current.Votes && knowsVoters && quorum.Voters.Current.Nodes.All(voter => voter.Is(quorum.Local) || answered.Contains(voter.Id)))
            ResumeVoting();
    }

    private static bool Reaches(OffsetAndEpoch end, OffsetAndEpoch? bound) => bound is { } known && end.CompareTo(known) >= 0;

    // The current epoch may have a lost vote too: the replica gives it to the leader, or leaves the epoch.
    private void ResumeVoting()
    {
        Current = Current with { Votes = false };
        if (quorum.Role is FollowerRole follower)
            quorum.VoteForLeader(follower);
        else
            quorum.BecomeUnattached(quorum.Epoch + 1);
    }
}
