namespace Moldau.Operations.Diagnosing;

/// <summary>The ids of the rules. Scripts depend on them: do not change them. docs/operations/doctor.md explains each.</summary>
internal static class RuleNames
{
    public const string NotPermitted = "not-permitted";
    public const string NoController = "no-controller";
    public const string VoterMissing = "voter-missing";
    public const string BrokerDown = "broker-down";
    public const string BrokerAddress = "broker-address";
    public const string BrokerUnusable = "broker-unusable";
    public const string DiskFailed = "disk-failed";
    public const string DiskFull = "disk-full";
    public const string DiskFilling = "disk-filling";
    public const string DiskSlow = "disk-slow";
    public const string RecordsLost = "records-lost";
    public const string ReplicaDamaged = "replica-damaged";
    public const string FileDamaged = "file-damaged";
    public const string DamageRepaired = "damage-repaired";
    public const string StoreMissing = "store-missing";
    public const string TierBehind = "tier-behind";
    public const string TierReadsFail = "tier-reads-fail";
    public const string TierReplicaWaits = "tier-replica-waits";
    public const string TierFailing = "tier-failing";
    public const string TierMetadata = "tier-metadata";
    public const string PartitionsUnhealthy = "partitions-unhealthy";
    public const string MoveStuck = "move-stuck";
    public const string ReplicaFailed = "replica-failed";
    public const string LogNotCompacted = "log-not-compacted";
    public const string CertificateExpires = "certificate-expires";
    public const string GroupRebalancing = "group-rebalancing";
    public const string GroupRefused = "group-refused";
    public const string GroupNoMembers = "group-no-members";
    public const string GroupBlocked = "group-blocked";
    public const string GroupStuck = "group-stuck";
    public const string GroupSlow = "group-slow";
    public const string GroupIdleMembers = "group-idle-members";
    public const string GroupRetention = "group-retention";
    public const string TransactionOpen = "transaction-open";
    public const string TransactionFailing = "transaction-failing";
    public const string TableFailing = "table-failing";
    public const string TableUnattended = "table-unattended";
    public const string TableBehind = "table-behind";
    public const string TableGaps = "table-gaps";
    public const string TableErrorRows = "table-error-rows";
    public const string HotPartition = "hot-partition";
    public const string RecordsRefused = "records-refused";
    public const string ClientThrottled = "client-throttled";
    public const string ClientFloods = "client-floods";
    public const string ClientErrors = "client-errors";
    public const string ProducerUnbatched = "producer-unbatched";
    public const string ProducerUncompressed = "producer-uncompressed";
    public const string BrokerIdle = "broker-idle";
    public const string LoadUneven = "load-uneven";
    public const string OneReplica = "one-replica";
    public const string MinIsr = "min-isr";
    public const string OneRack = "one-rack";
    public const string UncleanElection = "unclean-election";
}
