using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Storage.Producers;

/// <summary>Counts the producers that the logs of a store have forgotten at their limit, and warns once a minute. Thread-safe.</summary>
public sealed class ForgottenProducers
{
    private readonly WarningLimiter warnings;
    private long count;

    internal ForgottenProducers(TimeProvider time) => warnings = new WarningLimiter(time, TimeSpan.FromMinutes(1));

    /// <summary>Gets the number of producers since the start.</summary>
    public long Count => Interlocked.Read(ref count);

    internal void Add(TopicPartition partition, int producers, ILogger logger)
    {
        Interlocked.Add(ref count, producers);
        if (warnings.ShouldLog(out _))
            LogMessages.ProducersForgotten(logger, partition, Limits.ProducersPerPartitionMax, producers);
    }
}
