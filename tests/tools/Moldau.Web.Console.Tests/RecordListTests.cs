using System.Text;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Protocol.Batches;
using Moldau.Web.Visitors;

namespace Moldau.Web.Tests;

/// <summary>Follows a topic with the live tail, and shows headers and JSON.</summary>
public abstract class RecordListTests(ClusterSource clusters)
{
    private const string Topic = "orders";

    [Fact]
    public async Task Each_page_of_the_tail_has_the_selected_records_that_are_new()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic, partitions: 2);
        await WriteAsync("order 1", 0);
        string next = $"tail?topic={Topic}&q=order";

        Assert.Equal(["order 1"], await FollowAsync());
        Assert.Empty(await FollowAsync());
        await WriteAsync("order 2", 1);
        await WriteAsync("other", 0);
        await WriteAsync("order 3", 0);
        Assert.Equal(["order 2", "order 3"], (await FollowAsync()).Order());
        Assert.Empty(await FollowAsync());

        Task WriteAsync(string value, int partition) =>
            cluster.ProduceAsync(new ProducerRecord(Topic, Encoding.UTF8.GetBytes(value)) { Partition = partition });

        async Task<string[]> FollowAsync()
        {
            string page = await cluster.Browser.PageAsync(next);
            next = PageText.LinkTo(page, "Newer records");
            return [.. PageText.Rows(page).Select(static row => row[4])];
        }
    }

    [Fact]
    public async Task The_tail_of_a_busy_topic_shows_the_newest_records_and_counts_the_others()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        string next = PageText.LinkTo(await cluster.Browser.PageAsync($"tail?topic={Topic}"), "Newer records");
        for (int i = 0; i < 130; i++)
            await cluster.ProduceAsync(Topic, null, $"{i}");

        string[][] rows = PageText.Rows(await cluster.Browser.PageAsync(next));
        Assert.Equal(Enumerable.Range(30, 100).Reverse().Select(static i => $"{i}"), rows[..^1].Select(static row => row[4]));
        Assert.Equal(["Up to 30 records came too fast to be shown."], rows[^1]);
    }

    [Fact]
    public async Task A_suggested_field_becomes_a_column_of_the_list_and_of_its_tail()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await cluster.ProduceAsync(Topic, "1", """{"total":12.50,"customer":{"city":"<Brno>"}}""");

        string list = await cluster.Browser.PageAsync($"records?topic={Topic}");
        foreach (string field in (string[])["customer.city", "total"])
            list = await cluster.Browser.PageAsync($"records{PageText.LinkTo(list, field)}");
        Assert.Equal(["1", "<Brno>", "12.50"], PageText.Rows(list)[0][3..6]);
        Assert.Equal(["1", "<Brno>", "12.50"], PageText.Rows(await cluster.Browser.PageAsync(PageText.LinkTo(list, "Live tail")))[0][3..6]);
    }

    [Fact]
    public async Task A_list_has_headers_and_coloured_JSON_and_the_page_of_a_record_folds_it()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        RecordHeader[] headers = [.. Enumerable.Range(0, 8).Select(static i => new RecordHeader($"h{i}", "<b>"u8.ToArray()))];
        await cluster.ProduceAsync(new ProducerRecord(Topic, """{"lines":[1]}"""u8.ToArray()) { Headers = headers });

        string list = await cluster.Browser.PageAsync($"records?topic={Topic}");
        Assert.Equal("h0: <b>h1: <b>h2: <b>h3: <b>h4: <b>h5: <b>and 2 more", PageText.Rows(list)[0][5]);
        Assert.Contains("<span class=\"j-name\">&quot;lines&quot;</span>", list, StringComparison.Ordinal);
        Assert.Contains(
            "<details open><summary class=\"array\">",
            await cluster.Browser.PageAsync($"record?topic={Topic}&offset=0"),
            StringComparison.Ordinal
        );
    }

    /// <summary>Adds a test that counts connections, which Apache Kafka does not report.</summary>
    public sealed class OnMoldau() : RecordListTests(new NewMoldau())
    {
        [Fact]
        public async Task The_polls_of_a_tail_share_their_connections()
        {
            await using EmbeddedCluster cluster = await EmbeddedCluster.StartWithoutTimeoutsAsync(new ConsoleOptions { Wait = null });
            await using var observer = new ServerAccess(
                EmbeddedCluster.WithoutTimeouts(cluster.Kafka.BootstrapServers),
                TimeProvider.System,
                TestContext.Current.CancellationToken
            );
            await cluster.Kafka.CreateTopicAsync(Topic);
            string next = $"tail?topic={Topic}";

            await PollAsync();
            double before = await ConnectsAsync();
            for (int i = 0; i < 40; i++)
                await PollAsync();

            // The charts of the console may connect meanwhile, also to each broker for its report.
            Assert.InRange(await ConnectsAsync() - before, 0, 9);

            async Task PollAsync()
            {
                await cluster.Kafka.ProduceAsync(Topic, null, "order");
                string page = await cluster.Browser.PageAsync(next);
                Assert.Single(PageText.Rows(page));
                next = PageText.LinkTo(page, "Newer records");
            }

            async Task<double> ConnectsAsync() =>
                (await InsightReader.ReadAsync(observer, InsightParts.All, observer.Timeout))
                    .Clients.Single(static client => client.Identity.ClientId == "moldau-console")
                    .Requests.Connects;
        }
    }

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : RecordListTests(kafka);
}
