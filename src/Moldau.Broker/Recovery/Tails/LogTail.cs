using Moldau.Broker.Partitions;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Storage;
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

/// <summary>Represents the end of a log while it is compared with the other replicas of its partition. One task changes it.</summary>
/// <remarks>
/// The leader is asked first, then the replicas that may be elected, then the others. A replica that may be elected has the committed
/// records, or a prefix of them after damage. If two of them differ at an offset, nothing is committed from there on, so that their order
/// does not matter. Any other replica may end with records that the committed ones have replaced.
/// </remarks>
internal sealed class LogTail
{
    private const int PartitionBytes = 1024 * 1024;

    private readonly PartitionRegistration registration;
    private readonly List<int> damaged = [];
    private readonly Dictionary<int, long> starts = [];
    private readonly int[] eligible;
    private volatile int[] open;

    // The broker that is asked without the last epoch, and so is the only one to be asked; -1 if there is none.
    private int askedWithoutEpoch = -1;
    private long committedEnd;

    /// <summary>Initializes the comparison of a log with the replicas on some brokers.</summary>
    public LogTail(PartitionLog log, PartitionRegistration registration, IEnumerable<int> brokers)
    {
        Log = log;
        this.registration = registration;
        open = [.. brokers.OrderBy(RankOf)];
        eligible = [.. open.Where(broker => registration.IsCandidate(broker))];
    }

    public PartitionLog Log { get; }

    /// <summary>Gets the leader epoch when the comparison began. Leaders of later epochs have not counted on this replica.</summary>
    public LeaderEpoch Epoch => (LeaderEpoch)registration.LeaderEpoch;

    /// <summary>Gets the leader in that epoch.</summary>
    public int Leader => registration.Leader;

    /// <summary>Gets the brokers whose replicas may still continue the log.</summary>
    public IReadOnlyList<int> Open => open;

    /// <summary>Gets whether corruption or an older copy may have taken acknowledged records of which this node does not even know the offsets.</summary>
    public bool IsEndUnknown =>
        Log.Directory.HasLostJournal || Log.Directory.IsOutdated || Log.Damage.Any(range => range.To >= Log.LogEndOffset);

    /// <summary>Gets whether a replica that continues the log has committed records which it still lacks.</summary>
    public bool LacksCommitted => Log.LogEndOffset < committedEnd;

    /// <summary>Gets or sets whether the limits have ended the comparison with a replica that may continue the log.</summary>
    public bool IsUncompared { get; set; }

    /// <summary>Gets the epoch with which the log is compared. Not its latest one, which may have no record.</summary>
    public LeaderEpoch LastEpoch => askedWithoutEpoch < 0 ? EpochBefore(Log.LogEndOffset) : LeaderEpoch.None;

    /// <summary>Gets whether the replica whose turn it is has contradicted the epochs of a damaged end, and is eligible to replace them.</summary>
    public bool TakesEpochs => eligible.Contains(askedWithoutEpoch);

    /// <summary>Gets the offset from which neither batches nor the manifest confirm the epochs.</summary>
    public long ProvenEnd => StartOfEnd(Log, Log.Damage.Where(range => Log.MayLackEpochAt(range.From)));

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

    /// <summary>Returns whether it is the turn of a broker.</summary>
    public bool IsDue(int broker) =>
        askedWithoutEpoch >= 0 ? broker == askedWithoutEpoch : open.Contains(broker) && RankOf(broker) == RankOf(open[0]);

    /// <summary>
    /// Returns whether this broker and those that have answered are a majority of the replicas, with another eligible one if there is any.
    /// </summary>
    public bool HasMajority(Func<int, bool> hasAnswered) =>
        2 * (1 + registration.Replicas.Count(hasAnswered)) > registration.Replicas.Length
        && (eligible.Length == 0 || eligible.Any(hasAnswered));

    /// <summary>Records that a broker is not asked again.</summary>
    public void Close(int broker)
    {
        open = Array.FindAll(open, each => each != broker);
        if (broker == askedWithoutEpoch)
            askedWithoutEpoch = -1;
    }

    /// <summary>Records that the replica of a broker is damaged at the end of the log. It may have the records after that.</summary>
    public void Postpone(int broker) => damaged.Add(broker);

    /// <summary>Records that the log has grown, so that the postponed brokers are asked again.</summary>
    public void Grown()
    {
        open = [.. open.Union(damaged).OrderBy(RankOf)];
        askedWithoutEpoch = -1;
        damaged.Clear();
    }

    /// <summary>Records that no broker is asked again.</summary>
    public void CloseAll() => (open, askedWithoutEpoch) = ([], -1);

    /// <summary>
    /// Judges the answer of a replica that begins after the end of the log; returns null for any other. Its refusal has compared no epochs,
    /// so it is asked again from its start. If an unclean election has left it behind, it lacks the latest epoch of the log.
    /// </summary>
    public TailVerdict? JudgeLaterStart(int broker, long from, in ReplicaRecords answer)
    {
        if (answer.Error == ErrorCode.OffsetOutOfRange && answer.LogStart > from)
        {
            starts[broker] = answer.LogStart;
            return registration.RecoveryState == LeaderRecoveryState.Recovering ? TailVerdict.Lacking : TailVerdict.Open;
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
        if (askedWithoutEpoch < 0 && (MayHaveLostEpoch(answer) || MayHaveWrongEpoch(broker, answer)))
        {
            askedWithoutEpoch = broker;
            return TailVerdict.Open;
        }

        if (answer.Error != ErrorCode.None)
            return JudgeError(answer);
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
        && registration.IsCandidate(broker)
        && answer.LeadsIn != Epoch
        && Log.MayLackEpochAt(Log.LogEndOffset.Value - 1);

    private TailVerdict JudgeError(in ReplicaRecords answer) =>
        answer.Error switch
        {
            ErrorCode.OffsetMovedToTieredStorage => LacksUpTo(Log.LogEndOffset.Value + 1),
            ErrorCode.OffsetOutOfRange => answer.LogStart > Log.LogEndOffset ? TailVerdict.Lacking : TailVerdict.Nothing,
            ErrorCode.CorruptMessage => answer.HighWatermark > Log.LogEndOffset ? LacksUpTo(answer.HighWatermark) : TailVerdict.Nothing,
            ErrorCode.NotLeaderOrFollower
            or ErrorCode.UnknownTopicId
            or ErrorCode.UnknownTopicOrPartition
            or ErrorCode.InconsistentTopicId => TailVerdict.Nothing,
            _ => TailVerdict.Open,
        };

    private TailVerdict LacksUpTo(long end)
    {
        // An epoch without records proves that the log has ended here before, as after an unclean election.
        if (Log.LatestEpoch == LastEpoch)
            committedEnd = Math.Max(committedEnd, end);
        return TailVerdict.Lacking;
    }

    private int RankOf(int broker) =>
        broker == Leader ? 0
        : registration.IsCandidate(broker) ? 1
        : 2;
}
