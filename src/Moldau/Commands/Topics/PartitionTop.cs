using Moldau.Client.Clusters;
using Moldau.Commands.Insight;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Operations.Insight;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic top --partitions</c>.</summary>
internal static class PartitionTop
{
    /// <summary>Measures the partitions of topics, and writes them.</summary>
    /// <param name="session">The session.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="showsIdle">Whether to show topics without any traffic.</param>
    public static async Task<int> RunAsync(Session session, IReadOnlyList<TopicMetadata> topics, bool showsIdle)
    {
        ClusterInsight probe = await InsightReading.ReadAsync(session, InsightParts.None);
        if (probe.Silent.Any(static node => node.Cause != SilenceCause.NoAnswer))
        {
            // Offsets need no more than Describe on the topics, and every broker has them.
            Write(session, topics, await FromOffsetsAsync(session, topics), showsIdle, insight: null);
            Terminal.Warning($"{string.Join(' ', probe.Gaps)} Only records are shown, from the offsets.");
            return probe.Silent.Any(static node => node.Cause == SilenceCause.NoAnswer) ? ExitCode.Failure : ExitCode.Success;
        }

        ClusterInsight insight = await InsightReading.MeasureAsync(session, InsightParts.Partitions);
        Dictionary<TopicPartition, RecordFlow> rates = insight.Partitions.ToDictionary(
            static each => new TopicPartition(each.Topic, each.Partition),
            static each => each.PerSecond
        );
        return InsightReading.Show(insight, () => Write(session, topics, rates, showsIdle, insight));
    }

    /// <summary>Returns the end offsets of those partitions that have a leader.</summary>
    public static async Task<Dictionary<TopicPartition, long>> EndsAsync(Session session, IEnumerable<TopicMetadata> topics) =>
        LogOffsets.Found(await LogOffsets.EndsAsync(session, [.. DescribedTopic.PartitionsOf(topics).Select(static each => each.Id)]));

    private static async Task<Dictionary<TopicPartition, RecordFlow>> FromOffsetsAsync(Session session, IReadOnlyList<TopicMetadata> topics)
    {
        Dictionary<TopicPartition, long> before = await EndsAsync(session, topics);
        long start = session.Time.GetTimestamp();
        await Task.Delay(InsightReading.IntervalOf(session), session.Time, session.Cancellation);
        Dictionary<TopicPartition, long> after = await EndsAsync(session, topics);
        double took = session.Time.GetElapsedTime(start).TotalSeconds;
        return after.ToDictionary(
            static end => end.Key,
            end => new RecordFlow { RecordsIn = Math.Max(0, end.Value - before.GetValueOrDefault(end.Key, end.Value)) / took }
        );
    }

    private static void Write(
        Session session,
        IEnumerable<TopicMetadata> topics,
        Dictionary<TopicPartition, RecordFlow> rates,
        bool showsIdle,
        ClusterInsight? insight
    )
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Leader", "leader", true),
            new("Records/s", "recordsPerSecond", true),
            new("% of topic", "percentOfTopic", true),
            new("Bytes in/s", "bytesInPerSecond", true),
            new("Bytes out/s", "bytesOutPerSecond", true)
        );
        foreach ((string topic, PartitionMetadata partition, RecordFlow rate, double ofTopic) in Rows(topics, rates, showsIdle))
        {
            // Nothing is known of a partition whose leader has given no report. Without any report, the rates are from the offsets.
            bool hasBytes = insight?.Reports.Any(report => report.Node == partition.LeaderId) == true,
                hasRecords = hasBytes || insight is null;
            listing.Add(
                topic,
                partition.Number,
                partition.LeaderId,
                hasRecords ? Math.Round(rate.RecordsIn, 1) : null,
                hasRecords && ofTopic > 0 ? Math.Round(100 * rate.RecordsIn / ofTopic) : null,
                hasBytes ? Math.Round(rate.BytesIn) : null,
                hasBytes ? Math.Round(rate.BytesOut) : null
            );
        }

        listing.Write(session.Json, ifEmpty: "No such topic had any traffic.");
    }

    // The idle partitions of a busy topic are shown too: they are the other half of a skew.
    private static IEnumerable<(string, PartitionMetadata, RecordFlow, double)> Rows(
        IEnumerable<TopicMetadata> topics,
        Dictionary<TopicPartition, RecordFlow> rates,
        bool showsIdle
    ) =>
        from topic in topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
        let flows = topic
            .Partitions.Select(each => (Partition: each, Rate: rates.GetValueOrDefault(new TopicPartition(topic.Name, each.Number))))
            .ToArray()
        let sum = ActivitySums.Sum(flows.Select(static each => each.Rate))
        where showsIdle || sum != default
        from each in flows
        orderby each.Rate.RecordsIn descending, each.Rate.BytesOut descending
        select (topic.Name, each.Partition, each.Rate, sum.RecordsIn);
}
