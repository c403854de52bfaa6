using System.Collections.Immutable;
using Moldau.Broker.Controllers;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Transport;
using Moldau.Replication;
using Moldau.Storage;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents a replica on this node: the log, the replication state, and the requests that wait for the partition. Thread-safe: a lock
/// guards the state and is never held during IO; the log has its own lock. Requests see it as an <see cref="IPartition"/>.
/// </summary>
internal sealed class HostedPartition : IPartition
{
    private readonly Lock gate = new();
    private readonly PartitionState state;
    private readonly ReplicationServices replication;
    private readonly BrokerId self;
    private long highWatermark;
    private PartitionRegistration? applied;

    // The epoch in which this node leads; -1 if it does not.
    private int leadingEpoch = -1;
    private bool isLogBehind;
    private volatile bool isGone,
        isSuspended,
        isFreshCopy,
        hasEnoughAfterAppend = true;

    public HostedPartition(
        TopicPartition name,
        Uuid topicId,
        PartitionLog log,
        BrokerId self,
        bool countsFlushedOnly,
        ReplicationServices? replication = null
    )
    {
        Name = name;
        TopicId = topicId;
        Log = log;
        Damage = new ReplicaDamage(log);
        this.self = self;
        this.replication = replication ?? ReplicationServices.None;
        state = new PartitionState(self, countsFlushedOnly, this.replication.Brokers, this.replication.LagMs);
        lock (gate)
        {
            // In this order, because the log may flush meanwhile.
            Offset flushed = log.FlushedOffset;
            state.LogOpened(log.LogStartOffset, log.LogEndOffset, flushed, log.HighWatermark);
            Publish();
        }
    }

    public TopicPartition Name { get; }

    public Uuid TopicId { get; }

    public PartitionLog Log { get; }

    /// <summary>Gets or sets the records in the tier; null if the topic has none, or this node has no store.</summary>
    public IRemotePart? Remote
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public PartitionTraffic Traffic { get; } = new();

    public ReplicaDamage Damage { get; }

    /// <summary>Gets whether the log is a new one, created because the directory of the replica is gone.</summary>
    public bool IsReplacement { get; init; }

    /// <summary>Gets the mark of a log that has come back with a volume; null for other logs, and once the mark is removed.</summary>
    public ReplicaMark? ReturnMark
    {
        get => field is { IsSet: true } ? field : null;
        init;
    }

    /// <inheritdoc cref="LogStore.Uncompared"/>
    public MarkedReplicas? Uncompared { get; init; }

    /// <summary>Gets whether the log may be of another history than the other replicas.</summary>
    public bool IsHistoryUnknown => Uncompared?.Find(TopicId, Name.Partition) is not null;

    /// <summary>Gets or sets the offset from which this run knows the records to be kept elsewhere.</summary>
    public long KeptFrom { get; set; } = long.MaxValue;

    /// <summary>Gets whether only the schema registry may produce.</summary>
    public bool IsOfRegistry { get; init; }

    public LogConfig Config => Log.Config;

    public bool IsOffline => Log.Directory.IsOffline;

    public bool IsHanging => Log.Directory.IsHanging;

    public bool IsAppendSlow => Log.IsAppendSlow;

    public AppendBacklog Backlog => Log.Directory.Io.Backlog;

    public object Disk => Log.Directory;

    public long LogStartOffset => Log.LogStartOffset;

    public long SizeInBytes => Log.SizeInBytes;

    public long LogEndOffset => Log.LogEndOffset;

    /// <summary>Gets or sets <c>min.insync.replicas</c> of the topic.</summary>
    public int MinInSyncReplicas
    {
        get
        {
            lock (gate)
                return state.MinInSyncReplicas;
        }
        set
        {
            lock (gate)
            {
                state.Require(value, NowMs);
                ExcludeReplicas(NowMs);
                Publish();
            }

            Watchers.Wake();
        }
    }

    public Watchers Watchers { get; } = new();

    public Watchers FollowerWatchers { get; } = new();

    public bool IsGone => isGone;

    public long HighWatermark => Volatile.Read(ref highWatermark);

