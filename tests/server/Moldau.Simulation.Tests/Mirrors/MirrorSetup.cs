using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Mirroring;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Contains what a seed decides before anything runs: the clusters, the topics and the mirror.</summary>
internal sealed class MirrorSetup
{
    public const string Mirror = "prod",
        SourcePrefix = "old",
        DestinationPrefix = "new";

    /// <summary>The topics: an ordinary one, a compacted one, one with a short retention, and one that is created later.</summary>
    public const string Events = "events",
        Table = "table",
        Window = "window",
        Fresh = "fresh";

    /// <summary>The retention of <see cref="Window"/>.</summary>
    public const int WindowMs = 4000;

    private const string Unclean = "unclean.leader.election.enable";
    private const int DayMs = 86_400_000;

    private readonly int deleteRetentionMs;
    private readonly string timestampType,
        tablePolicy;
    private readonly long? bytesPerSecond;
    private readonly string[] excluded;

    public MirrorSetup(SeededRandom random)
    {
        (SourceNodes, DestinationNodes) = (random.Pick([1, 2, 2, 2, 3]), random.Pick([1, 1, 2, 3, 3]));
        IsSourceUnclean = SourceNodes > 1 && random.Chance(600);
        IsDestinationUnclean = DestinationNodes > 2 && random.Chance(500);
        SourceLacks = Enum.GetValues<Lacks>().Where(_ => random.Chance(150)).Aggregate(Lacks.Nothing, static (all, each) => all | each);
        HasJob = random.Chance(600);
        excluded = random.Chance(300) ? [Table, $"{Events}:1"] : [];
        KeepsMore = random.Chance(250);
        HasSince = random.Chance(200);
        EndsEarly = random.Chance(500);
        Faults = random.Below(9);
        Topics = random.Pick<string[]>([
            [Events],
            [Table],
            [Events, Table],
            [Table, Window],
            [Events, Window],
            [Events, Table, Window],
        ]);
        // Without the configs of the source, a mirror assumes the default.
        deleteRetentionMs = SourceLacks.HasFlag(Lacks.Configs) ? DayMs : random.Pick([2000, 2000, 5000, DayMs]);
        timestampType = random.Pick(["CreateTime", "CreateTime", "LogAppendTime"]);
        tablePolicy = random.Pick(["compact", "compact", "compact,delete"]);
        bytesPerSecond = random.Chance(100) ? 2048 : null;
    }

    public static IReadOnlyList<string> AllTopics { get; } = [Events, Fresh, Table, Window];

    public int SourceNodes { get; }

    public int DestinationNodes { get; }

    public bool IsSourceUnclean { get; }

    public bool IsDestinationUnclean { get; }

    public Lacks SourceLacks { get; }

    /// <summary>Gets whether the source has a <see cref="JobModel"/>, whose schemas the mirror copies.</summary>
    public bool HasJob { get; }

    /// <summary>Gets whether the mirror overrides the retention, and so follows no trims.</summary>
    public bool KeepsMore { get; }

    /// <summary>Gets whether the mirror begins at a time.</summary>
    public bool HasSince { get; }

    /// <summary>Gets whether the operator promotes and fails over while the faults last.</summary>
    public bool EndsEarly { get; }

    public int Faults { get; }

    /// <summary>Gets whether nothing holds the mirror up.</summary>
    public bool IsCalm => Faults == 0 && bytesPerSecond is null && !HasJob;

    /// <summary>Gets whether the mirror can lag for as long as the source keeps tombstones.</summary>
    public bool MayMissTombstones => !IsCalm && deleteRetentionMs < DayMs;

    /// <summary>Gets the topics that exist before the mirror.</summary>
    public IReadOnlyList<string> Topics { get; }

