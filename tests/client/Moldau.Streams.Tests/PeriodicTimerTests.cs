using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests the periodic timer of a processor, and its results under other keys.</summary>
public sealed class PeriodicTimerTests
{
    [Fact]
    public async Task A_timer_of_event_time_fires_at_multiples_once_for_a_jump_and_survives_restarts()
    {
        var driver = new TopologyDriver(Reporting(Seconds(10), TimerKind.EventTime));
        await driver.SendAsync("in a x 3", "in b x 9", "in a x 12");
        await driver.RestartAsync();
        await driver.SendAsync("in a x 19", "in b x 55", "in b x 61");
        Assert.Equal(["a 1@10", "b 1@10", "a 3@20", "b 1@20", "a 3@60", "b 2@60"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_timer_of_wall_time_follows_a_deploy_that_changes_its_interval_or_its_clock()
    {
        var driver = new TopologyDriver(Reporting(TimeSpan.FromDays(1), TimerKind.WallTime));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(Reporting(Seconds(10), TimerKind.WallTime));
        await driver.AdvanceAsync(Seconds(25));
        await driver.RestartAsync(Reporting(Seconds(10), TimerKind.EventTime));
        await driver.AdvanceAsync(TimeSpan.FromDays(2));
        await driver.RestartAsync(Reporting(Seconds(10), TimerKind.WallTime));
        await driver.AdvanceAsync(Seconds(10));
        Assert.Equal(["a 1@10", "a 1@20", "a 1@172830"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_periodic_timer_has_no_key()
    {
        TopologyDriver driver = Drive(static app =>
            app.Stream<string, string>("in")
                .Process<long, string>("p", static (_, _) => { }, Seconds(1), TimerKind.WallTime, static context => context.Emit("x"))
        );
        var failure = await Assert.ThrowsAsync<ProcessingException>(() => driver.AdvanceAsync(Seconds(1)));
        Assert.Contains("has no key", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_keys_reach_an_aggregate_only_through_a_repartition()
    {
        string[] records = [.. Enumerable.Range(0, 10).Select(static i => $"in k{i} all")];
        TopologyDriver driver = Counting(static moved => moved.Repartition("r"));
        await driver.SendAsync(records);
        Assert.Equal(10, driver.ReadStore<string, long>("n")["all"]);
        var failure = await Assert.ThrowsAsync<ProcessingException>(() => Counting(static moved => moved).SendAsync(records));
        Assert.Contains("call Repartition after Process", failure.Message, StringComparison.Ordinal);

        static TopologyDriver Counting(Func<RecordStream<string, string>, RecordStream<string, string>> between) =>
            Drive(
                app =>
                    between(
                            app.DeadLetters("failed")
                                .Stream<string, string>("in")
                                .Process<long, string>("p", static (value, context) => context.Emit(value, context.Key))
                        )
                        .GroupByKey()
                        .Count("n"),
                new() { Partitions = 3 }
            );
    }

    private static Topology Reporting(TimeSpan every, TimerKind clock) =>
        Build(app =>
            app.Stream<string, string>("in")
                .Process<long, string>(
                    "counts",
                    static (_, context) => context.State++,
                    every,
                    clock,
                    static context =>
                    {
                        foreach ((string key, long count) in context.ReadStates())
                            context.Emit(key, $"{count}@{context.Time.ToUnixTimeSeconds()}");
                    }
                )
                .To("out")
        );
}
