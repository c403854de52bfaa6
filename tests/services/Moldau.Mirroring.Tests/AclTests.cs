using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Mirrors;
using static Moldau.Mirroring.Tests.AclRuleTests;

namespace Moldau.Mirroring.Tests;

public sealed class AclTests
{
    private static readonly (string, string) Authorizer = (
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    );

    // The tests' clients are anonymous: super users in the first, and limited by deny ACLs in the second.
    private static readonly (string, string)[] Closed = [Authorizer, ("super.users", "User:ANONYMOUS")],
        Open = [Authorizer, ("allow.everyone.if.no.acl.found", "true")];

    [Fact]
    public void ACLs_and_their_revocations_follow_until_the_topic_has_ended() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t1");
                await sites.Source.CreateAsync("t2");
                await sites.Here.Admin.Acls.CreateAsync(Parse("allow local Read topic:t2"));
                await sites.Source.Admin.Acls.CreateAsync(
                    Parse("allow a Read topic:t1|allow a Read group:ga|allow b Read topic:t2|allow b Read group:g/b")
                );
                await sites.Source.Admin.Acls.CreateAsync(
                    Parse("allow local Read topic:t2|deny c All topic:t*|allow a All cluster:kafka-cluster")
                );
                await sites.CreateAsync(sites.Definition with { Acls = true });
                const string Staying = "allow local Read topic:t2|allow a Read topic:t1|allow a Read group:ga|deny c All topic:t1";
                await UntilAsync(sites, $"{Staying}|allow b Read topic:t2|allow b Read group:g/b|deny c All topic:t2");

                Assert.True((await sites.OrderAsync(MirrorAction.Promote, "t1")).IsComplete);
                await sites.Source.Admin.Acls.DeleteAsync(new AclFilter());

