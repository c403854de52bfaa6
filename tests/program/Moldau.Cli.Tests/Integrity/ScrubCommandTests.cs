using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Recovery.Starting;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Cli.Fixtures.Tiering;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Operations.Integrity;
using Moldau.Processes;
using Moldau.Replication.Holding;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Visitors;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Damages the files of running nodes, and tests what an operator then sees and can do.</summary>
public sealed class ScrubCommandTests(MoldauCli cli)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Damage_on_the_leader_is_reported_as_repaired_with_node_file_and_offsets()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await FillAsync(ward, [1, 2]);
        string segment = SegmentOf(ward, 1);
        Corruption.FlipInBatch(segment, 1);

        JsonElement result = await cli.JsonAsync("cluster", "scrub", "--bootstrap", ward.Bootstrap);
        Assert.Equal(
            ["complete", "complete"],
            result.GetProperty("passes").EnumerateArray().Select(static each => $"{each.GetProperty("scrub")}")
        );
        Assert.Equal(
            await File.ReadAllBytesAsync(SegmentOf(ward, 2), Visit.Cancellation),
            await File.ReadAllBytesAsync(segment, Visit.Cancellation)
        );
        Assert.Equal($"1 repaired 10 19 {segment}", Summary(Assert.Single(result.GetProperty("damage").EnumerateArray())));
        (_, Diagnosis diagnosis) = await Visit.ExpectAsync(
            ward.Bootstrap,
            RuleNames.DamageRepaired,
            ["Broker 1", segment, "offsets 10 to 19", "repaired from broker 2"]
        );
        Assert.True(diagnosis.IsHealthy);

        ClusterInsight insight = await ReadAsync(ward);
        Assert.Equal(["damage-found", "damage-repaired"], KindsAbout(insight, segment));
        Assert.Contains("moldau_damage_repaired_total{type=\"range\"} 1\n", insight.Reports[0].Metrics, StringComparison.Ordinal);
        Assert.Contains("moldau_scrub_age_seconds{logDirectory=", insight.Reports[0].Metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_without_a_copy_stay_an_alarm_until_their_gap_is_accepted_on_each_replica()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await FillAsync(ward, [1, 2]);
        Corruption.FlipInBatch(SegmentOf(ward, 1), 1);
        Corruption.FlipInBatch(SegmentOf(ward, 2), 1);

        Finished scrubbed = await cli.RunAsync("cluster", "scrub", "--bootstrap", ward.Bootstrap);
        Assert.Equal(1, scrubbed.ExitCode);
        Assert.Contains($"2\tlost\torders\t0\t10\t19\t{SegmentOf(ward, 2)}", scrubbed.Output, StringComparison.Ordinal);
        (Finding lost, _) = await Visit.ExpectAsync(
            ward.Bootstrap,
            RuleNames.RecordsLost,
            ["offsets 10 to 19", SegmentOf(ward, 1), SegmentOf(ward, 2)]
        );
        Assert.Equal(["moldau topic accept-gap orders:0"], Visit.CommandsOf(lost));
        await using ServerAccess access = Visit.AccessTo(ward.Bootstrap);
        Assert.Contains(
            "broker 1 has 1 damaged range of records, 1 without an intact copy",
            (await ClusterStatus.ReadAsync(access)).Problems
        );

        // Nobody can confirm.
        Assert.Equal(2, (await cli.RunAsync("topic", "accept-gap", "orders:0", "--bootstrap", ward.Bootstrap)).ExitCode);
        Assert.All((await ReadAsync(ward)).Reports, static report =>
            Assert.Contains("moldau_damage_ranges{state=\"lost\"} 1\n", report.Metrics, StringComparison.Ordinal)
        );

        (await cli.RunAsync("topic", "accept-gap", "orders:0", "--yes", "--bootstrap", ward.Bootstrap)).Succeeded();
        Assert.Empty((await ClusterStatus.ReadAsync(access)).Problems);
        Assert.Equal(["damage-found", "records-lost", "gap-accepted"], KindsAbout(await ReadAsync(ward), SegmentOf(ward, 1)));
        (await cli.RunWithInputAsync("record 30\n", "produce", "orders", "--bootstrap", ward.Bootstrap)).Succeeded();
        Finished read = await cli.RunAsync("consume", "orders", "--from", "beginning", "--max", "21", "--bootstrap", ward.Bootstrap);
        Assert.Equal(Enumerable.Range(0, 31).Where(static i => i / 10 != 1).Select(static i => $"record {i}"), read.Succeeded().Lines);
    }

    [Fact]
    public async Task A_lost_object_of_the_tier_is_an_alarm_until_its_gap_is_accepted()
    {
        await using Ward ward = await TieredWard.StartAsync();
        await TieredWard.OffloadAsync(ward, 4);
        string key = ward.Store.Memory.Keys.Single(static each =>
            each.Contains($"/{1:D20}-", StringComparison.Ordinal) && each.EndsWith(".log", StringComparison.Ordinal)
        );
        ward.Store.Memory.Find(key)![200] ^= 1;
        string[] consume = ["consume", "events", "--from", "beginning", "--max", "3", "--bootstrap", ward.Bootstrap];

        Finished failed = await cli.RunAsync(consume);
        Assert.Contains("the broker reports a damaged log", failed.Errors, StringComparison.Ordinal);
        Finished scrubbed = await cli.RunAsync("cluster", "scrub", "--bootstrap", ward.Bootstrap);
        Assert.Equal(1, scrubbed.ExitCode);
        Assert.Contains($"1\tlost\tevents\t0\t1\t1\t{key}", scrubbed.Output, StringComparison.Ordinal);
        (Finding lost, Diagnosis diagnosis) = await Visit.ExpectAsync(
            ward.Bootstrap,
            RuleNames.RecordsLost,
            [$"the object {key}, offset 1"]
        );
        Assert.Equal(["moldau cluster scrub", "moldau topic accept-gap events:0"], Visit.CommandsOf(lost));
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule == RuleNames.TierReadsFail);

        (await cli.RunAsync("topic", "accept-gap", "events:0", "--yes", "--bootstrap", ward.Bootstrap)).Succeeded();
        Assert.Equal(["damage-found", "records-lost", "gap-accepted"], KindsAbout(await ReadAsync(ward), key));
        Assert.Equal(
            ["record 0.", "record 2.", "record 3."],
            (await cli.RunAsync(consume)).Succeeded().Lines.Select(static each => each.Trim())
        );
    }

    [Fact]
    public async Task A_gap_is_refused_while_a_replica_is_down_unless_it_is_forced()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await FillAsync(ward, [1, 2]);
        await ward.Nodes.StopAsync(2);
        Corruption.FlipInBatch(SegmentOf(ward, 1), 1);

        Finished scrubbed = await cli.RunAsync("cluster", "scrub", "--bootstrap", ward.Bootstrap);
        Assert.Equal(1, scrubbed.ExitCode);
        Assert.Contains("moldau: broker 2 cannot be asked: down", scrubbed.Errors, StringComparison.Ordinal);
        await Visit.ExpectAsync(ward.Bootstrap, RuleNames.ReplicaDamaged, ["on broker 1", "offsets 10 to 19", "waits: broker 2"]);

        Finished refused = await cli.RunAsync("topic", "accept-gap", "orders", "--yes", "--bootstrap", ward.Bootstrap);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("an intact copy may still exist", refused.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain((await ReadAsync(ward)).Events, static each => each.Is(EventCatalog.GapRequested));

        (await cli.RunAsync("topic", "accept-gap", "orders", "--yes", "--force", "--bootstrap", ward.Bootstrap)).Succeeded();
        ClusterInsight insight = await ReadAsync(ward);
        Assert.Equal(DamageStates.Accepted, Assert.Single(ClusterIntegrity.Of(insight).Damage).Entry.State);
        Assert.Equal(
            "moldau-cli",
            Assert.Single(insight.Events, static each => each.Is(EventCatalog.GapRequested)).Text(EventField.Client)
        );
    }

    [Fact]
    public async Task Held_partitions_are_one_critical_finding_with_their_remedy()
    {
        await using Ward ward = await Ward.StartAsync(1);
        var report = new HoldReport(ward.Nodes.Find(1)!.Context.Damage, NullLogger.Instance);
        HeldPartition Held(int number) =>
            new(new("orders", number), "/data", new(Hold.ForOperator, "1a"), "it is old", [], HasOthers: false);
        report.Add([Held(0), Held(1)]);

        (Finding finding, _) = await Visit.ExpectAsync(ward.Bootstrap, RuleNames.PartitionHeld, ["orders-0, orders-1", "it is old"]);

        Assert.Equal(Severity.Critical, finding.Severity);
        Assert.Contains("moldau.recovery.accept.loss=orders-0@1a", Assert.Single(finding.Remedies).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_file_stays_visible_until_it_is_repaired_or_forgotten()
    {
        await using Ward ward = await Ward.StartAsync(1);
        Broker.Recovery.DamageTable table = ward.Nodes.Find(1)!.Context.Damage;
        table.Report(new("/data/journal", "an entry is lost", IsRepaired: false, "the others are replayed"));
        table.Report(new("/data/snapshot", "it is short", IsRepaired: false, "it is fetched"));
        table.Report(new("/data/snapshot", "it is short", IsRepaired: true, "it was fetched"));

        (Finding finding, _) = await Visit.ExpectAsync(ward.Bootstrap, RuleNames.FileDamaged, ["/data/journal", "an entry is lost"]);
        ClusterInsight insight = await ReadAsync(ward);
        Assert.Contains("moldau_damage_files 1\n", insight.Reports[0].Metrics, StringComparison.Ordinal);
        Assert.Contains("moldau_damage_found_total{type=\"file\"} 2\n", insight.Reports[0].Metrics, StringComparison.Ordinal);
        await using ServerAccess access = Visit.AccessTo(ward.Bootstrap);
        Assert.Equal(["broker 1 has not repaired 1 damaged file, such as /data/journal"], (await ClusterStatus.ReadAsync(access)).Problems);
        var html = new Html();
        IntegrityFigures.Write(html, insight);
        Assert.Equal(
            ["damaged /data/journal", "repaired /data/snapshot"],
            PageText
                .Rows(Encoding.UTF8.GetString(html.Take()))
                .Where(static row => row.Length > 6)
                .Select(static row => $"{row[1]} {row[6]}")
        );

        (await cli.RunAsync([.. finding.Remedies[0].Command!.Arguments, "--bootstrap", ward.Bootstrap])).Succeeded();
        Assert.DoesNotContain(ClusterIntegrity.Of(await ReadAsync(ward)).Damage, static each => each.Entry.IsOpen);
    }

    [Fact]
    public async Task Orders_need_Alter_on_the_cluster_and_their_refusal_is_audited()
    {
        string audit = cli.PathOf(MoldauCli.NewName("audit"));
        await using Ward ward = await Ward.StartAsync(1, (_, _) =>
            [
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found=true",
                $"moldau.audit.file={audit}",
            ]
        );
        Assert.Equal("INVALID_REQUEST", Assert.Single((await OrderAsync(ward, new())).Silent).Detail);
        Assert.Equal("INVALID_REQUEST", Assert.Single((await OrderAsync(ward, new() { Gap = new("orders", 0, 5, 5) })).Silent).Detail);
        (await cli.RunAsync("acl", "add", "ANONYMOUS", "describe,cluster-action", "cluster", "--bootstrap", ward.Bootstrap)).Succeeded();
        await Visit.UntilAsync(async () => (await OrderAsync(ward, new())).Silent[0].Cause == SilenceCause.Forbidden);

        foreach (IntegrityOrder order in (IntegrityOrder[])[new() { Scrub = new() }, new() { Gap = new("orders", 0, 0, 10) }])
            Assert.Equal(SilenceCause.Forbidden, Assert.Single((await OrderAsync(ward, order)).Silent).Cause);
        Assert.Equal(0, Assert.Single((await OrderAsync(ward, null)).Reports[1].Passes).Number);
        await Visit.UntilAsync(async () =>
            File.Exists(audit)
            && (await File.ReadAllTextAsync(audit, Visit.Cancellation)).Contains("\"alter\"", StringComparison.OrdinalIgnoreCase)
        );
    }

    [Fact]
    public async Task Both_commands_say_that_Apache_Kafka_has_no_such_thing()
    {
        await using Ward ward = await Ward.StartAsync(1, isKafka: true);
        await FillAsync(ward, [1]);
        foreach (
            string[] command in (string[][])
                [
                    ["cluster", "scrub"],
                    ["topic", "accept-gap", "orders", "--yes"],
                ]
        )
        {
            Finished run = await cli.RunAsync([.. command, "--bootstrap", ward.Bootstrap]);
            Assert.Equal(
                (1, "", "moldau: broker 1 neither scrubs nor repairs its logs: Apache Kafka and earlier releases of Moldau cannot"),
                (run.ExitCode, run.Output, run.Errors.TrimEnd())
            );
        }
    }

    // Three batches of ten records.
    private static async Task FillAsync(Ward ward, int[] replicas)
    {
        await ward.CreateAsync("orders", [replicas]);
        await using var producer = new Producer(ward.Client, new ProducerOptions { Linger = Patience });
        for (int i = 0; i < 30; i++)
        {
            await producer.EnqueueAsync(new ProducerRecord("orders", Application.Bytes($"record {i}")), Visit.Cancellation);
            if (i % 10 == 9)
                await producer.FlushAsync(Visit.Cancellation);
        }
    }

    private static string SegmentOf(Ward ward, int node) => Corruption.Segments(ward.DataFolderOf(node), "orders-0")[0];

    private static string Summary(JsonElement row) =>
        string.Join(' ', ((string[])["node", "state", "firstOffset", "lastOffset", "file"]).Select(name => row.GetProperty(name)));

    private static IEnumerable<string> KindsAbout(ClusterInsight insight, string file) =>
        insight.Events.Where(each => each.Text(EventField.File) == file).Select(static each => each.Kind);

    private static async Task<ClusterInsight> ReadAsync(Ward ward)
    {
        await using ServerAccess access = Visit.AccessTo(ward.Bootstrap);
        return await InsightReader.ReadAsync(access, InsightParts.All, Patience);
    }

    private static async Task<ClusterIntegrity> OrderAsync(Ward ward, IntegrityOrder? order)
    {
        await using ServerAccess access = Visit.AccessTo(ward.Bootstrap);
        await access.Admin.Topics.ListAsync(Visit.Cancellation);
        ClusterDescription cluster = await access.Admin.Cluster.DescribeAsync(Visit.Cancellation);
        return await ClusterIntegrity.AskAsync(access, cluster, [1], order, Patience);
    }
}
