using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>The role of a replica, the transitions between roles, and the state that all protocol handlers share.</summary>
internal sealed class Quorum
{
    // The range from which a leader takes its epoch if it begins a log without some of the voters.
    private const int FoundingEpochMin = 1000,
        FoundingEpochs = 100_000;

    private readonly Func<int, int> random;
    private readonly bool mayShareDirectoryId;
    private ElectionState persisted;
    private bool areLostVotesPersisted;
    private readonly SortedSet<int> strangers = [];

    // For how long each voter has asked for the vote of this new disk, or offered its own, and when it last did.
    private readonly Dictionary<int, (long ForMs, long LastMs)> contacts = [];
    private int endedEpoch = -1,
        missedEpoch = -1;
    private (int LeaderId, int Epoch) announced;

    public Quorum(RaftOptions options, ElectionState persisted, LogState log, VoterHistory voters, Func<int, int> random, ReplicaLoss loss)
    {
        Options = options;
        Log = log;
        Voters = voters;
        Losses = new LossRules(this, loss);
        // A vote in quorum-state shows that this disk has been here since, and so does the knowledge of how far its log reached.
        bool isNew = (log.EndOffset == 0 && loss.LogEnd is null) || options.JoinsCluster;
        HasForgotten = options.HadForgotten || (isNew && !options.FoundsCluster && persisted.Voted is null);
        mayShareDirectoryId = options.RepeatsDirectoryIds && voters.KRaftVersion > 0 && IsVoter;
        Committed = options.CommittedBefore;
        Requests = new RequestTracker(options.RequestTimeoutMs, options.RetryBackoffMs);
        this.random = random;
        this.persisted = persisted;
        areLostVotesPersisted = loss.Votes;
        announced = (ElectionState.NoLeader, persisted.Epoch);
        Role = new UnattachedRole(persisted.Epoch, persisted.LeaderId, persisted.Voted, long.MaxValue);
    }

    public RaftOptions Options { get; }

    /// <summary>Gets or sets how long another voter is expected to take for a write of its election state.</summary>
    public long ElectionWriteMs { get; set; }

    public LogState Log { get; }

    public VoterHistory Voters { get; }

    public RequestTracker Requests { get; }

    public LossRules Losses { get; }

    public List<RaftEffect> Effects { get; } = [];

    public Role Role { get; private set; }

    /// <summary>Gets or sets the time of the current input.</summary>
    public long NowMs { get; set; }

    /// <summary>Gets the time of the start.</summary>
    public long StartedMs { get; private set; }

    /// <summary>
    /// Gets the highest offset known to be committed; -1 if there is none. Decreases only when a damaged log is discarded.
    /// </summary>
    public long HighWatermark { get; private set; } = -1;

    /// <summary>Gets the offset below which this or an earlier run has had committed records on its disk.</summary>
    public long Committed
    {
        get => field = Math.Max(field, Math.Min(HighWatermark, Log.FlushedOffset));
        private set;
    }

    /// <summary>
    /// Gets the high watermark of the first leader that this replica heard from, or its own if it became the leader; -1 before.
    /// <see cref="HighWatermark"/> can be lower, because a follower does not have all of the log yet.
    /// </summary>
    public long CommittedAtStart { get; private set; } = -1;

    /// <summary>Gets or sets whether the node is stopping. A stopping node does not start elections.</summary>
    public bool IsStopping { get; set; }

    /// <summary>
    /// Gets or sets whether a complete snapshot is being installed, whatever the role. The log is replaced meanwhile: the replica neither
    /// fetches nor starts elections.
    /// </summary>
    public bool IsInstalling { get; set; }

    /// <summary>Gets or sets the time before which the replica does not fetch, after the leader has sent a damaged snapshot.</summary>
    public long FetchPauseEndMs { get; set; } = long.MinValue;

    public int Epoch => Role.Epoch;

    /// <summary>
    /// Gets the endpoints of the leader, as far as they are known. Every response that names the leader has them: a new Kafka node does not
    /// know the voters yet, and ends if it is told of a leader that it cannot reach.
    /// </summary>
    public IReadOnlyList<VoterEndpoint> LeaderEndpoints =>
        Role switch
        {
            LeaderRole or ResignedRole => Options.LocalEndpoints,
            FollowerRole follower => follower.Leader.Endpoints,
            _ => Voters.Current.Find(Role.LeaderId)?.Endpoints ?? [],
        };

    public ReplicaKey Local => Options.Local;

    public bool IsVoter => Voters.Current.Contains(Local);

