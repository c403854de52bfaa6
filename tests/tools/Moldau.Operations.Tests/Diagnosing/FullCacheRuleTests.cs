using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

public sealed class FullCacheRuleTests
{
    private const long NowMs = 1_000_000;

    [Fact]
    public void The_doctor_blames_the_cache_and_not_the_store_for_reads_that_found_no_room()
    {
        var failure = new ClusterEvent
        {
            Node = 1,
            Kind = EventCatalog.TierFailed.Name,
            SubjectType = EventCatalog.TierFailed.SubjectType,
            Subject = "orders",
            Fields = new Dictionary<string, string> { [EventField.Work] = TierWork.Caching },
            Count = 2,
            FirstMs = NowMs - 2000,
            LastMs = NowMs - 1000,
        };
        var view = new ClusterView(
            new ClusterDescription("id", 1, [new(1, "host1", 9092)]),
            [],
            new Dictionary<int, IReadOnlyList<LogDirDescription>> { [1] = [] },
            new Dictionary<TopicPartition, PartitionReassignment>()
        );
        var evidence = new Evidence(new ClusterStatus(view, null, [], new Dictionary<int, long>(), []), new DoctorOptions())
        {
            NowMs = NowMs,
            Insight = new ClusterInsight(
                [
                    new NodeReport
                    {
                        Node = 1,
                        NowMs = NowMs,
                        Events = [failure],
                    },
                ],
                []
            ),
        };
        Finding finding = Assert.Single(Doctor.Diagnose(evidence).Findings);
        Assert.Equal(RuleNames.TierReadsFail, finding.Rule);
        Assert.Contains("wait for room in its cache", finding.Text, StringComparison.Ordinal);
    }
}
