using static Moldau.Insight.EventField;

namespace Moldau.Insight;

/// <summary>The kinds of events. Ids and names stay the same in later releases.</summary>
public static class EventCatalog
{
    private const string WhichMember = "member {member}[ with instance id {instance}] (client {client}, {address})",
        WhichClient = "client {client} (user {user}, {address})",
        WhichRange = "{file}, byte {position}[, offsets {firstOffset} to {lastOffset}]",
        WhichSetting = "[ ({setting}[={limit}])]";

    public static readonly EventKind MemberJoined = OfMember(
        1001,
        "member-joined",
        $"Group {{subject}}: {WhichMember} joined[: {{reason}}]{WhichSetting}",
        "A member has joined a group. The reason says if it replaces a static member, or had left while it went on running."
    );

    public static readonly EventKind MemberLeft = OfMember(
        1002,
        "member-left",
        $"Group {{subject}}: {WhichMember} left[: {{reason}}]{WhichSetting}",
        "A member has left by itself. Members of classic groups may say why."
    );

    public static readonly EventKind MemberRemoved = OfMember(
        1003,
        "member-removed",
        $"Group {{subject}}: {WhichMember} was removed: {{reason}}{WhichSetting}",
        "The coordinator or an administrator has removed a member."
    ) with
    {
        IsWarning = true,
    };

    public static readonly EventKind MemberRefused = new(
        1004,
        "member-refused",
        SubjectTypes.Group,
        $"Group {{subject}}: {WhichClient}[ with instance id {{instance}}] may not join: {{error}}[: {{reason}}]",
        "A consumer cannot join: the group is full, its instance id is in use, or its settings do not fit the group or the broker."
    )
    {
        IsWarning = true,
        DistinctBy = [Client, User, Address, Instance, Error],
    };

    public static readonly EventKind RebalanceStarted = OfMember(
        1005,
        "rebalance-started",
        $"Group {{subject}} began a rebalance[ because of {WhichMember}]: {{reason}}{WhichSetting}",
        "The partitions of a group are distributed again. Names the member that caused it, if one did."
    );

    public static readonly EventKind RebalanceCompleted = new(
        1006,
        "rebalance-completed",
        SubjectTypes.Group,
        "Group {subject} completed a rebalance[ in {durationMs} ms]: epoch {epoch}, members: {members}",
        "All members have their partitions. The epoch of a classic group is its generation."
    )
    {
        LogsVariants = true,
    };

    public static readonly EventKind GroupMigrated = new(
        1007,
        "group-migrated",
        SubjectTypes.Group,
        "Group {subject} changed to the {protocol} protocol: {reason}",
        "A group with members has changed between the classic and the consumer protocol."
    )
    {
        DistinctBy = [EventField.Protocol],
    };

    public static readonly EventKind TopologyRefused = new(
        1008,
        "topology-refused",
        SubjectTypes.Group,
        "Group {subject}: the topology of client {client} ([user {user}, ]{address}) cannot run: {error}[: {reason}]",
        "The topology of a Kafka Streams application is invalid, differs from that of its group, or does not fit the topics."
    )
    {
        IsWarning = true,
        DistinctBy = [Client, Address, Error],
    };

    public static readonly EventKind OffsetsExpired = new(
        1009,
        "offsets-expired",
        SubjectTypes.Group,
        $"Group {{subject}}: committed offsets expired: {{offsets}}{WhichSetting}",
        "Offsets that nobody has used were deleted. Consumers that return begin at their `auto.offset.reset`."
    );

    public static readonly EventKind OffsetsDeleted = new(
        1010,
        "offsets-deleted",
        SubjectTypes.Group,
        $"Group {{subject}}: committed offsets[ of {{topics}}] deleted[: {{offsets}}], because {{reason}}[: {WhichClient}]",
        "Offsets were deleted on request, or with their topic."
    )
    {
        DistinctBy = [Reason, Topics, Client, User, Address],
    };

    public static readonly EventKind GroupDeleted = new(
        1011,
        "group-deleted",
        SubjectTypes.Group,
        $"Group {{subject}} was deleted[ by {WhichClient}][: {{reason}}]",
        "A group was deleted on request, or because it had neither members nor offsets."
    )
    {
        DistinctBy = [Client, User, Address],
    };

