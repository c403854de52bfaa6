using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Connectors;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Operations.Usage;
using Moldau.Protocol;
using Moldau.Registry;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Represents what an examination has seen. What could not be read is empty, and named in <see cref="Gaps"/>.</summary>
/// <param name="Status">The brokers, disks and partitions.</param>
/// <param name="Options">The thresholds.</param>
internal sealed record Evidence(ClusterStatus Status, DoctorOptions Options)
{
    /// <summary>The client id of the command, which the rules about clients skip.</summary>
    public const string OwnClientId = "moldau-doctor";

    private const string ConsoleClientId = "moldau-console";

    // What has happened within the first time goes on, as far as anybody knows. After the second one it is not reported any more.
    private const long OngoingMs = 2 * 60_000,
        RememberedMs = 10 * 60_000;

    // Records that were lost stay so, and somebody may look only on the next day.
    private const long LossRememberedMs = 24 * 3_600_000;

    public ClusterView View => Status.View;

    /// <summary>Gets the time at the end of the examination, in milliseconds since 1970.</summary>
    public long NowMs { get; init; }

    public ClusterInsight Insight { get; init; } = new([], []);

    /// <summary>Gets how long it took to read <see cref="Insight"/>, in milliseconds.</summary>
    public long InsightMs { get; init; }

    /// <summary>Gets the configuration of the brokers that have described it, by id.</summary>
    public IReadOnlyList<BrokerSettings> BrokerConfigs { get; init; } = [];

    /// <summary>Gets those of <see cref="Settings"/> that are set for the topic itself, to another value than the default.</summary>
    public IReadOnlySet<(string Topic, string Key)> Chosen { get; init; } = new HashSet<(string, string)>();

    /// <summary>Gets the values of <see cref="TopicKeys"/> by topic and key.</summary>
    public IReadOnlyDictionary<(string Topic, string Key), string> Settings { get; init; } = new Dictionary<(string, string), string>();

    /// <summary>Gets the partitions whose leaders have answered.</summary>
    public IReadOnlyDictionary<TopicPartition, WatchedPartition> Partitions { get; init; } =
        new Dictionary<TopicPartition, WatchedPartition>();

    /// <summary>Gets the size of the largest replica of each partition on its disk.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Sizes { get; } = Status.View.Sizes();

    private ILookup<string, TopicMetadata> TopicsByName { get; } = Status.View.Topics.ToLookup(static topic => topic.Name);

    public IReadOnlyList<WatchedGroup> Groups { get; init; } = [];

    /// <summary>Gets the transactions that were open during the whole examination, the oldest first.</summary>
    public IReadOnlyList<LastingTransaction> Transactions { get; init; } = [];

    /// <summary>Gets the latest records of the partitions that a rule has asked for.</summary>
    public IReadOnlyDictionary<TopicPartition, IReadOnlyList<SampledRecord>> Samples { get; init; } =
        new Dictionary<TopicPartition, IReadOnlyList<SampledRecord>>();

    /// <summary>Gets the topics that consumers want, and of which a broker has said that they do not exist.</summary>
    public IReadOnlySet<string> MissingTopics { get; init; } = new HashSet<string>();

    /// <summary>Gets the connectors; null if no Connect cluster is named, or it does not answer.</summary>
    public ConnectorStatus[]? Connectors { get; init; }

    /// <summary>Gets the topics that are written as tables; null if there are none.</summary>
    public WatchedTables? Tables { get; init; }

    /// <summary>Gets the mirrors; null if there are none.</summary>
    public WatchedMirrors? Mirrors { get; init; }

    /// <summary>Gets the versions of schemas that have the id of another one.</summary>
    public IReadOnlyList<IdConflict> SchemaConflicts { get; init; } = [];

    /// <summary>Gets the sizes of the topics, and how they compare with their policies.</summary>
    public ClusterUsage Usage { get; init; } = ClusterUsage.Unknown;

    /// <summary>Gets the delegation tokens that the user may see, without their secrets.</summary>
    public IReadOnlyList<DelegationToken> Tokens { get; init; } = [];

