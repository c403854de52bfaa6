using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.DataFiles;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Tables;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Applies the rules to evidence of incidents that take long to cause, and to values at their thresholds.</summary>
public sealed class RuleTests
{
    private const long NowMs = 1_000_000;
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly ClientIdentity Shop = new("alice", "shop", "10.0.0.1", "librdkafka", "2");

    [Fact]
    public void A_volume_warns_below_the_threshold_and_has_other_findings_when_it_is_full_offline_or_hangs()
    {
        Evidence evidence = Of(
            [],
            new("/low", ErrorCode.None, 1000, 149, []),
            new("/enough", ErrorCode.None, 1000, 150, []),
            new("/full", ErrorCode.None, 1000, 0, []),
            new("/unknown", ErrorCode.None, -1, -1, []),
            new("/offline", ErrorCode.KafkaStorageError, 1000, 1, []),
            new("/hanging", ErrorCode.None, -1, 0, [])
        );
        IReadOnlyList<Finding> findings = Doctor.Diagnose(evidence).Findings;
        Assert.Equal(
            [RuleNames.DiskFull, RuleNames.DiskFailed, RuleNames.DiskFailed, RuleNames.DiskFilling],
            findings.Select(static each => each.Rule)
        );
        Assert.StartsWith("The volume of /low on broker 1 has 14.9 % left", findings[^1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backlog_without_a_failure_is_found_beyond_the_threshold_and_tells_when_the_disk_is_full()
    {
        IReadOnlyList<Finding> With(long? dueSeconds, long freeBytes)
        {
            var log = new TieredLog("orders", 0)
            {
                BacklogBytes = 2048,
                DueSeconds = dueSeconds,
                BytesInPerSecond = 100,
            };
            var report = new NodeReport
            {
                Node = 1,
                Tier = new TierReport { Store = "/store", Logs = [log] },
            };
            LogDirDescription directory = new("/data", ErrorCode.None, freeBytes, freeBytes, [new LogDirReplica(Orders, 2048, 0, false)]);
            return Doctor.Diagnose(Of([], directory) with { Insight = new ClusterInsight([report], []) }).Findings;
        }

        Assert.Empty(With(null, 1000));
        Assert.Empty(With(900, 1000));
        Finding finding = Assert.Single(With(901, 720_000));
        Assert.Equal((RuleNames.TierBehind, Severity.Warning), (finding.Rule, finding.Severity));
        Assert.Matches("^2 KiB of orders-0 .* 15 min. No copy has failed.* /data of broker 1 is full in 2 h.$", finding.Text);
        Assert.Equal(Severity.Critical, Assert.Single(With(901, 300_000)).Severity);
    }

    [Fact]
    public void A_damaged_leader_is_named_instead_of_the_follower_that_cannot_fetch_past_it()
    {
        IReadOnlyList<Finding> With(string state)
        {
            var damage = new DamageEntry("/data/orders-0/0.log", state, "a batch has a wrong checksum")
            {
                Topic = "orders",
                From = 10,
                To = 20,
            };
            NodeReport[] reports =
            [
                new()
                {
                    Node = 1,
                    Integrity = new IntegrityReport { Damage = [damage] },
                },
                new() { Node = 2, Gauges = [new(NodeGauge.FailedReplicas, "", 1)] },
            ];
            return Doctor
                .Diagnose(Of([new(0, ErrorCode.None, 1, 1, [1, 2], [1], [])]) with { Insight = new ClusterInsight(reports, []) })
                .Findings;
        }

        Finding finding = Assert.Single(With(DamageStates.Waiting));
        Assert.Equal((RuleNames.ReplicaDamaged, Severity.Critical, Subject.Broker(1)), (finding.Rule, finding.Severity, finding.Subject));
        Assert.Contains("/data/orders-0/0.log, offsets 10 to 19", finding.Text, StringComparison.Ordinal);
        Assert.Equal(RuleNames.RecordsLost, Assert.Single(With(DamageStates.Lost)).Rule);
        // That may be the work of retention.
        Assert.All(With(DamageStates.Suspected), static each => Assert.Equal(Subject.Broker(2), each.Subject));
    }

    [Fact]
    public void The_gauges_of_each_broker_are_compared_with_the_thresholds_of_the_alerts()
    {
        NodeGauge[] gauges =
        [
            new(NodeGauge.CertificateSeconds, "NEW", 14 * 86_400),
            new(NodeGauge.CertificateSeconds, "SOON", 3 * 86_400),
            new(NodeGauge.CertificateSeconds, "OLD", -3600),
            new(NodeGauge.FailedReplicas, "Replica", 2),
            new(NodeGauge.UncleanableLogs, "/a", 3),
            new(NodeGauge.UncleanableLogs, "/b"),
            new(NodeGauge.FlushMs, "", 100),
        ];
        Assert.Equal(
            [
                "The certificate of listener OLD on broker 2 is valid for 0 s: it expired 60 min ago.",
                "The certificate of listener SOON on broker 2 is valid for 3 days.",
                "2 followers on broker 2 cannot apply what their leader sends.",
                "3 damaged logs in /a of broker 2 are not compacted, and grow.",
            ],
            Texts(Of([]) with { Insight = new ClusterInsight([new NodeReport { Node = 2, Gauges = gauges }], []) })
        );
    }

    [Fact]
    public void A_replica_that_stays_behind_on_a_running_broker_is_named_with_its_throttle()
    {
        Evidence evidence = Of([new(0, ErrorCode.None, 1, 1, [1, 2], [1], [])]) with
        {
            Settings = new Dictionary<(string, string), string> { [("orders", TopicKeys.Throttled)] = "*" },
        };
        Assert.Equal(
            ["Replicas on broker 2 are not in sync, and their replication is throttled. Working with fewer replicas: orders-0."],
            Texts(evidence)
        );
    }

    [Fact]
    public void A_move_to_a_broker_that_is_down_cannot_end()
    {
        Evidence evidence = Of([new(0, ErrorCode.None, 1, 1, [1, 2, 3], [1, 2], [])]);
        ClusterView view = evidence.View with
        {
            Moving = new Dictionary<TopicPartition, PartitionReassignment> { [Orders] = new(Orders, [1, 2, 3], [3], [2]) },
        };
        Assert.Contains("The moves of orders-0 cannot end.", Texts(evidence with { Status = evidence.Status with { View = view } }));
    }

    [Fact]
    public void A_table_is_found_when_it_fails_has_no_worker_is_late_or_lacks_records()
    {
        DateTimeOffset now = DateTimeOffset.FromUnixTimeMilliseconds(NowMs);
        var running = new TableStatus
        {
            State = TableState.Running,
            Owner = "broker-1",
            Reported = now,
            Rows = 5,
            LagRecords = 1,
        };
        TableStatus paused = running with { State = TableState.Paused, Lag = TimeSpan.FromMinutes(30) };
        TableGap gap = new(GapKind.Removed, 0, 3, 7, now);
        string With(TableStatus status, int? workers = 1, params IgnoredChange[] ignored)
        {
            Evidence evidence = Of([]) with
            {
                Tables = new WatchedTables([new(new TableDefinition("sales", "orders", "/lake/sales"), status)], workers)
                {
                    Ignored = ignored,
                },
                Settings = new Dictionary<(string, string), string> { [("orders", TopicKeys.RetentionMs)] = "3600000" },
            };
            return string.Join(", ", Doctor.Diagnose(evidence).Findings.Select(static each => $"{each.Severity} {each.Rule}"));
        }

        Assert.Equal("", With(running with { Lag = TimeSpan.FromSeconds(315) }));
        Assert.Equal("Warning table-behind", With(running with { Lag = TimeSpan.FromSeconds(316) }));
        Assert.Equal("", With(paused));
        Assert.Equal("Critical table-behind", With(paused with { Lag = TimeSpan.FromMinutes(46) }));
        Assert.Equal(
            "Warning table-failing",
            With(running with { State = TableState.Failing, Problem = new(TableFailure.Store, "no", now) })
        );
        Assert.Equal(
            "Warning table-failing",
            With(running with { State = TableState.Stalled, Problem = new(TableFailure.Topic, "no", now) })
        );
        Assert.Equal("Warning table-access-lost", With(paused with { Problem = new(TableFailure.Access, "no", now) }));
        Assert.Equal("Notice table-owner-unchecked", With(running with { OwnerUnchecked = "no" }));
        Assert.Equal("Warning table-change-ignored", With(running, 1, new IgnoredChange("other", 3, "no", now)));
        Assert.Equal("", With(running, 1, new IgnoredChange("other", 3, "no", now.AddDays(-1))));
        Assert.Equal("", With(new TableStatus()));
        Assert.Equal("Warning table-unattended", With(new TableStatus(), workers: 0));
        Assert.Equal("Critical table-unattended", With(running with { State = TableState.Unattended, Reported = now.AddHours(-1) }));
        Assert.Equal("Warning table-gaps", With(running with { Gaps = [gap], GapCount = 1 }));
        Assert.Equal("Notice table-gaps", With(running with { Gaps = [gap with { Noticed = now.AddDays(-1) }], GapCount = 1 }));
        Assert.Equal("Notice table-error-rows", With(running with { ErrorRows = 5 }));
        Assert.Equal("Warning table-error-rows", With(running with { ErrorRows = 6 }));
    }

    [Fact]
    public void A_silent_voter_that_is_no_broker_is_named()
    {
        Evidence evidence = Of([]);
        var quorum = new QuorumDescription(
            1,
            1,
            10,
            [new(1, default, 10, -1, NowMs), new(2, default, 10, NowMs, NowMs), new(9, default, 5, NowMs - 60_000, 0)],
            []
        );
        Finding finding = Assert.Single(Doctor.Diagnose(evidence with { Status = evidence.Status with { Quorum = quorum } }).Findings);
        Assert.Equal((RuleNames.VoterMissing, Subject.Broker(9)), (finding.Rule, finding.Subject));
    }

    [Fact]
    public void A_transaction_that_no_coordinator_knows_is_checked_before_it_is_aborted()
    {
        Evidence evidence = Of([]) with
        {
            Partitions = new Dictionary<TopicPartition, WatchedPartition> { [Orders] = new(0, 50) { HeldAt = 42 } },
            Transactions = [new LastingTransaction(null, 7, NowMs - 600_000, [Orders])],
        };
        Assert.Equal(
            ["moldau transaction find-hanging orders --idle 20", "moldau transaction abort orders --partition 0 --start-offset 42"],
            Visit.CommandsOf(Assert.Single(Doctor.Diagnose(evidence).Findings))
        );
    }

    [Theory]
    [InlineData(60_000, true)]
    [InlineData(301_000, false)]
    public void An_open_transaction_without_a_waiting_group_fails_the_examination_after_five_minutes(long ageMs, bool isHealthy)
    {
        var open = new LastingTransaction("pay-7", 7, NowMs - ageMs, [Orders]) { Timeout = TimeSpan.FromMinutes(15) };
        Assert.Equal(isHealthy, Doctor.Diagnose(Of([]) with { Transactions = [open] }).IsHealthy);
    }

    [Fact]
    public void A_broker_that_has_not_got_its_leaderships_back_is_named()
    {
        Evidence evidence = Of([new(0, ErrorCode.None, 1, 1, [2, 1], [1, 2], [])]) with { Plan = new([], [], []) };
        Assert.Equal(["moldau topic elect"], Visit.CommandsOf(Assert.Single(Doctor.Diagnose(evidence).Findings)));
    }

    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(3, 3, false)]
    [InlineData(3, 7, true)]
    public void A_deployment_in_which_each_member_leaves_once_is_no_cycle(int members, int departures, bool isReported)
    {
        Finding[] findings = [.. Doctor.Diagnose(WithDepartures(members, departures, closedConnections: departures)).Findings];
        Assert.Equal(isReported, findings.Length > 0);
        Assert.DoesNotContain(findings, static each => each.Text.Contains("max.poll", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_that_leaves_without_a_reason_and_keeps_its_connections_polls_too_rarely() =>
        Assert.Contains("max.poll.interval.ms", Assert.Single(Texts(WithDepartures(1, 3, closedConnections: 1))), StringComparison.Ordinal);

    [Theory]
    [InlineData(ErrorCode.None, 0, 1, "a disk of broker 1 is full.", "Enlarge the volume")]
    [InlineData(ErrorCode.KafkaStorageError, 500, 1, "a disk of broker 1 has failed", "Repair or replace the disk")]
    [InlineData(ErrorCode.None, 500, 3000, "a disk of broker 1 is slow", "Check the disk")]
    [InlineData(ErrorCode.None, 500, 1, "a disk of broker 1 was full or did not answer for 2 s", "The log of that broker")]
    public void A_storage_error_is_explained_by_the_disk(ErrorCode state, long free, double flushMs, string reason, string remedy)
    {
        var client = new ClientActivity(Shop) { Refusals = [new("orders", "KAFKA_STORAGE_ERROR", 7, NowMs)] };
        NodeReport[] reports =
        [
            new()
            {
                Node = 1,
                NowMs = NowMs,
                Clients = [client],
                Gauges = [new(NodeGauge.FlushMs, "", flushMs)],
            },
            new()
            {
                Node = 2,
                NowMs = NowMs,
                Gauges = [new(NodeGauge.FlushMs, "", 3000)],
            },
        ];
        Evidence evidence = Of([], new LogDirDescription("/data", state, 1000, free, [])) with
        {
            Insight = new ClusterInsight(reports, []),
        };
        Finding finding = Assert.Single(Doctor.Diagnose(evidence).Findings, static each => each.Rule == RuleNames.RecordsRefused);
        Assert.Contains($"KAFKA_STORAGE_ERROR: {reason}", finding.Text, StringComparison.Ordinal);
        Assert.StartsWith(remedy, Assert.Single(finding.Remedies).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("max.message.bytes", "MESSAGE_TOO_LARGE", "2000", true)]
    [InlineData("max.message.bytes", "MESSAGE_TOO_LARGE", "1999", false)]
    [InlineData("max.message.bytes", "MESSAGE_TOO_LARGE", null, false)]
    [InlineData("segment.bytes", "RECORD_LIST_TOO_LARGE", "2000", true)]
    public void A_limit_that_admits_the_refused_batch_by_now_is_not_raised_again(string key, string error, string? value, bool isRaised)
    {
        var refusal = new RecordRefusal("orders", error, 1, NowMs)
        {
            Bytes = 2000,
            Setting = key,
            Limit = "1000",
        };
        var report = new NodeReport
        {
            Node = 1,
            NowMs = NowMs,
            Clients = [new(Shop) { Refusals = [refusal] }],
        };
        Dictionary<(string, string), string> settings = [];
        if (value is not null)
            settings[("orders", key)] = value;
        Evidence evidence = Of([]) with { Insight = new ClusterInsight([report], []), Settings = settings };

        Finding finding = Assert.Single(Doctor.Diagnose(evidence).Findings);
        string[] commands = isRaised ? [] : [$"moldau topic alter orders --config {key}=4000"];
        Assert.Equal(commands, Visit.CommandsOf(finding));
        Assert.Equal(isRaised, Assert.Single(finding.Remedies).Text.StartsWith("The limit has been raised", StringComparison.Ordinal));
        // The doctor reads only these configs from a cluster.
        Assert.Contains(key, TopicKeys.All);
    }

    [Fact]
    public void Schema_registries_may_share_their_transactional_id()
    {
        var fenced = new ClusterEvent
        {
            Kind = EventCatalog.ProducerFenced.Name,
            SubjectType = SubjectTypes.Transaction,
            Subject = "moldau-schema-registry",
            Count = 50,
            LastMs = NowMs,
        };
        var report = new NodeReport
        {
            Node = 1,
            NowMs = NowMs,
            Events = [fenced],
        };
        Assert.Empty(Doctor.Diagnose(Of([]) with { Insight = new ClusterInsight([report], []) }).Findings);
    }

    [Theory]
    [InlineData(5, "pay-7", false)]
    [InlineData(3, "pay-7", false)]
    [InlineData(2, "pay-7", true)]
    [InlineData(5, "other", true)]
    public void A_producer_that_its_own_timeouts_have_fenced_is_not_said_to_share_its_id(int timeouts, string timedOut, bool isShared)
    {
        static ClusterEvent Event(EventKind kind, string id, int count) =>
            new()
            {
                Node = 1,
                Kind = kind.Name,
                SubjectType = kind.SubjectType,
                Subject = id,
                Count = count,
                LastMs = NowMs,
            };

        var report = new NodeReport
        {
            Node = 1,
            NowMs = NowMs,
            Events = [Event(EventCatalog.TransactionTimedOut, timedOut, timeouts), Event(EventCatalog.ProducerFenced, "pay-7", 5)],
        };
        ILookup<bool, Finding> byAdvice = Doctor
            .Diagnose(Of([]) with { Insight = new ClusterInsight([report], []) })
            .Findings.ToLookup(static each => each.Remedies[0].Text.Contains("share this transactional.id", StringComparison.Ordinal));
        Assert.Equal(isShared, byAdvice.Contains(true));
        Assert.Contains("transaction.timeout.ms", Assert.Single(byAdvice[false]).Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_is_named_with_the_topic_that_it_waits_for()
    {
        var client = new ClientActivity(Shop)
        {
            Connections = 1,
            Errors = [new("Metadata", "UNKNOWN_TOPIC_OR_PARTITION", 50, NowMs) { Subject = "topic ordres" }],
        };
        var insight = new ClusterInsight(
            [
                new NodeReport
                {
                    Node = 1,
                    NowMs = NowMs,
                    Clients = [client],
                },
            ],
            []
        );
        Assert.EndsWith(
            "It has asked for topic ordres.",
            Assert.Single(Texts(Of([]) with { Insight = insight })),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(1, "Start more consumers")]
    [InlineData(3, "End its rebalances first")]
    public void A_slow_group_gets_no_more_members_while_one_keeps_dropping_out(int departures, string remedy)
    {
        Evidence evidence = WithDepartures(1, departures, closedConnections: 1);
        WatchedGroup group = evidence.Groups[0];
        WatchedPosition[] positions =
        [
            .. ((int[])[10, 2]).Select(number => new WatchedPosition(new("orders", number), 0, group.Latest.Members[0])
            {
                IsBehind = true,
                Advance = 1,
                Lag = 9000,
                Seconds = number,
            }),
        ];
        evidence = evidence with
        {
            Groups = [group with { Positions = positions }],
            Partitions = positions.ToDictionary(static each => each.Partition, static _ => new WatchedPartition(0, 9000)),
        };
        Finding slow = Assert.Single(Doctor.Diagnose(evidence).Findings, static each => each.Rule == RuleNames.GroupSlow);
        Assert.Contains("behind on orders-2, orders-10:", slow.Text, StringComparison.Ordinal);
        Assert.StartsWith(remedy, slow.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void People_are_not_shown_the_remedies_of_the_finding_before_again()
    {
        static Finding About(string topic) =>
            new("rule", Severity.Warning, Subject.Cluster, "", [new("Look.", ShellCommand.Of("topic describe", topic)), new("Or wait.")]);

        var diagnosis = new Diagnosis([About("a"), About("a"), About("b")], []);
        Assert.Equal(
            ["Look. Or wait.", "The same helps as for the finding above.", "Look."],
            diagnosis.Shown.Select(static finding => string.Join(' ', finding.Remedies.Select(static each => each.Text)))
        );
        Assert.Empty(diagnosis.Omissions);
    }

    private static Evidence WithDepartures(int members, int departures, int closedConnections)
    {
        ClusterEvent Event(EventKind kind) =>
            new()
            {
                Node = 1,
                Kind = kind.Name,
                SubjectType = kind.SubjectType,
                Subject = "billing",
                Fields = new Dictionary<string, string> { [EventField.Client] = "rdkafka", [EventField.Address] = "10.0.0.1" },
                Count = departures,
                FirstMs = NowMs - 40_000,
                LastMs = NowMs - 1000,
            };
        var client = new ClientActivity(new ClientIdentity("alice", "rdkafka", "10.0.0.1", "librdkafka", "2"))
        {
            Connections = members,
            Requests = new RequestFlow { Connects = members + closedConnections },
        };
        var report = new NodeReport
        {
            Node = 1,
            NowMs = NowMs,
            Events = [Event(EventCatalog.MemberLeft), Event(EventCatalog.MemberJoined)],
            Clients = [client],
        };
        MemberDescription[] all =
        [
            .. Enumerable
                .Range(0, members)
                .Select(static i => new MemberDescription($"m{i}", null, "rdkafka", "/10.0.0.1", [new("orders", i)])),
        ];
        return Of([]) with
        {
            Insight = new ClusterInsight([report], []),
            Groups = [new WatchedGroup([new GroupDescription("billing", ErrorCode.None, "Stable", "consumer", "range", 1, all)], [], 3)],
        };
    }

    private static string[] Texts(Evidence evidence) => [.. Doctor.Diagnose(evidence).Findings.Select(static each => each.Text)];

    // Two brokers, of which the first has the directories.
    internal static Evidence Of(PartitionMetadata[] partitions, params LogDirDescription[] directories)
    {
        var view = new ClusterView(
            new ClusterDescription("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092)]),
            [new TopicMetadata("orders", default, ErrorCode.None, false, partitions)],
            new Dictionary<int, IReadOnlyList<LogDirDescription>> { [1] = directories, [2] = [] },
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
