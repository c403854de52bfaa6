using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;

namespace Moldau.Web.Tests;

/// <summary>Lists, searches and saves records where that is hard, each time in a cluster of its own.</summary>
public sealed partial class RecordScanTests
{
    private const string Topic = "orders",
        Records = $"records?topic={Topic}",
        Export = $"export?topic={Topic}";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_partition_without_a_leader_is_named_and_read_when_it_is_back()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        var topic = new NewTopic(Topic)
        {
            Assignment =
            [
                [1],
                [2],
            ],
        };
        (await kafka.Client.Admin.Topics.CreateAsync([topic], cancellation: Cancellation))[0].ThrowIfFailed();
        for (int i = 0; i < 4; i++)
            await kafka.ProduceAsync(new ProducerRecord(Topic, Encoding.UTF8.GetBytes($"order {i}")) { Partition = i % 2 });
        await kafka.StopNodeAsync(2);
        await using WebConsole console = Serve(kafka, TimeSpan.FromSeconds(5));
        using var browser = new Browser(console.Url);

        // All three wait for the timeout at the same time. It is real, because broker 1 has to answer within it.
        Task<string> search = browser.PageAsync($"{Records}&q=order"),
            positioned = browser.PageAsync($"{Records}&at=1-1");
        (HttpStatusCode status, string refusal) = await browser.OpenAsync(Export);
        string page = await search;
        Assert.Contains("Partition 1 does not answer (broker 2)", page, StringComparison.Ordinal);
        Assert.Equal([(0, 1L), (0, 0L)], ListedIn(page));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("Partition 1 does not answer", refusal, StringComparison.Ordinal);
        Assert.Contains(">Broker 2</a> does not answer", refusal, StringComparison.Ordinal);
        // A position survives a page on which its partition is missing.
        Assert.EndsWith("&at=1-1", LinkIn(await positioned), StringComparison.Ordinal);

