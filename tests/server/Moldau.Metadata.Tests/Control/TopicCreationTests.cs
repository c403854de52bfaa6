using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Tests.Control;

public sealed class TopicCreationTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    private void Refused(ErrorCode error, string message, CreateTopicsResponse.CreatableTopicResult result)
    {
        Assert.Equal((error, message), ((ErrorCode)result.ErrorCode, result.ErrorMessage));
        Assert.Empty(cluster.Log);
    }

    [Theory]
    [InlineData("", "Topic name is invalid: the empty string is not allowed")]
    [InlineData(".", "Topic name is invalid: '.' is not allowed")]
    [InlineData("..", "Topic name is invalid: '..' is not allowed")]
    [InlineData("a b", "Topic name is invalid: 'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")]
    [InlineData("ä", "Topic name is invalid: 'ä' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")]
    public void Refuses_an_invalid_name(string name, string message) =>
        Refused(ErrorCode.InvalidTopicException, message, cluster.Create(name));

    [Fact]
    public void Refuses_a_name_of_250_characters_and_accepts_249()
    {
        Assert.Equal((short)ErrorCode.InvalidTopicException, cluster.Create(new string('a', 250)).ErrorCode);
        Assert.Equal(0, cluster.Create(new string('a', 249)).ErrorCode);
    }

    [Fact]
    public void Refuses_the_metadata_log() =>
        Refused(
            ErrorCode.InvalidRequest,
            "Creation of internal topic __cluster_metadata is prohibited.",
            cluster.Create("__cluster_metadata")
        );

    [Fact]
    public void Refuses_a_topic_that_exists()
    {
        cluster.Create("t");
        cluster.Log.Clear();
        Refused(ErrorCode.TopicAlreadyExists, "Topic 't' already exists.", cluster.Create("t"));
    }

    [Theory]
    [InlineData("aux.events", ErrorCode.InvalidTopicException)]
    [InlineData("LPT9.", ErrorCode.InvalidTopicException)]
    [InlineData("aux", ErrorCode.None)]
    [InlineData("com.acme.orders", ErrorCode.None)]
    public void Refuses_a_name_whose_folder_would_be_a_device_only_where_those_are_reserved(string name, ErrorCode expected)
    {
        Assert.Equal(0, cluster.Create(name).ErrorCode);
        TestCluster windows = new TestCluster(configure: static options => options with { ReservesDeviceNames = true }).With(1);
        Assert.Equal(expected, (ErrorCode)windows.Create(name).ErrorCode);
    }

    [Fact]
    public void Refuses_a_name_that_differs_only_in_case_on_a_volume_that_ignores_case()
    {
        Assert.Equal(0, cluster.Create("orders").ErrorCode);
        Assert.Equal(0, cluster.Create("Orders").ErrorCode);
        TestCluster ignoring = new TestCluster(configure: static options => options with { IgnoresTopicCase = true }).With(1);
        Assert.Equal(0, ignoring.Create("orders").ErrorCode);
        CreateTopicsResponse.CreatableTopicResult refused = ignoring.Create("Orders");
        Assert.Equal(ErrorCode.InvalidTopicException, (ErrorCode)refused.ErrorCode);
        Assert.Contains("'orders' in case only", refused.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public void Refuses_a_name_that_collides_with_another_in_metric_names()
    {
        cluster.Create("a.b");
        cluster.Log.Clear();
        Refused(ErrorCode.InvalidTopicException, "Topic 'a_b' collides with existing topic: a.b", cluster.Create("a_b"));
    }

    [Fact]
    public void A_colliding_name_is_free_again_once_the_other_is_deleted()
    {
        cluster.Create("a.b");
        var delete = new DeleteTopicsRequest();
        delete.TopicNames.Add("a.b");
        cluster.Run(cluster.Controller.DeleteTopics(cluster.Context(1), delete));
        Assert.Equal(0, cluster.Create("a_b").ErrorCode);
    }

    [Fact]
    public void Of_two_colliding_names_in_one_request_the_first_is_created()
    {
        var request = new CreateTopicsRequest();
        request.Topics.Add(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = "a.b",
                NumPartitions = 1,
                ReplicationFactor = 1,
            }
        );
        request.Topics.Add(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = "a_b",
                NumPartitions = 1,
                ReplicationFactor = 1,
            }
        );
        CreateTopicsResponse response = cluster.Run(cluster.Controller.CreateTopics(cluster.Context(), request));
        Assert.Equal([0, (short)ErrorCode.InvalidTopicException], response.Topics.Select(t => t.ErrorCode));
    }

    [Fact]
    public void Refuses_duplicate_names_and_creates_the_other_topics()
    {
        var request = new CreateTopicsRequest();
        foreach (string name in (string[])["x", "y", "x"])
            request.Topics.Add(
                new CreateTopicsRequest.CreatableTopic
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                }
            );
        CreateTopicsResponse response = cluster.Run(cluster.Controller.CreateTopics(cluster.Context(), request));
        Assert.Equal([("y", (short)0), ("x", (short)ErrorCode.InvalidRequest)], response.Topics.Select(t => (t.Name, t.ErrorCode)));
        Assert.Equal("Duplicate topic name.", response.Topics[1].ErrorMessage);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-2)]
    public void Refuses_an_invalid_number_of_partitions(int partitions) =>
        Refused(
            ErrorCode.InvalidPartitions,
            "Number of partitions was set to an invalid non-positive value.",
            cluster.Create("t", partitions)
        );

    [Theory]
    [InlineData(0)]
    [InlineData(-2)]
    public void Refuses_an_invalid_replication_factor(short factor) =>
        Refused(
            ErrorCode.InvalidReplicationFactor,
            "Replication factor must be larger than 0, or -1 to use the default value.",
            cluster.Create("t", 1, factor)
        );

    [Fact]
    public void Refuses_more_replicas_than_brokers() =>
        Refused(
            ErrorCode.InvalidReplicationFactor,
            "Unable to replicate the partition 4 time(s): The target replication factor of 4 cannot be reached because only 3 broker(s) are registered.",
            cluster.Create("t", 1, 4)
        );

    [Fact]
    public void Refuses_while_every_broker_is_fenced()
    {
        var empty = new TestCluster();
        empty.Register(1);
        CreateTopicsResponse.CreatableTopicResult result = empty.Create("t");
        Assert.Equal("Unable to replicate the partition 1 time(s): All brokers are currently fenced.", result.ErrorMessage);
    }

    [Fact]
    public void Refuses_more_than_ten_thousand_partitions_in_a_request() =>
        Refused(ErrorCode.PolicyViolation, "Excessively large number of partitions per request.", cluster.Create("t", 10_001));

    [Fact]
    public void Refuses_an_invalid_configuration()
    {
        Refused(ErrorCode.InvalidConfig, "Unknown topic config name: nonsense", cluster.Create("t", configs: ("nonsense", "1")));
        Refused(
            ErrorCode.InvalidConfig,
            "Null value not supported for topic configs: retention.ms",
            cluster.Create("t", configs: ("retention.ms", null))
        );
    }

    [Fact]
    public void Refuses_counts_together_with_a_manual_assignment()
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = 1,
            ReplicationFactor = -1,
        };
        topic.Assignments.Add(new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = 0, BrokerIds = [1] });
        Refused(
            ErrorCode.InvalidRequest,
            "A manual partition assignment was specified, but numPartitions was not set to -1.",
            cluster.Create(topic, false)
        );
        topic.ReplicationFactor = 1;
        Refused(
            ErrorCode.InvalidRequest,
            "A manual partition assignment was specified, but replication factor was not set to -1.",
            cluster.Create(topic, false)
        );
    }

    [Fact]
    public void Refuses_an_invalid_manual_assignment()
    {
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes an empty replica list.",
            cluster.CreateManually("t", Array.Empty<int>())
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes broker 9, but no such broker is registered.",
            cluster.CreateManually("t", [9])
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes the broker 1 more than once.",
            cluster.CreateManually("t", [1, 1])
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes a partition with 1 replica(s), but this is not consistent with previous partitions, which have 2 replica(s).",
            cluster.CreateManually("t", [1, 2], [3])
        );
    }

    [Fact]
    public void Refuses_a_manual_assignment_with_gaps()
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = -1,
            ReplicationFactor = -1,
        };
        topic.Assignments.Add(new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = 1, BrokerIds = [1] });
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "partitions should be a consecutive 0-based integer sequence",
            cluster.Create(topic, false)
        );
        topic.Assignments.Add(new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = 1, BrokerIds = [1] });
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "Found multiple manual partition assignments for partition 1",
            cluster.Create(topic, false)
        );
    }

    [Fact]
    public void Refuses_a_manual_assignment_without_an_active_broker()
    {
        cluster.Register(4);
        cluster.Log.Clear();
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "All brokers specified in the manual partition assignment for partition 0 are fenced or in controlled shutdown.",
            cluster.CreateManually("t", [4])
        );
    }

    [Fact]
    public void Writes_topic_configs_and_partitions_in_this_order()
    {
        CreateTopicsResponse.CreatableTopicResult result = cluster.Create(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = "t",
                NumPartitions = -1,
                ReplicationFactor = -1,
                Assignments = [new() { PartitionIndex = 1, BrokerIds = [2, 1] }, new() { PartitionIndex = 0, BrokerIds = [1, 3] }],
                Configs = [new() { Name = "retention.ms", Value = "-1" }, new() { Name = "cleanup.policy", Value = "compact" }],
            },
            false
        );
        string id = CountingRandom.Id(1).ToString(),
            one = TestCluster.Directory(1).ToString(),
            two = TestCluster.Directory(2).ToString(),
            three = TestCluster.Directory(3).ToString();
        Assert.Equal(
            [
                $$"""Topic v0 {"name":"t","topicId":"{{id}}"}""",
                """Config v0 {"resourceType":2,"resourceName":"t","name":"cleanup.policy","value":"compact"}""",
                """Config v0 {"resourceType":2,"resourceName":"t","name":"retention.ms","value":"-1"}""",
                $$"""Partition v2 {"partitionId":0,"topicId":"{{id}}","replicas":[1,3],"isr":[1,3],"removingReplicas":[],"addingReplicas":[],"leader":1,"leaderEpoch":0,"partitionEpoch":0,"directories":["{{one}}","{{three}}"]}""",
                $$"""Partition v2 {"partitionId":1,"topicId":"{{id}}","replicas":[2,1],"isr":[2,1],"removingReplicas":[],"addingReplicas":[],"leader":2,"leaderEpoch":0,"partitionEpoch":0,"directories":["{{two}}","{{one}}"]}""",
            ],
            cluster.Lines()
        );
        Assert.Equal(
            (CountingRandom.Id(1), 2, (short)2, (short)0),
            (result.TopicId, result.NumPartitions, result.ReplicationFactor, result.TopicConfigErrorCode)
        );
        Assert.Equal(
            [
                ("cleanup.policy", "compact", (sbyte)1),
                ("min.insync.replicas", "1", (sbyte)3),
                ("retention.ms", "-1", (sbyte)1),
                ("unclean.leader.election.enable", "default", (sbyte)5),
            ],
            result.Configs!.Select(c => (c.Name, c.Value, c.ConfigSource))
        );
    }

    [Theory]
    [InlineData(7, "Partition v0 ")]
    [InlineData(17, "Partition v1 ")]
    [InlineData(23, "Partition v2 ")]
    public void Writes_partitions_at_the_version_of_the_level(short level, string expected)
    {
        TestCluster older = new TestCluster(level).With(1);
        older.Create("t");
        Assert.StartsWith(expected, older.Lines()[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Uses_the_defaults_for_minus_one()
    {
        var two = new TestCluster(configure: o => o with { DefaultPartitions = 5, DefaultReplicationFactor = 2 }).With(1, 2);
        CreateTopicsResponse.CreatableTopicResult result = two.Create("t", -1, -1);
        Assert.Equal((5, (short)2), (result.NumPartitions, result.ReplicationFactor));
    }

    [Fact]
    public void Validate_only_changes_nothing()
    {
        CreateTopicsResponse.CreatableTopicResult result = cluster.Create("t", 2, 2, validateOnly: true);
        Assert.Equal((0, 2), (result.ErrorCode, result.NumPartitions));
        Assert.Empty(cluster.Log);
        Assert.Equal((short)ErrorCode.InvalidPartitions, cluster.Create("t", 0, validateOnly: true).ErrorCode);
    }

    [Fact]
    public void Refuses_topics_that_the_client_may_not_create_without_telling_whether_they_exist()
    {
        cluster.Create("existing");
        var request = new CreateTopicsRequest();
        foreach (string name in (string[])["existing", "new", "mine", "__cluster_metadata"])
            request.Topics.Add(
                new CreateTopicsRequest.CreatableTopic
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                }
            );
        request.Topics[1].NumPartitions = 1_000_000;
        CreateTopicsResponse response = cluster.Run(
            cluster.Controller.CreateTopics(cluster.Context(allows: static (_, name) => name == "mine"), request)
        );
        Assert.Equal(
            [ErrorCode.TopicAuthorizationFailed, ErrorCode.TopicAuthorizationFailed, ErrorCode.None, ErrorCode.InvalidRequest],
            response.Topics.Select(static topic => (ErrorCode)topic.ErrorCode)
        );
    }

    [Fact]
    public void A_restored_topic_needs_Alter_on_the_cluster_and_keeps_its_id_with_only_the_leader_in_sync()
    {
        var id = new Uuid(7, 7);
        ErrorCode Restore(string name, string value, bool mayAlter = true)
        {
            var request = new CreateTopicsRequest();
            CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
            (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, 1, 3);
            topic.Configs = [new() { Name = RestoredTopicId.Key, Value = value }];
            ControllerContext context = mayAlter
                ? cluster.Context()
                : cluster.Context(allows: static (operation, _) => operation == AclOperation.Create);
            return (ErrorCode)cluster.Run(cluster.Controller.CreateTopics(context, request)).Topics[0].ErrorCode;
        }

        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, Restore("t", $"{id}:1004", mayAlter: false));
        Assert.Equal(ErrorCode.InvalidConfig, Restore("t", ""));
        Assert.Equal(ErrorCode.None, Restore("t", $"{id}:1004"));
        Assert.Equal(ErrorCode.TopicAlreadyExists, Restore("other", $"{id}:1004"));
        PartitionRecord partition = cluster.Log.Select(static record => record.Message).OfType<PartitionRecord>().Single();
        Assert.Equal((id, 1004, partition.Leader), (partition.TopicId, partition.LeaderEpoch, partition.Isr.Single()));
        Assert.DoesNotContain(cluster.Log, static record => record.Message is ConfigRecord);
    }

    [Fact]
    public void The_configuration_is_hidden_from_clients_without_permission_to_describe_it()
    {
        var request = new CreateTopicsRequest();
        request.Topics.Add(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = "t",
                NumPartitions = 1,
                ReplicationFactor = 1,
            }
        );
        CreateTopicsResponse.CreatableTopicResult result = Assert.Single(
            cluster
                .Run(
                    cluster.Controller.CreateTopics(
                        cluster.Context(allows: static (operation, _) => operation == AclOperation.Create),
                        request
                    )
                )
                .Topics
        );
        Assert.Equal(
            (0, (short)ErrorCode.TopicAuthorizationFailed, -1),
            (result.ErrorCode, result.TopicConfigErrorCode, result.NumPartitions)
        );
        Assert.Empty(result.Configs!);
    }

    [Fact]
    public void Creation_and_deletion_of_a_topic_leave_no_refusal_in_the_audit_log()
    {
        var audit = new Trail();
        var authorizer = new AclAuthorizer([], allowsWithoutAcls: false, audit);
        authorizer.CompleteLoad();
        foreach (AclOperation operation in (AclOperation[])[AclOperation.Create, AclOperation.Delete])
            authorizer.Change(
                [],
                [
                    new Acl(
                        ResourceType.Cluster,
                        Access.ClusterName,
                        PatternType.Literal,
                        "User:admin",
                        Acl.Wildcard,
                        operation,
                        AclPermission.Allow
                    ),
                ]
            );
        ControllerContext context = cluster.Context() with
        {
            Access = new Access(new Principal(Principal.User, "admin"), "10.0.0.1", authorizer),
        };

        CreateTopicsRequest creation = new()
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                },
            ],
        };
        Assert.Equal(0, Assert.Single(cluster.Run(cluster.Controller.CreateTopics(context, creation)).Topics).ErrorCode);
        Assert.Equal(
            0,
            Assert
                .Single(cluster.Run(cluster.Controller.DeleteTopics(context, new DeleteTopicsRequest { TopicNames = ["t"] })).Responses)
                .ErrorCode
        );
        Assert.Equal(["Create Topic t True", "Delete Topic t True"], audit.Records);
    }

    [Fact]
    public void A_fenced_broker_gets_replicas_outside_the_ISR()
    {
        cluster.Register(4);
        cluster.Create("t", 1, 4);
        Assert.Equal([1, 2, 3, 4], cluster.Partition("t").Replicas.Order());
        Assert.Equal([1, 2, 3], cluster.Partition("t").Isr.Order());
    }

    [Fact]
    public void A_broker_with_several_directories_chooses_later()
    {
        var several = new TestCluster();
        several.Register(1, directories: 2);
        several.Heartbeat(1);
        several.Create("t");
        Assert.Equal(Uuid.UnassignedDirectory, Assert.Single(several.Partition("t").Directories));
    }

    [Fact]
    public void A_broker_whose_directories_are_all_cordoned_gets_no_replicas()
    {
        cluster.Run(
            cluster.Controller.BrokerHeartbeat(
                cluster.Context(2),
                new BrokerHeartbeatRequest
                {
                    BrokerId = 1,
                    BrokerEpoch = cluster.Epoch(1),
                    CurrentMetadataOffset = cluster.NextOffset,
                    CordonedLogDirs = [TestCluster.Directory(1)],
                }
            )
        );
        cluster.Create("t", 20);
        Assert.DoesNotContain(cluster.Image.Topics.Find("t")!.Partitions.Values, p => p.Replicas.Contains(1));
        cluster.Log.Clear();
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes broker 1, but all its log directories are cordoned.",
            cluster.CreateManually("u", [1])
        );
    }

    [Fact]
    public void A_topic_may_have_as_many_partitions_as_an_operation_may_have_records()
    {
        Assert.Equal(0, cluster.Create("big", 9_999).ErrorCode);
        Assert.Equal(9_999, cluster.Published.Topics.Find("big")!.Partitions.Count);
    }

    private sealed class Trail : IAuditTrail
    {
        public List<string> Records { get; } = [];

        public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed) =>
            Records.Add($"{operation} {type} {name} {isAllowed}");
    }
}
