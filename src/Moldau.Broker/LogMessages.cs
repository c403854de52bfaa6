using System.Net;
using Microsoft.Extensions.Logging;
using Moldau.Tiering;

namespace Moldau.Broker;

/// <summary>The messages that the broker logs.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        1,
        LogLevel.Error,
        "{Api} request (version {Version}) from {Remote} failed; {Consequence}. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void RequestFailed(
        this ILogger logger,
        string api,
        short version,
        EndPoint remote,
        string consequence,
        Exception failure
    );

    [LoggerMessage(
        1000,
        LogLevel.Warning,
        "{Times} events of the kind {Kind} were neither logged nor kept: there are too many different ones"
    )]
    public static partial void EventsLost(this ILogger logger, long times, string kind);

    [LoggerMessage(2, LogLevel.Debug, "The connection from {Remote} ended: {Reason}")]
    public static partial void ConnectionEnded(this ILogger logger, EndPoint remote, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Listener {Listener} failed to accept connections, {Times} times since the last warning: {Reason}")]
    public static partial void AcceptFailed(this ILogger logger, string listener, int times, string reason);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "Listener {Listener} refused {Times} connections since the last warning, the latest from {Remote}: the address has reached max.connections.per.ip. Raise it, or let the clients there share connections"
    )]
    public static partial void ConnectionRefused(this ILogger logger, string listener, int times, EndPoint remote);

    [LoggerMessage(5, LogLevel.Warning, "Listener {Listener} refused {Times} connections since the last warning: {Reason}")]
    public static partial void ConnectionsRefused(this ILogger logger, string listener, int times, string reason);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "Listener {Listener} delays new connections, because max.connections is reached. Raise it, or close connections that are not needed"
    )]
    public static partial void ConnectionsWait(this ILogger logger, string listener);

    [LoggerMessage(
        7,
        LogLevel.Error,
        "The connection from {Remote} failed and is closed. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ConnectionFailed(this ILogger logger, EndPoint remote, Exception failure);

    [LoggerMessage(
        8,
        LogLevel.Warning,
        "max.connections.per.ip.overrides: host {Host} cannot be resolved, so its limit does not apply. Names are resolved again when the node's configuration changes"
    )]
    public static partial void HostUnknown(this ILogger logger, string host);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "The quota of host {Host} does not apply, because its name cannot be resolved. Names are resolved again when a quota changes; use an IP address to be sure"
    )]
    public static partial void QuotaHostUnknown(this ILogger logger, string host);

    [LoggerMessage(207, LogLevel.Debug, "Client {ClientId} ({Software} {Version}) has pushed {Count} metrics")]
    public static partial void TelemetryPushed(this ILogger logger, string clientId, string software, string version, int count);

    [LoggerMessage(
        206,
        LogLevel.Warning,
        "The metrics of {Times} clients were dropped since the last warning, because those of others take {Bytes} bytes. Subscribe to fewer metrics, or to fewer clients"
    )]
    public static partial void TelemetryDropped(this ILogger logger, int times, int bytes);

    [LoggerMessage(
        90,
        LogLevel.Information,
        "Listener {Listener} refused a login from {Remote} ({Times} since the last message): {Reason}"
    )]
    public static partial void LoginRefused(this ILogger logger, string listener, EndPoint remote, int times, string reason);

    [LoggerMessage(
        92,
        LogLevel.Warning,
        "Listener {Listener} accepts unsecured access tokens: anyone can log in as anyone. Set sasl.oauthbearer.jwks.endpoint.url to accept signed ones only"
    )]
    public static partial void UnsecuredTokensAccepted(this ILogger logger, string listener);

    [LoggerMessage(
        93,
        LogLevel.Warning,
        "Listener {Listener} has accepted a login from {Remote} that Apache Kafka 4 would refuse: {Reason}. Update the client before the cluster goes back to Apache Kafka"
    )]
    public static partial void LoginTolerated(this ILogger logger, string listener, EndPoint remote, string reason);

    [LoggerMessage(
        94,
        LogLevel.Error,
        "Listener {Listener} refuses all access tokens: it has no keys to check them. Set sasl.oauthbearer.jwks.endpoint.url, or for development sasl.server.callback.handler.class={Unsecured}, which lets anyone log in as anyone"
    )]
    public static partial void TokensUncheckable(this ILogger logger, string listener, string unsecured);

    [LoggerMessage(91, LogLevel.Error, "Listener {Listener} keeps its SASL configuration, because the new one is invalid: {Reason}")]
    public static partial void SaslNotReconfigured(this ILogger logger, string listener, string reason);

    [LoggerMessage(10, LogLevel.Information, "Node {NodeId} is the active controller in epoch {Epoch}: {Outcome}")]
    public static partial void ControllerActive(this ILogger logger, int nodeId, int epoch, string outcome);

    [LoggerMessage(11, LogLevel.Information, "Node {NodeId} is no longer the active controller; its last epoch was {Epoch}")]
    public static partial void ControllerResigned(this ILogger logger, int nodeId, int epoch);

    [LoggerMessage(12, LogLevel.Warning, "Topic {Topic} cannot be created automatically: {Error} {Reason}. {Remedy}")]
    public static partial void AutoCreationFailed(this ILogger logger, string topic, string error, string reason, string remedy);

    [LoggerMessage(
        13,
        LogLevel.Error,
        "A controller operation failed; the metadata is unchanged. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ControllerOperationFailed(this ILogger logger, Exception failure);

    [LoggerMessage(
        14,
        LogLevel.Error,
        "A periodic task of the controller failed and is tried again. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ControllerTaskFailed(this ILogger logger, Exception failure);

    [LoggerMessage(
        15,
        LogLevel.Information,
        "Apache Kafka broker {Broker} was cut off from the controller and may forward changes that their clients have given up. "
            + "The first ones of each client are refused with NOT_CONTROLLER; a client that still waits repeats them"
    )]
    public static partial void BacklogRefused(this ILogger logger, int broker);

    [LoggerMessage(
        21,
        LogLevel.Error,
        "The log of partition {Partition} cannot be opened. If space or file descriptors are missing, it is opened once they are there. Otherwise check the log directory with 'moldau log verify' and restart the node"
    )]
    public static partial void PartitionFailed(this ILogger logger, string partition, Exception failure);

    [LoggerMessage(22, LogLevel.Error, "Log directory {Directory} is offline and its partitions are unavailable: {Reason}. {Advice}")]
    public static partial void DirectoryOffline(this ILogger logger, string directory, string reason, string advice);

    [LoggerMessage(
        23,
        LogLevel.Warning,
        "Partition {Partition} is unavailable, because its log may be in an offline log directory. Repair or replace the directory and restart the node"
    )]
    public static partial void PartitionOffline(this ILogger logger, string partition);

    [LoggerMessage(
        37,
        LogLevel.Error,
        "Partition {Partition} is unavailable: {Folder} has records, but its partition.metadata does not tell to which topic they belong. If they belong to the current topic, "
            + "write the lines 'version: 0' and 'topic_id: {TopicId}' to the file, otherwise rename the folder to end in -stray; then restart the node"
    )]
    public static partial void TopicUnknown(this ILogger logger, string partition, string folder, string topicId);

    [LoggerMessage(
        38,
        LogLevel.Error,
        "Topic {Topic} has remote.storage.enable=true. This node has no store, so it serves no partition of the topic, and leaves its logs as they are. "
            + "Start it with the store of the cluster (--store, or remote.log.storage.system.enable and the keys of the store)"
    )]
    public static partial void TieredTopic(this ILogger logger, string topic);

    [LoggerMessage(4700, LogLevel.Information, "Node {NodeId} keeps a backup in {Address} that is at most {AgeMs} ms old")]
    public static partial void BackupStarted(this ILogger logger, int nodeId, string address, int ageMs);

    [LoggerMessage(
        4701,
        LogLevel.Warning,
        "The backup leaves out SCRAM users, delegation tokens and sensitive settings, because {Key} is not set"
    )]
    public static partial void BackupWithoutSecrets(this ILogger logger, string key);

    [LoggerMessage(4702, LogLevel.Warning, "{What} failed: {Reason} ({Times} failures of the backup since the last message)")]
    public static partial void BackupFailed(this ILogger logger, string what, string reason, int times);

    [LoggerMessage(4703, LogLevel.Warning, "The newest complete state in the backup is {Seconds} s old. Furthest behind is {Oldest}")]
    public static partial void BackupBehind(this ILogger logger, long seconds, string oldest);

    [LoggerMessage(4704, LogLevel.Information, "The backup has caught up")]
    public static partial void BackupCaughtUp(this ILogger logger);

    [LoggerMessage(
        4705,
        LogLevel.Warning,
        "{Partitions} partitions are not saved in the backup, because brokers of Apache Kafka lead them"
    )]
    public static partial void BackupLacksKafkaLeaders(this ILogger logger, int partitions);

    [LoggerMessage(
        4706,
        LogLevel.Warning,
        "The backup of {Partition} gives up records between offsets {From} and {End}, which its leader does not have"
    )]
    public static partial void BackupDiverged(this ILogger logger, RemotePartition partition, long from, long end);

    [LoggerMessage(
        4707,
        LogLevel.Information,
        "Deleted {Deleted} objects that the backup no longer needs; {Listed} more follow after the delay"
    )]
    public static partial void BackupSwept(this ILogger logger, int deleted, int listed);

    [LoggerMessage(4720, LogLevel.Warning, "The last records of the deleted topic {Topic} are given up: the backup has failed for {Ms} ms")]
    public static partial void BackupGaveUpDeleted(this ILogger logger, string topic, long ms);

    [LoggerMessage(
        4708,
        LogLevel.Information,
        "Restored {Partition} of a deleted topic from the backup, with the offsets from {Start} to {End}"
    )]
    public static partial void TopicRestored(this ILogger logger, RemotePartition partition, long start, long end);

    [LoggerMessage(4709, LogLevel.Error, "{Partition} of a deleted topic is restored without some of its records: {Reason}")]
    public static partial void TopicRestoreDamaged(this ILogger logger, RemotePartition partition, string reason);

    [LoggerMessage(4601, LogLevel.Debug, "Copied the offsets {First} to {Last} of {Partition} to the tier, {Bytes} bytes")]
    public static partial void SegmentCopied(this ILogger logger, RemotePartition partition, long first, long last, int bytes);

    [LoggerMessage(
        840,
        LogLevel.Error,
        "The copy of {Partition} with the offsets {From} to {To} is damaged in the tier. This node keeps the records until they have been copied again: {Reason}"
    )]
    public static partial void CopyDamaged(this ILogger logger, RemotePartition partition, long from, long to, string reason);

    [LoggerMessage(
        841,
        LogLevel.Warning,
        "The time or transaction index of the segment of {Partition} at offset {From} lacks entries. The segment is copied again, with what its batches show"
    )]
    public static partial void CopyMisdescribed(this ILogger logger, RemotePartition partition, long from);

    [LoggerMessage(4602, LogLevel.Information, "Retention has moved the start of the tiered partition {Partition} to offset {Start}")]
    public static partial void TierRetained(this ILogger logger, RemotePartition partition, long start);

    [LoggerMessage(
        4603,
        LogLevel.Warning,
        "{Partition} now starts at offset {Available}, not at {Start}: neither the disk nor the tier has the records in between. "
            + "That is expected if an earlier leader has just deleted them"
    )]
    public static partial void TierLacksStart(this ILogger logger, RemotePartition partition, long start, long available);

    [LoggerMessage(
        4604,
        LogLevel.Information,
        "Deleted {Segments} segments of {Partition} from the tier: its topic is deleted, or no longer tiered"
    )]
    public static partial void OrphanedSegmentsDeleted(this ILogger logger, RemotePartition partition, int segments);

    [LoggerMessage(
        4605,
        LogLevel.Information,
        "The replica of {Partition} has taken epochs and producers from the tier, and copies the log of broker {Leader} from offset {Offset} on"
    )]
    public static partial void StartedFromTier(this ILogger logger, RemotePartition partition, int leader, long offset);

    [LoggerMessage(
        4606,
        LogLevel.Warning,
        "It is not known yet whether the store belongs to this cluster: {Reason}. Nothing is written to it until then"
    )]
    public static partial void StoreOwnerUnknown(this ILogger logger, string reason);

    [LoggerMessage(4740, LogLevel.Warning, "The next start will not notice a store whose volume is not mounted: {Reason}")]
    public static partial void StoreClaimNotRemembered(this ILogger logger, string reason);

    [LoggerMessage(4760, LogLevel.Information, "Broker {NodeId} uses settings that it has inherited from its cluster: {Settings}")]
    public static partial void SettingsInherited(this ILogger logger, int nodeId, string settings);

    [LoggerMessage(
        4761,
        LogLevel.Warning,
        "Broker {NodeId} starts without settings of its cluster ({Group}), and tries them again at its next start: {Reason}"
    )]
    public static partial void InheritedSettingsUnused(this ILogger logger, int nodeId, string group, string reason);

    [LoggerMessage(
        4762,
        LogLevel.Warning,
        "Broker {NodeId} cannot inherit settings of its cluster ({Groups}): {Reason}. Copy them into its configuration, or restart it before it has replicas"
    )]
    public static partial void SettingsNotLearned(this ILogger logger, int nodeId, string groups, string reason);

    [LoggerMessage(
        4550,
        LogLevel.Warning,
        "Tiered storage waits for __remote_log_metadata: {Reason}. Retrying ({Times} failures since the last warning)"
    )]
    public static partial void RemoteMetadataWaits(this ILogger logger, string reason, int times);

    [LoggerMessage(
        4551,
        LogLevel.Warning,
        "The records of __remote_log_metadata-{Partition} before offset {Offset} are deleted. A node that starts does not find the tiered "
            + "segments that they describe. The topic's retention must be longer than that of every tiered topic"
    )]
    public static partial void RemoteMetadataStartMoved(this ILogger logger, int partition, long offset);

    [LoggerMessage(4552, LogLevel.Debug, "Offset {Offset} of __remote_log_metadata-{Partition} changes no state: {Detail}")]
    public static partial void RemoteMetadataRecordIgnored(this ILogger logger, int partition, long offset, string detail);

    [LoggerMessage(
        4553,
        LogLevel.Error,
        "Offset {Offset} of __remote_log_metadata-{Partition} is skipped: {Detail} ({Times} records since the last message). Only brokers may "
            + "write to this topic"
    )]
    public static partial void RemoteMetadataRecordUnreadable(this ILogger logger, int partition, long offset, string detail, int times);

    [LoggerMessage(
        4554,
        LogLevel.Error,
        "The leader of __remote_log_metadata-{Partition} lacks committed records before offset {Offset}, as after an unclean election. The "
            + "partition is read again; tiered segments that only those records describe can no longer be read"
    )]
    public static partial void RemoteMetadataDiverged(this ILogger logger, int partition, long offset);

    [LoggerMessage(
        4555,
        LogLevel.Error,
        "__remote_log_metadata was deleted, or has another number of partitions. The tiered segments that it described can no longer be read"
    )]
    public static partial void RemoteMetadataTopicReplaced(this ILogger logger);

    [LoggerMessage(24, LogLevel.Information, "The controller refused the log directory assignments of this node: {Error}; retrying")]
    public static partial void AssignmentRefused(this ILogger logger, string error);

    [LoggerMessage(25, LogLevel.Information, "Moving partition {Partition} from {From} to {To}")]
    public static partial void MoveBegun(this ILogger logger, string partition, string from, string to);

    [LoggerMessage(
        800,
        LogLevel.Information,
        "After the unclean stop, {Logs} logs were compared with their other replicas. {Grown} of them lacked records at their ends, and {Bytes} bytes were copied"
    )]
    public static partial void TailsCompared(this ILogger logger, int logs, int grown, long bytes);

    [LoggerMessage(
        801,
        LogLevel.Information,
        "Before it registers, the broker waits up to {Ms} ms to compare the ends of {Logs} logs with their other replicas ({Brokers})"
    )]
    public static partial void TailsAwaited(this ILogger logger, int logs, long ms, string brokers);

    [LoggerMessage(
        802,
        LogLevel.Warning,
        "The ends of {Logs} logs could not be compared with all their replicas ({Brokers}). The broker continues with what the others have"
    )]
    public static partial void TailsNotCompared(this ILogger logger, int logs, string brokers);

    [LoggerMessage(
        803,
        LogLevel.Warning,
        "{Logs} logs lack records of another replica, such as {Example}: {Reason}. The broker registers as one that may have lost records, and copies them as a follower"
    )]
    public static partial void TailsIncomplete(this ILogger logger, int logs, string example, string reason);

    [LoggerMessage(30, LogLevel.Information, "Broker {NodeId} is registered with epoch {Epoch}")]
    public static partial void Registered(this ILogger logger, int nodeId, long epoch);

    [LoggerMessage(31, LogLevel.Information, "The controller refused the registration of broker {NodeId}: {Error}; retrying")]
    public static partial void RegistrationRefused(this ILogger logger, int nodeId, string error);

    [LoggerMessage(32, LogLevel.Information, "Node {NodeId} accepts connections on {Listeners}")]
    public static partial void Serving(this ILogger logger, int nodeId, string listeners);

    [LoggerMessage(33, LogLevel.Warning, "The controller refused a heartbeat of broker {NodeId}: {Error}")]
    public static partial void HeartbeatRefused(this ILogger logger, int nodeId, string error);

    [LoggerMessage(34, LogLevel.Information, "Node {NodeId} is stopping")]
    public static partial void Stopping(this ILogger logger, int nodeId);

    [LoggerMessage(35, LogLevel.Critical, "Node {NodeId} stops after a fatal error: {Reason}")]
    public static partial void NodeFailed(this ILogger logger, int nodeId, string reason, Exception? bug);

    [LoggerMessage(80, LogLevel.Information, "Node {NodeId} serves metrics and health on http://{Address}")]
    public static partial void ServingMetrics(this ILogger logger, int nodeId, string address);

    [LoggerMessage(4580, LogLevel.Information, "Node {NodeId} uses the store {Address}")]
    public static partial void UsingStore(this ILogger logger, int nodeId, string address);

    [LoggerMessage(4581, LogLevel.Warning, "The node starts although its store cannot be reached, and uses it when it answers: {Reason}")]
    public static partial void StoreUnreachable(this ILogger logger, string reason);

    [LoggerMessage(4582, LogLevel.Error, "Node {NodeId} does not start with this store: {Reason}")]
    public static partial void StoreRefused(this ILogger logger, int nodeId, string reason);

    [LoggerMessage(
        86,
        LogLevel.Warning,
        "moldau.metrics.listener has no effect on node {NodeId}: a BrokerNode serves no HTTP. Start the node with KafkaServer of Moldau.Hosting, or with 'moldau start'"
    )]
    public static partial void MetricsNotServed(this ILogger logger, int nodeId);

    [LoggerMessage(
        84,
        LogLevel.Warning,
        "Listener {Listener} closed {Times} connections since the last warning, the latest from {Remote}: too many clients of the address have not logged in (moldau.login.max.connections.per.ip)"
    )]
    public static partial void LoginsRefused(this ILogger logger, string listener, int times, EndPoint remote);

    [LoggerMessage(
        36,
        LogLevel.Warning,
        "A snapshot of the metadata log cannot be written. The log grows until one succeeds: check the directory of the metadata log"
    )]
    public static partial void SnapshotFailed(this ILogger logger, Exception failure);

    [LoggerMessage(40, LogLevel.Warning, "Ignoring a dynamic configuration: {Reason}")]
    public static partial void ConfigIgnored(this ILogger logger, string reason);

    [LoggerMessage(
        44,
        LogLevel.Error,
        "A part of the node keeps its configuration, because it cannot apply the new dynamic one. Correct or delete the value"
    )]
    public static partial void ConfigNotApplied(this ILogger logger, Exception failure);

    [LoggerMessage(41, LogLevel.Information, "Logger {Name} has the level {Level}")]
    public static partial void LoggerLevelChanged(this ILogger logger, string name, string level);

    [LoggerMessage(42, LogLevel.Warning, "{Resource}: {Key} has the invalid value '{Value}': {Reason}. {Consequence}: {Remedy}")]
    public static partial void ConfigUnreadable(
        this ILogger logger,
        string resource,
        string key,
        string value,
        string reason,
        string consequence,
        string remedy
    );

    [LoggerMessage(43, LogLevel.Warning, "Dynamic configuration is {Note}")]
    public static partial void ConfigWithoutEffect(this ILogger logger, string note);

    [LoggerMessage(45, LogLevel.Warning, "{Resource}: {Note}")]
    public static partial void ConfigLimited(this ILogger logger, string resource, string note);

    [LoggerMessage(203, LogLevel.Information, "The metadata quorum has no leader in epoch {Epoch}")]
    public static partial void LeaderLost(this ILogger logger, int epoch);

    [LoggerMessage(
        204,
        LogLevel.Warning,
        "Metadata quorum: {Member} at {Host}:{Port} cannot be reached: {Reason}. The quorum needs a majority of its voters; check that the node runs and that its address is right"
    )]
    public static partial void QuorumMemberUnreachable(this ILogger logger, string member, string host, int port, string reason);

    [LoggerMessage(211, LogLevel.Warning, "Metadata quorum: {Member} at {Host}:{Port} runs, but cannot be used: {Reason}")]
    public static partial void QuorumMemberRefused(this ILogger logger, string member, string host, int port, string reason);

    [LoggerMessage(205, LogLevel.Information, "Metadata quorum: {Member} at {Host}:{Port} can be reached again")]
    public static partial void QuorumMemberReachable(this ILogger logger, string member, string host, int port);

    [LoggerMessage(235, LogLevel.Information, "Node {NodeId} is new and joins cluster {ClusterId}")]
    public static partial void JoinsCluster(this ILogger logger, int nodeId, string clusterId);

    [LoggerMessage(236, LogLevel.Warning, "Node {NodeId} is new and waits until it knows which cluster it joins: {Reason}")]
    public static partial void ClusterUnknown(this ILogger logger, int nodeId, string reason);

    [LoggerMessage(
        212,
        LogLevel.Warning,
        "Node {NodeId} has no metadata of cluster {ClusterId} yet, and the metadata quorum has no leader. Start the voters that have been in the cluster: this node cannot replace them, because it may have lost metadata with an earlier disk"
    )]
    public static partial void EmptyVoterWithoutLeader(this ILogger logger, int nodeId, string clusterId);

    [LoggerMessage(
        214,
        LogLevel.Error,
        "Metadata quorum: the node at {Host} is refused, because its user is not in super.users of this node. With an authorizer the voters elect no leader, and the cluster does not start, until they are super users: add {User} to super.users on every node, and restart them"
    )]
    public static partial void VoterIsNoSuperUser(this ILogger logger, string host, string user);

    [LoggerMessage(213, LogLevel.Warning, "meta.properties could not be written; the next start repeats it: {Reason}")]
    public static partial void ClusterNotSettled(this ILogger logger, string reason);

    [LoggerMessage(200, LogLevel.Information, "Leader of the metadata quorum: node {LeaderId} in epoch {Epoch}")]
    public static partial void LeaderChanged(this ILogger logger, int leaderId, int epoch);

    [LoggerMessage(201, LogLevel.Information, "Wrote metadata snapshot at offset {Offset}, epoch {Epoch}: {Bytes} bytes")]
    public static partial void SnapshotWritten(this ILogger logger, long offset, int epoch, long bytes);

    [LoggerMessage(202, LogLevel.Debug, "The metadata log failed; the node must stop")]
    public static partial void MetadataLogFailed(this ILogger logger, Exception failure);

    [LoggerMessage(50, LogLevel.Information, "Partition {Partition}: the ISR is now {Isr} in partition epoch {PartitionEpoch}")]
    public static partial void IsrChanged(this ILogger logger, string partition, string isr, int partitionEpoch);

    [LoggerMessage(51, LogLevel.Debug, "Partition {Partition}: the controller has refused a change of the ISR: {Error}")]
    public static partial void IsrChangeRefused(this ILogger logger, string partition, string error);

    [LoggerMessage(52, LogLevel.Information, "The controller refuses changes of ISRs: {Error}. The broker tries again")]
    public static partial void IsrChangesRefused(this ILogger logger, string error);

    [LoggerMessage(
        70,
        LogLevel.Warning,
        "Fetching from broker {Leader} failed, {Times} times since the last warning: {Reason}. If this lasts, check that the broker runs and that this node can reach it"
    )]
    public static partial void ReplicaFetchFailed(this ILogger logger, int leader, int times, string reason);

    [LoggerMessage(
        71,
        LogLevel.Information,
        "Follower of {Partition}: broker {Leader} refused a fetch in leader epoch {Epoch}: {Error}; retrying"
    )]
    public static partial void ReplicaFetchRefused(this ILogger logger, string partition, int leader, int epoch, string error);

    [LoggerMessage(
        72,
        LogLevel.Error,
        "Follower of {Partition}: the records of broker {Leader} were not appended: {Reason}. They are fetched again; if this repeats, check the logs of both brokers with 'moldau log verify'"
    )]
    public static partial void ReplicaNotUpdated(this ILogger logger, string partition, int leader, string reason);

    [LoggerMessage(
        73,
        LogLevel.Information,
        "Follower of {Partition}: removes the records from offset {Offset} to {Last}, which broker {Leader} does not have in leader epoch {Epoch}"
    )]
    public static partial void ReplicaCut(this ILogger logger, string partition, int leader, int epoch, long offset, long last);

    [LoggerMessage(
        75,
        LogLevel.Information,
        "Follower of {Partition}: the log begins again at offset {Offset}, because broker {Leader} has deleted the records from offset {End} on that would come next"
    )]
    public static partial void ReplicaRestarted(this ILogger logger, string partition, int leader, long end, long offset);

    [LoggerMessage(
        240,
        LogLevel.Information,
        "Follower of {Partition}: the log is copied again from offset {Offset}, because broker {Leader} has compacted the records from offset {End} on, "
            + "and may have removed tombstones or transaction markers that this replica lacks"
    )]
    public static partial void ReplicaCopiedAfresh(this ILogger logger, string partition, int leader, long end, long offset);

    [LoggerMessage(
        74,
        LogLevel.Warning,
        "Follower of {Partition}: the log continues at offset {Offset} instead of {End}, below its high watermark {HighWatermark}, as that of broker {Leader} in leader epoch {Epoch}. Acknowledged records may be lost: a replica that was not in sync has become the leader"
    )]
    public static partial void ReplicaCutBelowHighWatermark(
        this ILogger logger,
        string partition,
        int leader,
        int epoch,
        long end,
        long offset,
        long highWatermark
    );

    [LoggerMessage(60, LogLevel.Debug, "Coordinator of {Partition}: loaded {Records} records")]
    public static partial void CoordinatorLoaded(this ILogger logger, string partition, int records);

    [LoggerMessage(61, LogLevel.Debug, "Coordinator of {Partition}: unloading")]
    public static partial void CoordinatorUnloaded(this ILogger logger, string partition);

    [LoggerMessage(
        62,
        LogLevel.Error,
        "Coordinator of {Partition}: the log cannot be read: {Error}. Its groups wait until it can; check the log directory if this lasts"
    )]
    public static partial void CoordinatorNotLoaded(this ILogger logger, string partition, string error);

    [LoggerMessage(
        63,
        LogLevel.Error,
        "Coordinator of {Partition}: out of service, because a record in the log is corrupt. Another replica may be intact: stop this node, so that another one takes over the groups, and delete the log of the partition here"
    )]
    public static partial void CoordinatorCorrupt(this ILogger logger, string partition, Exception corruption);

    [LoggerMessage(
        64,
        LogLevel.Warning,
        "Coordinator of {Partition}: skipped {Records} records of unknown types, which a later release has written. Upgrade this node"
    )]
    public static partial void UnknownCoordinatorRecords(this ILogger logger, string partition, int records);

    [LoggerMessage(
        65,
        LogLevel.Error,
        "Coordinator of {Partition}: an operation failed. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void CoordinatorOperationFailed(this ILogger logger, string partition, Exception failure);

    [LoggerMessage(
        66,
        LogLevel.Information,
        "Coordinator of {Partition}: the log has records of another producer; loading the partition again"
    )]
    public static partial void CoordinatorOutOfSync(this ILogger logger, string partition);

    [LoggerMessage(208, LogLevel.Warning, "Listener {Listener} refused the client at {Remote} ({Times} since the last warning): {Reason}")]
    public static partial void ClientRefused(this ILogger logger, string listener, EndPoint remote, int times, string reason);

    [LoggerMessage(209, LogLevel.Information, "Listener {Listener} uses the certificate {Name}, which is valid until {Until:u}")]
    public static partial void CertificateLoaded(this ILogger logger, string listener, string name, DateTime until);

    [LoggerMessage(
        82,
        LogLevel.Warning,
        "Listener {Listener} uses the certificate {Name}, which is valid only until {Until:u}. Replace it in the same file; no restart is needed"
    )]
    public static partial void CertificateExpires(this ILogger logger, string listener, string name, DateTime until);

    [LoggerMessage(
        85,
        LogLevel.Error,
        "Listener {Listener} uses the certificate {Name}, which {Problem}. Clients refuse it: replace it in the same file, no restart is needed"
    )]
    public static partial void CertificateOutdated(this ILogger logger, string listener, string name, string problem);

    [LoggerMessage(
        210,
        LogLevel.Warning,
        "Other nodes cannot connect to listener {Listener} with a certificate like that of this node: {Reason}. Nodes are clients of each other: issue certificates with serverAuth and clientAuth, of an authority in the truststore of every node"
    )]
    public static partial void CertificateNotForNodes(this ILogger logger, string listener, string reason);

    [LoggerMessage(83, LogLevel.Error, "Listener {Listener} keeps its certificates, because the new ones cannot be used: {Reason}")]
    public static partial void CertificatesRefused(this ILogger logger, string listener, string reason);

    [LoggerMessage(
        230,
        LogLevel.Error,
        "The audit log {Path} cannot be written: {Reason}. What the node refuses is not recorded until it can; check the path and the space of the disk"
    )]
    public static partial void AuditLogFailed(this ILogger logger, string path, string reason);

    [LoggerMessage(
        231,
        LogLevel.Error,
        "The audit log cannot be written to the topic {Topic}: {Reason}. The node tries again; what does not fit into its memory meanwhile is only counted"
    )]
    public static partial void AuditTopicFailed(this ILogger logger, string topic, string reason);

    [LoggerMessage(232, LogLevel.Warning, "{Count} records of the audit log were not written before the node stopped")]
    public static partial void AuditIncomplete(this ILogger logger, int count);

    [LoggerMessage(
        233,
        LogLevel.Warning,
        "{Count} replicas are suspended, because their log directory cannot store records: other brokers lead these partitions until it can"
    )]
    public static partial void ReplicasSuspended(this ILogger logger, int count);

    [LoggerMessage(910, LogLevel.Warning, "{Partition} is damaged on this node, which hands the leadership to another replica")]
    public static partial void DamagedLeaderResigns(this ILogger logger, string partition);

    [LoggerMessage(234, LogLevel.Information, "{Count} suspended replicas return, and follow their leaders again")]
    public static partial void ReplicasReturned(this ILogger logger, int count);

    [LoggerMessage(
        67,
        LogLevel.Warning,
        "Broker {Broker} does not answer about transactions: {Reason}. Producers wait, and the request is repeated; {Times} since the last message"
    )]
    public static partial void TransactionRequestFailed(this ILogger logger, int broker, string reason, int times);

    [LoggerMessage(
        3000,
        LogLevel.Warning,
        "Share group {GroupId} could not process records {First} to {Last} of {Partition}, and they are not in its dead letter queue: {Reason}"
    )]
    public static partial void DeadLettersNotCopied(
        this ILogger logger,
        string groupId,
        string partition,
        long first,
        long last,
        string reason
    );

    [LoggerMessage(
        260,
        LogLevel.Warning,
        "Share group {GroupId} could not process record {Offset} of {Partition}, and its dead letter in {Topic} lacks its {Omitted}. Where a size is given, it exceeds max.message.bytes of that topic even when it is compressed"
    )]
    public static partial void DeadLetterIncomplete(
        this ILogger logger,
        string groupId,
        string partition,
        long offset,
        string topic,
        string omitted
    );

    [LoggerMessage(4520, LogLevel.Warning, "A download for cold reads has failed ({Times} since the last warning). {Cause}")]
    public static partial void ColdDownloadFailed(this ILogger logger, string cause, int times);

    [LoggerMessage(
        4521,
        LogLevel.Warning,
        "A file of the cache of cold reads in {Folder} could not be read or deleted: {Cause} ({Times} times since the last warning)"
    )]
    public static partial void ColdCacheFailed(this ILogger logger, string folder, string cause, int times);

    [LoggerMessage(
        4522,
        LogLevel.Warning,
        "{Count} cold reads wait for space in {Folder}, whose {Bytes} bytes are all in use by other readers. Make the cache larger, or free space on its disk"
    )]
    public static partial void ColdCacheFull(this ILogger logger, int count, string folder, long bytes);

    [LoggerMessage(261, LogLevel.Warning, "{Count} more warnings about dead letters of share groups were not logged")]
    public static partial void DeadLetterWarningsDropped(this ILogger logger, int count);

    [LoggerMessage(
        262,
        LogLevel.Information,
        "The offsets of share group {GroupId} for {Topic}-{Partition} were changed or deleted: its locks end, and the next fetch loads them"
    )]
    public static partial void ShareStateReplaced(this ILogger logger, string groupId, string topic, int partition);

    [LoggerMessage(
        263,
        LogLevel.Warning,
        "Share group {GroupId} gets no records of {Partition} until its share coordinator answers: {Error} ({Times} times since the last warning)"
    )]
    public static partial void ShareStateNotConfirmed(this ILogger logger, string groupId, string partition, string error, int times);

    [LoggerMessage(3001, LogLevel.Error, "The state of share group {GroupId} for {Partition} could not be loaded")]
    public static partial void SharePartitionNotLoaded(this ILogger logger, Exception error, string groupId, string partition);
}
