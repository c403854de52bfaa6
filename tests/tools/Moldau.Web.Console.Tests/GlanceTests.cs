using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Web.Markup;
using Moldau.Web.Pages;

namespace Moldau.Web.Tests;

/// <summary>Tests what the lists and the tops of pages show at a glance.</summary>
public sealed class GlanceTests
{
    private const string Topic = "orders";

    private static readonly BackupReport Saved = new()
    {
        Store = "s3://bucket/<prod>",
        AgeMs = 4000,
        VerifiedAgoMs = 180_000,
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("delete", "604800000", "-1", "7 days")]
    [InlineData("delete", "86400000", "1073741824", "1 day or 1 GiB")]
    [InlineData("compact,delete", "9000000", "-1", "2.5 h")]
    [InlineData("delete", "7", "-1", "7 ms")]
    [InlineData("delete", "-1", "1024", "1 KiB")]
    [InlineData("delete", "-1", "-1", "unlimited")]
    [InlineData("compact", "1000", "1024", "latest per key")]
    public void Retention_names_the_limits_that_apply(string policy, string ms, string bytes, string expected)
    {
        (string Name, string Value)[] settings = [("cleanup.policy", policy), ("retention.ms", ms), ("retention.bytes", bytes)];
        Assert.Equal(
            expected,
            new TopicPolicy([
                .. settings.Select(static each => new ConfigEntry(
                    each.Name,
                    each.Value,
                    ConfigSource.DynamicTopic,
                    false,
                    false,
                    [],
                    null
                )),
            ])
                .Retention
                .Text
        );
    }

    [Fact]
    public async Task Topics_and_groups_show_policy_traffic_members_and_topics_without_the_internal_ones()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync();
        await cluster.Kafka.CreateTopicAsync(Topic, configuration: new Dictionary<string, string> { ["retention.ms"] = "3600000" });
        foreach (string name in new[] { "_moldau_later", "_schemas", "__mine" })
            await cluster.Kafka.CreateTopicAsync(name);
        byte[] noise = new byte[100_000];
        new Random(1).NextBytes(noise);
        await cluster.Kafka.ProduceAsync(new ProducerRecord(Topic, noise));
        foreach (string group in new[] { "moldau-table-1", "moldau-copy-a-b", "moldau-fans" })
            await cluster.Kafka.Client.Admin.Groups.AlterOffsetsAsync(
                group,
                [new CommittedOffset(new TopicPartition(Topic, 0), 1)],
                Cancellation
            );
        await using var consumer = new Consumer(
            cluster.Kafka.Client,
            new ConsumerOptions
            {
                GroupId = "<b>",
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe([Topic]);
        Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation));

        await cluster.Browser.UntilAsync("topics", static page =>
            PageText.Rows(page)
                is [["__mine", ..], [Topic, _, _, _, _, not ("–" or "0 bytes"), not ("–" or "0 bytes"), "1 h", "delete", "healthy"]]
        );
        Assert.Contains("_moldau_later", PageText.Names(await cluster.Browser.PageAsync("topics?internal=1")));
        Assert.DoesNotContain("_moldau_later", await cluster.Browser.PageAsync("records"), StringComparison.Ordinal);
        string topic = await cluster.Browser.PageAsync($"topic?name={Topic}");
        Assert.Matches(@"(?s)Retention 1 h.*Cleanup policy delete.*Bytes in per second \d.*Bytes out per second \d", PageText.Of(topic));
        Assert.DoesNotContain("moldau-table-1", topic, StringComparison.Ordinal);

        string groups = await cluster.Browser.PageAsync("groups?sort=group");
        Assert.Equal(
            [("<b>", "1", Topic), ("moldau-fans", "0", Topic)],
            PageText.Rows(groups).Select(static row => (row[0], row[5], row[6]))
        );
        Assert.Equal(4, PageText.Rows(await cluster.Browser.PageAsync("groups?internal=1")).Length);

        foreach (string address in new[] { "topics", $"topic?name={Topic}", "group?id=moldau-fans", "broker?id=1", "users", "quotas" })
        {
            string page = await cluster.Browser.PageAsync(address);
            Assert.Matches("</h1><div class=\"actions\">.*?<button[^>]* commandfor", page);
            Assert.Equal(Regex.Count(page, "method=\"post\""), Regex.Count(page, "<dialog[^>]*><h2>[^<]*</h2><form method=\"post\""));
        }

        Assert.Contains("No broker that answers keeps a backup", await cluster.Browser.PageAsync("backup"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_backup_shows_its_ages_and_the_findings_of_the_doctor()
    {
        var points = new PointsReport
        {
            WindowMs = 86_400_000,
            OldestAgeMs = 7_200_000,
            ConsistentAgeMs = 9000,
        };
        string page = BackupOf([], Saved with { Points = points }, Saved);
        Assert.Matches("(?s)is healthy.*state 4 s ago.*point 9 s ago.*point 2 h agowindow: 24 h.*Verified 3 min ago", PageText.Of(page));
        Assert.DoesNotContain("<prod>", page, StringComparison.Ordinal);

        page = BackupOf([], Saved, Saved with { FailedRounds = 3, Failure = "<script>" });
        Assert.Contains("saves nothing of broker 2", page, StringComparison.Ordinal);
        Assert.Equal([("saving", "–"), ("failing", "<script>")], PageText.Rows(page).Select(static row => (row[1], row[^1])));
        Assert.DoesNotContain("<script>", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_backup_is_not_called_healthy_without_the_word_of_each_broker() =>
        Assert.All(
            [
                BackupOf([new SilentNode(2, SilenceCause.NoAnswer)], Saved),
                BackupOf([], Saved, null),
                BackupOf([], Saved with { AgeMs = null }),
            ],
            static page => Assert.DoesNotContain("is healthy", page, StringComparison.Ordinal)
        );

    private static string BackupOf(SilentNode[] silent, params BackupReport?[] backups)
    {
        var html = new Html();
        BackupPage.Write(
            html,
            new ClusterInsight([.. backups.Select(static (each, index) => new NodeReport { Node = index + 1, Backup = each })], silent)
        );
        return Encoding.UTF8.GetString(html.Take());
    }
}
