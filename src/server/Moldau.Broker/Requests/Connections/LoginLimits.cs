using System.Net;
using Moldau.Broker.Requests.Authentication;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Limits the connections whose clients have not logged in: a number for each listener and address, and a time for each connection. Silent
/// clients of one listener therefore do not keep nodes behind the same address from the listener between brokers or that of the
/// controllers.
/// Listeners without login have no such limits. Thread-safe.
/// </summary>
internal sealed class LoginLimits(ServerParts parts)
{
    /// <summary>Time after which a new connection is first checked for its login. Doubles with each further check.</summary>
    private static readonly TimeSpan FirstLoginCheck = TimeSpan.FromMilliseconds(50);

    private readonly Lock gate = new();
    private readonly Dictionary<(string Listener, IPAddress Address), int> counts = [];
    private readonly WarningLimiter refusals = new(parts.Scheduler.Time, Limits.RepeatedWarning);

    /// <summary>Begins to watch a new connection. Returns false if too many clients of its address are logging in.</summary>
    public bool TryBegin(ClientConnection connection)
    {
        if (connection.Listener.Authenticator is PlaintextAuthenticator || connection.RemoteAddress is not { } address)
            return true;
        (string, IPAddress) source = (connection.Listener.Name, address);
        lock (gate)
        {
            counts.TryGetValue(source, out int count);
            if (count >= parts.Options.LoginsPerIp)
            {
                if (refusals.ShouldLog(out int times))
                    parts.Logger.LoginsRefused(connection.Listener.Name, times, connection.Remote);
                return false;
            }

            counts[source] = count + 1;
        }

        _ = parts.Scheduler.Start("login", () => WatchAsync(connection, source));
        return true;
    }

    // Looks less and less often, so that many silent connections cost little.
    private async Task WatchAsync(ClientConnection connection, (string, IPAddress) source)
    {
        long begun = parts.Scheduler.Time.GetTimestamp();
        for (int checks = 0; !connection.HasLoggedIn && !connection.IsClosed; checks++)
        {
            TimeSpan left = parts.Options.LoginTime - parts.Scheduler.Time.GetElapsedTime(begun);
            if (left <= TimeSpan.Zero)
            {
                parts.Logger.ConnectionEnded(connection.Remote, "no login within moldau.login.timeout.ms");
                connection.Close();
                break;
            }

            await parts.Scheduler.PauseAsync(Backoff.WithoutJitter(FirstLoginCheck, left, checks), connection.Closed);
        }

        lock (gate)
        {
            if (--counts[source] == 0)
                counts.Remove(source);
        }
    }
}
