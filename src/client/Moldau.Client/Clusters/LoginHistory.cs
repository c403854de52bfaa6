using Microsoft.Extensions.Logging;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Clusters;

/// <summary>
/// Judges the refused connections of a client by progress. A login that has never worked is a mistake in the configuration, and fails at
/// once. One that has worked is retried, because tokens, passwords and certificates change while a client runs. Thread-safe.
/// </summary>
internal sealed class LoginHistory(ClientOptions options, TimeProvider time, ILogger logger)
{
    private readonly Setbacks setbacks = new(time, Limits.ProgressTime);
    private readonly LogThrottle warnings = new(time);
    private readonly HashSet<HostAndPort> reached = [];

    /// <summary>Notes that a connection is open.</summary>
    public void Succeeded(BrokerEndpoint broker)
    {
        lock (reached)
            reached.Add(new HostAndPort(broker.Host, broker.Port));
        setbacks.Reset();
        warnings.Reset();
    }

    /// <summary>Returns the exception for the callers of a connection that was refused with an error that is not retriable.</summary>
    public KafkaException Judge(BrokerEndpoint broker, KafkaException refusal)
    {
        if (!options.RetriesLogins || !HasWorked(broker, refusal))
            return refusal;
        if (setbacks.Add() is { } failures)
            return new KafkaException(refusal.Code, $"the login has failed {failures} since it last worked: {refusal.Message}", refusal);
        if (warnings.ShouldLog())
            logger.LoginRetried(Limits.ProgressTime, refusal.Message);
        return new KafkaConnectionException(refusal.Code, refusal.Message, refusal);
    }

    // A credential is the same for all brokers. TLS and the mechanisms are settings of each listener.
    private bool HasWorked(BrokerEndpoint broker, KafkaException refusal)
    {
        lock (reached)
            return refusal.Code == ErrorCode.SaslAuthenticationFailed ? reached.Count > 0 : reached.Contains(new(broker.Host, broker.Port));
    }
}
