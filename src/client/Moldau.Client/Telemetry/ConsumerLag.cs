using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Measures the lag of a consumer: from the first record that is not finished to the high watermark. Fetches report the high watermark. While
/// the gauge has a listener, a loop looks it up for partitions without fetches, because they are paused or the caller does not poll.
/// </summary>
internal sealed class ConsumerLag
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // Weak, because the consumers of a simulated process that was killed are never closed.
    private static readonly ConditionalWeakTable<ConsumerLag, object?> Open = [];

    private static readonly ObservableGauge<long> Gauge = ClientTelemetry.Meter.CreateObservableGauge(
        "kafka.consumer.lag",
        static () => Open.SelectMany(static each => each.Key.Measure()),
        "{message}",
        "Number of messages from the first one that the consumer has not finished to the end of the partition."
    );

    private readonly Cluster cluster;
    private readonly ConsumerOptions options;
    private readonly ConsumerAssignment assigned;
    private CancellationTokenSource? stop;

    public ConsumerLag(Cluster cluster, ConsumerOptions options, ConsumerAssignment assigned)
    {
        (this.cluster, this.options, this.assigned) = (cluster, options, assigned);
        Open.Add(this, null);
    }

    /// <summary>Starts the look-ups when the gauge has got a listener. Called by the consumer's caller.</summary>
    public void StartIfMeasured()
    {
        if (stop is not null || !Gauge.Enabled)
            return;
        stop = new CancellationTokenSource();
        Start(stop.Token);
    }

    /// <summary>Ends the measurements. Called by the consumer's caller.</summary>
    public void Stop()
    {
        Open.Remove(this);
        stop?.Cancel();
    }

    // Separate method, so that a poll allocates no closure.
    private void Start(CancellationToken stopped) => cluster.Scheduler.Start("consumer lag", () => FollowAsync(stopped));

    private IEnumerable<Measurement<long>> Measure()
    {
        foreach (AssignedPartition partition in assigned.Copy())
        {
            long finished = partition.Finished,
                end = Math.Max(partition.HighWatermark, partition.ListedEnd);
            if (finished < 0 || end < 0)
                continue;
            var tags = new TagList
            {
                { MessagingTags.Destination, partition.Partition.Topic },
                { MessagingTags.Partition, partition.Partition.Partition.ToString(CultureInfo.InvariantCulture) },
            };
            if (options.GroupId is { } group)
                tags.Add(MessagingTags.Group, group);
            yield return new(Math.Max(0, end - (options.FirstInWork?.Invoke(partition.Partition) ?? finished)), tags);
        }
    }

    private async Task FollowAsync(CancellationToken stopped)
    {
        var leaders = new LeaderRequests(cluster);
        while (!cluster.Links.Closing.IsCancellationRequested)
        {
            await cluster.Scheduler.Delay(Interval, stopped);
            Dictionary<TopicPartition, AssignedPartition> stale = [];
            foreach (AssignedPartition partition in assigned.Copy())
            {
                // An end beyond that of the fetches may have been truncated since.
                if (!partition.WasFetched || partition.ListedEnd > partition.HighWatermark)
                    stale[partition.Partition] = partition;
                partition.WasFetched = false;
            }

            if (stale.Count > 0 && Gauge.Enabled)
                await LookUpAsync(leaders, stale, stopped);
        }
    }

    private async Task LookUpAsync(LeaderRequests leaders, Dictionary<TopicPartition, AssignedPartition> stale, CancellationToken stopped)
    {
        try
        {
            Dictionary<TopicPartition, OffsetSpec> ends = stale.Keys.ToDictionary(static name => name, static _ => OffsetSpec.Latest);
            foreach (ListedOffset end in await OffsetLookup.RunAsync(leaders, ends, IsolationLevel.ReadUncommitted, Interval, stopped))
            {
                if (end.Error == ErrorCode.None)
                    stale[end.Partition].ListedEnd = end.Offset;
            }
        }
        catch (KafkaException)
        {
            // The gauge keeps the last known ends. The connections log why brokers cannot be reached.
        }
    }
}
