using Moldau.Client.Admin;
using Moldau.Client.Producing;

namespace Moldau.Mirroring.Tests;

public sealed class ComparisonTests
{
    private static readonly (string, string)[] Eager = [("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0")];

    [Fact]
    public void A_copy_is_equal_while_it_runs_is_paused_and_after_a_failover_with_a_listed_abort() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "trimmed", "a");
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction aborted = await producer.BeginTransactionAsync();
            await aborted.ProduceAsync(Site.Record("t", 0, "aborted"));
            await aborted.AbortAsync();
            Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Site.Record("t", 0, "open"));
            await sites.CreateAsync(sites.Definition with { Trims = false });
            await sites.CopiedAsync("t");
            Assert.Equal("4 equal, 0 explained", await CompareAsync(sites));

            await sites.PauseAsync();
            await open.CommitAsync();
            await sites.Source.TrimAsync("t", 0, 1);
            Assert.Equal("3 equal, 1 explained", await CompareAsync(sites));

            await sites.OrderAsync(MirrorAction.FailOver);
            await sites.Here.WriteAsync("t", 0, "here");
            await sites.Source.WriteAsync("t", 0, "late");
            Assert.Equal("2 equal, 2 explained", await CompareAsync(sites));
            await Assert.ThrowsAsync<MirrorException>(() => sites.Here.Mirrors.CompareAsync(TwoSites.Name, new("t", 1, 0, null), default));
        });

    [Fact]
    public void A_long_comparison_comes_in_parts_and_begins_at_the_start_of_the_mirror() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "before");
            await sites.WaitAsync(1);
            await sites.CreateAsync(sites.Definition with { Since = sites.World.Driver.Scheduler.Time.GetUtcNow() });
            await sites.Source.WriteAsync("t", 0, Enumerable.Repeat(new string('x', 900_000), 12));
            await sites.CopiedAsync("t");
            await sites.Source.Admin.Quotas.AlterAsync(
                [new QuotaEntityPart(QuotaEntityType.ClientId, "moldau-mirror-prod")],
                new Dictionary<string, double?> { ["consumer_byte_rate"] = 300_000 }
            );
            Assert.InRange((await sites.Here.Mirrors.CompareAsync(TwoSites.Name, new("t", 0, 0, null), default)).Next, 2, 12);
            Assert.Equal("12 equal, 1 explained", await CompareAsync(sites));
        });

    [Fact]
    public void Records_that_the_source_has_lost_or_replaced_are_differences() =>
        TwoSites.Run(
            static async sites =>
            {
                Dictionary<string, string> unclean = new() { ["unclean.leader.election.enable"] = "true", ["min.insync.replicas"] = "1" };
                await sites.Source.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1, 2],
                        ],
                        Configs = unclean,
                    },
                ]);
                await sites.CreateAsync();
                await sites.Source.WriteAsync("t", 0, "both");
                sites.Source.Hosts[1].Kill();
                await sites.Source.WriteAsync("t", 0, "replaced", "lost");
                await sites.CopiedAsync("t");
                sites.Source.Hosts[0].Kill();
                await sites.Source.StartAsync(except: 1);
                await sites.Source.WriteAsync("t", 0, "other");
                await sites.UntilAsync("t", 0, static each => each.Stop is not null);

                Assert.Equal(
                    "1 equal, 0 explained, 1-2 the values differ, 2-3 the source's log ends at offset 2",
                    await CompareAsync(sites)
                );
            },
            nodesAtSource: 3
        );

    [Fact]
    public void A_recreated_topic_differs_even_with_equal_records() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Source.Admin.Topics.DeleteAsync(["t"]);
            await Assert.ThrowsAsync<MirrorException>(() => CompareAsync(sites));
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            Assert.Equal("0 equal, 0 explained, 0-1 the source has another topic with this name", await CompareAsync(sites));
        });

    [Fact]
    public void A_missed_tombstone_is_told_from_a_key_that_was_written_again_beyond_the_copy() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 1, [("cleanup.policy", "compact"), ("delete.retention.ms", "1000"), .. Eager]);
            await sites.Source.WriteAsync("t", 0, "gone=1", "again=1", "kept=1");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.PauseAsync();
            await sites.Source.WriteAsync("t", 0, "gone=", "again=2");
            await CompactAsync(sites, sites.Source, "gone");
            Assert.Equal(
                "1 equal, 1 explained, 0-1 the copy has a key that the source has deleted, or never had",
                await CompareAsync(sites)
            );
        });

    [Fact]
    public void Records_that_only_the_copy_has_compacted_are_differences_once_it_is_no_longer_compacted() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 1, Eager);
            await sites.Source.WriteAsync("t", 0, "a=old", "a=new");
            await sites.CreateAsync(sites.Definition with { Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } });
            await sites.CopiedAsync("t");
            await CompactAsync(sites, sites.Here, "old");
            Assert.EndsWith(" 1 explained", await CompareAsync(sites), StringComparison.Ordinal);

            await sites.Here.Mirrors.AlterAsync(sites.Definition, isDryRun: false, default);
            await sites.WaitAsync(5);
            Assert.EndsWith(
                " 0 explained, 0-1 the copy lacks records that the source has",
                await CompareAsync(sites),
                StringComparison.Ordinal
            );
        });

    [Fact]
    [Trait("category", "long")]
    public void A_compacted_partition_with_50000_keys_is_verified() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 1, Eager);
            await using var producer = new Producer(sites.Source.Client);
            for (int i = 0; i < 100_000; i++)
                await producer.EnqueueAsync(Site.Record("t", 0, $"{i % 50_000}=v"));
            await producer.FlushAsync();
            await sites.CreateAsync(sites.Definition with { Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } });
            await sites.CopiedAsync("t");
            await sites.Source.WriteAsync("t", 0, "roll=1");
            await sites.WaitAsync(10);
            Assert.Equal("50001 equal, 50000 explained", await CompareAsync(sites));
        });

    [Fact]
    [Trait("category", "long")]
    public void A_tight_read_quota_only_slows_a_comparison_down() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, Enumerable.Repeat(new string('x', 20_000), 30));
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Source.Admin.Quotas.AlterAsync(
                [new QuotaEntityPart(QuotaEntityType.ClientId, "moldau-mirror-prod")],
                new Dictionary<string, double?> { ["consumer_byte_rate"] = 10_000 }
            );
            Assert.Equal("30 equal, 0 explained", await CompareAsync(sites));
        });

    // Writes to the source until a side no longer has a text.
    private static async Task CompactAsync(TwoSites sites, Site side, string text)
    {
        for (int i = 0; (await side.ReadAsync("t")).Exists(each => each.Contains(text, StringComparison.Ordinal)); i++)
        {
            await sites.WaitAsync(2);
            await sites.Source.WriteAsync("t", 0, $"k{i}=1");
        }
    }

    private static async Task<string> CompareAsync(TwoSites sites)
    {
        List<Comparison> parts = [];
        for (ComparisonRequest? part = new("t", 0, 0, null); part is not null; part = part.After(parts[^1]))
            parts.Add(await sites.Here.Mirrors.CompareAsync(TwoSites.Name, part, default));
        return string.Join(
            ", ",
            [
                $"{parts.Sum(static each => each.Equal)} equal, {parts.Sum(static each => each.Explained)} explained",
                .. parts.SelectMany(static each => each.Differences).Select(static each => $"{each.From}-{each.To} {each.Reason}"),
            ]
        );
    }
}
