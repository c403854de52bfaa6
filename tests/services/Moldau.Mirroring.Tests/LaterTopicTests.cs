using Moldau.Protocol.Messages;

namespace Moldau.Mirroring.Tests;

/// <summary>Tests topics and partitions that the source gets around an ending.</summary>
public sealed class LaterTopicTests
{
    [Fact]
    public void The_name_of_a_deleted_copy_stays_reserved_through_a_restart_until_the_source_is_known_to_lack_it() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.Source.Admin.Topics.DeleteAsync(["t"]);
                sites.Source.Hosts[0].Kill();
                await sites.UntilAsync(static status => status.Problem is not null);
                await sites.Here.Admin.Topics.DeleteAsync(["t"]);
                await sites.WaitAsync(1);
                sites.Here.Hosts[0].Kill();
                await sites.Here.StartAsync();

                Assert.Equal((false, true), (await IsAutoCreatedAsync(sites, "t"), await IsAutoCreatedAsync(sites, "free")));
                await sites.UntilAsync(static status => status.NotCopied is [{ Name: "t", IsPending: true }]);
                await sites.Source.StartAsync();
                await sites.WaitAsync(10);
                Assert.True(await IsAutoCreatedAsync(sites, "t"));
            },
            here: [("auto.create.topics.enable", "true")]
        );

    [Fact]
    public void The_plan_of_a_paused_mirror_names_the_topics_and_partitions_that_the_source_has_got() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("grown");
            await sites.CreateAsync();
            await sites.CopiedAsync("grown");
            await sites.PauseAsync();
            await sites.Source.Admin.Topics.AddPartitionsAsync("grown", 2);
            await sites.Source.CreateAsync("new");
            await sites.WaitAsync(3);

            MirrorPlan plan = await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []));

            Assert.Equal(["grown", "new"], plan.NotCopied.Where(static each => each.IsPending).Select(static each => each.Name).Order());
            await sites.PauseAsync(false);
            await sites.UntilAsync(static status => status is { NotCopied: [], Topics.Count: 2 });
        });

    [Fact]
    public void Partitions_that_the_source_adds_or_recreates_after_a_promotion_are_listed() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("grown");
            await sites.Source.CreateAsync("recreated");
            await sites.Source.CreateAsync("same");
            await sites.CreateAsync();
            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);

            await sites.Source.Admin.Topics.AddPartitionsAsync("grown", 2);
            await sites.Source.Admin.Topics.DeleteAsync(["recreated"]);
            await sites.Source.CreateAsync("recreated");

            MirrorStatus status = await sites.UntilAsync(static each => each.NotCopied.Count(static left => left.IsProblem) >= 2);
            Assert.Equal(
                ["grown", "recreated"],
                status.NotCopied.Where(static each => each.IsProblem).Select(static each => each.Name).Order()
            );
        });

    [Fact]
    public void A_topic_that_is_created_during_a_failover_does_not_stay_read_only() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("first");
            await sites.CreateAsync();
            await sites.CopiedAsync("first");
            await sites.Source.CreateAsync("second");
            // The next pass begins, and waits for the names of the topics.
            sites.World.Network.Block(sites.Source.Hosts[0], sites.Here.Hosts[0]);
            await sites.WaitAsync(3);
            Assert.Single((await sites.OrderAsync(MirrorAction.FailOver)).Topics);
            sites.World.Network.Heal();

            await sites.UntilAsync(static each => each.Topics is [_, { State: TopicState.FailedOver }]);
            await sites.Here.WriteAsync("second", 0, "a");
            Assert.Equal(["0:a"], await sites.Here.ReadAsync("second"));
        });

    private static async Task<bool> IsAutoCreatedAsync(TwoSites sites, string topic)
    {
        await using var connection = await sites.Here.OpenAsync();
        await connection.SendAsync(new MetadataRequest { AllowAutoTopicCreation = true, Topics = [new() { Name = topic }] }, version: 12);
        await sites.WaitAsync(1);
        return (await sites.Here.Admin.Topics.DescribeAsync([topic]))[0].Partitions.Count > 0;
    }
}
