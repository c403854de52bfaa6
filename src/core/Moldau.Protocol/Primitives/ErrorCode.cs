namespace Moldau.Protocol;

/// <summary>Kafka's error codes on the wire: the outcome of a request. <see cref="None"/> is success.</summary>
public enum ErrorCode : short
{
    /// <summary>The broker failed unexpectedly. Its log has the cause.</summary>
    UnknownServerError = -1,

    /// <summary>The request succeeded.</summary>
    None = 0,

    /// <summary>The offset is before the start or after the end of the partition.</summary>
    OffsetOutOfRange = 1,

    /// <summary>A record batch is malformed, or its CRC is wrong.</summary>
    CorruptMessage = 2,

    /// <summary>The broker does not know the topic or partition.</summary>
    UnknownTopicOrPartition = 3,

    /// <summary>The size in a fetch request is invalid.</summary>
    InvalidFetchSize = 4,

    /// <summary>The partition has no leader, for example during an election.</summary>
    LeaderNotAvailable = 5,

    /// <summary>The broker is not the leader of the partition, or has no replica of it. The client's metadata is outdated.</summary>
    NotLeaderOrFollower = 6,

    /// <summary>The request did not complete within its timeout. It may still take effect.</summary>
    RequestTimedOut = 7,

    /// <summary>The broker is not available.</summary>
    BrokerNotAvailable = 8,

    /// <summary>The replica is not available.</summary>
    ReplicaNotAvailable = 9,

    /// <summary>A record batch exceeds the topic's <c>max.message.bytes</c>, or another limit of its size.</summary>
    MessageTooLarge = 10,

    /// <summary>The request comes from a controller that has been replaced.</summary>
    StaleControllerEpoch = 11,

    /// <summary>The metadata of a committed offset exceeds <c>offset.metadata.max.bytes</c>.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>The connection ended before the response arrived.</summary>
    NetworkException = 13,

    /// <summary>The coordinator is still loading its state.</summary>
    CoordinatorLoadInProgress = 14,

    /// <summary>No coordinator can serve the group or transactional id at present.</summary>
    CoordinatorNotAvailable = 15,

    /// <summary>Another broker is the coordinator of the group or transactional id.</summary>
    NotCoordinator = 16,

    /// <summary>The topic name is invalid, or the operation is not allowed on this topic.</summary>
    InvalidTopicException = 17,

    /// <summary>A record batch is larger than a log segment.</summary>
    RecordListTooLarge = 18,

    /// <summary>The ISR is smaller than <c>min.insync.replicas</c>. Nothing was written.</summary>
    NotEnoughReplicas = 19,

    /// <summary>The records were written, but the ISR fell below <c>min.insync.replicas</c>.</summary>
    NotEnoughReplicasAfterAppend = 20,

    /// <summary>The value of <c>acks</c> is not -1, 0 or 1.</summary>
    InvalidRequiredAcks = 21,

    /// <summary>The member's generation is not the current one of the group.</summary>
    IllegalGeneration = 22,

    /// <summary>The member's protocol type or assignors do not match those of the group.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>The group id is invalid, for example empty.</summary>
    InvalidGroupId = 24,

    /// <summary>The group has no member with this id.</summary>
    UnknownMemberId = 25,

    /// <summary>The session timeout is outside the range that the broker allows.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>The group is rebalancing, and the member must rejoin.</summary>
    RebalanceInProgress = 27,

    /// <summary>The offset commit is too large to be stored.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>The principal is not authorized for this operation on the topic.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>The principal is not authorized for this operation on the group.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>The principal is not authorized for this operation on the cluster.</summary>
    ClusterAuthorizationFailed = 31,

    /// <summary>The timestamp of a record is outside the range that the topic allows.</summary>
    InvalidTimestamp = 32,

    /// <summary>The listener does not offer the SASL mechanism.</summary>
    UnsupportedSaslMechanism = 33,

    /// <summary>The request is out of order in the SASL exchange.</summary>
    IllegalSaslState = 34,

    /// <summary>The broker does not support this version of the API, or a feature that the request needs.</summary>
    UnsupportedVersion = 35,

    /// <summary>A topic with this name exists.</summary>
    TopicAlreadyExists = 36,

    /// <summary>The number of partitions is invalid.</summary>
    InvalidPartitions = 37,

    /// <summary>The replication factor is less than 1, or greater than the number of available brokers.</summary>
    InvalidReplicationFactor = 38,

    /// <summary>The assignment of replicas to brokers is invalid.</summary>
    InvalidReplicaAssignment = 39,

    /// <summary>A configuration key or value is invalid.</summary>
    InvalidConfig = 40,

    /// <summary>The node is not the active controller.</summary>
    NotController = 41,

    /// <summary>The request is malformed, or its fields contradict each other.</summary>
    InvalidRequest = 42,

    /// <summary>The record format of the log does not support the request.</summary>
    UnsupportedForMessageFormat = 43,

    /// <summary>The request violates a policy of the cluster.</summary>
    PolicyViolation = 44,

    /// <summary>The sequence number of an idempotent producer is not the next one for the partition.</summary>
    OutOfOrderSequenceNumber = 45,

