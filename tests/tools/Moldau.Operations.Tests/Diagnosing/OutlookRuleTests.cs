using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Applies the rules about resources, background work and agreement to reports that a test cannot cause in time.</summary>
public sealed class OutlookRuleTests
{
    private const long NowMs = 1_800_000_000_000;

    [Fact]
    public void A_resource_is_low_from_three_quarters_on_also_if_the_doctor_does_not_know_it()
    {
        static IReadOnlyList<Finding> With(long used) =>
            Findings(Report(1, new OutlookReport { Resources = [new("widgets", used, 100) { Setting = "widgets.max" }] }));

        Assert.Empty(With(74));
        Assert.StartsWith("Broker 1 uses 75 of 100 widgets (widgets.max).", Assert.Single(With(75)).Text, StringComparison.Ordinal);
        Assert.Equal(Severity.Critical, Assert.Single(With(100)).Severity);
    }

    [Fact]
    public void Producer_ids_are_named_by_their_number_when_their_clients_are_forgotten()
    {
        static IReadOnlyList<Finding> With(long used) =>
            Findings(Report(1, new OutlookReport { Resources = [new(ResourceUse.ProducerIds, used, 100_000) { Holder = "orders-0" }] }));

        Assert.Empty(With(999));
        Assert.StartsWith("Partition orders-0 keeps", Assert.Single(With(1000)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_leak_of_more_clients_than_a_report_holds_is_named()
    {
        var outlook = new OutlookReport { Resources = [new(ResourceUse.AddressConnections, 9000) { Holder = "10.0.0.7" }] };
        var idle = new ClientActivity(new ClientIdentity("shop", "producer-1", "10.0.0.7", "", "")) { Connections = 1 };
        Finding finding = Assert.Single(Findings(Report(1, outlook) with { Clients = [idle], OmittedClients = 8999 }));
        Assert.StartsWith("Address 10.0.0.7 leaks connections", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Failing_work_is_forgotten_after_ten_minutes_and_a_loss_after_a_day()
    {
        static Finding? With(int minutes, bool isLoss)
        {
            var failure = new WorkFailure("Compaction", "no room", 122) { LastMs = NowMs - (minutes * 60_000L), IsLoss = isLoss };
            return Findings(Report(1, new OutlookReport { Failures = [failure] })).SingleOrDefault();
        }

        Assert.Equal((RuleNames.WorkFailing, Severity.Warning), (With(1, false)?.Rule, With(1, false)?.Severity));
        Assert.Null(With(11, false));
        Assert.Equal((RuleNames.RecordsDropped, Severity.Notice), (With(11, true)?.Rule, With(11, true)?.Severity));
        Assert.Null(With(25 * 60, true));
    }

    [Fact]
    public void Every_obstacle_has_an_explanation_of_its_own()
    {
        string[] causes =
        [
            .. typeof(ObstacleCauses).GetFields().Select(static field => (string)field.GetValue(null)!),
            "of-a-later-release",
        ];
        IEnumerable<string> texts =
            from cause in causes
            let obstacle = new LogObstacle(cause, "orders") { Value = 1000, Extent = 5000 }
            select Assert.Single(Findings(Report(1, new OutlookReport { Obstacles = [obstacle] }))).Text;
        Assert.EndsWith("of-a-later-release.", Assert.Single(texts, static text => text.StartsWith("Something", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("10000", 1, false, "its replicas on broker 2 are offline or not in sync.")]
    [InlineData("10000", 2, true, "the backup is behind, and keeps its last copy.")]
    [InlineData("10000", 2, false, null)]
    [InlineData("9223372036854775807", 1, true, null)]
    public void A_copy_that_compaction_does_not_reach_is_named_with_its_topic(string lagMs, int inSync, bool isBehind, string? cause)
    {
        var partition = new PartitionMetadata(0, ErrorCode.None, 1, 0, [1, 2], [.. Enumerable.Range(1, inSync)], []);
        Evidence evidence = Of([new TopicMetadata("users", new Uuid(1, 1), ErrorCode.None, false, [partition])]) with
        {
            Insight = new ClusterInsight([Report(1) with { Backup = new BackupReport { IsBehind = isBehind } }], []),
            Settings = new Dictionary<(string, string), string>
            {
                [("users", TopicKeys.CleanupPolicy)] = "compact",
                [("users", TopicKeys.MaxCompactionLagMs)] = lagMs,
            },
        };

        Assert.Equal(
            cause is null ? null : $"Replaced values of topic users may outlast max.compaction.lag.ms=10000: {cause}",
            Doctor.Diagnose(evidence).Findings.SingleOrDefault(static each => each.Rule == RuleNames.WorkStalled)?.Text
        );
    }

    [Fact]
    public void The_broker_whose_clock_differs_from_most_is_named()
    {
        static IReadOnlyList<Finding> With(long aheadMs) => Findings(Report(1) with { NowMs = NowMs + aheadMs }, Report(2), Report(3));

        Assert.Empty(With(5000));
        Assert.StartsWith("The clock of broker 1 is 10 min ahead", Assert.Single(With(600_000)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_of_an_earlier_release_is_only_a_notice()
    {
        Finding finding = Assert.Single(Findings(Report(1, new OutlookReport { Version = "2.0" }), Report(2)));
        Assert.Equal((RuleNames.VersionsDiffer, Severity.Notice), (finding.Rule, finding.Severity));
    }

    [Theory]
    [InlineData("ordres", "orders", true)]
    [InlineData("order", "orders", true)]
    [InlineData("Order_Events", "order.events", true)]
    [InlineData("orders-1", "orders-2", false)]
    [InlineData("queue-a", "queue-b", false)]
    [InlineData("topicA", "topicB", false)]
    [InlineData("orders", "offers", false)]
    public void Names_that_differ_on_purpose_are_no_misspelling(string name, string other, bool isMisspelled) =>
        Assert.Equal(isMisspelled, CreationRules.IsMisspelling(name, other));

    [Fact]
    public void The_default_directory_and_the_idle_clients_behind_a_gateway_are_only_notices()
    {
        var outlook = new OutlookReport
        {
            Resources = [new(ResourceUse.AddressConnections, 300) { Holder = "10.0.0.7" }, new(ResourceUse.FetchSessions, 800, 1000)],
        };
        Evidence evidence = Of([], new LogDirDescription("/tmp/kafka-logs", ErrorCode.None, 1L << 40, 1L << 39, [])) with
        {
            Insight = new ClusterInsight([Report(1, outlook)], []),
        };
        Assert.Equal(
            [
                (RuleNames.DiskTemporary, Severity.Notice),
                (RuleNames.ResourceLow, Severity.Notice),
                (RuleNames.ResourceLeak, Severity.Notice),
            ],
            Doctor.Diagnose(evidence).Findings.Select(static each => (each.Rule, each.Severity))
        );
    }

    [Theory]
    [InlineData("LOCAL://localhost:9095", true)]
    [InlineData("LOCAL://127.0.0.1:9095", true)]
    [InlineData("OUTSIDE://kafka.example:9095", false)]
    public void An_address_that_all_brokers_advertise_is_critical_unless_it_is_local(string listener, bool isLocal)
    {
        var entry = new ConfigEntry("advertised.listeners", listener, ConfigSource.Default, true, false, [], null);
        Evidence evidence = Of([]) with { BrokerConfigs = [new(1, [entry]), new(2, [entry])] };
        Assert.Equal(isLocal ? Severity.Notice : Severity.Critical, Assert.Single(Doctor.Diagnose(evidence).Findings).Severity);
    }

    // A rule that compared each partition with all others would not end.
    [Fact]
    public void A_healthy_cluster_with_100_000_partitions_has_no_finding()
    {
        PartitionMetadata[] partitions =
        [
            .. Enumerable.Range(0, 5).Select(static i => new PartitionMetadata(i, ErrorCode.None, 1, 1, [1], [1], [])),
        ];
        TopicMetadata[] topics =
        [
            .. Enumerable.Range(0, 20_000).Select(i => new TopicMetadata($"t{i}", default, ErrorCode.None, false, partitions)),
        ];
        TopicPartition[] ids =
        [
            .. topics.SelectMany(static topic => topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))),
        ];
        LogDirDescription directory = new(
            "/data",
            ErrorCode.None,
            1L << 40,
            1L << 39,
            [.. ids.Select(static id => new LogDirReplica(id, 1000, 0, false))]
        );
        Evidence evidence = Of(topics, directory) with
        {
            Insight = new ClusterInsight([Report(1)], []),
            Partitions = ids.ToDictionary(static id => id, static _ => new WatchedPartition(0, 10)),
            Settings = topics.ToDictionary(static topic => (topic.Name, TopicKeys.CleanupPolicy), static _ => "delete"),
        };
        Assert.Empty(Doctor.Diagnose(evidence).Findings);
    }

    private static NodeReport Report(int node, OutlookReport? outlook = null) =>
        new()
        {
            Node = node,
            NowMs = NowMs,
            Outlook = outlook,
        };

    private static IReadOnlyList<Finding> Findings(params NodeReport[] reports) =>
        Doctor.Diagnose(Of([]) with { Insight = new ClusterInsight(reports, []) }).Findings;

    private static Evidence Of(TopicMetadata[] topics, params LogDirDescription[] directories)
    {
        var view = new ClusterView(
            new ClusterDescription("id", 1, [new(1, "host1", 9092)]),
            topics,
            new Dictionary<int, IReadOnlyList<LogDirDescription>> { [1] = directories },
            new Dictionary<TopicPartition, PartitionReassignment>()
        );
        var status = new ClusterStatus(
            view,
            null,
            PartitionStatus.Of(view, new Dictionary<string, int>()),
            new Dictionary<int, long>(),
            []
        );
        return new Evidence(status, new DoctorOptions()) { NowMs = NowMs };
    }
}