    /// <summary>Gets whether this replica may have lost a disk. See <see cref="MayVoteFor"/>.</summary>
    public bool HasForgotten { get; private set; }

    /// <summary>Gets whether another voter knows this replica as a member of the cluster.</summary>
    public bool IsRemembered { get; private set; }

    /// <summary>
    /// Gets whether this replica stands for election: a voter, or a former one whose removal may not be committed. The others may need its
    /// log, which has the record of the removal, to continue (Raft dissertation, section 4.2.2). It does not vote for itself, and resigns
    /// when the removal is committed.
    /// </summary>
    public bool IsElectable =>
        Options.CanLead
        && !Losses.Any
        && ((IsVoter && !IsNewcomer) || (Voters.CurrentOffset >= HighWatermark && Voters.Previous?.Contains(Local) == true));

    // The records that its lost disk may have had would be missing in every log that it could offer. A voter set with directory ids does
    // not contain a new disk.
    private bool IsNewcomer => Options.JoinsCluster && HasForgotten && Voters.KRaftVersion == 0;

    /// <summary>Gets whether the voters tell a new disk from the old one by its directory id, so that it has no vote to begin with.</summary>
    public bool TrustsDirectoryId => Voters.KRaftVersion > 0 && !mayShareDirectoryId;

    /// <summary>Gets whether this replica may start an election when its time is up.</summary>
    public bool MayStartElection => IsElectable && !IsStopping && !IsInstalling;

    /// <summary>Restores the role from <c>quorum-state</c>.</summary>
    public void Resume()
    {
        StartedMs = NowMs;
        if (Log.FlushedOffset < Log.EndOffset)
            Effects.Add(new FlushLog(Log.Generation));
        // The log is ahead of the stored epoch, because the file was lost or is outdated. The log is authoritative.
        int lastEpoch = Math.Max(Log.LastEpoch, Losses.Acknowledged.Epoch);
        if (lastEpoch > persisted.Epoch)
            Set(new UnattachedRole(lastEpoch, ElectionState.NoLeader, null, RandomElectionDeadline()));
        // This replica was the leader of the epoch and must not vote in it, even if it is not a voter any more.
        else if (persisted.LeaderId == Local.Id)
            Set(new ResignedRole(persisted.Epoch, Local, [], VoterSet.Empty, RandomElectionDeadline()));
        else if (Voters.Current.Find(persisted.LeaderId) is { Endpoints.Count: > 0 } leader)
            Set(Follow(persisted.Epoch, leader, persisted.Voted));
        else if (persisted.Voted == Local && IsVoter && !Losses.Any && !Voters.Current.IsOnly(Local))
            Set(new CandidateRole(persisted.Epoch, Local, new VoteTally(Voters.Current, Local), 1, RandomElectionDeadline()));
        else
            Set(new UnattachedRole(persisted.Epoch, persisted.LeaderId, persisted.Voted, RandomElectionDeadline()));
    }

    public void BecomeUnattached(int epoch, int leaderId = ElectionState.NoLeader)
    {
        Invariant.That(epoch > Epoch || (epoch == Epoch && Role is UnattachedRole or ProspectiveRole or FollowerRole));
        // The current deadline stays in force, so that a series of higher epochs cannot prevent this replica from starting an election.
        long deadline = Role switch
        {
            UnattachedRole or FollowerRole => Role.DeadlineMs,
            ProspectiveRole or CandidateRole when epoch > Epoch => Role.DeadlineMs,
            _ => RandomElectionDeadline(),
        };
        Set(new UnattachedRole(epoch, leaderId, epoch == Epoch ? Role.Voted : null, deadline));
    }

    public void BecomeFollower(int epoch, VoterNode leader)
    {
        Invariant.That(leader.Id != Local.Id);
        Invariant.That(epoch > Epoch || (epoch == Epoch && Role is not (LeaderRole or ResignedRole)));
        Set(Follow(epoch, leader, epoch == Epoch ? Role.Voted : null));
    }

    public void BecomeProspective()
    {
        Invariant.That(IsElectable && Role is not LeaderRole);
        int retries = Role switch
        {
            CandidateRole candidate => candidate.Retries,
            ProspectiveRole prospective => prospective.Retries,
            _ => 0,
        };
        int leaderId = Role is ResignedRole ? ElectionState.NoLeader : Role.LeaderId;
        var next = new ProspectiveRole(
            Epoch,
            leaderId,
            Role.Voted,
            new VoteTally(Voters.Current, Local),
            retries,
            RandomElectionDeadline()
        );
        // A single voter becomes a candidate at once. This also avoids storing the epoch of a resigned leader without its leader.
        if (next.Tally.IsGranted)
            BecomeCandidate(retries);
        else
            Set(next);
    }

