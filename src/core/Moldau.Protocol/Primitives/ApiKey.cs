namespace Moldau.Protocol;

/// <summary>The APIs of the wire protocol by their key.</summary>
public enum ApiKey : short
{
    /// <summary>Appends records to partitions.</summary>
    Produce = 0,

    /// <summary>Reads records from partitions.</summary>
    Fetch = 1,

    /// <summary>Finds the start or end of a partition, or the offset of a timestamp.</summary>
    ListOffsets = 2,

    /// <summary>Returns the brokers, and the leaders and replicas of partitions.</summary>
    Metadata = 3,

    /// <summary>Told brokers the leaders of partitions. Removed with ZooKeeper in Kafka 4.0.</summary>
    LeaderAndIsr = 4,

    /// <summary>Told brokers to stop replicas. Removed with ZooKeeper in Kafka 4.0.</summary>
    StopReplica = 5,

    /// <summary>Sent the cluster's metadata to brokers. Removed with ZooKeeper in Kafka 4.0.</summary>
    UpdateMetadata = 6,

    /// <summary>Moved leadership away from a stopping broker. Removed with ZooKeeper in Kafka 4.0.</summary>
    ControlledShutdown = 7,

    /// <summary>Commits offsets of a group.</summary>
    OffsetCommit = 8,

    /// <summary>Returns the committed offsets of groups.</summary>
    OffsetFetch = 9,

    /// <summary>Finds the coordinator of a group, a transactional id or a share partition.</summary>
    FindCoordinator = 10,

    /// <summary>Joins a classic group.</summary>
    JoinGroup = 11,

    /// <summary>Keeps the session of a member of a classic group alive.</summary>
    Heartbeat = 12,

    /// <summary>Removes members from a group.</summary>
    LeaveGroup = 13,

    /// <summary>Distributes the assignment of a classic group.</summary>
    SyncGroup = 14,

    /// <summary>Describes classic groups.</summary>
    DescribeGroups = 15,

    /// <summary>Lists the groups of a coordinator.</summary>
    ListGroups = 16,

    /// <summary>Selects a SASL mechanism.</summary>
    SaslHandshake = 17,

    /// <summary>Returns the API versions and features of a node.</summary>
    ApiVersions = 18,

    /// <summary>Creates topics.</summary>
    CreateTopics = 19,

    /// <summary>Deletes topics.</summary>
    DeleteTopics = 20,

    /// <summary>Deletes the records of partitions before an offset.</summary>
    DeleteRecords = 21,

    /// <summary>Assigns an id and an epoch to an idempotent or transactional producer.</summary>
    InitProducerId = 22,

    /// <summary>Returns the end offset of a leader epoch, to detect truncation.</summary>
    OffsetForLeaderEpoch = 23,

    /// <summary>Adds partitions to a transaction.</summary>
    AddPartitionsToTxn = 24,

    /// <summary>Adds the offsets of a group to a transaction.</summary>
    AddOffsetsToTxn = 25,

    /// <summary>Commits or aborts a transaction.</summary>
    EndTxn = 26,

    /// <summary>Writes commit or abort markers to partitions.</summary>
    WriteTxnMarkers = 27,

    /// <summary>Commits offsets of a group within a transaction.</summary>
    TxnOffsetCommit = 28,

    /// <summary>Lists ACLs.</summary>
    DescribeAcls = 29,

    /// <summary>Creates ACLs.</summary>
    CreateAcls = 30,

    /// <summary>Deletes ACLs.</summary>
    DeleteAcls = 31,

    /// <summary>Returns the configuration of resources.</summary>
    DescribeConfigs = 32,

    /// <summary>Replaces the dynamic configuration of resources.</summary>
    AlterConfigs = 33,

    /// <summary>Moves replicas between the log directories of a broker.</summary>
    AlterReplicaLogDirs = 34,

    /// <summary>Describes the log directories of a broker.</summary>
    DescribeLogDirs = 35,

    /// <summary>Carries one step of SASL authentication.</summary>
    SaslAuthenticate = 36,

    /// <summary>Adds partitions to topics.</summary>
    CreatePartitions = 37,

    /// <summary>Creates a delegation token.</summary>
    CreateDelegationToken = 38,

    /// <summary>Renews a delegation token.</summary>
    RenewDelegationToken = 39,

    /// <summary>Changes the expiry of a delegation token, or deletes it.</summary>
    ExpireDelegationToken = 40,

    /// <summary>Lists delegation tokens.</summary>
    DescribeDelegationToken = 41,

    /// <summary>Deletes groups.</summary>
    DeleteGroups = 42,

    /// <summary>Starts preferred or unclean leader elections.</summary>
    ElectLeaders = 43,

    /// <summary>Changes single keys of the dynamic configuration of resources.</summary>
    IncrementalAlterConfigs = 44,

    /// <summary>Starts or cancels partition reassignments.</summary>
    AlterPartitionReassignments = 45,

    /// <summary>Lists the partition reassignments in progress.</summary>
    ListPartitionReassignments = 46,

