using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Peers;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>
/// Logs that other brokers refuse requests about transactions or cannot be reached, once a minute for each broker. Thread-safe.
/// </summary>
internal sealed class RefusedRequests(TimeProvider time, ILogger logger)
{
    private readonly ConcurrentDictionary<int, WarningLimiter> warnings = new();

    /// <summary>Reports that a broker has refused a whole request.</summary>
    public void Report(BrokerId broker, ErrorCode error) => Report(broker, NodeRefusals.Explain(error));

    /// <summary>Reports that a broker could not be asked.</summary>
    public void Report(BrokerId broker, string reason)
    {
        WarningLimiter warning = warnings.GetOrAdd(broker, _ => new WarningLimiter(time, Limits.RepeatedWarning));
        if (warning.ShouldLog(out int times))
            logger.TransactionRequestFailed(broker, reason, times);
    }
}