    /// <summary>The broker has already received a batch with this sequence number.</summary>
    DuplicateSequenceNumber = 46,

    /// <summary>The producer's epoch is outdated.</summary>
    InvalidProducerEpoch = 47,

    /// <summary>The operation is not allowed in the current state of the transaction.</summary>
    InvalidTxnState = 48,

    /// <summary>The producer id does not belong to the transactional id.</summary>
    InvalidProducerIdMapping = 49,

    /// <summary>The transaction timeout is not positive, or exceeds <c>transaction.max.timeout.ms</c>.</summary>
    InvalidTransactionTimeout = 50,

    /// <summary>An earlier operation on the transactional id has not completed.</summary>
    ConcurrentTransactions = 51,

    /// <summary>The transaction marker comes from a coordinator that has been replaced.</summary>
    TransactionCoordinatorFenced = 52,

    /// <summary>The principal is not authorized for this operation on the transactional id.</summary>
    TransactionalIdAuthorizationFailed = 53,

    /// <summary>The request needs an authorizer, and the cluster has none.</summary>
    SecurityDisabled = 54,

    /// <summary>The operation was skipped, because another part of the request failed.</summary>
    OperationNotAttempted = 55,

    /// <summary>The broker cannot read or write the log on its disk.</summary>
    KafkaStorageError = 56,

    /// <summary>The broker has no such log directory.</summary>
    LogDirNotFound = 57,

    /// <summary>SASL authentication failed.</summary>
    SaslAuthenticationFailed = 58,

    /// <summary>The partition has no state for the producer id, for example because it has expired.</summary>
    UnknownProducerId = 59,

    /// <summary>The partition is being reassigned.</summary>
    ReassignmentInProgress = 60,

    /// <summary>Delegation tokens are disabled, because <c>delegation.token.secret.key</c> is not set.</summary>
    DelegationTokenAuthDisabled = 61,

    /// <summary>The delegation token does not exist.</summary>
    DelegationTokenNotFound = 62,

    /// <summary>The principal is neither the owner nor a renewer of the delegation token.</summary>
    DelegationTokenOwnerMismatch = 63,

    /// <summary>The connection is not authenticated, or is authenticated with a delegation token, and cannot manage tokens.</summary>
    DelegationTokenRequestNotAllowed = 64,

    /// <summary>The principal is not authorized for this operation on the delegation token.</summary>
    DelegationTokenAuthorizationFailed = 65,

    /// <summary>The delegation token has expired.</summary>
    DelegationTokenExpired = 66,

    /// <summary>The type of the principal is not supported.</summary>
    InvalidPrincipalType = 67,

    /// <summary>The operation needs a group without members.</summary>
    NonEmptyGroup = 68,

    /// <summary>The group does not exist, or has another type.</summary>
    GroupIdNotFound = 69,

    /// <summary>The broker does not have the fetch session. The client must send a full fetch request.</summary>
    FetchSessionIdNotFound = 70,

    /// <summary>The epoch is not the next one of the fetch session.</summary>
    InvalidFetchSessionEpoch = 71,

    /// <summary>The leader has no listener with the name of the one that received the request.</summary>
    ListenerNotFound = 72,

    /// <summary>Topics cannot be deleted, because <c>delete.topic.enable</c> is false.</summary>
    TopicDeletionDisabled = 73,

    /// <summary>The leader epoch in the request is older than the broker's.</summary>
    FencedLeaderEpoch = 74,

    /// <summary>The leader epoch in the request is newer than the broker's.</summary>
    UnknownLeaderEpoch = 75,

    /// <summary>This version of the request does not support the compression codec of the records.</summary>
    UnsupportedCompressionType = 76,

    /// <summary>The broker epoch is not that of the broker's current registration.</summary>
    StaleBrokerEpoch = 77,

    /// <summary>A new leader cannot list offsets until its high watermark has caught up.</summary>
    OffsetNotAvailable = 78,

    /// <summary>The member must join again, with the member id in the response.</summary>
    MemberIdRequired = 79,

    /// <summary>The preferred replica cannot become the leader at present.</summary>
    PreferredLeaderNotAvailable = 80,

    /// <summary>The group has its maximum number of members.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>Another static member has joined with the same <c>group.instance.id</c>.</summary>
    FencedInstanceId = 82,

    /// <summary>No replica can become the leader at present.</summary>
    EligibleLeadersNotAvailable = 83,

    /// <summary>The partition already has the leader that the election would choose.</summary>
    ElectionNotNeeded = 84,

    /// <summary>The partition has no reassignment to cancel.</summary>
    NoReassignmentInProgress = 85,

    /// <summary>The offsets cannot be deleted while the group subscribes to the topic.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>A record failed the broker's validation.</summary>
    InvalidRecord = 87,

    /// <summary>An open transaction has pending offsets for the partition.</summary>
    UnstableOffsetCommit = 88,

    /// <summary>The client has exceeded its quota, and must wait for the throttle time.</summary>
    ThrottlingQuotaExceeded = 89,

