using Moldau.Broker.Partitions;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Tails;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Represents a replica of this broker while the other replicas of its partition are asked about it. One task changes it.</summary>
/// <remarks>
/// The first records that continue a log keep all others out, so the order matters (docs/design/crash-recovery.md#whose-records-count).
/// The leader is asked first, then the replicas that may be elected, then the others. An outdated answer moves a broker further back.
/// </remarks>
internal abstract class ComparedReplica
{
    private readonly Dictionary<int, int> ranks = [];
    private volatile int[] open = [];

    protected ComparedReplica(TopicPartition name, Uuid topicId, PartitionRegistration registration, IEnumerable<int> brokers)
    {
        (Name, TopicId, Registration) = (name, topicId, registration);
        Reopen(brokers);
        Witnesses = open;
    }

    public TopicPartition Name { get; }

    public Uuid TopicId { get; }

    /// <summary>Gets the partition when the comparison began.</summary>
    public PartitionRegistration Registration { get; }

    /// <summary>Gets the leader epoch at that time. Leaders of later epochs have not counted on this replica.</summary>
    public LeaderEpoch Epoch => (LeaderEpoch)Registration.LeaderEpoch;

    /// <summary>Gets the brokers that are asked.</summary>
    public IReadOnlyList<int> Witnesses { get; }

    /// <summary>Gets those whose replicas may still have what this one lacks.</summary>
    public IReadOnlyList<int> Open => open;

    /// <summary>Gets the log directory that has the replica, or should have it.</summary>
    public abstract LogDirectory Directory { get; }

    /// <summary>Gets whether another replica has committed records which this one still lacks.</summary>
    public abstract bool LacksCommitted { get; }

    /// <summary>Gets or sets why it lacks records of another replica; null if it is not known to.</summary>
    public string? Lack { get; set; }

    /// <summary>Gets or sets whether the limits have ended the comparison with a replica that may have more.</summary>
    public bool IsUncompared { get; set; }

    /// <summary>Gets the brokers that were left out, because they were silent or could not read their replica.</summary>
    public List<int> LeftOut { get; } = [];

    /// <summary>Returns whether a broker could lead the partition.</summary>
    public bool IsEligible(int broker) => Witnesses.Contains(broker) && Registration.IsCandidate(broker);

    /// <summary>Returns whether it is the turn of a broker.</summary>
    public virtual bool IsDue(int broker) => open.Contains(broker) && RankOf(broker) == RankOf(open[0]);

    /// <summary>Returns whether a broker has not answered yet, while another has and waits for its next turn.</summary>
    public bool HoldsUpAnswer(int broker) =>
        !ranks.ContainsKey(broker) && Array.Exists(open, each => ranks.ContainsKey(each) && !IsDue(each));

    /// <summary>
    /// Returns whether this broker and those that have answered are a majority of the replicas, with another eligible one if there is any.
    /// </summary>
    public bool HasMajority(Func<int, bool> hasAnswered) =>
        2 * (1 + Registration.Replicas.Count(hasAnswered)) > Registration.Replicas.Length
        && (!Witnesses.Any(IsEligible) || Witnesses.Where(IsEligible).Any(hasAnswered));

    /// <summary>Records that a broker is not asked again.</summary>
    public void Close(int broker) => open = Array.FindAll(open, each => each != broker);

    /// <summary>Records that no broker is asked again.</summary>
    public void CloseAll() => open = [];

    /// <summary>Returns a partition as it counts for a comparison. The election of a held replica has given up no records yet.</summary>
    public static PartitionRegistration BeforeHold(LogStore store, Uuid topicId, int number, PartitionRegistration partition) =>
        store.Held.Find(topicId, number) is null ? partition : partition with { RecoveryState = LeaderRecoveryState.Recovered };

    /// <summary>Returns the facts of an answer that do not depend on the log of this broker.</summary>
    protected TailAnswer AnswerOf(int broker, in ReplicaRecords read) =>
        new()
        {
            Outcome = read.Error switch
            {
                ErrorCode.None => ReadOutcome.Read,
                ErrorCode.OffsetOutOfRange => ReadOutcome.OutOfRange,
                ErrorCode.OffsetMovedToTieredStorage => ReadOutcome.Tiered,
                ErrorCode.CorruptMessage => ReadOutcome.Damaged,
                ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition => ReadOutcome.NoLog,
                ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId => ReadOutcome.NoLog,
                _ => ReadOutcome.Failed,
            },
            LogStart = read.LogStart,
            HighWatermark = read.HighWatermark,
            DivergesAt = read.Divergence?.StartOffset,
            IsEligible = IsEligible(broker),
            LeadsIn = read.LeadsIn?.Value,
            FollowsIn = read.FollowsIn?.Value,
            LeaderEnd = read.LeaderEnd,
        };

    /// <summary>Records <see cref="TailDecision.RankOf"/> of a broker's latest answer.</summary>
    protected void Rank(int broker, int rank)
    {
        ranks[broker] = rank;
        Reopen([]);
    }

    protected void Reopen(IEnumerable<int> brokers) => open = [.. open.Union(brokers).OrderBy(RankOf)];

    private int RankOf(int broker) => Math.Max(BestRankOf(broker), ranks.GetValueOrDefault(broker));

    private int BestRankOf(int broker) =>
        broker == Registration.Leader ? 0
        : Registration.IsCandidate(broker) ? 1
        : 2;
}
