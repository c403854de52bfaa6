using CsCheck;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests that the leaderships of each topic are spread, and not only their sum: topics have different loads.</summary>
public sealed class TopicLeaderSpreadTests
{
    // Each broker leads six partitions, all of one topic.
    [Fact]
    public void Each_broker_leads_a_part_of_each_topic()
    {
        BalancedPartition[] partitions =
        [
            .. from leader in Enumerable.Range(1, 3)
            from partition in Enumerable.Range(0, 6)
            select new BalancedPartition(
                new TopicPartition($"t{leader}", partition),
                [leader, 1 + (leader % 3), 1 + ((leader + 1) % 3)],
                0
            ),
        ];
        BalancePlan plan = BalancePlanner.SpreadLeaders([new(1), new(2), new(3)], partitions);
        Assert.All(plan.Moves, static move => Assert.Empty(move.Added));
        Assert.All(plan.Brokers, static broker => Assert.Equal(6, broker.After.Leaders));
        Assert.All(LeadersByTopic(partitions, plan), static leaders => Assert.Equal(2, leaders));
    }

    [Fact]
    public void A_single_topic_changes_places_with_others_only_where_replicas_allow_it()
    {
        // No other broker has a replica of the first topic.
        BalancedPartition[] partitions =
        [
            new(new("alone", 0), [1], 0),
            new(new("alone", 1), [1], 0),
            new(new("pair", 0), [2, 1], 0),
            new(new("pair", 1), [2, 1], 0),
        ];
        Assert.Empty(BalancePlanner.SpreadLeaders([new(1), new(2)], partitions).Moves);
    }

    // With a replica on each broker nothing stands in the way of an even spread.
    [Fact]
    public void Partitions_with_a_replica_on_every_broker_are_led_evenly_in_each_topic() =>
        Gen.Select(Gen.Int[2, 6], Gen.Int[0, 100].Array[1, 60])
            .Sample(
                static (brokers, given) =>
                {
                    BalancedPartition[] partitions =
                    [
                        .. given.Select(
                            (number, index) =>
                                new BalancedPartition(
                                    new TopicPartition($"t{number % 5}", index),
                                    [.. Enumerable.Range(0, brokers).Select(i => 1 + ((number + i) % brokers))],
                                    0
                                )
                        ),
                    ];
                    BalancedBroker[] all = [.. Enumerable.Range(1, brokers).Select(static id => new BalancedBroker(id))];
                    BalancePlan plan = BalancePlanner.SpreadLeaders(all, partitions);
                    Assert.InRange(plan.Brokers.Max(Leaders) - plan.Brokers.Min(Leaders), 0, 1);
                    foreach (
                        IGrouping<string, BalancedPartition> topic in After(partitions, plan).GroupBy(static each => each.Partition.Topic)
                    )
                    {
                        int[] leaders = [.. all.Select(broker => topic.Count(each => each.Replicas[0] == broker.Id))];
                        Assert.InRange(leaders.Max() - leaders.Min(), 0, 1);
                    }

                    Assert.Empty(BalancePlanner.SpreadLeaders(all, [.. After(partitions, plan)]).Moves);
                },
                iter: 1000
            );

    private static int Leaders(BrokerForecast broker) => broker.After.Leaders;

    private static IEnumerable<int> LeadersByTopic(IReadOnlyList<BalancedPartition> partitions, BalancePlan plan) =>
        After(partitions, plan).CountBy(static each => (each.Partition.Topic, each.Replicas[0])).Select(static count => count.Value);

    private static IEnumerable<BalancedPartition> After(IReadOnlyList<BalancedPartition> partitions, BalancePlan plan)
    {
        Dictionary<TopicPartition, PlannedMove> moves = plan.Moves.ToDictionary(static move => move.Partition);
        return partitions.Select(each =>
            moves.TryGetValue(each.Partition, out PlannedMove? move) ? each with { Replicas = move.To } : each
        );
    }
}