    public void BecomeCandidate(int retries)
    {
        Invariant.That(IsElectable && Role is not LeaderRole);
        // An election without a pre-vote, as beside Kafka 3.9, does not show that the cluster is new.
        HasForgotten &= Role is ProspectiveRole { Tally: var preVotes } && !MayLeadWith(preVotes);
        // An absent voter may have an earlier log of the same cluster id. With the same epochs, the two logs would seem to match.
        bool mayRepeatLog =
            Log.EndOffset == 0
            && !Options.FoundsCluster
            && !TrustsDirectoryId
            && Role is ProspectiveRole { Tally: var asked }
            && asked.Unanswered.Any();
        int epoch = mayRepeatLog && Epoch < FoundingEpochMin ? FoundingEpochMin + random(FoundingEpochs) : Epoch + 1;
        var next = new CandidateRole(epoch, Local, new VoteTally(Voters.Current, Local), retries + 1, RandomElectionDeadline());
        Set(next);
        if (next.Tally.IsGranted)
            BecomeLeader(next);
    }

    public void BecomeLeader(CandidateRole candidate)
    {
        Invariant.That(Role == candidate && candidate.Tally.IsGranted);
        HasForgotten = false;
        VoterSet voters = Voters.Current;
        Set(new LeaderRole(Epoch, Local, Log.EndOffset, voters) { CheckQuorumMs = NowMs + CheckQuorumTimeoutMs, BeginEpochMs = NowMs });
        new EpochStart(this).AppendControlRecords(voters, [.. candidate.Tally.Granting]);
    }

    public void Resign()
    {
        Invariant.That(Role is LeaderRole);
        IReadOnlyList<ReplicaKey> preferred = ((LeaderRole)Role).Progress.OthersByLog();
        Set(new ResignedRole(Epoch, Local, preferred, Voters.Current, RandomElectionDeadline()));
    }

    /// <summary>Records the leader as the vote of a follower, so that it gives no other vote in the epoch.</summary>
    public void VoteForLeader(FollowerRole follower) => Set(Follow(Epoch, follower.Leader, follower.Leader.Key));

    /// <summary>Leaves the role that depends on the log, and continues after a snapshot with an empty log.</summary>
    public void DiscardLog(OffsetAndEpoch? snapshot, VoterSet? voters, short kraftVersion)
    {
        Losses.LoseLog();
        StandDown();
        Log.Reset(snapshot);
        Voters.Reset(Log.EndOffset, voters, kraftVersion);
        HighWatermark = Math.Min(HighWatermark, Log.EndOffset);
    }

    /// <summary>
    /// Called when the files of this replica have turned out to be an older copy. A voter may have voted and acknowledged records since,
    /// and so has lost its promises. The only voter has made none to others.
    /// </summary>
    public void RolledBack()
    {
        if (!IsVoter || Voters.Current.IsOnly(Local))
            return;
        Losses.LosePromises();
        StandDown();
        Persist();
    }

    /// <summary>Called when the committed records from an offset on were dropped.</summary>
    public void ForgetCommitted(long from) => Committed = Math.Min(Committed, from);

    /// <summary>Called when the leader of the current epoch has announced that it resigns.</summary>
    /// <param name="electionMs">When a follower starts an election.</param>
    public void LeaderEnds(long electionMs)
    {
        endedEpoch = Epoch;
        (Role as FollowerRole)?.LeaderEnds(electionMs);
    }

    /// <summary>Called when the fetch timeout has ended on a replica that starts no election.</summary>
    public void LeaderMissed() => missedEpoch = Epoch;

    /// <summary>
    /// Updates log, voter history and leader for a batch of control records at the end of the log. Returns its base offset.
    /// </summary>
    public long AppendControl(ImmutableArray<ControlRecord> records)
    {
        long baseOffset = Log.EndOffset;
        for (int i = 0; i < records.Length; i++)
        {
            if (records[i] is KRaftVersionChange level)
                Voters.Add(baseOffset + i, level.Level);
            if (records[i] is VotersChange change)
                Voters.Add(baseOffset + i, change.Voters);
        }

        Log.Append(baseOffset, baseOffset + records.Length - 1, Epoch);
        var leader = (LeaderRole)Role;
        if (!Voters.Current.Equals(leader.Progress.Voters))
            leader.UseVoters(Voters.Current, NowMs, NowMs + CheckQuorumTimeoutMs);
        return baseOffset;
    }

