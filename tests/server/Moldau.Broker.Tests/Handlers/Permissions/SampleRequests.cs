using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>A request for each row of <see cref="PermissionTable"/> that needs the permission of the row.</summary>
internal static class SampleRequests
{
    public const string Group = "group",
        TransactionalId = "transaction";

    // A group has one protocol.
    private const string StreamsGroup = "streams";

    private const sbyte TopicConfig = 2,
        BrokerConfig = 4,
        GroupConfig = 32;

    /// <summary>
    /// Returns the request and its version. An API without an entry gets an empty request in its highest version, which is enough for
    /// requests that are refused as a whole.
    /// </summary>
    /// <param name="row">The permission.</param>
    /// <param name="topic">The topic that the request is about.</param>
    /// <param name="highest">The highest version that the node serves.</param>
    public static (IRequest Request, short Version) Of(ApiPermission row, string topic, short highest) =>
        row.Api switch
        {
            // Later versions have topic ids.
            ApiKey.Produce => (
                row.Resource == ResourceType.TransactionalId ? ProduceInTransaction(topic) : Batches.Produce(topic, 0, null, acks: 1),
                12
            ),
            ApiKey.Fetch => (Fetch(topic, row.Resource == ResourceType.Cluster ? 2 : -1), 12),
            ApiKey.OffsetCommit => (OffsetCommit(topic), 9),
            ApiKey.OffsetFetch => (OffsetFetch(topic), 9),
            ApiKey.TxnOffsetCommit => (TxnOffsetCommit(topic), 5),

            // Later versions are for brokers.
            ApiKey.AddPartitionsToTxn when row.Resource != ResourceType.Cluster => (AddPartitionsToTxn(topic), 3),
            _ => (InHighestVersion(row, topic), highest),
        };

    private static TxnOffsetCommitRequest TxnOffsetCommit(string topic) =>
        new()
        {
            TransactionalId = TransactionalId,
            GroupId = Group,
            Topics = [new() { Name = topic, Partitions = [new()] }],
        };

    private static AddPartitionsToTxnRequest AddPartitionsToTxn(string topic) =>
        new() { V3AndBelowTransactionalId = TransactionalId, V3AndBelowTopics = [new() { Name = topic, Partitions = [0] }] };

