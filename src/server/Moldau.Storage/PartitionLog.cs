using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage;

/// <summary>
/// Represents the log of a partition. Appends, truncations and other changes run one at a time, under a lock that is never held across a
/// flush. Reads and properties take no lock. Every method may be called from any thread, and none waits for the disk unless documented. If
/// the log directory fails, appends and reads return KAFKA_STORAGE_ERROR.
/// </summary>
public sealed class PartitionLog
{
    // Replaced when the log is moved to another directory, with the locks of both states held.
    private volatile LogState log;

    internal PartitionLog(LogState log)
    {
        this.log = log;
        SpaceUse = WellKnown.SpaceUseOf(log.Partition);
        log.Flush.IsOnAppend = log.Directory.FlushPolicy == FlushPolicy.Fsync;
        log.Ticket = new FlushTicket(log, this);
        log.CountProducers();
    }

    /// <summary>Gets topic and partition.</summary>
    public TopicPartition Partition => log.Partition;

    /// <summary>Gets the topic id; zero while it is unknown.</summary>
    public Uuid TopicId => log.TopicId;

    /// <summary>Gets whether the first append is still to come, and blocks for <see cref="PrepareFirstAppend"/>.</summary>
    public bool IsFirstAppendSlow => FirstAppend.IsSlow(log);

