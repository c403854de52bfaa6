using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Logs connections that were refused because client and listener do not fit together, with the reason. A client repeats them many times,
/// so that the warnings are limited. Thread-safe.
/// </summary>
internal sealed class RefusedClients(ILogger logger, TimeProvider time)
{
    // There is one entry for each listener.
    private readonly ConcurrentDictionary<string, WarningLimiter> limits = new();
    private readonly ConcurrentDictionary<string, long> counts = new();

    /// <summary>Returns the number of connections of a listener that were refused.</summary>
    public long CountOf(string listener) => counts.GetValueOrDefault(listener);

    /// <summary>Logs a refused connection.</summary>
    public void Report(ClientConnection client, string reason)
    {
        counts.AddOrUpdate(client.Listener.Name, 1L, static (_, count) => count + 1);
        WarningLimiter limit = limits.GetOrAdd(client.Listener.Name, _ => new(time, Limits.RefusalWarning, Limits.RefusalsAtOnce));
        if (limit.ShouldLog(out int times))
            logger.ClientRefused(client.Listener.Name, client.Remote, times, reason);
    }
}
