namespace Moldau.Operations.Diagnosing;

/// <summary>The ids of the rules. Scripts depend on them: do not change them.</summary>
/// <remarks>docs/reference/doctor-rules.md is generated from the comments below, so their links are relative to that page.</remarks>
internal static class RuleNames
{
    // Is data being lost or skipped?

    /// <summary>
    /// A producer sends timestamps in seconds, in the future, or so old that retention deletes the records at once. The finding names it,
    /// and how many are gone.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauRecordsExpireUnread</c>.</remarks>
    public const string TimestampsWrong = "timestamps-wrong";

    /// <summary>
    /// Retention applies to a topic that keeps state: <c>_schemas</c>, an internal topic, those of Kafka Connect and ksqlDB, a changelog.
    /// It is a notice if only the end of its name suggests that, or if a client has just changed the policy of a topic with records.
    /// </summary>
    /// <remarks>Alert: <c>MoldauMisconfigured</c>.</remarks>
    public const string CleanupPolicy = "cleanup-policy";

    /// <summary>
    /// <c>retention.ms</c> is under a minute or looks like seconds, or <c>retention.bytes</c> is under 64 KiB. It is a notice unless the
    /// wrong unit has deleted records.
    /// </summary>
    public const string RetentionShort = "retention-short";

    /// <summary>
    /// Unread records were deleted, are within an hour or the last quarter of <c>retention.ms</c> of being deleted, or fill three quarters
    /// of <c>retention.bytes</c>; or tombstones can vanish unread.
    /// </summary>
    /// <remarks>Alert: <c>MoldauRecordsExpireUnread</c>.</remarks>
    public const string GroupRetention = "group-retention";

    /// <summary>A group has committed an offset beyond the end of a partition.</summary>
    public const string OffsetBeyondEnd = "offset-beyond-end";

    /// <summary>
    /// <c>auto.offset.reset</c> has moved a consumer. The finding names its group and the number of records. It is a notice if an operator
    /// has reset a group, or has deleted the offsets of one that reads again.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string OffsetsSkipped = "offsets-skipped";

    /// <summary>A group reads a topic, but has neither a member nor an offset for some of its partitions.</summary>
    public const string PartitionUnread = "partition-unread";

    /// <summary>Applications with different client ids share a <c>group.id</c>. It is a notice.</summary>
    public const string GroupShared = "group-shared";

    /// <summary>
    /// Consumers that call <c>assign()</c> keep overwriting each other's offsets of a partition. The finding names both. It is a notice in
    /// the first minute, which a deployment may explain.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string CommitsOverlap = "commits-overlap";

    /// <summary>
    /// A group subscribes to a topic that does not exist, beside others that do. It is a notice unless it misses a topic with a similar
    /// name.
    /// </summary>
    public const string TopicMissing = "topic-missing";

    /// <summary>
    /// A key is in several partitions, because partitions were added, producers disagree, or the producer of a compacted topic ignores
    /// keys.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string KeysSplit = "keys-split";

    /// <summary>
    /// A topic was created automatically under a misspelled name or after its deletion, or a client has had 100 created. It is a notice.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string TopicAutoCreated = "topic-auto-created";

    /// <summary>An unclean election, a share group, compaction, replication, tiered storage or the backup has given up records.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string RecordsDropped = "records-dropped";

    /// <summary>
    /// Another registry has given one id to two schemas in <c>_schemas</c>, so that the later one is ignored. The rule needs <c>read</c> on
    /// that topic, of which it reads up to 32 MiB.
    /// </summary>
    public const string SchemaIdShared = "schema-id-shared";

    /// <summary>
    /// A producer has <c>acks=0</c>, or <c>acks=1</c> for a topic with <c>min.insync.replicas</c> above 1. It is a notice.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string ProducerAcks = "producer-acks";

    /// <summary>A topic has one replica, in a cluster of several brokers.</summary>
    public const string OneReplica = "one-replica";

    /// <summary>All replicas of a partition are in one rack.</summary>
    public const string OneRack = "one-rack";

