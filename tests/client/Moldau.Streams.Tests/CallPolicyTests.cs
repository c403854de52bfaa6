using Moldau.Client;
using Moldau.Protocol;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests what happens to calls that fail. The tests of instances have the times.</summary>
public sealed class CallPolicyTests
{
    private readonly List<string> succeeded = [];
    private int attempts;

    [Theory, InlineData(3, true), InlineData(4, false)]
    public async Task A_call_is_retried_three_times_before_its_record_fails(int failures, bool succeeds)
    {
        TopologyDriver driver = Calling(_ => attempts <= failures ? new FormatException() : null);
        await driver.SendAsync("in a x");
        Assert.Equal(["a x"], await driver.TakeAsync(succeeds ? "out" : "failed"));
        Assert.Empty(await driver.TakeAsync(succeeds ? "failed" : "out"));
        Assert.Equal(4, attempts);
    }

    [Fact]
    public async Task A_permanent_failure_is_not_retried()
    {
        TopologyDriver driver = Calling(static _ => new FormatException(), static calls => calls.SkipRetriesOn<FormatException>());
        await driver.SendAsync("in a x");
        Assert.Equal(["a x"], await driver.TakeAsync("failed"));
        Assert.Equal(1, attempts);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_record_that_names_a_dead_host_fails_and_pauses_nothing(bool hasBreaker)
    {
        TopologyDriver driver = Calling(
            static host => host == "dead" ? new HttpRequestException("refused") : null,
            calls => hasBreaker ? calls.PauseWhenMostFail() : calls
        );
        await driver.SendAsync("in a dead", "in a alive");
        Assert.Equal(["a dead"], await driver.TakeAsync("failed"));
        Assert.Equal(["a alive"], await driver.TakeAsync());
        Assert.Empty(driver.Problems);
    }

    [Theory, InlineData("default"), InlineData("named"), InlineData("breaker")]
    public async Task An_outage_pauses_the_calls_and_costs_no_record(string rule)
    {
        bool isDown = true;
        TopologyDriver driver = Calling(
            _ =>
                !isDown ? null
                : rule == "default" ? new KafkaException(ErrorCode.RequestTimedOut, "refused")
                : new InvalidOperationException("refused"),
            calls =>
                rule switch
                {
                    "named" => calls.PauseOn<InvalidOperationException>(),
                    "breaker" => calls.PauseWhenMostFail(2),
                    _ => calls,
                }
        );
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => $"k{i}")];
        driver.Stop();
        await driver.SendAsync([.. keys.Select(static key => $"in {key} x")]);
        await driver.RestartAsync();
        Assert.Matches("are paused.*refused", Assert.Single(driver.Problems));
        isDown = false;
        await driver.AdvanceAsync(Seconds(1));
        Assert.Empty(await driver.TakeAsync("failed"));
        Assert.Equal(keys.Select(static key => $"{key} x"), await driver.TakeAsync());
        Assert.Empty(driver.Problems);
    }

    [Theory, InlineData(1, 2), InlineData(32, 40), InlineData(200, 1000)]
    public async Task The_driver_finishes_a_backlog_however_often_the_calls_pause_and_recover(int parallel, int failsOneIn)
    {
        TopologyDriver driver = Calling(
            _ => attempts % failsOneIn == 1 ? new HttpRequestException("refused") : null,
            static calls => calls.PauseOn<HttpRequestException>(),
            parallel
        );
        string[] records = [.. Enumerable.Range(0, 600).Select(static i => $"k{i} x")];
        await CatchUpAsync(driver, records);
        Assert.Equal(records, await driver.TakeAsync());
    }

    [Fact]
    public async Task The_driver_returns_during_an_outage_although_the_calls_of_another_operator_succeed()
    {
        bool isDown = true;
        TopologyDriver driver = Drive(
            app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .SelectAsync(static (value, _) => Task.FromResult(value), parallel: 1)
                    .SelectAsync(
                        (value, _) => isDown ? throw new InvalidOperationException("refused") : Task.FromResult(value),
                        parallel: 4
                    )
                    .To("out"),
            TopologyDriverOptions.LikeAnInstance with
            {
                Partitions = 1,
            }
        );
        string[] records = [.. Enumerable.Range(0, 600).Select(static i => $"k{i} x")];
        await CatchUpAsync(driver, records);
        Assert.Matches("are paused.*refused", Assert.Single(driver.Problems));
        isDown = false;
        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(records, await driver.TakeAsync());
    }

    [Theory, InlineData(30, 4), InlineData(30, 1), InlineData(1, 4), InlineData(3, 1)]
    public async Task An_outage_that_no_rule_names_costs_no_record_and_keeps_the_order_of_each_key(int keys, int parallel)
    {
        bool isDown = true;
        TopologyDriver driver = Calling(_ => isDown ? new InvalidOperationException("refused") : null, parallel: parallel);
        string[] records = [.. Enumerable.Range(100, 90).Select(i => $"k{i % keys} {i}")];
        await CatchUpAsync(driver, records);
        Assert.Matches("are paused.*refused", Assert.Single(driver.Problems));
        isDown = false;
        await driver.AdvanceAsync(Seconds(1));
        Assert.Empty(await driver.TakeAsync("failed"));
        Assert.Equal(records, await driver.TakeAsync());
        Assert.All(succeeded.GroupBy(value => int.Parse(value) % keys), static key => Assert.Equal(key.Order(StringComparer.Ordinal), key));
        Assert.Empty(driver.Problems);
    }

    [Theory, InlineData(1, 1), InlineData(1, 4), InlineData(30, 1), InlineData(30, 4)]
    public async Task A_bad_record_among_good_ones_gets_only_its_retries(int keys, int parallel)
    {
        TopologyDriver driver = Calling(static value => value == "7" ? new HttpRequestException("unknown") : null, parallel: parallel);
        await CatchUpAsync(driver, Enumerable.Range(0, 30).Select(i => $"k{i % keys} {i}"));
        Assert.Equal([$"k{7 % keys} 7"], await driver.TakeAsync("failed"));
        Assert.Equal((29, 33), ((await driver.TakeAsync()).Length, attempts));
    }

    [Fact]
    public async Task Runs_of_bad_records_become_dead_letters_and_cost_no_good_one()
    {
        for (int seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            (int keys, int badOneIn) = (random.Next(1, 6), random.Next(1, 5));
            string[] records =
            [
                .. Enumerable
                    .Range(0, random.Next(1, 25))
                    .Select(i => $"k{random.Next(keys)} {(random.Next(badOneIn) == 0 ? 'x' : 'o')}{i}"),
            ];
            TopologyDriver driver = Calling(static value => value[0] == 'x' ? new FormatException() : null, parallel: random.Next(1, 9));
            await CatchUpAsync(driver, records);

            // The driver returns to the test after 100 failures in a row of paused calls.
            for (int i = 0; i < 5; i++)
                await driver.AdvanceAsync(Seconds(1));
            ILookup<bool, string> isBad = records.ToLookup(static record => record.Contains('x', StringComparison.Ordinal));
            Assert.Equal(isBad[false], await driver.TakeAsync());
            Assert.Equal(isBad[true].Order(StringComparer.Ordinal), (await driver.TakeAsync("failed")).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public async Task Calls_that_keep_failing_are_a_problem_also_without_a_rule()
    {
        TopologyDriver driver = Calling(static _ => new FormatException("unknown"));
        await driver.SendAsync([.. Enumerable.Repeat("in a x", 20)]);
        Assert.Matches("most of the last calls.*unknown", Assert.Single(driver.Problems));
    }

    [Fact]
    public void An_async_void_delegate_and_a_policy_without_calls_are_refused()
    {
        var input = new TopologyBuilder("app").Stream<string, string>("in");
        Assert.Throws<TopologyException>(() => input.Process<long, long>("p", static async (_, _) => await Task.Yield()));
        Assert.Throws<TopologyException>(() => input.Process<long, long>("p", static (_, _) => { }, static async _ => await Task.Yield()));
        Assert.Throws<TopologyException>(() => input.OnFailure(static calls => calls));
    }

    private static async Task CatchUpAsync(TopologyDriver driver, IEnumerable<string> records)
    {
        driver.Stop();
        await driver.SendAsync([.. records.Select(static record => $"in {record}")]);
        await driver.RestartAsync();
    }

    private TopologyDriver Calling(Func<string, Exception?> failureOf, Func<CallPolicy, CallPolicy>? policy = null, int parallel = 4) =>
        Drive(
            app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .SelectAsync(
                        (value, _) =>
                        {
                            attempts++;
                            succeeded.Add(failureOf(value) is { } failure ? throw failure : value);
                            return Task.FromResult(value);
                        },
                        parallel
                    )
                    .OnFailure(policy ?? (static calls => calls))
                    .To("out"),
            TopologyDriverOptions.LikeAnInstance with
            {
                Partitions = 1,
            }
        );
}