    /// <summary>Gets or sets whether the appended records are committed without this replica, so that their flushes are background work.</summary>
    public bool IsCatchingUp
    {
        get => Volatile.Read(ref field) && IsFollower;
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets the directory of the log.</summary>
    public LogDirectory Directory => log.Directory;

    /// <summary>Gets whether records can be appended at present.</summary>
    public bool CanStoreRecords => log.Directory.CanStoreRecords && log.WaitsFor is not { CanStoreRecords: false };

    /// <summary>Gets whether a write hangs on the disk, so that others are refused.</summary>
    public bool IsBlocked => log.IsBlocked;

    /// <summary>Gets the path of the folder.</summary>
    public string FolderPath => log.Folder;

    /// <summary>Gets or sets the configuration. A change applies to the next append.</summary>
    public LogConfig Config
    {
        get => log.Config;
        set
        {
            // Without the lock a move may copy the previous configuration, and a tier is forgotten only by the next retention.
            bool isHeld = TryHold(out HeldLog held);
            bool becomesTiered = value.IsTiered && !log.Config.IsTiered;
            log.Config = value;
            if (becomesTiered)
                log.Directory.LogStartsChanged = true;
            if (!isHeld)
                return;
            using (held)
                held.State.Retention.ForgetTierIfOff();
        }
    }

    /// <summary>Gets the first offset of the whole log, on the disk or in the tier.</summary>
    public Offset LogStartOffset => (Offset)log.LogStartOffset;

    /// <summary>
    /// Gets the leader epoch of the last deleted record; -1 unless a leader is known to have deleted it
    /// (docs/design/replication.md#log-start).
    /// </summary>
    public int StartEpoch => log.StartEpoch;

    /// <summary>Gets the first offset on the disk, below which <see cref="Read"/> returns OFFSET_OUT_OF_RANGE.</summary>
    public Offset LocalStartOffset => (Offset)log.LocalStartOffset;

    /// <summary>Gets the offset of the next record.</summary>
    public Offset LogEndOffset => (Offset)log.End.Offset;

    /// <summary>Gets the offset below which everything is durable, in the segments or in the journal.</summary>
    public Offset FlushedOffset => (Offset)log.Flush.Durable.Offset;

    /// <summary>Gets the high watermark, as last set by the broker.</summary>
    public Offset HighWatermark => (Offset)log.HighWatermark;

    /// <summary>Gets the last stable offset: below it there are no undecided transactions.</summary>
    public Offset LastStableOffset => (Offset)log.LastStableOffset;

    /// <summary>Gets the newest leader epoch; -1 if there is none.</summary>
    public LeaderEpoch LatestEpoch => log.Epochs.Latest;

    /// <summary>Gets the leader epochs and their start offsets.</summary>
    public IReadOnlyList<EpochStart> Epochs => log.Epochs.Entries;

    /// <summary>Gets the size of all segments.</summary>
    public long SizeInBytes => log.SizeInBytes;

    /// <summary>Gets the size of the segments with records that have not been compacted, without the active one.</summary>
    public long UncompactedBytes => log.SegmentsFrom(log.FirstDirty).SkipLast(1).Sum(static segment => (long)segment.Size);

    /// <summary>
    /// Gets or sets whether an assigned replica is not in the ISR. The cleaner then keeps tombstones and transaction markers beyond
    /// <c>delete.retention.ms</c> (docs/design/replication.md#tombstones).
    /// </summary>
    public bool HasReplicaOutOfSync
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets or sets whether a crash may have taken the end of the log, and no other replica has been asked
    /// (docs/design/crash-recovery.md#comparing-tails).
    /// </summary>
    public bool AwaitsComparison
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether another replica decides where the log starts, so that retention does not raise the start.</summary>
    public bool IsFollower
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets the number of expired tombstones and markers that the last cleaning kept for <see cref="HasReplicaOutOfSync"/>.
    /// </summary>
    public long KeptForReplicas
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets the ranges that are known to be damaged, in order. Reads end before them, and fail within them.</summary>
    public IReadOnlyList<DamagedRange> Damage => log.Damage.Ranges;

    /// <summary>Gets whether the state of the producers lacks batches that were damaged when it was built.</summary>
    public bool HasIncompleteProducers => log.Damage.Unapplied is not null;

    /// <summary>Gets the number of segments.</summary>
    public int SegmentCount => log.Segments.Length;

    /// <summary>
    /// Gets or sets whether each append requests a flush, the default with <see cref="FlushPolicy.Fsync"/>. Turned off where replication is
    /// the durability.
    /// </summary>
    public bool FlushOnAppend
    {
        get => log.Flush.IsOnAppend;
        set
        {
            using HeldLog held = Hold();
            held.State.Flush.IsOnAppend = value;
        }
    }

    internal LogState State => log;

    internal SpaceUse SpaceUse { get; }

    /// <summary>Returns whether the append of batches may wait for the disk, and must therefore not run on a socket thread.</summary>
    public bool IsAppendSlow(ReadOnlySpan<byte> batches) =>
        IsFirstAppendSlow || log.Directory.Io.DelaysAppends || AppendReads.AreLikely(log, batches);

    /// <summary>
    /// Appends the batch of a Produce request or a coordinator. The batch is validated outside the lock. Offset, leader epoch and append
    /// time are written into it in place, and it is written with one write.
    /// </summary>
    /// <remarks>Errors: those of <see cref="ProduceValidator"/>, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,
    /// TRANSACTION_COORDINATOR_FENCED, NOT_LEADER_OR_FOLLOWER when the log was closed, KAFKA_STORAGE_ERROR.</remarks>
    public AppendResult AppendAsLeader(Memory<byte> records, in AppendContext context) => GuardedAppends.AsLeader(this, records, context);

    /// <summary>
    /// Appends batches that have offsets and epochs: records that a follower has fetched, or those of the metadata quorum. Several batches
    /// are one write. An incomplete batch at the end is left out.
    /// </summary>
    /// <param name="records">The batches.</param>
    /// <param name="leaderEpoch">
    /// The epoch of the leader from which the records were fetched. Returns FENCED_LEADER_EPOCH if a later one has begun. Batches of a
    /// later epoch, and those after them, are left out: the leader has lost the lead before it sent them, and has replaced its own records.
    /// Behind the replaced ones, their epoch would hide from the next leader that the logs differ. By default, the epoch is not checked.
    /// </param>
    /// <exception cref="RecordFormatException">A batch is damaged, or offsets do not rise. Nothing was appended.</exception>
    /// <exception cref="UnexpectedAppendOffsetException">The first offset is below the log end. Nothing was appended.</exception>
    public AppendResult AppendAsFollower(ReadOnlyMemory<byte> records, int leaderEpoch = int.MaxValue) =>
        GuardedAppends.AsFollower(this, records, leaderEpoch, mode: null);

    /// <summary>
    /// Appends the batches of a mirror, which have their offsets and the leader epoch. The fence against a replaced writer: returns
    /// FENCED_LEADER_EPOCH unless the epoch and the write mode are the current ones, and the first batch begins at the log end.
    /// </summary>
    /// <exception cref="RecordFormatException">A batch is damaged, or offsets do not rise. Nothing was appended.</exception>
    public AppendResult AppendCopied(ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch, WriteMode mode) =>
        GuardedAppends.AsFollower(this, records, leaderEpoch, mode);

    /// <summary>Returns batches from an offset up to an upper bound: the high watermark, the last stable offset, or the log end.</summary>
    /// <param name="from">The first offset. The batch that contains it is returned completely.</param>
    /// <param name="bytesMax">The maximum bytes. The region may end within a batch, but never within the first one.</param>
    /// <param name="upperBound">The offset before which the result ends.</param>
    /// <param name="atLeastOneBatch">Whether to return the first batch even if it exceeds the maximum. Otherwise the result is empty
    /// then.</param>
    /// <param name="mayWait">Whether the read may wait for the disk, and rebuild a damaged index. Otherwise the result tells that this is
    /// needed.</param>
    public LogReadResult Read(Offset from, int bytesMax, Offset upperBound, bool atLeastOneBatch, bool mayWait = true) =>
        GuardedReads.Read(this, new SegmentRead(from, bytesMax, upperBound, atLeastOneBatch, mayWait));

    /// <summary>Has the next reads of the segments between two offsets validated, even if this run has written the batches.</summary>
    public void Distrust(Offset from, Offset before)
    {
        foreach (LogSegment segment in log.SegmentsFrom(from).TakeWhile(each => each.BaseOffset < before))
            segment.Verified.Forget(segment.Size);
    }

    /// <summary>
    /// Returns the offset up to which a <c>read_committed</c> reader may read from another one, as far as damage is concerned: a marker
    /// that was lost before it was applied leaves its transaction undecided.
    /// </summary>
    public long DecidedEnd(Offset from) =>
        log.Damage.Undecided is { } undecided && from < undecided.To ? Math.Max(from, undecided.From) : long.MaxValue;

    /// <summary>Validates the segment with an offset, and adds what it finds to <see cref="Damage"/>. Blocking.</summary>
    public void Inspect(Offset offset) => GuardedReads.Run(this, state => SegmentInspection.Run(state, state.SegmentAt(offset)), false);

    /// <summary>Returns the bytes of batches between two offsets, for fetches with a minimum size.</summary>
    public long BytesBetween(Offset from, Offset to) => GuardedReads.Run(this, state => LogReader.BytesBetween(state, from, to), 0);

    /// <summary>
    /// Returns the aborted transactions within a part of a read result; null if that has to wait for the disk and may not. With an error,
    /// no read_committed consumer may get the records.
    /// </summary>
    public IReadOnlyList<AbortedTransaction>? AbortedTransactions(
        Offset from,
        Offset before,
        in LogReadResult read,
        bool mayWait,
        out ErrorCode error
    )
    {
        error = ErrorCode.None;
        if (read.SizeInBytes == 0)
            return [];
        LogReadResult copy = read;
        return GuardedReads.Run(this, state => LogReader.Aborted(state, from, before, copy, mayWait), [], out error);
    }

    /// <summary>Gets the start offset, without a timestamp (ListOffsets -2).</summary>
    public TimestampedOffset EarliestOffset => new(-1, LogStartOffset, log.Epochs.EpochAt(log.LogStartOffset));

    /// <summary>
    /// Returns the end offset of an epoch, and the epoch that it belongs to (OffsetForLeaderEpoch); null if it is unknown.
    /// </summary>
    public EpochStart? EndOffsetForEpoch(LeaderEpoch epoch) => log.Epochs.EndOffset(epoch, log.End.Offset);

    /// <summary>Returns the leader epoch of an offset; -1 if it is unknown.</summary>
    public LeaderEpoch EpochForOffset(Offset offset) => log.Epochs.EpochAt(offset);

    /// <summary>
    /// Refuses appends and truncations of earlier leader epochs from now on. Returns false, without an effect, if the disk hangs within a
    /// write of the log.
    /// </summary>
    /// <param name="epoch">The new epoch.</param>
    /// <param name="end">The log end, which no such append can change any more.</param>
    public bool TryBeginEpoch(LeaderEpoch epoch, out Offset end)
    {
        end = Offset.None;
        if (!TryHold(out HeldLog held))
            return false;
        using (held)
        {
            Invariant.That(epoch >= held.State.Fence);
            held.State.Fence = epoch;
            end = (Offset)held.State.End.Offset;
            return true;
        }
    }

    /// <summary>
    /// Records that this node leads in an epoch that starts at the log end. The next flush makes it durable, usually with its first
    /// record. A log without new records has nothing to flush when the node stops.
    /// </summary>
    public void AssignEpoch(LeaderEpoch epoch)
    {
        using HeldLog held = Hold();
        held.State.Epochs.Assign(epoch, held.State.End.Offset);
    }

    /// <summary>Sets the topic id of a log whose folder has none. The next flush makes it durable.</summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public void AssignTopicId(Uuid topicId) =>
        Locked(_ =>
        {
            Invariant.That(log.TopicId == Uuid.Zero || log.TopicId == topicId);
            if (log.TopicId == topicId)
                return false;
            Checkpoints.PartitionMetadataFile.Write(log.Files, log.Folder, topicId);
            log.TopicId = topicId;
            log.Flush.HasNewTopicId = log.Flush.HasNewNames = log.Touched = true;
            return true;
        });

    /// <summary>Returns whether the log is of another topic, while the checkpoints under its name have committed records.</summary>
    public bool MayDisplaceLogOf(Uuid topicId) => TopicId != Uuid.Zero && TopicId != topicId && HighWatermark > 0;

    /// <summary>Replaces the topic id if it is a corrupt form of that of the topic with the log's name. Blocking.</summary>
    public void CorrectTopicId(Uuid expected)
    {
        try
        {
            TopicIdCheck.Correct(log, expected);
        }
        catch (IOException broken)
        {
            HandleFailure(broken);
        }
    }

    /// <summary>Runs the flushes that must precede the first append, such as that of the topic id. Blocking the first time.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing.</exception>
    public void PrepareFirstAppend()
    {
        try
        {
            FirstAppend.Prepare(log);
        }
        catch (IOException broken)
        {
            HandleFailure(broken);
            throw;
        }
    }

    /// <summary>
    /// Sets the high watermark, limited to the offsets of the log. Returns false, without an effect, if the disk hangs within a write of
    /// the log.
    /// </summary>
    public bool SetHighWatermark(Offset offset)
    {
        if (!TryHold(out HeldLog held))
            return false;
        using (held)
            held.State.SetHighWatermark(offset);
        return true;
    }

    /// <summary>
    /// Raises the log start (DeleteRecords), by default to one that a leader has set. OFFSET_OUT_OF_RANGE above the high watermark. Not
    /// durable before <see cref="PersistLogStart"/> returns.
    /// </summary>
    public ErrorCode DeleteRecords(Offset before, bool isLeaders = true)
    {
        if (log.Directory.IsOffline)
            return ErrorCode.KafkaStorageError;
        using HeldLog held = Hold();
        if (before > held.State.HighWatermark)
            return ErrorCode.OffsetOutOfRange;
        if (before <= held.State.LogStartOffset)
            return ErrorCode.None;
        try
        {
            held.State.Retention.RaiseStart(before, isLeaders);
            held.State.Directory.LogStartsChanged = true;
            return ErrorCode.None;
        }
        catch (Exception failure) when (Directory.Scheduler.HaltsOn(failure))
        {
            throw;
        }
    }

    /// <summary>Takes a later <see cref="StartEpoch"/> of a leader with the same start: a copy may lack the epoch. Returns whether it has.</summary>
    public bool TakeStartEpoch(long start, int epoch)
    {
        if (epoch <= StartEpoch || !TryHold(out HeldLog held))
            return false;
        using (held)
            return start == held.State.LogStartOffset && (held.State.StartEpoch = epoch) >= 0;
    }

    /// <summary>
    /// Makes the log start durable and removes the segments below it. Blocking. Returns KAFKA_STORAGE_ERROR if the directory fails.
    /// </summary>
    public ErrorCode PersistLogStart()
    {
        try
        {
            log.Directory.Checkpoints.SaveLogStarts();
            RemoveFirst(now => log.Retention.ExpireBelowStart(now));
            ChangeFiles(log.Manifest.Update);
            return ErrorCode.None;
        }
        catch (LogUnavailableException)
        {
            return log.Directory.IsOffline ? ErrorCode.KafkaStorageError : ErrorCode.NotLeaderOrFollower;
        }
        catch (IOException broken)
        {
            log.Directory.FailUnlessShortage(broken);
            return ErrorCode.KafkaStorageError;
        }
    }

    /// <summary>
    /// Removes everything from an offset on, when a follower has diverged from the leader of an epoch. Returns FENCED_LEADER_EPOCH if a
    /// later epoch has begun. Blocks, because the truncation is flushed.
    /// </summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public ErrorCode TruncateTo(Offset offset, int leaderEpoch = int.MaxValue) => GuardedTruncation.TruncateTo(this, offset, leaderEpoch);

    /// <summary>Removes everything. The log continues at an offset. Blocks and returns errors as <see cref="TruncateTo"/> does.</summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public ErrorCode TruncateFullyAndStartAt(Offset offset, int leaderEpoch = int.MaxValue) =>
        GuardedTruncation.StartOver(this, offset, leaderEpoch);

    /// <summary>Removes segments that are due for retention. Returns their number.</summary>
    public int DeleteOldSegments() => RemoveFirst(now => log.Retention.Expire(now, IsFollower));

    /// <summary>Starts a new segment, unless the active one is empty.</summary>
    public void Roll() => Locked(now => LogRoll.Roll(log, log.End.Offset, now));

    /// <summary>Requests a flush of everything appended so far. <see cref="ILogListener.Flushed"/> is called when it is done.</summary>
    public void RequestFlush() => LogFlush.Request(log, FlushScope.All);

    /// <summary>Returns the segments in offset order. Takes no lock, and reads no file.</summary>
    public SegmentFacts[] DescribeSegments() => Array.ConvertAll(log.Segments, static segment => segment.Facts);

    /// <summary>Returns how far <c>max.compaction.lag.ms</c> is exceeded; null if it is not. Takes no lock, and reads no file.</summary>
    public OverdueCompaction? FindOverdueCompaction(long nowMs) => Cleaning.CompactionDeadline.Find(this, nowMs);

    /// <summary>Gets the number of producers beyond which a log forgets the oldest.</summary>
    public static int ProducersMax => Limits.ProducersPerPartitionMax;

    /// <summary>Gets the number of active producers. Takes no lock.</summary>
    public int ProducerCount => log.Producers.Count;

    /// <summary>
    /// Returns the timestamp of the last record of the oldest open transaction; null if there is none, or the disk hangs.
    /// </summary>
    public long? OldestTransactionTimestampMs()
    {
        if (log.Producers.OngoingTransactions == 0 || !TryHold(out HeldLog held))
            return null;
        using (held)
            return held.State.Producers.FirstInTransaction?.LastTimestampMs;
    }

    /// <summary>Returns the active producers, ordered by id.</summary>
    public IReadOnlyList<ProducerInfo> ActiveProducers()
    {
        using HeldLog held = Hold();
        return Array.ConvertAll(held.State.Producers.Ordered(), static producer => producer.Describe());
    }

    /// <summary>
    /// Begins to verify a transaction whose first batch in the partition is about to be appended (KIP-890). The caller asks the transaction
    /// coordinator and then appends with the guard, which is none if the transaction has records already.
    /// </summary>
    /// <param name="producer">The producer.</param>
    /// <param name="epoch">The epoch of the producer.</param>
    /// <param name="sequence">The first sequence number of the batch.</param>
    /// <param name="hasOwnEpoch">Whether each transaction of the producer has an epoch of its own (<c>transaction.version</c> 2).</param>
    /// <param name="guard">The guard.</param>
    /// <returns>NONE; INVALID_PRODUCER_EPOCH if the producer has been replaced; KAFKA_STORAGE_ERROR if there is no memory for it.</returns>
    public ErrorCode BeginVerification(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, out VerificationGuard guard)
    {
        using HeldLog held = Hold();
        guard = VerificationGuard.None;
        if (!held.State.Producers.Knows(producer) && !Directory.NewProducers.Admit(Partition, producer, epoch, sequence))
            return ErrorCode.KafkaStorageError;
        ErrorCode error = held.State.Producers.Verify(producer, epoch, sequence, hasOwnEpoch, held.State.Directory.NowMs, out guard);
        held.State.CountProducers();
        return error;
    }

    public override string ToString() => log.Partition.ToString();

    /// <summary>Runs a change that returns a number of first segments, and removes these. Blocking.</summary>
    internal int RemoveFirst(Func<long, int> count)
    {
        using HeldLog held = HoldSegments();
        LogState state = held.State;
        int removed = Locked(count);
        ChangeFiles(() => state.Retention.Remove(removed));
        return removed;
    }

    // The state is replaced when the log is moved.
    internal HeldLog Hold() => Hold(static state => state.Gate);

    // As Hold, for callers that have to go on when the disk hangs: returns false if the lock is not released in time.
    private bool TryHold(out HeldLog held)
    {
        while (true)
        {
            LogState now = log;
            if (!now.Gate.TryEnter() && !now.Gate.TryEnter(now.IsBlocked ? TimeSpan.Zero : DiskWatch.BlockedTime))
            {
                held = default;
                return false;
            }

            held = new HeldLog(now, now.Gate);
            if (now == log)
                return true;
            held.Dispose();
        }
    }

    internal HeldLog HoldSegments() => Hold(static state => state.SwapGate);

    private HeldLog Hold(Func<LogState, Lock> gateOf)
    {
        while (true)
        {
            LogState now = log;
            Lock gate = gateOf(now);
            gate.Enter();
            if (now == log)
                return new HeldLog(now, gate);
            gate.Exit();
        }
    }

    /// <summary>
    /// Continues with the state in another directory. Called with the locks of both states held, when the new one contains everything.
    /// </summary>
    internal void ContinueIn(LogState next)
    {
        Invariant.That(next.End.Offset == log.End.Offset);
        next.Fence = log.Fence;
        next.Ticket = new FlushTicket(next, this);
        log = next;
        next.CountProducers();
    }

    // The only place that handles a failed change: the directory goes offline, unless the log is consistent, and only resources were
    // missing or the change has read damaged batches.
    internal void HandleFailure(IOException broken)
    {
        LogState now = log;
        bool isConsistent;
        lock (now.Gate)
            isConsistent = now.IsConsistent;
        if (isConsistent && Recovery.IndexRebuild.MayHelp(now, broken))
            Recovery.IndexRebuild.AfterFailedChange(now);
        else if (!isConsistent || Partition == WellKnown.ClusterMetadata || !now.Directory.StaysOnlineAfter(broken))
            now.Directory.Fail(broken);
    }

    /// <summary>Runs work that may block, without the lock, and handles its failure as <see cref="Locked"/> does.</summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline, maybe because the work failed.</exception>
    internal T Unlocked<T>(Func<T> work)
    {
        Locked(static _ => true);
        try
        {
            return work();
        }
        catch (IOException broken) when (broken is not LogUnavailableException)
        {
            // Damage concerns this log only, and so does a segment that retention has removed meanwhile.
            if (!Cleaning.LogCleaner.IsDamage(broken))
                HandleFailure(broken);
            throw new LogUnavailableException(log.Partition, broken);
        }
    }

    /// <inheritdoc cref="Unlocked{T}"/>
    internal void Unlocked(Action work) =>
        Unlocked(() =>
        {
            work();
            return true;
        });

    /// <summary>Runs an action that may block, without the lock, and handles its failure as <see cref="Locked"/> does.</summary>
    internal void ChangeFiles(Action change) => Locked(static _ => true, beforehand: change);

    /// <summary>Runs a change with the lock held, after an action that may block.</summary>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline, maybe because the change
    /// failed.</exception>
    internal T Locked<T>(Func<long, T> change, Action? beforehand = null)
    {
        try
        {
            beforehand?.Invoke();
            using HeldLog held = Hold();
            if (held.State.Closed || held.State.Directory.IsOffline)
                throw new LogUnavailableException(held.State.Partition);
            return change(held.State.Directory.NowMs);
        }
        catch (IOException broken) when (broken is not LogUnavailableException)
        {
            HandleFailure(broken);
            throw new LogUnavailableException(log.Partition, broken);
        }
    }
}
