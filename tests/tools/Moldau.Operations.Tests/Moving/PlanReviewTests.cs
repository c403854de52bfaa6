using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Moving;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Moving;

/// <summary>Tests what planners do with unequal disks and racks, and what the doctor says about their results.</summary>
public sealed class PlanReviewTests
{
    private const long MiB = 1024 * 1024;

    [Fact]
    public void A_rebalance_fills_a_small_volume_to_half_at_most()
    {
        ModelCluster cluster = Unequal(onSmall: 0);
        BalancePlan plan = Rebalance(cluster);
        Assert.Equal((48, 13), (plan.Brokers[1].After.DiskUsedPercent, plan.Brokers[0].After.DiskUsedPercent));
        Assert.Equal([2], plan.ShortOfSpace);
        Assert.Empty(Rebalance(cluster.After(plan)).Moves);
        Assert.DoesNotContain(cluster.After(plan).Diagnose(), static each => each.Rule == RuleNames.DiskFilling);
    }

    [Fact]
    public void The_rebalance_that_the_doctor_advises_for_a_nearly_full_volume_relieves_it()
    {
        ModelCluster cluster = Unequal(onSmall: 11);
        BalancePlan plan = Rebalance(cluster);
        Finding finding = Assert.Single(cluster.Diagnose(plan), static each => each.Rule == RuleNames.DiskFilling);
        Assert.Contains("moldau cluster rebalance --dry-run", Visit.CommandsOf(finding));
        Assert.Equal((88, 56), (plan.Brokers[1].Before.DiskUsedPercent, plan.Brokers[1].After.DiskUsedPercent));
    }

    [Fact]
    public void The_doctor_advises_no_rebalance_that_frees_nothing()
    {
        ModelCluster cluster = new ModelCluster(new(1, null, 1000 * MiB), new(2, null, 100 * MiB)).With("t", [1, 2], 90 * MiB);
        Finding finding = Assert.Single(cluster.Diagnose(Rebalance(cluster)), static each => each.Rule == RuleNames.DiskFilling);
        Assert.DoesNotContain("moldau cluster rebalance --dry-run", Visit.CommandsOf(finding));
    }

    [Fact]
    public void Nearly_empty_partitions_are_spread_over_volumes_that_other_files_have_filled()
    {
        ModelBroker shared = new(1, null, 100_000 * MiB) { OtherBytes = 90_000 * MiB };
        ModelCluster cluster = new ModelCluster(shared, shared with { Id = 2 }).With("t", [1], 1000).With("t", [1], 1000);
        BalancePlan plan = Rebalance(cluster);
        Assert.Single(plan.Moves);
        Assert.Empty(cluster.Review().FindingsOf(plan.Moves));
    }

    [Theory]
    [InlineData(true, 3, null)]
    [InlineData(false, 2, RuleNames.DiskFilling)]
    public void A_drain_fills_a_volume_only_if_no_other_has_room_and_says_so(bool hasLarge, int target, string? rule)
    {
        ModelBroker[] brokers = [new(1, null, 1000 * MiB), new(2, null, 100 * MiB), new(3, null, 1000 * MiB) { IsDown = !hasLarge }];
        ModelCluster cluster = new ModelCluster(brokers).With("t", [1], 88 * MiB).With("u", [3]);
        BalancePlan plan = Drain(cluster, 1);
        Assert.Equal([target], Assert.Single(plan.Moves).To);
        Assert.Equal(rule, cluster.Review().FindingsOf(plan.Moves).SingleOrDefault()?.Rule);
    }

