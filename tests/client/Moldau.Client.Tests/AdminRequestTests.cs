using Moldau.Client.Admin;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests;

/// <summary>Tests which admin requests are sent again, or in portions, against a scripted broker.</summary>
public sealed class AdminRequestTests
{
    [Theory]
    [InlineData(ErrorCode.UnknownTopicOrPartition, false)]
    [InlineData(ErrorCode.NotController, true)]
    public void The_configuration_of_a_topic_that_does_not_exist_is_changed_only_once(ErrorCode error, bool isRepeated)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Special = (_, request) =>
        {
            if (request is not IncrementalAlterConfigsRequest)
                return null;
            var response = new IncrementalAlterConfigsResponse();
            response.Responses.Add().ErrorCode = (short)error;
            return response;
        };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            Task change = client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, "deleted"),
                [new ConfigChange("retention.ms", ConfigOperation.Set, "1")]
            );
            Assert.Equal(error, (await Assert.ThrowsAsync<KafkaException>(() => change)).Code);
            Assert.Equal(isRepeated, cluster.Asked.Count(static asked => asked.Request is IncrementalAlterConfigsRequest) > 1);
        });
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_voter_that_a_failed_attempt_has_added_is_no_duplicate(bool isRepeated, bool isSameDirectory)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        Uuid directory = new(7, 7);
        cluster.Special = (_, request) =>
            request switch
            {
                AddRaftVoterRequest => new AddRaftVoterResponse
                {
                    ErrorCode = (short)(
                        isRepeated && cluster.Asked.Count(static asked => asked.Request is AddRaftVoterRequest) == 1
                            ? ErrorCode.RequestTimedOut
                            : ErrorCode.DuplicateVoter
                    ),
                },
                DescribeQuorumRequest => QuorumWith(2, isSameDirectory ? directory : new Uuid(8, 8)),
                _ => null,
            };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            Task adding = client.Admin.Quorum.AddVoterAsync(2, directory, [new VoterEndpoint("CONTROLLER", "broker-2", 9093)]);
            if (isRepeated && isSameDirectory)
                await adding;
            else
                Assert.Equal(ErrorCode.DuplicateVoter, (await Assert.ThrowsAsync<KafkaException>(() => adding)).Code);
        });
    }

    [Fact]
    public void A_request_that_a_broker_does_not_forward_goes_to_the_controller()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 30);
        cluster.Special = static (broker, request) =>
            request is CreateTopicsRequest
                ? new CreateTopicsResponse
                {
                    Topics = [new() { Name = "new", ErrorCode = (short)(broker == 1 ? ErrorCode.None : ErrorCode.NotController) }],
                }
                : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world, static options => options with { BootstrapServers = ["broker-7:9092"] });
            Assert.Single(await client.Admin.Topics.CreateAsync([new NewTopic("new", 1)])).ThrowIfFailed();
            Assert.Equal(
                [7, 1],
                cluster.Asked.Where(static asked => asked.Request is CreateTopicsRequest).Select(static asked => asked.Broker)
            );
        });
    }

    [Fact]
    public void A_streams_group_is_described_after_the_other_types_have_not_found_it()
    {
        const short NotFound = (short)ErrorCode.GroupIdNotFound;
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Special = static (_, request) =>
            request switch
            {
                DescribeGroupsRequest => new DescribeGroupsResponse { Groups = [new() { ErrorCode = NotFound }] },
                ConsumerGroupDescribeRequest => new ConsumerGroupDescribeResponse { Groups = [new() { ErrorCode = NotFound }] },
                ShareGroupDescribeRequest => new ShareGroupDescribeResponse { Groups = [new() { ErrorCode = NotFound }] },
                StreamsGroupDescribeRequest => new StreamsGroupDescribeResponse { Groups = [StreamsGroupWithOneThread()] },
                _ => null,
            };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            GroupDescription group = await client.Admin.Groups.DescribeAsync("app");
            Assert.Equal("streams", group.Type);
            MemberDescription member = Assert.Single(group.Members);
            Assert.Equal(["in-1", "app-repartition-1"], member.Assignment.Select(static each => $"{each.Topic}-{each.Partition}"));
            Assert.Equal(["0_1 Active", "0_2 Standby"], member.Tasks.Select(static task => $"{task} {task.Role}"));
        });
    }

    private static StreamsGroupDescribeResponse.DescribedGroup StreamsGroupWithOneThread() =>
        new()
        {
            GroupId = "app",
            GroupState = "Stable",
            Topology = new()
            {
                Subtopologies =
                [
                    new()
                    {
                        SubtopologyId = "0",
                        SourceTopics = ["in"],
                        RepartitionSourceTopics = [new() { Name = "app-repartition" }],
                    },
                ],
            },
            Members =
            [
                new()
                {
                    MemberId = "thread",
                    Assignment = new()
                    {
                        ActiveTasks = [new() { SubtopologyId = "0", Partitions = [1] }],
                        StandbyTasks = [new() { SubtopologyId = "0", Partitions = [2] }],
                    },
                },
            ],
        };

    private static DescribeQuorumResponse QuorumWith(int voter, Uuid directory) =>
        new()
        {
            Topics =
            [
                new()
                {
                    TopicName = "__cluster_metadata",
                    Partitions = [new() { CurrentVoters = [new() { ReplicaId = voter, ReplicaDirectoryId = directory }] }],
                },
            ],
        };

    [Theory]
    [InlineData(null)]
    [InlineData(2500)]
    public void Elections_that_are_too_many_for_one_request_are_spread_over_several(int? asked)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("large", 2500);
        cluster.Special = static (_, request) => request is ElectLeadersRequest election ? Elect(election) : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            TopicPartition[]? partitions = asked is { } count
                ? [.. Enumerable.Range(0, count).Select(static number => new TopicPartition("large", number))]
                : null;
            IReadOnlyList<PartitionResult> results = await client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, partitions);
            // Without a list, partitions that need no election are left out.
            Assert.Equal(asked ?? 2499, results.Count);
            Assert.Equal(2499, results.Count(static result => result.Error == ErrorCode.None));
        });
    }

    [Fact]
    public void Moves_that_are_too_many_for_one_request_are_spread_over_several()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Special = static (_, request) => request is AlterPartitionReassignmentsRequest reassignment ? Reassign(reassignment) : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            Dictionary<TopicPartition, IReadOnlyList<int>?> targets = Enumerable
                .Range(0, 2500)
                .ToDictionary(static number => new TopicPartition("large", number), static _ => (IReadOnlyList<int>?)null);
            Assert.Equal(targets.Keys, (await client.Admin.Replicas.ReassignAsync(targets)).Select(static result => result.Partition));
        });
    }

    // Partition 0 has its preferred leader.
    private static ElectLeadersResponse Elect(ElectLeadersRequest request)
    {
        var response = new ElectLeadersResponse();
        if (request.TopicPartitions is not [{ Partitions.Count: <= 2000 } topic])
        {
            response.ErrorCode = (short)ErrorCode.PolicyViolation;
            return response;
        }

        var result = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic.Topic };
        response.ReplicaElectionResults.Add(result);
        foreach (int partition in topic.Partitions)
            result.PartitionResult.Add(
                new ElectLeadersResponse.PartitionResultEntry
                {
                    PartitionId = partition,
                    ErrorCode = (short)(partition == 0 ? ErrorCode.ElectionNotNeeded : ErrorCode.None),
                }
            );
        return response;
    }

    private static AlterPartitionReassignmentsResponse Reassign(AlterPartitionReassignmentsRequest request)
    {
        var response = new AlterPartitionReassignmentsResponse();
        if (request.Topics[0].Partitions.Count > 2000)
        {
            response.ErrorCode = (short)ErrorCode.PolicyViolation;
            return response;
        }

        var topic = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = request.Topics[0].Name };
        response.Responses.Add(topic);
        foreach (AlterPartitionReassignmentsRequest.ReassignablePartition partition in request.Topics[0].Partitions)
            topic.Partitions.Add(
                new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse { PartitionIndex = partition.PartitionIndex }
            );
        return response;
    }
}
