using Moldau.Simulation.Tests.Mirrors;

namespace Moldau.Mirroring.Tests;

[Trait("category", "full")]
public sealed class OtherSourceTests
{
    [Theory]
    [InlineData(Lacks.StoredBatches | Lacks.Epochs, "no leader epochs")]
    [InlineData(Lacks.TopicIds, "no topic ids")]
    [InlineData(Lacks.OffsetsTopic, "hides __consumer_offsets")]
    [InlineData(Lacks.Configs, "DescribeConfigs")]
    [InlineData(Lacks.GroupApis, "ListGroups")]
    internal void A_source_that_lacks_a_feature_is_named_copied_across_a_restart_and_promoted(Lacks lacks, string warning) =>
        TwoSites.Run(
            async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "a", "b");
                await sites.Source.CommitAsync("g", "t", 1);
                MirrorPreview preview = await sites.CreateAsync(sites.Definition with { Groups = ["g"] });
                Assert.Contains(warning, string.Concat(preview.Warnings));
                await sites.CopiedAsync("t");
                sites.Here.Hosts[0].Kill();
                await sites.Source.WriteAsync("t", 0, "c", "d");
                await sites.Here.StartAsync();

                Assert.Equal(0, (await sites.CopiedAsync("t")).UnconfirmedTo);
                Assert.Equal(4, (await sites.Here.Mirrors.CompareAsync(TwoSites.Name, new("t", 0, 0, null), default)).Equal);
                Assert.Empty((await sites.OrderAsync(MirrorAction.Promote)).Waits);
                Assert.Equal(["0:a", "1:b", "2:c", "3:d"], await sites.Here.ReadAsync("t"));
                Assert.Equal(1, await sites.Here.CommittedAsync("g", "t"));
            },
            emulated: lacks
        );

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Without_epochs_and_ids_another_history_shows_in_the_last_record(int records) =>
        TwoSites.Run(
            async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "a", "b");
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.Source.Admin.Topics.DeleteAsync(["t"]);
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, Enumerable.Repeat("other", records));

                await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Truncated);
                Assert.Equal(["0:a", "1:b"], await sites.Here.ReadAsync("t"));
            },
            emulated: Lacks.Epochs | Lacks.TopicIds | Lacks.StoredBatches
        );

    [Fact]
    public void Without_ids_a_topic_that_is_created_again_with_earlier_leader_epochs_stops_and_is_copied_again() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                sites.Source.Hosts[0].Kill();
                await sites.Source.StartAsync();
                await sites.Source.WriteAsync("t", 0, "a", "b");
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.PauseAsync();
                await sites.Source.Admin.Topics.DeleteAsync(["t"]);
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "other");
                await sites.PauseAsync(false);

                PartitionStatus stopped = await sites.UntilAsync("t", 0, static each => each.Stop is not null);
                Assert.Contains("leader epochs have begun again", stopped.Stop!.Reason);
                await sites.OrderAsync(MirrorAction.Continue);
                await sites.CopiedAsync("t");
                Assert.Equal(["0:other"], await sites.Here.ReadAsync("t"));
            },
            emulated: Lacks.TopicIds
        );

    [Fact]
    public void Without_any_evidence_the_copy_goes_on_unconfirmed() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "a");
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.PauseAsync();
                await sites.Source.TrimAsync("t", 0, 1);
                await sites.Source.WriteAsync("t", 0, "b");
                await sites.PauseAsync(false);
                Assert.Equal(1, (await sites.CopiedAsync("t")).UnconfirmedTo);
            },
            emulated: Lacks.Epochs
        );
}
