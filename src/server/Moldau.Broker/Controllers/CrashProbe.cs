using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Runtime;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Finds out whether the process of a broker has ended: its host then refuses connections. Sends nothing, and so needs no credentials.
/// Thread-safe.
/// </summary>
/// <param name="transport">The network.</param>
/// <param name="scheduler">Measures the time.</param>
/// <param name="listener">The name of the listener between brokers. Another one is tried at a broker that lacks it.</param>
internal sealed class CrashProbe(ITransport transport, IScheduler scheduler, string listener)
{
    /// <summary>The system closes the sockets of a process one by one, so that a listener may outlast a connection.</summary>
    private const int Attempts = 5;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(25);

    /// <summary>How long an attempt waits. By then silence fences the broker.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource stopping = new();

    /// <summary>Returns whether the host of a broker refuses a connection to it.</summary>
    public async Task<bool> IsRefusedAsync(BrokerRegistration broker) =>
        (MetadataCache.EndpointOf(broker, listener) ?? broker.Listeners.FirstOrDefault()) is { } endpoint && await IsRefusedAsync(endpoint);

    /// <summary>Returns whether connections to all listeners of a broker are refused.</summary>
    public async Task<bool> AreAllRefusedAsync(BrokerRegistration broker)
    {
        foreach (Endpoint endpoint in broker.Listeners)
        {
            if (!await IsRefusedAsync(endpoint))
                return false;
        }

        return true;
    }

    /// <summary>Ends the probes in progress.</summary>
    public void Stop() => stopping.Cancel();

    private async Task<bool> IsRefusedAsync(Endpoint endpoint)
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (attempt > 0 && !await scheduler.PauseAsync(Backoff.WithoutJitter(FirstPause, ConnectTimeout, attempt), stopping.Token))
                break;
            using var timeout = new CancellationTokenSource(ConnectTimeout, scheduler.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping.Token);
            try
            {
                await using IConnection accepted = await transport.ConnectAsync(endpoint.Host, endpoint.Port, either.Token);
            }
            catch (IOException failure) when (ConnectionRefusal.IsCauseOf(failure))
            {
                return true;
            }
            catch (IOException)
            {
                // A reset by a listener that is being closed, or no evidence at all.
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        return false;
    }
}
