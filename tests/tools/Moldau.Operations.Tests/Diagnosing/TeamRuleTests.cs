using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Tests the rules for clusters that teams share.</summary>
public sealed class TeamRuleTests
{
    [Theory]
    [InlineData("a", new[] { 2 }, new[] { 1, 2 }, "has client.rack=a, and reads 1 MiB/s of orders from other racks")]
    [InlineData("", new[] { 1, 2 }, new[] { 1, 2 }, "sets no client.rack, and reads at least 1 MiB/s")]
    [InlineData("a", new[] { 1 }, new[] { 1, 2 }, null)]
    [InlineData("a", new[] { 2 }, new[] { 2 }, null)]
    [InlineData("", new[] { 2 }, new[] { 1, 2 }, null)]
    [InlineData(null, new[] { 1, 2 }, new[] { 1, 2 }, null)]
    public void A_consumer_is_named_if_it_reads_across_racks_beside_a_replica(string? rack, int[] readFrom, int[] isr, string? text)
    {
        Evidence plain = RuleTests.Of([new PartitionMetadata(0, ErrorCode.None, 2, 0, [1, 2], isr, [])]);
        var cluster = new ClusterDescription("id", 1, [new(1, "host1", 9092, "a"), new(2, "host2", 9092, "b")]);
        var client = new ClientActivity(new("alice", "shop", "10.0.0.1", "", ""))
        {
            Rack = rack,
            Topics = [new("orders", PerSecond: new RecordFlow { BytesOut = 1 << 20 })],
        };
        Evidence evidence = plain with
        {
            Status = plain.Status with { View = plain.View with { Cluster = cluster } },
            Insight = new ClusterInsight([.. readFrom.Select(node => new NodeReport { Node = node, Clients = [client] })], []),
        };

        Finding? finding = ZoneRules.Apply(evidence).SingleOrDefault();

        Assert.Equal(text is null, finding is null);
        Assert.Contains(text ?? "", finding?.Text ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_class_that_is_stored_for_all_brokers_is_one_critical_finding()
    {
        KnownProblem problem = new(KnownProblem.ProtectionIgnored, "", "principal.builder.class is stored for all brokers.");
        NodeReport[] reports = [new() { Node = 1, Problems = [problem] }, new() { Node = 2, Problems = [problem] }];

        Finding finding = Assert.Single(PolicyRules.Apply(RuleTests.Of([]) with { Insight = new ClusterInsight(reports, []) }));

        Assert.Equal((Severity.Critical, Subject.Cluster), (finding.Severity, finding.Subject));
    }
}
