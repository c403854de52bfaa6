using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents the state machine of one partition of a coordinator's topic. Pure: requests and the time go in, a
/// <see cref="CoordinatorResult"/> comes out. Not thread-safe; one loop owns it.
/// </summary>
/// <remarks>
/// Durable state is the sum of the replayed records: only <see cref="Replay"/> and <see cref="ReplayEndTransaction"/> change it. State that
/// may be lost with the shard, such as parked requests and sessions, is changed by the operations themselves.
/// </remarks>
public interface ICoordinatorShard
{
    /// <summary>Gets the undo log that covers everything <see cref="Replay"/> changes.</summary>
    UndoLog Undo { get; }

    /// <summary>Gets an estimate of the memory that the durable state takes, in bytes. Takes constant time.</summary>
    long StateBytes => 0;

    /// <summary>Applies a record to the durable state: while the partition is loaded, and before a new record is appended.</summary>
    /// <param name="offset">The record's offset.</param>
    /// <param name="producer">The producer of the transaction that the record is part of, or <see cref="ProducerId.None"/>.</param>
    /// <param name="record">The record.</param>
    void Replay(long offset, ProducerId producer, CoordinatorRecord record);

    /// <summary>Called while the partition is loaded, for offsets whose records were damaged and have been given up.</summary>
    void ReplayGap() { }

    /// <summary>Applies a transaction marker. Only topics that clients write to in transactions have them.</summary>
    void ReplayEndTransaction(long offset, ProducerId producer, bool committed) { }

    /// <summary>
    /// Called with the high watermark before records are loaded, before a request or a timer is handled, and when it has risen to the end
    /// of the last write, however long that takes: all records below it are committed. Returns what follows from that; null for nothing.
    /// What a record asks of other nodes begins here, and not when it is appended: it may be lost until then. The result is ignored before
    /// <see cref="OnLoaded"/>.
    /// </summary>
    CoordinatorResult? OnCommitted(long nowMs, long offset) => null;

    /// <summary>Called when the metadata has changed. <see cref="IShardContext.Cluster"/> is the new one. Returns null for nothing.</summary>
    CoordinatorResult? OnClusterChanged(long nowMs, ClusterChange change) => null;

    /// <summary>Called when all records have been replayed, before the first operation. Sets the first timers.</summary>
    CoordinatorResult OnLoaded(long nowMs);

    /// <summary>
    /// Called after the last operation. Answers every parked request with NOT_COORDINATOR. Records of the result are not written.
    /// </summary>
    CoordinatorResult OnUnloaded(long nowMs);

    /// <summary>Handles a timer whose deadline has come.</summary>
    CoordinatorResult OnTimer(long nowMs, TimerKey timer);
}
