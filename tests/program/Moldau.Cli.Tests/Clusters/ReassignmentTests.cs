using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Moving;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests how plans take moves in progress into account.</summary>
public sealed class ReassignmentTests
{
    private const long Gigabyte = 1024 * 1024 * 1024;
    private static readonly TopicPartition First = new("t", 0),
        Second = new("t", 1),
        Third = new("t", 2);

    [Fact]
    public void A_move_that_starts_or_ends_while_the_cluster_is_read_keeps_the_replication_factor()
    {
        PartitionReassignment ending = new(First, [4, 2, 3, 1], [4], [1]),
            starting = new(Second, [5, 2, 3, 1], [5], [1]);
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving = OngoingReassignments.Merge(
            [ending, starting with { Replicas = [1, 2, 3] }],
            [starting]
        );
        Assert.Equal([4, 2, 3], OngoingReassignments.Remaining([4, 2, 3, 1], moving[First]));
        Assert.Equal([5, 2, 3], OngoingReassignments.Remaining([5, 2, 3, 1], moving[Second]));
        Assert.Equal([1, 2], OngoingReassignments.Remaining([1, 2], null));
    }

    [Fact]
    public void A_partition_that_was_changed_after_the_plan_is_not_moved()
    {
        List<PartitionResult> refused = [];
        PlannedMove[] moves = [new(First, [1, 2], [3, 2], 0), new(Second, [1, 2], [3, 2], 0), new(Third, [1, 2], [3, 2], 0)];
        var replicas = new Dictionary<TopicPartition, IReadOnlyList<int>> { [First] = [2, 1], [Second] = [1, 2, 4] };
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = MoveStarter.TargetsOf(
            moves,
            replicas,
            new HashSet<TopicPartition>(),
            refused
        );
        Assert.Equal([First], targets.Keys);
        Assert.Equal(
            [(Second, ErrorCode.InvalidReplicaAssignment), (Third, ErrorCode.UnknownTopicOrPartition)],
            refused.Select(static each => (each.Partition, each.Error))
        );
    }

    [Fact]
    public void A_resumed_copy_is_throttled()
    {
        PartitionReassignment forecast = OngoingReassignments.Forecast(
            new PlannedMove(First, [3, 2], [2, 3], 0),
            new PartitionReassignment(First, [3, 2, 1], [3], [1])
        );
        Assert.Equal([3], forecast.Adding);
        Assert.Equal([2, 1], forecast.Replicas.Except(forecast.Adding));
    }

    [Fact]
    public void A_partition_that_has_lost_its_leader_is_not_copied_but_can_be_reordered()
    {
        List<PartitionResult> refused = [];
        PlannedMove[] moves = [new(First, [1, 2], [3, 2], 0), new(Second, [1, 2], [2, 1], 0)];
        var replicas = new Dictionary<TopicPartition, IReadOnlyList<int>> { [First] = [1, 2], [Second] = [1, 2] };
        Assert.Equal([Second], MoveStarter.TargetsOf(moves, replicas, new HashSet<TopicPartition> { First, Second }, refused).Keys);
        Assert.Equal((First, ErrorCode.LeaderNotAvailable), (Assert.Single(refused).Partition, refused[0].Error));
    }

    [Fact]
    public void Moves_are_blocked_when_each_of_them_waits_for_a_broker_that_is_down_or_has_no_leader()
    {
        PartitionReassignment waiting = new(First, [4, 1], [4], [1]),
            leaderless = new(Second, [3, 2], [3], [2]),
            copied = new(Third, [3, 1], [3], [1]);
        HashSet<int> alive = [1, 3];
        HashSet<TopicPartition> without = [Second];
        Assert.Equal([4], MoveObstacles.Of([waiting], alive, without)!.Down);
        Assert.Null(MoveObstacles.Of([waiting, leaderless, copied], alive, without));
        Assert.Null(MoveObstacles.Of([], alive, without));
        MoveObstacles both = MoveObstacles.Of([waiting, leaderless], alive, without)!;
        Assert.Equal([4], both.Down);
        Assert.Equal([Second], both.Leaderless);
        Assert.Contains("moldau cluster drain 4", both.Explain(), StringComparison.Ordinal);
        Assert.EndsWith("moldau topic move t -p 1 --cancel", both.Explain(), StringComparison.Ordinal);
    }

    [Fact]
    public void Copies_fill_at_most_nine_tenths_of_the_free_space_of_a_broker()
    {
        ClusterView view = View(
            new LogDirDescription("/data", ErrorCode.None, 100 * Gigabyte, 50 * Gigabyte, [new LogDirReplica(First, Gigabyte, 0, false)])
        );
        Assert.Equal((BrokerUse.Balanced, 40 * Gigabyte), (view.ToPlan()[1].Use, view.ToPlan()[1].Room));
        Assert.Equal(long.MaxValue, View(new LogDirDescription("/data", ErrorCode.None, -1, -1, [])).ToPlan()[1].Room);
    }

    [Fact]
    public void The_fullest_usable_directory_decides_how_much_is_copied_to_a_broker()
    {
        LogDirDescription large = new("/large", ErrorCode.None, 100 * Gigabyte, 50 * Gigabyte, []),
            small = new("/small", ErrorCode.None, 100 * Gigabyte, 20 * Gigabyte, []);
        LogDirDescription cordoned = new("/cordoned", ErrorCode.None, 100 * Gigabyte, Gigabyte, []) { IsCordoned = true },
            failed = new("/failed", ErrorCode.KafkaStorageError, -1, -1, []);
        Assert.Equal(12 * Gigabyte, View(large, small, cordoned, failed).ToPlan()[1].Room);
        Assert.Equal(0, View(failed).ToPlan()[1].Room);
    }

    [Fact]
    public void A_broker_with_only_cordoned_directories_gets_no_replicas()
    {
        LogDirDescription open = new("/data", ErrorCode.None, 100, 50, []),
            cordoned = open with { IsCordoned = true };
        Assert.Equal(BrokerUse.Closed, View(cordoned).ToPlan()[1].Use);
        Assert.Equal(BrokerUse.Balanced, View(cordoned, open).ToPlan()[1].Use);
        Assert.Equal(BrokerUse.Drained, View(cordoned).ToPlan(2)[1].Use);
    }

    // A partition of 6 GB is being copied from broker 1 to broker 2, which has the given directories.
    private static ClusterView View(params LogDirDescription[] directories) =>
        new(
            new ClusterDescription("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092)]),
            [new TopicMetadata("t", default, ErrorCode.None, false, [new(0, ErrorCode.None, 1, 1, [2, 1], [1], [])])],
            new Dictionary<int, IReadOnlyList<LogDirDescription>>
            {
                [1] = [new("/data", ErrorCode.None, 100 * Gigabyte, 50 * Gigabyte, [new(First, 6 * Gigabyte, 0, false)])],
                [2] = directories,
            },
            new Dictionary<TopicPartition, PartitionReassignment> { [First] = new(First, [2, 1], [2], [1]) }
        );
}
