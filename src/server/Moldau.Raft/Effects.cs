using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// An action that the shell performs for the core. Effects must be performed in order: whatever follows a <see cref="PersistElection"/>
/// must wait until the election state is durable.
/// </summary>
public closed record RaftEffect;

/// <summary>Write and flush the election state (<c>quorum-state</c>) before the effects that follow.</summary>
/// <param name="State">The state to write.</param>
/// <param name="KRaftVersion">The current kraft.version. 0 requires version 0 of the file, which contains the voters.</param>
/// <param name="Voters">The voters, for version 0 of the file.</param>
public sealed record PersistElection(ElectionState State, short KRaftVersion, VoterSet Voters) : RaftEffect
{
    /// <summary>Gets whether the state is incomplete, see <see cref="ReplicaLoss.Votes"/>. The next start has to know that.</summary>
    public bool HasLostVotes { get; init; }
}

/// <summary>Append control records as one batch (leader only).</summary>
public sealed record AppendControlBatch(long BaseOffset, int Epoch, ImmutableArray<ControlRecord> Records) : RaftEffect;

/// <summary>
/// Append control records as one batch after the records for which offsets are already assigned, then call
/// <see cref="RaftCore.AppendControl"/> (leader only). Dropped if the epoch has ended.
/// </summary>
public sealed record ProposeControlBatch(int Epoch, ImmutableArray<ControlRecord> Records) : RaftEffect;

/// <summary>Append batches of the leader without changes (follower only).</summary>
public sealed record AppendFetched(FetchedRecords Records) : RaftEffect;

/// <summary>Flush the whole log, then call <see cref="RaftCore.Flushed"/> with this generation.</summary>
public sealed record FlushLog(int Generation) : RaftEffect;

/// <summary>Truncate the log to an offset.</summary>
public sealed record TruncateLog(long EndOffset) : RaftEffect;

/// <summary>
/// The leader lacks committed records of this replica, which may be their last copy. Stop the node, unless the records change no state and
/// <see cref="RaftCore.TryDropTail"/> succeeds.
/// </summary>
/// <param name="LeaderId">The leader.</param>
/// <param name="From">The first offset that it lacks.</param>
public sealed record RefuseLeader(int LeaderId, long From) : RaftEffect
{
    /// <summary>Gets whether a snapshot hides where the logs diverge, so that the leader may lack earlier records too.</summary>
    public bool MayLackMore { get; init; }
}

/// <summary>Durably delete the snapshots that end after an offset.</summary>
public sealed record DeleteSnapshotsAfter(long Offset) : RaftEffect;

/// <summary>Stop the node: it has founded a quorum of its own, while another one has its cluster id.</summary>
/// <param name="Evidence">What a member of that quorum has shown, as a clause of the message.</param>
public sealed record RefuseSecondQuorum(string Evidence) : RaftEffect;

/// <summary>Create a file for a snapshot that the leader will send. Replaces an existing file with this id.</summary>
public sealed record BeginSnapshotFetch(OffsetAndEpoch Id) : RaftEffect;

/// <summary>Write a part of the snapshot.</summary>
public sealed record AppendSnapshotPiece(OffsetAndEpoch Id, long Position, ReadOnlyMemory<byte> Bytes) : RaftEffect;

/// <summary>The snapshot is complete: flush the file, remove the whole log, then call <see cref="RaftCore.SnapshotInstalled"/>.</summary>
public sealed record InstallSnapshot(OffsetAndEpoch Id) : RaftEffect;

/// <summary>
/// Send a request to another replica, then pass the result to <see cref="RaftCore.Answered"/> or <see cref="RaftCore.Unanswered"/>.
/// </summary>
/// <param name="To">The voter, or a bootstrap server with a negative id.</param>
/// <param name="CorrelationId">Correlation id of the request.</param>
/// <param name="Request">The request.</param>
public sealed record SendRequest(VoterNode To, int CorrelationId, RaftRequest Request) : RaftEffect;

/// <summary>Answer a request of another replica.</summary>
/// <param name="Token">The token that the shell passed with the request.</param>
/// <param name="Response">The response.</param>
public sealed record SendResponse(long Token, RaftResponse Response) : RaftEffect;

/// <summary>
/// Answer a fetch with records from the log, starting at an offset: at least one batch, even if it exceeds the maximum size.
/// </summary>
public sealed record AnswerFetch(long Token, RaftFetchResponse Response, long FromOffset, int MaxBytes) : RaftEffect;

/// <summary>Answer with a part of a snapshot file. A position outside the file is POSITION_OUT_OF_RANGE.</summary>
public sealed record AnswerFetchSnapshot(long Token, RaftFetchSnapshotResponse Response, int MaxBytes) : RaftEffect;

/// <summary>The high watermark has advanced: everything below the offset is committed.</summary>
public sealed record HighWatermarkMoved(long HighWatermark) : RaftEffect;

/// <summary>The leader or the epoch has changed.</summary>
/// <param name="LeaderId">The leader; -1 if it is unknown.</param>
/// <param name="Epoch">The epoch.</param>
/// <param name="EpochStartOffset">On the new leader, the first offset of its epoch: its state machine becomes active after it has replayed
/// everything below. On other replicas -1.</param>
public sealed record LeaderChanged(int LeaderId, int Epoch, long EpochStartOffset) : RaftEffect;

/// <summary>The role of this replica has changed.</summary>
public sealed record RoleChanged(RaftRole Role, int Epoch) : RaftEffect;