    public long LastStableOffset => Math.Min(HighWatermark, Log.LastStableOffset);

    public (BrokerId Leader, LeaderEpoch Epoch) Leadership
    {
        get
        {
            lock (gate)
                return (state.Leader, state.LeaderEpoch);
        }
    }

    public (LeaderEpoch Epoch, int InSyncSince)? Leading
    {
        get
        {
            lock (gate)
                return state.IsLeader ? (state.LeaderEpoch, state.InSyncSince) : null;
        }
    }

    public Standing Standing => applied is { } known && replication.Peers is { } peers ? peers.StandingOf(known) : Standing.Current;

    /// <inheritdoc cref="PartitionState.InSyncFollowers"/>
    public BrokerId[]? InSyncFollowers()
    {
        lock (gate)
            return state.InSyncFollowers();
    }

    public ErrorCode CheckLeader(int clientEpoch, bool leaderOnly = true)
    {
        lock (gate)
            return state.CheckLeader(clientEpoch, leaderOnly);
    }

    public ErrorCode CheckFollower(int follower, int clientEpoch, out LeaderEpoch leaderEpoch)
    {
        lock (gate)
        {
            leaderEpoch = state.LeaderEpoch;
            return state.CheckFollower(new BrokerId(follower), clientEpoch);
        }
    }

    public ErrorCode FollowerFetched(in FollowerFetch fetch, LeaderEpoch leaderEpoch)
    {
        try
        {
            FollowerFetchResult result;
            lock (gate)
            {
                result = state.FollowerFetched(fetch, leaderEpoch, NowMs);
                if (result.HasAdvanced || result.Change is not null)
                    Publish();
            }

            if (result.HasAdvanced || result.HasNewLogStart)
                Watchers.Wake();
            if (result.Change is { } change)
                replication.RequestIsr(this, change);
            return result.Error;
        }
        catch (OutOfMemoryException failure)
        {
            // A change of the ISR may be pending without a request, which blocks all later ones.
            Log.Directory.Halt(failure);
            throw;
        }
    }

    /// <summary>
    /// Requests that lagging followers leave the ISR, and advances the high watermark if it has waited for one that can no longer join.
    /// Called periodically, and when other brokers or the demotions have changed.
    /// </summary>
    public void ReviewFollowers()
    {
        IsrChange? change;
        bool hasAdvanced;
        lock (gate)
        {
            // Followers cannot fetch from a failed log directory. Without them in the ISR, no other leader could be elected.
            if (isGone || !state.HasFollowers || Log.Directory.IsOffline)
                return;
            change = state.RemoveLagging(NowMs);
            hasAdvanced = (ExcludeReplicas(NowMs) | state.FollowersReviewed(NowMs)) && Publish();
        }

        if (hasAdvanced)
            Watchers.Wake();
        if (change is not null)
            replication.RequestIsr(this, change);
    }

    /// <summary>Called when the controller has committed a change of the ISR.</summary>
    public void IsrAccepted(IsrChange change, LeaderEpoch leaderEpoch, int partitionEpoch, IReadOnlyList<BrokerId> isr)
    {
        lock (gate)
        {
            state.IsrAccepted(change, leaderEpoch, partitionEpoch, isr, NowMs);
            Log.HasReplicaOutOfSync = state.HasReplicaOutOfSync;
            Publish();
        }

        Watchers.Wake();
    }

    /// <summary>Called when the controller has refused a change of the ISR. Returns whether to request it again.</summary>
    public bool IsrRefused(IsrChange change, ErrorCode error)
    {
        lock (gate)
        {
            bool isRepeated = state.IsrRefused(change, error);
            Publish();
            return isRepeated && !isGone;
        }
    }

    /// <inheritdoc cref="PartitionState.KeepsUp"/>
    public bool KeepsUp(int follower, long withinMs)
    {
        lock (gate)
            return state.KeepsUp(new BrokerId(follower), NowMs, withinMs);
    }

    public bool IsInSync(int broker)
    {
        lock (gate)
            return state.Isr.Contains(new BrokerId(broker));
    }