    /// <summary>
    /// The loss of one rack leaves a partition with fewer replicas than <c>min.insync.replicas</c>. It is a notice if the cluster has too
    /// few racks to avoid that, or if replicas share a rack without this effect.
    /// </summary>
    public const string RackLoss = "rack-loss";

    /// <summary>A topic has <c>unclean.leader.election.enable=true</c>.</summary>
    public const string UncleanElection = "unclean-election";

    /// <summary>A log directory is one of Kafka's defaults in <c>/tmp</c>. It is a notice.</summary>
    public const string DiskTemporary = "disk-temporary";

    /// <summary>
    /// A stored config names a Java class that would guard something, such as a principal builder, and that Moldau cannot run. Or a
    /// controller would not enforce the [topic policies](topic-policies.md) and the placement of topics with schema validation.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauMisconfigured</c>.</remarks>
    public const string ProtectionIgnored = "protection-ignored";

    /// <summary>A topic violates its [policy](topic-policies.md), or the topics of a policy exceed its totals. They keep working.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string PolicyViolated = "policy-violated";

    // What will run out or expire?

    /// <summary>Compacted or unlimited topics have made a team store more than the total of bytes in its policy.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string PolicyOutgrown = "policy-outgrown";

    /// <summary>
    /// Three quarters are used of a broker's file descriptors, connections, fetch or share sessions, <see href="memory.md#state">memory for
    /// state</see>, or a partition's producer ids. The finding names the limit and the largest holder. For fetch sessions a notice until
    /// all are used.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauResourceExhausted</c>.</remarks>
    public const string ResourceLow = "resource-low";

    /// <summary>
    /// An address has 100 idle connections, a client has taken 100 producer ids for few records, a partition keeps 1,000, 50 empty groups
    /// are named alike, or hundreds of small segments pile up. It is a notice, apart from 1,000 connections or ids of one client.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string ResourceLeak = "resource-leak";

    /// <summary>
    /// Less than 15 % of a volume is free, or it is full within an hour. It is a notice if <c>retention.bytes</c> of a topic's partitions
    /// adds up to more than the volume.
    /// </summary>
    /// <remarks>Alert: <c>MoldauDiskFillsUp</c>.</remarks>
    public const string DiskFilling = "disk-filling";

    /// <summary>
    /// A broker keeps <c>-stray</c> folders, such as those of a topic that was deleted while it was down. The finding has their size.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string StrayFolders = "stray-folders";

    /// <summary>A volume is full. The finding names its largest topics.</summary>
    /// <remarks>Alert: <c>MoldauDiskFull</c>.</remarks>
    public const string DiskFull = "disk-full";

    /// <summary>The certificate of a listener expires within two weeks.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauCertificateExpires</c>.</remarks>
    public const string CertificateExpires = "certificate-expires";

    /// <summary>
    /// A delegation token expires within an hour, or reaches the end of its lifetime within a day. It is a notice unless its owner is
    /// connected.
    /// </summary>
    public const string TokenExpires = "token-expires";

    /// <summary>The offsets of a group without members expire within a day, or have expired.</summary>
    public const string OffsetsExpire = "offsets-expire";

    // Which background work makes no progress?

    /// <summary>
    /// Retention or compaction is held back: by a future timestamp, a segment that stays open, a transaction, the dirty ratio, or a cleaner
    /// that is off or throttled. The scrubber needs a month, or the balancer has waited for an hour.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string WorkStalled = "work-stalled";

    /// <summary>
    /// A broker logs that background work fails, such as replication, recovery, a coordinator, snapshots or the deletion of files, or that
    /// a listener has no keys for access tokens. The finding quotes the last message.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string WorkFailing = "work-failing";

    /// <summary>A damaged log is not compacted.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauLogNotCompacted</c>.</remarks>
    public const string LogNotCompacted = "log-not-compacted";

    /// <summary>A follower cannot apply what its leader sends.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauReplicaFailed</c>.</remarks>
    public const string ReplicaFailed = "replica-failed";

    /// <summary>No reassignment in progress can complete.</summary>
    public const string MoveStuck = "move-stuck";

