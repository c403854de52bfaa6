using Moldau.Broker.Partitions;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Replication.Tails;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Represents the end of a log while it is compared with the other replicas of its partition.</summary>
internal sealed class LogTail(PartitionLog log, PartitionRegistration registration, IEnumerable<int> brokers, long committedEnd = 0)
    : ComparedReplica(log.Partition, log.TopicId, registration, brokers)
{
    private const int PartitionBytes = 1024 * 1024;

    private readonly List<int> damaged = [];
    private readonly Dictionary<int, long> starts = [];
    private long committedEnd = committedEnd;
    private long? leaderEnd;

    public PartitionLog Log { get; } = log;

    /// <summary>Gets whether corruption or an older copy may have taken acknowledged records of which this node does not even know the offsets.</summary>
    /// <remarks>As before the comparison: records from one replica do not show where the log has ended.</remarks>
    public bool WasEndUnknown { get; } =
        log.Directory.HasLostJournal || log.Directory.IsOutdated || log.Damage.Any(range => range.To >= log.LogEndOffset);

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

    /// <summary>Gets the facts of the log for <see cref="TailDecision"/>.</summary>
    public TailFacts Facts =>
        new()
        {
            End = Log.LogEndOffset,
            IsEndCommitted = Log.HighWatermark == Log.LogEndOffset,
            LastEpoch = LastEpoch,
            LatestEpoch = Log.LatestEpoch,
            LeaderEpoch = Epoch,
            IsElectionUnclean = Registration.RecoveryState == LeaderRecoveryState.Recovering,
            IsEpochUnconfirmed = Log.MayLackEpochAt(Log.LogEndOffset.Value - 1),
            IsAskedWithoutEpoch = AskedWithoutEpoch >= 0,
        };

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

    /// <summary>Returns the facts for <see cref="TailDecision"/> of what a broker has answered when it was asked for an offset.</summary>
    public TailAnswer AnswerOf(int broker, long from, in ReplicaRecords read)
    {
        var batches = new RecordBatchEnumerator(read.Records.Span);
        bool hasRecords = batches.MoveNext();
        return AnswerOf(broker, read) with
        {
            From = from,
            LeaderEnd = leaderEnd ?? read.LeaderEnd,
            HadRoom = read.HadRoom,
            DivergesInDamage = MayHaveLostEpoch(read),
            FirstEpoch = hasRecords ? batches.Current.LeaderEpoch.Value : null,
            Continues =
                hasRecords
                && batches.Current.BaseOffset == Log.LogEndOffset
                && !FetchedBatches.HaveGap(read.Records, Log.LogEndOffset, isCompacted: false),
        };
    }

    /// <summary>Returns the verdict on an answer. Records what it shows to be committed, and when and how the broker is asked next.</summary>
    public TailVerdict Judge(int broker, in TailAnswer answer)
    {
        Invariant.That(Open.Contains(broker));
        TailVerdict verdict = TailDecision.Decide(Facts, answer);
        committedEnd = Math.Max(committedEnd, verdict.CommittedEnd);
        Rank(broker, TailDecision.RankOf(Facts, answer));
        if (answer.LeadsIn == Epoch)
            leaderEnd ??= answer.LeaderEnd;
        if (verdict.Action == TailAction.AskFromStart)
            starts[broker] = answer.LogStart;
        if (verdict.Action == TailAction.AskWithoutEpoch && IsDue(broker))
            AskedWithoutEpoch = broker;
        return verdict;
    }

    // Returns the offset from which all records are damaged.
    private static long IntactEnd(PartitionLog log) => StartOfEnd(log, log.Damage);

    private static long StartOfEnd(PartitionLog log, IEnumerable<DamagedRange> ranges) =>
        ranges.Reverse().Aggregate(log.LogEndOffset.Value, static (end, range) => range.To >= end ? Math.Min(end, range.From) : end);

    // The epochs that began among damaged records may be lost with them.
    private bool MayHaveLostEpoch(in ReplicaRecords answer) =>
        answer.Divergence is { } end && end.Epoch == LastEpoch && end.StartOffset >= IntactEnd(Log) && Log.MayLackEpochAt(end.StartOffset);
}