    [Theory]
    [InlineData(2, "The loss of one rack (b) leaves fewer replicas of t-0 than min.insync.replicas=2")]
    [InlineData(1, "Replicas of t-0 share a rack (b)")]
    public void A_drain_names_the_rack_that_is_lost_while_its_other_broker_is_down(int minIsr, string text)
    {
        ModelCluster cluster = Racks("abcbc").With("t", [1, 2, 3], MiB, minIsr);
        Assert.Empty(cluster.Review().FindingsOf(Drain(cluster, 3).Moves));

        cluster.Brokers[4] = cluster.Brokers[4] with { IsDown = true };

        Finding finding = Assert.Single(cluster.Review().FindingsOf(Drain(cluster, 3).Moves));
        Assert.StartsWith(text, finding.Text, StringComparison.Ordinal);
        Assert.EndsWith("Broker 5 in rack c is down.", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Topics_that_no_move_can_protect_from_the_loss_of_a_rack_share_one_notice()
    {
        ModelCluster cluster = Racks("aab").With("t", [1, 2, 3], MiB, 2).With("u", [3, 2, 1], MiB, 2);
        Finding finding = Assert.Single(cluster.Diagnose());
        Assert.Equal((RuleNames.RackLoss, Severity.Notice, Subject.Cluster), (finding.Rule, finding.Severity, finding.Subject));
    }

    [Fact]
    public void A_higher_factor_keeps_the_leaders_and_uses_all_racks_evenly()
    {
        ModelCluster cluster = Racks("abcabc");
        for (int i = 0; i < 12; i++)
            cluster.With("t", [1 + (i % 6)], MiB);
        BalancePlan plan = ChangeFactor(cluster, 3);
        Assert.All(plan.Moves, static move =>
            Assert.Equal((move.From[0], 3), (move.To[0], move.To.DistinctBy(static id => id % 3).Count()))
        );
        Assert.All(plan.Brokers, static broker => Assert.Equal(6, broker.After.Replicas));
    }

    [Fact]
    public void A_lower_factor_drops_replicas_that_are_down_or_share_a_rack()
    {
        ModelCluster cluster = Racks("aabc").With("t", [1, 2, 3]).With("t", [4, 1, 2]);
        cluster.Brokers[3] = cluster.Brokers[3] with { IsDown = true };
        Assert.Equal(["1,3", "1,2"], ChangeFactor(cluster, 2).Moves.Select(static move => string.Join(',', move.To)));
    }

    [Fact]
    public void A_new_min_insync_replicas_is_judged_together_with_the_new_factor()
    {
        ModelCluster cluster = Racks("abc").With("t", [1]);
        IReadOnlyList<PlannedMove> moves = ChangeFactor(cluster, 2).Moves;
        Assert.Empty(cluster.Review().FindingsOf(moves));
        PlanReview review = cluster.Review() with { Changes = [new("min.insync.replicas", ConfigOperation.Set, "2")] };
        Assert.Equal(RuleNames.MinIsr, Assert.Single(review.FindingsOf(moves)).Rule);
    }

    [Theory]
    [InlineData(0, new[] { 1, 1 }, "broker 1 is named more than once")]
    [InlineData(0, new[] { 1, 9 }, "the cluster has no broker 9, only 1, 2, 3")]
    [InlineData(0, new[] { 3 }, "the replication factor would change from 2 to 1")]
    [InlineData(7, new[] { 2, 3 }, "the topic has no such partition")]
    public void A_request_names_what_the_controller_would_refuse(int partition, int[] replicas, string message) =>
        Assert.Equal(
            message,
            Assert
                .Single(
                    new MoveRequest(Racks("abc").With("t", [1, 2]).View(), [new TopicPartition("t", partition)], replicas, true).Invalid
                )
                .Message
        );

    // Volumes of 1,000 and 100 MiB, and 22 partitions of 8 MiB.
    private static ModelCluster Unequal(int onSmall)
    {
        var cluster = new ModelCluster(new(1, null, 1000 * MiB), new(2, null, 100 * MiB));
        for (int i = 0; i < 22; i++)
            cluster.With("t", [i < onSmall ? 2 : 1], 8 * MiB);
        return cluster;
    }

    private static ModelCluster Racks(string names) =>
        new([.. names.Select(static (rack, i) => new ModelBroker(i + 1, $"{rack}", 1000 * MiB))]);

    private static BalancePlan Rebalance(ModelCluster cluster) =>
        BalancePlanner.Rebalance(cluster.View().ToPlan(), cluster.View().PartitionsToPlan());

    private static BalancePlan Drain(ModelCluster cluster, int broker) =>
        BalancePlanner.Drain(cluster.View().ToPlan(broker), cluster.View().PartitionsToPlan());

    private static BalancePlan ChangeFactor(ModelCluster cluster, int factor)
    {
        ClusterView view = cluster.View();
        return BalancePlanner.ChangeFactor(view.ToPlan(), view.PartitionsToPlan(), "t", factor);
    }
}
