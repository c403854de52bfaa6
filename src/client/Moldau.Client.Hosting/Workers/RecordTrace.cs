using System.Diagnostics;
using System.Globalization;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Keeps all attempts for a record, its copies in retry topics and its dead letter in one trace: that of its <see cref="TraceContext"/>, or
/// otherwise that of its first attempt.
/// </summary>
internal static class RecordTrace
{
    /// <summary>Notes the current activity as the trace of a failed record, unless it has one.</summary>
    public static void Remember(WorkItem<ConsumedRecord> item)
    {
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } attempt && ParentOf(item) == default)
            item.TraceParent = attempt.Id;
    }

    /// <summary>Returns the place of a record with the context of its first attempt, from which the next attempt begins.</summary>
    public static ConsumedRecord ForRetry(WorkItem<ConsumedRecord> item) =>
        new(item.Record.Partition, item.Offset, default, default, HeadersOf(item, mayAdd: true));

    /// <summary>Starts the activity in which a failed record is written to another topic; null without a listener.</summary>
    public static Activity? StartSettling(WorkItem<ConsumedRecord> item, KafkaClient client, string group)
    {
        (string topic, int partition) = (item.Partition.Name.Topic, item.Partition.Name.Partition);
        TagList tags = client.Cluster.Tags.ForSpan(
            client.Cluster.Tags.Of("settle", "settle", topic),
            isTombstone: !item.Record.Value.HasValue
        );
        tags.Add(MessagingTags.Group, group);
        tags.Add(MessagingTags.Partition, partition.ToString(CultureInfo.InvariantCulture));
        tags.Add(MessagingTags.Offset, item.Offset);
        return ClientTelemetry.Source.StartActivity($"settle {topic}", ActivityKind.Client, ParentOf(item), tags);
    }

    /// <summary>Returns the trace context for a copy of a record. Of repeated headers only the last one counts, and is copied.</summary>
    /// <param name="item">The record.</param>
    /// <param name="mayAdd">Whether a record without a context of its own gets that of its first attempt.</param>
    public static RecordHeader[] HeadersOf(WorkItem<ConsumedRecord> item, bool mayAdd)
    {
        IEnumerable<RecordHeader> context = item.Record.Headers.ToArray().Where(TraceContext.IsPart);
        if (mayAdd && item.TraceParent is { } parent)
            context = context.Append(new RecordHeader("traceparent", Encoding.UTF8.GetBytes(parent)));
        return [.. context.GroupBy(static header => header.KeyText, StringComparer.OrdinalIgnoreCase).Select(static same => same.Last())];
    }

    private static ActivityContext ParentOf(WorkItem<ConsumedRecord> item) =>
        TraceContext.Read(HeadersOf(item, mayAdd: true).AsSpan()).Parent;
}
