using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents a partition as handlers, share groups and coordinators see it: without its log, and without the place of its records.
/// Thread-safe. No member waits for the disk on the caller's thread unless it says so.
/// </summary>
internal interface IPartition
{
    TopicPartition Name { get; }

    /// <summary>Gets the configuration of the topic.</summary>
    LogConfig Config { get; }

    /// <summary>Gets the part that appends and deletes records as the leader.</summary>
    PartitionWriter Writer { get; }

    /// <summary>Gets the part that reads records and finds offsets.</summary>
    PartitionReader Reader { get; }

    /// <summary>Gets the part that tracks the followers and the ISR.</summary>
    PartitionReplicas Replicas { get; }

    /// <summary>Gets the part that passes the leadership on.</summary>
    PartitionSuccession Succession { get; }

    /// <summary>Gets the memory budget of the node, for work that reads records into memory.</summary>
    MemoryBudget Memory { get; }

    /// <summary>Gets the counts of what was written and read.</summary>
    PartitionTraffic Traffic { get; }

    // Availability

    /// <summary>
    /// Returns whether the replica may be used in some way, and otherwise why not. Takes no lock. Admitting and appending also depend on
    /// the batch and its producer.
    /// </summary>
    ReplicaVerdict Check(ReplicaUse use, ReadOnlySpan<byte> batch = default, string? transactionalId = null);

    /// <summary>Gets what readers need to know about damaged records.</summary>
    ReplicaDamage Damage { get; }

    (BrokerId Leader, LeaderEpoch Epoch) Leadership { get; }

    /// <summary>Gets the epoch in which this node leads, and <see cref="Moldau.Replication.PartitionState.InSyncSince"/>; null if it does not.</summary>
    (LeaderEpoch Epoch, int InSyncSince)? Leading { get; }

    /// <inheritdoc cref="PartitionState.CheckLeader"/>
    ErrorCode CheckLeader(int clientEpoch, bool leaderOnly = true);

    /// <summary>
    /// Gets the requests and sessions that wait until the high watermark, the log start, the leader or the state of the log changes.
    /// Requests never resume on the stack of the caller that wakes them, but through the <see cref="ActionQueue"/> or the scheduler.
    /// </summary>
    Watchers Watchers { get; }

    // Blocking work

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
}
