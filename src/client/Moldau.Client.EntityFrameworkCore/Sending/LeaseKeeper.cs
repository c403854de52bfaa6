namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Runs the relay's steps in Kafka, and renews the lease during a slow step for as long as the brokers answer this instance. A successor
/// would be no faster, and would have to begin again.
/// </summary>
internal sealed class LeaseKeeper(OutboxParts parts, RelayLease lease, CancellationToken cancellation)
{
    /// <summary>More than the longest step needs, which is the first start of a relay on new connections.</summary>
    private const int RoundTripsMax = 60;

    private readonly TimeSpan leaseTime = parts.Options.LeaseTime;

    /// <param name="what">The name of the step.</param>
    /// <param name="step">The step, which must not use the lease.</param>
    /// <param name="check">Called while the step is slow, and throws if it cannot succeed.</param>
    /// <exception cref="TimeoutException">The step takes longer than the latency of the brokers explains.</exception>
    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public async Task<T> RunAsync<T>(string what, Func<CancellationToken, Task<T>> step, Action? check = null)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<T> running = step(over.Token);
        try
        {
            await WatchAsync(what, running, check, over.Token);
            return await running;
        }
        finally
        {
            over.Cancel();
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(string what, Task running, Action? check, CancellationToken over)
    {
        long began = parts.Time.GetTimestamp();
        (long answeredAt, TimeSpan latency) = (began, TimeSpan.Zero);
        Task<TimeSpan?>? ping = null;
        while (true)
        {
            await running
                .WaitAsync(leaseTime / 4, parts.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.IsCompleted)
                return;
            check?.Invoke();
            if (ping is null or { IsCompleted: true })
            {
                if (ping is not null && await ping is { } measured)
                    (answeredAt, latency) = (parts.Time.GetTimestamp(), measured);
                ping = PingAsync(over);
            }

            TimeSpan elapsed = parts.Time.GetElapsedTime(began);
            if (elapsed > 3 * leaseTime + RoundTripsMax * latency)
                throw new TimeoutException(FormattableString.Invariant($"{what} took more than {elapsed.TotalSeconds:0.#} s"));
            if (parts.Time.GetElapsedTime(answeredAt) < leaseTime + latency)
                await lease.RenewAsync(cancellation);
        }
    }

    private async Task<TimeSpan?> PingAsync(CancellationToken over)
    {
        long began = parts.Time.GetTimestamp();
        try
        {
            await parts.Client.Admin.Topics.DescribeAsync([ProgressTopic.NameOf(lease.Row.RelayId)], over);
            return parts.Time.GetElapsedTime(began);
        }
        catch (KafkaException)
        {
            return null;
        }
    }
}
