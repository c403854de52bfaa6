using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Groups;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Web.Visitors;

/// <summary>
/// Measures the traffic of a cluster, its disks and the lag of its groups while somebody uses the console, for its charts. Thread-safe.
/// </summary>
internal sealed class ClusterTrends(IScheduler scheduler)
{
    // Trends need no ages: a sample reads records only this close to the end, where markers of transactions may be all that is left.
    private const int MarkersMax = 100;

    private const int GroupsMax = 1000;

    /// <summary>The number of samples that a chart has at most.</summary>
    public const int SamplesMax = 180;

    /// <summary>The time between two samples.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // A rate needs two samples, and the first page should not lack it for long.
    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(2),
        LongestIdleTime = TimeSpan.FromMinutes(30);

    private readonly Lock gate = new();
    private readonly Queue<Sample> sizes = new();
    private readonly Dictionary<string, Queue<Sample>> lags = new(StringComparer.Ordinal);
    private long usedAt;
    private bool isMeasuring;
    private (long At, Dictionary<TopicPartition, long> Ends)? last;

    /// <summary>Gets the records written in a second. Kafka's internal topics are not measured.</summary>
    public TopicRates Records { get; } = new();

    /// <summary>Gets the bytes that clients write in a second, as the brokers have averaged them over 30 to 60 seconds.</summary>
    public TopicRates BytesIn { get; } = new();

    /// <summary>Gets the same for the bytes that clients read.</summary>
    public TopicRates BytesOut { get; } = new();

    /// <summary>Gets a sentence about why the brokers do not tell these bytes to the reader; null if they do.</summary>
    public string? WhyNoBytes { get; private set; }

    /// <summary>Gets the bytes in the log directories of all brokers, the latest last.</summary>
    public IReadOnlyList<Sample> DiskBytes
    {
        get
        {
            lock (gate)
                return [.. sizes];
        }
    }

    private long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns the lag of a group in records, the latest last.</summary>
    public IReadOnlyList<Sample> LagsOf(string group)
    {
        lock (gate)
            return lags.TryGetValue(group, out Queue<Sample>? found) ? [.. found] : [];
    }

    /// <summary>Notes that somebody reads a page, and begins to measure if nobody has for a while.</summary>
    /// <param name="cluster">An access that gives up on a silent broker, which would otherwise stop all charts.</param>
    public void Use(IClusterAccess cluster)
    {
        lock (gate)
        {
            usedAt = scheduler.Time.GetTimestamp();
            if (isMeasuring)
                return;
            isMeasuring = true;
        }

        _ = scheduler.Start("console trends", () => MeasureAsync(cluster));
    }

    private async Task MeasureAsync(IClusterAccess cluster)
    {
        try
        {
            last = null;
            for (TimeSpan pause = FirstInterval; IsUsed(); pause = Interval)
            {
                try
                {
                    await MeasureRecordsAsync(cluster);
                    await MeasureBytesAsync(cluster);
                    await MeasureGroupsAsync(cluster);
                    await MeasureDisksAsync(cluster);
                }
                catch (KafkaException)
                {
                    // The pages tell what is wrong with the cluster. The charts have a gap.
                }

                await scheduler.Delay(pause, cluster.Cancellation);
            }
        }
        finally
        {
            lock (gate)
                isMeasuring = false;
        }
    }

    private bool IsUsed()
    {
        lock (gate)
            return scheduler.Time.GetElapsedTime(usedAt) < LongestIdleTime;
    }

    private async Task MeasureRecordsAsync(IClusterAccess cluster)
    {
        TopicPartition[] partitions =
        [
            .. from topic in await cluster.Admin.Topics.ListAsync(cluster.Cancellation)
            where !topic.IsInternal
            from partition in topic.Partitions
            where partition.LeaderId >= 0
            select new TopicPartition(topic.Name, partition.Number),
        ];
        Dictionary<TopicPartition, long> ends = LogOffsets.Found(
            await cluster.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: cluster.Cancellation)
        );
        long now = scheduler.Time.GetTimestamp();
        if (last is { } before)
        {
            double seconds = Math.Max(scheduler.Time.GetElapsedTime(before.At, now).TotalSeconds, 1e-3);
            Records.Add(NowMs, RatesOf(before.Ends, ends, seconds));
        }

        last = (now, ends);
    }

    private async Task MeasureBytesAsync(IClusterAccess cluster)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, described, InsightParts.Partitions, cluster.Timeout);
        WhyNoBytes = new ClusterInsight([], [.. insight.Silent.Where(static each => each.Cause != SilenceCause.NoAnswer)]).Gaps
            is [var why, ..]
            ? why
            : null;
        // Without one of the brokers, the lines would fall.
        if (insight.Reports.Count < described.Brokers.Count)
            return;
        BytesIn.Add(
            NowMs,
            insight.Partitions.AggregateBy(static each => each.Topic, 0.0, static (sum, each) => sum + each.PerSecond.BytesIn)
        );
        BytesOut.Add(
            NowMs,
            insight.Partitions.AggregateBy(static each => each.Topic, 0.0, static (sum, each) => sum + each.PerSecond.BytesOut)
        );
    }

    private async Task MeasureGroupsAsync(IClusterAccess cluster)
    {
        (GroupListing[] groups, List<string> gaps) = await Coordinated.GroupsAsync(cluster);
        ConcurrentDictionary<string, ErrorCode> refused = [];
        var measured = (await LagTotals.ReadAsync(cluster, [.. groups.Take(GroupsMax)], refused, MarkersMax))
            .GroupBy(static each => each.Group, StringComparer.Ordinal)
            .Select(group => (Group: group.Key, Lag: refused.ContainsKey(group.Key) ? null : LagOf(group)))
            .ToList();
        lock (gate)
        {
            // A group whose coordinator does not answer is not gone.
            if (gaps.Count == 0 || lags.Count > GroupsMax)
            {
                foreach (string gone in lags.Keys.Except(measured.Select(static each => each.Group)).ToArray())
                    lags.Remove(gone);
            }

            foreach ((string group, long? lag) in measured)
            {
                if (!lags.TryGetValue(group, out Queue<Sample>? values))
                    lags[group] = values = new Queue<Sample>();
                if (lag is { } known)
                    Add(values, new Sample(NowMs, known));
            }
        }
    }

    // Without one of the partitions, the line would fall.
    private static long? LagOf(IEnumerable<GroupLag> topics) => LagTotals.Sum(topics) is { HasGaps: false } total ? total.Records : null;

    private async Task MeasureDisksAsync(IClusterAccess cluster)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> directories = await ClusterView.ReadDirectoriesAsync(cluster, described);
        // Without one of the brokers, the line would fall.
        if (directories.Count < described.Brokers.Count)
            return;
        lock (gate)
            Add(sizes, new Sample(NowMs, ClusterView.BytesIn(directories)));
    }

    // A topic that was created or deleted meanwhile does not count: its records are not of this interval only.
    private static IEnumerable<KeyValuePair<string, double>> RatesOf(
        Dictionary<TopicPartition, long> before,
        Dictionary<TopicPartition, long> after,
        double seconds
    ) =>
        after
            .Where(end => end.Value > before.GetValueOrDefault(end.Key, long.MaxValue))
            .AggregateBy(static end => end.Key.Topic, 0.0, (sum, end) => sum + (end.Value - before[end.Key]) / seconds);

    private static void Add(Queue<Sample> samples, Sample sample)
    {
        if (samples.Count == SamplesMax)
            samples.Dequeue();
        samples.Enqueue(sample);
    }
}
