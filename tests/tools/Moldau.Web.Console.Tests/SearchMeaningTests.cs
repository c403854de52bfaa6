using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;
using Moldau.Operations.Formats;
using Moldau.Processes;

namespace Moldau.Web.Tests;

/// <summary>Searches records, and compares the hits with what was typed.</summary>
public abstract class SearchMeaningTests(ClusterSource clusters)
{
    private const string Topic = "orders",
        Records = $"records?topic={Topic}";

    private static readonly long FirstMs = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Hits_are_in_the_order_of_time_across_partitions_of_any_pace(int seed)
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        var random = new Random(seed);
        // Partition 0 is busy, 1 is quiet, and 2 has no hit at all.
        (int Partition, string Value)[] records =
        [
            .. Enumerable
                .Range(0, 12_000)
                .Select(_ =>
                    random.Next(100) switch
                    {
                        < 2 => (1, "hit"),
                        < 20 => (2, "other"),
                        _ => (0, random.Next(120) == 0 ? "hit" : "other"),
                    }
                ),
        ];
        await FillAsync(cluster, 3, records);
        string[] times =
        [
            .. records.Index().Where(static each => each.Item.Value == "hit").Select(static each => Numbers.Time(FirstMs + each.Index)),
        ];

        Assert.Equal(Enumerable.Reverse(times), await FollowAsync($"{Records}&q=hit", "Older records"));
        Assert.Equal(times, await FollowAsync($"{Records}&q=hit&order=oldest", "Newer records"));