    /// <summary>
    /// A throttle below 1 MiB/s makes a reassignment or a move between log directories take over a minute; or any throttle over a day, or
    /// for ever.
    /// </summary>
    public const string MoveSlow = "move-slow";

    /// <summary>Replication is throttled although nothing moves. It is a notice.</summary>
    public const string ThrottleLeft = "throttle-left";

    /// <summary>
    /// A setting does not do what it was set for, such as <c>retention.ms</c> of a compacted topic, <c>local.retention.ms</c> without
    /// tiered storage, <c>log.retention.hours</c> beside <c>log.retention.ms</c>, or a <c>default.replication.factor</c> above the number
    /// of brokers.
    /// </summary>
    public const string SettingIneffective = "setting-ineffective";

    /// <summary>
    /// A value of a broker's file, arguments or variables is not in force, because a dynamic one differs. The first start stores
    /// <c>min.insync.replicas</c>, so that a later change of the files needs <c>moldau config set cluster</c>. Also an internal topic that
    /// was created with fewer replicas or partitions, or another minimum ISR or segment size, than the brokers now have, unless they are
    /// too few for the value; and a SCRAM user that differs from <see href="../deploy/kafka-images.md#variables">Bitnami's variables</see>.
    /// </summary>
    public const string SettingOverridden = "setting-overridden";

    // Where do nodes disagree?

    /// <summary>
    /// A broker differs from most in a setting for logs, replication, groups, transactions, limits or security, in a
    /// <see href="cluster-wide-settings.md#brokers-that-differ">cluster-wide setting</see> such as those of the backup, or in having a rack
    /// or a listener. It is a notice if nothing is lost or refused by it.
    /// </summary>
    public const string SettingsDiffer = "settings-differ";

    /// <summary>The clock of a broker is more than 5 s from those of most.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string ClocksDiffer = "clocks-differ";

    /// <summary>Brokers run different releases. It is a notice.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string VersionsDiffer = "versions-differ";

    /// <summary>
    /// A broker follows the quorum, but its advertised address reaches nothing or another broker; or brokers advertise the same address; or
    /// several followers lag only in the partitions that it leads; or another broker cannot reach it.
    /// </summary>
    /// <remarks>Alerts: <c>MoldauMisconfigured</c>, <c>MoldauUnderReplicated</c>.</remarks>
    public const string BrokerAddress = "broker-address";

    /// <summary>A broker has less than half of its share of the replicas. The finding names the move that helps most.</summary>
    public const string BrokerIdle = "broker-idle";

    /// <summary>
    /// <see href="../tasks/balancing.md">a rebalance</see> would take a fifth of the bytes, traffic or leaders off the busiest broker; or a
    /// broker has not regained leadership of its partitions.
    /// </summary>
    public const string LoadUneven = "load-uneven";

    // Nodes and disks

    /// <summary>The user may not describe the cluster, so most of it is not examined.</summary>
    public const string NotPermitted = "not-permitted";

    /// <summary>The KRaft quorum has no leader.</summary>
    /// <remarks>Alert: <c>MoldauNoActiveController</c>.</remarks>
    public const string NoController = "no-controller";

    /// <summary>A voter does not follow the leader.</summary>
    /// <remarks>Alert: <c>MoldauNodeDown</c>.</remarks>
    public const string VoterMissing = "voter-missing";

    /// <summary>The KRaft quorum has two voters, and needs both. It is a notice.</summary>
    public const string TwoVoters = "two-voters";

    /// <summary>A broker is down. The finding names the topics that are offline, reject writes or are under-replicated.</summary>
    /// <remarks>
    /// Alerts: <c>MoldauNodeDown</c>, <c>MoldauBrokerFenced</c>, <c>MoldauOfflinePartitions</c>, <c>MoldauUnderMinIsr</c>.
    /// </remarks>
    public const string BrokerDown = "broker-down";

    /// <summary>A broker has gone down or left ISRs three times.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BrokerFlapping = "broker-flapping";

    /// <summary>A broker is running, but is fenced, rejects the credentials or certificate, or does not respond.</summary>
    /// <remarks>Alert: <c>MoldauBrokerFenced</c>.</remarks>
    public const string BrokerUnusable = "broker-unusable";

