using System.Globalization;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Testing.Simulated;

namespace Moldau.Testing.Tests.Simulated;

[Collection(nameof(Simulations))]
public sealed class SimulatedKafkaTests
{
    [Fact]
    public async Task The_same_seed_gives_the_same_run()
    {
        ulong[] first = await HashesAsync(),
            second = await HashesAsync();
        Assert.Equal(first, second);
        Assert.Equal(first.Length, first.Distinct().Count());

        static Task<ulong[]> HashesAsync() =>
            OnThreadAsync<ulong[]>(() =>
                [.. Enumerable.Range(0, 4).Select(static seed => new SeedRun(seed, ShopAsync, new SimulatedKafkaOptions()).Play(null))]
            );

        static async Task ShopAsync(SimulatedKafka kafka)
        {
            Task faults = kafka.CauseFaultsAsync(2);
            for (int i = 0; i < 10; i++)
                await kafka.ProduceAsync("orders", null, $"{kafka.Random.Next()}");
            await faults;
            Assert.Equal(10, (await kafka.ReadAllAsync("orders")).Count);
        }
    }

    [Fact]
    public async Task A_seed_finds_a_service_that_commits_before_it_handles_and_repeats_the_failure()
    {
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            SimulatedKafka.RunAsync(seeds: ..50, kafka => HandleAllAsync(kafka, commitsFirst: true))
        );
        Assert.StartsWith($"seed {found.Seed}, simulated time ", found.Message, StringComparison.Ordinal);
        Assert.EndsWith($"SimulatedKafka.RunAsync(seed: {found.Seed}, …) repeats it.", found.Message, StringComparison.Ordinal);
        SeedFailedException repeated = await Assert.ThrowsAsync<SeedFailedException>(() =>
            SimulatedKafka.RunAsync(found.Seed, kafka => HandleAllAsync(kafka, commitsFirst: true))
        );
        Assert.StartsWith(repeated.Message, found.Message, StringComparison.Ordinal);
        Assert.Contains("lost", repeated.InnerException!.Message, StringComparison.Ordinal);
        await SimulatedKafka.RunAsync(found.Seed, kafka => HandleAllAsync(kafka, commitsFirst: false));
    }

    [Fact]
    public Task Power_cuts_lose_nothing_that_was_acknowledged() => SimulatedKafka.RunAsync(seeds: ..10, async kafka =>
        {
            await kafka.CreateTopicAsync("orders", partitions: 2);
            List<string> acknowledged = [];
            for (int round = 0; round < 3; round++)
            {
                for (int i = 0; i < 5; i++)
                {
                    string order = $"{round}.{i}";
                    await kafka.ProduceAsync("orders", order, order);
                    acknowledged.Add(order);
                }

                for (int node = 1; node <= 3; node++)
                    kafka.CutPower(node);
                await Task.WhenAll(kafka.StartNodeAsync(1), kafka.StartNodeAsync(2), kafka.StartNodeAsync(3));
            }

            Assert.Equal(acknowledged.Order(), (await kafka.ReadAllAsync("orders")).Select(static record => record.Value).Order());
        });

    [Fact]
    public Task Days_pass_at_once() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await kafka.CreateTopicAsync("orders", configuration: new Dictionary<string, string> { ["retention.ms"] = "3600000" });
                await kafka.ProduceAsync("orders", null, "old");
                DateTimeOffset before = kafka.Time.GetUtcNow();
                await kafka.AdvanceAsync(TimeSpan.FromHours(2));
                Assert.InRange(kafka.Time.GetUtcNow() - before, TimeSpan.FromHours(2), TimeSpan.FromHours(2.1));
                Assert.Empty(await kafka.ReadAllAsync("orders"));
            },
            new SimulatedKafkaOptions { Nodes = 1 }
        );

    [Fact]
    public Task Faults_of_nodes_and_requests_work_as_on_a_real_cluster() => SimulatedKafka.RunAsync(seeds: ..5, async kafka =>
        {
            await kafka.ProduceAsync("orders", null, "a");
            kafka.Kill(1);
            await kafka.ProduceAsync("orders", null, "b");
            await kafka.StartNodeAsync(1);
            kafka.Cut(2);
            await kafka.ProduceAsync("orders", null, "c");
            kafka.Reconnect(2);
            kafka.Pause(3);
            await kafka.ProduceAsync("orders", null, "d");
            kafka.Resume(3);
            kafka.FailNext(ApiKey.Produce, ErrorCode.NotLeaderOrFollower, times: 2);
            await kafka.ProduceAsync("orders", null, "e");
            kafka.SetDiskFull(1);
            await kafka.ProduceAsync("orders", null, "f");
            kafka.SetDiskFull(1, false);
            kafka.DelayAnswers(TimeSpan.FromSeconds(10), ApiKey.Produce);
            DateTimeOffset before = kafka.Time.GetUtcNow();
            await kafka.ProduceAsync("orders", null, "g");
            Assert.True(kafka.Time.GetUtcNow() - before >= TimeSpan.FromSeconds(10));
            Assert.Equal("abcdefg", string.Concat((await kafka.ReadAllAsync("orders")).Select(static record => record.Value)));
            Assert.Equal("a", (await kafka.NextAsync("orders")).Value);
        });

    [Fact]
    public Task A_service_that_was_killed_does_nothing_any_more_and_its_name_is_free() => SimulatedKafka.RunAsync(seed: 1, async kafka =>
        {
            int steps = 0;
            SimulatedService ticking = kafka.StartService("ticking", TickAsync);
            Assert.Throws<InvalidOperationException>(() => kafka.StartService("ticking", TickAsync));
            await kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
            ticking.Kill();
            await ticking.Ended;
            int then = steps;
            Assert.InRange(then, 55, 60);
            await kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(then, steps);
            await kafka.StartService("ticking", static _ => Task.CompletedTask).Ended;

            async Task TickAsync(SimulatedService service)
            {
                while (true)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), service.Time);
                    steps++;
                }
            }
        });

    internal static Task<T> OnThreadAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        })
        {
            IsBackground = true,
        }.Start();
        return done.Task;
    }

    // Writes ten orders, kills the service at some moment, and expects that it has handled each of them in the end.
    private static async Task HandleAllAsync(SimulatedKafka kafka, bool commitsFirst)
    {
        HashSet<int> handled = [];
        for (int order = 0; order < 10; order++)
            await kafka.ProduceAsync("orders", null, $"{order}");
        SimulatedService service = kafka.StartService("service", HandleAsync);
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(kafka.Random.Next(20)));
        service.Kill();
        kafka.StartService("service", HandleAsync);
        await kafka.WaitUntilIdleAsync("service");
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.True(handled.Count == 10, $"{10 - handled.Count} orders are lost");

        async Task HandleAsync(SimulatedService running)
        {
            await using KafkaClient client = running.CreateClient();
            var options = new ConsumerOptions
            {
                GroupId = "service",
                OffsetReset = OffsetReset.Earliest,
                AutoCommit = false,
            };
            await using var consumer = new Consumer(client, options);
            consumer.Subscribe(["orders"]);
            while (true)
            {
                IReadOnlyList<ConsumedRecord> orders = await consumer.PollAsync(TimeSpan.FromSeconds(1));
                if (commitsFirst)
                    await consumer.CommitAsync();
                foreach (ConsumedRecord order in orders)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), running.Time);
                    handled.Add(int.Parse(order.Value.Span, CultureInfo.InvariantCulture));
                }

                if (!commitsFirst)
                    await consumer.CommitAsync();
            }
        }
    }
}
