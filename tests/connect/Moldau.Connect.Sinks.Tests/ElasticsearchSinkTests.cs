using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Moldau.Connect.Sinks.Elasticsearch;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Answers bulk requests as a script says, for failures that a real cluster cannot be made to have item by item.</summary>
public sealed class ElasticsearchSinkTests : IDisposable
{
    private readonly HttpListener server = new();
    private readonly string url = $"http://127.0.0.1:{FreePorts.NextRange(1)}/";
    private readonly FakeTimeProvider clock = new();
    private readonly List<string> bulks = [];
    private Func<string[], (int Status, string[] Items)> answer = static ids => (200, [.. ids.Select(static _ => "201")]);

    public ElasticsearchSinkTests()
    {
        server.Prefixes.Add(url);
        server.Start();
        _ = ServeAsync();
    }

    public void Dispose() => server.Close();

    [Fact]
    public async Task A_rejected_item_is_sent_again_with_all_that_followed_it()
    {
        answer = ids =>
            (
                200,
                bulks.Count == 1
                    ? ["201", "400 mapper_parsing_exception", "429 es_rejected_execution_exception", "200", "400 mapper_parsing_exception"]
                    : ["200", "200", "400 document_parsing_exception"]
            );
        await using SinkTaskDriver sink = await Sink("write.method=upsert").Started();

        await sink.PutAsync([OrderAt(0, 1, "a"), OrderAt(1, 2, "bad"), OrderAt(2, 3, "old"), OrderAt(3, 3, "new"), OrderAt(4, 4, "bad")]);

        Assert.Equal(["1 2 3 3 4", "3 3 4"], bulks);
        Assert.Equal([1, 4], sink.DeadLetters.Select(static letter => letter.Record.Offset));
    }

    [Theory]
    [InlineData(200, "429 cluster_block_exception")]
    [InlineData(200, "400 index_closed_exception")]
    [InlineData(200, "403 security_exception")]
    [InlineData(200, "404 index_not_found_exception")]
    [InlineData(401, "")]
    [InlineData(503, "")]
    public async Task A_fault_of_the_cluster_makes_no_dead_letters(int status, string item)
    {
        answer = _ => (status, status == 200 ? [item] : []);
        await using SinkTaskDriver sink = await Sink("behavior.on.malformed.documents=ignore").Started();

        RetriableException failure = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(0, 1, "a")]));

        Assert.Contains(status == 200 ? item : $"{status}", failure.Message, StringComparison.Ordinal);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task A_request_that_is_too_large_is_halved_until_one_document_is_at_fault()
    {
        answer = static ids => ids.Contains("3") ? (413, []) : (200, [.. ids.Select(static _ => "201")]);
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync([.. Enumerable.Range(1, 4).Select(static id => OrderAt(id, id, "a"))]);

        Assert.Equal(["1 2 3 4", "1 2", "3 4", "3", "4"], bulks);
        Assert.Equal(3, Assert.Single(sink.DeadLetters).Record.Offset);
    }

    [Fact]
    public async Task A_node_that_is_down_is_passed_over_and_a_key_that_cannot_be_an_id_is_reported()
    {
        await using SinkTaskDriver sink = await Sink($"connection.url=http://127.0.0.1:{FreePorts.NextRange(1)},{url}").Started();

        await sink.PutAsync([
            OrderAt(0, 1, "a") with
            {
                Key = null,
            },
            OrderAt(1, 2, "b") with
            {
                Key = new string('k', 513),
            },
            OrderAt(2, 3, "c"),
        ]);

        Assert.Equal(["3"], bulks);
        Assert.Equal(2, sink.DeadLetters.Count);
    }

    [Fact]
    public async Task A_key_whose_schema_cannot_be_an_id_makes_the_task_wait_after_the_earlier_records()
    {
        await using SinkTaskDriver sink = await Sink("drop.invalid.message=true").Started();
        SinkRecord unextracted = OrderAt(1, 2, "b") with { KeySchema = Order, Key = new Struct(Order, [2, null]) };

        await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([OrderAt(0, 1, "a"), unextracted]));

        Assert.Equal(["1"], bulks);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task A_task_that_was_frozen_until_its_partition_moved_sends_no_upsert()
    {
        await using SinkTaskDriver zombie = await Sink("write.method=upsert").Started();
        await zombie.PutAsync([OrderAt(0, 1, "a")]);
        clock.Advance(TimeSpan.FromSeconds(10));
        zombie.IsFenced = true;

        await Assert.ThrowsAsync<RetriableException>(() => zombie.PutAsync([OrderAt(1, 2, "old")]));

        Assert.Equal(["1"], bulks);
    }

    [Theory]
    [InlineData(4, 3)]
    [InlineData(5, 2)]
    public async Task A_request_stays_incomplete_if_its_lease_ends_while_it_is_sent(int seconds, int bytes)
    {
        await using SinkTaskDriver context = Sink();
        Lease lease = new(context);
        await lease.RenewAsync(default);
        using LeasedContent content = new(new byte[3], lease);
        using MemoryStream sent = new();
        clock.Advance(TimeSpan.FromSeconds(seconds));

        Exception? failure = await Xunit.Record.ExceptionAsync(() => content.CopyToAsync(sent));

        Assert.Equal((bytes, bytes < 3, bytes < 3), ((int)sent.Length, failure is HttpRequestException, content.IsWithheld));
    }

    private SinkTaskDriver Sink(params string[] settings) =>
        new(
            new ConnectPlugins().AddSinks(),
            Config([
                "connector.class=ElasticsearchSink",
                $"connection.url={url}",
                "errors.tolerance=all",
                "retry.backoff.ms=0",
                .. settings,
            ])
        )
        {
            Time = clock,
        };

    private async Task ServeAsync()
    {
        while (server.IsListening)
        {
            HttpListenerContext call = await server.GetContextAsync();
            if (call.Request.Url!.AbsolutePath == "/_bulk")
            {
                string[] lines = (await new StreamReader(call.Request.InputStream).ReadToEndAsync()).Split(
                    '\n',
                    StringSplitOptions.RemoveEmptyEntries
                );
                string[] ids =
                [
                    .. lines
                        .Where(static line => line.Contains("\"_id\"", StringComparison.Ordinal))
                        .Select(static line => (string)JsonNode.Parse(line)![0]!["_id"]!),
                ];
                bulks.Add(string.Join(' ', ids));
                (call.Response.StatusCode, string[] items) = answer(ids);
                await call.Response.OutputStream.WriteAsync(
                    Encoding.UTF8.GetBytes($"{{\"items\":[{string.Join(',', items.Select(Item))}]}}")
                );
            }
            call.Response.Close();
        }

        static string Item(string item) =>
            $"{{\"index\":{{\"status\":{item[..3]}{(item.Length > 3 ? $",\"error\":{{\"type\":\"{item[4..]}\"}}" : "")}}}}}";
    }
}