    /// <summary>
    /// Gets whether the whole log was copied from the current leader, and this replica has yet to join the ISR. Until then that leader
    /// keeps the tombstones and markers that the copy needs (docs/adr/0017).
    /// </summary>
    public bool IsFreshCopy => isFreshCopy;

    /// <summary>Gets whether this replica could be elected, as far as its metadata tell.</summary>
    public bool IsCandidate => applied?.IsCandidate(self) != false;

    /// <summary>Called when the log is empty, and is copied from the leader of an epoch. Ignored if a later epoch has begun.</summary>
    public void CopyBegins(LeaderEpoch leaderEpoch)
    {
        lock (gate)
            isFreshCopy |= state.LeaderEpoch == leaderEpoch;
    }

    public BrokerId? FollowerInRack(string rack, string listener, long offset)
    {
        lock (gate)
            return state.FollowerInRack(rack, listener, (Offset)offset);
    }

    public bool HasCommittedEpochStart
    {
        get
        {
            lock (gate)
                return state.HasCommittedEpochStart;
        }
    }

    public long LowestLogStart
    {
        get
        {
            lock (gate)
                return state.LowestLogStart(Log.LogStartOffset);
        }
    }

    public bool HasEnoughInSync(int minInSyncReplicas)
    {
        lock (gate)
            return state.HasEnoughInSync(minInSyncReplicas);
    }

    // A broker that may have been replaced may also have missed a promotion. Its append sends the producer to the leader.
    public ErrorCode CheckProducer(string? transactionalId, ReadOnlySpan<byte> batch) =>
        Config.WriteMode == WriteMode.Mirror && leadingEpoch >= 0 && Standing != Standing.Doubtful ? ErrorCode.PolicyViolation
        : IsOfRegistry && !(transactionalId == RegistryTopic.TransactionalId && UnvalidatedBatch.IsTransactional(batch))
            ? ErrorCode.InvalidRecord
        : ErrorCode.None;

    /// <summary>
    /// Appends a batch of a client as the leader. Returns <see cref="ErrorCode.NotLeaderOrFollower"/> if this node is not the leader. The
    /// log then notifies <see cref="LogEvents"/>, which calls <see cref="Appended"/>, and <see cref="Flushed"/> after the flush; these
    /// advance the high watermark.
    /// </summary>
    public AppendResult Append(
        Memory<byte> records,
        AppendOrigin origin,
        short produceVersion,
        VerificationGuard? guard = null,
        short transactionVersion = 0
    )
    {
        while (true)
        {
            var epoch = new LeaderEpoch(Volatile.Read(ref leadingEpoch));
            AppendResult result = Append(
                records,
                new AppendContext(epoch, origin, produceVersion) { Guard = guard, TransactionVersion = transactionVersion }
            );
            // The log refuses the append if another epoch has begun meanwhile, in which this node may also lead.
            if (result.Error != ErrorCode.NotLeaderOrFollower || SettledLeadingEpoch() == epoch)
                return result;
        }
    }

    public AppendResult Append(Memory<byte> records, in AppendContext context)
    {
        if (context.LeaderEpoch < 0 || Volatile.Read(ref leadingEpoch) != context.LeaderEpoch)
            return AppendResult.Refusal(ErrorCode.NotLeaderOrFollower);
        if (context.Origin == AppendOrigin.Client && Standing == Standing.Doubtful)
            return AppendResult.Refusal(ErrorCode.NotLeaderOrFollower);
        if (context.Origin == AppendOrigin.Client && Damage.MustWait(records.Span))
            return AppendResult.Refusal(ErrorCode.KafkaStorageError);
        AppendResult result = Log.AppendAsLeader(records, context);
        Traffic.Appended(records.Length, result);
        return result;
    }

    public AppendResult AppendCopied(ReadOnlyMemory<byte> records, LeaderEpoch epoch, WriteMode mode)
    {
        if (epoch < 0 || Volatile.Read(ref leadingEpoch) != epoch)
            return AppendResult.Refusal(ErrorCode.NotLeaderOrFollower);
        AppendResult result = Log.AppendCopied(records, epoch, mode);
        long count = 0;
        for (var walk = new RecordBatchEnumerator(records.Span); walk.MoveNext(); )
            count += walk.Current.Count ?? 0;
        Traffic.Appended(records.Length, result, count);
        return result;
    }

