using Microsoft.Extensions.Time.Testing;
using Moldau.Client;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests the wait for brokers that are behind the controller.</summary>
public sealed class BrokerAgreementTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly FakeTimeProvider time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_that_is_behind_is_asked_until_it_shows_the_change()
    {
        bool isBehind = true;
        Task wait = BrokerAgreement.WaitAsync([1, 2], (broker, _) => Task.FromResult(broker == 1 || !isBehind), time, Cancellation);
        Assert.False(wait.IsCompleted);
        isBehind = false;
        time.Advance(BrokerAgreement.LongestWait / 2);
        await wait.WaitAsync(Patience, Cancellation);
    }

    [Fact]
    public async Task Brokers_that_fail_hang_or_never_show_the_change_are_given_up()
    {
        Task wait = BrokerAgreement.WaitAsync(
            [1, 2, 3],
            static (broker, token) =>
                broker switch
                {
                    1 => Task.FromException<bool>(new KafkaException(ErrorCode.BrokerNotAvailable, "down")),
                    2 => new TaskCompletionSource<bool>().Task.WaitAsync(token),
                    _ => Task.FromResult(false),
                },
            time,
            Cancellation
        );
        Assert.False(wait.IsCompleted);
        time.Advance(BrokerAgreement.LongestWait);
        await wait.WaitAsync(Patience, Cancellation);
    }

    [Fact]
    public async Task A_signal_cancels_the_wait()
    {
        using var signal = new CancellationTokenSource();
        Task wait = BrokerAgreement.WaitAsync([1], static (_, _) => Task.FromResult(false), time, signal.Token);
        await signal.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(Patience, Cancellation));
    }
}
