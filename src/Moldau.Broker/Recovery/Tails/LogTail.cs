using Moldau.Broker.Partitions;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Specifies what follows from the answer of a replica.</summary>
internal enum TailVerdict
{
    /// <summary>The replica has to be asked again.</summary>
    Open,

    /// <summary>The replica has nothing that continues the log.</summary>
    Nothing,

    /// <summary>The records continue the log.</summary>
    Append,

    /// <summary>The running leader has no committed record that the log lacks, so that no other replica has one.</summary>
    Complete,

    /// <summary>The replica has records that the log lacks, and they cannot be copied.</summary>
    Lacking,
}

/// <summary>Represents the end of a log while it is compared with the other replicas of its partition.</summary>
internal sealed class LogTail(PartitionLog log, PartitionRegistration registration, IEnumerable<int> brokers, long committedEnd = 0)
    : ComparedReplica(log.Partition, log.TopicId, registration, brokers)
{
    private const int PartitionBytes = 1024 * 1024;

    private readonly List<int> damaged = [];
    private readonly Dictionary<int, long> starts = [];
    private long committedEnd = committedEnd;

    public PartitionLog Log { get; } = log;

    /// <summary>Gets whether corruption or an older copy may have taken acknowledged records of which this node does not even know the offsets.</summary>
    public bool IsEndUnknown =>
        Log.Directory.HasLostJournal || Log.Directory.IsOutdated || Log.Damage.Any(range => range.To >= Log.LogEndOffset);

    /// <inheritdoc/>
    public override LogDirectory Directory => Log.Directory;

    /// <inheritdoc/>
    public override bool LacksCommitted => Log.LogEndOffset < committedEnd;

    /// <summary>Gets the epoch with which the log is compared. Not its latest one, which may have no record.</summary>
    public LeaderEpoch LastEpoch => AskedWithoutEpoch < 0 ? EpochBefore(Log.LogEndOffset) : LeaderEpoch.None;

    /// <summary>Gets whether the replica whose turn it is has contradicted the epochs of a damaged end, and is eligible to replace them.</summary>
    public bool TakesEpochs => IsEligible(AskedWithoutEpoch);

    /// <summary>Gets the offset from which neither batches nor the manifest confirm the epochs.</summary>
    public long ProvenEnd => StartOfEnd(Log, Log.Damage.Where(range => Log.MayLackEpochAt(range.From)));

    // The broker that is asked without the last epoch, and so is the only one to be asked; -1 if there is none.
    private int AskedWithoutEpoch
    {
        get => Open.Contains(field) ? field : -1;
        set;
    } = -1;

    /// <summary>Returns whether a log has no intact record, or the epoch of its last one, without which its lineage is unknown.</summary>
    public static bool IsComparable(PartitionLog log) =>
        IntactEnd(log) <= log.LocalStartOffset || log.EpochForOffset((Offset)(log.LogEndOffset.Value - 1)) != LeaderEpoch.None;

    /// <summary>Returns the epoch of the record before an offset; none at the log start.</summary>
    public LeaderEpoch EpochBefore(long end) => end > Log.LogStartOffset ? Log.EpochForOffset((Offset)(end - 1)) : LeaderEpoch.None;

    /// <summary>Returns the range that follows the log, or the start of a replica that begins after its end.</summary>
    public ReplicaRange NextOf(int broker) =>
        starts.TryGetValue(broker, out long start) && start > Log.LogEndOffset
            ? new(Log.Partition, Log.TopicId, start, Log.LatestEpoch, PartitionBytes)
            : new(Log.Partition, Log.TopicId, Log.LogEndOffset, LastEpoch, PartitionBytes);

    /// <inheritdoc/>
    public override bool IsDue(int broker) => AskedWithoutEpoch >= 0 ? broker == AskedWithoutEpoch : base.IsDue(broker);

    /// <summary>
    /// Returns whether a leader has deleted the records of this log below the start of a replica, and not others that an unclean election
    /// has given up. This log may lack the epoch of an eligible one, to damage or compaction.
    /// </summary>
    public bool CountsStartOf(int broker, in ReplicaRecords answer)
    {
        LeaderEpoch own = EpochBefore(answer.LogStart);
        bool isSame = answer.StartEpoch >= 0 && (IsEligible(broker) ? own <= answer.StartEpoch : own == answer.StartEpoch);
        return answer.LogStart <= Log.LogEndOffset && answer.IsUncompared is not true && (isSame || answer.LeadsIn == Epoch);
    }

    /// <summary>Adds the divergence of a replica that begins where this log ends. It has deleted the epochs that it would have compared.</summary>
    public ReplicaRecords WithDivergenceAtStart(in ReplicaRecords answer) =>
        answer is { Error: ErrorCode.None, StartEpoch: >= 0 }
        && answer.LogStart == Log.LogEndOffset
        && LastEpoch >= 0
        && answer.StartEpoch != LastEpoch
            ? answer with
            {
                Records = default,
                Divergence = new EpochStart(LastEpoch, answer.LogStart - 1),
            }
            : answer;

    /// <summary>Records that the replica of a broker is damaged at the end of the log. It may have the records after that.</summary>
    public void Postpone(int broker) => damaged.Add(broker);

    /// <summary>Records that the log has grown, so that the postponed brokers are asked again.</summary>
    public void Grown()
    {
        Reopen(damaged);
        AskedWithoutEpoch = -1;
        damaged.Clear();
    }

    /// <summary>
    /// Judges the answer of a replica that begins after the end of the log; returns null for any other. Its refusal has compared no epochs,
    /// so it is asked again from its start. If an unclean election has left it behind, it lacks the latest epoch of the log.
    /// </summary>
    public TailVerdict? JudgeLaterStart(int broker, long from, in ReplicaRecords answer)
    {
        if (answer.Error == ErrorCode.OffsetOutOfRange && answer.LogStart > from)
        {
            starts[broker] = answer.LogStart;
            return Registration.RecoveryState == LeaderRecoveryState.Recovering ? TailVerdict.Lacking : TailVerdict.Open;
        }

        bool hasRecords = answer.Error is ErrorCode.None or ErrorCode.OffsetMovedToTieredStorage or ErrorCode.CorruptMessage;
        if (from == Log.LogEndOffset || !hasRecords)
            return null;
        if (answer.Divergence is null)
            committedEnd = Math.Max(committedEnd, from);
        return TailVerdict.Lacking;
    }

    /// <summary>Judges an answer about the end of the log.</summary>
    /// <param name="broker">The broker that has answered.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="hadRoom">Whether the response would have had records if there were any.</param>
    public TailVerdict Judge(int broker, in ReplicaRecords answer, bool hadRoom)
    {
        if (AskedWithoutEpoch < 0 && (MayHaveLostEpoch(answer) || MayHaveWrongEpoch(broker, answer)))
        {
            AskedWithoutEpoch = broker;
            return TailVerdict.Open;
        }

        if (answer.Error != ErrorCode.None)
            return JudgeError(answer);
        if (IsFromBeforeCut(broker, answer))
            return LacksUpTo(Log.LogEndOffset.Value + 1);
        var batches = new RecordBatchEnumerator(answer.Records.Span);
        bool hasRecords = batches.MoveNext();
        // What a leader has appended in its own epoch is committed only below its high watermark.
        bool isUncommitted = Log.LogEndOffset >= answer.HighWatermark && (hasRecords ? batches.Current.LeaderEpoch : LastEpoch) == Epoch;
        bool hasNothing = answer.Divergence is not null || (!hasRecords && hadRoom);
        if (answer.LeadsIn == Epoch && (isUncommitted || hasNothing))
            return TailVerdict.Complete;
        if (!hasRecords)
            return hasNothing ? TailVerdict.Nothing : TailVerdict.Open;
        if (batches.Current.LeaderEpoch > Epoch)
            return TailVerdict.Nothing;
        committedEnd = Math.Max(committedEnd, answer.HighWatermark);
        bool fits = batches.Current.BaseOffset == Log.LogEndOffset;
        return fits && !FetchedBatches.HaveGap(answer.Records, Log.LogEndOffset, isCompacted: false)
            ? TailVerdict.Append
            : TailVerdict.Lacking;
    }

    // Returns the offset from which all records are damaged.
    private static long IntactEnd(PartitionLog log) => StartOfEnd(log, log.Damage);

    private static long StartOfEnd(PartitionLog log, IEnumerable<DamagedRange> ranges) =>
        ranges.Reverse().Aggregate(log.LogEndOffset.Value, static (end, range) => range.To >= end ? Math.Min(end, range.From) : end);

    // The epochs that began among damaged records may be lost with them.
    private bool MayHaveLostEpoch(in ReplicaRecords answer) =>
        answer.Divergence is { } end && end.Epoch == LastEpoch && end.StartOffset >= IntactEnd(Log) && Log.MayLackEpochAt(end.StartOffset);

    // If an eligible replica contradicts an unconfirmed epoch, either that epoch is wrong or its records were never committed.
    private bool MayHaveWrongEpoch(int broker, in ReplicaRecords answer) =>
        (answer.Divergence is not null || answer.Error == ErrorCode.OffsetOutOfRange)
        && IsEligible(broker)
        && answer.LeadsIn != Epoch
        && Log.MayLackEpochAt(Log.LogEndOffset.Value - 1);

    // Other records after the divergence were not committed without this replica, unless an unclean election has left their owner behind.
    private bool IsFromBeforeCut(int broker, in ReplicaRecords answer) =>
        answer.HighWatermark > answer.Divergence?.StartOffset && LastEpoch < Epoch && (IsEligible(broker) || !MayFollowUncleanElection());

    // The winner stores a later epoch, and commits the end of the log.
    private bool MayFollowUncleanElection() =>
        Registration.RecoveryState == LeaderRecoveryState.Recovering
        || Log.LatestEpoch > LastEpoch
        || Log.HighWatermark == Log.LogEndOffset;

    private TailVerdict JudgeError(in ReplicaRecords answer) =>
        answer.Error switch
        {
            ErrorCode.OffsetMovedToTieredStorage => LacksUpTo(Log.LogEndOffset.Value + 1),
            ErrorCode.OffsetOutOfRange => answer.LogStart > Log.LogEndOffset ? TailVerdict.Lacking : TailVerdict.Nothing,
            ErrorCode.CorruptMessage => answer.HighWatermark > Log.LogEndOffset ? LacksUpTo(answer.HighWatermark) : TailVerdict.Nothing,
            _ => HasNoLog(answer.Error) ? TailVerdict.Nothing : TailVerdict.Open,
        };

    private TailVerdict LacksUpTo(long end)
    {
        // An epoch without records proves that the log has ended here before, as after an unclean election.
        if (Log.LatestEpoch == LastEpoch)
            committedEnd = Math.Max(committedEnd, end);
        return TailVerdict.Lacking;
    }
}
