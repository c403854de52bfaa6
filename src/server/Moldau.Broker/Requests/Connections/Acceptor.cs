using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Accepts the connections of one listener until the listener is disposed. A failed accept is logged and retried: its cause, such as
/// missing memory, lies in the system and can pass.
/// </summary>
/// <param name="listener">A bound listener.</param>
/// <param name="endpoint">The description of the listener.</param>
/// <param name="parts">The parts that the connections of the node share.</param>
/// <param name="connections">Limits the number of connections.</param>
/// <param name="admit">Serves an accepted connection, or returns false if its address has too many.</param>
internal sealed class Acceptor(
    IListener listener,
    ListenerEndpoint endpoint,
    ServerParts parts,
    ConnectionTable connections,
    Func<IConnection, ListenerEndpoint, bool> admit
)
{
    private readonly WarningLimiter acceptFailures = New(parts),
        outOfDescriptors = New(parts),
        addressLimit = New(parts),
        connectionLimit = New(parts);
    private int closingLater;

    /// <summary>Accepts until the listener is disposed or <paramref name="stopping"/> is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                if (await listener.AcceptAsync(CancellationToken.None) is not { } accepted)
                    return;
                if (!await WaitForPlaceAsync(stopping))
                {
                    accepted.Abort();
                }
                else if (parts.AddressRates?.Take(accepted.Remote) is { } delay && delay > TimeSpan.Zero)
                {
                    connections.ReturnRate(endpoint);
                    connections.ReturnPlace(endpoint);
                    parts.Outcomes?.Refused(endpoint.Name, accepted.Remote, "the address exceeds its quota connection_creation_rate");
                    _ = CloseLaterAsync(accepted, delay, stopping);
                }
                else if (!admit(accepted, endpoint))
                {
                    if (addressLimit.ShouldLog(out int times))
                        parts.Logger.ConnectionRefused(endpoint.Name, times, accepted.Remote);
                    accepted.Abort();
                }
            }
            catch (OutOfDescriptorsException e)
            {
                // No pause: a descriptor may be free for the next connection in the backlog.
                if (outOfDescriptors.ShouldLog(out int times))
                    parts.Logger.ConnectionsRefused(endpoint.Name, times, e.Message);
            }
            catch (Exception e) when (e is IOException or OutOfMemoryException)
            {
                if (acceptFailures.ShouldLog(out int times))
                    parts.Logger.AcceptFailed(endpoint.Name, times, e.Message);
                await parts.Scheduler.PauseAsync(Limits.AcceptRetry, stopping);
            }
        }
    }

    private static WarningLimiter New(ServerParts parts) => new(parts.Scheduler.Time, Limits.RepeatedWarning);

    // Closed at once, the client would connect again at once (KIP-612).
    private async Task CloseLaterAsync(IConnection accepted, TimeSpan delay, CancellationToken stopping)
    {
        if (Interlocked.Increment(ref closingLater) <= Limits.ConnectionsClosingLater)
            await parts.Scheduler.PauseAsync(delay, stopping);
        Interlocked.Decrement(ref closingLater);
        accepted.Abort();
    }

    // Meanwhile other new connections wait in the listener's backlog. False when the server stops.
    private async Task<bool> WaitForPlaceAsync(CancellationToken stopping)
    {
        TimeSpan pause = connections.TakeRate(endpoint);
        if (pause > TimeSpan.Zero && !await parts.Scheduler.PauseAsync(pause, stopping))
            return false;
        while (!connections.TryTakePlace(endpoint, out Task changed))
        {
            if (connectionLimit.ShouldLog(out _))
                parts.Logger.ConnectionsWait(endpoint.Name);
            if (!stopping.IsCancellationRequested)
                await changed;
            if (stopping.IsCancellationRequested)
                return false;
        }

        return true;
    }
}
