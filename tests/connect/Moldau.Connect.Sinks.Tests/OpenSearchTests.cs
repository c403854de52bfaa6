using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

public sealed class OpenSearchFixture : IAsyncLifetime
{
    public OpenSearchServer? Server { get; private set; }

    public async ValueTask InitializeAsync() => Server = OpenSearchServer.Absence is null ? await OpenSearchServer.StartedAsync() : null;

    public ValueTask DisposeAsync() => Server?.DisposeAsync() ?? default;
}

[Trait("category", "long")]
public sealed class OpenSearchTests : IClassFixture<OpenSearchFixture>, IDisposable
{
    private readonly string index = "i" + Guid.NewGuid().ToString("N");
    private readonly HttpClient http;

    public OpenSearchTests(OpenSearchFixture search)
    {
        Assert.SkipWhen(search.Server is null, $"{OpenSearchServer.Absence}");
        http = new() { BaseAddress = new(search.Server!.Url) };
    }

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Every_type_arrives_with_a_mapping_from_its_schema()
    {
        await using SinkTaskDriver sink = await Sink("connection.compression=true").Started();

        await sink.PutAsync([OrderAt(0, 3, "before the other fields"), .. FullAndEmpty]);

        JsonNode mapping = (await http.GetFromJsonAsync<JsonNode>($"{index}/_mapping"))![index]!["mappings"]!["properties"]!;
        Assert.Equal(
            ["byte", "binary", "double", "date", "date", "text"],
            new[] { "i8", "raw", "amount", "day", "moment", "words" }.Select(name => (string?)mapping[name]!["type"])
        );
        Assert.True(
            JsonNode.DeepEquals(
                JsonNode.Parse(
                    """{"id":1,"i8":-8,"i16":300,"i64":-9223372036854775808,"f32":1.5,"f64":1e-7,"flag":true,"text":"Grüße 😀 \"x\" \\","raw":"AP8=","amount":-12345678901234567890.25,"day":1706918400000,"clock":3723004,"moment":1706933106789,"words":["a,b",null,"NULL"],"counts":{"k":7},"points":[{"x":1,"tags":["p",null]},{"x":2,"tags":[]}],"status":"paid"}"""
                ),
                JsonNode.Parse((await Documents("day:2024-02-03"))[0])
            )
        );
        Assert.Equal(
            [
                """{"id":2,"i8":null,"i16":null,"i64":null,"f32":null,"f64":null,"flag":null,"text":null,"raw":null,"amount":null,"day":null,"clock":null,"moment":null,"words":null,"counts":null,"points":null,"status":null}""",
                """{"id":3,"item":"before the other fields"}""",
            ],
            await Documents("id:>1"),
            IsSameJson
        );
    }

    [Fact]
    public async Task A_replay_or_a_zombie_neither_overwrites_nor_resurrects_a_document()
    {
        await using SinkTaskDriver sink = await Sink("behavior.on.null.values=delete").Started();
        await sink.PutAsync([
            OrderAt(0, 1, "old"),
            OrderAt(1, 2, "gone"),
            OrderAt(2, 1, "new"),
            Record(3, null, key: 2),
            Record(4, null, key: 9),
        ]);

        await sink.PutAsync([OrderAt(0, 1, "old"), OrderAt(1, 2, "gone")]);

        Assert.Equal(["""{"id":1,"item":"new"}"""], await Documents());
        Assert.Equal(2, sink.Gauges["outdated_records"]);
    }

    [Fact]
    public async Task Upserts_merge_and_a_malformed_document_is_a_dead_letter()
    {
        await using SinkTaskDriver sink = await Sink("write.method=upsert", "schema.ignore=true", "behavior.on.null.values=delete")
            .Started();
        SinkRecord malformed = Record(2, null, key: 5) with { Value = new Dictionary<object, object?> { ["price"] = "free" } };

        await sink.PutAsync([
            Record(0, new Struct(OrderWithPrice, [1, "a", 5L])),
            OrderAt(1, 1, "b"),
            malformed,
            OrderAt(3, 2, "c"),
            Record(4, null, key: 2),
        ]);

        Assert.Equal(["""{"id":1,"item":"b","price":5}"""], await Documents());
        Assert.Equal(2, Assert.Single(sink.DeadLetters).Record.Offset);
    }

    [Theory]
    [InlineData("_close")]
    [InlineData("_block/write")]
    public async Task An_index_that_takes_no_writes_makes_no_dead_letters(string operation)
    {
        await using SinkTaskDriver sink = await Sink("max.retries=0").Started();
        await sink.PutAsync([OrderAt(0, 1, "a")]);
        (
            await http.SendAsync(new(operation == "_close" ? HttpMethod.Post : HttpMethod.Put, $"{index}/{operation}"))
        ).EnsureSuccessStatusCode();

        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(1, 2, "b")]));

        Assert.Empty(sink.DeadLetters);
    }

    private SinkTaskDriver Sink(params string[] settings) =>
        new(
            new ConnectPlugins().AddSinks(),
            Config([
                "connector.class=ElasticsearchSink",
                $"connection.url={http.BaseAddress}",
                "errors.tolerance=all",
                "transforms=r",
                "transforms.r.type=RegexRouter",
                "transforms.r.regex=.*",
                $"transforms.r.replacement={index.ToUpperInvariant()}",
                .. settings,
            ])
        );

    private async Task<string[]> Documents(string query = "*")
    {
        (await http.PostAsync($"{index}/_refresh", null)).EnsureSuccessStatusCode();
        return
        [
            .. (await http.GetFromJsonAsync<JsonNode>($"{index}/_search?sort=id&q={query}"))!["hits"]!["hits"]!
                .AsArray()
                .Select(static hit => hit!["_source"]!.ToJsonString()),
        ];
    }
}