    public static Site CreateSite(SimulatedWorld world, string prefix, int nodes)
    {
        string replicas = nodes.ToString(CultureInfo.InvariantCulture);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal);
        NodeProperties.DrawQuietCluster(properties, world.Random);
        properties.Remove("log.roll.ms");
        foreach (
            (string key, string value) in (ReadOnlySpan<(string, string)>)
                [
                    ("auto.create.topics.enable", "false"),
                    ("replica.lag.time.max.ms", "1500"),
                    ("replica.fetch.wait.max.ms", "500"),
                    ("offsets.topic.num.partitions", "1"),
                    ("offsets.topic.replication.factor", replicas),
                    ("transaction.state.log.num.partitions", "1"),
                    ("transaction.state.log.replication.factor", replicas),
                    ("transaction.state.log.min.isr", "1"),
                    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "2000"),
                    ("log.initial.task.delay.ms", "0"),
                    ("log.retention.check.interval.ms", "1000"),
                    ("log.cleaner.backoff.ms", world.Random.Pick(["300", "2000"])),
                    ("log.cleaner.dedupe.buffer.size", "4194304"),
                ]
        )
            properties[key] = value;
        // The default would delete and refuse what the mirror copies, if the configs of the source did not follow.
        if (prefix == DestinationPrefix)
            (properties["log.retention.bytes"], properties["log.cleanup.policy"]) = ("1", "compact,delete");
        string[] roles =
            nodes == 2 ? [SimulatedCluster.Both, SimulatedCluster.Broker] : [.. Enumerable.Repeat(SimulatedCluster.Both, nodes)];
        return new Site(new SimulatedCluster(world, roles, properties, prefix: prefix));
    }

    public NewTopic Topic(string name, int partitions)
    {
        Dictionary<string, string> configs = new()
        {
            ["segment.ms"] = name is Table or Window ? "500" : "5000",
            ["retention.ms"] = name == Window ? $"{WindowMs}" : "-1",
            ["message.timestamp.type"] = timestampType,
            [Unclean] = IsSourceUnclean ? "true" : "false",
        };
        if (name == Table)
            (configs["cleanup.policy"], configs["min.cleanable.dirty.ratio"], configs["delete.retention.ms"]) = (
                tablePolicy,
                "0.01",
                $"{deleteRetentionMs}"
            );
        // Only a leader that is not the sole controller can be replaced.
        return new NewTopic(name, partitions, (short)Math.Min(2, SourceNodes))
        {
            Configs = configs,
            Assignment = SourceNodes == 2 && IsSourceUnclean ? [.. Enumerable.Repeat<IReadOnlyList<int>>([2, 1], partitions)] : null,
        };
    }

    public MirrorDefinition Definition(Site source, DateTimeOffset? since)
    {
        Dictionary<string, string> configs = [];
        if (KeepsMore)
            configs["retention.ms"] = "-1";
        if (IsDestinationUnclean)
            configs[Unclean] = "true";
        return new MirrorDefinition(Mirror, string.Join(',', source.Cluster.Servers), ["*"])
        {
            Since = since,
            Schemas = HasJob ? new SchemaSource(null) : null,
            ExcludedFromPoint = excluded,
            Groups = SourceLacks.HasFlag(Lacks.GroupApis)
                ? [OffsetModel.Readers, OffsetModel.Jobs, OffsetModel.Busy, JobModel.Group]
                : ["*"],
            Configs = configs,
            BytesPerSecond = bytesPerSecond,
            ReplicationFactor = (short)Math.Min(2, DestinationNodes),
        };
    }

    public override string ToString() =>
        $"{SourceNodes} nodes (unclean {IsSourceUnclean}, lacks {SourceLacks}) to {DestinationNodes} (unclean {IsDestinationUnclean}), "
        + $"{Faults} faults, {string.Join(',', Topics)}, {tablePolicy} with tombstones for {deleteRetentionMs} ms, "
        + $"keeps more {KeepsMore}, since {HasSince}, job {HasJob}, throttle {bytesPerSecond}";
}