    /// <summary>A newer producer has the same transactional id.</summary>
    ProducerFenced = 90,

    /// <summary>The request names a resource that does not exist.</summary>
    ResourceNotFound = 91,

    /// <summary>The request names a resource more than once.</summary>
    DuplicateResource = 92,

    /// <summary>The credential does not meet the broker's requirements.</summary>
    UnacceptableCredential = 93,

    /// <summary>The sender or the receiver of a quorum request is not one of the expected voters.</summary>
    InconsistentVoterSet = 94,

    /// <summary>The feature cannot be changed to this level.</summary>
    InvalidUpdateVersion = 95,

    /// <summary>The update of a feature level failed.</summary>
    FeatureUpdateFailed = 96,

    /// <summary>The controller cannot read the principal of a forwarded request.</summary>
    PrincipalDeserializationFailure = 97,

    /// <summary>The snapshot of the metadata log does not exist.</summary>
    SnapshotNotFound = 98,

    /// <summary>The position is outside the snapshot.</summary>
    PositionOutOfRange = 99,

    /// <summary>The broker does not know the topic id.</summary>
    UnknownTopicId = 100,

    /// <summary>Another running broker is registered with this id.</summary>
    DuplicateBrokerRegistration = 101,

    /// <summary>No broker is registered with this id.</summary>
    BrokerIdNotRegistered = 102,

    /// <summary>The topic id in the request differs from that of the log.</summary>
    InconsistentTopicId = 103,

    /// <summary>The cluster id in the request differs from that of the node.</summary>
    InconsistentClusterId = 104,

    /// <summary>The transactional id does not exist.</summary>
    TransactionalIdNotFound = 105,

    /// <summary>The fetch session mixes topic ids and topic names.</summary>
    FetchSessionTopicIdError = 106,

    /// <summary>The proposed ISR contains a replica that may not join it.</summary>
    IneligibleReplica = 107,

    /// <summary>The change of the ISR succeeded, and gave the partition another leader.</summary>
    NewLeaderElected = 108,

    /// <summary>The offset that a follower requests is only in tiered storage.</summary>
    OffsetMovedToTieredStorage = 109,

    /// <summary>The member epoch is fenced. The member must give up its partitions and rejoin.</summary>
    FencedMemberEpoch = 110,

    /// <summary>Another member of the group still uses the <c>group.instance.id</c>.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>The broker does not have the assignor.</summary>
    UnsupportedAssignor = 112,

    /// <summary>The member epoch is outdated. The member can retry after its next heartbeat.</summary>
    StaleMemberEpoch = 113,

    /// <summary>A request for a broker was sent to a controller, or the reverse.</summary>
    MismatchedEndpointType = 114,

    /// <summary>The endpoint type is not supported.</summary>
    UnsupportedEndpointType = 115,

    /// <summary>The controller id is not known.</summary>
    UnknownControllerId = 116,

    /// <summary>The telemetry subscription is outdated. The client must request the current one.</summary>
    UnknownSubscriptionId = 117,

    /// <summary>The pushed metrics exceed <c>telemetry.max.bytes</c>.</summary>
    TelemetryTooLarge = 118,

    /// <summary>The controller refuses the registration of the broker as invalid.</summary>
    InvalidRegistration = 119,

    /// <summary>The transaction must be aborted. The producer can then begin another one.</summary>
    TransactionAbortable = 120,

    /// <summary>The share group's record cannot be acknowledged, for example because its acquisition lock has expired.</summary>
    InvalidRecordState = 121,

    /// <summary>The broker does not have the share session.</summary>
    ShareSessionNotFound = 122,

    /// <summary>The epoch is not the next one of the share session.</summary>
    InvalidShareSessionEpoch = 123,

    /// <summary>The state epoch of the share partition is outdated.</summary>
    FencedStateEpoch = 124,

    /// <summary>The voter id or directory id in the request is not that of the receiver.</summary>
    InvalidVoterKey = 125,

    /// <summary>The node is already a voter.</summary>
    DuplicateVoter = 126,

    /// <summary>The node is not a voter.</summary>
    VoterNotFound = 127,

    /// <summary>The regular expression of the subscription is invalid.</summary>
    InvalidRegularExpression = 128,

    /// <summary>The client must discard its metadata, and connect to its bootstrap servers again.</summary>
    RebootstrapRequired = 129,

    /// <summary>The topology of the streams group is invalid.</summary>
    StreamsInvalidTopology = 130,

    /// <summary>The topology epoch does not fit the topology of the streams group.</summary>
    StreamsInvalidTopologyEpoch = 131,

    /// <summary>The member's topology is older than that of the streams group.</summary>
    StreamsTopologyFenced = 132,

    /// <summary>The broker has reached a limit for share sessions.</summary>
    ShareSessionLimitReached = 133,

    /// <summary>The group could not be deleted.</summary>
    GroupDeletionFailed = 134,

    /// <summary>The description of the topology could not be stored.</summary>
    StreamsTopologyDescriptionUpdateFailed = 135,

    /// <summary>No controller is registered with this id.</summary>
    ControllerIdNotRegistered = 136,
}
