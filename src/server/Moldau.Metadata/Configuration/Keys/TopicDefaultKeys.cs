using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for the creation and deletion of topics, and for leader elections.</summary>
public static class TopicDefaultKeys
{
    internal static readonly KeySection Section = new("Topics and elections");

    public static readonly ConfigKey<bool> AutoCreateTopicsEnable = Section.Bool(
        "auto.create.topics.enable",
        true,
        High(ReadOnly, "Whether a topic that does not exist is created when a client asks for its metadata.")
    );

    public static readonly ConfigKey<int> NumPartitions = Section.Int(
        "num.partitions",
        1,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Partitions of a new topic, if the request does not say how many.")
    );

    public static readonly ConfigKey<int> DefaultReplicationFactor = Section.Int(
        "default.replication.factor",
        1,
        null,
        Medium(ReadOnly, "Replication factor of a new topic, if the request does not give one.")
    );

    public static readonly ConfigKey<bool> DeleteTopicEnable = Section.Bool(
        "delete.topic.enable",
        true,
        High(ReadOnly, "Whether topics can be deleted.")
    );

    public static readonly ConfigKey<string?> CreateTopicPolicyClassName = Section.Class(
        "create.topic.policy.class.name",
        null,
        Low(
            ReadOnly,
            "Java class that approves the creation of topics. Moldau does not start with one: use [topic policies](topic-policies.md)."
        )
    );

    public static readonly ConfigKey<string?> AlterConfigPolicyClassName = Section.Class(
        "alter.config.policy.class.name",
        null,
        Low(
            ReadOnly,
            "Java class that approves changes of configurations. Moldau does not start with one: use [topic policies](topic-policies.md)."
        )
    );

    public static readonly ConfigKey<int> MaxRequestPartitionSizeLimit = Section.Int(
        "max.request.partition.size.limit",
        2000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Maximum number of partitions in a DescribeTopicPartitions response.")
    );

    public static readonly ConfigKey<int> MinInsyncReplicas = Section.Int(
        "min.insync.replicas",
        1,
        ConfigRule.AtLeast(1),
        High(
            ClusterWide,
            "For topics without `min.insync.replicas` of their own. Minimum number of in-sync replicas for a write with acks=all."
        )
    );

    public static readonly ConfigKey<bool> AutoLeaderRebalanceEnable = Section.Bool(
        "auto.leader.rebalance.enable",
        true,
        High(ReadOnly, "Whether leadership is moved back to the preferred replicas automatically.")
    );

    public static readonly ConfigKey<long> LeaderImbalanceCheckIntervalSeconds = Section.Long(
        "leader.imbalance.check.interval.seconds",
        300,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How often leadership is compared with the preferred replicas, in seconds.")
    );

    public static readonly ConfigKey<bool> UncleanLeaderElectionEnable = Section.Bool(
        "unclean.leader.election.enable",
        false,
        High(
            ClusterWide,
            "For topics without `unclean.leader.election.enable` of their own. Whether a replica that is not in sync may become the leader when no other is left; records may be lost then."
        )
    );

    public static readonly ConfigKey<long> UncleanLeaderElectionIntervalMs = Section.Long(
        "unclean.leader.election.interval.ms",
        300000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How often the controller looks for partitions without a leader that allow an unclean election, in milliseconds.")
            .Internal()
    );
}
