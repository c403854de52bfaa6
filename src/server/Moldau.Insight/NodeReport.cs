namespace Moldau.Insight;

/// <summary>Specifies what a node is asked for. The values are sent on the wire.</summary>
[Flags]
public enum InsightParts
{
    /// <summary>Only whether the node answers.</summary>
    None = 0,

    /// <summary>The latest events.</summary>
    Events = 1,

    /// <summary>The clients.</summary>
    Clients = 2,

    /// <summary>The traffic of partitions.</summary>
    Partitions = 4,

    /// <summary>The metrics in <see cref="NodeGauge.Names"/>.</summary>
    Gauges = 8,

    /// <summary>All metrics, as text.</summary>
    Metrics = 16,

    /// <summary>The object store, what the tiered partitions have in it, and the backup.</summary>
    Tier = 32,

    /// <summary>Damage, and the progress of the scrubber.</summary>
    Integrity = 64,

    /// <summary>The cluster-wide settings.</summary>
    Settings = 128,

    /// <summary>Bounded resources, and background work that is blocked or fails.</summary>
    Outlook = 256,

    /// <summary>The brokers that the node cannot reach. It asks them for this report, which can take seconds.</summary>
    Peers = 512,

    /// <summary>What is decided about all partitions, whichever topics the reader may describe.</summary>
    Survey = 1024,

    /// <summary>Critical problems that no other part shows. The node computes the lag of its groups for them.</summary>
    Problems = 2048,

    /// <summary>The sizes and the activity of topics. It is asked for alone, and needs no permission on the cluster.</summary>
    Usage = 4096,

    /// <summary>Everything that the node knows without asking others.</summary>
    All = Events | Clients | Partitions | Gauges | Metrics | Tier | Integrity | Settings | Outlook | Survey,
}

/// <summary>Represents a broker that another one cannot reach on the listener between brokers.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Reason">The error of the connection.</param>
public sealed record UnreachedBroker(int Broker, string Reason);

/// <summary>Represents the answer of one node. Parts that were not asked for are empty.</summary>
public sealed record NodeReport
{
    /// <summary>Gets or sets the id of the node.</summary>
    public int Node { get; set; }

    /// <summary>Gets or sets the time of the report, in milliseconds since 1970 by the clock of the node.</summary>
    public long NowMs { get; set; }

    /// <summary>Gets or sets the time at which the node has started. It knows nothing from before.</summary>
    public long StartedMs { get; set; }

    /// <summary>Gets or sets the events.</summary>
    public IReadOnlyList<ClusterEvent> Events { get; set; } = [];

    /// <summary>Gets or sets the clients.</summary>
    public IReadOnlyList<ClientActivity> Clients { get; set; } = [];

    /// <summary>Gets or sets the number of the least busy clients, which are left out to bound the report.</summary>
    public int OmittedClients { get; set; }

    /// <summary>Gets or sets the partitions.</summary>
    public IReadOnlyList<PartitionActivity> Partitions { get; set; } = [];

    /// <summary>Gets or sets the number of the least busy partitions, which are left out to bound the report.</summary>
    public int OmittedPartitions { get; set; }

    /// <summary>Gets or sets the state of tiered storage; null if it was not asked for, or the release of the node has none.</summary>
    public TierReport? Tier { get; set; }

    /// <summary>Gets or sets the state of the backup; null if it was not asked for, or the node keeps or reports none.</summary>
    public BackupReport? Backup { get; set; }

    /// <summary>Gets or sets damage and scrubbing; null if they were not asked for, or the release of the node knows neither.</summary>
    public IntegrityReport? Integrity { get; set; }

    /// <summary>Gets or sets the cluster-wide settings; null if they were not asked for, or the release of the node reports none.</summary>
    public SettingsReport? Settings { get; set; }

    /// <summary>Gets or sets resources and background work; null if they were not asked for, or the release of the node reports none.</summary>
    public OutlookReport? Outlook { get; set; }

    /// <summary>Gets or sets the brokers that the node cannot reach; null if they were not asked for, or its release reports none.</summary>
    public IReadOnlyList<UnreachedBroker>? Unreached { get; set; }

    /// <summary>Gets or sets the facts about all partitions; null if they were not asked for, or its release reports none.</summary>
    public SurveyReport? Survey { get; set; }

    /// <summary>Gets or sets the critical problems; null if they were not asked for, or its release reports none.</summary>
    public IReadOnlyList<KnownProblem>? Problems { get; set; }

    /// <summary>Gets or sets the usage of topics; null if it was not asked for, or the release of the node reports none.</summary>
    public UsageReport? Usage { get; set; }

    /// <summary>Gets or sets the delays, which every report has; null if the node does not take part in demotion.</summary>
    public IReadOnlyList<DelayReport>? Delays { get; set; }

    /// <summary>Gets or sets the series of the metrics in <see cref="NodeGauge.Names"/>.</summary>
    public IReadOnlyList<NodeGauge> Gauges { get; set; } = [];

    /// <summary>Gets or sets the metrics in the text format of Prometheus; null if they were not asked for.</summary>
    public string? Metrics { get; set; }
}