    /// <summary>Gets what <c>cluster rebalance</c> would do; null while the cluster is not healthy, or moves partitions.</summary>
    public BalancePlan? Plan { get; init; }

    public IReadOnlyList<Gap> Gaps { get; init; } = [];

    /// <summary>Gets the clients of applications: no nodes, and not those that examine the cluster.</summary>
    public IEnumerable<ClientActivity> Applications =>
        Insight.Clients.Where(static client => !client.IsNode && client.Identity.ClientId is not (OwnClientId or ConsoleClientId));

    /// <summary>Gets the events that are recent enough to be reported.</summary>
    public IEnumerable<ClusterEvent> RecentEvents => Insight.Events.Where(each => SeverityAt(each.LastMs) is not null);

    /// <summary>Returns the severity of something that a broker has last seen at a time; null if that is too long ago.</summary>
    public Severity? SeverityAt(long lastMs) =>
        (Insight.NowMs - lastMs) switch
        {
            <= OngoingMs => Severity.Warning,
            <= RememberedMs => Severity.Notice,
            _ => null,
        };

    /// <summary>Returns the severity of a loss of records, which becomes a notice after some minutes; null after a day.</summary>
    public Severity? SeverityOfLoss(long lastMs, Severity fresh) =>
        (Insight.NowMs - lastMs) switch
        {
            <= KnownProblem.LossCriticalMs => fresh,
            <= LossRememberedMs => Severity.Notice,
            _ => null,
        };

    /// <summary>Returns the events of a kind, the oldest first.</summary>
    public IEnumerable<ClusterEvent> EventsOf(EventKind kind) => Insight.EventsByKind[kind.Name];

    public bool HasTopic(string topic) => TopicsByName.Contains(topic);

    /// <summary>Returns the watched partitions of a topic.</summary>
    public IEnumerable<WatchedPartition> PartitionsOf(string topic) =>
        TopicsByName[topic]
            .SelectMany(static each => each.Partitions)
            .Select(each => Partitions.GetValueOrDefault(new TopicPartition(topic, each.Number)))
            .OfType<WatchedPartition>();

    public bool IsChosen(string topic, string key) => Chosen.Contains((topic, key));

    /// <summary>Returns the mirror that is known to keep a topic read-only; null if there is none.</summary>
    public string? MirrorOf(string topic) =>
        Metadata.Configuration.MirrorSource.Parse(Settings.GetValueOrDefault((topic, TopicKeys.MirrorSource)))?.Mirror;

    /// <summary>Returns whether a topic is known to be compacted.</summary>
    public bool IsCompacted(string topic) => HasPolicy(topic, "compact");

    /// <summary>Returns whether retention is known to apply to a topic.</summary>
    public bool Deletes(string topic) => HasPolicy(topic, "delete");

    /// <summary>Returns the age at which the records of a topic are deleted; null if they are not, or that is unknown.</summary>
    public long? RetentionMsOf(string topic) => Deletes(topic) && Number(topic, TopicKeys.RetentionMs) is >= 0 and var ms ? ms : null;

    /// <summary>Returns the average size of what a watched partition has stored, which Apache Kafka tells too.</summary>
    public double RecordBytes(TopicPartition id) => (double)WholeSize(id) / Math.Max(1, Partitions[id].End - Partitions[id].Start);

    /// <summary>Returns how fast a partition was written during the examination; 0 if it was not watched.</summary>
    public double BytesPerSecond(TopicPartition id) =>
        Partitions.TryGetValue(id, out WatchedPartition? log) ? log.PerSecond * RecordBytes(id) : 0;

    /// <summary>Returns the time since one that a broker has reported: <c>3 s ago</c>.</summary>
    public string Ago(long ms) => $"{Phrases.Time(Insight.NowMs - ms)} ago";

    /// <summary>Returns whether a topic is known to be tiered.</summary>
    public bool IsTiered(string topic) => bool.TryParse(Settings.GetValueOrDefault((topic, TopicTier.Key)), out bool isOn) && isOn;

