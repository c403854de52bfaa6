using Moldau.Broker.Quorum;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Checks whether followers must leave the ISR because they are too far behind: periodically, at half of <c>replica.lag.time.max.ms</c> as
/// in Kafka, and when other brokers have changed. A high watermark that has waited for a follower advances when that follower is fenced,
/// even if nothing else happens in the partition.
/// </summary>
internal sealed class IsrExpiry(PartitionTable partitions, long lagMs, IScheduler scheduler)
{
    // A timer is limited to 49 days.
    private readonly TimeSpan interval = TimeSpan.FromMilliseconds(Math.Clamp(lagMs / 2, 1, int.MaxValue));
    private readonly Signal due = new(scheduler.Time);
    private Task loop = Task.CompletedTask;
    private volatile bool isStopped;

    /// <summary>Starts the checks.</summary>
    public void Start() => loop = scheduler.Start("isr-expiry", RunAsync);

    /// <summary>Checks now, because the status of other brokers has changed.</summary>
    public void BrokersChanged() => due.Set();

    /// <summary>Ends the checks.</summary>
    public Task StopAsync()
    {
        isStopped = true;
        due.Set();
        return loop;
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await due.WaitAsync(interval);
            if (isStopped)
                return;
            foreach (HostedPartition partition in partitions.All)
                partition.ReviewFollowers();
        }
    }
}
