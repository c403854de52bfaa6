using Moldau.Broker.Controllers;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Transport;
using Moldau.Replication;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents a partition as handlers, share groups and coordinators see it: without its log, and without the place of its records.
/// Thread-safe. No member waits for the disk on the caller's thread unless it says so.
/// </summary>
/// <remarks>
/// A method that returns a <see cref="ValueTask"/> completes at once and allocates nothing if the page cache has what it needs. Otherwise
/// the partition continues on the threads of its disk, of which the caller's <see cref="DirectoryThreads"/> are its API's share.
/// </remarks>
internal interface IPartition
{
    TopicPartition Name { get; }

    /// <summary>Gets the configuration of the topic.</summary>
    LogConfig Config { get; }

    /// <summary>Gets the memory budget of the node, for work that reads records into memory.</summary>
    MemoryBudget Memory { get; }

    /// <summary>Gets the counts of what was written and read.</summary>
    PartitionTraffic Traffic { get; }

    // Availability

    /// <summary>Gets whether the partition was removed from this node.</summary>
    bool IsGone { get; }

    /// <summary>Gets whether the disk has failed.</summary>
    bool IsOffline { get; }

    /// <summary>Gets whether the disk has stopped answering.</summary>
    bool IsHanging { get; }

    /// <summary>Gets what readers need to know about damaged records.</summary>
    ReplicaDamage Damage { get; }

    (BrokerId Leader, LeaderEpoch Epoch) Leadership { get; }

    /// <summary>Gets the epoch in which this node leads, and <see cref="Moldau.Replication.PartitionState.InSyncSince"/>; null if it does not.</summary>
    (LeaderEpoch Epoch, int InSyncSince)? Leading { get; }

    /// <summary>Gets how far <see cref="Leadership"/> can be relied on. A change wakes the <see cref="Watchers"/>.</summary>
    Standing Standing { get; }

    /// <inheritdoc cref="PartitionState.CheckLeader"/>
    ErrorCode CheckLeader(int clientEpoch, bool leaderOnly = true);

    /// <summary>
    /// Gets the requests that wait until the high watermark, the leader or the state of the log changes. They never resume on the stack of
    /// the caller that wakes them, but through the <see cref="ActionQueue"/> or the scheduler.
    /// </summary>
    Watchers Watchers { get; }

    // Appending

    /// <summary>Returns POLICY_VIOLATION if a mirror writes the partition, and INVALID_RECORD if only the registry may.</summary>
    ErrorCode CheckProducer(string? transactionalId, ReadOnlySpan<byte> batch);

    /// <summary>Gets whether the next append may wait for the disk: it is the first one to the log, or the disk is behind.</summary>
    bool IsAppendSlow { get; }

    /// <summary>Gets the appends to the disk that are not durable yet, in which the slow appends of producers wait for room.</summary>
    AppendBacklog Backlog { get; }

    /// <summary>
    /// Appends a batch as the leader, on the caller's thread (see <see cref="AppendThreads"/>). Returns NOT_LEADER_OR_FOLLOWER if this node
    /// is not the leader, and otherwise the errors of <see cref="PartitionLog.AppendAsLeader"/>.
    /// </summary>
    AppendResult Append(
        Memory<byte> records,
        AppendOrigin origin,
        short produceVersion,
        VerificationGuard? guard = null,
        short transactionVersion = 0
    );

    /// <summary>As the other overload, in a given leader epoch: returns NOT_LEADER_OR_FOLLOWER in any other.</summary>
    AppendResult Append(Memory<byte> records, in AppendContext context);

    /// <summary>As <see cref="PartitionLog.AppendCopied"/>, if this node leads in the epoch. May wait for the disk.</summary>
    AppendResult AppendCopied(ReadOnlyMemory<byte> records, LeaderEpoch epoch, WriteMode mode);

    /// <summary>
    /// Returns whether all records below an offset, appended in a leader epoch, are committed: NONE, or the error with which a wait for it
    /// ends. Null if that is not decided yet.
    /// </summary>
    ErrorCode? CommitOf(long offset, LeaderEpoch epoch);

    /// <inheritdoc cref="PartitionLog.BeginVerification"/>
    ErrorCode BeginVerification(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, out VerificationGuard guard);

    /// <inheritdoc cref="PartitionLog.ActiveProducers"/>
    IReadOnlyList<ProducerInfo> ActiveProducers();

    // Reading

    /// <summary>
    /// Reads batches that are on this node. Errors: OFFSET_MOVED_TO_TIERED_STORAGE (<see cref="ReadTierAsync"/> has them),
    /// OFFSET_OUT_OF_RANGE, KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE, NOT_LEADER_OR_FOLLOWER.
    /// </summary>
    ValueTask<PartitionRead> ReadAsync(in ReadRange range);

    /// <summary>
    /// Reads batches that only the tier has, which may take as long as the store does (see <see cref="TierRead"/>). Errors:
    /// OFFSET_OUT_OF_RANGE if the log start has passed them, REQUEST_TIMED_OUT after a cancellation, and others after which clients try
    /// again.
    /// </summary>
    ValueTask<PartitionRead> ReadTierAsync(ReadRange range, CancellationToken cancellation);