    /// <summary>
    /// A broker or log directory is <see href="../deploy/clusters.md#slow-brokers-and-disks">demoted</see>. The finding names its delay and
    /// those of its peers, and the partitions that lack its replicas.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBrokerDemoted</c>.</remarks>
    public const string BrokerDemoted = "broker-demoted";

    /// <summary>A log directory is offline, or its disk hangs.</summary>
    /// <remarks>Alert: <c>MoldauLogDirectoryOffline</c>.</remarks>
    public const string DiskFailed = "disk-failed";

    /// <summary>Flushes took more than 100 ms for half of the last 30 to 60 seconds.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauDiskSlow</c>.</remarks>
    public const string DiskSlow = "disk-slow";

    /// <summary>
    /// Writes have queued at a volume for half of about the last minute. The finding names the IOPS or the bandwidth that the volume has
    /// delivered meanwhile, if the system reports them. <see href="../deploy/sizing.md">Sizing</see> says what to provision.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string DiskSaturated = "disk-saturated";

    /// <summary>
    /// The fastest write to a volume has taken as long as its <c>wbt_lat_usec</c>, so that
    /// <see href="disks.md#linux-throttles-the-writes">Linux throttles its writes</see>. The finding has the value to set.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string DiskThrottled = "disk-throttled";

    /// <summary>Partitions are under-replicated or not served, although brokers and disks are healthy.</summary>
    /// <remarks>Alert: <c>MoldauUnderReplicated</c>.</remarks>
    public const string PartitionsUnhealthy = "partitions-unhealthy";

    /// <summary><c>min.insync.replicas</c> is not below the number of replicas.</summary>
    public const string MinIsr = "min-isr";

    // Consumer lag and transactions

    /// <summary>A group is lagging, and no member reads these partitions. The finding names the last member, and why it left.</summary>
    /// <remarks>Alert: <c>MoldauConsumerBehind</c>.</remarks>
    public const string GroupNoMembers = "group-no-members";

    /// <summary>
    /// A group is waiting for the records or offsets of an open transaction. The finding names the transaction and its client.
    /// </summary>
    /// <remarks>Alert: <c>MoldauConsumerBehind</c>.</remarks>
    public const string GroupBlocked = "group-blocked";

    /// <summary>A member did not advance past one offset while it was watched, or has never committed.</summary>
    /// <remarks>Alerts: <c>MoldauConsumerBehind</c>, <c>MoldauConsumerNotCommitting</c>.</remarks>
    public const string GroupStuck = "group-stuck";

    /// <summary>A group is consuming, but needs more than a minute to catch up, or never will.</summary>
    /// <remarks>Alert: <c>MoldauConsumerBehind</c>.</remarks>
    public const string GroupSlow = "group-slow";

    /// <summary>
    /// A share group cannot write to its <see href="share-groups.md#dead-letters">dead letter topic</see>. The finding names the cause and
    /// the number of records that wait.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string DeadLettersBlocked = "dead-letters-blocked";

    /// <summary>
    /// Some members have no partition (a notice while the group is not lagging); or none has one, as with a misspelled topic.
    /// </summary>
    public const string GroupIdleMembers = "group-idle-members";

    /// <summary>
    /// A member has exceeded a limit such as <c>max.poll.interval.ms</c> twice, or leaves more often than a deployment explains; or one
    /// rebalance lasts for the whole watch.
    /// </summary>
    public const string GroupRebalancing = "group-rebalancing";

    /// <summary>A consumer may not join, or its topology is rejected.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string GroupRefused = "group-refused";

    /// <summary>
    /// Two running processes have the same <c>group.instance.id</c>. The finding names both. In a classic group a notice until they keep
    /// fencing each other. In other groups it is <c>group-refused</c> for the first minute, in which the holder may be a crashed process.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string InstanceShared = "instance-shared";

    /// <summary>A transaction blocks <c>read_committed</c> consumers (a notice for its first five minutes); or it is hanging.</summary>
    /// <remarks>Alert: <c>MoldauLateTransaction</c>.</remarks>
    public const string TransactionOpen = "transaction-open";

