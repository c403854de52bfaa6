using System.Net;
using Moldau.Client;
using Moldau.Client.Producing;

namespace Moldau.Web.Tests;

/// <summary>Shows who uses a cluster, and what has happened in it.</summary>
public sealed class InsightPageTests
{
    private const string Topic = "orders",
        Shop = "shop <1>";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_is_listed_with_its_topics_and_its_page_says_why_its_records_are_refused()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync();
        await using KafkaClient client = await WriteAsync(cluster);

        string page = await cluster.Browser.UntilAsync($"clients?topic={Topic}", Shop);
        string[] row = Assert.Single(PageText.Rows(page));
        Assert.Equal((Shop, "ANONYMOUS", "127.0.0.1", Topic), (row[0], row[1], row[2], row[^1]));
        Assert.Empty(PageText.Rows(await cluster.Browser.PageAsync("clients?user=alice")));
        await cluster.Browser.UntilAsync(PageText.LinkTo(page, "shop &lt;1&gt;"), "MESSAGE_TOO_LARGEmax.message.bytes1000");
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Browser.OpenAsync("client?id=nobody")).Status);
    }

    [Theory]
    [InlineData("?q=orders", "records-refused topic-created")]
    [InlineData("?q=shop", "records-refused")]
    [InlineData("?warnings=1", "records-refused")]
    [InlineData("?q=ord*&kind=topic-created", "topic-created")]
    [InlineData("?q=other", "")]
    public async Task Events_are_selected_and_the_newest_comes_first(string query, string kinds)
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync();
        await using KafkaClient client = await WriteAsync(cluster);
        await cluster.Browser.UntilAsync($"events{query}", page =>
            string.Join(' ', PageText.Rows(page).Select(static row => row[1])) == kinds
        );
    }

    // Writes one record that is stored, and one that is refused.
    private static async Task<KafkaClient> WriteAsync(EmbeddedCluster cluster)
    {
        await cluster.Kafka.CreateTopicAsync(Topic, configuration: new Dictionary<string, string> { ["max.message.bytes"] = "1000" });
        await cluster.Kafka.AdvanceAsync(TimeSpan.FromSeconds(1));
        KafkaClient client = KafkaClient.Create(ClientOptions.For(cluster.Kafka.BootstrapServers) with { ClientId = Shop });
        await using var producer = new Producer(client);
        await producer.ProduceAsync(new ProducerRecord(Topic, new byte[10]), Cancellation);
        byte[] large = new byte[2000];
        new Random(1).NextBytes(large);
        await Assert.ThrowsAnyAsync<KafkaException>(async () =>
            await producer.ProduceAsync(new ProducerRecord(Topic, large), Cancellation)
        );
        return client;
    }
}
