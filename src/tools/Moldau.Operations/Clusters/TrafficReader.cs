using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents the bytes per second that clients write to a partition and read from it.</summary>
internal readonly record struct PartitionTraffic(double BytesIn, double BytesOut);

/// <summary>Measures the traffic of partitions for a plan.</summary>
internal static class TrafficReader
{
    private static readonly TimeSpan GrowthTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the rates of the last minute. If a broker does not report them, as those of Apache Kafka, returns how fast the logs grow,
    /// which lacks what consumers read.
    /// </summary>
    public static async Task<IReadOnlyDictionary<TopicPartition, PartitionTraffic>> ReadAsync(IClusterAccess session, ClusterView view)
    {
        if (view.Directories.Count < 2)
            return view.Traffic;
        ClusterInsight insight = await InsightReader.ReadAsync(session, view.Answered, InsightParts.Partitions, session.Timeout);
        return insight.Reports.Count == view.Directories.Count
            ? insight.Partitions.ToDictionary(
                static each => new TopicPartition(each.Topic, each.Partition),
                static each => new PartitionTraffic(each.PerSecond.BytesIn, each.PerSecond.BytesOut)
            )
            : await MeasureGrowthAsync(session, view);
    }

    private static async Task<Dictionary<TopicPartition, PartitionTraffic>> MeasureGrowthAsync(IClusterAccess session, ClusterView view)
    {
        long begun = session.Time.GetTimestamp();
        Dictionary<TopicPartition, long> before = await SizesAsync();
        await Task.Delay(GrowthTime, session.Time, session.Cancellation);
        double seconds = session.Time.GetElapsedTime(begun).TotalSeconds;
        return (await SizesAsync())
            .Where(each => each.Value > before.GetValueOrDefault(each.Key, long.MaxValue))
            .ToDictionary(static each => each.Key, each => new PartitionTraffic((each.Value - before[each.Key]) / seconds, 0));

        async Task<Dictionary<TopicPartition, long>> SizesAsync() =>
            (view with { Directories = await ClusterView.ReadDirectoriesAsync(session, view.Answered) }).Sizes();
    }
}
