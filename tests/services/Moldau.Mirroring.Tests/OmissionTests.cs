using Moldau.Client.Producing;
using Moldau.Client.Transactions;

namespace Moldau.Mirroring.Tests;

/// <summary>Tests what a mirror could come to lack without anybody being told.</summary>
public sealed class OmissionTests
{
    private static readonly (string, string)[] ShortRetention =
    [
        ("offsets.retention.minutes", "1"),
        ("offsets.retention.check.interval.ms", "1000"),
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Copied_offsets_do_not_expire_while_the_source_is_lost_or_the_mirror_is_paused(bool isLost) =>
        TwoSites.Run(
            async sites =>
            {
                await CopyGroupAsync(sites);
                if (isLost)
                    sites.Source.Hosts[0].Kill();
                else
                    await sites.PauseAsync();
                await sites.WaitAsync(130);

                await sites.OrderAsync(MirrorAction.FailOver);
                await sites.WaitAsync(30);

                Assert.Equal(1, await sites.Here.CommittedAsync("quiet", "t"));
            },
            here: ShortRetention
        );

    [Fact]
    public void Copied_offsets_expire_once_the_source_has_dropped_them() =>
        TwoSites.Run(
            static async sites =>
            {
                await CopyGroupAsync(sites);
                await sites.Source.Admin.Groups.DeleteAsync("quiet");
                await sites.WaitAsync(90);
                Assert.Equal(-1, await sites.Here.CommittedAsync("quiet", "t"));
            },
            here: ShortRetention
        );

    [Fact]
    public void The_status_names_a_later_topic_whose_older_records_are_left_out() =>
        TwoSites.Run(static async sites =>
        {
            DateTimeOffset since = sites.World.Driver.Scheduler.Time.GetUtcNow();
            await sites.Source.CreateAsync("trimmed");
            await sites.Source.WriteAsync("trimmed", 0, "a", "b");
            await sites.Source.TrimAsync("trimmed", 0, 1);
            await sites.CreateAsync(sites.Definition with { Since = since });
            await sites.PauseAsync();
            await sites.Source.CreateAsync("later");
            await using (var producer = new Producer(sites.Source.Client, new ProducerOptions()))
                await producer.ProduceAsync(Site.Record("later", 0, "old") with { Timestamp = since.AddDays(-1) });
            await sites.Source.WriteAsync("later", 0, "new");
            await sites.PauseAsync(false);

            Assert.True(await sites.CopiedAsync("later") is { Start: 1, LacksOlderRecords: true });
            Assert.True(await sites.CopiedAsync("trimmed") is { Start: 1, LacksOlderRecords: false });
        });

    [Fact]
    public void A_transaction_that_is_older_than_the_mirror_makes_the_wait_for_a_point_grow() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Site.Record("t", 0, "a"));
            await sites.CreateAsync();

            MirrorStatus held = await sites.UntilAsync(static status => status.Point!.WaitMs > 25_000);

            Assert.True(held.Point is { At: null, Holds: [{ Reason: "a transaction is open from offset 0" }] });
            Assert.False(held.Topics[0].Partitions[0].IsFirstCopy);
            await open.CommitAsync();
            await sites.UntilAsync(static status => status.Point is { At: not null, WaitMs: < 10_000 });
        });

    private static async Task CopyGroupAsync(TwoSites sites)
    {
        await sites.Source.CreateAsync("t");
        await sites.Source.WriteAsync("t", 0, "a", "b");
        await sites.Source.CommitAsync("quiet", "t", 1);
        await sites.CreateAsync();
        await sites.CompleteAsync();
        Assert.Equal(1, await sites.Here.CommittedAsync("quiet", "t"));
    }
}
