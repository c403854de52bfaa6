using Moldau.Client;
using Moldau.Client.Producing;
using static Moldau.Connect.Hosting.Tests.SourceScript;

namespace Moldau.Connect.Hosting.Tests;

public sealed class ExactlyOnceTests
{
    private const string Enabled = "exactly.once.source.support=enabled",
        Counting = "connector.class=TestableSource";

    [Theory]
    [InlineData("poll", "1 2 3 4 5 6 7 8 9 10 11 12 13")]
    [InlineData("interval", "1 2 3 4 5 6 7 8 9 10 11 12 13")]
    [InlineData("connector", "1 3 4 5 9 10 11 12 13")]
    public async Task Each_boundary_commits_records_with_their_offsets(string boundary, string expected)
    {
        await using Scene scene = await Scene.StartAsync(Enabled);
        await scene.RunAsync(
            "c",
            Counting,
            "topic=out",
            "max.messages=13",
            "messages.per.poll=4",
            "custom.transaction.boundaries=supported",
            $"transaction.boundary={boundary}"
        );

        await scene.UntilOffsetsAsync("c", """{"saved":13}""");

        Assert.Equal(expected.Split(' ').Select(static n => $"value-c-0-{n}"), await scene.ValuesAsync("out"));
    }

    [Fact]
    public async Task A_failure_aborts_the_records_since_the_last_offset()
    {
        await using Scene scene = await Scene.StartAsync(Enabled);
        await scene.RunAsync(
            "s",
            "connector.class=test.Source",
            "transaction.boundary=interval",
            "transaction.boundary.interval.ms=600000"
        );
        scene.Source.Return(Record(1, "lost"));
        scene.Source.Throw(new RetriableException("down"));
        await Scene.UntilAsync(() => scene.Source.Starts.Count == 2);
        scene.Source.Return(Record(1, "a"));
        scene.Source.Return();
        await Scene.UntilAsync(() => scene.Source.Polls.Reader.Count == 0);

        await scene.Worker.DisposeAsync();

        Assert.Equal([0, 0], scene.Source.Starts);
        Assert.Equal([1], scene.Source.Commits);
        Assert.Equal(["a"], await scene.ValuesAsync("out"));
    }

    [Fact]
    public async Task A_task_that_no_longer_exists_is_fenced_before_the_new_ones_start()
    {
        await using Scene scene = await Scene.StartAsync(Enabled);
        await scene.RunAsync("c", Counting, "tasks.max=2", "max.messages=0");
        await using var zombie = new Producer(scene.Kafka.Client, new() { TransactionalId = "connect-c-1" });
        Transaction open = await zombie.BeginTransactionAsync(cancellation: Scene.Cancellation);
        await open.ProduceAsync(new ProducerRecord("out", "zombie"u8.ToArray()), Scene.Cancellation);

        await scene.RunAsync("c", Counting, "tasks.max=1", "max.messages=1", "topic=out");
        await scene.UntilOffsetsAsync("c", """{"saved":1}""");

        await Assert.ThrowsAsync<ProducerFencedException>(() => open.CommitAsync(Scene.Cancellation));
        Assert.Equal(["value-c-0-1"], await scene.ValuesAsync("out"));
        Assert.Equal(
            ["""{"task-count":2}""", """{"task-count":1}"""],
            from record in await scene.Kafka.ReadAllAsync("connect-configs")
            where record.Key == "tasks-fencing-c"
            select record.Value
        );
    }

    [Fact]
    public async Task A_connectors_own_offsets_topic_takes_precedence_and_is_reset_with_the_workers()
    {
        await using Scene scene = await Scene.StartAsync(Enabled);
        await scene.Kafka.ProduceAsync("connect-offsets", """["c",{"task.id":"c-0"}]""", """{"saved":2}""");
        await scene.RunAsync("c", Counting, "topic=out", "max.messages=3", "offsets.storage.topic=own");
        await scene.UntilOffsetsAsync("c", """{"saved":3}""");
        Assert.Equal(["value-c-0-3"], await scene.ValuesAsync("out"));
        Assert.Equal(["""{"saved":3}"""], await scene.ValuesAsync("own"));

        await scene.StopAsync("c");
        Assert.Equal(200, (await scene.SendAsync("DELETE", "/connectors/c/offsets")).Status);

        Assert.Equal("""{"offsets":[]}""", (await scene.SendAsync("GET", "/connectors/c/offsets")).Text);
    }

    [Fact]
    public async Task A_required_guarantee_is_refused_if_the_connector_does_not_give_it()
    {
        await using Scene scene = await Scene.StartAsync(Enabled);

        Assert.Contains("does not promise", (await scene.PutAsync("c", Counting, "exactly.once.support=required")).Text);
        Assert.Contains("does not define", (await scene.PutAsync("c", Counting, "transaction.boundary=connector")).Text);
    }
}
