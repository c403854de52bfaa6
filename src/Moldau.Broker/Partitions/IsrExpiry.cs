using Moldau.Protocol.Transport;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Checks whether followers must leave the ISR because they are too far behind: periodically, at half of <c>replica.lag.time.max.ms</c> as
/// in Kafka, and when other brokers have changed. A high watermark that has waited for a follower advances when that follower is fenced,
/// even if nothing else happens in the partition.
/// </summary>
internal static class IsrExpiry
{
    /// <summary>Starts the checks. The caller wakes the loop when the status of other brokers has changed.</summary>
    public static BackgroundLoop Start(PartitionTable partitions, long lagMs, IScheduler scheduler) =>
        BackgroundLoop.Every(
            scheduler,
            "isr-expiry",
            () => TimeSpan.FromMilliseconds(Math.Clamp(lagMs / 2, 1, int.MaxValue)),
            _ =>
            {
                foreach (HostedPartition partition in partitions.All)
                    partition.Replicas.ReviewFollowers();
                return Task.CompletedTask;
            }
        );
}
