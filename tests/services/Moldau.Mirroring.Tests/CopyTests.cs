using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Mirroring.Tests;

public sealed class CopyTests
{
    [Fact]
    public void Records_new_topics_added_partitions_configs_and_trims_follow() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("orders-a", 1, ("min.insync.replicas", "1"), ("segment.ms", "5000000"));
                await sites.Source.CreateAsync("other");
                await sites.Source.WriteAsync("orders-a", 0, "a", "b", "c");
                MirrorPreview preview = await sites.CreateAsync(sites.Definition with { Topics = ["orders-*"] });
                Assert.Equal(["orders-a"], preview.Topics);
                Assert.Contains(preview.NotCopied, static each =>
                    each.Reason.StartsWith("min.insync.replicas=1", StringComparison.Ordinal)
                );
                await sites.CopiedAsync("orders-a");
                Assert.Equal(["0:a", "1:b", "2:c"], await sites.Here.ReadAsync("orders-a"));
                Assert.Equal("-1", await sites.Here.ConfigAsync("orders-a", "retention.ms"));

                await sites.Source.CreateAsync("orders-b");
                await sites.Source.Admin.Topics.AddPartitionsAsync("orders-a", 2);
                await sites.Source.WriteAsync("orders-a", 1, "d");
                await sites.Source.WriteAsync("orders-b", 0, "e");
                await sites.Source.SetAsync("orders-a", "segment.ms", null);
                await sites.Source.TrimAsync("orders-a", 0, 2);
                await sites.CopiedAsync("orders-a", 1);
                await sites.CopiedAsync("orders-b");
                await sites.WaitAsync(5);
                Assert.Equal(["2:c"], await sites.Here.ReadAsync("orders-a"));
                Assert.Equal(["0:d"], await sites.Here.ReadAsync("orders-a", 1));
                Assert.Equal("604800000", await sites.Here.ConfigAsync("orders-a", "segment.ms"));
                Assert.DoesNotContain(await sites.Here.Admin.Topics.ListAsync(), static each => each.Name == "other");
            },
            here: [("log.retention.ms", "1000")],
            atSource: [("log.retention.ms", "-1")]
        );

    [Fact]
    public void A_mirror_with_its_own_retention_keeps_what_the_source_trims() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a", "b");
            await sites.CreateAsync(sites.Definition with { Configs = new Dictionary<string, string> { ["retention.ms"] = "-1" } });
            await sites.CopiedAsync("t");
            await sites.Source.TrimAsync("t", 0, 2);
            await sites.WaitAsync(5);
            Assert.Equal(["0:a", "1:b"], await sites.Here.ReadAsync("t"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_open_transaction_is_deleted_only_after_its_end(bool byRetention) =>
        TwoSites.Run(
            async sites =>
            {
                await sites.Source.CreateAsync("t");
                await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
                Transaction open = await producer.BeginTransactionAsync();
                await open.ProduceAsync(Site.Record("t", 0, "open"));
                await sites.CreateAsync(
                    sites.Definition with
                    {
                        Configs = byRetention ? new() { ["retention.ms"] = "1" } : new Dictionary<string, string>(),
                    }
                );
                await sites.CopiedAsync("t");
                if (!byRetention)
                    await sites.Source.TrimAsync("t", 0, 1);
                await sites.WaitAsync(5);
                Assert.Equal(0, await sites.Here.OffsetAsync("t", 0, OffsetSpec.Earliest));

                await open.CommitAsync();
                await sites.WaitAsync(5);
                Assert.Equal(byRetention ? 2 : 1, await sites.Here.OffsetAsync("t", 0, OffsetSpec.Earliest));
            },
            here: [("log.retention.check.interval.ms", "1000"), ("log.initial.task.delay.ms", "0")]
        );

    [Fact]
    public void A_copy_begins_at_the_start_of_the_source_or_at_a_time() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 3);
            await sites.Source.WriteAsync("t", 0, "a", "b");
            await sites.Source.WriteAsync("t", 1, "a");
            await sites.WaitAsync(1);
            DateTimeOffset since = sites.World.Driver.Scheduler.Time.GetUtcNow();
            await sites.Source.WriteAsync("t", 0, "c");
            await sites.Source.WriteAsync("t", 2, "a", "b", "c");
            await sites.Source.TrimAsync("t", 2, 1);
            await sites.CreateAsync(sites.Definition with { Since = since });
            long[] starts =
            [
                (await sites.CopiedAsync("t", 0)).Start,
                (await sites.CopiedAsync("t", 1)).Start,
                (await sites.CopiedAsync("t", 2)).Start,
            ];
            await sites.WaitAsync(2);
            Assert.Equal([2, 1, 1], starts);
            Assert.Equal(["2:c"], await sites.Here.ReadAsync("t"));
            Assert.Equal(1, await sites.Here.OffsetAsync("t", 1, OffsetSpec.Earliest));
            Assert.Equal(["1:b", "2:c"], await sites.Here.ReadAsync("t", 2));
        });

    [Fact]
    public void Clients_cannot_write_to_a_mirror_topic() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            KafkaException refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => sites.Here.WriteAsync("t", 0, "x"));
            Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        });

    [Fact]
    public void The_copy_survives_the_loss_of_each_node_on_both_sides() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t", 3);
                await sites.CreateAsync();
                for (int node = 0; node < 3; node++)
                {
                    sites.Here.Hosts[node].PowerCut();
                    sites.Source.Hosts[node].Kill();
                    for (int partition = 0; partition < 3; partition++)
                    {
                        await sites.Source.WriteAsync("t", partition, $"r{node}");
                        await sites.CopiedAsync("t", partition);
                    }

                    await sites.Here.StartAsync();
                    await sites.Source.StartAsync();
                    await sites.WaitAsync(5);
                }

                Assert.Equal(["0:r0", "1:r1", "2:r2"], await sites.Here.ReadAsync("t", 2));
            },
            nodesHere: 3,
            nodesAtSource: 3
        );

    [Fact]
    public void A_paused_mirror_copies_nothing_and_a_throttled_one_keeps_its_rate() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync(sites.Definition with { BytesPerSecond = 10_000 });
            await sites.CopiedAsync("t");
            await sites.PauseAsync();
            await sites.Source.WriteAsync("t", 0, Enumerable.Repeat(new string('x', 1000), 100));
            await sites.WaitAsync(3);
            Assert.Equal(0, await sites.Here.OffsetAsync("t", 0, OffsetSpec.Latest));
            await sites.PauseAsync(false);
            await sites.WaitAsync(5);
            Assert.InRange(await sites.Here.OffsetAsync("t", 0, OffsetSpec.Latest), 35, 60);
            Assert.InRange((await sites.UntilAsync("t", 0, static _ => true)).LagRecords ?? 0, 35, 65);
        });

    [Fact]
    public void A_throttled_backlog_neither_starves_a_live_topic_nor_looks_like_a_failure() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("live");
            await sites.Source.CreateAsync("old", 20);
            for (int partition = 0; partition < 20; partition++)
                await sites.Source.WriteAsync("old", partition, Enumerable.Repeat(new string('x', 1000), 50));
            await sites.CreateAsync(sites.Definition with { BytesPerSecond = 10_000 });
            await sites.WaitAsync(10);

            await sites.Source.WriteAsync("live", 0, "now");
            await sites.CopiedAsync("live");

            PartitionStatus[] old = [.. (await sites.UntilAsync(static _ => true)).Topics[1].Partitions];
            Assert.InRange(old.Sum(static each => each.CopiedEnd), 1, 500);
            Assert.All(old, static each => Assert.Null(each.Problem));
        });

    [Fact]
    public void A_paused_mirror_does_not_keep_the_last_problem_of_a_partition() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            sites.World.Network.Reject(sites.Here.Hosts[0], sites.Source.Hosts[0]);
            await sites.UntilAsync("t", 0, static each => each.Problem is not null);
            await sites.PauseAsync();
            Assert.Null((await sites.UntilAsync("t", 0, static _ => true)).Problem);
        });

    [Fact]
    public void A_circle_a_mirror_of_itself_and_another_source_are_refused() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Here.CreateAsync("back");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            var reverse = new MirrorDefinition("reverse", sites.Here.Servers, ["*"]);
            await RefusedAsync("circle", sites.Source.Mirrors.CreateAsync(reverse, isDryRun: false, default));
            Assert.Equal(
                ["back"],
                (await sites.Source.Mirrors.CreateAsync(reverse with { Topics = ["*", "!t"] }, isDryRun: true, default)).Topics
            );
            await RefusedAsync("itself", sites.CreateAsync(reverse));
            await RefusedAsync("at most 1", sites.CreateAsync(reverse with { ReplicationFactor = 3 }));
            await RefusedAsync("without a protocol", sites.CreateAsync(reverse with { From = "PLAINTEXT://old1:9092" }));
            await RefusedAsync(
                "was created for",
                sites.Here.Mirrors.AlterAsync(reverse with { Name = TwoSites.Name }, isDryRun: false, default)
            );
            await RefusedAsync("read-only", sites.Here.Mirrors.DeleteAsync(TwoSites.Name, isDryRun: false, default));
        });

    [Fact]
    public void A_topic_that_this_cluster_has_is_left_alone_and_listed() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "theirs");
            await sites.Here.CreateAsync("t");
            await sites.CreateAsync();
            MirrorStatus status = await sites.UntilAsync(static each => each.NotCopied.Count > 0);
            Assert.Equal(("t", true), (status.NotCopied[0].Name, status.NotCopied[0].IsProblem));
            Assert.Empty(await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void The_cleaner_here_keeps_the_value_that_an_open_transaction_would_replace() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync(
                "t",
                1,
                ("cleanup.policy", "compact"),
                ("segment.ms", "100"),
                ("min.cleanable.dirty.ratio", "0")
            );
            await sites.CreateAsync();
            await sites.Source.WriteAsync("t", 0, "k=kept");
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            await (await producer.BeginTransactionAsync()).ProduceAsync(Site.Record("t", 0, "k=open"));
            for (int i = 0; i < 3; i++)
            {
                await sites.WaitAsync(1);
                await sites.Source.WriteAsync("t", 0, $"o{i}=1");
            }

            await sites.WaitAsync(20);
            await sites.OrderAsync(MirrorAction.FailOver);
            Assert.Equal(
                "0:k=kept",
                (await sites.Here.ReadAsync("t")).Single(static each => each.Contains("k=", StringComparison.Ordinal))
            );
        });

    [Fact]
    public void A_compacted_topic_is_copied_under_a_throttle_that_pauses_for_seconds() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync(
                "t",
                1,
                ("cleanup.policy", "compact"),
                ("segment.ms", "100"),
                ("min.cleanable.dirty.ratio", "0")
            );
            for (int i = 0; i < 4; i++)
            {
                await sites.Source.WriteAsync("t", 0, "replaced=1", $"k{i}={new string('x', 4000)}");
                await sites.WaitAsync(1);
            }

            await sites.CreateAsync(sites.Definition with { BytesPerSecond = 1024 });
            await sites.CopiedAsync("t");
            Assert.Equal(await sites.Source.ReadAsync("t"), await sites.Here.ReadAsync("t"));
        });

    private static async Task RefusedAsync(string reason, Task request) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<MirrorException>(() => request)).Message, StringComparison.Ordinal);
}