    /// <summary>
    /// A transaction has timed out or cannot complete, or two producers other than schema registries are fencing each other.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string TransactionFailing = "transaction-failing";

    // Clients

    /// <summary>
    /// A consumer reads 100 KiB/s or more from brokers in other racks, although its own rack has a replica of these topics. It is a notice.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string CrossZoneReads = "cross-zone-reads";

    /// <summary>
    /// One partition got more than half of the records and twice its share (85 % with two partitions), out of at least 200 during the
    /// examination or else in five minutes; or as much of the bytes, and at least 4 MiB. The finding names the frequent keys among its
    /// latest 500.
    /// </summary>
    public const string HotPartition = "hot-partition";

    /// <summary>
    /// A topic rejects records. The finding names the client, user, address and limit. For <c>KAFKA_STORAGE_ERROR</c> it names the broker,
    /// and whether its disk is full, slow or has failed.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string RecordsRefused = "records-refused";

    /// <summary>A quota throttles a client.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string ClientThrottled = "client-throttled";

    /// <summary>
    /// A client opens 5 connections a second, or sends 100 requests a second that carry no records (20 per connection; ten times as many
    /// for commits, a quarter as many for metadata). It is a notice if it has no quota and writes 5 MiB/s, ten times as much as all others.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string ClientFloods = "client-floods";

    /// <summary>
    /// A client lacks an ACL, fails to authenticate, waits for a topic or a coordinator, asks for records that were deleted, or hits a bug.
    /// It is a notice if it does not fit its listener, or keeps getting an error without a known cause. A refusal names the user, operation
    /// and resource.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauServerErrors</c>.</remarks>
    public const string ClientErrors = "client-errors";

    /// <summary>A producer sends 50 requests a second with one small record each.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string ProducerUnbatched = "producer-unbatched";

    /// <summary>
    /// A producer writes 16 KiB/s without compression, and lz4 or zstd halves a sample of the topic in batches of its size.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string ProducerUncompressed = "producer-uncompressed";

    // [Corruption](corruption.md)

    /// <summary>
    /// Damaged records have no intact copy. The finding names the offsets, each broker and file or object, and the groups that wait there,
    /// which are then not called stuck. In the topic of a coordinator, it says who is blocked.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauRecordsLost</c>.</remarks>
    public const string RecordsLost = "records-lost";

    /// <summary>
    /// A replica is being repaired, or its repair waits. The finding names broker, file, offsets and the reason. It is critical if the
    /// repair of a leader waits. Followers that cannot fetch past the damage are not blamed.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauDamageNotRepaired</c>.</remarks>
    public const string ReplicaDamaged = "replica-damaged";

    /// <summary>
    /// A broker holds back a partition whose replica may lack acknowledged records. Clients of that partition wait until another replica
    /// returns or leads, or until you accept the loss.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauDamageNotRepaired</c>.</remarks>
    public const string PartitionHeld = "partition-held";

    /// <summary>Another file, such as the journal, was damaged and is not repaired.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauDamageNotRepaired</c>.</remarks>
    public const string FileDamaged = "file-damaged";

    /// <summary>A notice for a day: a broker has repaired damage. The finding names the last file, offsets and source.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauDamageFound</c>.</remarks>
    public const string DamageRepaired = "damage-repaired";

    // [Tiered storage](../deploy/tiered-storage.md)

    /// <summary>
    /// Uploads fail, a segment has been due for 15 minutes, or the upload quota is below the write rate. The finding names the topics, the
    /// object store's error, and when the first disk will be full. It is critical if that is within an hour.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauTierBehind</c>.</remarks>
    public const string TierBehind = "tier-behind";

    /// <summary>
    /// Reads from object storage fail. The finding names the waiting groups, which are then not reported as stuck. Or reads fail because
    /// responses to other consumers fill the cache.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauTierReadsFail</c>.</remarks>
    public const string TierReadsFail = "tier-reads-fail";

    /// <summary>A replica cannot get in sync, because it cannot read leader epochs and producer state from object storage.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauUnderMinIsr</c>.</remarks>
    public const string TierReplicaWaits = "tier-replica-waits";

