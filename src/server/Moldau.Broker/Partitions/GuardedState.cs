using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Holds the replication state that the parts of a <see cref="HostedPartition"/> share: with its lock, and with copies of the values that
/// requests read without the lock.
/// </summary>
internal sealed class GuardedState
{
    private readonly PartitionLog log;
    private readonly ReplicationServices replication;
    private long highWatermark;
    private volatile int leadingEpoch;
    private volatile bool hasEnoughAfterAppend;

    public GuardedState(PartitionState state, PartitionLog log, ReplicationServices replication)
    {
        (State, this.log, this.replication) = (state, log, replication);
        // In this order, because the log may flush meanwhile.
        Offset flushed = log.FlushedOffset;
        state.LogOpened(log.LogStartOffset, log.LogEndOffset, flushed, log.HighWatermark);
        Publish();
    }

    /// <summary>Gets the lock of the state. It is never held during IO; the log has its own lock.</summary>
    public Lock Gate { get; } = new();

    public PartitionState State { get; }

    public long HighWatermark => Volatile.Read(ref highWatermark);

    /// <summary>Gets the epoch in which this node leads; -1 if it does not.</summary>
    public int LeadingEpoch => leadingEpoch;

    /// <inheritdoc cref="PartitionState.HasEnoughAfterAppend"/>
    public bool HasEnoughAfterAppend => hasEnoughAfterAppend;

    /// <summary>Gets whether the log lacks the high watermark, because its disk hangs within a write. The end of the write repeats it.</summary>
    public bool IsLogBehind { get; private set; }

    /// <summary>Gets the time. A partition without other replicas does not depend on it, so that its appends need not read the clock.</summary>
    public long NowMs => State.HasFollowers ? replication.NowMs : 0;

    /// <summary>Updates the copies, with the lock held. Returns true, so that callers can append it to the condition for a change.</summary>
    public bool Publish()
    {
        hasEnoughAfterAppend = State.HasEnoughAfterAppend;
        leadingEpoch = State.IsLeader ? State.LeaderEpoch : LeaderEpoch.None;
        // The log first: a client that sees the new high watermark may delete records up to it at once, and the log must accept that.
        IsLogBehind = !log.SetHighWatermark(State.HighWatermark);
        Volatile.Write(ref highWatermark, State.HighWatermark);
        return true;
    }
}
