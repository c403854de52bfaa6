using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests which differences between brokers count, and what plans do with a broker that differs.</summary>
public sealed class SettingComparisonTests
{
    private const string Tier = "remote.log.storage.system.enable=true",
        Backup = $"{Tier} moldau.backup.enable=true";

    // Each broker has its settings, after "foreign" if it runs Apache Kafka or an earlier release. A problem has an exclamation mark.
    [Theory]
    [InlineData("", Backup, Backup)]
    [InlineData("2! remote.log.storage.system.enable, 2! moldau.backup.enable", Backup, "")]
    [InlineData("2 moldau.backup.enable", Backup, $"foreign {Tier}")]
    [InlineData("2! moldau.backup.enable", $"foreign {Backup}", Tier)]
    [InlineData("2! moldau.backup.secret", $"{Backup} moldau.backup.secret=set", Backup, $"foreign {Backup}")]
    [InlineData("1! moldau.store", "moldau.store=s3://b/test", "moldau.store=s3://b/prod", "moldau.store=s3://b/prod")]
    [InlineData("2 moldau.store", "moldau.store=file:///mnt/a", "moldau.store=file:///mnt/b")]
    [InlineData("3 moldau.tables.places", "moldau.tables.places=/a", "", "moldau.tables.places=/b")]
    [InlineData("2 moldau.registry.listener", "moldau.registry.listener=set", "")]
    [InlineData("1! moldau.audit.topic", "", "moldau.audit.topic=audit")]
    public void Only_a_current_broker_that_loses_a_feature_is_a_problem(string expected, params string[] brokers)
    {
        IReadOnlyList<SettingDifference> found = SettingComparison.Of(
            brokers.Select(
                static (text, index) =>
                    new ComparedBroker(
                        index + 1,
                        text.Split(' ')
                            .Select(static each => each.Split('='))
                            .Where(static pair => pair.Length == 2)
                            .ToDictionary(static pair => pair[0], static pair => pair[1]),
                        text.StartsWith("foreign", StringComparison.Ordinal)
                    )
            )
        );
        Assert.Equal(expected, string.Join(", ", found.Select(static each => $"{each.Broker}{(each.IsProblem ? "!" : "")} {each.Key}")));
    }

    [Theory]
    [InlineData("moldau.backup.secret", "another secret of more than 32 characters", "moldau.backup.secret (fingerprint)")]
    [InlineData("moldau.backup.window.ms", "7", "moldau.backup.window.ms")]
    [InlineData("rsm.config.storage.s3.server.side.encryption", "AES256", "rsm.config.storage.s3.server.side.encryption")]
    public void A_broker_that_saves_in_another_way_differs(string key, string value, string expected)
    {
        Dictionary<string, string> usual = new()
        {
            ["moldau.backup.enable"] = "true",
            ["moldau.backup.secret"] = "0123456789abcdef0123456789abcdef",
        };
        static ComparedBroker Of(int id, Dictionary<string, string> keys) =>
            new(id, ClusterWideSettings.Report(NodeOptions.Parse(keys), "s3://bucket").Compared);
        SettingDifference found = Assert.Single(SettingComparison.Of([Of(1, usual), Of(2, usual), Of(3, new(usual) { [key] = value })]));
        Assert.Equal((3, expected), (found.Broker, found.Key));
        Assert.DoesNotContain("characters", found.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rebalance_gives_an_avoided_broker_nothing_and_takes_nothing_from_it()
    {
        BalancedBroker[] brokers = [new(1), new(2), new(3), new(4, Use: BrokerUse.Avoided)];
        BalancePlan plan = BalancePlanner.Rebalance(brokers, [.. Partitions(12, 1, 2), .. Partitions(1, 4, 1), .. Partitions(3, 1, 4)]);
        Assert.NotEqual(0, plan.Brokers[2].After.Replicas);
        Assert.Equal(plan.Brokers[3].Before, plan.Brokers[3].After);
    }

    [Fact]
    public void A_drain_uses_an_avoided_broker_only_where_a_replica_or_a_leader_would_be_missing()
    {
        BalancedBroker[] brokers = [new(1, Use: BrokerUse.Drained), new(2), new(3, Use: BrokerUse.Avoided)];
        BalancePlan replicas = BalancePlanner.Drain(brokers, [.. Partitions(2, 1), .. Partitions(1, 1, 2)]),
            leaders = BalancePlanner.DrainLeaders(brokers, [.. Partitions(2, 1, 3, 2), .. Partitions(1, 1, 3)]);
        Assert.Equal(["2", "2", "2,3"], replicas.Moves.Select(static move => string.Join(',', move.To)));
        Assert.Equal([2, 2, 3], leaders.Moves.Select(static move => move.To[0]));
    }

    private static IEnumerable<BalancedPartition> Partitions(int count, params int[] replicas) =>
        Enumerable
            .Range(0, count)
            .Select(number => new BalancedPartition(new TopicPartition($"on-{string.Join('-', replicas)}", number), replicas, 0));
}