    /// <summary>Reads as <see cref="ReadAsync"/> does, for a caller whose thread may wait for the disk.</summary>
    PartitionRead ReadBlocking(in ReadRange range);

    /// <summary>Returns the bytes between two offsets, for fetches with a minimum size. Cold records reach any minimum.</summary>
    long BytesBetween(long from, long to);

    /// <summary>Gets a value that is equal for partitions whose blocking work runs on the same threads.</summary>
    object Disk { get; }

    /// <summary>Runs work that waits for the disk of the partition, such as copying the records of a read.</summary>
    Task RunBlockingAsync(DirectoryThreads threads, Action work);

    // Offsets

    /// <summary>Gets the first offset that can be read, from this node or from the tier.</summary>
    long LogStartOffset { get; }

    /// <summary>Gets the size of the log on the disk.</summary>
    long SizeInBytes { get; }

    /// <summary>Gets the offset of the next record.</summary>
    long LogEndOffset { get; }

    /// <summary>Gets the offset below which records are committed.</summary>
    long HighWatermark { get; }

    /// <inheritdoc cref="PartitionState.HighWatermarkAfterFlush"/>
    long HighWatermarkAfterFlush { get; }

    /// <summary>
    /// Gets the offset below which a <c>read_committed</c> consumer may read: the high watermark or the start of the first open
    /// transaction.
    /// </summary>
    long LastStableOffset { get; }

    /// <inheritdoc cref="PartitionState.HasCommittedEpochStart"/>
    bool HasCommittedEpochStart { get; }

    /// <summary>Returns the leader epoch of the record before an offset, or the first epoch if that is deleted; -1 if there never was one.</summary>
    LeaderEpoch EpochBefore(long offset);

    /// <inheritdoc cref="PartitionLog.EndOffsetForEpoch"/>
    EpochStart? EndOffsetForEpoch(LeaderEpoch epoch);

    /// <summary>Finds the first record at or after a timestamp, or one of the <see cref="SpecialOffsets"/>, committed or not.</summary>
    /// <remarks>The cancellation ends the wait for the tier, with REQUEST_TIMED_OUT.</remarks>
    ValueTask<FoundOffset> FindOffsetAsync(long timestamp, DirectoryThreads threads, CancellationToken cancellation);

    /// <summary>
    /// Advances the log start offset to <paramref name="before"/>, which may be at most the high watermark; -1 stands for it. The new
    /// offset is durable after <see cref="PersistLogStart"/>. Refused as a batch is, unless clients write the partition.
    /// </summary>
    ErrorCode DeleteRecords(long before);

    /// <summary>As <see cref="DeleteRecords"/>, for the mirror of the partition, and whatever its cleanup policy.</summary>
    ErrorCode TrimCopied(long before, LeaderEpoch epoch);

    /// <inheritdoc cref="PartitionLog.PersistLogStart"/>
    ErrorCode PersistLogStart();

    // Replicas

    /// <summary>Gets <c>min.insync.replicas</c> of the topic.</summary>
    int MinInSyncReplicas { get; }

    /// <summary>Gets whether other brokers have replicas.</summary>
    bool HasOtherReplicas { get; }

    /// <inheritdoc cref="PartitionState.HasKafkaReplica"/>
    bool HasKafkaReplica { get; }

    /// <inheritdoc cref="PartitionState.HasEnoughAfterAppend"/>
    bool HasEnoughAfterAppend { get; }

    /// <inheritdoc cref="PartitionState.HasEnoughInSync"/>
    bool HasEnoughInSync(int minInSyncReplicas);

    /// <summary>Returns whether a broker is in the committed ISR.</summary>
    bool IsInSync(int broker);

    /// <inheritdoc cref="PartitionState.LowestLogStart"/>
    long LowestLogStart { get; }

    /// <inheritdoc cref="PartitionState.FollowerInRack"/>
    BrokerId? FollowerInRack(string rack, string listener, long offset);

    /// <summary>
    /// Returns whether a node may fetch as a follower (<see cref="PartitionState.CheckFollower"/>), and the leader epoch for
    /// <see cref="FollowerFetched"/>.
    /// </summary>
    ErrorCode CheckFollower(int follower, int clientEpoch, out LeaderEpoch leaderEpoch);

    /// <summary>
    /// Called when a follower's fetch was read and the follower has not diverged: it has all records below the fetch offset. May advance
    /// the high watermark, and requests that the follower joins the ISR once it has caught up. Returns NOT_LEADER_OR_FOLLOWER if the leader
    /// epoch has changed since the fetch was checked, or if the follower has restarted since it was sent.
    /// </summary>
    ErrorCode FollowerFetched(in FollowerFetch fetch, LeaderEpoch leaderEpoch);

    /// <summary>
    /// Gets the fetches of followers, which wait until the log grows, or the leader or the state of the log changes. A new high watermark
    /// does not wake them.
    /// </summary>
    Watchers FollowerWatchers { get; }
}
