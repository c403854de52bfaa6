using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Controllers;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Controllers;

public sealed class CreationFailuresTests : ILogger
{
    private const string TooFewBrokers = "The target replication factor of 3 cannot be reached because only 1 broker(s) are registered.";

    private readonly FakeTimeProvider time = new();
    private readonly List<string> lines = [];

    [Fact]
    public void A_repeated_failure_is_logged_once_an_hour_with_its_remedy()
    {
        var failures = new CreationFailures(time, this);
        for (int second = 0; second < 2 * 3600; second++)
        {
            failures.Report("__consumer_offsets", ErrorCode.InvalidReplicationFactor, TooFewBrokers);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(2, lines.Count);
        Assert.Contains(
            "only 1 broker(s) are registered. Consumer groups wait until enough brokers have started. To use fewer, set offsets.topic.replication.factor to",
            lines[0],
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("__transaction_state", "transaction.state.log.replication.factor")]
    [InlineData("__share_group_state", "share.coordinator.state.topic.replication.factor")]
    public void The_remedy_names_the_key_of_the_internal_topic(string topic, string key)
    {
        new CreationFailures(time, this).Report(topic, ErrorCode.InvalidReplicationFactor, TooFewBrokers);
        Assert.Contains($"set {key} to", lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_different_failure_or_one_after_a_success_is_logged_immediately()
    {
        var failures = new CreationFailures(time, this);
        failures.Report("t", ErrorCode.InvalidReplicationFactor, TooFewBrokers);
        failures.Report("t", ErrorCode.PolicyViolation, "no");
        failures.Report("t", ErrorCode.None, null);
        failures.Report("t", ErrorCode.PolicyViolation, "no");
        Assert.Equal(3, lines.Count);
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => lines.Add(formatter(state, exception));
}
