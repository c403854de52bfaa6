using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>
/// Measures the traffic of a cluster, its disks and the lag of its groups while somebody uses the console, for the lines on its pages. Thread-safe.
/// </summary>
internal sealed class ClusterTrends(IScheduler scheduler)
{
    // Trends need no ages: a sample reads records only this close to the end, where markers of transactions may be all that is left.
    private const int MarkersMax = 100;

    private const int GroupsMax = 1000,
        ValuesMax = 180;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10),
        LongestIdleTime = TimeSpan.FromMinutes(30);

    private readonly Lock gate = new();
    private readonly Queue<double> rates = new(),
        sizes = new();
    private readonly Dictionary<string, Queue<double>> lags = new(StringComparer.Ordinal);
    private long usedAt;
    private bool isMeasuring;
    private (long At, Dictionary<TopicPartition, long> Ends)? last;

    /// <summary>Gets the records written in a second, the latest last.</summary>
    public IReadOnlyList<double> RecordRates
    {
        get
        {
            lock (gate)
                return [.. rates];
        }
    }

    /// <summary>Gets the bytes in the log directories of all brokers, the latest last.</summary>
    public IReadOnlyList<double> DiskBytes
    {
        get
        {
            lock (gate)
                return [.. sizes];
        }
    }

    /// <summary>Returns the lag of a group in records, the latest last.</summary>
    public IReadOnlyList<double> LagsOf(string group)
    {
        lock (gate)
            return lags.TryGetValue(group, out Queue<double>? found) ? [.. found] : [];
    }

    /// <summary>Notes that somebody reads a page, and begins to measure if nobody has for a while.</summary>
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
            while (IsUsed())
            {
                try
                {
                    await MeasureRecordsAsync(cluster);
                    await MeasureDisksAsync(cluster);
                }
                catch (KafkaException)
                {
                    // The pages tell what is wrong with the cluster. The lines have a gap.
                }

                await scheduler.Delay(Interval, cluster.Cancellation);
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
        Dictionary<TopicPartition, long> ends = (
            await cluster.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: cluster.Cancellation)
        )
            .Where(static end => end.Error == ErrorCode.None)
            .ToDictionary(static end => end.Partition, static end => end.Offset);
        long now = scheduler.Time.GetTimestamp();
        IReadOnlyList<GroupListing> groups = await cluster.Admin.Groups.FindAsync(new GroupFilter(), cluster.Cancellation);
        var measured = (await LagTotals.ReadAsync(cluster, [.. groups.Take(GroupsMax)], distanceMax: MarkersMax))
            .GroupBy(static each => each.Group, StringComparer.Ordinal)
            .Select(static group => (Group: group.Key, Lag: LagTotals.Sum(group.Select(static each => each.Lag)) ?? 0))
            .ToList();
        lock (gate)
        {
            if (last is { } before)
                Add(rates, Written(before.Ends, ends) / Math.Max(scheduler.Time.GetElapsedTime(before.At, now).TotalSeconds, 1e-3));
            last = (now, ends);
            foreach (string gone in lags.Keys.Except(measured.Select(static each => each.Group)).ToArray())
                lags.Remove(gone);
            foreach ((string group, long lag) in measured)
            {
                if (!lags.TryGetValue(group, out Queue<double>? values))
                    lags[group] = values = new Queue<double>();
                Add(values, lag);
            }
        }
    }

    private async Task MeasureDisksAsync(IClusterAccess cluster)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> directories = await ClusterView.ReadDirectoriesAsync(cluster, described);
        // Without one of the brokers, the line would fall.
        if (directories.Count < described.Brokers.Count)
            return;
        lock (gate)
            Add(sizes, ClusterView.BytesIn(directories));
    }

    // A topic that was created or deleted meanwhile does not count: its records are not of this interval only.
    private static double Written(Dictionary<TopicPartition, long> before, Dictionary<TopicPartition, long> after) =>
        after.Sum(end => before.TryGetValue(end.Key, out long earlier) ? Math.Max(0, end.Value - earlier) : 0);

    private static void Add(Queue<double> values, double value)
    {
        if (values.Count == ValuesMax)
            values.Dequeue();
        values.Enqueue(value);
    }
}
