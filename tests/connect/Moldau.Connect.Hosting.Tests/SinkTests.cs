using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.Connect.Sinks;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

public sealed class SinkTests
{
    private const string Scripted = "connector.class=test.Sink";

    private static readonly string[] Tolerant =
    [
        Scripted,
        "topics=in",
        "errors.tolerance=all",
        "errors.deadletterqueue.topic.name=dead",
        "errors.deadletterqueue.context.headers.enable=true",
        "errors.retry.delay.max.ms=20",
    ];

    [Theory]
    [InlineData(null, "tasks.max=1", 500)]
    [InlineData(7, "tasks.max=1", 500)]
    [InlineData(700, "tasks.max=1", 700)]
    [InlineData(700, "consumer.override.max.poll.records=100", 100)]
    public async Task A_task_gets_as_many_records_at_once_as_it_can_write_unless_polls_are_limited(int? wanted, string setting, int largest)
    {
        await using Scene scene = await StartAsync("first");
        await using Producer producer = new(scene.Kafka.Client);
        await producer.ProduceAllAsync(Enumerable.Repeat(new ProducerRecord("in", "x"u8.ToArray()), 999), Scene.Cancellation);
        scene.Sink.BatchRecords = wanted;

        await scene.RunAsync("k", Scripted, "topics=in", setting);

        await Scene.UntilAsync(() => scene.Sink.Records.Count == 1000);
        Assert.Equal(largest, scene.Sink.Batches.Max());
    }

