using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>Represents a request to the share coordinator about one share partition.</summary>
/// <param name="Key">The share partition.</param>
public closed record ShareStateRequest(SharePartitionKey Key);

/// <summary>Begins a new state: when a group subscribes to a topic, and when its offsets are changed.</summary>
/// <param name="Key">The share partition.</param>
/// <param name="StateEpoch">The epoch of the new state.</param>
/// <param name="StartOffset">The first offset to deliver; <see cref="ShareState.NotBegun"/> leaves it to the leader.</param>
public sealed record InitializeShareState(SharePartitionKey Key, int StateEpoch, long StartOffset) : ShareStateRequest(Key);

/// <summary>Reads the state for a leader, and fences earlier ones.</summary>
/// <param name="Key">The share partition.</param>
/// <param name="LeaderEpoch">The epoch of the leader.</param>
/// <param name="Origin">Where that epoch begins; null if the sender does not know.</param>
public sealed record ReadShareState(SharePartitionKey Key, int LeaderEpoch, EpochOrigin? Origin = null) : ShareStateRequest(Key);

/// <summary>Adds to the state.</summary>
/// <param name="Key">The share partition.</param>
/// <param name="StateEpoch">The epoch of the state that the leader has read.</param>
/// <param name="LeaderEpoch">The epoch of the leader.</param>
/// <param name="StartOffset">The offset below which nothing is delivered any more.</param>
/// <param name="CompleteCount">The number of records after the start that need no delivery; -1 if it is unknown.</param>
/// <param name="Batches">The states of records that have changed.</param>
public sealed record WriteShareState(
    SharePartitionKey Key,
    int StateEpoch,
    int LeaderEpoch,
    long StartOffset,
    int CompleteCount,
    IReadOnlyList<DeliveryBatch> Batches
) : ShareStateRequest(Key);

/// <summary>Deletes the state. Succeeds if there is none.</summary>
/// <param name="Key">The share partition.</param>
public sealed record DeleteShareState(SharePartitionKey Key) : ShareStateRequest(Key);

/// <summary>Reads the state for an administrator; <see cref="ShareState.None"/> if there is none.</summary>
/// <param name="Key">The share partition.</param>
public sealed record SummarizeShareState(SharePartitionKey Key) : ShareStateRequest(Key);

/// <summary>Asks the share coordinators about several share partitions. The answers are in the order of the requests.</summary>
/// <param name="Requests">The requests.</param>
public sealed record ShareStateBatch(IReadOnlyList<ShareStateRequest> Requests) : ShardQuestion<IReadOnlyList<ShareStateAnswer>>;

/// <summary>Represents the answer to a <see cref="ShareStateRequest"/>.</summary>
/// <param name="Error">NONE, INVALID_REQUEST, FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, UNKNOWN_TOPIC_OR_PARTITION, or an error with which
/// the request can be repeated: COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, NETWORK_EXCEPTION.</param>
/// <param name="State">The state that was read.</param>
/// <param name="Message">Explains an INVALID_REQUEST.</param>
public sealed record ShareStateAnswer(ErrorCode Error, ShareState? State = null, string? Message = null);
