using System.Net;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Web.Tests;

/// <summary>Shows brokers, reassignments, topics and groups.</summary>
public abstract class ClusterPageTests(ClusterSource clusters)
{
    private const string Topic = "orders";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_page_has_the_name_of_the_cluster_and_the_style_its_colour()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync(new ConsoleOptions { Name = "production", Color = "red" });
        foreach (string address in new[] { "topics", "nothing" })
            Assert.Matches("(?s)· production</title>.*<b>production</b>", (await cluster.Browser.OpenAsync(address)).Page);
        Assert.Matches(@"\.cluster \{[^}]*background: #b3261e", await cluster.Browser.PageAsync("console.css"));
        Assert.Contains("#b3261e", await cluster.Browser.PageAsync("icon.svg"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_setting_of_a_broker_is_shown_and_changed()
    {
        const string Setting = "log.retention.ms";
        await using ConsoleCluster cluster = await clusters.StartAsync();
        string page = await cluster.Browser.PageAsync(PageText.LinkTo(await cluster.Browser.PageAsync("brokers"), "1"));
        Assert.Contains("<dt>node.id</dt><dd>1</dd>", page, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Browser.OpenAsync("broker?id=9")).Status);

        Assert.Equal(HttpStatusCode.BadRequest, (await SetAsync("many")).Status);
        Assert.Equal(HttpStatusCode.OK, (await SetAsync("86400001")).Status);
        page = await cluster.Browser.UntilAsync($"broker?id=1&q={Setting}", $"Set at run time for all brokers{Setting}86400001");
        Assert.DoesNotContain("<dt>node.id</dt>", page, StringComparison.Ordinal);

        Task<(HttpStatusCode Status, string Page)> SetAsync(string value) =>
            cluster.Browser.ActAsync("set-broker", ("broker", "1"), ("scope", "all"), ("setting", Setting), ("value", value));
    }

    [Fact]
    public async Task A_topic_shows_its_records_its_rate_and_only_its_own_groups()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster);

