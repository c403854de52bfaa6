using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Sources;
using static Moldau.Connect.Hosting.Tests.SourceScript;

namespace Moldau.Connect.Hosting.Tests;

public sealed class SourceTableTests
{
    private const string Scripted = "connector.class=test.Source";

    [Fact]
    public async Task The_status_has_the_tables_and_the_same_configuration_is_a_new_revision_for_an_incomplete_one()
    {
        await using Scene scene = await Scene.StartAsync();
        ConcurrentQueue<long?> revisions = [];
        scene.Source.OnStart = (_, context) =>
        {
            context.ReportTables([new("a", TableState.Streaming), new("b", TableState.Incomplete, "hunter2 is refused")]);
            revisions.Enqueue(context.ConfigRevision);
        };
        await scene.RunAsync("s", Scripted, "login=hunter2");

        JsonNode task = (await scene.SendAsync("GET", "/connectors/s/tasks/0/status")).Json;
        await scene.PutAsync("s", Scripted, "login=hunter2");
        await Scene.UntilAsync(() => revisions.Count == 2);

        Assert.Equal(
            """[{"name":"b","state":"INCOMPLETE","cause":"[hidden] is refused"},{"name":"a","state":"STREAMING"}]""",
            task["tables"]!.ToJsonString()
        );
        Assert.Equal(1, (int)task["gauges"]!["incomplete_tables"]!);
        Assert.True(revisions.First() < revisions.Last());
    }

    [Fact]
    public async Task A_task_that_waits_in_its_start_shows_the_cause()
    {
        await using Scene scene = await Scene.StartAsync();
        scene.Source.Started = new TaskCompletionSource().Task;
        scene.Source.OnStart = static (_, context) => context.ReportWait("the slot waits");

        await scene.PutAsync("s", Scripted);

        await Scene.UntilAsync(async () =>
            (await scene.SendAsync("GET", "/connectors/s/status")).Text.Contains("the slot waits", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_snapshot_is_answered_when_a_later_offset_is_committed()
    {
        await using Scene scene = await Scene.StartAsync("offset.flush.interval.ms=600000");
        await scene.RunAsync("s", Scripted);
        await scene.Source.Polled.Task;
        foreach (string body in (string[])["""{"tables": []}""", """{"tables": [1]}""", """{"tables": ["other"]}"""])
            Assert.Contains(
                "\"error_code\":400",
                (await scene.SendAsync("POST", "/connectors/s/snapshot", body)).Text,
                StringComparison.Ordinal
            );

        Task<Answer> request = scene.SendAsync("POST", "/connectors/s/snapshot", """{"tables": ["a", "b"]}""");
        await Scene.UntilAsync(() => scene.Source.Snapshots.Contains("a b"));
        scene.Source.Return(SourceRecord.OffsetOnly(Partition, At(1)));
        scene.Source.Return(SourceRecord.OffsetOnly(Partition, At(2)));

        Assert.Empty((await request).Text);
        Assert.Equal([2], scene.Source.Commits);
    }

    [Theory]
    [InlineData("compacted", "is compacted")]
    [InlineData("later", "is compacted")]
    [InlineData("dropped", "drop it")]
    [InlineData("plain", null)]
    public async Task A_task_learns_whether_a_record_without_a_key_would_reach_its_topic(string topic, string? cause)
    {
        await using Scene scene = await Scene.StartAsync();
        NewTopic compacted = new("compacted", 1, 1) { Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } };
        await scene.Kafka.Client.Admin.Topics.CreateAsync([compacted, new("plain", 1, 1)], cancellation: Scene.Cancellation);
        TaskCompletionSource<ISourceTaskContext> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        scene.Source.OnStart = (_, context) => started.SetResult(context);
        await scene.RunAsync(
            "s",
            Scripted,
            "topic.creation.default.cleanup.policy=compact",
            "transforms=f",
            "transforms.f.type=Filter",
            "transforms.f.predicate=p",
            "predicates=p",
            "predicates.p.type=TopicNameMatches",
            "predicates.p.pattern=dropped"
        );

        RecordDestination found = await (await started.Task).FindDestinationAsync(Record(1, "truncation", topic), Scene.Cancellation);

        Assert.Equal(cause is null, found.Obstacle is null);
        Assert.Contains(cause ?? "", found.Obstacle ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("existing", "errors.tolerance=none", 3)]
    [InlineData("later", "topic.creation.default.partitions=4", 4)]
    [InlineData("later", "errors.tolerance=none", 1)]
    public async Task A_task_learns_how_many_partitions_the_topic_of_a_record_has_or_will_have(string topic, string setting, int expected)
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Kafka.Client.Admin.Topics.CreateAsync([new("existing", 3, 1)], cancellation: Scene.Cancellation);
        TaskCompletionSource<ISourceTaskContext> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        scene.Source.OnStart = (_, context) => started.SetResult(context);
        await scene.RunAsync("s", Scripted, setting);

        RecordDestination found = await (await started.Task).FindDestinationAsync(Record(1, "truncation", topic), Scene.Cancellation);

        Assert.Equal(expected, found.Partitions);
    }

    [Fact]
    public async Task A_worker_that_may_not_create_its_topics_names_the_missing_one()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();

        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() =>
            scene.AddWorkerAsync("internal.topics.automatic.creation.enable=false")
        );

        Assert.Matches("'connect-\\w+' .* does not exist", refusal.Message);
    }
}
