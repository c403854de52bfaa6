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

    [Fact]
    public async Task Keys_that_have_moved_to_another_partition_make_the_task_wait_until_it_writes_upserts()
    {
        await using SinkTaskDriver sink = await Sink().Started();
        await sink.PutAsync([OrderAt(90, 1, "old")]);
        await sink.CommitAsync();
        sink.Topics["orders"] = new(new(1, 1), Partitions: 2);
        SinkRecord[] moved = [OrderAt(5, 1, "new")];

        // The running task notices by the conflict, a new one by the commit, and one whose offsets were reset by the index.
        RetriableException running = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(moved));
        await sink.StartAsync();
        RetriableException restarted = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(91, 2, "x")]));
        sink.Commits.Clear();
        await sink.StartAsync();
        RetriableException reset = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(91, 2, "x")]));
        await using SinkTaskDriver advised = await Sink("write.method=upsert").Started();
        await advised.PutAsync(moved);

        Assert.All([running, restarted, reset], static wait =>
            Assert.Matches("had 1 partitions and now has 2.*write.method=upsert", wait.Message)
        );
        Assert.Equal(["""{"id":1,"item":"new"}"""], await Documents());
    }

    [Fact]
    public async Task A_version_beyond_the_end_of_a_restored_partition_makes_the_task_wait_until_it_writes_upserts()
    {
        await using SinkTaskDriver sink = await Sink().Started();
        await sink.PutAsync([OrderAt(90, 1, "old")]);
        sink.EndOffsets[Orders] = 91;
        await sink.PutAsync([OrderAt(5, 1, "replayed")]);
        sink.EndOffsets[Orders] = 90;

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(89, 1, "new")]));
        await using SinkTaskDriver advised = await Sink("write.method=upsert").Started();
        await advised.PutAsync([OrderAt(89, 1, "new")]);

        Assert.Matches("version 90, which is beyond the end.*write.method=upsert", wait.Message);
        Assert.Equal(["""{"id":1,"item":"new"}"""], await Documents());
    }

    [Theory]
    [InlineData("key.ignore=false", "versions")]
    [InlineData("key.ignore=true", "ids")]
    public async Task A_topic_that_was_created_again_changes_no_document(string setting, string meaning)
    {
        await using SinkTaskDriver first = await Sink(setting).Started();
        await first.PutAsync([OrderAt(0, 1, "old")]);
        await using SinkTaskDriver second = await Sink(setting).Started();
        second.Topics["orders"] = new(new(2, 2), Partitions: 1);

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => second.PutAsync([OrderAt(0, 1, "new")]));

        Assert.Contains($"offsets are the {meaning}", wait.Message, StringComparison.Ordinal);
        Assert.Equal(["""{"id":1,"item":"old"}"""], await Documents());
    }

    [Theory]
    [InlineData("""{"fail":{"if":"ctx.item == 'bad'","message":"no"}}""")]
    [InlineData("""{"convert":{"field":"item","type":"integer","target_field":"n"}},{"remove":{"field":"n"}}""")]
    public async Task A_document_that_an_ingest_pipeline_refuses_is_malformed(string processors)
    {
        await PutAsync($"_ingest/pipeline/{index}", $$"""{"processors":[{{processors}}]}""");
        await PutAsync(index, $$$"""{"settings":{"default_pipeline":"{{{index}}}"}}""");
        await using SinkTaskDriver sink = await Sink("errors.tolerance=none", "behavior.on.malformed.documents=warn").Started();

        await sink.PutAsync([OrderAt(0, 1, "bad"), OrderAt(1, 2, "7")]);

        Assert.Equal(["""{"id":2,"item":"7"}"""], await Documents(), IsSameJson);
        Assert.Equal(0, Assert.Single(sink.DeadLetters).Record.Offset);
    }

    [Fact]
    public async Task A_missing_pipeline_makes_no_dead_letters()
    {
        await PutAsync(index, """{"settings":{"default_pipeline":"absent"}}""");
        await using SinkTaskDriver sink = await Sink("max.retries=0").Started();

        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(0, 1, "a")]));

        Assert.Empty(sink.DeadLetters);
    }

    [Theory]
    [InlineData(5_000_000_000, "long")]
    [InlineData("A-7", "text")]
    public async Task A_field_that_outgrows_its_mapping_makes_the_task_wait(object id, string type)
    {
        Schema wider = Schema.Struct(("id", id is long ? Schema.Int64 : Schema.String), ("note", Schema.Int16));
        await using SinkTaskDriver sink = await Sink("behavior.on.malformed.documents=ignore").Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() =>
            sink.PutAsync([OrderAt(0, 1, "a"), Record(1, new Struct(wider, [id, (short)1]), key: 2)])
        );

        Assert.Contains($"'id' needs the type {type}", wait.Message, StringComparison.Ordinal);
        Assert.Equal(1, sink.Offsets[Orders]);
        Assert.Empty(sink.DeadLetters);
        JsonNode mapping = (await http.GetFromJsonAsync<JsonNode>($"{index}/_mapping"))![index]!["mappings"]!;
        Assert.Equal("short", (string?)mapping["properties"]!["note"]!["type"]);
    }

    [Theory]
    [InlineData("long", 4.0, 4.55, "drop the fraction")]
    [InlineData("integer", "123", "00123", "change the spelling")]
    [InlineData("date", null, 1_706_933_106_789_000, "read the number as milliseconds")]
    public async Task A_value_that_its_field_would_change_waits_unless_a_key_accepts_that(
        string type,
        object? kept,
        object changed,
        string effect
    )
    {
        await PutAsync(
            index,
            """{"mappings":{"properties":{"a":{"properties":{"b":{"type":"TYPE"}}}}}}""".Replace("TYPE", type, StringComparison.Ordinal)
        );
        Schema field = changed switch
        {
            double => Schema.Float64,
            string => Schema.String,
            _ => Schema.Int64 with { Name = "io.debezium.time.MicroTimestamp" },
        };
        Schema inner = Schema.Struct(("b", field.Optional()));
        Schema row = Schema.Struct(("id", Schema.Int32), ("a", Schema.Array(inner)));
        SinkRecord[] records = [RecordWith(0, kept), RecordWith(1, changed)];
        await using SinkTaskDriver strict = await Sink().Started();
        await using SinkTaskDriver lenient = await Sink("moldau.lossy.fields=a.b").Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => strict.PutAsync(records));
        Assert.Single(await Documents());
        await lenient.PutAsync(records[1..]);

        Assert.Matches($"{effect}.*moldau.lossy.fields=a.b", wait.Message);
        Assert.Equal(2, (await Documents()).Length);

        SinkRecord RecordWith(int id, object? value) => Record(id, new Struct(row, [id, new object?[] { new Struct(inner, [value]) }]));
    }

    [Theory]
    [InlineData("{}", "4.55")]
    [InlineData("""{"price":{"properties":{"scale":{"type":"integer"}}}}""", """{"scale":2,"value":"Acc="}""")]
    public async Task A_decimal_of_variable_scale_is_a_number_unless_the_index_has_it_as_an_object(string fields, string expected)
    {
        await PutAsync(index, $$$"""{"mappings":{"properties":{{{fields}}}}}""");
        Schema number = Schema.Struct(("scale", Schema.Int32), ("value", Schema.Bytes)) with
        {
            Name = "io.debezium.data.VariableScaleDecimal",
        };
        Schema row = Schema.Struct(("id", Schema.Int32), ("price", number));
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync([Record(0, new Struct(row, [1, new Struct(number, [2, new byte[] { 1, 199 }])]))]);

        Assert.Equal([$$"""{"id":1,"price":{{expected}}}"""], await Documents());
    }

    [Fact]
    public async Task The_placeholder_of_an_unchanged_value_never_replaces_it()
    {
        await using SinkTaskDriver replacing = await Sink().Started();
        await using SinkTaskDriver merging = await Sink("write.method=upsert").Started();
        SinkRecord update = Record(1, new Struct(OrderWithPrice, [1, "__debezium_unavailable_value", 5L]));

        await Assert.ThrowsAsync<MismatchException>(() => replacing.PutAsync([OrderAt(0, 1, "long"), update]));
        await merging.PutAsync([update]);

        Assert.Equal(["""{"id":1,"item":"long","price":5}"""], await Documents());
    }

    private async Task PutAsync(string path, string json) =>
        (await http.PutAsJsonAsync(path, JsonNode.Parse(json))).EnsureSuccessStatusCode();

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
