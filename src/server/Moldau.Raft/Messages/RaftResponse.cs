using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// A response between replicas. Each contains epoch and leader as known to the sender, so that an outdated replica learns them from any
/// response.
/// </summary>
/// <param name="Error">The error code.</param>
/// <param name="LeaderId">The leader that the sender knows; -1 for none.</param>
/// <param name="Epoch">The epoch of the sender.</param>
public closed record RaftResponse(ErrorCode Error, int LeaderId, int Epoch)
{
    /// <summary>Gets the endpoints of the leader. Empty if they are not specified or the endpoints in the voter set apply.</summary>
    public IReadOnlyList<VoterEndpoint> LeaderEndpoints { get; init; } = [];
}

/// <summary>Response to <see cref="RaftVoteRequest"/>.</summary>
/// <param name="Granted">Whether the vote is granted.</param>
public sealed record RaftVoteResponse(ErrorCode Error, int LeaderId, int Epoch, bool Granted) : RaftResponse(Error, LeaderId, Epoch);

/// <summary>Response to <see cref="RaftBeginEpochRequest"/>.</summary>
public sealed record RaftBeginEpochResponse(ErrorCode Error, int LeaderId, int Epoch) : RaftResponse(Error, LeaderId, Epoch);

/// <summary>Response to <see cref="RaftEndEpochRequest"/>.</summary>
public sealed record RaftEndEpochResponse(ErrorCode Error, int LeaderId, int Epoch) : RaftResponse(Error, LeaderId, Epoch);

/// <summary>
/// Response to <see cref="RaftFetchRequest"/>: records, the point where the logs diverge, or the snapshot to fetch first.
/// </summary>
/// <param name="HighWatermark">The leader's high watermark; -1 until it has one in its epoch.</param>
/// <param name="LogStartOffset">The first offset of the leader's log.</param>
/// <param name="Check">Whether the sender's log is a prefix of the leader's.</param>
/// <param name="Records">The records. Null in responses from the leader's core, whose shell reads them from the log
/// (<see cref="AnswerFetch"/>).</param>
public sealed record RaftFetchResponse(
    ErrorCode Error,
    int LeaderId,
    int Epoch,
    long HighWatermark,
    long LogStartOffset,
    FetchCheck Check,
    FetchedRecords? Records
) : RaftResponse(Error, LeaderId, Epoch);

/// <summary>Response to <see cref="RaftFetchSnapshotRequest"/>.</summary>
/// <param name="SnapshotId">The snapshot.</param>
/// <param name="Size">Total size of the snapshot.</param>
/// <param name="Position">Position of the first byte in <paramref name="Bytes"/>.</param>
/// <param name="Bytes">A part of the snapshot. Empty in responses from the leader's core, whose shell reads the file
/// (<see cref="AnswerFetchSnapshot"/>).</param>
public sealed record RaftFetchSnapshotResponse(
    ErrorCode Error,
    int LeaderId,
    int Epoch,
    OffsetAndEpoch SnapshotId,
    long Size,
    long Position,
    ReadOnlyMemory<byte> Bytes
) : RaftResponse(Error, LeaderId, Epoch);

/// <summary>Response to <see cref="RaftVoterChangeRequest"/>.</summary>
/// <param name="Message">A description of the error for users; null if the error code is sufficient.</param>
public sealed record RaftVoterChangeResponse(ErrorCode Error, int LeaderId, int Epoch, string? Message)
    : RaftResponse(Error, LeaderId, Epoch)
{
    /// <summary>The epoch in responses to AddRaftVoter and RemoveRaftVoter, which contain neither epoch nor leader.</summary>
    public const int NoEpoch = -1;
}

/// <summary>Response to <see cref="RaftVersionsRequest"/>. Contains neither epoch nor leader.</summary>
/// <param name="MinKRaftVersion">Lowest supported kraft.version.</param>
/// <param name="MaxKRaftVersion">Highest supported kraft.version.</param>
public sealed record RaftVersionsResponse(ErrorCode Error, short MinKRaftVersion, short MaxKRaftVersion)
    : RaftResponse(Error, ElectionState.NoLeader, -1);

/// <summary>Batches from the leader's log. The core reads only their outlines.</summary>
/// <param name="Bytes">Complete batches, exactly as in the leader's log.</param>
/// <param name="Batches">The outlines of the batches, in order.</param>
public sealed record FetchedRecords(ReadOnlyMemory<byte> Bytes, ImmutableArray<BatchOutline> Batches);

/// <summary>The properties of a batch that the core needs.</summary>
/// <param name="BaseOffset">First offset.</param>
/// <param name="LastOffset">Last offset.</param>
/// <param name="Epoch">The leader epoch of the batch.</param>
/// <param name="Bytes">Size of the batch.</param>
/// <param name="KRaftVersion">The kraft.version record in the batch, if any.</param>
/// <param name="Voters">The voter set record in the batch, if any.</param>
public readonly record struct BatchOutline(
    long BaseOffset,
    long LastOffset,
    int Epoch,
    int Bytes,
    short? KRaftVersion = null,
    VoterSet? Voters = null
);
