using Moldau.Client.Admin;
using Moldau.Mirroring;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Mirrors;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Applies the rules to the status of mirrors, and to their topics.</summary>
public sealed class MirrorRuleTests
{
    private const long HourMs = 3_600_000;

    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly PartitionStatus Complete = new(0, 1)
    {
        Start = 0,
        CopiedEnd = 9,
        SourceEnd = 9,
        LagMs = 200,
    };

    [Fact]
    public void A_mirror_is_found_when_it_stops_fails_or_lags_and_is_critical_near_the_retention_of_its_source()
    {
        Assert.Equal("", RulesOf(With(Complete)));
        Assert.Equal("", RulesOf(With(Complete with { LagMs = 300_000 })));
        Assert.Equal("Warning mirror-behind", RulesOf(With(Complete with { LagMs = 301_000 })));
        Assert.Equal("Critical mirror-behind", RulesOf(With(Complete with { LagMs = HourMs * 76 / 100 })));
        Assert.Equal("", RulesOf(With(Complete with { Problem = "the source has a new leader" })));
        Assert.Equal("Warning mirror-failing", RulesOf(With(Complete with { Problem = "no", LagMs = 20_000 })));
        Assert.Equal("Critical mirror-failing", RulesOf(With(Complete with { LagMs = HourMs }) with { Problem = "no" }));
        Assert.Equal("Warning mirror-failing", RulesOf(With(Complete) with { Followers = [new(CopiedKind.Group, 1, null, "no")] }));
        Assert.Equal("", RulesOf(With(Complete with { LagMs = 60_000 }, TopicState.Paused)));
        Assert.Equal("Warning mirror-paused", RulesOf(With(Complete with { LagMs = 301_000 }, TopicState.Paused)));
        PartitionStatus stopped = Complete with { Stop = new(StopKind.Overtaken, 9, "no"), LagMs = HourMs };
        Assert.Equal("Critical mirror-stopped", RulesOf(With(stopped, TopicState.Stopped)));
    }

    [Fact]
    public void Conflicts_late_writes_and_a_lost_definition_are_found_but_not_a_source_that_is_gone_after_a_failover()
    {
        Assert.Equal("", RulesOf(With(Complete) with { NotCopied = [new(CopiedKind.Config, "orders", "of a vendor")] }));
        NotCopied conflict = new(CopiedKind.Schema, "orders-value", "its id is taken") { IsProblem = true };
        Assert.Equal("Warning mirror-schemas", RulesOf(With(Complete) with { NotCopied = [conflict] }));
        Assert.Equal("", RulesOf(With(Complete with { LagMs = HourMs }, TopicState.FailedOver) with { Problem = "the source is gone" }));
        Assert.Equal("Warning mirror-late-writes", RulesOf(With(Complete with { LateRecords = 1 }, TopicState.Promoted)));
        Assert.Equal("Warning mirror-late-writes", RulesOf(With(Complete, TopicState.Promoted) with { Problem = "the source is gone" }));
        NotCopied ahead = new(CopiedKind.Group, "billing", "it is ahead") { IsProblem = true };
        Assert.Equal("Warning mirror-failing", RulesOf(With(Complete) with { NotCopied = [ahead] }));
        Assert.Equal("", RulesOf(With(Complete, TopicState.Promoted) with { NotCopied = [ahead] }));
        Assert.Equal("Critical mirror-lost", RulesOf(With(Complete) with { Definition = new("prod", "", []), IsEnded = true }));
    }

    [Theory]
    [InlineData("", "group-no-members, retention-short")]
    [InlineData("prod/AAAAAAAAAAAAAAAAAAAAAQ/1/old", "")]
    public void The_empty_groups_and_the_settings_of_a_mirror_topic_are_those_of_its_source(string source, string rules)
    {
        var group = new GroupDescription("billing", ErrorCode.None, "Empty", "", "", 1, []);
        Evidence evidence = RuleTests.Of([]) with
        {
            Settings = new Dictionary<(string, string), string>
            {
                [("orders", TopicKeys.MirrorSource)] = source,
                [("orders", TopicKeys.CleanupPolicy)] = "delete",
                [("orders", TopicKeys.RetentionBytes)] = "1000",
            },
            Partitions = new Dictionary<TopicPartition, WatchedPartition> { [Orders] = new(0, 90) },
            Groups =
            [
                new WatchedGroup(
                    [group],
                    [
                        new(Orders, 5, null)
                        {
                            IsBehind = true,
                            Lag = 85,
                            Seconds = 60,
                        },
                    ],
                    3
                ),
            ],
        };
        Assert.Equal(rules, string.Join(", ", Doctor.Diagnose(evidence).Findings.Select(static each => each.Rule)));
    }

    [Fact]
    public void Thousands_of_partitions_with_one_reason_make_one_short_line()
    {
        PartitionStatus[] failing = [.. Enumerable.Range(0, 50).Select(static i => Complete with { Partition = i, Problem = "no" })];
        MirrorStatus mirror = With(Complete) with
        {
            Topics = [.. Enumerable.Range(0, 100).Select(i => new TopicStatus($"t{i:00}", "", TopicState.Copying, failing))],
        };
        Assert.Matches(@"^t00 \(50 partitions\),.{0,100} and 95 more: no$", Assert.Single(MirrorFacts.Problems(mirror)).Text);
    }

    [Fact]
    public void A_transaction_that_holds_the_offsets_back_is_found_also_without_a_point()
    {
        PointHold[] holds = [new("orders", 0, "a transaction is open from offset 0")];
        MirrorPoint none = new(null, null, holds) { WaitMs = 20_000 };
        Assert.Equal("Warning mirror-behind", RulesOf(With(Complete) with { Point = none }));
        Assert.Equal("", RulesOf(With(Complete) with { Point = none with { WaitMs = 19_000 } }));
        Assert.Equal("", RulesOf(With(Complete with { IsFirstCopy = true }) with { Point = none }));
        Assert.Equal("", RulesOf(With(Complete) with { Point = new(DateTimeOffset.UnixEpoch, 300_000, holds) }));
        Assert.Equal("Warning mirror-behind", RulesOf(With(Complete) with { Point = new(DateTimeOffset.UnixEpoch, 301_000, holds) }));
    }

    [Fact]
    public void A_topic_that_begins_late_because_of_since_is_named() =>
        Assert.Equal(
            ("Partial copy", "orders lacks the records from before --since: partition 0 begins at offset 5"),
            Assert.Single(MirrorFacts.Omissions(With(Complete with { Start = 5, LacksOlderRecords = true })))
        );

    private static MirrorStatus With(PartitionStatus partition, TopicState state = TopicState.Copying)
    {
        bool isEnded = state is TopicState.Promoted or TopicState.FailedOver;
        return new MirrorStatus(new MirrorDefinition("prod", "old:9092", ["orders"]), "User:admin", "old")
        {
            IsPaused = state == TopicState.Paused,
            IsEnded = isEnded,
            Topics =
            [
                new("orders", "", state, [partition]) { SourceKeepsMs = HourMs, EndedAt = isEnded ? DateTimeOffset.UnixEpoch : null },
            ],
        };
    }

    private static string RulesOf(MirrorStatus mirror) =>
        string.Join(
            ", ",
            Doctor
                .Diagnose(RuleTests.Of([]) with { Mirrors = new([mirror]) })
                .Findings.Select(static each => $"{each.Severity} {each.Rule}")
        );
}
