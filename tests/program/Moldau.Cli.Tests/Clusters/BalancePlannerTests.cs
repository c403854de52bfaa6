using CsCheck;
using Moldau.Commands.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

public sealed class BalancePlannerTests
{
    private const long Gigabyte = 1024 * 1024 * 1024;

    // Up to nine brokers in up to four racks, one of them possibly down, and any placement of up to 80 partitions.
    private static readonly Gen<(BalancedBroker[] Brokers, BalancedPartition[] Partitions)> Clusters =
        from racks in Gen.Int[0, 3].Array[1, 9]
        from down in Gen.Int[0, 20]
        from partitions in Gen.Select(Gen.Int[0, 4], Gen.Int[1, 4], Gen.Long[0, 50 * Gigabyte], Gen.Int.Array[4]).Array[0, 80]
        select (
            racks
                .Select(
                    (rack, index) =>
                        new BalancedBroker(
                            index + 1,
                            rack == 0 ? null : $"rack{rack}",
                            index == down ? BrokerUse.Unavailable : BrokerUse.Balanced
                        )
                )
                .ToArray(),
            partitions
                .Select(
                    (each, index) =>
                        new BalancedPartition(
                            new TopicPartition($"topic{each.Item1}", index),
                            Choose(racks.Length, Math.Min(each.Item2, racks.Length), each.Item4),
                            each.Item3
                        )
                )
                .ToArray()
        );

    [Fact]
    public void A_rebalance_keeps_the_replication_factor_and_never_makes_the_spread_worse() =>
        Clusters.Sample(
            static cluster =>
            {
                BalancePlan plan = BalancePlanner.Rebalance(cluster.Brokers, cluster.Partitions);
                CheckMoves(plan);
                IReadOnlyList<BalancedPartition> after = Apply(cluster.Partitions, plan);
                for (int i = 0; i < after.Count; i++)
                    Assert.True(Neighbours(cluster.Brokers, after[i]) <= Neighbours(cluster.Brokers, cluster.Partitions[i]));
                HashSet<int> down =
                [
                    .. cluster.Brokers.Where(static broker => broker.Use == BrokerUse.Unavailable).Select(static broker => broker.Id),
                ];
                Assert.All(plan.Moves, move => Assert.Equal(move.From.Where(down.Contains).Order(), move.To.Where(down.Contains).Order()));
                BrokerForecast[] up = [.. plan.Brokers.Where(broker => !down.Contains(broker.Id))];
                if (up.Length == 0 || cluster.Brokers.Any(static broker => broker.Rack is not null))
                    return;
                Assert.True(
                    Spread(up, static broker => broker.After.Replicas) <= Math.Max(Spread(up, static broker => broker.Before.Replicas), 1)
                );
                Assert.True(
                    Spread(up, static broker => broker.After.Leaders) <= Math.Max(Spread(up, static broker => broker.Before.Leaders), 1)
                        || plan.Moves.Any(static move => move.Added.Any())
                );
            },
            iter: 2000
        );

    [Fact]
    public void A_rebalance_of_a_balanced_cluster_changes_nothing() =>
        Clusters.Sample(
            static cluster =>
                Assert.Empty(
                    BalancePlanner
                        .Rebalance(
                            cluster.Brokers,
                            Apply(cluster.Partitions, BalancePlanner.Rebalance(cluster.Brokers, cluster.Partitions))
                        )
                        .Moves
                ),
            iter: 2000
        );