    /// <summary>Records the vote of this replica in the current epoch.</summary>
    public void GiveVote(ReplicaKey candidate)
    {
        if (Role.Voted is not null)
            return;
        HasForgotten = false;
        switch (Role)
        {
            case UnattachedRole:
                Set(new UnattachedRole(Epoch, Role.LeaderId, candidate, RandomElectionDeadline()));
                break;
            case ProspectiveRole prospective:
                Set(new ProspectiveRole(Epoch, Role.LeaderId, candidate, prospective.Tally, prospective.Retries, RandomElectionDeadline()));
                break;
            default:
                throw new InvariantViolationException($"a replica in the role {Role.Kind} cannot vote");
        }
    }

    /// <summary>
    /// Gets how long a leader waits for a majority before it resigns: 1.5 times the fetch timeout, so that followers react first.
    /// </summary>
    public int CheckQuorumTimeoutMs => Options.FetchTimeoutMs + Options.FetchTimeoutMs / 2;

    /// <summary>
    /// Returns whether this replica may vote for a log. One that began with an empty log may have lost its disk, and with it committed
    /// records that count on its vote. Until it has caught up with a leader, it votes for candidates that do not know it, and in a new
    /// cluster for other empty logs. Where every vote is needed, every other voter has all that was committed. From kraft.version 1 on, the
    /// directory id tells a new disk from the old one, unless the initial voters were formatted again with their ids.
    /// </summary>
    public bool MayVoteFor(int candidateId, OffsetAndEpoch candidateEnd)
    {
        if (!Losses.AllowVoteFor(candidateEnd))
            return false;
        if (!HasForgotten || TrustsDirectoryId)
            return true;
        if (candidateEnd.Offset == 0)
            return !Options.JoinsCluster && !IsRemembered;
        // An initial voter that nobody has remembered for some time takes this for its first start. The time without that voter does
        // not count, because a voter that returns may take part in an election before it has said that it knows this replica.
        bool isStranger = strangers.Contains(candidateId) || (mayShareDirectoryId && ContactMs(candidateId) >= Options.FoundingWaitMs);
        return Voters.Current.Majority == Voters.Current.Count || (isStranger && !IsRemembered);
    }

    /// <summary>
    /// Returns whether this replica may count its own vote beside that of a voter. With only a part of the log, a new disk is as bad a
    /// candidate as a voter that lags, so it needs a voter that it could elect.
    /// </summary>
    public bool MayBeElectedBy(int voterId) => Log.EndOffset == 0 || MayVoteFor(voterId, Log.End);

    /// <summary>
    /// Returns whether this replica may become the leader with these pre-votes. With an empty log it would begin a new cluster: nobody may
    /// object or know it, and the voters that do not answer get some time to start.
    /// </summary>
    public bool MayLeadWith(VoteTally tally)
    {
        if (!tally.IsGranted || Log.EndOffset > 0 || TrustsDirectoryId)
            return tally.IsGranted && tally.Granting.Any(MayBeElectedBy);
        return !tally.HasRefusal && !IsRemembered && (!tally.Unanswered.Any() || NowMs - StartedMs >= Options.FoundingWaitMs);
    }

    /// <summary>
    /// Called when another voter has said whether it knows this replica as a member of the cluster. See <see cref="MayVoteFor"/>.
    /// </summary>
    public void Introduced(int voterId, bool isKnown)
    {
        if (isKnown)
            IsRemembered = true;
        else
            strangers.Add(voterId);
    }

    /// <summary>Called on a follower that has everything that the leader has committed.</summary>
    public void CaughtUp() => HasForgotten = false;

    /// <summary>Called with the high watermark of a leader; -1 if the leader does not know it yet.</summary>
    public void LeaderCommitted(long offset)
    {
        if (CommittedAtStart < 0)
            CommittedAtStart = offset;
    }

    public void MoveHighWatermark(long offset)
    {
        if (offset <= HighWatermark)
            return;
        Invariant.That(offset <= Log.EndOffset);
        HighWatermark = offset;
        Effects.Add(new HighWatermarkMoved(offset));
    }

    public void Send(VoterNode to, RaftRequest request) => Effects.Add(new SendRequest(to, Requests.Sent(to.Id, NowMs), request));

