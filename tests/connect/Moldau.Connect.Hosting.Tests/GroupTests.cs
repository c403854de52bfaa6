using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Connect.Hosting.Group;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

public sealed class GroupTests
{
    [Fact]
    public async Task Workers_share_the_tasks_forward_requests_and_take_over()
    {
        const string Offsets = """{"offsets":[{"partition":{"task.id":"c-0"},"offset":{"saved":1}}]}""";
        await using Scene scene = await Scene.StartAsync();
        TestConnect first = scene.Worker;
        await scene.RunAsync("c", "connector.class=TestableSource", "tasks.max=4", "max.messages=2", "topic=out");

        await scene.AddWorkerAsync();
        await Scene.UntilAsync(async () => (await WorkersAsync(scene)).Select(static each => each.Value).SequenceEqual([2, 2]));
        foreach (string task in (string[])["0", "1", "2", "3"])
            Assert.Equal(204, (await scene.SendAsync("POST", $"/connectors/c/tasks/{task}/restart")).Status);
        await scene.StopAsync("c");
        Assert.Equal(200, (await scene.SendAsync("PATCH", "/connectors/c/offsets", Offsets)).Status);
        Assert.Equal(204, (await scene.SendAsync("PUT", "/admin/loggers/root?scope=cluster", """{"level":"INFO"}""")).Status);
        await first.DisposeAsync();
        await scene.SendAsync("PUT", "/connectors/c/resume");

        await Scene.UntilAsync(async () => (await WorkersAsync(scene)).Select(static each => each.Value).SequenceEqual([4]));
        await Scene.UntilAsync(async () => (await scene.ValuesAsync("out")).Count >= 9);
        await scene.StopAsync("c");
        Assert.Equal(
            [("value-c-0-2", 2)],
            (await scene.ValuesAsync("out"))
                .CountBy(static each => each)
                .Where(static each => each.Value > 1)
                .Select(static each => (each.Key, each.Value))
        );
    }

    [Fact]
    public async Task No_worker_shows_a_connector_as_stopped_once_it_has_been_resumed()
    {
        await using Scene scene = await Scene.StartAsync();
        TestConnect[] workers = [scene.Worker, await scene.AddWorkerAsync()];
        await scene.RunAsync("s", "connector.class=test.Source");
        foreach (TestConnect worker in workers)
        {
            await scene.StopAsync("s");
            Assert.Equal(202, (await Scene.SendAsync(worker.Http, "PUT", "/connectors/s/resume")).Status);
            Assert.DoesNotContain("STOPPED", (await Scene.SendAsync(worker.Http, "GET", "/connectors/s/status")).Text);
            await worker.WaitForAsync("s", "RUNNING");
        }
    }

    [Fact]
    public async Task Of_concurrent_creations_on_two_workers_one_succeeds()
    {
        const string Body = """{"name":"s","config":{"connector.class":"test.Source"}}""";
        await using Scene scene = await Scene.StartAsync();
        TestConnect[] workers = [scene.Worker, await scene.AddWorkerAsync()];

        Answer[] answers = await Task.WhenAll(
            workers.Concat(workers).Select(static worker => Scene.SendAsync(worker.Http, "POST", "/connectors", Body))
        );

        Assert.Equal([201, 409, 409, 409], answers.Select(static each => each.Status).Order());
    }

