using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Testing;
using Moldau.Web;
using Moldau.Web.Producing;

namespace Moldau.Cli.Tests.Http;

/// <summary>Writes records over HTTP, and reads them from the cluster.</summary>
public sealed class HttpProducingTests : IAsyncLifetime
{
    private readonly HttpClient client = new();
    private TestKafka kafka = null!;
    private WebConsole console = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync();
        console = new WebConsole(
            new WebAddress(WebAddress.Listen("127.0.0.1", 0)),
            ClientOptions.For(kafka.BootstrapServers),
            TimeProvider.System,
            NullLogger.Instance
        );
        await kafka.CreateTopicAsync("orders", partitions: 8);
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await console.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task A_typing_error_in_one_record_writes_none()
    {
        Assert.Equal(422, (int)(await PostAsync("orders", """{"value":1},{"key":"k","Value":1}""")).Status);
        Assert.Empty(await kafka.ReadAllAsync("orders"));
    }

    [Fact]
    public async Task Keys_that_differ_in_their_layout_go_to_one_partition()
    {
        JsonElement[] written = await WriteAsync("orders", string.Join(',', Enumerable.Range(0, 9).Select(KeyWithBlanks)));
        Assert.Single(written.Select(static each => each.GetProperty("partition").GetInt32()).Distinct());

        static string KeyWithBlanks(int count) => $$"""{"key":{"a":{{new string(' ', count)}}1},"value":1}""";
    }

    [Fact]
    public async Task The_path_names_the_partition_of_records_that_name_none()
    {
        JsonElement[] written = await WriteAsync("orders/partitions/5", """{"key":"a","value":1},{"value":2},{"value":3,"partition":1}""");
        Assert.Equal([5, 5, 1], written.Select(static each => each.GetProperty("partition").GetInt32()));
        foreach (string path in new[] { "orders/partitions/-1", "orders/partitions", "orders/records" })
            Assert.Equal(HttpStatusCode.NotFound, (await PostAsync(path, """{"value":1}""")).Status);
    }

    [Fact]
    public async Task A_name_that_is_too_long_for_a_topic_is_not_repeated_for_each_record()
    {
        (HttpStatusCode status, string answer) = await PostAsync(new string('t', 10_000), """{"value":1},{"value":2}""");
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.InRange(answer.Length, 0, 200);
    }

    [Fact]
    public async Task Headers_are_written()
    {
        await WriteAsync(
            "orders/partitions/0",
            """{"value":1,"headers":[{"name":"a","value":"eA"},{"key":"a","value":null}]},{"value":2,"headers":{"b":"ž"}}"""
        );
        Assert.Equal(
            ["a=x", "a=null", "b=ž"],
            (await kafka.ReadAllAsync("orders"))
                .SelectMany(static record => record.Headers)
                .Select(static header => $"{header.Key}={(header.Value is null ? "null" : Encoding.UTF8.GetString(header.Value))}")
        );
    }

    [Theory]
    [InlineData(1_048_588, 1_048_000, true)]
    [InlineData(1_048_588, 1_100_000, false)]
    [InlineData(40_000_000, 35_000_000, true)]
    public async Task The_topic_decides_how_large_a_record_may_be(int limit, int size, bool isWritten)
    {
        await kafka.CreateTopicAsync("large", 1, new Dictionary<string, string> { ["max.message.bytes"] = $"{limit}" });
        JsonElement[] written = await WriteAsync(
            "large",
            $$"""{"value":"{{Convert.ToBase64String(new byte[size])}}"},{"value":"AA"}""",
            "application/vnd.kafka.binary.v2+json"
        );
        Assert.Equal([isWritten, true], written.Select(IsWritten));
    }

    [Fact]
    public async Task The_most_records_that_a_request_may_have_are_written_in_their_order()
    {
        JsonElement[] written = await WriteAsync("new", string.Join(',', Enumerable.Repeat("""{"value":1}""", ProducedRecords.RecordsMax)));
        Assert.Equal(Enumerable.Range(0, ProducedRecords.RecordsMax), written.Select(static each => each.GetProperty("offset").GetInt32()));
    }

    [Fact]
    public async Task Records_for_missing_partitions_wait_once_and_the_others_are_written()
    {
        JsonElement[] written = await WriteAsync(
            "orders",
            string.Join(',', Enumerable.Range(0, 5000).Reverse().Select(static number => $$"""{"value":1,"partition":{{number}}}"""))
        );
        Assert.Equal(Enumerable.Range(0, 5000).Reverse().Select(static number => number < 8), written.Select(IsWritten));
    }

    private static bool IsWritten(JsonElement outcome) => outcome.GetProperty("error").ValueKind == JsonValueKind.Null;

    private async Task<JsonElement[]> WriteAsync(string path, string records, string type = "application/json")
    {
        (HttpStatusCode status, string answer) = await PostAsync(path, records, type);
        Assert.True(status == HttpStatusCode.OK, answer);
        return [.. JsonElement.Parse(answer).GetProperty("offsets").EnumerateArray()];
    }

    private async Task<(HttpStatusCode Status, string Answer)> PostAsync(string path, string records, string type = "application/json")
    {
        using var body = new StringContent($$"""{"records":[{{records}}]}""", null, type);
        using HttpResponseMessage answer = await client.PostAsync($"{console.Url}topics/{path}", body, Cancellation);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }
}
