using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// A replica of the metadata log: KRaft (KIP-595, 630, 853, 996) as a state machine without IO, clock or randomness. Every input has the
/// current time.
/// <see cref="TakeEffects"/> returns the actions to perform, and <see cref="NextDeadlineMs"/> the time of the next <see cref="Tick"/>.
/// </summary>
/// <remarks>Not thread-safe: one event loop owns the instance. Perform the effects of one input before the next input.</remarks>
public sealed class RaftCore
{
    private readonly Quorum quorum;
    private readonly LeaderDiscovery discovery;
    private readonly SecondQuorum second;
    private readonly VoteProtocol votes;
    private readonly EpochProtocol epochs;
    private readonly LeaderFetches leaderFetches;
    private readonly LeaderReads leaderReads;
    private readonly FollowerFetches followerFetches;
    private readonly SnapshotFetches snapshotFetches;
    private readonly LeaderVoterChanges voterChanges;
    private readonly FollowerVoterChanges ownChanges;
    private readonly Schedule schedule = new();

    /// <summary>Initializes a replica from recovered state. It is inactive until <see cref="Start"/>.</summary>
    /// <param name="options">Identity and timeouts of the replica.</param>
    /// <param name="election">The content of <c>quorum-state</c>, or <see cref="ElectionState.Initial"/>.</param>
    /// <param name="log">Offsets, epochs and snapshots of the log. Afterwards owned by the core.</param>
    /// <param name="voters">Voter sets in the snapshot and log. Afterwards owned by the core.</param>
    /// <param name="random">Returns a random number from 0 to the argument, exclusive.</param>
    /// <param name="loss">What the replica has lost to damaged files.</param>
    public RaftCore(
        RaftOptions options,
        ElectionState election,
        LogState log,
        VoterHistory voters,
        Func<int, int> random,
        ReplicaLoss loss = default
    )
    {
        quorum = new Quorum(options, election, log, voters, random, loss);
        discovery = new LeaderDiscovery(quorum);
        second = new SecondQuorum(quorum, discovery);
        votes = new VoteProtocol(quorum, discovery);
        epochs = new EpochProtocol(quorum, discovery);
        leaderFetches = new LeaderFetches(quorum);
        leaderReads = new LeaderReads(quorum);
        ownChanges = new FollowerVoterChanges(quorum, discovery);
        followerFetches = new FollowerFetches(quorum, discovery, ownChanges);
        snapshotFetches = new SnapshotFetches(quorum, discovery);
        voterChanges = new LeaderVoterChanges(quorum, leaderFetches);
    }

    /// <summary>Gets the role.</summary>
    public RaftRole Role => quorum.Role.Kind;

    /// <summary>Gets the epoch.</summary>
    public int Epoch => quorum.Epoch;

    /// <summary>Gets the leader of the epoch; -1 if it is unknown.</summary>
    public int LeaderId => quorum.Role.LeaderId;

    /// <summary>Gets the endpoints of the leader; empty if it is unknown.</summary>
    public IReadOnlyList<VoterEndpoint> LeaderEndpoints => quorum.LeaderEndpoints;

    /// <summary>Gets whether this replica is the leader.</summary>
    public bool IsLeader => quorum.Role is LeaderRole;

    /// <summary>Gets the offset below which everything is known to be committed; -1 if it is unknown.</summary>
    public long HighWatermark => quorum.HighWatermark;

    /// <inheritdoc cref="Quorum.CommittedAtStart"/>
    public long CommittedAtStart => quorum.CommittedAtStart;

    /// <summary>Gets whether the replica follows a leader that has accepted its log as a prefix of its own.</summary>
    internal bool MatchesLeader => quorum.Role is FollowerRole { IsMatched: true };

    /// <inheritdoc cref="Quorum.Committed"/>
    public long Committed => quorum.Committed;

    /// <summary>
    /// Gets whether this replica began with an empty log, which may replace a lost disk, and has not caught up since. The shell makes it
    /// durable like <see cref="Acknowledged"/>, because a log that is partly fetched looks like that of any voter that lags.
    /// </summary>
    public bool HasForgotten => quorum.HasForgotten && !quorum.TrustsDirectoryId;

    /// <summary>Gets whether this replica has begun with an empty log although the cluster knows it, and has not caught up since.</summary>
    public bool HasLostDisk => quorum.HasForgotten && quorum.IsRemembered;

    /// <summary>Gets the state of the log.</summary>
    public LogState Log => quorum.Log;

    /// <summary>Gets the current voters and their history.</summary>
    public VoterHistory Voters => quorum.Voters;

    /// <summary>Gets whether this replica is the only voter.</summary>
    public bool IsOnlyVoter => quorum.Voters.Current.IsOnly(quorum.Local);

    /// <summary>Gets what the replica has lost and not yet made up for.</summary>
    public ReplicaLoss Loss => quorum.Losses.Current;

