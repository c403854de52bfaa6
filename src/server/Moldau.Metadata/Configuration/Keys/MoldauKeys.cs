using Moldau.Protocol;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys that Kafka does not have. Their names begin with <c>moldau.</c>.</summary>
public static class MoldauKeys
{
    /// <summary>The prefix of the keys that Kafka does not have.</summary>
    public const string Prefix = "moldau.";

    internal static readonly KeySection Section = new("Only in Moldau");

    public static readonly ConfigKey<string?> Durability = Section.String(
        "moldau.durability",
        "fsync",
        ConfigRule.OneOf("fsync", "pagecache"),
        High(
            ReadOnly,
            "When a write counts as stored on this node: `fsync` once the device has it, `pagecache` once the operating system has it, as in Kafka."
        )
    );

    public static readonly ConfigKey<string?> Store = Section.String(
        "moldau.store",
        null,
        null,
        Medium(ReadOnly, "The object store: a folder, or a URL such as `s3://bucket/prod`. It turns on `remote.log.storage.system.enable`.")
    );

    public static readonly ConfigKey<string?> JournalDir = Section.String(
        "moldau.journal.dir",
        null,
        null,
        Medium(
            ReadOnly,
            "An existing folder on a separate volume, as an absolute path, for the journals of all log directories, so that their own volumes get each byte only once. By default each log directory holds its journal. After a crash, the node does not start without that volume."
        )
    );

    public static readonly ConfigKey<int> JournalBytes = Section.Int(
        "moldau.journal.bytes",
        512 * 1024 * 1024,
        ConfigRule.Between(0, 1024 * 1024 * 1024),
        Low(
            ReadOnly,
            "The largest size of the journal of each log directory, through which one flush makes small writes to many partitions durable. Within this limit and a 32nd of the volume, or its share of half of `moldau.journal.dir`, it grows with the traffic. 0 flushes each partition by itself."
        )
    );

    public static readonly ConfigKey<int> JournalThresholdBytes = Section.Int(
        "moldau.journal.threshold.bytes",
        208 * 1024,
        ConfigRule.Between(4 * 1024, 256 * 1024),
        Low(
            ReadOnly,
            "A partition with this many bytes to flush bypasses the journal, so that they are written only once. Half as many are enough while 1 MiB awaits a flush in its log directory. A lower value saves bandwidth, and costs I/O operations."
        )
    );

    public static readonly ConfigKey<int?> JournalIntervalMs = Section.OptionalInt(
        "moldau.journal.interval.ms",
        ConfigRule.Between(0, 50),
        Low(
            ReadOnly,
            "The time between two flushes of a journal while at least 32 partitions are written. It saves I/O operations, and adds up to that much latency. By default, and with 0, the journal is flushed as often as the disk allows."
        )
    );

