using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Tests that the doctor's advice is aimed at the culprit, and names whom else it affects.</summary>
public sealed class AdviceRuleTests
{
    private const long NowMs = 1_000_000;
    private const string Anonymous = "ANONYMOUS";
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(
        Anonymous,
        "rdkafka",
        null,
        "every application that has the default id rdkafka, such as rdkafka (user ANONYMOUS, 10.0.0.2)"
    )]
    [InlineData(Anonymous, "producer-1", null, "the default id producer-1")]
    [InlineData(Anonymous, "", null, "every application that has no id")]
    [InlineData(Anonymous, "shop", "--client-id shop", "That also limits shop (user ANONYMOUS, 10.0.0.2)")]
    [InlineData("alice", "rdkafka", "--user alice --client-id rdkafka", "all applications of alice without a client.id")]
    [InlineData("alice", "", "--user alice", "all applications of alice")]
    public void The_quota_for_a_flood_is_the_narrowest_and_names_whom_else_it_limits(string user, string id, string? entity, string words)
    {
        ClientActivity other = new(new(Anonymous, id, "10.0.0.2", "", "")) { Connections = 1 },
            flooding = new(new(user, id, "10.0.0.1", "", "")) { Connections = 1, Apis = [new("Metadata", 5000, 500)] };

        Remedy limit = Assert.Single(Find(new NodeReport { Clients = [other, flooding] })).Remedies[^1];

        Assert.Equal(entity is null ? null : $"moldau quota set request_percentage=10 {entity}", limit.Command?.ToString());
        Assert.Contains(words, limit.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("moldau-cli", false, false)]
    [InlineData("rdkafka", false, false)]
    [InlineData("operator", true, false)]
    [InlineData("shop", false, true)]
    public void A_group_is_rewound_only_if_a_commit_shows_that_the_client_reads_for_it(string id, bool isReset, bool isBlamed)
    {
        Occurrence By(Occurrence deed) => deed.With(EventField.Client, id).With(EventField.Address, "10.0.0.1");
        var report = new NodeReport
        {
            Clients = [new(new(Anonymous, id, "10.0.0.1", "", "")) { Groups = ["billing"] }],
            Events =
            [
                Event(By(EventCatalog.PositionReset.Of("orders")).With(EventField.Records, 9).With(EventField.Retained, 5)),
                .. isReset ? [Event(By(EventCatalog.OffsetsReset.Of("billing")))] : Array.Empty<ClusterEvent>(),
            ],
        };

        Finding finding = Assert.Single(Find(report, "range"), static each => each.Rule == RuleNames.OffsetsSkipped);

        Assert.Equal(isBlamed ? Subject.Group("billing") : Subject.Client(id), finding.Subject);
        Assert.Equal(isBlamed, Visit.CommandsOf(finding).Any(static each => each.Contains("group reset", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_group_that_cannot_move_to_the_consumer_protocol_is_told_the_cause_and_the_way()
    {
        Occurrence refusal = EventCatalog
            .MemberRefused.Of("billing")
            .With(EventField.Error, "GROUP_ID_NOT_FOUND")
            .With(
                EventField.Reason,
                "Cannot upgrade classic group billing to consumer group because an unsupported custom assignor is in use."
            );

        Finding finding = Assert.Single(Find(new NodeReport { Events = [Event(refusal)] }, "cooperative-sticky"));

        Assert.Contains("Their assignor cooperative-sticky puts user data", finding.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("custom", finding.Text, StringComparison.Ordinal);
        Assert.StartsWith("Stop all these members", finding.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_event_counts_one_record_in_the_singular() =>
        Assert.Contains(
            "it skipped 1 record, of which",
            $"{EventCatalog.PositionReset.Of("orders").With(EventField.Records, 1).With(EventField.Retained, 1)}",
            StringComparison.Ordinal
        );

    private static ClusterEvent Event(Occurrence occurrence) =>
        new()
        {
            Kind = occurrence.Kind.Name,
            Subject = occurrence.Subject,
            Message = occurrence.ToString(),
            Fields = occurrence.Fields,
            Count = 1,
            LastMs = NowMs,
        };

    // With an assignor, the cluster has the group billing.
    private static IReadOnlyList<Finding> Find(NodeReport report, string? assignor = null)
    {
        GroupDescription group = new("billing", ErrorCode.None, "Stable", "consumer", assignor ?? "", 1, []);
        return Doctor
            .Diagnose(
                RuleTests.Of([]) with
                {
                    Insight = new ClusterInsight([report with { Node = 1, NowMs = NowMs }], []),
                    Partitions = new Dictionary<TopicPartition, WatchedPartition> { [Orders] = new(0, 0) },
                    Groups = assignor is null ? [] : [new WatchedGroup([group], [new WatchedPosition(Orders, 0, null)], 3)],
                }
            )
            .Findings;
    }
}