    /// <summary>Returns a random pause after a lost election. Its range doubles with each lost election.</summary>
    public long ElectionBackoffMs(int retries)
    {
        const int baseMs = 50;
        return Math.Min(Options.ElectionBackoffMaxMs, (long)baseMs * (1 + random(2 << Math.Min(10, retries))));
    }

    private FollowerRole Follow(int epoch, VoterNode leader, ReplicaKey? voted)
    {
        // As in Kafka, a few fetches come first, so that a voter does not occupy the leader's only change of voters when it starts.
        var follower = new FollowerRole(epoch, leader, voted, NowMs + Options.FetchTimeoutMs, NowMs + Options.ReportPeriodMs);
        // A leader that has resigned never returns in its epoch. Kafka waits a whole fetch timeout for it after a lost pre-vote.
        if (epoch == endedEpoch)
            follower.LeaderEnds(RandomElectionDeadline());
        // The voters miss their leader at the same moment, and name it until they have elected another. It gets the time of one fetch.
        if (epoch == missedEpoch)
            follower.SuspectLeader(NowMs + Options.FetchMaxWaitMs + Options.FetchMaxWaitMs / 2);
        missedEpoch = -1;
        return follower;
    }

    private long RandomElectionDeadline() => NowMs + Options.ElectionTimeoutMs + random(Options.ElectionTimeoutMs);

    private void StandDown()
    {
        if (Role is LeaderRole)
            Resign();
        else if (Role is FollowerRole follower)
            BecomeFollower(Epoch, follower.Leader);
        else if (Role is CandidateRole)
            BecomeUnattached(Epoch + 1);
        else if (Role is not ResignedRole)
            BecomeUnattached(Epoch, Role.LeaderId);
    }

    private void Persist()
    {
        if (Role.Election == persisted && Losses.Current.Votes == areLostVotesPersisted)
            return;
        Invariant.That(Role.Epoch >= persisted.Epoch);
        (persisted, areLostVotesPersisted) = (Role.Election, Losses.Current.Votes);
        var write = new PersistElection(persisted, Voters.KRaftVersion, Voters.Current) { HasLostVotes = areLostVotesPersisted };
        // Replaces a pending write on which no message or append depends: a write takes three flushes, for which a candidate waits.
        int last = Effects.FindLastIndex(static effect => effect is not (RoleChanged or LeaderChanged));
        if (last >= 0 && Effects[last] is PersistElection)
            Effects[last] = write;
        else
            Effects.Add(write);
    }

    private void Set(Role next)
    {
        Role previous = Role;
        Role = next;
        Persist();
        Requests.Reset();
        if (previous is LeaderRole leader)
            RefuseWaiting(leader);
        if (previous.Kind != next.Kind || previous.Epoch != next.Epoch)
            Effects.Add(new RoleChanged(next.Kind, next.Epoch));
        Announce();
    }

    private void RefuseWaiting(LeaderRole leader)
    {
        if (leader.Change?.Token is { } token)
            Effects.Add(
                new SendResponse(
                    token,
                    new RaftVoterChangeResponse(ErrorCode.NotLeaderOrFollower, Role.LeaderId, Epoch, null)
                    {
                        LeaderEndpoints = LeaderEndpoints,
                    }
                )
            );
        foreach (long waiting in leader.Parked.TakeAll().Select(static fetch => fetch.Token).Concat(leader.Reads.TakeAll()))
        {
            Effects.Add(
                new SendResponse(
                    waiting,
                    new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, Role.LeaderId, Epoch, -1, Log.StartOffset, FetchCheck.Valid, null)
                    {
                        LeaderEndpoints = LeaderEndpoints,
                    }
                )
            );
        }
    }

    // A resigned leader is reported as no leader, since its epoch has none any more.
    private void Announce()
    {
        (int, int) current = (Role is ResignedRole ? ElectionState.NoLeader : Role.LeaderId, Epoch);
        if (current == announced)
            return;
        announced = current;
        Effects.Add(new LeaderChanged(current.Item1, current.Item2, Role is LeaderRole leader ? leader.EpochStartOffset : -1));
    }

    // Counts a message of a voter. A long silence before it counts no more than the pause between two elections.
    private long ContactMs(int voterId)
    {
        long forMs = contacts.TryGetValue(voterId, out (long ForMs, long LastMs) known)
            ? known.ForMs + Math.Min(NowMs - known.LastMs, Options.FoundingWaitMs / 4)
            : 0;
        contacts[voterId] = (forMs, NowMs);
        return forMs;
    }
}