    [Fact]
    public async Task A_group_with_other_members_refuses_the_worker_before_it_takes_the_transactional_id()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        await scene.Kafka.CreateTopicAsync("other");
        await using var other = new Consumer(scene.Kafka.Client, new() { GroupId = "connect" });
        other.Subscribe(["other"]);
        while (other.Assignment.Count == 0)
            await other.PollAsync(TimeSpan.FromMilliseconds(20), Scene.Cancellation);

        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() => scene.AddWorkerAsync());

        Assert.Contains("Java's workers", refusal.Message);
        Assert.Empty(await scene.Kafka.Client.Admin.Transactions.ListAsync(cancellation: Scene.Cancellation));
    }

    [Theory]
    [InlineData("connect-configs", 2, "compact", "exactly one")]
    [InlineData("connect-offsets", 1, "delete", "cleanup.policy=compact")]
    public async Task An_internal_topic_that_would_lose_state_is_refused(string topic, int partitions, string policy, string remedy)
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        await scene.Kafka.CreateTopicAsync(topic, partitions, Scene.Pairs($"cleanup.policy={policy}"));

        Assert.Contains(remedy, (await Assert.ThrowsAsync<KafkaException>(() => scene.AddWorkerAsync())).Message);
    }

    [Fact]
    public async Task A_worker_that_is_cut_off_stops_its_tasks_and_starts_them_when_it_is_back()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync("group.min.session.timeout.ms=100");
        await scene.AddWorkerAsync("session.timeout.ms=2000");
        await scene.RunAsync("s", "connector.class=test.Source");
        var stopped = new TaskCompletionSource();
        scene.Source.OnDispose = () => Task.FromResult(stopped.TrySetResult());

        scene.Kafka.Kill(1);

        await stopped.Task.WaitAsync(Scene.Cancellation);
        Assert.Equal(500, (await scene.SendAsync("GET", "/health")).Status);
        await scene.Kafka.StartNodeAsync(1);
        await Scene.UntilAsync(() => scene.Source.Starts.Count >= 2);
        await scene.Worker.WaitForAsync("s", "RUNNING");
    }

    [Fact]
    public void Plans_become_even_and_never_move_a_running_job_in_one_step()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            Random random = new(seed);
            JobId[] jobs =
            [
                .. Enumerable
                    .Range(0, random.Next(6))
                    .SelectMany(name => Enumerable.Range(-1, random.Next(1, 9)).Select(task => new JobId($"c{name}", task))),
            ];
            int count = random.Next(1, 6);
            ILookup<int, JobId> held = jobs.ToLookup(_ => random.Next(-1, random.Next(count + 1)));
            Member[] members = [.. Enumerable.Range(0, count).Select(index => new Member($"w{index}", "", [.. held[index]]))];

            (List<JobId>[] first, List<JobId> moving) = JobPlan.Of(members, jobs, static (_, _) => true);
            (List<JobId>[] second, List<JobId> left) = JobPlan.Of(
                [.. members.Select((member, index) => member with { Jobs = first[index] })],
                jobs,
                static (_, _) => true
            );

            Assert.All(first.Index(), each => Assert.Empty(each.Item.Except(held[each.Index]).Except(held[-1])));
            Assert.Equal(jobs.Length, first.Sum(static each => each.Count) + moving.Count);
            Assert.True(left.Count == 0, $"seed {seed}");
            Assert.Equal(jobs.ToHashSet(), second.SelectMany(static each => each).ToHashSet());
            int[] loads = [.. second.Select(static each => each.Count(static job => job.IsTask))];
            Assert.InRange(loads.Max() - loads.Min(), 0, 1);
        }
    }

    [Fact]
    public void A_job_goes_to_a_worker_with_its_class_and_to_the_first_of_two_that_have_it()
    {
        JobId own = new("own"),
            shared = new("shared");

        (List<JobId>[] jobs, _) = JobPlan.Of([new("a", "", [shared]), new("b", "", [shared])], [own, shared], (member, job) =>
            job == shared || member.Id == "b"
        );

        Assert.Equal(
            [
                [shared],
                [own],
            ],
            jobs
        );
    }

    private static async Task<IEnumerable<KeyValuePair<string, int>>> WorkersAsync(Scene scene) =>
        (await scene.Worker.StatusAsync("c"))["tasks"]!
            .AsArray()
            .Where(static task => (string?)task!["state"] == "RUNNING")
            .CountBy(static task => (string)task!["worker_id"]!);
}
