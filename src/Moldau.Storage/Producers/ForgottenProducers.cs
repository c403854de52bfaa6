using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Storage.Producers;

/// <summary>Counts the producers that the logs of a store have forgotten at their limit, and warns once a minute. Thread-safe.</summary>
public sealed class ForgottenProducers
{
    private const long WarningIntervalMs = 60_000;

    private readonly Lock gate = new();
    private long count,
        nextWarningMs = long.MinValue;

    /// <summary>Gets the number of producers since the start.</summary>
    public long Count => Interlocked.Read(ref count);

    internal void Add(TopicPartition partition, int producers, long uptimeMs, ILogger logger)
    {
        Interlocked.Add(ref count, producers);
        lock (gate)
        {
            if (uptimeMs < nextWarningMs)
                return;
            nextWarningMs = uptimeMs + WarningIntervalMs;
        }

        LogMessages.ProducersForgotten(logger, partition, Limits.ProducersPerPartitionMax, producers);
    }
}