    /// <summary>Deletes committed offsets of a group.</summary>
    OffsetDelete = 47,

    /// <summary>Lists client quotas.</summary>
    DescribeClientQuotas = 48,

    /// <summary>Changes client quotas.</summary>
    AlterClientQuotas = 49,

    /// <summary>Lists the SCRAM mechanisms of users.</summary>
    DescribeUserScramCredentials = 50,

    /// <summary>Sets or deletes SCRAM credentials.</summary>
    AlterUserScramCredentials = 51,

    /// <summary>Requests a vote in the KRaft quorum.</summary>
    Vote = 52,

    /// <summary>Announces a new leader of the KRaft quorum.</summary>
    BeginQuorumEpoch = 53,

    /// <summary>Announces that the leader of the KRaft quorum resigns.</summary>
    EndQuorumEpoch = 54,

    /// <summary>Describes the KRaft quorum.</summary>
    DescribeQuorum = 55,

    /// <summary>Proposes a change of the ISR to the controller.</summary>
    AlterPartition = 56,

    /// <summary>Changes feature levels.</summary>
    UpdateFeatures = 57,

    /// <summary>Forwards a client's request to the controller.</summary>
    Envelope = 58,

    /// <summary>Reads a snapshot of the metadata log.</summary>
    FetchSnapshot = 59,

    /// <summary>Returns the cluster id and the nodes.</summary>
    DescribeCluster = 60,

    /// <summary>Lists the active producers of partitions.</summary>
    DescribeProducers = 61,

    /// <summary>Registers a broker with the controller.</summary>
    BrokerRegistration = 62,

    /// <summary>Keeps the session of a broker with the controller alive.</summary>
    BrokerHeartbeat = 63,

    /// <summary>Removes the registration of a broker.</summary>
    UnregisterBroker = 64,

    /// <summary>Describes transactions.</summary>
    DescribeTransactions = 65,

    /// <summary>Lists the transactions of a coordinator.</summary>
    ListTransactions = 66,

    /// <summary>Allocates a block of producer ids to a broker.</summary>
    AllocateProducerIds = 67,

    /// <summary>Joins, stays in or leaves a consumer group (KIP-848).</summary>
    ConsumerGroupHeartbeat = 68,

    /// <summary>Describes consumer groups (KIP-848).</summary>
    ConsumerGroupDescribe = 69,

    /// <summary>Registers a controller with the active controller.</summary>
    ControllerRegistration = 70,

    /// <summary>Returns the metrics that a client is to push (KIP-714).</summary>
    GetTelemetrySubscriptions = 71,

    /// <summary>Pushes the metrics of a client (KIP-714).</summary>
    PushTelemetry = 72,

    /// <summary>Tells the controller the log directories of replicas.</summary>
    AssignReplicasToDirs = 73,

    /// <summary>Lists the resources that have a configuration.</summary>
    ListConfigResources = 74,

    /// <summary>Describes the partitions of topics, in pages.</summary>
    DescribeTopicPartitions = 75,

    /// <summary>Joins, stays in or leaves a share group (KIP-932).</summary>
    ShareGroupHeartbeat = 76,

    /// <summary>Describes share groups.</summary>
    ShareGroupDescribe = 77,

    /// <summary>Acquires records for a member of a share group.</summary>
    ShareFetch = 78,

    /// <summary>Acknowledges records of a share group.</summary>
    ShareAcknowledge = 79,

    /// <summary>Adds a voter to the KRaft quorum.</summary>
    AddRaftVoter = 80,

    /// <summary>Removes a voter from the KRaft quorum.</summary>
    RemoveRaftVoter = 81,

    /// <summary>Updates the endpoints and supported versions of a voter.</summary>
    UpdateRaftVoter = 82,

    /// <summary>Initializes the state of share partitions.</summary>
    InitializeShareGroupState = 83,

    /// <summary>Reads the state of share partitions.</summary>
    ReadShareGroupState = 84,

    /// <summary>Writes the state of share partitions.</summary>
    WriteShareGroupState = 85,

    /// <summary>Deletes the state of share partitions.</summary>
    DeleteShareGroupState = 86,

    /// <summary>Reads the start offsets and epochs of share partitions.</summary>
    ReadShareGroupStateSummary = 87,

    /// <summary>Joins, stays in or leaves a streams group (KIP-1071).</summary>
    StreamsGroupHeartbeat = 88,

    /// <summary>Describes streams groups.</summary>
    StreamsGroupDescribe = 89,

    /// <summary>Returns the start offsets of share groups.</summary>
    DescribeShareGroupOffsets = 90,

    /// <summary>Changes the start offsets of a share group.</summary>
    AlterShareGroupOffsets = 91,

    /// <summary>Deletes the start offsets of a share group.</summary>
    DeleteShareGroupOffsets = 92,

    /// <summary>Stores the description of the topology of a streams group.</summary>
    StreamsGroupTopologyDescriptionUpdate = 93,

    /// <summary>Removes the registration of a controller.</summary>
    UnregisterController = 94,
}
