using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;

namespace Moldau.Mirroring.Tests;

public sealed class EndingTests
{
    [Fact]
    public void A_promotion_waits_for_an_open_transaction_and_then_reports_late_writes() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.CreateAsync("later");
            await sites.CreateAsync();
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Site.Record("t", 0, "a"));
            await sites.CopiedAsync("t");

            MirrorPlan waiting = await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, ["t"]), seconds: 3);
            Assert.Equal(
                (false, "t-0 has an open transaction at the source, from offset 0"),
                (waiting.IsDecided, Assert.Single(waiting.Waits))
            );
            await open.CommitAsync();
            Assert.True((await sites.OrderAsync(MirrorAction.Promote, "t")).IsComplete);
            Assert.True((await sites.OrderAsync(MirrorAction.Promote, "t")).IsComplete);
            await sites.Here.WriteAsync("t", 0, "here");
            await sites.Source.WriteAsync("t", 0, "late");
            await sites.Source.WriteAsync("later", 0, "copied");

            await sites.UntilAsync("t", 0, static each => each.LateRecords == 1);
            await sites.CopiedAsync("later");
            Assert.Equal(["0:a", "2:here"], await sites.Here.ReadAsync("t"));
            Assert.Contains(sites.Here.Events, static each => each.Is(EventCatalog.MirrorLateWrites));
            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            await sites.Here.Mirrors.DeleteAsync(TwoSites.Name, isDryRun: false, default);
            Assert.Empty(await sites.Here.Mirrors.ListAsync(default));
        });

    [Fact]
    public void A_failover_aborts_open_transactions_and_names_a_torn_one() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1],
                            [2],
                        ],
                    },
                ]);
                await sites.CreateAsync();
                await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
                Transaction torn = await producer.BeginTransactionAsync();
                await torn.ProduceAsync(Site.Record("t", 0, "a"));
                await torn.ProduceAsync(Site.Record("t", 1, "b"));
                await sites.CopiedAsync("t", 1);
                sites.World.Network.Block(sites.Source.Hosts[1], sites.Here.Hosts[0]);
                await torn.CommitAsync();
                await sites.UntilAsync("t", 0, static each => each.CopiedEnd == 2);
                foreach (Simulation.SimulatedHost host in sites.Source.Hosts)
                    sites.World.Network.Block(host, sites.Here.Hosts[0]);

                MirrorPlan before = await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, [])),
                    after = await sites.OrderAsync(MirrorAction.FailOver);
                Assert.Equal(1, Assert.Single(before.Topics[0].Open).Partition);
                Assert.All([before, after], static plan =>
                    Assert.Equal(("t-1", "t-0"), (plan.Torn.Single().Aborted.Single(), plan.Torn[0].Ended.Single()))
                );
                Assert.Equal(0, Assert.Single(after.Topics[0].Status.Partitions[1].Aborts).FirstOffset);
                await sites.Here.WriteAsync("t", 1, "here");
                Assert.Equal(["2:here"], await sites.Here.ReadAsync("t", 1));
            },
            nodesAtSource: 3
        );

    [Theory]
    [InlineData("Promote")]
    [InlineData("FailOver")]
    [InlineData("Continue")]
    public void An_order_with_a_pattern_that_matches_nothing_changes_nothing(string action) =>
        TwoSites.Run(async sites =>
        {
            await sites.Source.CreateAsync("input");
            await sites.CreateAsync();
            await sites.CopiedAsync("input");

            MirrorException refusal = await Assert.ThrowsAsync<MirrorException>(() =>
                sites.OrderAsync(Enum.Parse<MirrorAction>(action), "input", "outptu")
            );

            Assert.Contains("matches outptu", refusal.Message, StringComparison.Ordinal);
            await sites.UntilAsync(static status => status.Topics[0].State == TopicState.Copying);
        });

    [Fact]
    public void A_promotion_is_not_complete_while_its_pattern_matches_a_topic_that_is_not_copied() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("orders-a");
            await sites.Source.CreateAsync("orders-b");
            await sites.Here.CreateAsync("orders-b");
            await sites.CreateAsync();
            await sites.CopiedAsync("orders-a");
            Assert.True((await sites.OrderAsync(MirrorAction.Promote, "orders-a")).IsComplete);

            MirrorPlan plan = await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, ["orders-*"]), seconds: 1);

            Assert.False(plan.IsDecided);
            Assert.StartsWith("orders-b is not copied", Assert.Single(plan.Waits), StringComparison.Ordinal);
        });

    [Fact]
    public void The_plan_of_a_failover_names_a_broker_whose_transactions_it_lacks() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t", partitions: 3);
                await sites.CreateAsync();
                for (int partition = 0; partition < 3; partition++)
                    await sites.CopiedAsync("t", partition);
                int coordinator = (await sites.Here.Admin.Topics.DescribeAsync(["_moldau_mirrors"]))[0].Partitions[0].LeaderId,
                    silent = (coordinator % 3) + 1;
                sites.World.Network.Block(sites.Here.Hosts[coordinator - 1], sites.Here.Hosts[silent - 1]);

                MirrorPlan plan = await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []));

                Assert.Contains(plan.Unknown, each => each.Contains($"broker {silent} leads", StringComparison.Ordinal));
            },
            nodesHere: 3,
            // If either node is the active controller, fast failover would replace the silent leader before the plan asks it.
            here: [("broker.session.timeout.ms", "60000")]
        );

    // Both clusters give their first producers the same ids, and each begins with sequence 0.
    [Fact]
    public void Producers_of_this_cluster_are_not_taken_for_copied_ones_even_after_a_replay() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Here.CreateAsync("own");
            await using var plain = new Producer(sites.Here.Client);
            await plain.ProduceAsync(Site.Record("own", 0, "x"));
            await sites.Source.WriteAsync("t", 0, "a");
            await CommitAsync(sites.Source, "b");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.OrderAsync(MirrorAction.Promote);
            await CommitAsync(sites.Here, "c");
            sites.Here.Hosts[0].PowerCut();
            await sites.Here.StartAsync();
            await plain.ProduceAsync(Site.Record("t", 0, "d"));
            await sites.WaitAsync(1);
            Assert.Equal(["a", "b", "c", "d"], (await sites.Here.ReadAsync("t")).Select(static each => each.Split(':')[1]));
        });

    [Fact]
    public void Topics_whose_definition_is_lost_can_be_failed_over() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Here.Admin.Topics.DeleteAsync(["_moldau_mirrors"]);
            await sites.UntilAsync(static each => each.Problem is not null);
            Assert.True((await sites.OrderAsync(MirrorAction.FailOver)).IsComplete);
            await sites.Here.WriteAsync("t", 0, "b");
            Assert.Equal(["0:a", "1:b"], await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void Topics_whose_definition_is_lost_are_copied_again_once_they_and_the_mirror_are_deleted() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Here.Admin.Topics.DeleteAsync(["_moldau_mirrors"]);
            await sites.UntilAsync(static each => each.Problem is not null);

            await sites.Here.Admin.Topics.DeleteAsync(["t"]);
            await sites.WaitAsync(1);
            await sites.Here.Mirrors.DeleteAsync(TwoSites.Name, isDryRun: false, default);
            await sites.CreateAsync();

            await sites.Source.WriteAsync("t", 0, "b");
            await sites.CopiedAsync("t");
            Assert.Equal(["0:a", "1:b"], await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void A_promotion_waits_for_a_selected_topic_that_is_not_copied() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Here.CreateAsync("t");
            await sites.CreateAsync();
            MirrorPlan waiting = await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 1);
            Assert.StartsWith("t is not copied", Assert.Single(waiting.Waits), StringComparison.Ordinal);
        });

    [Fact]
    public void A_topic_is_copied_again_after_a_drill() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.OrderAsync(MirrorAction.FailOver, "t");
            await sites.Here.WriteAsync("t", 0, "drill");
            await sites.Here.Admin.Topics.DeleteAsync(["t"]);
            await sites.UntilAsync(static each => each.NotCopied.Count > 0);
            await sites.OrderAsync(MirrorAction.Continue, "t");
            await sites.CopiedAsync("t");
            Assert.Equal(["0:a"], await sites.Here.ReadAsync("t"));
        });

    private static async Task CommitAsync(Site site, string text)
    {
        await using var producer = new Producer(site.Client, new ProducerOptions { TransactionalId = "x" });
        Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(Site.Record("t", 0, text));
        await transaction.CommitAsync();
    }
}
