using System.Collections.Immutable;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Assigns the offsets of all records that this node appends as the quorum's leader, and holds the controller's batches until the raft loop
/// writes them in the same order. Assigning the offsets here lets the controller replay its records before they are written. Open in one
/// epoch at a time. Bounded and thread-safe.
/// </summary>
/// <param name="nowMs">Returns the current time.</param>
/// <param name="appended">Called after each append.</param>
internal sealed class BatchAccumulator(Func<long> nowMs, Action appended)
{
    private readonly Lock gate = new();
    private List<EncodedBatch> pending = [];
    private int epoch = -1;
    private bool isOpen;
    private long nextOffset;
    private long lastControlOffset = -1;
    private long pendingBytes;

    /// <summary>Gets whether the bounds allow another append.</summary>
    public bool HasRoom
    {
        get
        {
            lock (gate)
                return pending.Count < Raft.Limits.PendingBatches && pendingBytes < Raft.Limits.PendingBytes;
        }
    }

    /// <summary>
    /// Opens the accumulator for an epoch that this node leads. Returns the offset of the control records that start the epoch; they
    /// precede all other records.
    /// </summary>
    /// <param name="newEpoch">The epoch.</param>
    /// <param name="endOffset">The end offset of the log.</param>
    /// <param name="controlRecords">The number of control records.</param>
    public long Open(int newEpoch, long endOffset, int controlRecords)
    {
        lock (gate)
        {
            Invariant.That(newEpoch > epoch || (newEpoch == epoch && !isOpen));
            _ = Drain();
            // Control records of an earlier leadership may have been truncated.
            (epoch, nextOffset, lastControlOffset, isOpen) = (newEpoch, endOffset + controlRecords, -1, true);
            return endOffset;
        }
    }

    /// <summary>
    /// Closes the accumulator because this node does not lead. Pending batches are dropped: nobody has been told that they are committed.
    /// </summary>
    public void Close(int newEpoch)
    {
        lock (gate)
        {
            _ = Drain();
            (epoch, isOpen) = (newEpoch, false);
        }
    }

    /// <summary>Returns the offset of the next appended record; null when this node does not lead in that epoch.</summary>
    public long? NextOffset(int leaderEpoch)
    {
        lock (gate)
            return isOpen && epoch == leaderEpoch ? nextOffset : null;
    }

    /// <summary>Encodes records at the next offsets without reserving the offsets.</summary>
    /// <exception cref="NotLeaderException">This node does not lead in that epoch.</exception>
    /// <exception cref="MetadataBatchTooLargeException">The records do not fit into a batch.</exception>
    /// <exception cref="MessageVersionException">A record cannot be encoded.</exception>
    public PreparedAppend Prepare(int leaderEpoch, IReadOnlyList<MetadataRecord> records, bool isAtomic)
    {
        long baseOffset;
        lock (gate)
        {
            Check(leaderEpoch);
            baseOffset = nextOffset;
        }

        return new PreparedAppend(leaderEpoch, records, MetadataBatches.Encode(records, baseOffset, leaderEpoch, nowMs(), isAtomic));
    }

    /// <summary>Appends prepared records. No other append may have happened since <see cref="Prepare"/>.</summary>
    /// <exception cref="NotLeaderException">This node no longer leads in that epoch.</exception>
    /// <exception cref="QuorumBusyException">Too many batches are pending.</exception>
    /// <exception cref="OffsetTakenException">Control records have been appended since <see cref="Prepare"/>.</exception>
    public void Append(PreparedAppend prepared)
    {
        lock (gate)
        {
            Check(prepared.Epoch);
            if (!HasRoom)
                throw new QuorumBusyException();
            if (prepared.BaseOffset <= lastControlOffset)
                throw new OffsetTakenException(prepared.BaseOffset);
            Invariant.That(prepared.BaseOffset == nextOffset);
            pending.AddRange(prepared.Batches);
            pendingBytes += prepared.SizeInBytes;
            nextOffset = prepared.LastOffset + 1;
        }

        appended();
    }

    /// <summary>Appends raft's own records as one batch. Does nothing if this node no longer leads in that epoch.</summary>
    public void AppendControl(int leaderEpoch, ImmutableArray<ControlRecord> records)
    {
        lock (gate)
        {
            if (!isOpen || epoch != leaderEpoch)
                return;
            pending.Add(
                new EncodedBatch(nextOffset, records.Length, ControlRecordCodec.Encode(nextOffset, epoch, nowMs(), records))
                {
                    Control = records,
                }
            );
            nextOffset += records.Length;
            lastControlOffset = nextOffset - 1;
        }

        appended();
    }

    /// <summary>Removes and returns the pending batches, in order.</summary>
    public List<EncodedBatch> Drain()
    {
        lock (gate)
        {
            List<EncodedBatch> batches = pending;
            (pending, pendingBytes) = ([], 0);
            return batches;
        }
    }

    private void Check(int leaderEpoch)
    {
        if (!isOpen || epoch != leaderEpoch)
            throw new NotLeaderException(leaderEpoch, epoch);
    }
}
