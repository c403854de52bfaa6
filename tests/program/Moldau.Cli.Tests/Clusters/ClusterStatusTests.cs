using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Commands.Clusters;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

public sealed class ClusterStatusTests
{
    [Fact]
    public void Partitions_are_ordered_from_offline_to_under_replicated()
    {
        ClusterView view = View([
            Partition(0, 1, [1, 2, 3], [1, 2]),
            Partition(1, 1, [1, 2, 3], [1]),
            Partition(2, -1, [3], []),
            Partition(3, 1, [1, 2], [1, 2]),
        ]);
        Assert.Equal(
            [(2, PartitionHealth.Offline), (1, PartitionHealth.UnderMinIsr), (0, PartitionHealth.UnderReplicated)],
            PartitionStatus
                .Of(view, new Dictionary<string, int> { ["t"] = 2 })
                .Select(static each => (each.Partition.Partition, each.Health))
        );
    }

    [Fact]
    public void Partitions_of_users_come_before_internal_ones_even_if_these_are_worse()
    {
        ClusterView view = View([Partition(0, 1, [1, 3], [1])]);
        TopicMetadata offline = view.Topics[0] with { Partitions = [Partition(0, -1, [3], [])] };
        view = view with { Topics = [offline with { Name = "__consumer_offsets" }, offline with { Name = "_schemas" }, .. view.Topics] };
        Assert.Equal(
            ["t", "__consumer_offsets", "_schemas"],
            PartitionStatus.Of(view, new Dictionary<string, int>()).Select(static each => each.Partition.Topic)
        );
    }

    [Fact]
    public void A_replica_that_is_being_copied_is_not_missing()
    {
        ClusterView view = View([Partition(0, 1, [1, 2, 3], [1, 2])]) with
        {
            Moving = new Dictionary<TopicPartition, PartitionReassignment> { [new("t", 0)] = new(new("t", 0), [1, 2, 3], [3], [2]) },
        };
        Assert.Empty(PartitionStatus.Of(view, new Dictionary<string, int>()));
    }

    [Fact]
    public void A_minimum_above_the_replication_factor_is_met_by_all_replicas() =>
        Assert.Empty(PartitionStatus.Of(View([Partition(0, 1, [1], [1])]), new Dictionary<string, int> { ["t"] = 2 }));

    [Fact]
    public void Each_problem_is_a_sentence()
    {
        ClusterView view = View([Partition(0, 1, [1, 4], [1]), Partition(1, -1, [3], [])]) with
        {
            Directories = new Dictionary<int, IReadOnlyList<LogDirDescription>>
            {
                [1] = [new("/data", ErrorCode.KafkaStorageError, -1, -1, [])],
            },
        };
        var quorum = new QuorumDescription(
            1,
            5,
            100,
            [Voter(1, 100, -1, 90_000), Voter(2, 100, 89_500, 89_500), Voter(3, 70, 60_000, 60_000), Voter(5, -1, -1, -1)],
            []
        );
        Assert.Equal(
            [
                "voter 3 has been silent for 30 s",
                "voter 5 does not follow the leader of the quorum",
                "broker 3 is down",
                "broker 2 does not answer",
                "broker 4 has replicas, but is not registered",
                "broker 1: /data is offline (KAFKA_STORAGE_ERROR)",
                "1 partition without a leader: neither readable nor writable",
                "1 partition under-replicated",
            ],
            HealthProblems.Of(Status(view, quorum))
        );
    }