        async Task<List<string>> FollowAsync(string address, string further)
        {
            List<string> listed = [];
            while (true)
            {
                string page = await cluster.Browser.PageAsync(address);
                string[] rows = PageText.Names(page);
                listed.AddRange(rows);
                Assert.Equal(Math.Min(rows.Length, 1), Regex.Count(page, "<table"));
                Assert.Contains($">{Numbers.Of(rows.Length, "hit")}", page, StringComparison.Ordinal);
                if (!page.Contains(further, StringComparison.Ordinal))
                    return listed;
                address = PageText.LinkTo(page, further);
            }
        }
    }

    [Fact]
    public async Task A_search_shows_a_blank_that_was_pasted_with_its_text()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster, 1, [(0, "k7"), (0, "")]);

        foreach (string field in (string[])["q", "key"])
            Assert.Contains("The search is for 'k7␣'", await cluster.Browser.PageAsync($"{Records}&{field}=k7+"), StringComparison.Ordinal);
        Assert.DoesNotContain("The search is for", await cluster.Browser.PageAsync($"{Records}&q=k+7"), StringComparison.Ordinal);
        Assert.Equal(["empty", "k7"], ValuesIn(await cluster.Browser.PageAsync(Records)));
    }

    [Fact]
    public async Task A_start_includes_its_record_and_may_be_a_time_in_milliseconds()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster, 1, [.. Enumerable.Range(0, 5).Select(static i => (0, $"{i}"))]);

        foreach (string start in (string[])["2", $"{FirstMs + 2}", Numbers.Time(FirstMs + 2)])
        {
            string address = $"{Records}&from={Uri.EscapeDataString(start)}",
                page = await cluster.Browser.PageAsync(address);
            Assert.Equal(["2", "1", "0"], ValuesIn(page));
            Assert.Equal(["2", "3", "4"], ValuesIn(await cluster.Browser.PageAsync($"{address}&order=oldest")));
            Assert.Contains(
                start == "2" ? "Records up to offset 2" : $"Records up to the time {Numbers.Time(FirstMs + 2)} UTC",
                page,
                StringComparison.Ordinal
            );
        }

        string[] range = ["consume", Topic, "--from", $"{FirstMs + 1}", "--to", $"{FirstMs + 3}"];
        Assert.Equal(["1", "2"], (await cluster.RunAsync(range)).Succeeded().Lines);
    }

    [Fact]
    public async Task The_page_and_the_command_explain_a_condition_alike()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster, 1, [(0, """{"zip":"01234","paid":true}"""), (0, """{"zip":"1234","paid":false}""")]);
        string[] consume = ["consume", Topic, "--to", "end", "--where"];

        string page = PageText.Of(await cluster.Browser.PageAsync($"{Records}&where=paid+%3D+True"));
        Finished command = (await cluster.RunAsync([.. consume, "paid = True"])).Succeeded();

        foreach (string output in (string[])[page, command.Errors])
            Assert.Matches(
                "(?s)paid = the text \"True\".*paid is a boolean in some records. To compare with that, write paid = true",
                output
            );
        Assert.Equal(["""{"zip":"01234","paid":true}"""], (await cluster.RunAsync([.. consume, "zip = 01234"])).Succeeded().Lines);
    }

    [Fact]
    public async Task A_mistake_in_a_search_stands_beside_its_field_and_keeps_the_others()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);

        foreach (
            string address in (string[])
                [
                    $"{Records}&where=a+%3D",
                    $"{Records}&from=soon",
                    $"{Records}&partition=9",
                    $"tail?topic={Topic}&columns=%5B",
                    "records?topic=ordres",
                    "access?user=a&resource=b&operation=look",
                ]
        )
        {
            (HttpStatusCode status, string page) = await cluster.Browser.OpenAsync($"{address}&q=kept");
            Assert.NotEqual(HttpStatusCode.OK, status);
            Assert.Equal(address.Split('&', '?')[^1].Split('=')[0], PageText.Mistake(page).Field);
            Assert.Equal(address.StartsWith("access", StringComparison.Ordinal) ? "" : "kept", PageText.ValueOf(page, "q"));
        }

        await cluster.ProduceAsync(Topic, null, "an order");
        Assert.Equal(
            "value-as",
            PageText.Mistake((await cluster.Browser.OpenAsync($"record?topic={Topic}&offset=0&value-as=schema")).Page).Field
        );
        Assert.Equal("q", PageText.Mistake(await cluster.Browser.PageAsync("topics?q=%5E(")).Field);
    }

    [Fact]
    public async Task The_live_tail_shows_the_first_records_of_a_topic_that_was_created_again()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await FillAsync(cluster, 1, [(0, "old 0"), (0, "old 1")]);
        string next = PageText.LinkTo(await cluster.Browser.PageAsync($"tail?topic={Topic}"), "Newer records");
        await cluster.Browser.ActAsync("delete-topic", ("topic", Topic), ("confirmed", Topic));
        await FillAsync(cluster, 1, [(0, "new 0"), (0, "new 1"), (0, "new 2")]);

        string page = await cluster.Browser.PageAsync(next);

        Assert.Equal(["new 2", "new 1", "new 0"], ValuesIn(page));
        Assert.Contains("The topic was deleted and created again", page, StringComparison.Ordinal);
    }

    private static string[] ValuesIn(string page) =>
        [.. PageText.Rows(page).Where(static row => row.Length > 4).Select(static row => row[4])];

    // The records are a millisecond apart, in small batches, of which a search skips most.
    private static async Task FillAsync(ConsoleCluster cluster, int partitions, (int Partition, string Value)[] records)
    {
        await cluster.CreateTopicAsync(Topic, partitions);
        await using var producer = new Producer(cluster.Client, new ProducerOptions { BatchBytes = 512 });
        List<Task> deliveries = [];
        foreach ((int index, (int partition, string value)) in records.Index())
        {
            var record = new ProducerRecord(Topic, Encoding.UTF8.GetBytes(value))
            {
                Partition = partition,
                Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(FirstMs + index),
            };
            deliveries.Add(DeliverAsync(record));
        }

        await Task.WhenAll(deliveries);

        async Task DeliverAsync(ProducerRecord record) => await producer.ProduceAsync(record, TestContext.Current.CancellationToken);
    }

    public sealed class OnMoldau() : SearchMeaningTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : SearchMeaningTests(kafka);
}