    /// <summary>
    /// Gets the end of the records that this replica may have acknowledged, whether it has them or not. The shell makes it durable before
    /// it performs effects; a log that ends before it at a start has lost records.
    /// </summary>
    public OffsetAndEpoch Acknowledged => quorum.Losses.Acknowledged;

    /// <inheritdoc cref="FollowerFetches.NeedsHealing"/>
    public bool NeedsHealing => followerFetches.NeedsHealing;

    /// <summary>Gets the time of the next <see cref="Tick"/>; <see cref="long.MaxValue"/> if none is needed before another input.</summary>
    public long NextDeadlineMs => schedule.NextMs;

    /// <summary>Gets whether a stopping replica has sent all its messages.</summary>
    public bool IsStopped =>
        quorum.IsStopping && quorum.Role is not LeaderRole && quorum.Role is not ResignedRole { Unacknowledged.Count: > 0 };

    /// <summary>Gets the requests to send once before <see cref="Start"/>, which would show that another quorum has this cluster id.</summary>
    public IEnumerable<(VoterNode To, RaftRequest Request)> FirstQuestions => second.Witnesses.Select(each => (each, second.Question));

    /// <summary>Handles the response to one of the <see cref="FirstQuestions"/>; null if there is none.</summary>
    public void FirstAnswered(VoterNode from, RaftResponse? response)
    {
        if (response is not null)
            second.Heard(from, response);
    }

    /// <summary>Restores the stored role. The only voter of a quorum becomes the leader here.</summary>
    public void Start(long nowMs)
    {
        quorum.NowMs = nowMs;
        quorum.Resume();
        if (quorum.Voters.Current.IsOnly(quorum.Local) && quorum.IsElectable)
            quorum.BecomeProspective();
        Poll();
    }

    /// <summary>Handles deadlines that have passed.</summary>
    public void Tick(long nowMs) => Step(nowMs);

    /// <summary>Handles a request of another replica. The response is an effect with the same token, at once or later.</summary>
    public void Receive(long nowMs, long token, RaftRequest request)
    {
        quorum.NowMs = nowMs;
        if (IsOfSecondQuorum(request))
            return;
        Action handle = request switch
        {
            RaftVoteRequest vote => () => Respond(token, votes.Handle(vote)),
            RaftBeginEpochRequest begin => () => Respond(token, epochs.Handle(begin)),
            RaftEndEpochRequest end => () => Respond(token, epochs.Handle(end)),
            RaftFetchRequest { Replica.Id: SpecialReplicaId.ReadIndex } => () => leaderReads.Handle(token),
            RaftFetchRequest fetch => () => leaderFetches.Handle(token, fetch),
            RaftFetchSnapshotRequest fetch => () => leaderFetches.Handle(token, fetch),
            RaftVoterChangeRequest change => () => voterChanges.Handle(token, change),
            RaftVersionsRequest => throw new InvariantViolationException("the node answers ApiVersions without the quorum"),
        };
        handle();
        Poll();
    }

    /// <summary>Handles a response of another replica.</summary>
    public void Answered(long nowMs, int nodeId, int correlationId, RaftResponse response)
    {
        quorum.NowMs = nowMs;
        if (quorum.Requests.IsExpected(nodeId, correlationId))
        {
            bool succeeded = response switch
            {
                RaftVoteResponse vote => votes.HandleAnswer(nodeId, vote),
                RaftBeginEpochResponse begin => epochs.HandleAnswer(nodeId, begin),
                RaftEndEpochResponse end => epochs.HandleAnswer(nodeId, end),
                RaftFetchResponse fetch => followerFetches.HandleAnswer(fetch),
                RaftFetchSnapshotResponse fetch => snapshotFetches.HandleAnswer(fetch),
                RaftVersionsResponse versions => voterChanges.HandleAnswer(nodeId, versions),
                RaftVoterChangeResponse change => ownChanges.HandleAnswer(change),
            };
            quorum.Requests.Done(nodeId, correlationId, succeeded, nowMs);
            quorum.Losses.Answered(nodeId, response);
        }

        Poll();
    }

    /// <summary>Handles the failure of a request, for example because the connection was lost.</summary>
    public void Unanswered(long nowMs, int nodeId, int correlationId)
    {
        quorum.NowMs = nowMs;
        if (quorum.Requests.IsExpected(nodeId, correlationId))
        {
            quorum.Requests.Done(nodeId, correlationId, succeeded: false, nowMs);
            voterChanges.Unanswered(nodeId);
            // A stopping leader does not wait for voters that are down.
            if (quorum.IsStopping && quorum.Role is ResignedRole resigned)
                resigned.Acknowledged(nodeId);
        }

        Poll();
    }