    /// <summary>Returns the size of a watched partition with what only the store has. Without a report, that is extrapolated.</summary>
    public long WholeSize(TopicPartition id)
    {
        WatchedPartition log = Partitions[id];
        long local = Sizes.GetValueOrDefault(id);
        return log.LocalStart <= log.Start ? local
            : Insight.TieredLogs.GetValueOrDefault(id) is { RemoteBytes: { } remote } tiered ? remote + tiered.OnlyLocalBytes
            : (long)((double)local * (log.End - log.Start) / Math.Max(1, log.End - log.LocalStart));
    }

    /// <summary>Returns a setting of a topic that is a number; null if it is unknown.</summary>
    public long? Number(string topic, string key) =>
        long.TryParse(Settings.GetValueOrDefault((topic, key)), CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Returns known settings of a topic as a phrase: <c>a=1 and b=2</c>.</summary>
    public string Values(string topic, params string[] keys) => string.Join(" and ", keys.Select(key => $"{key}={Settings[(topic, key)]}"));

    private bool HasPolicy(string topic, string policy) =>
        Settings.GetValueOrDefault((topic, TopicKeys.CleanupPolicy), "").Contains(policy, StringComparison.Ordinal);
}

/// <summary>The settings of topics that rules look at.</summary>
internal static class TopicKeys
{
    public const string MinIsr = "min.insync.replicas",
        CleanupPolicy = "cleanup.policy",
        RetentionMs = "retention.ms",
        RetentionBytes = "retention.bytes",
        UncleanElection = "unclean.leader.election.enable",
        Throttled = "follower.replication.throttled.replicas",
        LeaderThrottled = "leader.replication.throttled.replicas",
        SegmentMs = "segment.ms",
        SegmentBytes = "segment.bytes",
        MaxMessageBytes = "max.message.bytes",
        DeleteRetentionMs = "delete.retention.ms",
        DirtyRatio = "min.cleanable.dirty.ratio",
        MinCompactionLagMs = "min.compaction.lag.ms",
        MaxCompactionLagMs = "max.compaction.lag.ms",
        FileDeleteDelayMs = "file.delete.delay.ms",
        MirrorSource = OwnKeys.MirrorSource,
        LocalRetentionMs = "local.retention.ms",
        LocalRetentionBytes = "local.retention.bytes";

    // Tools that copy or declare topics set every key, also to its default.
    private static readonly Dictionary<string, string> Defaults = new()
    {
        [RetentionMs] = "604800000",
        [DeleteRetentionMs] = "86400000",
        [DirtyRatio] = "0.5",
        [MaxCompactionLagMs] = "9223372036854775807",
    };

    public static IReadOnlyCollection<string> All { get; } =
    [
        MinIsr,
        CleanupPolicy,
        RetentionBytes,
        UncleanElection,
        Throttled,
        LeaderThrottled,
        SegmentMs,
        SegmentBytes,
        MaxMessageBytes,
        MinCompactionLagMs,
        FileDeleteDelayMs,
        LocalRetentionMs,
        LocalRetentionBytes,
        MirrorSource,
        TopicTier.Key,
        .. Defaults.Keys,
    ];

    /// <summary>Returns whether a value is set for the topic itself, and is not Kafka's default.</summary>
    public static bool IsChosen(ConfigEntry entry) =>
        entry.Source == ConfigSource.DynamicTopic && entry.Value != Defaults.GetValueOrDefault(entry.Name);
}

/// <summary>Represents the offsets of a partition at the end of an examination, and how they have changed.</summary>
/// <param name="Start">The first offset.</param>
/// <param name="End">The high watermark.</param>
internal sealed record WatchedPartition(long Start, long End)
{
    /// <summary>Gets the offset below which records are only in the object store; 0 if there are none.</summary>
    public long LocalStart { get; init; }

    /// <summary>Gets the number of records that were written during the examination.</summary>
    public long Written { get; init; }

    /// <summary>Gets the records written in a second.</summary>
    public double PerSecond { get; init; }

    /// <summary>Gets the first offset of the last minutes; null if the partition has had no record then, or if that is unknown.</summary>
    public long? RecentStart { get; init; }