        await kafka.StartNodeAsync(2);
        await kafka.ReadAllAsync(Topic);
        Assert.Equal([(1, 1L), (1, 0L)], await FollowAsync(browser, LinkIn(page)));
    }

    [Fact]
    public async Task A_partition_that_falls_silent_is_not_counted_as_read()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        await kafka.ProduceAsync(Topic, "1", "an order");
        await using WebConsole console = Serve(kafka, TimeSpan.FromSeconds(3));
        using var browser = new Browser(console.Url);
        using var program = new HttpClient { BaseAddress = new Uri(console.Url) };
        kafka.FailNext(ApiKey.Fetch, ErrorCode.NotLeaderOrFollower, times: int.MaxValue);

        // All three wait for the timeout at the same time.
        Task<string> search = browser.PageAsync($"{Records}&q=order");
        Task<(HttpStatusCode Status, string Page)> record = browser.OpenAsync($"record?topic={Topic}&partition=0&offset=0");
        using HttpResponseMessage export = await program.GetAsync(Export, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        using var file = new StreamReader(await export.Content.ReadAsStreamAsync(Cancellation));
        Assert.Equal(
            """{"error":"This file is incomplete. Partition 0 does not answer (broker 1)"}""",
            await file.ReadLineAsync(Cancellation)
        );
        await Assert.ThrowsAnyAsync<IOException>(() => file.ReadToEndAsync(Cancellation));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await record).Status);
        string page = await search;
        Assert.Contains("Partition 0 does not answer", page, StringComparison.Ordinal);
        Assert.Contains("Searched 0 of 1 offset", page, StringComparison.Ordinal);

        kafka.FailNext(ApiKey.Fetch, ErrorCode.NotLeaderOrFollower, times: 0);
        Assert.Equal([(0, 0L)], await FollowAsync(browser, LinkIn(page)));
    }

    [Fact]
    public async Task A_compacted_topic_shows_what_is_left_of_it()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Configuration = new Dictionary<string, string> { ["log.cleaner.backoff.ms"] = "50" } }
        );
        long[] left = await CompactAsync(kafka);
        long tombstone = left[^2];
        await using WebConsole console = Serve(kafka, Patience);
        using var browser = new Browser(console.Url);

        await CheckAsync("", left.OrderDescending());
        await CheckAsync("&order=oldest", left);
        await CheckAsync("&from=200", left.Where(static offset => offset <= 200).OrderDescending());
        await CheckAsync("&from=200&order=oldest", left.Where(static offset => offset >= 200));
        await CheckAsync("&q=order-39&order=oldest", [39, 390, 393, 396, 398, 399]);
        await CheckAsync("&q=order-200", []);
        await CheckAsync("&key=kept-0", [tombstone]);
        Assert.Contains(">no value (tombstone)</i>", await browser.PageAsync($"{Records}&key=kept-0"), StringComparison.Ordinal);
        string record = $"record?topic={Topic}&partition=0&offset=";
        Assert.Contains("<h2>Value</h2><p class=\"empty\">null", await browser.PageAsync($"{record}{tombstone}"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await browser.OpenAsync($"{record}200")).Status);

        string[] lines = (await browser.PageAsync(Export)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        long[] saved = [.. lines.Select(static line => JsonElement.Parse(line).GetProperty("offset").GetInt64())];
        Assert.Equal(left, saved);
        Assert.Equal(JsonValueKind.Null, JsonElement.Parse(lines[^2]).GetProperty("value").ValueKind);

        async Task CheckAsync(string selection, IEnumerable<long> expected) =>
            Assert.Equal(expected, (await FollowAsync(browser, Records + selection)).Select(static each => each.Offset));
    }

    // Leaves more records than a page shows, with gaps at the beginning, between them, and one that is wider than a page. The last but one
    // is a tombstone. Returns their offsets.
    private static async Task<long[]> CompactAsync(TestKafka kafka)
    {
        const int SegmentBytes = 4096;
        var settings = new Dictionary<string, string>
        {
            ["cleanup.policy"] = "compact",
            ["internal.segment.bytes"] = $"{SegmentBytes}",
            ["min.cleanable.dirty.ratio"] = "0",
        };
        await kafka.CreateTopicAsync(Topic, configuration: settings);
        Dictionary<string, long> newest = [];
        for (int i = 0; i < 400; i++)
            await WriteAsync(i % 3 == 0 && (i < 100 || i >= 300) ? $"kept-{i}" : "changing", $"order-{i}");
        await WriteAsync("kept-0", null);
        // It needs a new segment, so that all others can be cleaned.
        await WriteAsync("last", new string('x', SegmentBytes - 100));
        long begun = TimeProvider.System.GetTimestamp();
        while ((await kafka.ReadAllAsync(Topic)).Count > newest.Count)
            Assert.True(TimeProvider.System.GetElapsedTime(begun) < Patience, "the topic is not compacted");
        return [.. newest.Values.Order()];

        async Task WriteAsync(string key, string? value) => newest[key] = (await kafka.ProduceAsync(Topic, key, value)).Offset;
    }

    private static WebConsole Serve(TestKafka kafka, TimeSpan timeout) =>
        new(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(kafka.BootstrapServers) with
            {
                OperationTimeout = timeout,
            },
            TimeProvider.System,
            NullLogger.Instance
        );

    // Returns the records of a page and of all that follow it.
    private static async Task<(int Partition, long Offset)[]> FollowAsync(Browser browser, string? address)
    {
        List<(int Partition, long Offset)> listed = [];
        long begun = TimeProvider.System.GetTimestamp();
        while (address is not null)
        {
            string page = await browser.PageAsync(address);
            Assert.True(TimeProvider.System.GetElapsedTime(begun) < Patience, page);
            listed.AddRange(ListedIn(page));
            address = LinkIn(page);
        }

        return [.. listed];
    }

    private static (int Partition, long Offset)[] ListedIn(string page) =>
        [.. Listed().Matches(page).Select(static match => (int.Parse(match.Groups[1].Value), long.Parse(match.Groups[2].Value)))];

    private static string? LinkIn(string page) =>
        Further().Match(page) is { Success: true } link ? WebUtility.HtmlDecode(link.Groups[1].Value) : null;

    [GeneratedRegex("partition=(\\d+)&amp;offset=(\\d+)")]
    private static partial Regex Listed();

    [GeneratedRegex("<a href=\"([^\"]*)\">(?:Older|Newer) records")]
    private static partial Regex Further();
}
