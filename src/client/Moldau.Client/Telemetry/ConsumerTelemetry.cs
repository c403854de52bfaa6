using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Records the metrics and activities of one consumer, if there is a listener. Ignores the exceptions of listeners, which are code of the
/// application: the consumer would skip records. Used by the consumer's caller only.
/// </summary>
internal sealed class ConsumerTelemetry(Cluster cluster, string? group)
{
    private const string Process = "process",
        Poll = "poll";

    private static readonly Counter<long> Consumed = ClientTelemetry.Meter.CreateCounter<long>(
        "messaging.client.consumed.messages",
        "{message}",
        "Number of messages that were delivered to the application."
    );

    private static readonly Histogram<double> Processing = ClientTelemetry.Meter.CreateHistogram(
        "messaging.process.duration",
        "s",
        "Duration of processing operation.",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
        }
    );

    private readonly TimeProvider time = cluster.Scheduler.Time;
    private Activity? activity;
    private Activity? caller;
    private TopicPartition partition;
    private long start = -1;
    private bool hasSeveralPartitions;
    private bool hasSeveralTopics;
    private string? error;

    private static bool IsListening => Processing.Enabled || ClientTelemetry.Source.HasListeners();

    /// <summary>Begins the processing of records that are handled together, on any thread.</summary>
    public static RecordProcessing Begin<T>(Cluster cluster, string? group, IReadOnlyList<T> records, Func<T, TracedRecord> traced)
    {
        if (records.Count == 0 || !(IsListening || (records.Count == 1 && TraceContext.IsIn(traced(records[0]).Headers))))
            return default;
        var processing = new ConsumerTelemetry(cluster, group);
        if (records.Count == 1)
            processing.Begin(traced(records[0]));
        else
            processing.BeginBatch([.. records.Select(traced)]);
        return new RecordProcessing(processing);
    }

    /// <summary>Counts the records of a poll.</summary>
    public void Count(List<ConsumedRecord> records)
    {
        if (!Consumed.Enabled)
            return;
        try
        {
            // Records of the same partition are adjacent.
            for (int from = 0, to = 1; from < records.Count; from = to++)
            {
                while (to < records.Count && records[to].Partition == records[from].Partition)
                    to++;
                Consumed.Add(to - from, Tags(records[from].Partition, Poll));
            }
        }
        catch (Exception)
        {
            // The records are returned without being counted.
        }
    }

    /// <summary>Counts records of one partition.</summary>
    public void Count(TopicPartition of, int count)
    {
        if (!Consumed.Enabled)
            return;
        try
        {
            Consumed.Add(count, Tags(of, Poll));
        }
        catch (Exception)
        {
            // The records are returned without being counted.
        }
    }

    /// <summary>
    /// Starts the activity of a record that the caller is about to process. If no listener samples it, the trace context of the record still
    /// becomes the current one, so that the caller passes it on.
    /// </summary>
    public void Begin(in TracedRecord record)
    {
        TraceContext origin = TraceContext.Read(record.Headers);
        if (origin.IsEmpty && !IsListening)
            return;
        partition = record.Partition;
        (start, caller) = (time.GetTimestamp(), Activity.Current);
        string name = $"{Process} {partition.Topic}";
        try
        {
            ActivityLink[]? links = origin.Parent == default ? null : [new(origin.Parent)];
            activity = ClientTelemetry.Source.CreateActivity(
                name,
                ActivityKind.Consumer,
                origin.Parent,
                SpanTags(record.IsTombstone),
                links
            );
            activity ??= origin.IsEmpty ? null : origin.ToCarrier(name);
            if (activity is null)
                return;
            origin.AddBaggageTo(activity);
            activity.SetTag(MessagingTags.Offset, record.Offset).Start();
        }
        catch (Exception)
        {
            // The record is processed all the same.
        }
    }

    /// <summary>Marks the current activity as failed.</summary>
    public void Fail(Exception failure)
    {
        error = failure.GetType().FullName;
        activity?.SetTag(MessagingTags.Error, error).SetStatus(ActivityStatusCode.Error, failure.Message);
    }

    /// <summary>Ends the activity of the last record.</summary>
    public void End()
    {
        if (start < 0)
            return;
        (long began, Activity? ended) = (start, activity);
        (start, activity) = (-1, null);
        try
        {
            // Ends the activity also if a listener of the metric throws.
            using (ended)
            {
                if (Processing.Enabled)
                    Processing.Record(time.GetElapsedTime(began).TotalSeconds, Tags(partition, Process));
            }
        }
        catch (Exception)
        {
            // The other listeners may not have been called, and the activity would stay the parent of the caller's further work.
            if (ended is not null && Activity.Current == ended)
                Activity.Current = caller;
        }
    }

    // The activity of several records is linked to their producers.
    private void BeginBatch(TracedRecord[] records)
    {
        partition = records[0].Partition;
        hasSeveralPartitions = !records.All(record => record.Partition == partition);
        hasSeveralTopics = !records.All(record => record.Partition.Topic == partition.Topic);
        (start, caller) = (time.GetTimestamp(), Activity.Current);
        try
        {
            activity = ClientTelemetry.Source.StartActivity(
                ActivityKind.Consumer,
                default,
                SpanTags(isTombstone: false),
                [.. TraceContext.LinksOf(records)],
                name: hasSeveralTopics ? Process : $"{Process} {partition.Topic}"
            );
            activity?.SetTag(MessagingTags.BatchCount, records.Length);
        }
        catch (Exception)
        {
            // The records have no activity.
        }
    }

    private TagList SpanTags(bool isTombstone) => cluster.Tags.ForSpan(Tags(partition, Process), isTombstone);

    private TagList Tags(TopicPartition of, string operation)
    {
        TagList tags = cluster.Tags.Of(operation, operation == Poll ? "receive" : operation, hasSeveralTopics ? null : of.Topic);
        if (!hasSeveralPartitions)
            tags.Add(MessagingTags.Partition, of.Partition.ToString(CultureInfo.InvariantCulture));
        if (error is not null)
            tags.Add(MessagingTags.Error, error);
        if (group is not null)
            tags.Add(MessagingTags.Group, group);
        return tags;
    }
}