    /// <summary>Gets the offset at which a transaction has held back readers of committed records all the time; null if none has.</summary>
    public long? HeldAt { get; init; }
}

/// <summary>Represents a group during an examination.</summary>
/// <param name="Looks">Its descriptions, the latest last.</param>
/// <param name="Positions">The partitions for which it has offsets or members.</param>
/// <param name="Seconds">The time between the first and the last look.</param>
internal sealed record WatchedGroup(IReadOnlyList<GroupDescription> Looks, IReadOnlyList<WatchedPosition> Positions, double Seconds)
{
    public GroupDescription Latest => Looks[^1];

    public string Id => Latest.Id;

    /// <summary>Gets the positions that are behind, the oldest first.</summary>
    public IEnumerable<WatchedPosition> Behind =>
        Positions.Where(static each => each.IsBehind).OrderByDescending(static each => each.Seconds);

    /// <summary>Gets whether a member has gone, or partitions were being distributed, at one of the looks.</summary>
    public bool IsUnsettled => Departed.Any() || Looks.Any(IsRebalancing);

    /// <summary>Gets the members that were there at one look, and not at the next.</summary>
    public IEnumerable<MemberDescription> Departed =>
        Looks
            .Zip(Looks.Skip(1))
            .SelectMany(static pair =>
                pair.First.Members.ExceptBy(pair.Second.Members.Select(static each => each.Id), static each => each.Id)
            );

    /// <summary>Returns whether the partitions of a group are being distributed.</summary>
    public static bool IsRebalancing(GroupDescription group) =>
        group.State is "PreparingRebalance" or "CompletingRebalance" or "Assigning" or "Reconciling";
}

/// <summary>Represents where a group reads a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The committed offset; without one, the first offset of the last minutes or of an open transaction.</param>
/// <param name="Owner">The member that had the partition last; null if none had it at any look.</param>
internal sealed record WatchedPosition(TopicPartition Partition, long Offset, MemberDescription? Owner)
{
    public bool IsCommitted { get; init; } = true;

    /// <summary>Gets the number of offsets after <see cref="Offset"/> that a share group has finished while earlier records take longer.</summary>
    public long Finished { get; init; }

    /// <summary>Gets the number of records that wait for the back-off of a share group.</summary>
    public long Waiting { get; init; }

    /// <summary>Gets how many offsets the group has finished during the examination.</summary>
    public long Advance { get; init; }

    /// <summary>Gets the number of records after <see cref="Offset"/>, by which rules judge. Without a commit it is an estimate.</summary>
    public long Lag { get; init; }

    /// <summary>Gets the lag that findings state, which is the one that commands, the console and metrics show.</summary>
    public LagSum Total { get; init; }

    /// <summary>Gets the age of the first of them. A lower bound if the record could not be read; 0 if nothing is known.</summary>
    public long Seconds { get; init; }

    public bool IsBehind { get; init; }

    /// <summary>Gets whether no committed record lies between the offset and a transaction that was open all the time.</summary>
    public bool IsHeld { get; init; }

    /// <summary>Returns the lag in some positions.</summary>
    public static LagSum Sum(IEnumerable<WatchedPosition> positions) =>
        LagSum.Add(positions.Select(static each => (LagSum?)each.Total)).GetValueOrDefault();
}

/// <summary>Represents a transaction that holds back readers of committed records.</summary>
/// <param name="Id">The transactional id; null if no coordinator has told one.</param>
/// <param name="ProducerId">The id of its producer.</param>
/// <param name="SinceMs">When it has begun; without an id, when it has last written.</param>
/// <param name="Partitions">Its partitions.</param>
internal sealed record LastingTransaction(string? Id, long ProducerId, long SinceMs, IReadOnlyList<TopicPartition> Partitions)
{
    /// <summary>Gets the time after which the coordinator aborts it; null if that is unknown.</summary>
    public TimeSpan? Timeout { get; init; }
}

/// <summary>Represents a record of a sample.</summary>
/// <param name="Key">The key; null if it has none.</param>
/// <param name="Content">Its key, value and headers, one after the other.</param>
internal sealed record SampledRecord(byte[]? Key, byte[] Content);
