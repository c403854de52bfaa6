using Moldau.Client;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests services that are down or hang, and delegates that block.</summary>
public sealed class OutageTests
{
    [Theory, InlineData(60, false), InlineData(400, false), InlineData(900, true)]
    public Task A_service_that_is_down_costs_no_record_and_shows_in_the_status(int seconds, bool isNamed) =>
        PlayAsync(async kafka =>
        {
            bool isDown = true;
            Machine one = new(kafka, "one", app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .SelectAsync((value, _) => isDown ? throw new HttpRequestException("refused") : Task.FromResult(value), parallel: 8)
                    .OnFailure(calls => isNamed ? calls.PauseOn<HttpRequestException>() : calls)
                    .To("out")
            );
            await kafka.SendAsync(Keys(600));
            await one.Start().UntilProblemAsync("are paused: System.Net.Http.HttpRequestException: refused");
            await kafka.WaitAsync(seconds);
            isDown = false;
            Assert.Equal(Keys(600).Select(static key => $"{key}=x"), await one.OutputAsync("out", 600));
            Assert.Empty(await kafka.ReadAllAsync("failed"));
            await one.UntilAsync(() => one.Status!.Problems.Count == 0);
            Assert.DoesNotContain(one.Entries, static entry =>
                entry.Text.Contains("go back to their last commit", StringComparison.Ordinal)
            );
        });

    [Fact]
    public Task Records_that_arrive_during_an_outage_wait_for_its_end() =>
        PlayAsync(async kafka =>
        {
            bool isDown = true;
            Machine one = await Calling(kafka, _ => isDown).RunAsync();
            foreach (string key in Keys(30))
            {
                await kafka.SendAsync(key);
                await kafka.WaitAsync(2);
            }

            isDown = false;
            Assert.Equal(Keys(30).Select(static key => $"{key}=x"), await one.OutputAsync("out", 30));
        });

    [Theory, InlineData("a", "b"), InlineData("a", "a")]
    public Task Two_records_outlast_an_outage_of_90_seconds(string first, string second) =>
        PlayAsync(async kafka =>
        {
            bool isDown = true;
            Machine one = await Calling(kafka, _ => isDown).RunAsync();
            await kafka.SendAsync(first, second);
            await kafka.WaitAsync(90);
            isDown = false;
            Assert.Empty(await kafka.ReadAllAsync("failed"));
            Assert.Equal([$"{first}=x", $"{second}=x"], await one.OutputAsync("out", 2));
        });

    [Theory, InlineData(1, 5), InlineData(3, 145), InlineData(100, 750)]
    public Task Bad_records_without_a_good_one_after_them_become_dead_letters_in_time(int count, int seconds) =>
        PlayAsync(async kafka =>
        {
            await Calling(kafka, static _ => true).RunAsync();
            await kafka.SendAsync(Keys(count));
            await kafka.WaitAsync(seconds);
            Assert.Equal(count, (await kafka.ReadAllAsync("failed")).Count);
        });

    [Fact]
    public Task A_call_that_hangs_is_cancelled_and_retried_and_then_becomes_a_dead_letter() =>
        PlayAsync(async kafka =>
        {
            int hung = 0;
            Machine one = null!;
            one = new(kafka, "one", app => app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .SelectAsync(
                        async (key, value, stop) =>
                        {
                            if (key == "a" && ++hung > 0)
                                await Task.Delay(Timeout.InfiniteTimeSpan, one.Service.Time, stop);
                            return value;
                        }
                    )
                    .OnFailure(static calls => calls.TimeLimit(TimeSpan.FromSeconds(20)).Retry(1, TimeSpan.FromSeconds(1)))
                    .To("out"));
            await kafka.SendAsync("a", "b");
            Assert.Equal(["b=x"], await one.Start().OutputAsync("out", 1));
            Assert.Equal(["a=x"], await one.OutputAsync("failed", 1));
            Assert.Equal(2, hung);
        });

    // A thread that blocks would stop a simulation.
    [Fact, Trait("category", "full")]
    public async Task A_delegate_that_blocks_beyond_the_poll_interval_shows_in_the_phase()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromMinutes(2) });
        await kafka.ProduceAsync("in", "a", "x");
        using var release = new ManualResetEventSlim();
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stopping.CancelAfter(TimeSpan.FromMinutes(2));
        var app = new TopologyBuilder("app");
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        app.Stream<string, string>("in").Peek((_, _) => Block(blocked, release, stopping.Token)).To("out");
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For(kafka.BootstrapServers), kafka.Clock);
        var options = new StreamsOptions
        {
            Storage = StateStorage.InMemory(),
            Consumer = static given =>
                given with
                {
                    PollIntervalMax = TimeSpan.FromSeconds(20),
                    HeartbeatInterval = TimeSpan.FromMilliseconds(200),
                },
        };
        var instance = new StreamsInstance(client, app.Build(), options);
        Task running = instance.RunAsync(stopping.Token);
        await Task.WhenAny(blocked.Task, running);
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(20));
        while (instance.Status.Phase != StreamsPhase.Blocked && !running.IsCompleted)
            await Task.Delay(50, stopping.Token);
        Mentions(string.Join('\n', instance.Status.Problems), "the group has taken its tasks");
        release.Set();
        Assert.Equal("a", (await kafka.NextAsync("out")).Key);
        await stopping.CancelAsync();
        await running;
    }

    private static void Block(TaskCompletionSource blocked, ManualResetEventSlim release, CancellationToken cancellation)
    {
        blocked.TrySetResult();
        release.Wait(cancellation);
    }

    private static Machine Calling(SimulatedKafka kafka, Func<string, bool> fails) =>
        new(kafka, "one", app =>
            app.DeadLetters("failed")
                .Stream<string, string>("in")
                .SelectAsync(
                    (value, _) => fails(value) ? throw new InvalidOperationException("refused") : Task.FromResult(value),
                    parallel: 8
                )
                .To("out")
        );
}