    /// <summary>
    /// Handles a request whose connection the other node's host has refused. If that was the leader, it has probably crashed, and a voter
    /// does not wait for its fetch timeout.
    /// </summary>
    public void Refused(long nowMs, int nodeId, int correlationId)
    {
        quorum.NowMs = nowMs;
        if (quorum.Requests.IsExpected(nodeId, correlationId))
            followerFetches.Refused(nodeId);
        Unanswered(nowMs, nodeId, correlationId);
    }

    /// <summary>
    /// Appends one batch of records on the leader. The shell writes the batch at the returned offset before it performs the effects.
    /// </summary>
    /// <param name="nowMs">Current time.</param>
    /// <param name="recordCount">Number of records in the batch.</param>
    /// <returns>The base offset of the batch.</returns>
    public long Append(long nowMs, int recordCount)
    {
        Invariant.That(IsLeader && recordCount > 0);
        quorum.NowMs = nowMs;
        long baseOffset = quorum.Log.EndOffset;
        quorum.Log.Append(baseOffset, baseOffset + recordCount - 1, quorum.Epoch);
        quorum.Effects.Add(new FlushLog(quorum.Log.Generation));
        leaderFetches.Appended();
        // Deadlines wait for the next input: the leader must not resign between two batches of one write.
        return baseOffset;
    }

    /// <summary>Appends the records of a <see cref="ProposeControlBatch"/>, like <see cref="Append"/>.</summary>
    /// <returns>The base offset of the batch.</returns>
    public long AppendControl(long nowMs, ImmutableArray<ControlRecord> records)
    {
        Invariant.That(IsLeader);
        quorum.NowMs = nowMs;
        long baseOffset = quorum.AppendControl(records);
        quorum.Effects.Add(new FlushLog(quorum.Log.Generation));
        voterChanges.Appended(baseOffset + records.Length - 1);
        leaderFetches.Appended();
        return baseOffset;
    }

    /// <summary>
    /// Called when the log is durable up to <paramref name="offset"/>. The generation is that of the <see cref="FlushLog"/>.
    /// </summary>
    public void Flushed(long nowMs, long offset, int generation)
    {
        quorum.NowMs = nowMs;
        if (generation == quorum.Log.Generation)
        {
            quorum.Log.Flushed(offset);
            leaderFetches.Flushed(quorum.Log.FlushedOffset);
            followerFetches.Flushed();
        }

        Poll();
    }

    /// <summary>
    /// Called after effects with a <see cref="PersistElection"/>. The requests of the new role have waited for that write, so its time does
    /// not count against the other replicas. Their own writes are expected to take as long, but no longer than a request may. Otherwise
    /// elections on slow volumes would time out, or depose their winners.
    /// </summary>
    public void ElectionPersisted(long tookMs)
    {
        quorum.ElectionWriteMs = Math.Min(tookMs, quorum.Options.RequestTimeoutMs);
        quorum.Role.Postpone(tookMs + quorum.Role.AwaitedWrites * quorum.ElectionWriteMs);
    }

    /// <summary>Called when a snapshot of this replica's state machine is on disk.</summary>
    public void SnapshotCreated(OffsetAndEpoch id) => quorum.Log.AddSnapshot(id);

    /// <summary>Called when the log was deleted below the end of a snapshot, together with older snapshots.</summary>
    public void LogStartRaised(long startOffset)
    {
        quorum.Log.RaiseStart(startOffset);
        quorum.Voters.TruncateBefore(startOffset);
    }

    /// <summary>Called on a follower when the leader's snapshot is durable and the log was removed.</summary>
    public void SnapshotInstalled(long nowMs, OffsetAndEpoch id, VoterSet? voters, short kraftVersion)
    {
        quorum.NowMs = nowMs;
        snapshotFetches.Installed(id, voters, kraftVersion);
        Poll();
    }

    /// <summary>Called on a follower instead of <see cref="SnapshotInstalled"/> when the leader's snapshot is damaged.</summary>
    public void SnapshotRefused(long nowMs)
    {
        quorum.NowMs = nowMs;
        snapshotFetches.Refused();
        Poll();
    }

    /// <summary>
    /// Called when the shell has discarded a damaged log and all snapshots but one. A leader resigns, and the replica has lost records
    /// until its log is as long as before.
    /// </summary>
    /// <param name="nowMs">Current time.</param>
    /// <param name="snapshot">The snapshot after which the log continues; null to start at offset 0 without one.</param>
    /// <param name="voters">The voter set of the snapshot.</param>
    /// <param name="kraftVersion">The kraft.version of the snapshot.</param>
    public void LogDiscarded(long nowMs, OffsetAndEpoch? snapshot, VoterSet? voters, short kraftVersion)
    {
        quorum.NowMs = nowMs;
        quorum.DiscardLog(snapshot, voters, kraftVersion);
        Poll();
    }

