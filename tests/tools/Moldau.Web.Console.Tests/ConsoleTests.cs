using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Tests;

/// <summary>Reads the pages of the web console as a browser does.</summary>
public abstract partial class ConsoleTests(ClusterSource clusters) : IAsyncLifetime
{
    private const string Hostile = "<script>alert(\"1\")</script>&'";

    private readonly HttpClient browser = new();
    private ConsoleCluster cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        cluster = await clusters.StartAsync();
        browser.BaseAddress = new Uri(cluster.Url);
    }

    public async ValueTask DisposeAsync()
    {
        browser.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_overview_says_that_a_healthy_cluster_is_healthy()
    {
        string page = await PageAsync("");
        Assert.Contains("The cluster is healthy.", page, StringComparison.Ordinal);
        Assert.Contains(cluster.Bootstrap, page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Texts_of_records_never_become_markup_and_large_numbers_are_exact()
    {
        string topic = MoldauCli.NewName("hostile");
        (
            await cluster.RunWithInputAsync($$"""{"id":9223372036854775807,"text":"{{Hostile.Replace("\"", "")}}"}""", "produce", topic)
        ).Succeeded();
        foreach (string address in new[] { $"records?topic={topic}", $"record?topic={topic}&partition=0&offset=0" })
        {
            string page = await PageAsync(address);
            Assert.Contains("9223372036854775807", page, StringComparison.Ordinal);
            Assert.Contains("&lt;script&gt;alert(1)&lt;/script&gt;&amp;&#39;", page, StringComparison.Ordinal);
            Assert.DoesNotContain("<script>alert", page, StringComparison.Ordinal);
        }

        foreach (
            string address in new[]
            {
                "topics?q=",
                "group?id=",
                "records?topic=",
                $"records?topic={topic}&q=",
                $"records?topic={topic}&from=",
            }
        )
            Assert.DoesNotContain(
                "<script>alert",
                await PageAsync(address + Uri.EscapeDataString(Hostile), null),
                StringComparison.Ordinal
            );
    }

    [Theory]
    [InlineData("")]
    [InlineData("oldest")]
    public async Task Pages_of_records_have_each_record_once(string order)
    {
        const int Records = 400;
        string topic = MoldauCli.NewName("pages");
        (await cluster.RunAsync("topic", "create", topic, "--partitions", "3")).Succeeded();
        await ProduceAsync(topic, Records);
        foreach (string filter in new[] { "", "&q=EVEN" })
        {
            List<int> seen = [];
            for (string? next = $"records?topic={topic}&order={order}{filter}"; next is not null; )
            {
                string page = await PageAsync(next);
                seen.AddRange(Listed().Matches(page).Select(static match => int.Parse(match.Groups[1].Value)));
                next = Further().Match(page) is { Success: true } link ? WebUtility.HtmlDecode(link.Groups[1].Value) : null;
            }

            Assert.Equal(Enumerable.Range(0, Records).Where(number => filter.Length == 0 || number % 2 == 0), seen.Order());
        }
    }

    [Theory]
    [InlineData("", 3000)]
    [InlineData("&q=EVEN", 1500)]
    [InlineData("&partition=1&order=oldest", 1000)]
    public async Task Selected_records_are_saved_as_lines_of_JSON(string selection, int count)
    {
        string topic = MoldauCli.NewName("export");
        (await cluster.RunAsync("topic", "create", topic, "--partitions", "3")).Succeeded();
        await ProduceAsync(topic, 3000, static i => i % 3);
        string[] lines = (await browser.GetStringAsync($"export?topic={topic}{selection}", Cancellation)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        Assert.Equal(
            count,
            lines
                .Distinct()
                .Count(static line =>
                    JsonElement.Parse(line).GetProperty("value").GetString()!.StartsWith("record ", StringComparison.Ordinal)
                )
        );
        Assert.Equal(count, lines.Length);
    }

    [Theory]
    [InlineData("records?order=")]
    [InlineData("records?order=oldest")]
    [InlineData("export?order=")]
    public async Task A_search_finds_one_record_among_many_batches_without_it(string address)
    {
        string topic = MoldauCli.NewName("rare");
        (await cluster.RunAsync("topic", "create", topic, "--partitions", "3")).Succeeded();
        await ProduceAsync(topic, 30_000, static i => i % 3);
        string found = await browser.GetStringAsync($"{address}&topic={topic}&q=D%2012345%20", Cancellation);
        Assert.Equal("record 12345 odd", Assert.Single<Match>(Listed().Matches(found)).Value);
        Assert.DoesNotMatch(Further(), found);
    }

    [Theory]
    [InlineData("beginning")]
    [InlineData("-1h")]
    public async Task A_start_without_older_records_names_the_other_order(string from)
    {
        string topic = MoldauCli.NewName("before");
        await ProduceAsync(topic, 10, static _ => 0);
        string page = await PageAsync($"records?topic={topic}&from={from}");
        Assert.Contains("There are no records before this start", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_saved_records_begin_where_the_page_does()
    {
        string topic = MoldauCli.NewName("start");
        await ProduceAsync(topic, 10, static _ => 0);
        string page = WebUtility.HtmlDecode(await PageAsync($"records?topic={topic}&from=7&order=oldest")),
            link = page.Split('"').Single(static part => part.StartsWith("export?", StringComparison.Ordinal));
        Assert.Equal(3, (await browser.GetStringAsync(link, Cancellation)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    // BrowserTests of Moldau.Compat measures the layout itself.
    [Fact]
    public async Task The_table_of_records_has_a_layout_for_narrow_windows()
    {
        string topic = MoldauCli.NewName("narrow");
        await ProduceAsync(topic, 1);
        Assert.Contains("<table class=\"records\">", await PageAsync($"records?topic={topic}"), StringComparison.Ordinal);
        Assert.Matches(@"(?s)@media \(max-width.*\.records td\.value", await browser.GetStringAsync("console.css", Cancellation));
    }

    [Fact]
    public async Task The_value_of_a_record_is_saved_byte_by_byte()
    {
        string topic = MoldauCli.NewName("value");
        byte[] value = [.. Enumerable.Range(0, 100_000).Select(static i => (byte)(i * 7))];
        await using (KafkaClient client = KafkaClient.Create(cluster.Bootstrap))
        await using (var producer = new Producer(client))
            await producer.ProduceAsync(new ProducerRecord(topic, value) { Partition = 0 }, Cancellation);
        using HttpResponseMessage answer = await browser.GetAsync($"value?topic={topic}&partition=0&offset=0", Cancellation);
        Assert.Equal(value, await answer.Content.ReadAsByteArrayAsync(Cancellation));
        Assert.Equal("attachment", answer.Content.Headers.ContentDisposition!.DispositionType);
        Assert.Contains("bytes, 97.7 KiB", await PageAsync($"record?topic={topic}&partition=0&offset=0"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_and_headers_that_are_cut_off_are_saved_whole()
    {
        string topic = MoldauCli.NewName("parts"),
            place = $"topic={topic}&partition=0&offset=0";
        byte[] key = Encoding.UTF8.GetBytes(new string('k', 70_000)),
            text = Encoding.UTF8.GetBytes(new string('h', 70_000)),
            binary = [.. Enumerable.Range(0, 2000).Select(static i => (byte)i)];
        RecordHeader[] headers = [new(Hostile, "short"u8.ToArray()), new(Hostile, text), new(Hostile, binary)];
        await using (KafkaClient client = KafkaClient.Create(cluster.Bootstrap))
        await using (var producer = new Producer(client))
            await producer.ProduceAsync(
                new ProducerRecord(topic, key, NullableBytes.Null) { Partition = 0, Headers = headers },
                Cancellation
            );

        string[] links =
        [
            .. (await PageAsync($"record?{place}")).Split('"').Where(static part => part.StartsWith("value?", StringComparison.Ordinal)),
        ];
        (byte[] Bytes, string Suffix)[] files = [(key, "key"), (text, "header-1"), (binary, "header-2")];
        Assert.Equal(files.Length, links.Length);
        for (int i = 0; i < files.Length; i++)
        {
            using HttpResponseMessage answer = await browser.GetAsync(WebUtility.HtmlDecode(links[i]), Cancellation);
            Assert.Equal(files[i].Bytes, await answer.Content.ReadAsByteArrayAsync(Cancellation));
            Assert.Equal($"{topic}-0-0-{files[i].Suffix}", answer.Content.Headers.ContentDisposition!.FileName!.Trim('"'));
        }

        await PageAsync($"value?{place}&part=header&index=3", HttpStatusCode.NotFound);
        await PageAsync($"value?{place}&part=header&index=-1", HttpStatusCode.BadRequest);
        await PageAsync($"value?{place}&part=other", HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task The_explanation_of_a_setting_is_text_on_the_page()
    {
        string topic = MoldauCli.NewName("explained");
        (await cluster.RunAsync("topic", "create", topic)).Succeeded();
        string page = await PageAsync($"topic?name={topic}");
        Assert.Matches("<dt>retention.ms</dt><dd>[^<]+</dd><dd class=\"hint\">[A-Z][^<]+ (milliseconds|time)", page);
        Assert.DoesNotContain(" title=", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_shows_how_far_it_is_behind()
    {
        string topic = MoldauCli.NewName("behind"),
            group = MoldauCli.NewName("group");
        await ProduceAsync(topic, 10);
        (await cluster.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--max", "4")).Succeeded();
        Assert.Matches($"(?s)group\\?id={group}\">{group}</a></td><td[^>]*>[0-9]+ s</td><td[^>]*>6</td>", await PageAsync("groups"));
        Assert.Contains($"topic?name={topic}", await PageAsync($"group?id={group}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_record_is_shown_up_to_64_KiB_and_saved_whole()
    {
        string topic = MoldauCli.NewName("large"),
            shown = new('a', 64 * 1024),
            place = $"topic={topic}&partition=0&offset=0";
        (await cluster.RunWithInputAsync($"{shown}and the rest", "produce", topic)).Succeeded();
        string page = await PageAsync($"record?{place}");
        Assert.Contains(shown, page, StringComparison.Ordinal);
        Assert.DoesNotContain("aand", page, StringComparison.Ordinal);
        Assert.Equal($"{shown}and the rest", await browser.GetStringAsync($"value?{place}", Cancellation));
    }

    [Fact]
    public async Task A_share_group_shows_since_when_it_is_behind()
    {
        string topic = MoldauCli.NewName("behind"),
            group = MoldauCli.NewName("group");
        (await cluster.RunAsync("config", "set", "group", "--name", group, "share.auto.offset.reset=earliest")).Succeeded();
        await ProduceAsync(topic, 100);
        (await cluster.RunAsync("consume", topic, "--share-group", group, "--max", "1")).Succeeded();
        Assert.Matches($">{group}</a></td><td[^>]*>[0-9]+ s</td>", await PageAsync("groups"));
        Assert.Matches(">[0-9]+ s</td></tr>", await PageAsync($"group?id={group}"));
    }

    [Fact]
    public async Task The_last_dead_letter_and_its_reason_are_three_links_away()
    {
        string letters = MoldauCli.NewName("0-failed");
        string[] headers = ["topic=orders", "partition=0", "offset=12", "group=billing", "delivery.count=4", "message=no address"];
        (
            await cluster.RunWithInputAsync(
                "an order",
                ["produce", letters, .. headers.SelectMany(static h => new[] { "-H", $"__dlq.errors.{h}" })]
            )
        ).Succeeded();
        string record = $"record?topic={letters}&partition=0&offset=0";
        Assert.Contains($"href=\"records?topic={letters}\"", await PageAsync("records"), StringComparison.Ordinal);
        Assert.Contains($"href=\"{record.Replace("&", "&amp;")}\"", await PageAsync($"records?topic={letters}"), StringComparison.Ordinal);
        string page = await PageAsync(record);
        Assert.Contains("billing</a> could not handle it in 4 attempts: no address</p>", page, StringComparison.Ordinal);
        Assert.Contains(
            "href=\"record?topic=orders&amp;partition=0&amp;offset=12\">record 12 of orders-0</a>",
            page,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("records?topic=no-such-topic", HttpStatusCode.NotFound)]
    [InlineData("group?id=no-such-group", HttpStatusCode.NotFound)]
    [InlineData("nothing", HttpStatusCode.NotFound)]
    [InlineData("topic", HttpStatusCode.BadRequest)]
    [InlineData("topics?page=x", HttpStatusCode.BadRequest)]
    public async Task A_page_that_cannot_be_shown_says_why(string address, HttpStatusCode status) =>
        Assert.Contains("This page cannot be shown", await PageAsync(address, status), StringComparison.Ordinal);

    [Theory]
    [InlineData("topic?name=no-such-topic")]
    [InlineData("records?topic=no-such-topic")]
    [InlineData("records?topic=a%20b")]
    [InlineData("tail?topic=no-such-topic")]
    public async Task A_missing_topic_is_named_in_words_and_its_page_tries_again(string address) =>
        Assert.Matches("(?s)data-refresh=\"5\".*There is no topic", await PageAsync(address, HttpStatusCode.NotFound));

    [Fact]
    public async Task A_page_without_records_does_not_offer_to_save_them()
    {
        string topic = MoldauCli.NewName("unsaved");
        await ProduceAsync(topic, 1);
        Assert.Contains("Download all", await PageAsync($"records?topic={topic}&q=even"), StringComparison.Ordinal);
        Assert.DoesNotContain("Download all", await PageAsync($"records?topic={topic}&q=odd"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_key_differs_from_the_text_null()
    {
        string topic = MoldauCli.NewName("null");
        (await cluster.RunWithInputAsync("null", "produce", topic)).Succeeded();
        string page = await PageAsync($"records?topic={topic}");
        Assert.Contains("<i class=\"empty\">no key</i></td><td class=\"value\">null</td>", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rebound.example")]
    [InlineData("127.0.0.1.example:8080")]
    public async Task A_page_of_another_server_cannot_read_the_console(string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "") { Headers = { Host = host } };
        using HttpResponseMessage answer = await browser.SendAsync(request, Cancellation);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    private async Task ProduceAsync(string topic, int count, Func<int, int>? partitionOf = null)
    {
        await using KafkaClient client = KafkaClient.Create(cluster.Bootstrap);
        await using var producer = new Producer(client);
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        // The times are not in the order of the offsets, as with several producers.
        for (int i = 0; i < count; i++)
            await producer.EnqueueAsync(
                new ProducerRecord(topic, Bytes($"{i % 5}"), Bytes($"record {i} {(i % 2 == 0 ? "even" : "odd")}"))
                {
                    Partition = partitionOf?.Invoke(i),
                    Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(now - i * 7919 % 1000),
                },
                Cancellation
            );
        await producer.FlushAsync(Cancellation);

        static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
    }

    private async Task<string> PageAsync(string address, HttpStatusCode? status = HttpStatusCode.OK)
    {
        using HttpResponseMessage answer = await browser.GetAsync(address, Cancellation);
        string page = await answer.Content.ReadAsStringAsync(Cancellation);
        if (status is not null)
            Assert.True(answer.StatusCode == status, $"{answer.StatusCode}: {page}");
        Assert.StartsWith("default-src 'none'", answer.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        return page;
    }

    [GeneratedRegex("record (\\d+) (?:even|odd)")]
    private static partial Regex Listed();

    [GeneratedRegex("<a href=\"([^\"]*)\">(?:Older|Newer) records")]
    private static partial Regex Further();

    public sealed class OnMoldau() : ConsoleTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : ConsoleTests(kafka);
}
