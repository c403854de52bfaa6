using Moldau.Client.Admin;

namespace Moldau.Mirroring.Tests;

/// <summary>Tests mirrors into a cluster with topic policies, and of topics with schema validation.</summary>
public sealed class PolicyTests
{
    [Fact]
    public void The_defaults_of_a_policy_do_not_hold_up_a_promotion() =>
        TwoSites.Run(
            static async sites =>
            {
                await SetPolicyAsync(sites.Here, "min.replicas=2; default.segment.ms=5000000; segment.bytes=..2000000");
                await sites.Source.CreateAsync("t", 1, ("segment.ms", "7000000"));
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.Source.SetAsync("t", "segment.ms", null);

                await sites.OrderAsync(MirrorAction.Promote);
                await sites.Here.WriteAsync("t", 0, "a");
                Assert.Equal("5000000", await sites.Here.ConfigAsync("t", "segment.ms"));
                Assert.Equal("2000000", await sites.Here.ConfigAsync("t", "segment.bytes"));
            },
            nodesHere: 3
        );

    [Fact]
    public void The_status_names_the_bound_that_a_config_of_the_source_violates() =>
        TwoSites.Run(static async sites =>
        {
            await SetPolicyAsync(sites.Here, "retention.ms=..9000000");
            await sites.Source.CreateAsync("endless", 1, ("retention.ms", "-1"));
            await sites.Source.CreateAsync("t", 1, ("retention.ms", "8000000"));
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Source.SetAsync("t", "retention.ms", "9000001");
            await sites.UntilAsync(static status =>
                Names(status, "endless", "retention.ms is -1 (unlimited)") && Names(status, "t", "retention.ms is 9000001")
            );

            await sites.OrderAsync(MirrorAction.FailOver, "t");
            await sites.Here.WriteAsync("t", 0, "a");
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Schema_validation_follows_the_source_only_together_with_the_schemas(bool withSchemas) =>
        TwoSites.Run(async sites =>
        {
            await sites.Source.CreateAsync("t", 1, ("moldau.schema.validation", "content"), ("moldau.owner", "billing"));
            MirrorPreview preview = await sites.CreateAsync(
                sites.Definition with
                {
                    Schemas = withSchemas ? new SchemaSource(null) : null,
                }
            );
            await sites.CopiedAsync("t");
            Assert.Equal("billing", await sites.Here.ConfigAsync("t", "moldau.owner"));
            Assert.Equal(withSchemas ? "content" : null, await sites.Here.ConfigAsync("t", "moldau.schema.validation"));
            Assert.Equal(
                !withSchemas,
                preview.NotCopied.Any(static each => each.Reason.Contains("use --schemas", StringComparison.Ordinal))
            );
        });

    private static Task SetPolicyAsync(Site site, string text) =>
        site.Admin.Configs.AlterAsync(new(ConfigResourceType.Broker, ""), [new("moldau.topic.policy.*", ConfigOperation.Set, text)]);

    private static bool Names(MirrorStatus status, string topic, string reason) =>
        status.NotCopied.Any(each => each.IsProblem && each.Name == topic && each.Reason.Contains(reason, StringComparison.Ordinal));
}