    /// <summary>
    /// Offers records from another source than the leader to a replica that <see cref="NeedsHealing"/>. Returns whether it appends them.
    /// </summary>
    /// <param name="nowMs">Current time.</param>
    /// <param name="after">The offset of the first record, and the epoch of the record before it in the source.</param>
    /// <param name="records">The records.</param>
    public bool Heal(long nowMs, OffsetAndEpoch after, FetchedRecords records)
    {
        quorum.NowMs = nowMs;
        bool isTaken = followerFetches.TryHeal(after, records);
        Poll();
        return isTaken;
    }

    /// <summary>Called on a replica that <see cref="NeedsHealing"/>, when another node has told how far its records reach.</summary>
    public void Told(long nowMs, int nodeId, OffsetAndEpoch end)
    {
        quorum.Losses.Told(nodeId, end);
        Step(nowMs);
    }

    /// <summary>
    /// Called on a replica that has started with an empty log, when another voter has said whether it knows it as a member of the cluster.
    /// Only a voter that has heard from a leader since its start can deny it.
    /// </summary>
    public void Introduced(int voterId, bool isKnown) => quorum.Introduced(voterId, isKnown);

    /// <summary>
    /// Lets the leader of an epoch resign, for example because its state machine has failed. Ignored if this replica does not lead in that
    /// epoch.
    /// </summary>
    public void Resign(long nowMs, int epoch)
    {
        quorum.NowMs = nowMs;
        if (quorum.Role is LeaderRole && quorum.Epoch == epoch)
            quorum.Resign();
        Poll();
    }

    /// <inheritdoc cref="FollowerFetches.TryDropTail"/>
    public bool TryDropTail(long nowMs, long from)
    {
        quorum.NowMs = nowMs;
        bool isDropped = followerFetches.TryDropTail(from);
        Poll();
        return isDropped;
    }

    /// <inheritdoc cref="Quorum.RolledBack"/>
    public void RolledBack(long nowMs)
    {
        quorum.NowMs = nowMs;
        quorum.RolledBack();
        Poll();
    }

    /// <summary>Stops the replica: a leader resigns and informs the voters, and no more elections are started.</summary>
    public void Stop(long nowMs)
    {
        quorum.NowMs = nowMs;
        quorum.IsStopping = true;
        if (quorum.Role is LeaderRole)
            quorum.Resign();
        Poll();
    }

    /// <summary>Returns the effects to perform, in order, and removes them from the core.</summary>
    public IReadOnlyList<RaftEffect> TakeEffects()
    {
        RaftEffect[] effects = [.. quorum.Effects];
        quorum.Effects.Clear();
        return effects;
    }

    /// <summary>Returns the state of all replicas for DescribeQuorum; empty if this replica is not the leader.</summary>
    public IReadOnlyList<ReplicaStatus> DescribeReplicas(long nowMs) =>
        quorum.Role is LeaderRole leader ? QuorumDescription.Of(leader, quorum, nowMs) : [];

    // Such a request is not answered: the other quorum would follow a higher epoch of this one.
    private bool IsOfSecondQuorum(RaftRequest request) =>
        request switch
        {
            RaftVoteRequest { Voter: { } voter, LogEnd.Offset: > 0 } vote => second.Refuses(vote.Candidate.Id, voter),
            RaftBeginEpochRequest { Voter: { } addressed } begin => second.Refuses(begin.LeaderId, addressed),
            _ => false,
        };

    private void Step(long nowMs)
    {
        quorum.NowMs = nowMs;
        Poll();
    }

    private void Respond(long token, RaftResponse response) => quorum.Effects.Add(new SendResponse(token, response));

    // A pass may change the role, and the new role may have work to do at once. Every sequence of transitions is short.
    private void Poll()
    {
        for (int pass = 0; ; pass++)
        {
            Invariant.That(pass < 10);
            Role before = quorum.Role;
            schedule.Clear();
            quorum.Losses.Poll();
            // Not from a follower: it may have become the only voter by a record of its leader that is not committed yet.
            if (quorum.Voters.Current.IsOnly(quorum.Local) && quorum.MayStartElection && quorum.Role is UnattachedRole or ResignedRole)
                quorum.BecomeProspective();
            votes.Poll(schedule);
            epochs.Poll(schedule);
            voterChanges.Poll(schedule);
            leaderFetches.Poll(schedule);
            leaderReads.Poll(schedule);
            followerFetches.Poll(schedule);
            if (!ReferenceEquals(before, quorum.Role))
                continue;
            bool waitsForElection =
                quorum.Role is not LeaderRole
                && !quorum.IsStopping
                && !quorum.IsInstalling
                && (quorum.IsElectable || quorum.Role is FollowerRole or ResignedRole);
            if (waitsForElection)
                schedule.NoLaterThan(quorum.Role.DeadlineMs);
            return;
        }
    }
}
