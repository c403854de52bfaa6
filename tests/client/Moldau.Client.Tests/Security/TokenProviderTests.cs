using Moldau.Client.Security;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Security;

/// <summary>The life of access tokens that a callback of the application returns.</summary>
public sealed class TokenProviderTests
{
    private static readonly TimeSpan Life = TimeSpan.FromHours(1);

    private readonly LogCollector log = new();
    private int calls,
        running;
    private Exception? failure;
    private TimeSpan duration;

    [Fact]
    public void All_connections_share_a_token_which_is_replaced_before_it_expires() =>
        Run(
            async (scheduler, getAsync) =>
            {
                duration = TimeSpan.FromSeconds(1);
                OAuthToken[] first = await Task.WhenAll(getAsync(), getAsync(), getAsync());
                Assert.All(first, static token => Assert.Equal("token-1", token.Value));
                await scheduler.Delay(Life * 0.86);
                Assert.Equal("token-1", (await getAsync()).Value);
                Assert.Equal("token-1", (await getAsync()).Value);
                await scheduler.Delay(TimeSpan.FromSeconds(2));
                Assert.Equal("token-2", (await getAsync()).Value);
                await scheduler.Delay(Life);
                Assert.Equal("token-3", (await getAsync()).Value);
                Assert.Equal(3, calls);
            }
        );

    [Fact]
    public void A_failure_is_logged_once_and_thrown_when_the_current_token_has_expired() =>
        Run(
            async (scheduler, getAsync) =>
            {
                await getAsync();
                failure = new InvalidOperationException("the role was deleted");
                await scheduler.Delay(Life * 0.86);
                for (int minute = 0; minute < 8; minute++)
                {
                    Assert.Equal("token-1", (await getAsync()).Value);
                    await scheduler.Delay(TimeSpan.FromMinutes(1));
                }

                string line = Assert.Single(log.Lines);
                Assert.Contains("the role was deleted", line, StringComparison.Ordinal);
                Assert.Contains("01:00:00Z", line, StringComparison.Ordinal);
                await scheduler.Delay(TimeSpan.FromMinutes(1));
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(getAsync);
                Assert.Equal((ErrorCode.SaslAuthenticationFailed, false), (refused.Code, refused.IsRetriable));
                Assert.Contains("TokenProvider has failed: the role was deleted", refused.Message, StringComparison.Ordinal);
                failure = null;
                await scheduler.Delay(TimeSpan.FromSeconds(10));
                await getAsync();
            }
        );

    [Fact]
    public void A_callback_that_hangs_fails_its_callers_and_is_not_called_a_second_time() =>
        Run(
            async (scheduler, getAsync) =>
            {
                duration = TimeSpan.FromMinutes(2);
                for (int attempt = 0; attempt < 3; attempt++)
                {
                    KafkaConnectionException late = await Assert.ThrowsAsync<KafkaConnectionException>(getAsync);
                    Assert.True(late.IsRetriable);
                    Assert.Contains("has not returned within 30 s", late.Message, StringComparison.Ordinal);
                    await scheduler.Delay(TimeSpan.FromSeconds(1));
                }

                Assert.Equal(1, calls);
                await scheduler.Delay(TimeSpan.FromSeconds(30));
                Assert.Equal("token-1", (await getAsync()).Value);
            }
        );

    [Fact]
    public void Unusable_results_are_explained() =>
        Run(
            async (scheduler, _) =>
            {
                DateTimeOffset later = scheduler.Time.GetUtcNow() + Life;
                (OAuthToken? Token, string Reason)[] wrong =
                [
                    (null, "returned no access token"),
                    (new OAuthToken(" ", later), "returned an empty access token"),
                    (new OAuthToken("x", later - (2 * Life)), "has expired at"),
                    (new OAuthToken("x", later) { Extensions = new Dictionary<string, string> { ["auth"] = "x" } }, "'auth' is reserved"),
                    (
                        new OAuthToken("x", later) { Extensions = new Dictionary<string, string> { ["a b"] = "x" } },
                        "'a b' must have a name"
                    ),
                    (new OAuthToken("x", later) { Extensions = new Dictionary<string, string> { ["a"] = "ü" } }, "'a' must have a value"),
                ];
                foreach ((OAuthToken? token, string reason) in wrong)
                {
                    var tokens = new SaslTokens(new SaslOptions { TokenProvider = _ => Task.FromResult(token!) });
                    KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => tokens.GetAsync(scheduler, log, default));
                    Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
                }
            }
        );

    private void Run(Func<IScheduler, Func<Task<OAuthToken>>, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        var tokens = new SaslTokens(new SaslOptions { TokenProvider = _ => IssueAsync(scheduler) });
        world.Run(() => scenario(scheduler, () => tokens.GetAsync(scheduler, log, CancellationToken.None)), limit: TimeSpan.FromHours(4));
    }

    private async Task<OAuthToken> IssueAsync(IScheduler scheduler)
    {
        Assert.Equal(1, ++running);
        int call = ++calls;
        try
        {
            await scheduler.Delay(duration);
            return failure is null ? new OAuthToken($"token-{call}", scheduler.Time.GetUtcNow() + Life) : throw failure;
        }
        finally
        {
            running--;
        }
    }
}