    private static IRequest InHighestVersion(ApiPermission row, string topic) =>
        row.Api switch
        {
            ApiKey.ListOffsets => new ListOffsetsRequest
            {
                ReplicaId = -1,
                Topics = [new() { Name = topic, Partitions = [new() { Timestamp = -2 }] }],
            },
            ApiKey.Metadata => new MetadataRequest
            {
                Topics = [new() { Name = topic }],
                AllowAutoTopicCreation = false,
                IncludeTopicAuthorizedOperations = true,
            },
            ApiKey.OffsetForLeaderEpoch => new OffsetForLeaderEpochRequest { Topics = [new() { Topic = topic, Partitions = [new()] }] },
            ApiKey.DeleteRecords => new DeleteRecordsRequest { TimeoutMs = 1000, Topics = [new() { Name = topic, Partitions = [new()] }] },
            ApiKey.DescribeProducers => new DescribeProducersRequest { Topics = [new() { Name = topic, PartitionIndexes = [0] }] },
            ApiKey.DescribeTopicPartitions => new DescribeTopicPartitionsRequest { Topics = [new() { Name = topic }] },
            ApiKey.InitProducerId => new InitProducerIdRequest
            {
                TransactionalId = row.Resource == ResourceType.TransactionalId ? TransactionalId : null,
            },
            ApiKey.AddOffsetsToTxn => new AddOffsetsToTxnRequest { TransactionalId = TransactionalId, GroupId = Group },
            ApiKey.EndTxn => new EndTxnRequest { TransactionalId = TransactionalId },
            ApiKey.DescribeTransactions => new DescribeTransactionsRequest { TransactionalIds = [TransactionalId] },
            ApiKey.WriteTxnMarkers => new WriteTxnMarkersRequest
            {
                Markers = [new() { Topics = [new() { Name = topic, PartitionIndexes = [0] }] }],
            },
            ApiKey.CreateTopics => new CreateTopicsRequest
            {
                ValidateOnly = true,
                Topics =
                [
                    new()
                    {
                        Name = topic,
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            },
            ApiKey.DeleteTopics => new DeleteTopicsRequest { TimeoutMs = 1000, Topics = [new() { Name = topic }] },
            ApiKey.CreatePartitions => new CreatePartitionsRequest
            {
                ValidateOnly = true,
                TimeoutMs = 1000,
                Topics =
                [
                    new()
                    {
                        Name = topic,
                        Count = 5,
                        Assignments = null,
                    },
                ],
            },
            ApiKey.AlterReplicaLogDirs => new AlterReplicaLogDirsRequest
            {
                Dirs = [new() { Path = "/none", Topics = [new() { Name = topic, Partitions = [0] }] }],
            },
            ApiKey.DescribeConfigs => new DescribeConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = TypeOf(row),
                        ResourceName = NameOf(row, topic),
                        ConfigurationKeys = null,
                    },
                ],
            },
            ApiKey.AlterConfigs => new AlterConfigsRequest
            {
                ValidateOnly = true,
                Resources = [new() { ResourceType = TypeOf(row), ResourceName = NameOf(row, topic) }],
            },
            ApiKey.IncrementalAlterConfigs => new IncrementalAlterConfigsRequest
            {
                ValidateOnly = true,
                Resources = [new() { ResourceType = TypeOf(row), ResourceName = NameOf(row, topic) }],
            },
            ApiKey.CreateAcls => new CreateAclsRequest { Creations = [new()] },
            ApiKey.DeleteAcls => new DeleteAclsRequest { Filters = [new()] },
            ApiKey.AlterClientQuotas => new AlterClientQuotasRequest
            {
                ValidateOnly = true,
                Entries = [new() { Entity = [new() { EntityType = "user", EntityName = "u" }] }],
            },
            ApiKey.AlterUserScramCredentials => new AlterUserScramCredentialsRequest { Deletions = [new() { Name = "u", Mechanism = 1 }] },
            ApiKey.UnregisterBroker => new UnregisterBrokerRequest { BrokerId = 99 },
            ApiKey.UnregisterController => new UnregisterControllerRequest { ControllerId = 99 },
            _ => OfGroup(row, topic),
        };

    private static IRequest OfGroup(ApiPermission row, string topic) =>
        row.Api switch
        {
            ApiKey.FindCoordinator => new FindCoordinatorRequest
            {
                KeyType = row.Resource switch
                {
                    ResourceType.Group => 0,
                    ResourceType.TransactionalId => 1,
                    _ => 2,
                },
                CoordinatorKeys =
                [
                    row.Resource switch
                    {
                        ResourceType.Group => Group,
                        ResourceType.TransactionalId => TransactionalId,
                        _ => $"{Group}:{new Uuid(1, 1)}:0",
                    },
                ],
            },
            ApiKey.JoinGroup => new JoinGroupRequest
            {
                GroupId = Group,
                SessionTimeoutMs = 10_000,
                ProtocolType = "consumer",
                Protocols = [new() { Name = "range" }],
            },
            ApiKey.SyncGroup => new SyncGroupRequest
            {
                GroupId = Group,
                MemberId = "m",
                ProtocolType = "consumer",
                ProtocolName = "range",
            },
            ApiKey.Heartbeat => new HeartbeatRequest { GroupId = Group, MemberId = "m" },
            ApiKey.LeaveGroup => new LeaveGroupRequest { GroupId = Group, Members = [new() { MemberId = "m" }] },
            ApiKey.OffsetDelete => new OffsetDeleteRequest { GroupId = Group, Topics = [new() { Name = topic, Partitions = [new()] }] },
            ApiKey.DescribeGroups => new DescribeGroupsRequest { Groups = [Group], IncludeAuthorizedOperations = true },
            ApiKey.ConsumerGroupHeartbeat => new ConsumerGroupHeartbeatRequest
            {
                GroupId = Group,
                MemberId = "m",
                RebalanceTimeoutMs = 1_000,
                SubscribedTopicNames = [topic],
                TopicPartitions = [],
            },
            ApiKey.ConsumerGroupDescribe => new ConsumerGroupDescribeRequest { GroupIds = [Group] },
            ApiKey.StreamsGroupHeartbeat => new StreamsGroupHeartbeatRequest
            {
                GroupId = StreamsGroup,
                MemberId = "m",
                RebalanceTimeoutMs = 1_000,
                ProcessId = "p",
                Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [topic] }] },
                ActiveTasks = [],
                StandbyTasks = [],
                WarmupTasks = [],
            },
            ApiKey.StreamsGroupDescribe => new StreamsGroupDescribeRequest { GroupIds = [StreamsGroup] },
            ApiKey.DeleteGroups => new DeleteGroupsRequest { GroupsNames = ["another"] },
            ApiKey.ShareGroupHeartbeat => new ShareGroupHeartbeatRequest
            {
                GroupId = "sharing",
                MemberId = "m",
                SubscribedTopicNames = [topic],
            },
            ApiKey.ShareGroupDescribe => new ShareGroupDescribeRequest { GroupIds = ["sharing"] },
            ApiKey.DescribeShareGroupOffsets => new DescribeShareGroupOffsetsRequest
            {
                Groups = [new() { GroupId = "empty", Topics = [new() { TopicName = topic, Partitions = [0] }] }],
            },
            ApiKey.AlterShareGroupOffsets => new AlterShareGroupOffsetsRequest
            {
                GroupId = "empty",
                Topics = [new() { TopicName = topic, Partitions = [new()] }],
            },
            ApiKey.DeleteShareGroupOffsets => new DeleteShareGroupOffsetsRequest
            {
                GroupId = "empty",
                Topics = [new() { TopicName = topic }],
            },
            ApiKey.ShareFetch => new ShareFetchRequest { GroupId = Group, MemberId = "m" },
            ApiKey.ShareAcknowledge => new ShareAcknowledgeRequest { GroupId = Group, MemberId = "m" },
            ApiKey.InitializeShareGroupState => new InitializeShareGroupStateRequest
            {
                GroupId = Group,
                Topics = [new() { Partitions = [new()] }],
            },
            ApiKey.ReadShareGroupState => new ReadShareGroupStateRequest { GroupId = Group, Topics = [new() { Partitions = [new()] }] },
            ApiKey.WriteShareGroupState => new WriteShareGroupStateRequest { GroupId = Group, Topics = [new() { Partitions = [new()] }] },
            ApiKey.DeleteShareGroupState => new DeleteShareGroupStateRequest { GroupId = Group, Topics = [new() { Partitions = [new()] }] },
            ApiKey.ReadShareGroupStateSummary => new ReadShareGroupStateSummaryRequest
            {
                GroupId = Group,
                Topics = [new() { Partitions = [new()] }],
            },
            _ => MessageCatalog.CreateRequest(row.Api)!,
        };

    private static ProduceRequest ProduceInTransaction(string topic)
    {
        byte[] records = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = new ProducerId(1),
                ProducerEpoch = 0,
                BaseSequence = 0,
                IsTransactional = true,
            },
            1,
            "a"
        );
        ProduceRequest request = Batches.Produce(topic, 0, records);
        request.TransactionalId = TransactionalId;
        return request;
    }

    private static FetchRequest Fetch(string topic, int replica)
    {
        FetchRequest request = Batches.Fetch(topic, 0, 0);
        request.ReplicaId = replica;
        return request;
    }

    private static OffsetCommitRequest OffsetCommit(string topic) =>
        new()
        {
            GroupId = Group,
            GenerationIdOrMemberEpoch = -1,
            Topics = [new() { Name = topic, Partitions = [new() { CommittedOffset = 1 }] }],
        };

    private static OffsetFetchRequest OffsetFetch(string topic) =>
        new() { Groups = [new() { GroupId = Group, Topics = [new() { Name = topic, PartitionIndexes = [0] }] }] };

    private static sbyte TypeOf(ApiPermission row) =>
        row.Resource switch
        {
            ResourceType.Topic => TopicConfig,
            ResourceType.Group => GroupConfig,
            _ => BrokerConfig,
        };

    private static string NameOf(ApiPermission row, string topic) =>
        row.Resource switch
        {
            ResourceType.Topic => topic,
            ResourceType.Group => Group,
            _ => "",
        };
}