    public ErrorCode BeginVerification(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, out VerificationGuard guard) =>
        Log.BeginVerification(producer, epoch, sequence, hasOwnEpoch, out guard);

    public IReadOnlyList<ProducerInfo> ActiveProducers() => Log.ActiveProducers();

    public ValueTask<PartitionRead> ReadAsync(in ReadRange range) => LocalReads.ReadAsync(Log, range);

    public PartitionRead ReadBlocking(in ReadRange range) => LocalReads.ReadBlocking(Log, range);

    public ValueTask<PartitionRead> ReadTierAsync(ReadRange range, CancellationToken cancellation) =>
        TierAccess.ReadAsync(Log, Remote, range, cancellation);

    public long BytesBetween(long from, long to) =>
        from < to && Log.IsOnlyInTier(from) ? int.MaxValue : Log.BytesBetween((Offset)from, (Offset)to);

    public MemoryBudget Memory => Log.Directory.Memory;

    public Task RunBlockingAsync(DirectoryThreads threads, Action work) => threads.RunAsync(Log.Directory.Path, work);

    public LeaderEpoch EpochBefore(long offset) =>
        offset == 0 ? LeaderEpoch.None : Log.EpochForOffset((Offset)Math.Max(offset - 1, LogStartOffset));

    public EpochStart? EndOffsetForEpoch(LeaderEpoch epoch) => Log.EndOffsetForEpoch(epoch);

    public ValueTask<FoundOffset> FindOffsetAsync(long timestamp, DirectoryThreads threads, CancellationToken cancellation) =>
        OffsetLookups.FindAsync(Log, Remote, timestamp, threads, cancellation);

    public ErrorCode DeleteRecords(long before)
    {
        if (CheckLeader(-1) is not ErrorCode.None and var error)
            return error;
        if (Config is { Compact: true, Delete: false } or { WriteMode: not WriteMode.Clients })
            return Config.WriteMode == WriteMode.Sealed ? ErrorCode.NotLeaderOrFollower : ErrorCode.PolicyViolation;
        if (before == SpecialOffsets.Latest)
            before = HighWatermark;
        return before < 0 ? ErrorCode.OffsetOutOfRange : Log.DeleteRecords((Offset)before);
    }

    public ErrorCode TrimCopied(long before, LeaderEpoch epoch) =>
        CheckLeader(epoch) is not ErrorCode.None and var error ? error : Log.DeleteRecords((Offset)before);

    public ErrorCode PersistLogStart() => Log.PersistLogStart();

    /// <summary>
    /// Gets from where this node continues to fetch; null if it is not a follower, the partition has no leader, the log directory is
    /// offline or hangs, or the replica is suspended (<see cref="ReplicaSuspension"/>).
    /// </summary>
    public FollowerPosition? FollowerPosition
    {
        get
        {
            lock (gate)
            {
                if (isGone || isSuspended || state.IsLeader || state.Leader == BrokerId.None || Log.Directory.IsOffline || Log.IsBlocked)
                    return null;
                return new FollowerPosition(state.Leader, state.LeaderEpoch, Log.LogStartOffset, Log.LogEndOffset, Log.LatestEpoch);
            }
        }
    }

    public bool Follows(LeaderEpoch leaderEpoch)
    {
        lock (gate)
            return !isGone && !state.IsLeader && state.LeaderEpoch == leaderEpoch;
    }

    /// <summary>
    /// Called when the log was truncated for the leader of an epoch. Returns FENCED_LEADER_EPOCH if a later epoch has begun since, which
    /// has read the offsets of the truncated log.
    /// </summary>
    public ErrorCode Truncated(LeaderEpoch leaderEpoch)
    {
        lock (gate)
        {
            if (state.LeaderEpoch != leaderEpoch)
                return ErrorCode.FencedLeaderEpoch;
            state.Truncated(Log.LogEndOffset);
            Publish();
            return ErrorCode.None;
        }
    }