    [Fact]
    public void Busy_partitions_are_spread_although_the_counts_are_even()
    {
        BalancedBroker[] brokers = [new(1), new(2)];
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(static i => new BalancedPartition(new("t", i), [1 + (i / 2)], 0) { BytesIn = i < 2 ? 1_000_000 : 0 }),
        ];
        BalancePlan plan = BalancePlanner.Rebalance(brokers, partitions);
        Assert.All(plan.Brokers, static broker => Assert.Equal(new BrokerLoad(2, 2, 0, 1_000_000), broker.After));
        Assert.Equal(ImbalanceKind.Traffic, Imbalance.Of(plan)?.Kind);
        Assert.Empty(BalancePlanner.Rebalance(brokers, [.. partitions.Select(static each => each with { BytesIn = 0 })]).Moves);
    }

    [Fact]
    public void Traffic_is_evened_out_without_copies_where_leaderships_are_enough()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(static i => new BalancedPartition(new("t", i), i < 2 ? [1, 2] : [2, 1], Gigabyte)
                {
                    BytesOut = i < 2 ? 1_000_000 : 0,
                }),
        ];
        BalancePlan plan = BalancePlanner.Rebalance([new(1), new(2)], partitions);
        Assert.Equal((0L, 1_000_000L, 1_000_000L), (plan.CopiedBytes, plan.Brokers[0].After.Traffic, plan.Brokers[1].After.Traffic));
    }

    [Fact]
    public void With_traffic_a_rebalance_keeps_racks_and_factors_and_leaves_nothing_to_report() =>
        Gen.Select(Clusters, Gen.Int[-5_000_000, 5_000_000].Array[80])
            .Sample(
                static (cluster, rates) =>
                {
                    BalancedPartition[] busy = [.. cluster.Partitions.Select((each, i) => each with { BytesIn = Math.Max(0, rates[i]) })];
                    BalancePlan plan = BalancePlanner.Rebalance(cluster.Brokers, busy);
                    CheckMoves(plan);
                    List<BalancedPartition> after = Apply(busy, plan);
                    for (int i = 0; i < after.Count; i++)
                        Assert.True(Neighbours(cluster.Brokers, after[i]) <= Neighbours(cluster.Brokers, busy[i]));
                    Assert.Null(Imbalance.Of(BalancePlanner.Rebalance(cluster.Brokers, after)));
                },
                iter: 1000
            );

    [Fact]
    public void A_plan_lists_the_topics_of_users_first()
    {
        BalancedPartition[] partitions =
        [
            .. ((string[])["__consumer_offsets", "orders"]).SelectMany(static topic =>
                Enumerable.Range(0, 4).Select(i => new BalancedPartition(new(topic, i), [1], 0))
            ),
        ];
        Assert.Equal(
            ["orders", "__consumer_offsets"],
            BalancePlanner.Rebalance([new(1), new(2)], partitions).Moves.Select(static move => move.Partition.Topic).Distinct()
        );
    }

    [Fact]
    public void A_drained_broker_keeps_only_replicas_that_have_no_other_broker() =>
        Clusters.Sample(
            static cluster =>
            {
                BalancedBroker[] brokers = [cluster.Brokers[0] with { Use = BrokerUse.Drained }, .. cluster.Brokers[1..]];
                BalancePlan plan = BalancePlanner.Drain(brokers, cluster.Partitions);
                CheckMoves(plan);
                Assert.All(plan.Moves, static move => Assert.Contains(1, move.From));
                int[] others = [.. brokers.Where(static broker => broker.Use == BrokerUse.Balanced).Select(static broker => broker.Id)];
                foreach (BalancedPartition partition in Apply(cluster.Partitions, plan))
                {
                    Assert.Equal(plan.Unmovable.Contains(partition.Partition), partition.Replicas.Contains(1));
                    if (partition.Replicas.Contains(1))
                        Assert.Empty(others.Except(partition.Replicas));
                }
            },
            iter: 2000
        );

    [Fact]
    public void Leaders_are_spread_as_evenly_as_the_replicas_allow_without_copies() =>
        Clusters.Sample(
            static cluster =>
            {
                BalancePlan plan = BalancePlanner.SpreadLeaders(cluster.Brokers, cluster.Partitions);
                Assert.All(plan.Moves, static move => Assert.Empty(move.Added));
                BrokerForecast[] up = [.. plan.Brokers.Where(broker => cluster.Brokers[broker.Id - 1].Use == BrokerUse.Balanced)];
                Assert.True(
                    up.Length == 0
                        || Spread(up, static broker => broker.After.Leaders)
                            <= Math.Max(1, Spread(up, static broker => broker.Before.Leaders))
                );
            },
            iter: 2000
        );

    [Fact]
    public void A_new_broker_gets_its_share_and_the_others_exchange_nothing()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 60)
                .Select(static i => new BalancedPartition(new TopicPartition("t", i), [1 + (i % 3), 1 + ((i + 1) % 3)], Gigabyte)),
        ];
        BalancePlan plan = BalancePlanner.Rebalance([new(1), new(2), new(3), new(4)], partitions);
        Assert.All(plan.Moves, static move => Assert.All(move.Added, static broker => Assert.Equal(4, broker)));
        Assert.InRange(plan.Brokers[3].After.Replicas, 28, 30);
        Assert.True(Spread(plan.Brokers, static broker => broker.After.Leaders) <= 1);
    }

    [Fact]
    public void Replicas_that_share_a_rack_are_separated()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable.Range(0, 10).Select(static i => new BalancedPartition(new TopicPartition("t", i), [1, 2], Gigabyte)),
        ];
        BalancedBroker[] brokers = [new(1, "a"), new(2, "a"), new(3, "b"), new(4, "b")];
        Assert.All(Apply(partitions, BalancePlanner.Rebalance(brokers, partitions)), partition =>
            Assert.Equal(0, Neighbours(brokers, partition))
        );
    }

    [Fact]
    public void Bytes_are_evened_out_by_exchanges()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 20)
                .Select(static i => new BalancedPartition(new TopicPartition("t", i), [1 + (i % 2)], (i % 2 == 0 ? 10 : 1) * Gigabyte)),
        ];
        BalancePlan plan = BalancePlanner.Rebalance([new(1), new(2)], partitions);
        Assert.Equal(10, plan.Brokers[0].After.Replicas);
        Assert.True(Spread(plan.Brokers, static broker => (int)(broker.After.Bytes / Gigabyte)) <= 9);
    }

    [Fact]
    public void Another_in_sync_replica_takes_over_the_leadership()
    {
        BalancedPartition[] partitions =
        [
            new(new("t", 0), [1, 2, 3], 0) { InSync = [1, 3] },
            new(new("t", 1), [1, 2], 0) { InSync = [1] },
            new(new("t", 2), [2, 1], 0),
        ];
        BalancePlan plan = BalancePlanner.DrainLeaders([new(1, null, BrokerUse.Drained), new(2), new(3)], partitions);
        Assert.Equal([3, 2, 1], Assert.Single(plan.Moves).To);
        Assert.Equal([new TopicPartition("t", 1)], plan.Unmovable);
    }

    [Fact]
    public void A_leader_whose_preferred_replica_is_down_is_replaced_too()
    {
        BalancedPartition[] partitions =
        [
            new(new("t", 0), [1, 2, 3], 0) { InSync = [2, 3], Leader = 2 },
            new(new("t", 1), [3, 2], 0) { Leader = 2 },
        ];
        BalancePlan plan = BalancePlanner.DrainLeaders(
            [new(1, null, BrokerUse.Unavailable), new(2, null, BrokerUse.Drained), new(3)],
            partitions
        );
        Assert.Equal([3, 1, 2], Assert.Single(plan.Moves).To);
        Assert.Empty(plan.Unmovable);
    }

    [Fact]
    public void Partitions_of_cordoned_and_unregistered_brokers_stay_as_they_are()
    {
        // The controller refuses any assignment with broker 3 or 9.
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 40)
                .Select(static i => new BalancedPartition(
                    new TopicPartition("t", i),
                    [
                        1,
                        i % 4 == 0 ? 3
                        : i % 4 == 1 ? 9
                        : 2,
                    ],
                    Gigabyte
                )),
        ];
        BalancedBroker[] brokers = [new(1, "a"), new(2, "a"), new(3, "b", BrokerUse.Closed), new(4, "b")];
        foreach (
            BalancePlan plan in (BalancePlan[])
                [BalancePlanner.Rebalance(brokers, partitions), BalancePlanner.SpreadLeaders(brokers, partitions)]
        )
        {
            Assert.NotEmpty(plan.Moves);
            Assert.All(plan.Moves, static move => Assert.Empty(move.From.Concat(move.To).Intersect([3, 9])));
        }

        BalancePlan drain = BalancePlanner.Drain([new(1, null, BrokerUse.Drained), .. brokers[1..]], partitions);
        Assert.Equal(10, drain.Unmovable.Count);
        Assert.Contains(
            "while broker 3 is cordoned",
            ClusterDrainCommand.Obstacle([new(1, null, BrokerUse.Drained), .. brokers[1..]], partitions, drain),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Replicas_on_unregistered_brokers_leave_together_with_those_of_the_drained_one()
    {
        // Brokers 8 and 9 were unregistered with their replicas. For the last partition there is one broker too few.
        BalancedPartition[] partitions = [new(new("t", 0), [1, 8, 9], 0), new(new("t", 1), [2, 9], 0), new(new("t", 2), [1, 2, 3, 9], 0)];
        BalancedBroker[] registered = [new(1), new(2), new(3), new(4)];
        PlannedMove move = Assert.Single(BalancePlanner.Drain([.. registered, new(8, null, BrokerUse.Drained)], partitions).Moves);
        Assert.Equal(partitions[0].Partition, move.Partition);
        Assert.Empty(move.To.Except([1, 2, 3, 4]));

        BalancedBroker[] brokers = [new(1, null, BrokerUse.Drained), .. registered[1..]];
        BalancePlan plan = BalancePlanner.Drain(brokers, partitions);
        Assert.Equal([partitions[2].Partition], plan.Unmovable);
        Assert.Contains(
            "no other broker can take partition t-2",
            ClusterDrainCommand.Obstacle(brokers, partitions, plan),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void No_more_is_copied_to_a_broker_than_it_has_room_for()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 60)
                .Select(static i => new BalancedPartition(
                    new TopicPartition("t", i),
                    [1 + (i % 3), 1 + ((i + 1) % 3)],
                    (1 + (i % 5)) * Gigabyte
                )),
        ];
        BalancePlan plan = BalancePlanner.Rebalance([new(1), new(2), new(3), new(4) { Room = 10 * Gigabyte }], partitions);
        Assert.InRange(plan.Brokers[3].After.Bytes, Gigabyte, 10 * Gigabyte);
    }

    [Fact]
    public void A_drain_names_the_missing_room()
    {
        BalancedPartition[] partitions =
        [
            .. Enumerable.Range(0, 3).Select(static i => new BalancedPartition(new TopicPartition("t", i), [1], Gigabyte)),
        ];
        BalancedBroker[] brokers = [new(1, null, BrokerUse.Drained), new(2) { Room = 2 * Gigabyte }];
        BalancePlan plan = BalancePlanner.Drain(brokers, partitions);
        Assert.Equal([new TopicPartition("t", 2)], plan.Unmovable);
        Assert.Contains(
            "have no room for partition t-2 because",
            ClusterDrainCommand.Obstacle(brokers, partitions, plan),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(12, 3)]
    [InlineData(100, 5)]
    public void Ten_thousand_partitions_are_spread(int brokers, int racks)
    {
        var random = new Random(1);
        BalancedPartition[] partitions =
        [
            .. Enumerable
                .Range(0, 10_000)
                .Select(i => new BalancedPartition(
                    new TopicPartition($"topic{i / 50}", i % 50),
                    Choose(Math.Max(3, brokers / 2), 3, [random.Next(), random.Next(), random.Next()]),
                    random.NextInt64(20 * Gigabyte)
                )),
        ];
        BalancePlan plan = BalancePlanner.Rebalance(
            [.. Enumerable.Range(1, brokers).Select(id => new BalancedBroker(id, $"rack{id % racks}"))],
            partitions
        );
        Assert.True(Spread(plan.Brokers, static broker => broker.After.Replicas) <= 30_000 / brokers / 5);
    }

    // Returns distinct broker ids from 1 to the number of brokers.
    private static int[] Choose(int brokers, int count, int[] random)
    {
        List<int> left = [.. Enumerable.Range(1, brokers)],
            chosen = [];
        for (int i = 0; i < count; i++)
        {
            int index = (int)((uint)random[i] % left.Count);
            chosen.Add(left[index]);
            left.RemoveAt(index);
        }

        return [.. chosen];
    }

    private static void CheckMoves(BalancePlan plan) => Assert.All(plan.Moves, static move =>
        {
            Assert.Equal(move.From.Count, move.To.Count);
            Assert.Equal(move.To.Count, move.To.Distinct().Count());
            Assert.NotEqual(move.From, move.To);
        });

    private static List<BalancedPartition> Apply(IReadOnlyList<BalancedPartition> partitions, BalancePlan plan)
    {
        Dictionary<TopicPartition, PlannedMove> moves = plan.Moves.ToDictionary(static move => move.Partition);
        return
        [
            .. partitions.Select(partition =>
                moves.TryGetValue(partition.Partition, out PlannedMove? move) ? partition with { Replicas = move.To } : partition
            ),
        ];
    }

    // The number of pairs of replicas in the same rack.
    private static int Neighbours(BalancedBroker[] brokers, BalancedPartition partition) =>
        partition.Replicas.GroupBy(id => brokers[id - 1].Rack ?? "").Sum(static rack => rack.Count() * (rack.Count() - 1) / 2);

    private static int Spread(IReadOnlyList<BrokerForecast> brokers, Func<BrokerForecast, int> load) =>
        brokers.Max(load) - brokers.Min(load);
}
