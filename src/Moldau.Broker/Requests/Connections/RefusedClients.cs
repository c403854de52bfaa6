using Microsoft.Extensions.Logging;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Logs connections that were refused because client and listener do not fit together, with the reason. A client repeats them many times,
/// so that the warnings are limited. Thread-safe.
/// </summary>
internal sealed class RefusedClients(ILogger logger, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, WarningLimiter> limits = [];
    private readonly Dictionary<string, long> counts = [];

    /// <summary>Returns the number of connections of a listener that were refused.</summary>
    public long CountOf(string listener)
    {
        lock (gate)
            return counts.GetValueOrDefault(listener);
    }

    /// <summary>Logs a refused connection.</summary>
    public void Report(ClientConnection client, string reason)
    {
        int times;
        lock (gate)
        {
            counts[client.Listener.Name] = counts.GetValueOrDefault(client.Listener.Name) + 1;
            // There is one entry for each listener.
            if (!limits.TryGetValue(client.Listener.Name, out WarningLimiter? limit))
                limits[client.Listener.Name] = limit = new WarningLimiter(time, Limits.RefusalWarning, Limits.RefusalsAtOnce);
            if (!limit.ShouldLog(out times))
                return;
        }

        logger.ClientRefused(client.Listener.Name, client.Remote, times, reason);
    }
}
