using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class PartitionCreationTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2);

    public PartitionCreationTests()
    {
        cluster.CreateManually("t", [1, 2], [2, 1]);
        cluster.Log.Clear();
    }

    private (ErrorCode, string?) Add(string topic, int count, bool validateOnly = false, params int[][]? assignments)
    {
        var entry = new CreatePartitionsRequest.CreatePartitionsTopic
        {
            Name = topic,
            Count = count,
            Assignments = null,
        };
        if (assignments is { Length: > 0 })
            entry.Assignments = [.. assignments.Select(a => new CreatePartitionsRequest.CreatePartitionsAssignment { BrokerIds = [.. a] })];
        if (assignments is null)
            entry.Assignments = [];
        var request = new CreatePartitionsRequest { ValidateOnly = validateOnly, Topics = [entry] };
        CreatePartitionsResponse.CreatePartitionsTopicResult result = Assert.Single(
            cluster.Run(cluster.Controller.CreatePartitions(cluster.Context(), request)).Results
        );
        return ((ErrorCode)result.ErrorCode, result.ErrorMessage);
    }

    [Fact]
    public void Topics_that_the_client_may_not_alter_are_refused_and_do_not_count()
    {
        cluster.Create("theirs");
        cluster.Create("mine");
        var request = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = "theirs",
                    Count = 1_000_000,
                    Assignments = null,
                },
                new()
                {
                    Name = "none",
                    Count = 2,
                    Assignments = null,
                },
                new()
                {
                    Name = "mine",
                    Count = 2,
                    Assignments = null,
                },
            ],
        };
        CreatePartitionsResponse response = cluster.Run(
            cluster.Controller.CreatePartitions(cluster.Context(allows: static (_, name) => name == "mine"), request)
        );
        Assert.Equal(
            [ErrorCode.TopicAuthorizationFailed, ErrorCode.TopicAuthorizationFailed, ErrorCode.None],
            response.Results.Select(static result => (ErrorCode)result.ErrorCode)
        );
    }

    [Fact]
    public void Refuses_a_number_of_partitions_that_is_not_greater()
    {
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, null), Add("none", 5));
        Assert.Equal((ErrorCode.InvalidPartitions, "Topic already has 2 partition(s)."), Add("t", 2));
        Assert.Equal((ErrorCode.InvalidPartitions, "The topic t currently has 2 partition(s); 1 would not be an increase."), Add("t", 1));
        Assert.Equal((ErrorCode.PolicyViolation, "Excessively large number of additional partitions per request."), Add("t", 10_003));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void Refuses_invalid_assignments()
    {
        Assert.Equal(
            (ErrorCode.InvalidReplicaAssignment, "Attempted to add 2 additional partition(s), but only 1 assignment(s) were specified."),
            Add("t", 4, false, [1, 2])
        );
        Assert.Equal(
            (
                ErrorCode.InvalidReplicaAssignment,
                "The manual partition assignment includes a partition with 1 replica(s), but this is not consistent with previous partitions, which have 2 replica(s)."
            ),
            Add("t", 3, false, [1])
        );
    }

    [Fact]
    public void An_empty_assignment_list_is_refused() =>
        Assert.Equal(
            (ErrorCode.InvalidReplicaAssignment, "Attempted to add 1 additional partition(s), but only 0 assignment(s) were specified."),
            Add("t", 3, false, null)
        );

    [Fact]
    public void Refuses_duplicate_topics()
    {
        var request = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    Count = 3,
                    Assignments = null,
                },
                new()
                {
                    Name = "t",
                    Count = 4,
                    Assignments = null,
                },
            ],
        };
        Assert.Equal(
            [(short)ErrorCode.InvalidRequest],
            cluster.Run(cluster.Controller.CreatePartitions(cluster.Context(), request)).Results.Select(r => r.ErrorCode)
        );
    }

    [Fact]
    public void Adds_partitions_after_the_last_one()
    {
        Assert.Equal((ErrorCode.None, null), Add("t", 4));
        Assert.Equal(4, cluster.Image.Topics.Find("t")!.Partitions.Count);
        Assert.All([2, 3], number => Assert.Equal([1, 2], cluster.Partition("t", number).Replicas.Order()));
    }

    [Fact]
    public void Adds_partitions_on_the_requested_brokers()
    {
        Assert.Equal((ErrorCode.None, null), Add("t", 3, false, [2, 1]));
        Assert.Equal([2, 1], cluster.Partition("t", 2).Replicas);
        Assert.Equal(2, cluster.Partition("t", 2).Leader);
    }

    [Fact]
    public void The_replication_factor_is_that_after_a_reassignment_in_progress()
    {
        cluster.With(3, 4);
        cluster.Reassign("t", 0, [3, 4]);
        Assert.Equal(4, cluster.Partition("t").Replicas.Length);
        Assert.Equal((ErrorCode.None, null), Add("t", 3));
        Assert.Equal(2, cluster.Partition("t", 2).Replicas.Length);
        Assert.Equal((ErrorCode.None, null), Add("t", 4, false, [1, 2]));
    }

    [Fact]
    public void Validate_only_changes_nothing()
    {
        Assert.Equal((ErrorCode.None, null), Add("t", 4, validateOnly: true));
        Assert.Empty(cluster.Log);
    }
}