    /// <summary>
    /// Called for each response of the leader of an epoch: takes over its high watermark and log start, as far as this log reaches. Ignored
    /// if this node no longer follows that leader.
    /// </summary>
    public void LeaderReported(long leaderHighWatermark, long leaderLogStart, LeaderEpoch leaderEpoch)
    {
        bool hasAdvanced;
        lock (gate)
        {
            if (state.IsLeader || state.LeaderEpoch != leaderEpoch)
                return;
            state.Appended(Log.LogEndOffset, NowMs);
            hasAdvanced = state.LeaderHighWatermark((Offset)leaderHighWatermark) && Publish();
            if (isFreshCopy && state.LogEnd >= leaderHighWatermark && state.Isr.Contains(self))
                isFreshCopy = false;
        }

        if (leaderLogStart > Log.LogStartOffset)
            Log.DeleteRecords((Offset)Math.Min(leaderLogStart, HighWatermark));
        if (hasAdvanced)
            Watchers.Wake();
    }

    public ErrorCode? CommitOf(long offset, LeaderEpoch epoch)
    {
        lock (gate)
        {
            // The epoch first: after another leader, the high watermark may have passed other records at the same offsets. An epoch in
            // which this node still leads, as after a reassignment, changes nothing.
            if (isGone || !state.IsLeader || epoch < state.LeadingSince)
                return ErrorCode.NotLeaderOrFollower;
            if (state.HighWatermark >= offset)
                return Damage.WasGivenUp(offset - 1, epoch) ? ErrorCode.KafkaStorageError : ErrorCode.None;
            return Log.Directory.IsOffline ? ErrorCode.KafkaStorageError : null;
        }
    }

    public bool HasEnoughAfterAppend => hasEnoughAfterAppend;

    public bool HasKafkaReplica => state.HasKafkaReplica;

    public bool HasOtherReplicas => state.Replicas.Count > 1;

    public long HighWatermarkAfterFlush
    {
        get
        {
            lock (gate)
                return state.HighWatermarkAfterFlush(NowMs);
        }
    }

    /// <summary>
    /// Applies a change of the partition's metadata and wakes the waiting requests, because the leader may have changed. Returns false,
    /// without an effect, if the disk hangs within a write of the log.
    /// </summary>
    public bool Apply(PartitionRegistration registration)
    {
        bool mustFlush = false;
        lock (gate)
        {
            if (registration.PartitionEpoch < state.PartitionEpoch)
                return true;
            var epoch = new LeaderEpoch(registration.LeaderEpoch);
            bool isNewEpoch = epoch != state.LeaderEpoch;
            long nowMs = replication.NowMs;
            // From here on the log refuses what belongs to the previous epoch, so that the new one starts at the log end.
            if (isNewEpoch)
            {
                if (!Log.TryBeginEpoch(epoch, out Offset end))
                    return false;
                state.EpochBegins(end, nowMs);
            }

            isSuspended = registration.DirectoryOf(self) == Uuid.LostDirectory;
            isFreshCopy = isFreshCopy && ContinuesCopy(registration);
            BrokerId[] replicas = IdsOf(registration.Replicas, state.Replicas);
            state.Apply(
                new BrokerId(registration.Leader),
                epoch,
                registration.PartitionEpoch,
                replicas,
                IdsOf(registration.Isr, replicas),
                nowMs
            );
            applied = registration;
            ExcludeReplicas(nowMs);
            Log.HasReplicaOutOfSync = state.HasReplicaOutOfSync;
            Log.IsFollower = !state.IsLeader && HasOtherReplicas;
            if (isNewEpoch && state.IsLeader)
            {
                Log.AssignEpoch(epoch);
                bool isUnclean = registration.RecoveryState == LeaderRecoveryState.Recovering;
                if (isUnclean)
                    state.ElectedUnclean();
                // Only the stored epoch of an unclean election tells a later start that the log is no older copy.
                mustFlush = Log.FlushOnAppend && (state.Flushed < state.LogEnd || isUnclean);
            }

            Publish();
        }

        // The high watermark of the new leader depends on the flush, and an interrupted truncation may have lowered the flushed offset.
        if (mustFlush)
            Log.RequestFlush();
        WakeAll();
        return true;
    }

