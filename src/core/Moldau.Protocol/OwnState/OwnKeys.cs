namespace Moldau.Protocol;

/// <summary>Names the configuration keys that Moldau sets itself, to keep state in them.</summary>
public static class OwnKeys
{
    /// <summary>
    /// Of the cluster: the moves and limits of the <see href="../tasks/balancing.md#automatic-balancing">balancer</see>, so that any broker
    /// can take them back.
    /// </summary>
    public const string BalanceRun = "moldau.auto.balance.claim";

    /// <summary>Of the cluster: the brokers and log directories that are <see href="failover.md">demoted</see>.</summary>
    public const string Demoted = "moldau.demoted";

    /// <summary>
    /// Of the cluster: it <see href="recovery.md#continue-with-older-metadata">continues with older metadata</see>, and suspends retention
    /// and compaction.
    /// </summary>
    public const string MetadataRewound = "moldau.metadata.rewound";

    /// <summary>Of <c>_moldau_mirrors</c>: the deleted mirror topics that will be copied again.</summary>
    public const string MirrorReserved = "moldau.mirror.reserved";

    /// <summary>Of a mirror topic: whether retention applies to it.</summary>
    public const string MirrorRetention = "moldau.mirror.retention";

    /// <summary>Of a mirror topic: its mirror, and the ids of its source.</summary>
    public const string MirrorSource = "moldau.mirror.source";

    /// <summary>Of a restored node: the object stores from which it reads old segments.</summary>
    public const string StoreOrigins = "moldau.store.origins";

    /// <summary>Of a topic: whether clients or a mirror write to it.</summary>
    public const string WriteMode = "moldau.write.mode";
}
