using Moldau.Client.Clusters;

namespace Moldau.Client.Groups.Standby;

/// <summary>
/// Sends the heartbeats of a member while the application blocks the thread pool, on which the timers and sockets of the client wait. It
/// runs on the <see cref="StandbyThread"/>, and has connections of its own for that time only. Started and stopped by the consumer's caller.
/// </summary>
/// <param name="cluster">The cluster of the member.</param>
/// <param name="group">The name of the group.</param>
/// <param name="lease">The lease of the member.</param>
/// <param name="beat">Sends one heartbeat through another cluster, and renews the lease if it is accepted.</param>
internal sealed class StandbyHeartbeats(Cluster cluster, string group, Lease lease, Func<Cluster, CancellationToken, Task> beat)
{
    /// <summary>The time between two looks at the lease, and for which the thread pool may leave work waiting.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private CancellationTokenSource? stop;

    /// <summary>Begins to watch the lease. Does nothing for a client on the network or the clock of a test.</summary>
    public void Start()
    {
        if (stop is not null || !cluster.HasSystemClock || !cluster.HasSockets)
            return;
        stop = new CancellationTokenSource();
        CancellationToken stopped = stop.Token;
        _ = StandbyThread.Shared.Start("standby heartbeats", () => RunAsync(stopped));
    }

    public void Stop()
    {
        stop?.Cancel();
        stop = null;
    }

    private async Task RunAsync(CancellationToken stopped)
    {
        Cluster? standby = null;
        try
        {
            while (!cluster.Links.Closing.IsCancellationRequested)
            {
                await StandbyThread.Shared.Delay(Interval, stopped);
                if (standby is null && !lease.NeedsRenewal)
                    continue;
                if (!await IsPoolBlockedAsync(stopped))
                    await CloseAsync();
                else if (lease.NeedsRenewal)
                    await TryBeatAsync(standby ??= Open(), stopped);
            }
        }
        finally
        {
            await CloseAsync();
        }

        ValueTask CloseAsync() => Interlocked.Exchange(ref standby, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private async Task<bool> IsPoolBlockedAsync(CancellationToken stopped)
    {
        Task probe = cluster.Scheduler.Start("probe of the thread pool", static () => Task.CompletedTask);
        await StandbyThread.Shared.Delay(Interval, stopped);
        return !probe.IsCompleted;
    }

    private Cluster Open()
    {
        cluster.Logger.PoolBlocked(group, ThreadPool.ThreadCount, ThreadPool.PendingWorkItemCount);
        ClientOptions options = cluster.Options with
        {
            BootstrapServers = [.. cluster.Snapshot.Brokers.Select(AddressOf).Concat(cluster.Options.BootstrapServers)],
            MetricsPush = false,
        };
        return new Cluster(options, new BlockingTransport(), StandbyThread.Shared);

        static string AddressOf(BrokerEndpoint broker) =>
            FormattableString.Invariant($"{(broker.Host.Contains(':') ? $"[{broker.Host}]" : broker.Host)}:{broker.Port}");
    }

    private async Task TryBeatAsync(Cluster standby, CancellationToken stopped)
    {
        try
        {
            await beat(standby, stopped);
        }
        catch (KafkaException)
        {
            // The lease expires unless a later one is accepted. The regular heartbeats report the reason.
        }
    }
}
