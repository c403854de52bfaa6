using Moldau.Client.Admin;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;
using Moldau.Testing;
using static Moldau.Connect.Hosting.Tests.SourceScript;

namespace Moldau.Connect.Hosting.Tests;

public sealed class SourceTests
{
    private const string Scripted = "connector.class=test.Source";

    [Fact]
    public async Task Records_and_offsets_reach_Kafka_and_the_next_worker_continues_there()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync("s", Scripted, "value.converter=JsonConverter", "value.converter.schemas.enable=false");
        scene.Source.Return(
            Record(1, "a") with
            {
                Key = "k",
                TimestampMs = 1_700_000_000_000,
                Headers = [new("h", Schema.Int32, 7), new("none", null, null)],
            },
            Record(2, "b") with
            {
                ValueSchema = null,
                Value = null,
            },
            SourceRecord.OffsetOnly(Partition, At(3))
        );

        TestRecord first = await scene.Kafka.NextAsync("out");
        Assert.Equal(("k", "\"a\"", 1_700_000_000_000), (first.Key, first.Value, first.Timestamp.ToUnixTimeMilliseconds()));
        Assert.Equal([new("h", "7"u8.ToArray()), new("none", null)], first.Headers);
        Assert.Null((await scene.Kafka.NextAsync("out")).Value);
        await Scene.UntilAsync(() => scene.Source.Commits.Contains(3));
        TestRecord offset = await scene.Kafka.NextAsync("connect-offsets");
        Assert.Equal(("""["s",{"db":"d","table":"t"}]""", """{"n":3}"""), (offset.Key, offset.Value));