    [Fact]
    public void Disks_that_are_full_or_do_not_answer_are_problems()
    {
        ClusterView view = View([Partition(0, 1, [1, 2], [1, 2])]) with
        {
            Directories = new Dictionary<int, IReadOnlyList<LogDirDescription>>
            {
                [1] = [new("/a", ErrorCode.None, 1000, 0, []), new("/b", ErrorCode.None, 1000, 500, [])],
                [2] = [new("/c", ErrorCode.None, -1, 0, []), new("/unknown", ErrorCode.None, -1, -1, [])],
            },
        };
        Assert.Equal(
            ["broker 1: the volume of /a is full, and records are refused", "broker 2: the disk of /c does not answer"],
            HealthProblems.Of(Status(view, null)).Where(static problem => problem.Contains(": the ", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_voter_stays_while_the_others_have_no_majority()
    {
        var quorum = new QuorumDescription(
            1,
            5,
            100,
            [Voter(1, 100, -1, 90_000), Voter(2, 70, 60_000, 60_000), Voter(3, 100, 89_500, 89_500)],
            []
        );
        Assert.Contains(
            "moldau cluster voters remove 2",
            Assert.Throws<KafkaException>(() => ClusterVotersCommand.ThrowIfWithoutMajority(quorum, 3)).Message,
            StringComparison.Ordinal
        );
        ClusterVotersCommand.ThrowIfWithoutMajority(quorum, 2);
    }

    [Fact]
    public async Task Brokers_are_asked_at_the_same_time_and_one_that_is_down_is_omitted()
    {
        var second = new TaskCompletionSource<IReadOnlyList<LogDirDescription>>();
        var down = new BrokerFailure(new KafkaException(ErrorCode.NetworkException, "down"), IsReached: false);
        BrokerSurvey found = await BrokerSurvey
            .ReadAsync(View([]).Cluster, async broker =>
            {
                if (broker.Id == 2)
                    second.SetResult([]);
                await second.Task;
                return broker.Id == 2 ? new BrokerSurvey.Answer(2, [], null) : new BrokerSurvey.Answer(broker.Id, null, down);
            })
            .WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal([2], found.Directories.Keys);
        Assert.Empty(found.Refusals);
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, new[] { 1, 2, 3 }, 2, true)]
    [InlineData(new[] { 1, 2, 3 }, new[] { 1, 2 }, 2, false)]
    [InlineData(new[] { 1, 2, 3 }, new[] { 1, 2 }, 1, true)]
    [InlineData(new[] { 2, 1, 3 }, new[] { 2 }, 2, true)]
    [InlineData(new[] { 1, 3 }, new[] { 1 }, 1, false)]
    [InlineData(new[] { 1 }, new[] { 1 }, 2, true)]
    public void A_broker_can_stop_unless_a_partition_needs_it_until_another_replica_returns(
        int[] replicas,
        int[] isr,
        int minIsr,
        bool canStop
    ) => Assert.Equal(canStop, StopRisks.Of(Status([Partition(0, replicas[0], replicas, isr)], minIsr), 1).Count == 0);

    [Fact]
    public void A_demoted_replica_counts_only_if_its_leader_reports_that_it_keeps_up()
    {
        ClusterStatus status = Status([Partition(0, 1, [1, 2, 3], [1, 2])], 2);
        status = status with
        {
            View = status.View with { Delays = new Dictionary<int, IReadOnlyList<DelayReport>> { [3] = [new(IsDemoted: true)] } },
        };
        const string Risk = "1 partition would be below min.insync.replicas, such as t-0";
        Assert.Equal([Risk], StopRisks.Of(status, 2));
        Assert.Empty(StopRisks.Of(Reporting([]), 2));
        Assert.Equal([$"{Risk}, because the demoted broker 3 does not keep up"], StopRisks.Of(Reporting([new(2, 1, "t-0", 3)]), 2));

        ClusterStatus Reporting(NeededBroker[] needed) =>
            status with
            {
                View = status.View with
                {
                    Reports = new Dictionary<int, SurveyReport>
                    {
                        [1] = new() { Needed = needed },
                        [2] = new(),
                    },
                },
            };
    }

    [Fact]
    public void A_broker_cannot_stop_while_another_does_not_answer()
    {
        ClusterStatus status = Status([], 2);
        status = status with { View = View([]) };
        Assert.Equal(["broker 2 does not answer"], StopRisks.Of(status, 1));
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, 1, false)]
    [InlineData(new[] { 1, 2, 3 }, 3, true)]
    [InlineData(new[] { 1, 2, 3 }, 4, true)]
    [InlineData(new[] { 1, 2, 4 }, 1, true)]
    [InlineData(new[] { 1, 2, 3, 4, 5 }, 1, true)]
    [InlineData(new[] { 1 }, 1, true)]
    public void A_voter_can_stop_unless_the_majority_needs_it_until_another_returns(int[] voters, int node, bool canStop)
    {
        // Broker 3 is fenced, although it has fetched a moment ago.
        var quorum = new QuorumDescription(1, 5, 100, [.. voters.Select(static id => Voter(id, 100, 89_500, 90_000))], []);
        Assert.Equal(canStop, StopRisks.Of(Status([], 2) with { Quorum = quorum }, node).Count == 0);
    }

    private static ClusterStatus Status(PartitionMetadata[] partitions, int minIsr)
    {
        LogDirDescription[] unknown = [];
        ClusterView view = View(partitions) with
        {
            Directories = new Dictionary<int, IReadOnlyList<LogDirDescription>> { [1] = unknown, [2] = unknown },
        };
        Dictionary<string, int> minimums = new() { ["t"] = minIsr };
        return new ClusterStatus(view, null, PartitionStatus.Of(view, minimums), new Dictionary<int, long>(), []) { MinIsr = minimums };
    }

    private static ClusterStatus Status(ClusterView view, QuorumDescription? quorum) =>
        new(view, quorum, PartitionStatus.Of(view, new Dictionary<string, int>()), new Dictionary<int, long>(), []);

    private static ClusterView View(PartitionMetadata[] partitions) =>
        new(
            new ClusterDescription("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092)]) { Fenced = [new(3, "host3", 9092)] },
            [new TopicMetadata("t", default, ErrorCode.None, false, partitions)],
            new Dictionary<int, IReadOnlyList<LogDirDescription>>(),
            new Dictionary<TopicPartition, PartitionReassignment>()
        );

    private static PartitionMetadata Partition(int number, int leader, int[] replicas, int[] isr) =>
        new(number, ErrorCode.None, leader, 1, replicas, isr, []);

    private static QuorumReplica Voter(int id, long end, long fetched, long caughtUp) => new(id, default, end, fetched, caughtUp);
}
