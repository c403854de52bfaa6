using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>Represents the tiered partitions of a node at one moment.</summary>
/// <param name="Node">The counts of the node.</param>
/// <param name="Topics">The counts of each topic.</param>
/// <param name="Led">The partitions that the node leads.</param>
internal sealed record TierSnapshot(TierTotals Node, IReadOnlyDictionary<string, TierTotals> Topics, IReadOnlyList<MeasuredLog> Led);

/// <summary>
/// Measures the tiered partitions of a node, for its metrics and its report. It samples their backlog with a timer of its own, because a
/// partition gets no turn while its copy hangs or is throttled. Thread-safe.
/// </summary>
internal sealed class TierMonitor : IAsyncDisposable
{
    private const long SampleMsMax = 10_000;

    private readonly Lock gate = new();
    private readonly Tier tier;
    private readonly TierServices services;
    private readonly string address;
    private readonly BackgroundLoop sampling;

    // The counts of partitions that have left the node: a collector would take a sum that falls for a restart.
    private readonly Dictionary<string, TierTotals> departed = new(StringComparer.Ordinal);
    private TierTotals ofDepartedTopics;
    private Dictionary<TieredPartition, WatchedLog> watched = [];

    /// <summary>Initializes the monitor, and starts its timer.</summary>
    public TierMonitor(Tier tier, TierServices services, string address)
    {
        (this.tier, this.services, this.address) = (tier, services, address);
        sampling = BackgroundLoop.Every(services.Scheduler, "tier monitor", () => Interval, SampleAsync, services.Memory);
    }

    private TimeSpan Interval =>
        TimeSpan.FromMilliseconds(Math.Min(SampleMsMax, services.Settings.Get(RemoteStorageKeys.RemoteLogManagerTaskIntervalMs)));

    /// <summary>Returns the current state.</summary>
    public TierSnapshot Read()
    {
        lock (gate)
        {
            Update();
            var topics = new SortedDictionary<string, TierTotals>(departed, StringComparer.Ordinal);
            foreach (TieredPartition partition in watched.Keys)
                Add(partition, topics);
            return new TierSnapshot(
                topics.Values.Aggregate(ofDepartedTopics, static (sum, topic) => sum.Plus(topic)),
                topics,
                [.. watched.Values.Select(static each => each.Measure()).OfType<MeasuredLog>()]
            );
        }
    }

    /// <summary>Returns the part of the node's report.</summary>
    /// <param name="window">The time since the partitions' earlier sample of their traffic.</param>
    /// <param name="logsMax">The maximum number of partitions in it.</param>
    public TierReport Report(RateWindow window, int logsMax)
    {
        TieredLog[] logs =
        [
            .. from each in Read().Led
            where each.Partition.Log.Config.IsTiered
            let traffic = each.Partition.Hosted.Traffic
            orderby each.Log.DueSeconds descending
            select each.Log with
            {
                BytesInPerSecond = traffic.Flow.RateSince(traffic.EarlierFlow, window.Seconds).BytesIn,
            },
        ];
        long quota = services.Settings.Get(RemoteStorageKeys.RemoteLogManagerCopyMaxBytesPerSecond);
        return new TierReport
        {
            Store = address,
            Logs = [.. logs.Take(logsMax)],
            OmittedLogs = Math.Max(0, logs.Length - logsMax),
            ReachedCopyQuota = quota < long.MaxValue && services.CopyQuota.Waits.Read().LongestMs > 0 ? quota : null,
            CacheBytes = services.Reads.CachedBytes,
        };
    }

    /// <summary>Stops the timer.</summary>
    public ValueTask DisposeAsync() => new(sampling.StopAsync());

    private static void Add(TieredPartition partition, IDictionary<string, TierTotals> topics)
    {
        topics.TryGetValue(partition.Name.Topic, out TierTotals sum);
        topics[partition.Name.Topic] = sum.Plus(TierTotals.Of(partition.Counts));
    }

    private void Update()
    {
        Dictionary<TieredPartition, WatchedLog> before = watched;
        watched = [];
        foreach (TieredPartition partition in tier.Partitions)
            watched[partition] = before.GetValueOrDefault(partition) ?? new WatchedLog(partition);
        foreach (TieredPartition gone in before.Keys.Where(each => !watched.ContainsKey(each)))
            Add(gone, departed);
        if (departed.Count == 0)
            return;
        HashSet<string> hosted = [.. watched.Keys.Select(static each => each.Name.Topic)];
        foreach ((string topic, TierTotals totals) in departed.Where(each => !hosted.Contains(each.Key)))
        {
            departed.Remove(topic);
            ofDepartedTopics = ofDepartedTopics.Plus(totals);
        }
    }

    private async Task SampleAsync(CancellationToken stopped)
    {
        WatchedLog[] logs;
        lock (gate)
        {
            Update();
            logs = [.. watched.Values];
        }

        foreach (WatchedLog log in logs)
            await log.SampleAsync();
    }
}
