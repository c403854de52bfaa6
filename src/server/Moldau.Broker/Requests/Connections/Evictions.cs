using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>Closes connections for the sake of memory, counts them and logs why. Thread-safe.</summary>
internal sealed class Evictions(ILogger logger, TimeProvider time)
{
    private const int LinesAtOnce = 5;

    private readonly WarningLimiter warnings = new(time, Limits.RefusalWarning, LinesAtOnce);
    private long count;

    /// <summary>Gets the number of connections that were closed.</summary>
    public long Count => Volatile.Read(ref count);

    /// <summary>Closes a connection at once.</summary>
    public void Close(ClientConnection connection, string reason)
    {
        if (connection.IsClosed)
            return;
        Interlocked.Increment(ref count);
        if (warnings.ShouldLog(out int times))
            logger.ClosedForMemory(connection.Usage?.Account.Identity.ClientId ?? "", connection.Remote, reason, times);
        connection.Close();
    }
}
