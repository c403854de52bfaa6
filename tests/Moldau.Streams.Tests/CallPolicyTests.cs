using Moldau.Client;
using Moldau.Protocol;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests what happens to calls that fail. The tests of instances have the times.</summary>
public sealed class CallPolicyTests
{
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

    private TopologyDriver Calling(Func<string, Exception?> failureOf, Func<CallPolicy, CallPolicy>? policy = null) =>
        Drive(
            app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .SelectAsync(
                        (value, _) =>
                        {
                            attempts++;
                            return failureOf(value) is { } failure ? throw failure : Task.FromResult(value);
                        },
                        parallel: 4
                    )
                    .OnFailure(policy ?? (static calls => calls))
                    .To("out"),
            TopologyDriverOptions.LikeAnInstance with
            {
                Partitions = 1,
            }
        );
}