    /// <summary>Called after an append. Advances the high watermark if it does not depend on flushes.</summary>
    public void Appended()
    {
        bool hasAdvanced;
        lock (gate)
            hasAdvanced = (state.Appended(Log.LogEndOffset, NowMs) | isLogBehind) && Publish();
        if (hasAdvanced)
            Watchers.Wake();
        FollowerWatchers.Wake();
    }

    /// <summary>Called after a flush. Advances the high watermark if it depends on flushes.</summary>
    public void Flushed()
    {
        bool hasAdvanced;
        lock (gate)
        {
            // Read before the log end: otherwise another append and flush in between could make the flushed offset larger than the log end.
            Offset flushed = Log.FlushedOffset;
            long nowMs = NowMs;
            // The flush may include an append for which Appended has not been called yet.
            hasAdvanced = state.Appended(Log.LogEndOffset, nowMs);
            // A truncation may have shortened the log since the offset was read.
            hasAdvanced = (state.FlushedTo(flushed < state.LogEnd ? flushed : state.LogEnd, nowMs) | hasAdvanced) && Publish();
        }

        if (hasAdvanced)
            Watchers.Wake();
    }

    /// <summary>Marks the partition as removed from this node and wakes the waiting requests.</summary>
    public void Retire()
    {
        isGone = true;
        WakeAll();
    }

    /// <summary>Wakes all waiting requests, because the leader has changed or the log directory has failed.</summary>
    public void WakeAll()
    {
        Watchers.Wake();
        FollowerWatchers.Wake();
    }

    // Returns whether the high watermark has advanced.
    private bool ExcludeReplicas(long nowMs)
    {
        if (applied is null || !state.HasFollowers)
            return false;
        DemotionSet demotions = replication.Demotions();
        BrokerId[] excluded = [];
        foreach (int id in applied.Replicas)
        {
            if (applied.DirectoryOf(id) == Uuid.LostDirectory || demotions.KeepsOut(applied, id, state.MinInSyncReplicas))
                excluded = [.. excluded, new BrokerId(id)];
        }

        return state.SetExcluded(excluded, nowMs);
    }

    // Another node may have led in an epoch that was skipped. The entry into the ISR cannot wait for the leader's next response: an idle
    // partition has none.
    private bool ContinuesCopy(PartitionRegistration next) =>
        next.Leader == state.Leader && next.LeaderEpoch <= state.LeaderEpoch + 1 && (state.Isr.Contains(self) || !next.Isr.Contains(self));

    // Most changes keep the replicas, and most ISRs have them all: one array then serves for both.
    private static BrokerId[] IdsOf(ImmutableArray<int> ids, IReadOnlyList<BrokerId> likely)
    {
        BrokerId[] all = [.. ids.Select(static id => new BrokerId(id))];
        return likely is BrokerId[] known && known.AsSpan().SequenceEqual(all) ? known : all;
    }

    // Waits for a change of the epoch that is being applied.
    private int SettledLeadingEpoch()
    {
        lock (gate)
            return leadingEpoch;
    }

    // A partition without other replicas does not depend on the time, so that its appends need not read the clock.
    private long NowMs => state.HasFollowers ? replication.NowMs : 0;

    // Always returns true, so that callers can combine it with the condition that the high watermark has advanced.
    private bool Publish()
    {
        hasEnoughAfterAppend = state.HasEnoughAfterAppend;
        Volatile.Write(ref leadingEpoch, state.IsLeader ? state.LeaderEpoch : LeaderEpoch.None);
        // The log first: a client that sees the new high watermark may delete records up to it at once, and the log must accept that
        // offset.
        // While the disk hangs within a write the log cannot accept it; the end of the write repeats it.
        isLogBehind = !Log.SetHighWatermark(state.HighWatermark);
        Volatile.Write(ref highWatermark, state.HighWatermark);
        return true;
    }
}
