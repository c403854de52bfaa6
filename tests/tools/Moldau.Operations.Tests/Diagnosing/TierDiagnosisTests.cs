using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;
using static Moldau.Cli.Fixtures.Tiering.TieredWard;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Causes incidents of tiered storage.</summary>
[Trait("category", "full")]
public sealed class TierDiagnosisTests
{
    private const string Down = "the object store is down";

    [Fact]
    public async Task Failing_copies_are_found_with_their_cause_and_a_healthy_tier_has_no_finding()
    {
        await using Ward ward = await StartAsync();
        await OffloadAsync(ward, 3);
        Diagnosis healthy = await ExamineAsync(ward.Bootstrap);
        Assert.Empty(healthy.Findings);
        Assert.Empty(healthy.Gaps);

        ward.Store.IsDown = true;
        await WriteAsync(ward, 3, 3);
        await ExpectAsync(
            ward.Bootstrap,
            RuleNames.TierBehind,
            ["events-0 wait on broker 1", "memory://store", Down, "of broker 1 is full in"]
        );
        await using ServerAccess cluster = AccessTo(ward.Bootstrap);
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, InsightParts.All, cluster.Timeout);
        ClusterEvent failure = Assert.Single(insight.Events, static each => each.Is(EventCatalog.TierFailed));
        Assert.Matches($"^Copying to tiered storage failed for events-0, .*{Down}", failure.Message);
        Assert.Equal("Copying to the tier", failure.Text(EventField.Work));
        Assert.Matches("remotecopyerrors_total{topic=\"events\"} [1-9]", insight.Reports[0].Metrics);

        ward.Store.IsDown = false;
        await UntilAsync(async () => await OffsetAsync(ward, OffsetSpec.EarliestPendingUpload) == 5);
        Assert.Empty((await ExamineAsync(ward.Bootstrap)).Findings);
    }

    [Fact]
    public async Task A_quota_below_the_rate_of_writes_is_named()
    {
        const string Key = "remote.log.manager.copy.max.bytes.per.second";
        await using Ward ward = await StartAsync(settings: [$"{Key}=1", "remote.log.manager.copy.quota.window.num=1000"]);
        await WriteAsync(ward, 0, 5);
        (Finding finding, _) = await ExpectAsync(ward.Bootstrap, RuleNames.TierBehind, [$"limited to 1 byte/s ({Key})"]);
        Assert.StartsWith($"moldau config set cluster {Key}=", Assert.Single(CommandsOf(finding)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_that_waits_for_a_dead_store_is_not_called_stuck()
    {
        await using Ward ward = await StartAsync();
        await OffloadAsync(ward, 3);
        ward.Store.IsDown = true;
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(Events, 0)], Cancellation);
        await using Application reader = Application.Reading(
            ward.Bootstrap,
            "reader",
            "events",
            Application.InGroup("billing"),
            static (_, _, _) => Task.CompletedTask
        );
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.TierReadsFail,
            ["events has", "group billing", Down]
        );
        Assert.Equal(Severity.Critical, finding.Severity);
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule == RuleNames.GroupStuck);
    }

    [Fact]
    public async Task A_new_replica_that_waits_for_the_store_is_named()
    {
        await using Ward ward = await StartAsync(nodes: 2);
        await OffloadAsync(ward, 3);
        ward.Store.IsDown = true;
        await ward.Client.Admin.Replicas.ReassignAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>?> { [Events] = [1, 2] },
            cancellation: Cancellation
        );
        await ExpectAsync(ward.Bootstrap, RuleNames.TierReplicaWaits, ["Broker 2 cannot get in sync with events-0", Down]);
    }

    [Fact]
    public async Task Deletions_that_fail_are_found()
    {
        await using Ward ward = await StartAsync();
        await OffloadAsync(ward, 3);
        ward.Store.IsDown = true;
        await SetAsync(ward, "events", "retention.bytes", "1");
        await ExpectAsync(ward.Bootstrap, RuleNames.TierFailing, ["Deleting from tiered storage failed for events-0", Down]);
    }

    [Fact]
    public async Task A_broker_without_a_store_and_metadata_at_risk_are_found()
    {
        const string Metadata = "__remote_log_metadata";
        await using Ward ward = await Ward.StartAsync(2, static (_, id) =>
            id == 1 ? [Ward.WithStore, .. Hurried, "rlmm.config.remote.log.metadata.topic.replication.factor=1"] : []
        );
        await CreateAsync(ward, 1, 2);
        await ExpectAsync(ward.Bootstrap, RuleNames.StoreMissing, ["Broker 2 has no object store", "events-0"]);
        await using ServerAccess cluster = AccessTo(ward.Bootstrap);
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, InsightParts.Events, cluster.Timeout);
        Assert.Equal(2, Assert.Single(insight.Events, static each => each.Is(EventCatalog.StoreMissing)).Node);

        (_, Diagnosis diagnosis) = await ExpectAsync(ward.Bootstrap, RuleNames.TierMetadata, ["has 1 replica"]);
        Assert.Single(diagnosis.About(Subject.Topic(Metadata)));
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule == RuleNames.PartitionsUnhealthy);
        await SetAsync(ward, Metadata, "retention.ms", "60000");
        (Finding retention, _) = await ExpectAsync(ward.Bootstrap, RuleNames.TierMetadata, ["retention.ms=60000"]);
        Assert.Equal(Severity.Critical, retention.Severity);
        Assert.Equal([$"moldau topic alter {Metadata} --config retention.ms=-1"], CommandsOf(retention));
        await ExpectKnownAsync(ward.Bootstrap, RuleNames.TierMetadata, Metadata);
        await ward.CreateAsync("led", [.. Enumerable.Repeat<int[]>([2], 1)], ("remote.storage.enable", "true"));
        await ExpectKnownAsync(ward.Bootstrap, RuleNames.StoreMissing, "such as led");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retention_counts_what_is_in_the_store_and_a_full_disk_is_not_relieved_by_deleting_it(bool isKafka)
    {
        await using Ward ward = await StartAsync(isKafka: isKafka);
        await OffloadAsync(ward, 9);
        await SetAsync(ward, "events", "retention.bytes", "20000");
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(Events, 0)], Cancellation);
        ward.Disks[0].Free = AilingDisk.Size / 10;
        await ExpectAsync(ward.Bootstrap, RuleNames.GroupRetention, ["has not read about 18.2 KiB"]);
        (Finding disk, _) = await ExpectAsync(ward.Bootstrap, RuleNames.DiskFilling, []);
        Assert.Contains("local.retention.ms", disk.Remedies[1].Text, StringComparison.Ordinal);
    }

    private static Task SetAsync(Ward ward, string topic, string key, string value) =>
        ward.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, topic),
            [new ConfigChange(key, ConfigOperation.Set, value)],
            cancellation: Cancellation
        );
}