    /// <summary>Other tiered storage operations fail, such as deletions.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string TierFailing = "tier-failing";

    /// <summary>A broker without object storage has replicas of a tiered topic.</summary>
    /// <remarks>Moldau only. Alerts: <c>MoldauMisconfigured</c>, <c>MoldauUnderMinIsr</c>.</remarks>
    public const string StoreMissing = "store-missing";

    /// <summary>
    /// <c>__remote_log_metadata</c> has fewer than three replicas, and fewer than there are brokers; or its retention is finite (a notice
    /// if it exceeds that of all tiered topics).
    /// </summary>
    /// <remarks>Alert: <c>MoldauMisconfigured</c>.</remarks>
    public const string TierMetadata = "tier-metadata";

    // [Backups](../runbooks/backups.md)

    /// <summary>The object store belongs to another cluster now, or its marker is gone.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBroken</c>.</remarks>
    public const string StoreLost = "store-lost";

    /// <summary>
    /// The rounds of a broker fail. The finding names the object store's error. It is critical if nothing has been saved yet, or the backup
    /// is too old.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBroken</c>.</remarks>
    public const string BackupFailing = "backup-failing";

    /// <summary>Two brokers do not find each other's rounds, as with a folder that each machine has for itself.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBehind</c>.</remarks>
    public const string BackupSplit = "backup-split";

    /// <summary>A shorter <see href="backups.md#the-window">window</see> is about to delete restore points.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupWindow = "backup-window";

    /// <summary>
    /// An <see href="recovery.md#the-doctor-reports-backup-held">empty replica</see> leads a partition, whose records only the backup has.
    /// </summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBroken</c>.</remarks>
    public const string BackupHeld = "backup-held";

    /// <summary>A restored cluster still needs the object store of its origin.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupDependent = "backup-dependent";

    /// <summary>The backup is too old for another reason. The finding names the partition that is furthest behind.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBehind</c>.</remarks>
    public const string BackupBehind = "backup-behind";

    /// <summary>An object of the newest state (critical) or of a restore point is missing, damaged or archived.</summary>
    /// <remarks>Moldau only. Alert: <c>MoldauBackupBroken</c>.</remarks>
    public const string BackupDamaged = "backup-damaged";

    /// <summary>A broker in a container keeps its data outside its volumes, while a volume for data is unused.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string VolumeUnused = "volume-unused";

    /// <summary>A broker that has kept a backup was started without its object store.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupStopped = "backup-stopped";

    /// <summary>A broker takes no part in <see href="backups.md#the-window">restore points</see>, so that there are none.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupNoPoints = "backup-no-points";

    /// <summary>
    /// There has been no <see href="backups.md#consistency">consistent</see> restore point for <c>moldau.backup.age.ms</c>. The finding
    /// names the cause.
    /// </summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupInconsistent = "backup-inconsistent";

    /// <summary>A broker has missed two <see href="backups.md#verification">verifications</see>.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupUnverified = "backup-unverified";

    /// <summary>The backup has encrypted secrets, and a broker lacks <c>moldau.backup.secret</c>.</summary>
    /// <remarks>Moldau only.</remarks>
    public const string BackupSecret = "backup-secret";

    // [Mirrors](../deploy/mirroring.md)

    /// <summary>Partitions wait for consent. The finding names the reason.</summary>
    /// <remarks>Alert: <c>MoldauMirrorStopped</c>.</remarks>
    public const string MirrorStopped = "mirror-stopped";

    /// <summary>
    /// The source cannot be used, or topics, committed offsets, ACLs or schemas cannot be copied. The finding names the cause.
    /// </summary>
    /// <remarks>Alert: <c>MoldauMirrorFailing</c>.</remarks>
    public const string MirrorFailing = "mirror-failing";

    /// <summary>A mirror has been paused for 5 minutes.</summary>
    /// <remarks>Alert: <c>MoldauMirrorBehind</c>.</remarks>
    public const string MirrorPaused = "mirror-paused";

