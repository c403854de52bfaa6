using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;

namespace Moldau.Mirroring.Tests;

public sealed class OffsetTests
{
    private static readonly TopicPartition T0 = new("t", 0);

    [Fact]
    public void Offsets_follow_within_the_copy_with_their_metadata_and_without_an_epoch() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites, sites.Definition with { Topics = ["t"], Groups = ["app-*", "!app-test", "Foreign"] });
            await sites.Source.CreateAsync("other");
            await sites.Source.Admin.Groups.AlterOffsetsAsync("app-1", [new(T0, 7, 0, "state"), new(new("other", 0), 0)]);
            foreach (string group in (string[])["app-ahead", "app-test", "foreign"])
                await CommitAsync(sites.Source, group, 50);

            await UntilAsync(sites, "app-ahead", 10);
            await UntilAsync(sites, "app-1", 7);
            Assert.Equal([new CommittedOffset(T0, 7, -1, "state")], await sites.Here.Admin.Groups.OffsetsAsync("app-1"));
            await CommitAsync(sites.Source, "app-1", 2);
            await UntilAsync(sites, "app-1", 2);
            Assert.Equal(["app-1", "app-ahead"], (await sites.Here.Admin.Groups.ListAsync()).Select(static each => each.Id));
            Assert.Contains(
                new NotCopied(CopiedKind.Group, "Foreign", "nothing at the source matches it"),
                (await sites.UntilAsync(static status => status.NotCopied.All(static each => each.Name != "app-*"))).NotCopied
            );
            Assert.Contains("group 'app-ahead' has the offset 50 for t-0, and the copy ends at 10", await WaitsAsync(sites));
            await Assert.ThrowsAsync<MirrorException>(() => sites.CreateAsync(sites.Definition with { Name = "x", Groups = ["a,b"] }));
        });

    [Fact]
    public void An_offset_before_the_copy_is_raised_and_listed_if_the_source_has_the_records() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a", "b", "c");
            await sites.WaitAsync(1);
            DateTimeOffset since = sites.World.Driver.Scheduler.Time.GetUtcNow();
            await sites.WaitAsync(1);
            await sites.Source.WriteAsync("t", 0, "d");
            await CommitAsync(sites.Source, "g", 1);
            await sites.CreateAsync(sites.Definition with { Since = since });

            await UntilAsync(sites, "g", 3);
            await sites.UntilAsync(static status => status.NotCopied.Any(static each => each is { Name: "g", IsProblem: true }));
            await sites.Source.TrimAsync("t", 0, 3);
            await sites.UntilAsync(static status => status.NotCopied.All(static each => each.Name != "g"));
        });

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public void A_group_with_members_here_is_left_alone_until_they_are_gone(GroupProtocol protocol) =>
        TwoSites.Run(async sites =>
        {
            await StartAsync(sites);
            await CommitAsync(sites.Source, "g", 3);
            await UntilAsync(sites, "g", 3);
            await using (Consumer trial = await JoinAsync(sites.Here, "g", "t", protocol))
            {
                await trial.CommitAsync();
                await sites.WaitAsync(5);
                await CommitAsync(sites.Source, "g", 6);
                await sites.UntilAsync(static status => status.NotCopied.Any(static each => each.Reason == "it has members here"));
                Assert.Equal(10, await OffsetAsync(sites.Here, "g"));
            }

            await UntilAsync(sites, "g", 6);
        });

    [Fact]
    public void A_group_that_has_moved_keeps_its_offsets_also_under_another_coordinator() =>
        TwoSites.Run(
            static async sites =>
            {
                await StartAsync(sites);
                await CommitAsync(sites.Source, "g", 3);
                await CommitAsync(sites.Source, "stays", 3);
                await UntilAsync(sites, "g", 3);
                await UntilAsync(sites, "stays", 3);
                await sites.PauseAsync();
                await CommitAsync(sites.Source, "g", 4);
                await CommitAsync(sites.Source, "stays", 4);
                await CommitAsync(sites.Here, "g", 9);
                int coordinator = (await sites.Here.Admin.Topics.DescribeAsync(["_moldau_mirrors"]))[0].Partitions[0].LeaderId;
                sites.Here.Hosts[coordinator - 1].Kill();
                await sites.WaitAsync(15);
                await sites.PauseAsync(false);

                MirrorPlan plan = await sites.OrderAsync(MirrorAction.Promote);
                Assert.True(plan.IsComplete, string.Join('\n', plan.Waits));
                Assert.Equal((9, 4), (await OffsetAsync(sites.Here, "g"), await OffsetAsync(sites.Here, "stays")));
                NotCopied ahead = Assert.Single(plan.NotCopied, static each => each is { Name: "g", IsProblem: true });
                Assert.Contains("offset 9 for t-0, where the source has 4", ahead.Reason);
            },
            nodesHere: 3,
            here: [("offsets.topic.replication.factor", "3")]
        );

    [Fact]
    public void A_group_that_commits_here_without_members_is_active_until_it_is_deleted() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await CommitAsync(sites.Here, "flink", 2);
            await CommitAsync(sites.Source, "flink", 3);
            await sites.WaitAsync(5);
            await CommitAsync(sites.Source, "flink", 8);

            Assert.Contains("delete the group here", Assert.Single(await WaitsAsync(sites)));
            Assert.Equal(2, await OffsetAsync(sites.Here, "flink"));
            await sites.Here.Admin.Groups.DeleteAsync("flink");
            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Equal(8, await OffsetAsync(sites.Here, "flink"));
        });

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public void A_promotion_waits_for_the_members_that_consume_its_topics_also_if_no_offsets_are_copied(GroupProtocol protocol) =>
        TwoSites.Run(async sites =>
        {
            await sites.Source.CreateAsync("other");
            await StartAsync(sites, sites.Definition with { Topics = ["t"], Groups = [] });
            await using Consumer unrelated = await JoinAsync(sites.Source, "unrelated", "other", protocol);
            await using (Consumer reader = await JoinAsync(sites.Source, "g", "t", protocol))
            {
                Assert.Equal(["group 'g' still has members at the source"], await WaitsAsync(sites));
                await reader.CommitAsync();
            }

            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Empty(await sites.Here.Admin.Groups.ListAsync());
        });

    [Fact]
    public void A_rebalancing_group_holds_a_promotion_up_only_if_it_has_offsets_for_its_topics() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("other");
                await StartAsync(sites, sites.Definition with { Topics = ["t"], Groups = [] });
                await CommitAsync(sites.Source, "g", 3);
                await using var ours = new Consumer(sites.Source.Client, new() { GroupId = "g", GroupProtocol = GroupProtocol.Classic });
                await using var theirs = new Consumer(sites.Source.Client, new() { GroupId = "x", GroupProtocol = GroupProtocol.Classic });
                ours.Subscribe(["t"]);
                theirs.Subscribe(["other"]);
                await ours.PollAsync(TimeSpan.FromSeconds(1));
                await theirs.PollAsync(TimeSpan.FromSeconds(1));

                Assert.Equal(["group 'g' is rebalancing at the source, so its topics are unknown"], await WaitsAsync(sites));
            },
            atSource: [("group.initial.rebalance.delay.ms", "60000")]
        );

    [Fact]
    public void A_promotion_waits_for_a_first_commit_in_an_open_transaction() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction open = await producer.BeginTransactionAsync();
            await using (Consumer reader = await JoinAsync(sites.Source, "g", "t"))
                await open.AddOffsetsAsync(reader, [new(T0, 10)]);

            Assert.Equal(["group 'g' has an offset for t-0 in an open transaction at the source"], await WaitsAsync(sites));
            Assert.Equal(-1, await OffsetAsync(sites.Here, "g"));
            await open.CommitAsync();
            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Equal(10, await OffsetAsync(sites.Here, "g"));
        });

    [Fact]
    public void A_share_group_is_listed_and_its_members_hold_a_promotion_up() =>
        TwoSites.Run(
            static async sites =>
            {
                await StartAsync(sites);
                await using var consumer = new ShareConsumer(sites.Source.Client, new() { GroupId = "jobs" });
                consumer.Subscribe(["t"]);
                await consumer.PollAsync(TimeSpan.FromSeconds(1));

                Assert.Equal(["group 'jobs' still has members at the source"], await WaitsAsync(sites));
                await sites.UntilAsync(static status => status.NotCopied.Any(static each => each is { Name: "jobs", IsProblem: false }));
            },
            atSource: [("share.coordinator.state.topic.num.partitions", "1")]
        );

    [Fact]
    public void Members_here_that_consume_other_topics_hold_a_promotion_up() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Here.CreateAsync("local");
            await using (await JoinAsync(sites.Here, "g", "local"))
            {
                await StartAsync(sites);
                await CommitAsync(sites.Source, "g", 3);

                Assert.Contains("do not consume the topic", Assert.Single(await WaitsAsync(sites)));
            }

            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Equal(3, await OffsetAsync(sites.Here, "g"));
        });

    [Fact]
    public void Notes_end_with_their_group_or_topic_and_a_new_copy_starts_afresh() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await CommitAsync(sites.Here, "kept", 9);
            await CommitAsync(sites.Source, "kept", 3);
            await CommitAsync(sites.Source, "gone", 3);
            await UntilAsync(sites, "gone", 3);
            await sites.Source.Admin.Groups.DeleteAsync("gone");
            await sites.Here.Admin.Groups.DeleteAsync("gone");
            await sites.WaitAsync(65);
            string before = Assert.Single(await NotesAsync());

            await sites.Here.Admin.Topics.DeleteAsync(["t"]);

            await UntilAsync(sites, "kept", 3);
            Assert.NotEqual(before, Assert.Single(await NotesAsync()));

            // The keys whose last record has a value.
            async Task<IEnumerable<string>> NotesAsync() =>
                from record in await sites.Here.ReadAsync("_moldau_mirrors")
                let parts = record.Split(':', 2)[1].Split('=', 2)
                where parts[0].StartsWith("note/prod/offsets/", StringComparison.Ordinal)
                group parts[1] by parts[0] into values
                where values.Last().Length > 0
                select values.Key;
        });

    [Fact]
    public void A_coordinator_that_is_gone_is_not_taken_for_one_without_groups() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1, 2, 3],
                        ],
                    },
                ]);
                await sites.WaitAsync(1);
                await CommitAsync(sites.Source, "g", 0);
                int coordinator = (await sites.Source.Admin.Groups.DescribeAsync("g")).Coordinator;
                sites.Source.Hosts[coordinator - 1].Kill();
                await sites.WaitAsync(15);
                await sites.CreateAsync();
                await sites.CopiedAsync("t");

                Assert.Contains("__consumer_offsets-0 has no leader", Assert.Single(await WaitsAsync(sites)));
                await sites.Source.StartAsync();
                Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
                Assert.Equal(0, await OffsetAsync(sites.Here, "g"));
            },
            nodesAtSource: 3,
            atSource: [("offsets.topic.replication.factor", "1")]
        );

    [Fact]
    public void Many_groups_and_partitions_are_promoted_within_seconds_of_simulated_time() =>
        TwoSites.Run(static async sites =>
        {
            (int groups, int seconds) = Environment.GetEnvironmentVariable("MOLDAU_MINUTES") is null ? (300, 5) : (2000, 15);
            sites.World.Weather.SpikePermille = 0;
            await sites.Source.CreateAsync("t", 100);
            await sites.CreateAsync();
            await sites.CopiedAsync("t", 99);
            await sites.PauseAsync();
            for (int group = 0; group < groups; group++)
                await sites.Source.Admin.Groups.AlterOffsetsAsync($"g{group}", [new(new("t", group % 100), 0)]);
            await sites.PauseAsync(false);
            var order = new MirrorOrder(MirrorAction.Promote, []);
            order = order with { Consent = (await sites.PlanAsync(order)).Consent };
            TimeProvider time = sites.World.Driver.Scheduler.Time;
            long began = time.GetTimestamp();

            Assert.True(
                (await sites.Here.Mirrors.CompleteAsync(TwoSites.Name, order, TimeSpan.FromMinutes(1), static _ => { }, default)).IsComplete
            );
            Assert.InRange(time.GetElapsedTime(began).TotalSeconds, 0, seconds);
            Assert.Equal(groups, (await sites.Here.Admin.Groups.ListAsync()).Count);
        });

    private static async Task StartAsync(TwoSites sites, MirrorDefinition? definition = null)
    {
        await sites.Source.CreateAsync("t");
        await sites.Source.WriteAsync("t", 0, Enumerable.Repeat("a", 10));
        await sites.CreateAsync(definition);
        await sites.CopiedAsync("t");
    }

    // Returns a member that has read all and committed nothing.
    private static async Task<Consumer> JoinAsync(Site site, string group, string topic, GroupProtocol protocol = GroupProtocol.Classic)
    {
        var consumer = new Consumer(
            site.Client,
            new ConsumerOptions
            {
                GroupId = group,
                GroupProtocol = protocol,
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe([topic]);
        long end = await site.OffsetAsync(topic, 0, OffsetSpec.Latest);
        while (consumer.Assignment.Count == 0 || consumer.Position(new TopicPartition(topic, 0)) != end)
            await consumer.PollAsync(TimeSpan.FromMilliseconds(100));
        return consumer;
    }

    private static async Task CommitAsync(Site site, string group, long offset) =>
        (await site.Admin.Groups.AlterOffsetsAsync(group, [new(T0, offset)]))[0].ThrowIfFailed();

    private static async Task<long> OffsetAsync(Site site, string group) => (await site.Admin.Groups.OffsetsAsync(group, [T0]))[0].Offset;

    private static async Task UntilAsync(TwoSites sites, string group, long offset)
    {
        for (int attempt = 0; attempt < 40 && await OffsetAsync(sites.Here, group) != offset; attempt++)
            await sites.WaitAsync(0.5);
        Assert.Equal(offset, await OffsetAsync(sites.Here, group));
    }

    private static async Task<IReadOnlyList<string>> WaitsAsync(TwoSites sites) =>
        (await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 4)).Waits;
}