    [Fact]
    public async Task Only_what_the_task_calls_durable_is_committed_and_never_more_than_it_has_got()
    {
        await using Scene scene = await StartAsync("a", "b", "c");
        scene.Sink.Durable = static _ => 1;
        await scene.RunAsync("k", Scripted, "topics=in");
        await Scene.UntilAsync(() => scene.Sink.Records.Count == 3);
        await scene.StopAsync("k");
        Assert.Equal(
            """{"offsets":[{"partition":{"kafka_topic":"in","kafka_partition":0},"offset":{"kafka_offset":1}}]}""",
            (await scene.SendAsync("GET", "/connectors/k/offsets")).Text
        );

        scene.Sink.Durable = static _ => 1000;
        await scene.SendAsync("PUT", "/connectors/k/resume");

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":3}""");
        Assert.Equal(["a", "b", "c", "b", "c"], scene.Sink.Values);
    }

    [Fact]
    public async Task Bad_records_of_converters_and_of_the_task_become_dead_letters_with_their_bytes()
    {
        await using Scene scene = await StartAsync("1");
        await scene.Kafka.ProduceAsync(
            new ProducerRecord("in", "k"u8.ToArray(), "{"u8.ToArray()) { Headers = new[] { RecordHeader.FromText("own", "x") } }
        );
        await scene.Kafka.ProduceAsync("in", null, "3");
        await scene.Kafka.ProduceAsync("in", null, "4");
        scene.Sink.OnRecord = static record => _ = record.Value is 3L ? throw new DataException("no threes") : 0;
        await scene.RunAsync("k", [.. Tolerant, "value.converter=JsonConverter", "value.converter.schemas.enable=false"]);

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":4}""");

        Assert.Equal(["1", "4"], scene.Sink.Values);
        IReadOnlyList<TestRecord> dead = await scene.Kafka.ReadAllAsync("dead");
        Assert.Equal(
            [("k", "{", "1", "VALUE_CONVERTER"), (null, "3", "2", "TASK_PUT")],
            dead.Select(static each => (each.Key, each.Value, Header(each, "offset"), Header(each, "stage")))
        );
        Assert.Equal(("own", 11, "no threes"), (dead[0].Headers[0].Key, dead[0].Headers.Count, Header(dead[1], "exception.message")));
    }

    [Fact]
    public async Task Without_tolerance_a_bad_record_fails_the_task_and_is_named()
    {
        await using Scene scene = await StartAsync("1", "{");
        await scene.PutAsync("k", Scripted, "topics=in", "value.converter=JsonConverter", "value.converter.schemas.enable=false");

        Assert.StartsWith("the record at offset 1 of in-0 has failed in stage VALUE_CONVERTER", await scene.TraceAsync("k", "FAILED"));
        Assert.DoesNotContain("\"kafka_offset\":2", (await scene.SendAsync("GET", "/connectors/k/offsets")).Text);
    }

    [Fact]
    public async Task No_offset_passes_a_dead_letter_that_Kafka_refuses()
    {
        await using Scene scene = await StartAsync("bad", "b");
        await scene.Kafka.CreateTopicAsync("dead", configuration: Scene.Pairs("max.message.bytes=100"));
        scene.Sink.OnRecord = static record => _ = record.Value is "bad" ? throw new DataException("no good") : 0;
        await scene.PutAsync("k", Tolerant);

        Assert.Contains("offset 0 of in-0 cannot be written to the dead letter topic 'dead'", await scene.TraceAsync("k", "FAILED"));
        await scene.StopAsync("k");
        Assert.Equal("""{"offsets":[]}""", (await scene.SendAsync("GET", "/connectors/k/offsets")).Text);
    }

    [Fact]
    public async Task A_destination_that_is_down_pauses_the_task_and_makes_no_dead_letter()
    {
        await using Scene scene = await StartAsync("a", "b");
        scene.Sink.OnRecord = static _ => throw new RetriableException("the destination is full");
        await scene.PutAsync("k", Tolerant);
        Assert.Equal("Retrying: the destination is full", await scene.TraceAsync("k", "RESTARTING"));

        scene.Sink.Durable = static _ => 0;
        scene.Sink.OnRecord = static _ => { };
        await Scene.UntilAsync(async () =>
            await TraceAsync() == "no offset has been committed since the last failure: the destination is full"
        );
        scene.Sink.Durable = static offset => offset;

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");
        await Scene.UntilAsync(async () => await TraceAsync() is null);
        Assert.Equal(["a", "b"], scene.Sink.Values);
        Assert.Empty(await scene.Kafka.ReadAllAsync("dead"));

        async Task<string?> TraceAsync() => (string?)(await scene.Worker.StatusAsync("k"))["tasks"]![0]!["trace"];
    }

    [Fact]
    public async Task A_transformation_that_waits_for_a_system_keeps_the_order_and_repeats_nothing()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        int outages = 2;
        scene.Plugins.AddTransformation("test.Late", record =>
            record.Value is "b" && outages-- > 0 ? throw new RetriableException("down") : record
        );
        await scene.AddWorkerAsync();
        foreach (string value in (string[])["a", "b", "c"])
            await scene.Kafka.ProduceAsync("in", null, value);
        await scene.PutAsync("k", [.. Tolerant, "transforms=l", "transforms.l.type=Late"]);

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":3}""");

        Assert.Equal(["a", "b", "c"], scene.Sink.Values);
    }

    [Fact]
    public async Task A_postponed_record_is_put_again_into_the_same_task_and_repeats_nothing()
    {
        await using Scene scene = await StartAsync("1", "2", "{", "4");
        TaskCompletionSource ready = new();
        int opened = 0;
        scene.Sink.OnOpen = (_, _) => opened++;
        scene.Sink.OnRecord = record =>
            _ = record.Value is 2L && !ready.Task.IsCompleted ? throw new PostponedException(record, "busy") : 0;
        await scene.PutAsync("k", [.. Tolerant, "value.converter=JsonConverter", "value.converter.schemas.enable=false"]);

        Assert.Equal("Retrying: busy", await scene.TraceAsync("k", "RESTARTING"));
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":1}""");
        ready.SetResult();

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":4}""");
        Assert.Equal(["1", "2", "4"], scene.Sink.Values);
        Assert.Equal(["{"], await scene.ValuesAsync("dead"));
        Assert.Equal(1, opened);
    }

    [Fact]
    public async Task Records_that_are_deleted_while_the_task_waits_show_in_the_status_once()
    {
        await using Scene scene = await StartAsync("a");
        await scene.RunAsync("k", Tolerant);
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":1}""");
        await scene.StopAsync("k");
        foreach (string value in (string[])["b", "c", "d"])
            await scene.Kafka.ProduceAsync("in", null, value);
        await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("in", 0)] = 3 });
        int outages = 2;
        scene.Sink.OnRecord = _ =>
        {
            if (Interlocked.Decrement(ref outages) >= 0)
                throw new RetriableException("down");
        };

        await scene.SendAsync("PUT", "/connectors/k/resume");

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":4}""");
        await Scene.UntilAsync(async () => (await scene.Worker.StatusAsync("k"))["tasks"]![0]!["gauges"] is not null);
        Assert.Equal(["a", "d"], scene.Sink.Values);
        Assert.Equal(2, (long)(await scene.Worker.StatusAsync("k"))["tasks"]![0]!["gauges"]!["missed_records"]!);
    }

    [Fact]
    public async Task Retries_during_an_outage_do_not_repeat_a_dead_letter()
    {
        await using Scene scene = await StartAsync("bad", "b");
        int outages = 3;
        scene.Sink.OnRecord = record =>
            _ =
                record.Value is "bad" ? throw new DataException("no good")
                : outages-- > 0 ? throw new RetriableException("down")
                : 0;
        await scene.PutAsync("k", Tolerant);

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");

        Assert.Equal(["bad"], await scene.ValuesAsync("dead"));
    }

    [Fact]
    public async Task A_pattern_has_Javas_syntax_and_a_task_can_seek()
    {
        await using Scene scene = await StartAsync("a", "b");
        await scene.Kafka.ProduceAsync("in.dead", null, "x");
        scene.Sink.OnOpen = static (context, partition) => context.Seek(partition, 1);
        await scene.RunAsync("k", Scripted, @"topics.regex=(?!.*dead)i\p{Alpha}.*");

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");

        Assert.Equal(["b"], scene.Sink.Values);
    }

    [Fact]
    public async Task Offsets_are_altered_and_reset_only_while_the_connector_is_stopped()
    {
        const string Body = """{"offsets":[{"partition":{"kafka_topic":"in","kafka_partition":0},"offset":{"kafka_offset":1}}]}""";
        await using Scene scene = await StartAsync("a", "b");
        await scene.RunAsync("k", Scripted, "topics=in");
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");
        Assert.Equal(400, (await scene.SendAsync("PATCH", "/connectors/k/offsets", Body)).Status);

        await scene.SendAsync("PUT", "/connectors/k/stop");
        Assert.Equal(200, (await scene.SendAsync("PATCH", "/connectors/k/offsets", Body)).Status);
        Assert.Equal(Body, (await scene.SendAsync("GET", "/connectors/k/offsets")).Text);
        Assert.Equal(200, (await scene.SendAsync("DELETE", "/connectors/k/offsets")).Status);
        Assert.Equal(200, (await scene.SendAsync("DELETE", "/connectors/k/offsets")).Status);
        await scene.SendAsync("PUT", "/connectors/k/resume");

        await Scene.UntilAsync(() => scene.Sink.Records.Count == 4);
    }

    [Fact]
    public async Task A_mismatch_makes_the_task_wait_exactly_at_its_record_and_names_the_command_that_skips_it()
    {
        await using Scene scene = await StartAsync("a", "stray", "c");
        scene.Sink.OnRecord = static record => _ = record.Value is "stray" ? throw new MismatchException(record, "no column") : 0;
        await scene.PutAsync("k", Tolerant);

        string trace = await scene.TraceAsync("k", "RESTARTING");

        Assert.Matches("offset 1 of in-0 does not fit: no column.*moldau connector skip k in 0 1 --connect http", trace);
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":1}""");
        Assert.Equal(["a"], scene.Sink.Values);
        Assert.Empty(await scene.Kafka.ReadAllAsync("dead"));
    }

    [Fact]
    public async Task A_transformation_that_refuses_a_schema_makes_the_task_wait_instead_of_dropping_the_topic()
    {
        await using Scene scene = await StartAsync(Row("id"), Row("ID"), Row("id"));
        string[] extraction = ["transforms=x", "transforms.x.type=ExtractField$Value", "transforms.x.field=id"];
        await scene.PutAsync("k", [.. Tolerant, "value.converter=JsonConverter", .. extraction]);

        string trace = await scene.TraceAsync("k", "RESTARTING");

        Assert.Matches("offset 1 of in-0 does not fit: .*ExtractField.* has no field 'id'.*connector skip k in 0 1 ", trace);
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":1}""");
        Assert.Equal(["7"], scene.Sink.Values);
        Assert.Empty(await scene.Kafka.ReadAllAsync("dead"));

        static string Row(string field) =>
            $$$"""{"schema":{"type":"struct","fields":[{"field":"{{{field}}}","type":"int32"}]},"payload":{"{{{field}}}":7}}""";
    }

    [Fact]
    public async Task A_note_reaches_the_next_task_and_a_reset_of_the_offsets_removes_it()
    {
        const string Body = """{"offsets":[{"partition":{"kafka_topic":"in","kafka_partition":0},"offset":{"kafka_offset":1}}]}""";
        await using Scene scene = await StartAsync("a", "b");
        ConcurrentQueue<SinkCommit?> found = [];
        scene.Sink.OnOpen = (context, partition) =>
        {
            found.Enqueue(context.AssignmentOf(partition).Commit);
            context.SetNote(partition, "x,y");
        };
        await scene.RunAsync("k", Scripted, "topics=in");
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");

        await scene.StopAsync("k");
        await scene.SendAsync("PUT", "/connectors/k/resume");
        await Scene.UntilAsync(() => found.Count == 2);
        await scene.StopAsync("k");
        await scene.SendAsync("PATCH", "/connectors/k/offsets", Body);
        await scene.SendAsync("PUT", "/connectors/k/resume");
        await Scene.UntilAsync(() => found.Count == 3);

        Assert.Equal([null, new(2, "x,y"), new(1, null)], found);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_is_read_from_its_start_by_a_new_instance_of_the_task()
    {
        await using Scene scene = await StartAsync("a", "b");
        ConcurrentQueue<Uuid> topics = [];
        List<Uuid> ofRecords = [];
        scene.Sink.OnOpen = (context, partition) => topics.Enqueue(context.AssignmentOf(partition).Topic.Id);
        scene.Sink.OnRecord = _ => ofRecords.Add(topics.Last());
        await scene.RunAsync("k", Scripted, "topics=in", "consumer.override.allow.auto.create.topics=false");
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");

        await scene.Kafka.Client.Admin.Topics.DeleteAsync(["in"], Scene.Cancellation);
        await scene.Kafka.CreateTopicAsync("in");
        foreach (string value in (string[])["c", "d", "e"])
            await scene.Kafka.ProduceAsync("in", null, value);

        await scene.UntilOffsetsAsync("k", """{"kafka_offset":3}""");
        Assert.Equal(["a", "b", "c", "d", "e"], scene.Sink.Values);
        Assert.Equal([2, 3], ofRecords.CountBy(static id => id).Select(static each => each.Value));
    }

    [Fact]
    public async Task A_partition_that_was_added_is_read_from_its_start_also_with_auto_offset_reset_latest()
    {
        await using Scene scene = await StartAsync("before the start");
        await scene.RunAsync("k", Scripted, "topics=in", "consumer.override.auto.offset.reset=latest");
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":1}""");
        await scene.Kafka.ProduceAsync("in", null, "a");
        await scene.UntilOffsetsAsync("k", """{"kafka_offset":2}""");
        await scene.StopAsync("k");

        await scene.Kafka.Client.Admin.Topics.AddPartitionsAsync("in", 2, cancellation: Scene.Cancellation);
        await scene.Kafka.ProduceAsync(new ProducerRecord("in", default, "b"u8.ToArray()) { Partition = 1 });
        await scene.SendAsync("PUT", "/connectors/k/resume");

        await Scene.UntilAsync(() => scene.Sink.Records.Count == 2);
        Assert.Equal(["a", "b"], scene.Sink.Values);
    }

    [Fact]
    public async Task Skipped_records_show_in_the_status_and_so_does_a_topic_of_which_all_are_skipped()
    {
        await using Scene scene = await StartAsync("bad", "bad");
        scene.Sink.OnRecord = static record => _ = record.Value is "bad" ? throw new DataException("no good") : 0;
        await scene.RunAsync("k", Tolerant);

        await Scene.UntilAsync(async () => (await TaskAsync())["trace"] is not null);
        JsonNode dropping = await TaskAsync();
        await scene.Kafka.ProduceAsync("in", null, "good");
        await Scene.UntilAsync(async () => (await TaskAsync())["trace"] is null);

        Assert.Equal("all recent records of the topic in were skipped. One cause: no good", (string?)dropping["trace"]);
        Assert.NotNull(dropping["gauges"]!["skipping_all_seconds"]);
        Assert.Equal("""{"skipped_records":2}""", (await TaskAsync())["gauges"]!.ToJsonString());

        async Task<JsonNode> TaskAsync() => (await scene.Worker.StatusAsync("k"))["tasks"]![0]!;
    }

    private static string Header(TestRecord record, string name) =>
        Encoding.UTF8.GetString(record.Headers.Single(each => each.Key == $"__connect.errors.{name}").Value!);

    private static async Task<Scene> StartAsync(params string[] values)
    {
        Scene scene = await Scene.StartAsync();
        foreach (string value in values)
            await scene.Kafka.ProduceAsync("in", null, value);
        return scene;
    }
}