    public static readonly EventKind OffsetsReset = new(
        1012,
        "offsets-reset",
        SubjectTypes.Group,
        $"Group {{subject}}: {WhichClient} reset the offsets of {{topics}} (partitions: {{offsets}}[, records skipped: {{skipped}}][, records repeated: {{repeated}}])",
        "A client that is not a member [has moved committed offsets](#offset-resets)."
    )
    {
        DistinctBy = [Client, User, Address, Topics],
        LogsVariants = true,
    };

    public static readonly EventKind GroupChanged = OfChange(
        1013,
        "group-changed",
        SubjectTypes.Group,
        $"Group {{subject}} was changed by {WhichClient}: {{change}}",
        "A client has changed the configs of a group."
    );

    public static readonly EventKind CommitsOverlap = new(
        1014,
        "commits-overlap",
        SubjectTypes.Group,
        $"Group {{subject}}: {WhichClient} and {{other}} overwrite each other's offsets of {{partitions}}",
        "Two connections that are not members, such as consumers that call `assign()`, keep committing the same partition in turns."
    )
    {
        IsWarning = true,
        DistinctBy = [Client, User, Address, Other],
    };

    public static readonly EventKind TransactionTimedOut = new(
        1020,
        "transaction-timed-out",
        SubjectTypes.Transaction,
        $"Transaction {{subject}} (producer {{producerId}}, epoch {{epoch}}) on {{partitions}} is aborted after {{durationMs}} ms{WhichSetting}",
        "A transaction was open for too long. Until now it has blocked consumers that read committed records."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind ProducerFenced = new(
        1021,
        "producer-fenced",
        SubjectTypes.Transaction,
        $"Transaction {{subject}}: a producer[ with id {{producerId}} and epoch {{epoch}}][ of {WhichClient}] is fenced[ while it writes to {{partitions}}]: {{reason}}",
        "Another producer has taken the transactional id during a transaction, or a replaced producer goes on. Repeats mean that two processes share the id."
    )
    {
        IsWarning = true,
        DistinctBy = [Client, User, Address, Reason],
    };

    public static readonly EventKind MarkerFailing = new(
        1022,
        "marker-failing",
        SubjectTypes.Transaction,
        "Transaction {subject} (producer {producerId}, epoch {epoch}) cannot end for {durationMs} ms: its marker for {partitions} fails with {error}",
        "The leader of a partition does not write the end of a transaction. The coordinator keeps trying; consumers that read committed records wait."
    )
    {
        IsWarning = true,
        DistinctBy = [Error],
    };

    public static readonly EventKind RecordsRefused = new(
        1030,
        "records-refused",
        SubjectTypes.Topic,
        $"Topic {{subject}}: partition {{partition}} refused a batch (records: {{records}}, bytes: {{bytes}}) of {WhichClient}: {{error}}[: {{reason}}]{WhichSetting}",
        "A batch was not stored. A change of the leader, after which producers go on by themselves, is no event."
    )
    {
        IsWarning = true,
        DistinctBy = [Client, User, Address, Error],
    };

    public static readonly EventKind ClientThrottled = new(
        1031,
        "client-throttled",
        SubjectTypes.Client,
        "Client {client} (user {user}, {address}) is throttled for {durationMs} ms by the quota {setting}[={limit}]",
        "A client has exceeded a quota."
    )
    {
        DistinctBy = [User, Address, Setting],
    };

    public static readonly EventKind LoginRefused = new(
        1032,
        "login-refused",
        SubjectTypes.Client,
        "Client {client} ({address}) cannot log in[: {reason}]",
        "A login with SASL has failed. The reason is what the client was told; the log has the exact one, with the id 90."
    )
    {
        DistinctBy = [Address],
    };

    public static readonly EventKind TopicCreated = OfTopic(
        1040,
        "topic-created",
        $"Topic {{subject}} was created by {WhichClient}[: {{change}}]",
        "A client has created a topic."
    );

    public static readonly EventKind TopicDeleted = OfTopic(
        1041,
        "topic-deleted",
        $"Topic {{subject}} was deleted by {WhichClient}",
        "A client has deleted a topic."
    );

    public static readonly EventKind TopicChanged = OfTopic(
        1042,
        "topic-changed",
        $"Topic {{subject}} was changed by {WhichClient}: {{change}}",
        "A client has changed settings, added partitions or moved replicas."
    );

    // Not a change of the topic: Kafka Streams trims its topics all the time, which would displace those.
    public static readonly EventKind RecordsDeleted = OfTopic(
        1043,
        "records-deleted",
        $"Topic {{subject}}: {WhichClient} deleted records in partition {{partitions}}",
        "A client has deleted the first records of partitions. Kafka Streams does so in its repartition topics."
    );

    public static readonly EventKind TableChanged = new(
        1045,
        "table-changed",
        SubjectTypes.Topic,
        $"Table {{table}} of topic {{subject}}: {WhichClient} asked to {{change}}",
        "Somebody with `read` on a topic has asked to create, alter, pause, resume, retry, take over or delete its [table](tables.md#owners-and-acls)."
    )
    {
        DistinctBy = [Table, Client, User, Address, Change],
    };

    public static readonly EventKind BalanceStarted = OfBalancing(
        1050,
        "balance-started",
        "Automatic balancing moves {partitions}, and copies {bytes} bytes at up to {limit} a second. {reason}",
        "A broker was idle, or load has stayed uneven."
    );

    public static readonly EventKind BalanceEnded = OfBalancing(
        1051,
        "balance-ended",
        "Automatic balancing has ended[ after {durationMs} ms]: {reason}",
        "Its moves are complete or cancelled, or it has given way to those of somebody else."
    );

    public static readonly EventKind BalancePostponed = OfBalancing(
        1052,
        "balance-postponed",
        "Automatic balancing waits: {reason}",
        "The cluster is not healthy, somebody else moves partitions, or a request has failed."
    );

    public static readonly EventKind TierFailed = new(
        1060,
        "tier-failed",
        SubjectTypes.Topic,
        "{work} failed for {subject}-{partition}, and is tried again: {reason}",
        "A copy, a deletion, a cold read or the start of a replica has failed, in the object store or in `__remote_log_metadata`."
    )
    {
        IsWarning = true,
        DistinctBy = [Work],
    };

    public static readonly EventKind StoreMissing = new(
        1061,
        "store-missing",
        SubjectTypes.Topic,
        "Topic {subject} is tiered, and is not served by this broker, which has no object store",
        "A broker without an object store has replicas of a tiered topic. It leaves their logs as they are."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind DamageFound = OfDamage(
        1070,
        "damage-found",
        $"The replica of {{subject}}-{{partition}} is damaged in {WhichRange}: {{reason}}",
        "A node has found [corruption](corruption.md) in a segment, and begins to repair it."
    ) with
    {
        IsWarning = true,
    };

    public static readonly EventKind DamageRepaired = OfDamage(
        1071,
        "damage-repaired",
        $"The replica of {{subject}}-{{partition}} was repaired {{reason}}: {WhichRange}",
        "The records are intact again. The reason names the source: another broker, the object store, or the replica's own bytes."
    );

    public static readonly EventKind RepairWaiting = OfDamage(
        1072,
        "repair-waiting",
        $"The repair of {{subject}}-{{partition}} in {WhichRange} waits: {{reason}}",
        "A replica or object store that may have an intact copy does not answer, or the copy is not proven or cannot be written. The node keeps trying."
    ) with
    {
        IsWarning = true,
    };

    public static readonly EventKind RecordsLost = OfDamage(
        1073,
        "records-lost",
        $"No intact copy of {{subject}}-{{partition}} exists for {WhichRange}: {{reason}}",
        "No replica and no object store has the records. Consumers get an error there until `moldau topic accept-gap` gives them up."
    ) with
    {
        IsWarning = true,
    };

    public static readonly EventKind GapAccepted = OfDamage(
        1074,
        "gap-accepted",
        $"The replica of {{subject}}-{{partition}} has given up the records without an intact copy in {WhichRange}",
        "A replica has replaced lost records with a gap, as an operator has asked. Their offsets are not used again."
    );

    public static readonly EventKind DamageRemoved = OfDamage(
        1075,
        "damage-removed",
        $"The damage of {{subject}}-{{partition}} in {WhichRange} needs no repair any more: {{reason}}",
        "Retention or a truncation has removed the damaged records, or the replica has left the node."
    );

    public static readonly EventKind FileDamaged = new(
        1076,
        "file-damaged",
        SubjectTypes.File,
        "{subject} is damaged: {reason}; {remedy}",
        "A file other than a segment, such as the journal or the metadata log, is damaged and not repaired yet."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind FileRepaired = new(
        1077,
        "file-repaired",
        SubjectTypes.File,
        "{subject} was damaged, and is repaired: {reason}; {remedy}",
        "A file other than a segment, such as an index or a checkpoint, was rebuilt or replaced."
    );

    public static readonly EventKind ScrubRequested = new(
        1078,
        "scrub-requested",
        SubjectTypes.Cluster,
        $"A pass of the scrubber was started by {WhichClient}[: {{change}}]",
        "Somebody has run `moldau cluster scrub`."
    )
    {
        DistinctBy = [Client, User, Address, Change],
    };

    public static readonly EventKind GapRequested = new(
        1079,
        "gap-requested",
        SubjectTypes.Topic,
        $"Topic {{subject}}: {WhichClient} accepts a gap at offsets {{firstOffset}} to {{lastOffset}} of partition {{partition}}[: {{reason}}]",
        "Somebody has run `moldau topic accept-gap`."
    )
    {
        DistinctBy = [Client, User, Address, Partition, FirstOffset, Reason],
    };

    public static readonly EventKind RecordsUnreplicated = new(
        1089,
        "records-unreplicated",
        SubjectTypes.Topic,
        "Offsets {firstOffset} to {lastOffset} of {subject}-{partition} were acknowledged with acks=1, and may be lost: the next leader has not confirmed them. Use acks=all for records that must survive a leader change",
        "A leader was replaced before its successor had [caught up](../reference/failover.md#planned-leader-changes)."
    )
    {
        IsWarning = true,
        DistinctBy = [EventField.Partition, EventField.FirstOffset],
        LogsVariants = true,
    };

    public static readonly EventKind BrokerFenced = new(
        1090,
        "broker-fenced",
        SubjectTypes.Broker,
        "Broker {subject} was fenced: {reason}",
        "The active controller has taken a broker for [failed](../deploy/clusters.md#failover), and moved its leaderships. A broker that still runs returns with its next heartbeat."
    )
    {
        IsWarning = true,
        DistinctBy = [Reason],
    };

    public static readonly EventKind BrokerDemoted = new(
        1091,
        "broker-demoted",
        SubjectTypes.Broker,
        "Broker {subject} was demoted[ for log directory {directory}]: {reason} ({durationMs} ms[; cluster median {peerMs} ms])",
        "A log directory has stalled, or a broker or log directory has stayed [much slower than its peers](../deploy/clusters.md#slow-brokers-and-disks). It loses its leaderships and leaves the ISRs."
    )
    {
        IsWarning = true,
        DistinctBy = [EventField.Directory],
        LogsVariants = true,
    };

    public static readonly EventKind DemotionEnded = new(
        1092,
        "demotion-ended",
        SubjectTypes.Broker,
        "Broker {subject} is no longer demoted[ for log directory {directory}]: {reason}[ ({durationMs} ms; cluster median {peerMs} ms)]",
        "Its replicas return to the ISRs, and lead again after the next election of preferred leaders."
    )
    {
        DistinctBy = [EventField.Directory, Reason],
        LogsVariants = true,
    };

    public static readonly EventKind BrokerDown = new(
        1093,
        "broker-down",
        SubjectTypes.Broker,
        "Broker {subject} is down: {reason}",
        "A broker has crashed or lost the controller; `broker-fenced` on the controller says which. One that stops while it leads no partition looks the same."
    )
    {
        IsWarning = true,
        LogsVariants = true,
    };

    public static readonly EventKind BrokerStopped = new(
        1094,
        "broker-stopped",
        SubjectTypes.Broker,
        "Broker {subject} has shut down gracefully",
        "A broker has handed over its leaderships, and stopped."
    );

    public static readonly EventKind BrokerReturned = new(
        1095,
        "broker-returned",
        SubjectTypes.Broker,
        "Broker {subject} is back[ after {durationMs} ms]",
        "A broker that was down or stopped serves clients again."
    )
    {
        LogsVariants = true,
    };

    public static readonly EventKind BrokerChanged = OfChange(
        1096,
        "broker-changed",
        SubjectTypes.Broker,
        $"Broker {{subject}} was changed by {WhichClient}: {{change}}",
        "A client has changed the dynamic configs or log levels of a broker, or those of `(all)`. Secrets and the values of unknown keys are hidden."
    );

    public static readonly EventKind AclCreated = OfChange(
        1100,
        "acl-created",
        SubjectTypes.Principal,
        $"ACLs of {{subject}} were created by {WhichClient}[: {{change}}]",
        "A client has created ACLs of a user or role. A member of a role is an ACL of the role on that user."
    );

    public static readonly EventKind AclDeleted = OfChange(
        1101,
        "acl-deleted",
        SubjectTypes.Principal,
        $"ACLs of {{subject}} were deleted by {WhichClient}[: {{change}}]",
        "A client has deleted ACLs of a user or role."
    );

    public static readonly EventKind UserChanged = OfChange(
        1102,
        "user-changed",
        SubjectTypes.Principal,
        $"The password of user {{subject}} was set by {WhichClient}[: {{change}}]",
        "A client has created a SCRAM user, or changed its password."
    );

    public static readonly EventKind UserDeleted = OfChange(
        1103,
        "user-deleted",
        SubjectTypes.Principal,
        $"User {{subject}} was deleted by {WhichClient}[: {{change}}]",
        "A client has deleted the credential of a user for a SCRAM mechanism."
    );

    public static readonly EventKind QuotaChanged = OfChange(
        1104,
        "quota-changed",
        SubjectTypes.Quota,
        $"The quotas of {{subject}} were changed by {WhichClient}[: {{change}}][ for {{entity}}]",
        "A client has set or removed quotas of a user, a client id or an IP address."
    ) with
    {
        DistinctBy = [Client, User, Address, Change, Entity],
    };

    public static readonly EventKind UserDiffers = new(
        1105,
        "user-differs",
        SubjectTypes.Principal,
        "User {subject} {reason}: only the first start stores SCRAM users. If the variables are right, run '{remedy}'",
        "At the start of a broker, a SCRAM user was not as [Bitnami's variables](../deploy/kafka-images.md#variables) say."
    )
    {
        IsWarning = true,
        DistinctBy = [Reason],
    };

    public static readonly EventKind VolumeUnused = new(
        1106,
        "volume-unused",
        SubjectTypes.Broker,
        "Node {subject} keeps its data in {directory}, which is lost with its container, and does not use the volume at {file}. {remedy}",
        "A node in a container keeps data outside its [volumes](../deploy/containers.md#keep-the-data), and a volume for data is unused."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind BackupBehind = new(
        1120,
        "backup-behind",
        SubjectTypes.Broker,
        "Broker {subject} finds the backup too old: {reason}",
        "The newest complete state of the [backup](../runbooks/backups.md), or its newest consistent restore point, is older than `moldau.backup.age.ms`."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind BackupVerified = new(
        1121,
        "backup-verified",
        SubjectTypes.Broker,
        "Broker {subject} has verified the backup of {partitions} partitions, and read {bytes} bytes back; {change}",
        "The object store has all objects of the partitions that the broker leads. The event also tells the age and the window of the backup."
    );

    public static readonly EventKind BackupDamaged = new(
        1122,
        "backup-damaged",
        SubjectTypes.Broker,
        "Broker {subject} has found damage in the backup: {reason}; {remedy}",
        "An object of the backup is missing or damaged. Leaders write again what they still have."
    )
    {
        IsWarning = true,
        DistinctBy = [Reason],
    };

    public static readonly EventKind BackupStopped = new(
        1123,
        "backup-stopped",
        SubjectTypes.Broker,
        "Broker {subject} has kept a backup, and now saves nothing. {remedy}",
        "A broker that has kept a backup was started without it, and without `moldau.backup.enable=false`."
    )
    {
        IsWarning = true,
    };

    public static readonly EventKind PositionReset = new(
        1130,
        "position-reset",
        SubjectTypes.Topic,
        $"Topic {{subject}}: {WhichClient} asked for offset {{firstOffset}} of partition {{partition}}, which is out of range, and went on at {{offset}}[: it skipped {{records}} records, of which the log still had {{retained}}]",
        "A consumer has applied its `auto.offset.reset`, because its next record was deleted or its offset lies beyond the end."
    )
    {
        DistinctBy = [Client, User, Address, Partition, FirstOffset],
    };

    public static readonly EventKind AccessRefused = new(
        1131,
        "access-refused",
        SubjectTypes.Principal,
        "User {subject} ({address}) lacks {operation} on {resource}",
        "The authorizer has refused an operation."
    )
    {
        DistinctBy = [Address, Operation, Resource],
    };

    public static readonly EventKind ConnectionRefused = new(
        1132,
        "connection-refused",
        SubjectTypes.Client,
        "A connection from {subject} to listener {listener} was closed: {reason}",
        "A client does not fit the listener or exceeds a limit, and gets no answer that says so. The subject is its address."
    )
    {
        DistinctBy = [Listener, Reason],
    };

    public static readonly EventKind IsrShrunk = new(
        1133,
        "isr-shrunk",
        SubjectTypes.Broker,
        "Broker {subject} has left the ISR of {partitions}",
        "A leader has removed a follower that lagged for `replica.lag.time.max.ms`. Names the first partition of those that it left together."
    );

    public static readonly EventKind RecordsDiscarded = new(
        1134,
        "records-discarded",
        SubjectTypes.Group,
        $"Share group {{subject}} has given up {{records}} records of {{topic}}-{{partition}}, "
            + $"[the first at offset {{firstOffset}} and ]the last at offset {{offset}}{WhichSetting}",
        "Records were delivered as often as a share group allows and never accepted, and the group has no dead letter queue."
    )
    {
        IsWarning = true,
        DistinctBy = [Topic, Partition, FirstOffset, Offset],
    };

    public static readonly EventKind LeaderUnclean = new(
        1135,
        "leader-unclean",
        SubjectTypes.Topic,
        "Topic {subject}: a replica that was not in sync has become the leader of {partitions}",
        "This broker has won an unclean election. The acknowledged records that it lacks are lost."
    )
    {
        IsWarning = true,
        DistinctBy = [Partitions],
    };

    public static readonly EventKind RecordsUndelivered = OfShareLoss(
        1136,
        "records-undelivered",
        "they were deleted before a member had processed them",
        "Retention or DeleteRecords has removed records that a share group had not processed. The number includes transaction markers."
    );

    public static readonly EventKind DeadLettersDropped = OfShareLoss(
        1137,
        "dead-letters-dropped",
        "its dead letter topic was unset while they waited for it",
        "Records that were rejected or delivered too often get no dead letter, because the group has no dead letter topic any more."
    );

    public static readonly EventKind RecordsRejected = new(
        9820,
        "records-rejected",
        SubjectTypes.Group,
        "Share group {subject} keeps no dead letters of the records of {topic}-{partition} that its members reject, such as offset {offset}",
        "A member has rejected records, and the group has no dead letter queue."
    )
    {
        DistinctBy = [Topic, Partition],
    };

    public static readonly EventKind MirrorChanged = OfChange(
        1138,
        "mirror-changed",
        SubjectTypes.Cluster,
        $"Mirror {{subject}}: {WhichClient} {{change}}",
        "A mirror was created, changed, paused, resumed, continued, promoted, failed over or deleted."
    );

    public static readonly EventKind MirrorFailing = new(
        1139,
        "mirror-failing",
        SubjectTypes.Cluster,
        "Mirror {subject}: {reason}",
        "A mirror cannot use its source, or cannot copy offsets, ACLs or schemas. It tries again."
    )
    {
        IsWarning = true,
        DistinctBy = [Reason],
    };

    public static readonly EventKind MirrorWaiting = OfMirror(
        1140,
        "mirror-waiting",
        "Mirror {mirror} cannot copy {subject}[-{partition}]: {reason}",
        "A topic or partition is not copied at the moment. The mirror tries again."
    );

    public static readonly EventKind MirrorStopped = OfMirror(
        1141,
        "mirror-stopped",
        "Mirror {mirror} has stopped {subject}[-{partition} at offset {offset}]: {reason}. 'moldau mirror continue' shows how to go on",
        "Going on would lose records or mix two histories, so the partition waits for the operator's consent."
    );

    public static readonly EventKind MirrorLoss = OfMirror(
        1142,
        "mirror-loss",
        "Mirror {mirror}, {subject}-{partition}: {reason}",
        "A mirror has left out offsets or aborted a transaction, after the operator's consent."
    );

    public static readonly EventKind MirrorLateWrites = OfMirror(
        1143,
        "mirror-late-writes",
        "Mirror {mirror} has ended for {subject}, and the source has {records} further records of it",
        "A producer has written to the source after a promotion, or a source has returned after a failover. The records are not copied."
    );

    /// <summary>Gets all kinds, by id.</summary>
    public static IReadOnlyList<EventKind> All { get; } =
    [
        MemberJoined,
        MemberLeft,
        MemberRemoved,
        MemberRefused,
        RebalanceStarted,
        RebalanceCompleted,
        GroupMigrated,
        TopologyRefused,
        OffsetsExpired,
        OffsetsDeleted,
        GroupDeleted,
        OffsetsReset,
        GroupChanged,
        CommitsOverlap,
        TransactionTimedOut,
        ProducerFenced,
        MarkerFailing,
        RecordsRefused,
        ClientThrottled,
        LoginRefused,
        TopicCreated,
        TopicDeleted,
        TopicChanged,
        RecordsDeleted,
        TableChanged,
        BalanceStarted,
        BalanceEnded,
        BalancePostponed,
        TierFailed,
        StoreMissing,
        DamageFound,
        DamageRepaired,
        RepairWaiting,
        RecordsLost,
        GapAccepted,
        DamageRemoved,
        FileDamaged,
        FileRepaired,
        ScrubRequested,
        GapRequested,
        RecordsUnreplicated,
        BrokerFenced,
        BrokerDemoted,
        DemotionEnded,
        BrokerDown,
        BrokerStopped,
        BrokerReturned,
        BrokerChanged,
        AclCreated,
        AclDeleted,
        UserChanged,
        UserDeleted,
        QuotaChanged,
        UserDiffers,
        VolumeUnused,
        BackupBehind,
        BackupVerified,
        BackupDamaged,
        BackupStopped,
        PositionReset,
        AccessRefused,
        ConnectionRefused,
        IsrShrunk,
        RecordsDiscarded,
        LeaderUnclean,
        RecordsUndelivered,
        DeadLettersDropped,
        RecordsRejected,
        MirrorChanged,
        MirrorFailing,
        MirrorWaiting,
        MirrorStopped,
        MirrorLoss,
        MirrorLateWrites,
    ];

    /// <summary>Returns whether every broker records an event, so that a reader of several reports finds it in each.</summary>
    public static bool IsSeenByAllBrokers(ClusterEvent each) => each.Is(BrokerDown) || each.Is(BrokerStopped) || each.Is(BrokerReturned);

    // Not distinct by member id: a consumer that is removed again and again returns with a new one each time.
    private static EventKind OfMember(int id, string name, string template, string meaning) =>
        new(id, name, SubjectTypes.Group, template, meaning) { DistinctBy = [Instance, Client, Address, Reason], LogsVariants = true };

    private static EventKind OfBalancing(int id, string name, string template, string meaning) =>
        new(id, name, SubjectTypes.Cluster, template, meaning) { DistinctBy = [Reason] };

    private static EventKind OfDamage(int id, string name, string template, string meaning) =>
        new(id, name, SubjectTypes.Topic, template, meaning) { DistinctBy = [EventField.File, FirstOffset, LastOffset] };

    private static EventKind OfShareLoss(int id, string name, string cause, string meaning) =>
        new(
            id,
            name,
            SubjectTypes.Group,
            $"Share group {{subject}} has lost {{records}} records of {{topic}}-{{partition}}, "
                + $"from offset {{firstOffset}} to {{lastOffset}}: {cause}",
            meaning
        )
        {
            IsWarning = true,
            DistinctBy = [Topic, Partition, FirstOffset, LastOffset],
        };

    private static EventKind OfMirror(int id, string name, string template, string meaning) =>
        new(id, name, SubjectTypes.Topic, template, meaning) { IsWarning = true, DistinctBy = [Partition, Reason] };

    private static EventKind OfTopic(int id, string name, string template, string meaning) =>
        OfChange(id, name, SubjectTypes.Topic, template, meaning);

    private static EventKind OfChange(int id, string name, string subjectType, string template, string meaning) =>
        new(id, name, subjectType, template, meaning) { DistinctBy = [Client, User, Address, Change] };
}
