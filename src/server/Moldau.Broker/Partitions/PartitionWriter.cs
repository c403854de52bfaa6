using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Storage;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Partitions;

/// <summary>Appends and deletes the records of a partition that this node leads. Thread-safe.</summary>
internal sealed class PartitionWriter(HostedPartition partition, GuardedState shared)
{
    private readonly PartitionLog log = partition.Log;
    private readonly PartitionState state = shared.State;

    /// <summary>Gets the appends to the disk that are not durable yet, in which the slow appends of producers wait for room.</summary>
    public AppendBacklog Backlog => log.Directory.Io.Backlog;

    /// <summary>Returns whether an append may wait for the disk: it is the first one to the log, it reads, or the disk is behind.</summary>
    public bool IsAppendSlow(ReadOnlySpan<byte> batches) => log.IsAppendSlow(batches);

    /// <summary>
    /// Appends a batch of a client as the leader. Returns <see cref="ErrorCode.NotLeaderOrFollower"/> if this node is not the leader. The
    /// log then notifies <see cref="LogEvents"/>, which advances the high watermark at once or after the flush.
    /// </summary>
    public AppendResult Append(
        Memory<byte> records,
        AppendOrigin origin,
        short produceVersion,
        VerificationGuard? guard = null,
        short transactionVersion = 0,
        IRecordCheck? check = null
    )
    {
        while (true)
        {
            var epoch = new LeaderEpoch(shared.LeadingEpoch);
            AppendResult result = Append(
                records,
                new AppendContext(epoch, origin, produceVersion)
                {
                    Guard = guard,
                    TransactionVersion = transactionVersion,
                    Check = check,
                }
            );
            // The log refuses the append if another epoch has begun meanwhile, in which this node may also lead.
            if (result.Error != ErrorCode.NotLeaderOrFollower || SettledLeadingEpoch() == epoch)
                return result;
        }
    }

    /// <summary>As the other overload, in a given leader epoch: returns NOT_LEADER_OR_FOLLOWER in any other.</summary>
    public AppendResult Append(Memory<byte> records, in AppendContext context)
    {
        if (context.LeaderEpoch < 0 || shared.LeadingEpoch != context.LeaderEpoch)
            return AppendResult.Refusal(ErrorCode.NotLeaderOrFollower);
        if (context.Origin == AppendOrigin.Client && partition.Check(ReplicaUse.Append, records.Span) is { IsRefused: true } verdict)
            return AppendResult.Refusal(verdict.Error) with { Reason = verdict.Reason };
        AppendResult result = log.AppendAsLeader(records, context);
        partition.Traffic.Appended(records.Length, result);
        return result;
    }

    /// <summary>As <see cref="PartitionLog.AppendCopied"/>, if this node leads in the epoch. May wait for the disk.</summary>
    public AppendResult AppendCopied(ReadOnlyMemory<byte> records, LeaderEpoch epoch, WriteMode mode)
    {
        if (epoch < 0 || shared.LeadingEpoch != epoch)
            return AppendResult.Refusal(ErrorCode.NotLeaderOrFollower);
        AppendResult result = log.AppendCopied(records, epoch, mode);
        long count = 0;
        for (var walk = new RecordBatchEnumerator(records.Span); walk.MoveNext(); )
            count += walk.Current.Count ?? 0;
        partition.Traffic.Appended(records.Length, result, count);
        return result;
    }

    /// <inheritdoc cref="PartitionLog.BeginVerification"/>
    public ErrorCode BeginVerification(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, out VerificationGuard guard) =>
        log.BeginVerification(producer, epoch, sequence, hasOwnEpoch, out guard);

    /// <inheritdoc cref="PartitionLog.ActiveProducers"/>
    public IReadOnlyList<ProducerInfo> ActiveProducers() => log.ActiveProducers();

    /// <summary>
    /// Advances the log start offset to <paramref name="before"/>, which may be at most the high watermark; -1 stands for it. The new
    /// offset is durable after <see cref="PersistLogStart"/>. Refused as a batch is, unless clients write the partition.
    /// </summary>
    public ErrorCode DeleteRecords(long before)
    {
        if (partition.CheckLeader(-1) is not ErrorCode.None and var error)
            return error;
        if (partition.Check(ReplicaUse.Change) is { IsRefused: true } verdict)
            return verdict.Error;
        if (partition.Config is { Compact: true, Delete: false })
            return ErrorCode.PolicyViolation;
        if (before == SpecialOffsets.Latest)
            before = partition.HighWatermark;
        return before < 0 ? ErrorCode.OffsetOutOfRange : log.DeleteRecords((Offset)before);
    }

    /// <summary>As <see cref="DeleteRecords"/>, for the mirror of the partition, and whatever its cleanup policy.</summary>
    public ErrorCode TrimCopied(long before, LeaderEpoch epoch) =>
        partition.CheckLeader(epoch) is not ErrorCode.None and var error ? error : log.DeleteRecords((Offset)before);

    /// <inheritdoc cref="PartitionLog.PersistLogStart"/>
    public ErrorCode PersistLogStart() => log.PersistLogStart();

    /// <summary>
    /// Returns whether all records below an offset, appended in a leader epoch, are committed: NONE, or the error with which a wait for it
    /// ends. Null if that is not decided yet.
    /// </summary>
    public ErrorCode? CommitOf(long offset, LeaderEpoch epoch)
    {
        lock (shared.Gate)
        {
            // The epoch first: after another leader, the high watermark may have passed other records at the same offsets. An epoch in
            // which this node still leads, as after a reassignment, changes nothing.
            if (partition.Check(ReplicaUse.Finish).IsRefused || !state.IsLeader || epoch < state.LeadingSince)
                return ErrorCode.NotLeaderOrFollower;
            if (state.HighWatermark >= offset)
                return partition.Damage.WasGivenUp(offset - 1, epoch) ? ErrorCode.KafkaStorageError : ErrorCode.None;
            return partition.Check(ReplicaUse.Wait) is { IsRefused: true } verdict ? verdict.Error : null;
        }
    }

    // Waits for a change of the epoch that is being applied.
    private int SettledLeadingEpoch()
    {
        lock (shared.Gate)
            return shared.LeadingEpoch;
    }
}
