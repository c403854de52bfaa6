using Moldau.Protocol;
using static Moldau.Protocol.ApiKey;
using static Moldau.Security.AclOperation;
using static Moldau.Security.ResourceType;

namespace Moldau.Security.Authorization;

/// <summary>
/// Lists the permissions that the APIs need, as in Kafka. All checks read this table, and a test tries each of its rows against a node. An
/// API without a row serves every client that is authenticated; <see cref="Open"/> names these.
/// </summary>
public static class PermissionTable
{
    /// <summary>
    /// The APIs that need no permission. Tokens are renewed and expired by their owners and renewers only, and telemetry is accepted from
    /// every client.
    /// </summary>
    public static readonly IReadOnlyList<ApiKey> Open =
    [
        ApiVersions,
        SaslHandshake,
        SaslAuthenticate,
        RenewDelegationToken,
        ExpireDelegationToken,
        GetTelemetrySubscriptions,
        PushTelemetry,
    ];

    /// <summary>The rows. There is one at most for an API and a type of resource.</summary>
    public static readonly IReadOnlyList<ApiPermission> All =
    [
        new(Produce, Topic, Write),
        new(Produce, TransactionalId, Write),
        new(Fetch, Topic, Read),
        // Requests of followers, which are refused for all their partitions.
        new(Fetch, Cluster, ClusterAction),
        new(ListOffsets, Topic, Describe),
        new(ApiKey.Metadata, Topic, Describe),
        new(OffsetForLeaderEpoch, Topic, Describe) { OrOnCluster = ClusterAction },
        new(DeleteRecords, Topic, Delete),
        new(DescribeProducers, Topic, Read),
        new(DescribeTopicPartitions, Topic, Describe),
        // Transactions and idempotent producers. Whoever may write to some topic may also get a producer id.
        new(InitProducerId, TransactionalId, Write),
        new(InitProducerId, Cluster, IdempotentWrite) { OrOnAnyTopic = Write },
        new(AddPartitionsToTxn, TransactionalId, Write),
        new(AddPartitionsToTxn, Topic, Write),
        new(AddPartitionsToTxn, Cluster, ClusterAction),
        new(AddOffsetsToTxn, TransactionalId, Write),
        new(AddOffsetsToTxn, Group, Read),
        new(EndTxn, TransactionalId, Write),
        new(TxnOffsetCommit, TransactionalId, Write),
        new(TxnOffsetCommit, Group, Read),
        new(TxnOffsetCommit, Topic, Read),
        new(DescribeTransactions, TransactionalId, Describe),
        new(DescribeTransactions, Topic, Describe),
        new(ListTransactions, TransactionalId, Describe),
        Request(WriteTxnMarkers, ClusterAction) with
        {
            OrOnCluster = Alter,
        },
        // Groups.
        new(FindCoordinator, Group, Describe),
        new(FindCoordinator, TransactionalId, Describe),
        new(FindCoordinator, Cluster, ClusterAction),
        new(JoinGroup, Group, Read),
        new(SyncGroup, Group, Read),
        new(Heartbeat, Group, Read),
        new(LeaveGroup, Group, Read),
        new(OffsetCommit, Group, Read),
        new(OffsetCommit, Topic, Read),
        new(OffsetFetch, Group, Describe),
        new(OffsetFetch, Topic, Describe),
        new(OffsetDelete, Group, Delete),
        new(OffsetDelete, Topic, Read),
        new(DescribeGroups, Group, Describe),
        new(ListGroups, Group, Describe) { OrOnCluster = Describe },
        new(DeleteGroups, Group, Delete),
        new(ConsumerGroupHeartbeat, Group, Read),
        new(ConsumerGroupHeartbeat, Topic, Describe),
        new(ConsumerGroupDescribe, Group, Describe),
        new(ConsumerGroupDescribe, Topic, Describe),
        new(StreamsGroupHeartbeat, Group, Read),
        new(StreamsGroupHeartbeat, Topic, Describe),
        new(StreamsGroupDescribe, Group, Describe),
        new(StreamsGroupDescribe, Topic, Describe),
        new(StreamsGroupTopologyDescriptionUpdate, Group, Read),
        // Share groups.
        new(ShareGroupHeartbeat, Group, Read),
        new(ShareGroupHeartbeat, Topic, Describe),
        new(ShareGroupDescribe, Group, Describe),
        new(ShareGroupDescribe, Topic, Describe),
        new(ShareFetch, Group, Read),
        new(ShareFetch, Topic, Read),
        new(ShareAcknowledge, Group, Read),
        new(ShareAcknowledge, Topic, Read),
        new(DescribeShareGroupOffsets, Group, Describe),
        new(DescribeShareGroupOffsets, Topic, Describe),
        new(AlterShareGroupOffsets, Group, Read),
        new(AlterShareGroupOffsets, Topic, Read),
        new(DeleteShareGroupOffsets, Group, Delete),
        new(DeleteShareGroupOffsets, Topic, Read),
        Request(InitializeShareGroupState, ClusterAction),
        Request(ReadShareGroupState, ClusterAction),
        Request(ReadShareGroupStateSummary, ClusterAction),
        Request(WriteShareGroupState, ClusterAction),
        Request(DeleteShareGroupState, ClusterAction),
        // Topics and configurations. Metadata creates missing topics for clients that CreateTopics would allow it.
        new(CreateTopics, Topic, Create) { OrOnCluster = Create },
        new(DeleteTopics, Topic, Delete) { OrOnCluster = Delete },
        new(CreatePartitions, Topic, Alter),
        new(ApiKey.DescribeConfigs, Topic, AclOperation.DescribeConfigs),
        new(ApiKey.DescribeConfigs, Group, AclOperation.DescribeConfigs),
        new(ApiKey.DescribeConfigs, Cluster, AclOperation.DescribeConfigs),
        new(ApiKey.AlterConfigs, Topic, AclOperation.AlterConfigs),
        new(ApiKey.AlterConfigs, Group, AclOperation.AlterConfigs),
        new(ApiKey.AlterConfigs, Cluster, AclOperation.AlterConfigs),
        new(IncrementalAlterConfigs, Topic, AclOperation.AlterConfigs),
        new(IncrementalAlterConfigs, Group, AclOperation.AlterConfigs),
        new(IncrementalAlterConfigs, Cluster, AclOperation.AlterConfigs),
        Request(ListConfigResources, AclOperation.DescribeConfigs),
        // The cluster. DescribeCluster needs this on the listeners of controllers only. New nodes ask there which cluster they join.
        new(DescribeCluster, Cluster, Alter) { OrOnCluster = ClusterAction },
        Request(AlterReplicaLogDirs, Alter),
        Request(DescribeLogDirs, Describe),
        Request(ElectLeaders, Alter),
        Request(AlterPartitionReassignments, Alter),
        Request(ListPartitionReassignments, Describe),
        Request(UpdateFeatures, Alter),
        Request(UnregisterBroker, Alter),
        Request(UnregisterController, Alter),
        Request(DescribeQuorum, Describe),
        Request(AddRaftVoter, Alter),
        Request(RemoveRaftVoter, Alter),
        // Security and quotas. Everybody may create and see own tokens.
        Request(DescribeAcls, Describe),
        Request(CreateAcls, Alter),
        Request(DeleteAcls, Alter),
        Request(DescribeUserScramCredentials, Describe),
        Request(AlterUserScramCredentials, Alter),
        Request(DescribeClientQuotas, AclOperation.DescribeConfigs),
        Request(AlterClientQuotas, AclOperation.AlterConfigs),
        new(CreateDelegationToken, User, CreateTokens),
        new(DescribeDelegationToken, User, DescribeTokens),
        new(DescribeDelegationToken, DelegationToken, Describe),
        // What only nodes send each other.
        Request(Vote, ClusterAction),
        Request(BeginQuorumEpoch, ClusterAction),
        Request(EndQuorumEpoch, ClusterAction),
        Request(FetchSnapshot, ClusterAction),
        Request(UpdateRaftVoter, ClusterAction),
        Request(Envelope, ClusterAction),
        Request(BrokerRegistration, ClusterAction),
        Request(BrokerHeartbeat, ClusterAction),
        Request(ControllerRegistration, ClusterAction),
        Request(AlterPartition, ClusterAction),
        Request(AssignReplicasToDirs, ClusterAction),
        Request(AllocateProducerIds, ClusterAction),
    ];

    // By key of the API, then by type of resource.
    private static readonly ApiPermission?[][] Rows = Index();

    /// <summary>Returns what requests of an API need on resources of a type; null if they do not use such resources.</summary>
    public static ApiPermission? Find(ApiKey api, ResourceType type) => (uint)api < (uint)Rows.Length ? Rows[(int)api][(int)type] : null;

    /// <summary>
    /// Returns what a request of an API needs, without which it is refused as a whole; null if there is nothing like that.
    /// </summary>
    public static ApiPermission? OfRequest(ApiKey api) => Find(api, Cluster) is { IsForRequest: true } needed ? needed : null;

    private static ApiPermission Request(ApiKey api, AclOperation operation) => new(api, Cluster, operation) { IsForRequest = true };

    private static ApiPermission?[][] Index()
    {
        var rows = new ApiPermission?[(int)All.Max(static row => row.Api) + 1][];
        for (int i = 0; i < rows.Length; i++)
            rows[i] = new ApiPermission?[(int)User + 1];
        foreach (ApiPermission row in All)
            rows[(int)row.Api][(int)row.Resource] = row;
        return rows;
    }
}