        string page = await cluster.Browser.PageAsync($"topic?name={Topic}");
        Assert.Contains("Records 3", PageText.Of(page), StringComparison.Ordinal);
        Assert.Contains("Health healthy", PageText.Of(page), StringComparison.Ordinal);
        Assert.Equal([("billing", "3"), ("archive", "1")], PageText.Rows(page)[..^1].Select(static row => (row[0], row[2])));
        await cluster.Browser.UntilAsync($"topic?name={Topic}", "Records in per second 0");
    }

    [Theory]
    [InlineData("", "billing archive bills")]
    [InlineData("?q=BILL", "billing bills")]
    [InlineData("?q=*s", "bills")]
    [InlineData("?state=stable", "")]
    [InlineData("?state=empty&sort=-group", "bills billing archive")]
    [InlineData("?sort=lag", "bills archive billing")]
    public async Task Groups_are_filtered_and_sorted(string query, string expected)
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster);
        Assert.Equal(expected, string.Join(' ', PageText.Names(await cluster.Browser.PageAsync($"groups{query}"))));
    }

    [Fact]
    public async Task A_header_sorts_numbers_by_value_across_the_pages_of_a_list()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        NewTopic[] topics = [.. Enumerable.Range(0, 100).Select(static i => new NewTopic($"a-{i}", 1)), new("b", 9), new("c", 10)];
        await cluster.Client.Admin.Topics.CreateAsync(topics, cancellation: Cancellation);

        string page = await cluster.Browser.PageAsync("topics");
        Assert.DoesNotContain("c", PageText.Names(page));
        page = await cluster.Browser.PageAsync($"topics{PageText.LinkTo(page, "Partitions")}");
        Assert.Equal(["c", "b"], PageText.Names(page)[..2]);
        page = await cluster.Browser.PageAsync($"topics{PageText.LinkTo(page, "Partitions")}");
        Assert.Equal(["b", "c"], PageText.Names(await cluster.Browser.PageAsync($"topics{PageText.LinkTo(page, "next page")}")));
    }

    [Fact]
    public async Task Each_page_is_shown_whole_or_says_in_words_what_the_cluster_lacks()
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await FillAsync(cluster);
        await cluster.Browser.ActAsync("register-schema", ("subject", "a-value"), ("schema", "\"int\""));
        Dictionary<string, string> queries = new()
        {
            ["/topic"] = $"name={Topic}",
            ["/record"] = $"topic={Topic}&offset=0",
            ["/tail"] = $"topic={Topic}",
            ["/schema"] = "subject=a-value",
            ["/group"] = "id=billing",
            ["/offsets"] = "id=billing&to=end",
            ["/client"] = "id=moldau-console",
            ["/broker"] = "id=1",
            ["/access"] = $"user=bob&operation=read&resource={Topic}",
        };

        foreach (string path in ConsolePages.All.Keys.Except(["/table", "/mirror", "/connector"]))
        {
            string page = await cluster.Browser.PageAsync($"{path[1..]}?{queries.GetValueOrDefault(path)}");
            Assert.DoesNotMatch("cannot be shown|does not answer|UNSUPPORTED_VERSION|INVALID_REQUEST", PageText.Of(page));
        }

        foreach (string path in (string[])["table", "mirror"])
            Assert.Contains($"There is no {path}", (await cluster.Browser.OpenAsync($"{path}?name=a")).Page, StringComparison.Ordinal);
    }

    private static async Task FillAsync(ConsoleCluster cluster)
    {
        await cluster.CreateTopicAsync(Topic);
        await cluster.CreateTopicAsync("other");
        for (int i = 0; i < 3; i++)
            await cluster.ProduceAsync(Topic, null, $"{i}");
        foreach ((string group, string topic, int offset) in new[] { ("billing", Topic, 0), ("archive", Topic, 2), ("bills", "other", 0) })
            await cluster.Client.Admin.Groups.AlterOffsetsAsync(
                group,
                [new CommittedOffset(new TopicPartition(topic, 0), offset)],
                Cancellation
            );
    }

    /// <summary>Adds the tests that stop one of three nodes. The shared Apache Kafka has one broker.</summary>
    public sealed class OnMoldau() : ClusterPageTests(new NewMoldau())
    {
        [Fact]
        public async Task A_broker_that_is_down_stands_out_with_the_topics_and_moves_that_miss_it()
        {
            await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(nodes: 3);
            await cluster.CreateAsync(Topic, [1], [3]);
            await cluster.CreateAsync("moved", [1]);
            Assert.Contains("No partition is being moved", await cluster.Browser.PageAsync("reassignments"), StringComparison.Ordinal);
            await cluster.Kafka.StopNodeAsync(3);
            var move = new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new TopicPartition("moved", 0)] = [3] };
            await cluster.Kafka.Client.Admin.Replicas.ReassignAsync(move, cancellation: Cancellation);

            string page = await cluster.Browser.UntilAsync("brokers", "down");
            Assert.Matches("class=\"text is-bad\"[^>]*>down<", page);
            Assert.Matches("class=\"text is-good\"[^>]*>up<", page);
            await cluster.Browser.UntilAsync("broker?id=3", "It is down");
            await cluster.Browser.UntilAsync("topics", "1 partition without a leader");
            await cluster.Browser.UntilAsync($"topic?name={Topic}", "Health 1 partition without a leader");
            page = await cluster.Browser.UntilAsync("reassignments", "waits for broker 3");
            Assert.Equal(["moved", "0", "1", "3"], Assert.Single(PageText.Rows(page))[..4]);
        }

        [Fact]
        public async Task Groups_and_the_tail_count_what_answers_and_say_that_it_is_not_all()
        {
            await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(nodes: 3);
            await cluster.CreateAsync(Topic, [1], [3]);
            for (int i = 0; i < 105; i++)
                await cluster.Kafka.ProduceAsync(new ProducerRecord(Topic, "an order"u8.ToArray()) { Partition = 0 });
            foreach ((string group, int offset) in new[] { ("behind", 100), ("current", 105) })
                await cluster.Kafka.Client.Admin.Groups.AlterOffsetsAsync(
                    group,
                    [new CommittedOffset(new TopicPartition(Topic, 0), offset), new CommittedOffset(new TopicPartition(Topic, 1), 0)],
                    Cancellation
                );
            await cluster.Kafka.StopNodeAsync(3);

            string page = await cluster.Browser.UntilAsync("groups", static page =>
                PageText.Rows(page) is [["behind", _, "at least 5", ..], ["current", "unknown", "unknown", ..]]
            );
            Assert.Contains($"has no leader, or does not answer: {Topic}.", page, StringComparison.Ordinal);
            await cluster.Browser.UntilAsync("group?id=current", $"has no leader, or does not answer: {Topic}-1.");
            await cluster.Browser.UntilAsync($"tail?topic={Topic}&at=0-0.1-0", "Up to 5 records came too fast");
        }
    }

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : ClusterPageTests(kafka);
}
