using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Operations.Integrity;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Tests what the commands conclude from the reports of brokers.</summary>
public sealed class IntegrityJudgementTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void A_report_without_the_part_about_damage_is_of_an_earlier_release()
    {
        ClusterIntegrity integrity = ClusterIntegrity.Of(new ClusterInsight([new NodeReport { Node = 1 }], []));
        Assert.Empty(integrity.Reports);
        Assert.Equal(new SilentNode(1, SilenceCause.Unsupported), Assert.Single(integrity.Silent));
    }

    [Theory]
    [InlineData(5, true, 50, false, "reading")]
    [InlineData(5, false, 200, false, "complete")]
    // The node has restarted, with or without having saved the pass.
    [InlineData(5, false, 50, false, "incomplete")]
    [InlineData(4, false, 50, false, "incomplete")]
    // Another pass has replaced it, or has followed it.
    [InlineData(6, true, 50, false, "reading")]
    [InlineData(6, true, 200, false, "complete")]
    [InlineData(5, false, 200, true, "incomplete")]
    public void A_pass_is_complete_only_if_one_has_ended_since_the_order(
        long number,
        bool isRunning,
        long endedMs,
        bool isOffline,
        string expected
    )
    {
        var first = new DirectoryPass("/data")
        {
            Number = 5,
            IsRunning = true,
            StartedMs = 100,
            EndedMs = 50,
        };
        var watch = new ScrubWatch(Of(new IntegrityReport { Passes = [first] }));
        ClusterIntegrity now = Of(
            new IntegrityReport
            {
                Passes = [first with { Number = number, IsRunning = isRunning, EndedMs = endedMs, IsOffline = isOffline }],
            }
        );
        Assert.Equal(
            expected,
            watch.IsReading(now) ? "reading"
                : watch.Incomplete(now).Any() ? "incomplete"
                : "complete"
        );
    }

    [Fact]
    public void The_gaps_of_replicas_are_joined_and_cut_to_the_chosen_offsets()
    {
        ClusterIntegrity integrity = Of(
            new IntegrityReport { Damage = [Range(10, 20), Range(50, 60), Range(70, 80, DamageStates.Waiting)] },
            new IntegrityReport { Damage = [Range(15, 30), Range(35, 40) with { EndedMs = 1 }, Range(40, 45) with { Partition = 1 }] }
        );
        GapPlan plan = GapPlan.Of(integrity, Orders, [1, 2], 12, 55);
        Assert.Equal([(12, 30), (50, 55)], plan.Gaps);
        Assert.Empty(plan.Doubts);
        Assert.Single(GapPlan.Of(integrity, Orders, [1, 2], 0, long.MaxValue).Doubts);
    }

    private static DamageEntry Range(long from, long to, string state = DamageStates.Lost) =>
        new("/data/orders-0/0.log", state, "a batch has a wrong checksum")
        {
            Topic = Orders.Topic,
            From = from,
            To = to,
        };

    private static ClusterIntegrity Of(params IntegrityReport[] reports) =>
        new(reports.Index().ToDictionary(static each => each.Index + 1, static each => each.Item), []);
}