        await scene.Worker.DisposeAsync();
        await scene.AddWorkerAsync();
        await Scene.UntilAsync(() => scene.Source.Starts.Count == 2);
        Assert.Equal([0, 3], scene.Source.Starts);
    }

    [Fact]
    public async Task An_offset_of_Javas_worker_is_found_and_written_back_with_its_spelling()
    {
        const string Key = """["s",{"table":"t","db":"d"}]""";
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.ProduceAsync("connect-offsets", Key, """{"n":41}""");
        await scene.RunAsync("s", Scripted);
        scene.Source.Return(Record(42, "a"));

        await Scene.UntilAsync(() => scene.Source.Commits.Contains(42));
        Assert.Equal([41], scene.Source.Starts);
        Assert.All(await scene.Kafka.ReadAllAsync("connect-offsets"), static record => Assert.Equal(Key, record.Key));
    }

    [Fact]
    public async Task A_validation_sees_the_offset_of_its_own_connector()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync("s", Scripted);
        scene.Source.Return(Record(7, "a"));
        await scene.UntilOffsetsAsync("s", """{"n":7}""");
        List<object?> seen = [];
        scene.Source.OnValidate = context => seen.Add(context.PeekOffset(Partition)?["n"]);

        await scene.PutAsync("s", Scripted, "database.url=other");
        await scene.PutAsync("t", Scripted);

        Assert.Equal([7L, null], seen);
    }

    [Fact]
    public async Task An_unreadable_offset_fails_the_task_instead_of_starting_it_again()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.ProduceAsync("connect-offsets", """["s",{"db":"d","table":"t"}]""", "{\"n\":");
        await scene.PutAsync("s", Scripted);

        Assert.Contains("is no JSON", await scene.TraceAsync("s", "FAILED"));
        Assert.Empty(scene.Source.Starts);
    }

    [Fact]
    public async Task A_failure_that_may_pass_is_retried_and_shown_with_its_cause()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync("s", Scripted, "errors.retry.delay.max.ms=50");
        scene.Source.OnStart = static (_, _) => throw new RetriableException("the database is down");
        scene.Source.Return(Record(1, "a"));
        scene.Source.Throw(new RetriableException("the database is down"));

        Assert.Equal("Retrying: the database is down", await scene.TraceAsync("s", "RESTARTING"));
        await Scene.UntilAsync(() => scene.Source.Starts.Count >= 3);
        scene.Source.OnStart = static (_, _) => { };
        scene.Source.Return(Record(2, "b"));
        await scene.Worker.WaitForAsync("s", "RUNNING");
        await scene.StopAsync("s");
        Assert.Equal(["a", "b"], await scene.ValuesAsync("out"));
        Assert.Equal(1, scene.Source.Starts.Last());
    }

    [Fact]
    public async Task Any_other_failure_stays_until_a_restart()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync("s", Scripted);
        scene.Source.Throw(new InvalidCastException("a bug"));
        Assert.Contains("InvalidCastException: a bug", await scene.TraceAsync("s", "FAILED"));

        Answer plan = await scene.SendAsync("POST", "/connectors/s/restart?includeTasks=true&onlyFailed=true");

        Assert.Equal(
            (202, "RUNNING", "RESTARTING"),
            (plan.Status, (string?)plan.Json["connector"]!["state"], (string?)plan.Json["tasks"]![0]!["state"])
        );
        await Scene.UntilAsync(() => scene.Source.Starts.Count == 2);
        await scene.Worker.WaitForAsync("s", "RUNNING");
    }

    [Theory]
    [InlineData("none")]
    [InlineData("all")]
    public async Task No_offset_passes_a_record_that_the_broker_refuses_unless_errors_are_tolerated(string tolerance)
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.CreateTopicAsync("small", configuration: Scene.Pairs("max.message.bytes=200"));
        await scene.RunAsync("s", Scripted, $"errors.tolerance={tolerance}");
        scene.Source.Return(Record(1, new string('x', 1000), "small"), Record(2, "b"));

        if (tolerance == "all")
        {
            await Scene.UntilAsync(() => scene.Source.Commits.Contains(2));
            Assert.Contains(
                "kafka_connect_task_error_total_records_skipped{connector=\"s\",task=\"0\"} 1\n",
                (await scene.SendAsync("GET", "/metrics")).Text
            );
            return;
        }

        Assert.Contains("MESSAGE_TOO_LARGE", await scene.TraceAsync("s", "FAILED"));
        await scene.StopAsync("s");
        Assert.Empty(await scene.Kafka.ReadAllAsync("connect-offsets"));
    }

    [Fact]
    public async Task A_transformation_that_fails_skips_its_record_but_one_that_waits_gets_it_again()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        int outages = 2;
        scene.Plugins.AddTransformation("test.Picky", record => record.Value switch
            {
                "bad" => throw new DataException("no good"),
                "late" when outages-- > 0 => throw new RetriableException("the registry is down"),
                _ => record,
            });
        await scene.AddWorkerAsync();
        await scene.RunAsync(
            "s",
            Scripted,
            "transforms=p",
            "transforms.p.type=Picky",
            "errors.tolerance=all",
            "errors.log.enable=true",
            "errors.retry.delay.max.ms=10"
        );
        scene.Source.Return(Record(1, "bad"), Record(2, "late"), Record(3, "c"));

        await Scene.UntilAsync(() => scene.Source.Commits.Contains(3));
        Assert.Equal(["late", "c"], await scene.ValuesAsync("out"));
        Assert.Single(scene.Source.Starts);
        Assert.Single(scene.Log, static line =>
            line.Contains("[s|task-0] Skipped a record in stage TRANSFORMATION (test.Picky): no good", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_refused_batch_is_not_skipped_even_if_errors_are_tolerated()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.CreateTopicAsync("out", configuration: Scene.Pairs("cleanup.policy=compact"));
        await scene.RunAsync("s", Scripted, "errors.tolerance=all");
        scene.Source.Return(Record(1, "good") with { Key = "k" }, Record(2, "without a key"));

        Assert.Contains("INVALID_RECORD", await scene.TraceAsync("s", "FAILED"));
        Assert.Empty(scene.Source.Commits);
    }

    [Fact]
    public async Task A_paused_task_keeps_its_instance_and_sends_nothing()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.CreateTopicAsync("out");
        await scene.RunAsync("s", Scripted);
        await Scene.UntilAsync(() => scene.Source.Polled.Task.IsCompleted);
        await scene.SendAsync("PUT", "/connectors/s/pause");
        await scene.Worker.WaitForAsync("s", "PAUSED");
        scene.Source.Return(Record(1, "a"));
        await Scene.UntilAsync(() => scene.Source.Polls.Reader.Count == 0);
        Assert.Empty(await scene.ValuesAsync("out"));

        await scene.SendAsync("PUT", "/connectors/s/resume");

        Assert.Equal("a", (await scene.Kafka.NextAsync("out")).Value);
        Assert.Single(scene.Source.Starts);
    }

    [Fact]
    public async Task Topics_are_created_by_their_groups_and_tracked()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync(
            "s",
            Scripted,
            "topic.creation.default.partitions=2",
            "topic.creation.groups=wide",
            "topic.creation.wide.include=w.*",
            "topic.creation.wide.exclude=w2",
            "topic.creation.wide.partitions=5",
            "topic.creation.wide.retention.ms=12345678"
        );
        scene.Source.Return(Record(1, "a", "w1"), Record(2, "a", "w2"));

        await Scene.UntilAsync(async () =>
            (await scene.SendAsync("GET", "/connectors/s/topics")).Text == """{"s":{"topics":["w1","w2"]}}"""
        );
        AdminClient admin = scene.Kafka.Client.Admin;
        Assert.Equal(
            [5, 2],
            (await admin.Topics.DescribeAsync(["w1", "w2"], Scene.Cancellation)).Select(static topic => topic.Partitions.Count)
        );
        Assert.Contains(
            await admin.Configs.DescribeAsync(new(ConfigResourceType.Topic, "w1"), cancellation: Scene.Cancellation),
            static setting => setting is { Name: "retention.ms", Value: "12345678" }
        );
        await scene.SendAsync("PUT", "/connectors/s/topics/reset");
        Assert.Equal("""{"s":{"topics":[]}}""", (await scene.SendAsync("GET", "/connectors/s/topics")).Text);

        scene.Source.Return(Record(3, "a", "w3"));
        await Scene.UntilAsync(async () =>
            (await scene.SendAsync("GET", "/connectors/s/topics")).Text.Contains("w3", StringComparison.Ordinal)
        );
        Assert.Equal("""{"s":{"topics":["w3"]}}""", (await scene.SendAsync("GET", "/connectors/s/topics")).Text);
    }

    [Fact]
    public async Task A_task_that_does_not_stop_is_abandoned_and_replaced()
    {
        await using Scene scene = await Scene.StartAsync("task.shutdown.graceful.timeout.ms=100");
        var stuck = new TaskCompletionSource();
        await scene.RunAsync("s", Scripted);
        scene.Source.OnDispose = () => stuck.Task;

        Assert.Equal(204, (await scene.SendAsync("POST", "/connectors/s/tasks/0/restart")).Status);

        await Scene.UntilAsync(() => scene.Source.Starts.Count == 2);
        Assert.Contains(scene.Log, static line => line.Contains("[s|task-0] Abandoned", StringComparison.Ordinal));
        stuck.SetResult();
    }

    [Fact]
    public async Task The_worker_allocates_nothing_for_a_record()
    {
        const int Batch = 20_000;
        await using Scene scene = await Scene.WithoutWorkerAsync();
        List<(int Thread, long Bytes)> samples = new(2 * Batch);
        scene.Plugins.AddTransformation("test.Probe", record =>
        {
            samples.Add((Environment.CurrentManagedThreadId, GC.GetAllocatedBytesForCurrentThread()));
            return record;
        });
        await scene.AddWorkerAsync();
        await scene.RunAsync("s", Scripted, "value.converter=JsonConverter", "transforms=p", "transforms.p.type=Probe");
        Schema schema = Schema.Struct(("id", Schema.Int64), ("name", Schema.String));
        Header[] headers = [new("origin", Schema.String, "test")];
        scene.Source.Return([
            .. Enumerable
                .Range(1, Batch)
                .Select(n =>
                    Record(n, "") with
                    {
                        ValueSchema = schema,
                        Value = new Struct(schema).Put("id", (long)n).Put("name", "x"),
                        Headers = headers,
                    }
                ),
        ]);

        await Scene.UntilAsync(() => scene.Source.Commits.Contains(Batch));

        // The producer allocates for each of its batches.
        Assert.InRange(samples.Zip(samples.Skip(1)).Count(static pair => pair.First != pair.Second), 0, Batch / 10);
    }
}