    /// <summary>
    /// A copy has not been complete for 5 minutes, or a partition has held the committed offsets back for that long. This rule and the two
    /// above are critical within the last quarter of the source's <c>retention.ms</c>, or of its <c>delete.retention.ms</c> for a compacted
    /// topic.
    /// </summary>
    /// <remarks>Alerts: <c>MoldauMirrorBehind</c>, <c>MoldauMirrorOffsetsBehind</c>.</remarks>
    public const string MirrorBehind = "mirror-behind";

    /// <summary>A schema of the source is not copied, as when its id or version is taken here.</summary>
    public const string MirrorSchemas = "mirror-schemas";

    /// <summary>
    /// The source has records beyond the end of a promoted or failed-over topic, or cannot be asked for them after a promotion.
    /// </summary>
    public const string MirrorLateWrites = "mirror-late-writes";

    /// <summary>Mirror topics have outlived the definition of their mirror.</summary>
    /// <remarks>Alert: <c>MoldauMirrorFailing</c>.</remarks>
    public const string MirrorLost = "mirror-lost";

    // [Tables](../integrations/tables.md)

    /// <summary>The worker cannot write a table or is stalled, or table maintenance is blocked. The finding names the cause.</summary>
    /// <remarks>Alert: <c>MoldauTableFailing</c>.</remarks>
    public const string TableFailing = "table-failing";

    /// <summary>A table is paused, because its owner may not read its topic.</summary>
    /// <remarks>Alert: <c>MoldauTableAccessLost</c>.</remarks>
    public const string TableAccessLost = "table-access-lost";

    /// <summary>No worker is running, or none has reported on a table for two minutes.</summary>
    /// <remarks>Alert: <c>MoldauConsumerBehind</c>.</remarks>
    public const string TableUnattended = "table-unattended";

    /// <summary>
    /// A table lags by 5 minutes more than its commit interval. This rule and the three above are critical within the last quarter of the
    /// topic's <c>retention.ms</c>; a paused table is reported only then.
    /// </summary>
    /// <remarks>Alert: <c>MoldauTableBehind</c>.</remarks>
    public const string TableBehind = "table-behind";

    /// <summary>The worker cannot tell whether the owner may read the topic. It is a notice.</summary>
    public const string TableOwnerUnchecked = "table-owner-unchecked";

    /// <summary>
    /// A record in <c>_moldau_tables</c> was ignored within the last day, such as one without proof of access to the topic.
    /// </summary>
    public const string TableChangeIgnored = "table-change-ignored";

    /// <summary>
    /// Records were deleted before the table had them, the topic was truncated or recreated, or there is
    /// <see href="table-contents.md#error-rows-and-gaps">another gap</see>, such as a key that has moved. It is a notice after a day.
    /// </summary>
    public const string TableGaps = "table-gaps";

    /// <summary>Records did not fit the columns. It is a notice unless they outnumber the rows.</summary>
    public const string TableErrorRows = "table-error-rows";

    // [Kafka Connect](../integrations/connect.md), with --connect

    /// <summary>A connector or one of its tasks has failed, and copies nothing until it is restarted. The finding names the cause.</summary>
    public const string ConnectorFailed = "connector-failed";

    /// <summary>A task on Moldau's worker is retrying or waiting, because its source or destination fails.</summary>
    public const string ConnectorRetrying = "connector-retrying";

    /// <summary>
    /// A sink on Moldau's worker has skipped bad records. It is critical if all records of a topic were skipped for a minute, or if
    /// retention has deleted records before the sink read them.
    /// </summary>
    public const string ConnectorSkipping = "connector-skipping";

    /// <summary>
    /// The slot of a PostgreSQL source holds back 1 GiB of WAL, or its connector does not run. It is a notice for a stopped connector, whose
    /// slot another cluster may read.
    /// </summary>
    public const string ConnectorSlot = "connector-slot";

    /// <summary>The topic of a captured table lacks rows, values or deletes, or the publication makes the application's updates fail.</summary>
    public const string ConnectorIncomplete = "connector-incomplete";

    /// <summary>Scheduled records have become dead letters, or will because of their target or of retention.</summary>
    public const string ConnectorSchedules = "connector-schedules";
}