    public static readonly ConfigKey<bool> StrictRecoveryEnable = Section.Bool(
        "moldau.recovery.strict.enable",
        false,
        Medium(
            ReadOnly,
            "Whether a broker starts only when everything that may have later records has answered: after a crash, each partition's running leader or all its replicas, and always the object store of its backup. With `false` it waits for a few seconds, so that a majority serves after a power failure."
        )
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> RecoveryAcceptLoss = Section.List(
        "moldau.recovery.accept.loss",
        null,
        null,
        Low(
            ReadOnly,
            "Lets this broker serve partitions that it holds back because they may lack acknowledged records. The value lists the partitions and ends with the code from the broker's message, as in `orders-0,orders-3@1a2b3c4d`. The name `journal` gives up the lost volume of `moldau.journal.dir`. It covers no other partition and no later incident."
        )
    );

    public static readonly ConfigKey<long> ScrubIntervalMs = Section.Long(
        "moldau.scrub.interval.ms",
        86_400_000,
        ConfigRule.AtLeast(-1),
        Low(
            ClusterWide,
            "The time between the starts of two passes of the scrubber, which reads every segment of a log directory to find damage. With 0 or -1 only requested passes run."
        )
    );

    public static readonly ConfigKey<long> ScrubBytesPerSecond = Section.Long(
        "moldau.scrub.bytes.per.second",
        8 * 1024 * 1024,
        ConfigRule.AtLeast(1),
        Low(ClusterWide, "Maximum bytes per second that the scrubber reads from each log directory. The default covers 700 GB a day.")
    );

    public static readonly ConfigKey<int> RebalanceHeartbeatIntervalMs = Section.Int(
        "moldau.rebalance.heartbeat.interval.ms",
        100,
        ConfigRule.AtLeast(1),
        Low(
            ReadOnly,
            "How often a member of a consumer, share or streams group sends heartbeats while it has something to give up or to wait for, in milliseconds. Longer on a coordinator with many members, and never longer than the heartbeat interval of the group."
        )
    );

    public static readonly ConfigKey<bool> DemotionEnable = Section.Bool(
        "moldau.demotion.enable",
        true,
        Medium(
            ReadOnly,
            "Whether a broker or log directory that stays much slower than its peers loses its leaderships and leaves the ISRs. `false` on one broker or voter turns that off for the whole cluster."
        )
    );

    public static readonly ConfigKey<string?> Demoted = Section.String(
        OwnKeys.Demoted,
        null,
        null,
        Low(ClusterWide, "Written and removed by the active controller: the brokers and log directories that are demoted.").Internal()
    );

    public static readonly ConfigKey<string?> MetadataRecover = Section.String(
        "moldau.metadata.recover",
        null,
        null,
        Low(
            ReadOnly,
            "Lets a controller continue the cluster after metadata is lost. With `plan` it prints what it would give up, and does not start; with the value that it prints, it does that once."
        )
    );

    public static readonly ConfigKey<string?> MetadataRewound = Section.String(
        OwnKeys.MetadataRewound,
        null,
        null,
        Low(ClusterWide, "Set for the cluster by `moldau.metadata.recover`. Retention and compaction are suspended until you delete it.")
    );

    public static readonly ConfigKey<bool> AutoBalanceEnable = Section.Bool(
        "moldau.auto.balance.enable",
        false,
        Medium(
            ClusterWide,
            "Whether the brokers of `moldau start` and `moldau dev` move replicas and leaders by themselves when one of them is idle or load stays uneven, as `moldau cluster rebalance` does. Nodes inside other programs refuse it."
        )
    );

    public static readonly ConfigKey<int> AutoBalanceDelayMs = Section.Int(
        "moldau.auto.balance.delay.ms",
        300_000,
        ConfigRule.AtLeast(0),
        Low(ClusterWide, "How long load has to stay uneven before automatic balancing begins. For an idle broker it waits a tenth of that.")
    );

    public static readonly ConfigKey<long> AutoBalanceRate = Section.Long(
        "moldau.auto.balance.rate",
        50_000_000,
        ConfigRule.AtLeast(1),
        Low(
            ClusterWide,
            "The bytes per second that each broker sends and receives for the copies of automatic balancing. It has to be above what the moved partitions receive."
        )
    );

    public static readonly ConfigKey<string?> AutoBalanceClaim = Section.String(
        OwnKeys.BalanceRun,
        null,
        null,
        Low(ClusterWide, "Written and removed by automatic balancing: its limits and moves, so that they are taken back after a crash.")
            .Internal()
    );

    public static readonly ConfigKey<string?> AnonymousPrincipal = Section.String(
        "moldau.anonymous.principal",
        "User:ANONYMOUS",
        null,
        Low(
            ReadOnly,
            "Principal of the clients of listeners without authentication. With the prefix `listener.name.NAME.` it applies to one listener."
        )
    );

    public static readonly ConfigKey<string?> AuditFile = Section.String(
        "moldau.audit.file",
        null,
        null,
        Low(ReadOnly, "File in which the node records whom it has refused, one JSON object per line. Needs an authorizer.")
    );

    public static readonly ConfigKey<string?> AuditTopic = Section.String(
        "moldau.audit.topic",
        null,
        null,
        Low(
            ReadOnly,
            "Topic in which the node records the same as in `moldau.audit.file`. It is created when it is missing, like the other internal topics."
        )
    );

    public static readonly ConfigKey<bool> AuditAllowed = Section.Bool(
        "moldau.audit.allowed",
        false,
        Low(ReadOnly, "Whether `moldau.audit.file` and `moldau.audit.topic` also have what was allowed.")
    );

    public static readonly ConfigKey<long?> MemoryBytes = Section.OptionalLong(
        "moldau.memory.bytes",
        ConfigRule.AtLeast(32 * 1024 * 1024),
        Medium(
            ReadOnly,
            "The heap from which the memory budget of this node is derived, in bytes. Not set: the heap that the process may use, which is 75 % of the limit of its container, divided by the nodes in the process."
        )
    );

    public static readonly ConfigKey<bool> IoUring = Section.Bool(
        "moldau.io.uring",
        true,
        Low(
            ReadOnly,
            "Whether Linux's io_uring receives requests and sends small responses of several connections in one system call. Without effect where the operating system does not allow io_uring."
        )
    );

    public static readonly ConfigKey<string?> JaasConfig = Section.Password(
        "moldau.jaas.config",
        Medium(
            ReadOnly,
            "Text of a JAAS file, whose section `KafkaServer` has the login modules of listeners without a `sasl.jaas.config` of their own. If unset, the file that `KAFKA_OPTS` names with `-Djava.security.auth.login.config=`."
        )
    );

    public static readonly ConfigKey<string?> MetricsListener = Section.String(
        "moldau.metrics.listener",
        null,
        null,
        Medium(
            ReadOnly,
            "Where the node serves metrics (`/metrics`) and health (`/health/live`, `/health/ready`) over HTTP: a port on this machine only, such as `9404`, or HOST:PORT. Not set: nowhere."
        )
    );

    public static readonly ConfigKey<string?> RegistryListener = Section.String(
        "moldau.registry.listener",
        null,
        null,
        Medium(
            ReadOnly,
            "Where `moldau start`, `moldau dev` or `TestKafka` serves the schema registry: a port on this machine, such as `8081`, or `https://0.0.0.0:8081` for others, who have to log in. Not set: nowhere. A node with this key lets only the registry write to `_schemas`."
        )
    );

    public static readonly ConfigKey<int> TraceSlowMs = Section.Int(
        "moldau.trace.slow.ms",
        500,
        ConfigRule.AtLeast(0),
        Low(
            ReadOnly,
            "From which duration on a request gets a span while the node is traced, in milliseconds. Writes whose records have a sampled trace context always get one."
        )
    );

    public static readonly ConfigKey<int> LoginTimeoutMs = Section.Int(
        "moldau.login.timeout.ms",
        30000,
        ConfigRule.AtLeast(1),
        Low(
            ReadOnly,
            "How long a client may take from the connection to the end of its login, in milliseconds. With SSL the login is the TLS handshake; listeners with PLAINTEXT have none."
        )
    );

    public static readonly ConfigKey<int> LoginMaxConnectionsPerIp = Section.Int(
        "moldau.login.max.connections.per.ip",
        250,
        ConfigRule.AtLeast(1),
        Low(
            ReadOnly,
            "Maximum number of connections from one IP address to one listener whose login is not complete; further ones are closed, and clients connect again. Raise it if many clients share an address."
        )
    );
}