                await UntilAsync(sites, Staying);
            },
            here: Closed,
            atSource: Closed
        );

    [Fact]
    public void A_hidden_listing_deletes_nothing_and_a_promotion_waits() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.Admin.Groups.AlterOffsetsAsync("g", [new(new TopicPartition("t", 0), 0)]);
                await sites.Source.Admin.Acls.CreateAsync(Parse("allow * All topic:t|allow * All cluster:kafka-cluster"));
                await sites.CreateAsync(sites.Definition with { Acls = true });
                await UntilAsync(sites, "allow * All topic:t");
                await sites.CompleteAsync();

                await sites.Source.Admin.Acls.CreateAsync(Parse("deny * Describe cluster:kafka-cluster|deny * All group:*"));

                Assert.Collection(
                    await WaitsAsync(sites),
                    static each => Assert.Contains("the source hides its ACLs", each),
                    static each => Assert.Contains("the source may hide groups that match '*'", each),
                    static each => Assert.Contains("group 'g' may have members", each),
                    static each => Assert.Contains("the source hides its offsets", each)
                );
                await UntilAsync(sites, "allow * All topic:t");
            },
            here: Closed,
            atSource: Open
        );

    [Fact]
    public void A_source_without_an_authorizer_is_a_problem() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.CreateAsync(sites.Definition with { Acls = true });

                await sites.UntilAsync(static status =>
                    status.Followers.Any(static each => each.Problem?.Contains("no authorizer") == true)
                );
            },
            here: Closed
        );

    [Fact]
    public void Nothing_is_copied_that_the_owner_could_not_write() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.Admin.Groups.AlterOffsetsAsync("g", [new(new TopicPartition("t", 0), 0)]);
                await sites.Here.Admin.Acls.CreateAsync(Parse("allow * All group:g|deny * Read group:g|allow * All cluster:kafka-cluster"));
                await sites.CreateAsync(sites.Definition with { Acls = true });
                await sites.CopiedAsync("t");
                await sites.Here.Admin.Acls.CreateAsync(Parse("deny * Alter cluster:kafka-cluster"));
                await sites.Source.Admin.Acls.CreateAsync(Parse("allow * All topic:t"));

                Assert.Collection(
                    await WaitsAsync(sites),
                    static each => Assert.Contains("lacks 'alter' on the cluster", each),
                    static each => Assert.Contains("lacks 'read' on the group", each)
                );
                Assert.Empty(await sites.Here.Admin.Groups.OffsetsAsync("g"));
                Assert.Empty(await sites.Here.Admin.Acls.DescribeAsync(new AclFilter { ResourceName = "t" }));
                await Assert.ThrowsAsync<MirrorException>(() => sites.CreateAsync(sites.Definition with { Name = "x", Acls = true }));
            },
            here: Open,
            atSource: Closed
        );

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void Opposite_mirrors_do_not_bring_a_revoked_entry_back(int secondsBeforeRevocation) =>
        TwoSites.Run(
            async sites =>
            {
                await sites.Source.CreateAsync("a");
                await sites.Here.CreateAsync("b");
                await sites.CreateAsync(sites.Definition with { Topics = ["a"], Acls = true });
                await sites.Source.Mirrors.CreateAsync(new("back", sites.Here.Servers, ["b"]) { Acls = true }, isDryRun: false, default);
                await sites.Source.Admin.Acls.CreateAsync(Parse("allow a Read group:g"));
                await UntilAsync(sites, "allow a Read group:g");
                await sites.WaitAsync(secondsBeforeRevocation);

                // The copy outlives the original.
                await sites.PauseAsync(secondsBeforeRevocation > 0);
                await sites.Source.Admin.Acls.DeleteAsync(new AclFilter());
                await sites.WaitAsync(15);
                await sites.PauseAsync(false);

                await UntilAsync(sites, "");
                await sites.WaitAsync(15);
                Assert.Empty(await sites.Source.Admin.Acls.DescribeAsync(new AclFilter()));
            },
            here: Closed,
            atSource: Closed
        );

    [Fact]
    public void Hidden_groups_hold_a_promotion_up_also_if_the_offsets_topic_is_hidden() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.CommitAsync("g", "t", 0);
                await sites.Source.Admin.Acls.CreateAsync(Parse("deny * Describe cluster:kafka-cluster|deny * All group:*"));
                Assert.Contains("hides groups", Assert.Single((await sites.CreateAsync()).Warnings));
                await sites.CopiedAsync("t");
                Assert.Contains("may hide groups", Assert.Single(await WaitsAsync(sites)));
            },
            atSource: Open,
            emulated: Lacks.OffsetsTopic
        );

    [Fact]
    public void A_copy_that_has_become_an_ordinary_topic_as_by_a_restore_keeps_its_ACLs() =>
        TwoSites.Run(
            static async sites =>
            {
                const string All = "allow a Write topic:t|deny b All topic:t|allow a Read group:g";
                await sites.Source.CreateAsync("t");
                await sites.Source.Admin.Acls.CreateAsync(Parse(All));
                await sites.CreateAsync(sites.Definition with { Acls = true });
                await UntilAsync(sites, All);
                await sites.PauseAsync();
                await sites.Here.Admin.Topics.DeleteAsync(["t"]);
                await sites.Here.CreateAsync("t");
                await sites.PauseAsync(false);
                await sites.WaitAsync(10);
                await UntilAsync(sites, All);
            },
            here: Closed,
            atSource: Closed
        );

    private static async Task<IReadOnlyList<string>> WaitsAsync(TwoSites sites) =>
        (await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 4)).Waits;

    private static async Task UntilAsync(TwoSites sites, string entries)
    {
        HashSet<AclEntry> expected = [.. Parse(entries)];
        for (int attempt = 0; attempt < 300 && !expected.SetEquals(await sites.Here.Admin.Acls.DescribeAsync(new AclFilter())); attempt++)
            await sites.WaitAsync(0.1);
        Assert.Equal(expected, [.. await sites.Here.Admin.Acls.DescribeAsync(new AclFilter())]);
    }
}
