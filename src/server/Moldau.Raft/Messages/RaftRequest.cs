using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Raft;

/// <summary>
/// A request between replicas of the metadata log, with the fields that the core needs. Cluster id and topic are checked during decoding.
/// </summary>
public closed record RaftRequest;

/// <summary>Requests a vote (KIP-595), or asks whether a vote would be granted (pre-vote, KIP-996).</summary>
/// <param name="Voter">The addressed voter; null before version 1.</param>
/// <param name="Candidate">The sender.</param>
/// <param name="Epoch">The epoch of the election; in a pre-vote, the sender's current epoch.</param>
/// <param name="LogEnd">The end of the sender's log.</param>
/// <param name="PreVote">Whether this is a pre-vote, whose answer is not binding.</param>
public sealed record RaftVoteRequest(ReplicaKey? Voter, ReplicaKey Candidate, int Epoch, OffsetAndEpoch LogEnd, bool PreVote) : RaftRequest;

/// <summary>Announces a new leader, so that voters find it before their timeouts.</summary>
/// <param name="Voter">The addressed voter; null before version 1.</param>
/// <param name="LeaderId">The leader.</param>
/// <param name="Epoch">The epoch of the leader.</param>
/// <param name="LeaderEndpoints">The endpoints of the leader. Empty before version 1: the endpoints in the voter set apply.</param>
public sealed record RaftBeginEpochRequest(ReplicaKey? Voter, int LeaderId, int Epoch, IReadOnlyList<VoterEndpoint> LeaderEndpoints)
    : RaftRequest;

/// <summary>Announces that a leader resigns, and which voters should start an election first.</summary>
/// <param name="LeaderId">The leader.</param>
/// <param name="Epoch">The epoch of the leader.</param>
/// <param name="PreferredCandidates">The voters, most up-to-date log first.</param>
/// <param name="LeaderEndpoints">The endpoints of the leader.</param>
public sealed record RaftEndEpochRequest(
    int LeaderId,
    int Epoch,
    IReadOnlyList<ReplicaKey> PreferredCandidates,
    IReadOnlyList<VoterEndpoint> LeaderEndpoints
) : RaftRequest;

/// <summary>Requests the records after the end of the sender's log, and acknowledges everything below it.</summary>
/// <param name="Replica">The sender. With a negative id the fetch is not counted for any replica.</param>
/// <param name="Epoch">The sender's current epoch.</param>
/// <param name="FetchOffset">The end of the sender's log.</param>
/// <param name="LastFetchedEpoch">The epoch of the sender's last record.</param>
/// <param name="MaxWaitMs">Maximum time to wait for records.</param>
/// <param name="HighWatermark">The sender's high watermark. The leader answers at once if its own is higher (version 18;
/// <see cref="long.MaxValue"/> before).</param>
public sealed record RaftFetchRequest(
    ReplicaKey Replica,
    int Epoch,
    long FetchOffset,
    int LastFetchedEpoch,
    int MaxWaitMs,
    long HighWatermark
) : RaftRequest
{
    /// <summary>Gets the maximum size of the records in the response, unless the first batch is larger.</summary>
    public int MaxBytes { get; init; } = Limits.FetchBytes;

    /// <summary>Gets the checksum of the sender's last batch, if <see cref="HistoryCheck"/> has added it.</summary>
    public uint? LastChecksum { get; init; }

    /// <summary>
    /// Gets whether the receiver has another batch there. Offset and epoch do not show that after voters have gone back in time,
    /// because they then use an epoch again.
    /// </summary>
    public bool IsOtherHistory { get; init; }

    /// <summary>
    /// Returns a request for the read index: the leader answers with its high watermark once a majority has confirmed its epoch. For Apache
    /// Kafka and earlier releases it is a fetch beyond the end of the log, which they answer with the high watermark at once.
    /// </summary>
    /// <param name="epoch">The sender's current epoch.</param>
    public static RaftFetchRequest ForReadIndex(int epoch) =>
        new(new ReplicaKey(SpecialReplicaId.ReadIndex, Uuid.Zero), epoch, long.MaxValue, epoch, 0, long.MaxValue);
}

/// <summary>Requests a part of a snapshot from the leader (KIP-630).</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Epoch">The sender's current epoch.</param>
/// <param name="SnapshotId">The snapshot.</param>
/// <param name="Position">Position of the first byte.</param>
/// <param name="MaxBytes">Maximum number of bytes to return.</param>
public sealed record RaftFetchSnapshotRequest(ReplicaKey Replica, int Epoch, OffsetAndEpoch SnapshotId, long Position, int MaxBytes)
    : RaftRequest;
