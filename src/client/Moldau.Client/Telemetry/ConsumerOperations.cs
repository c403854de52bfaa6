using System.Diagnostics;
using System.Globalization;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Records the spans and durations of a consumer's polls, commits and acknowledgements, if there is a listener. A span is created after its
/// operation, when its topic and links are known, so it never becomes the parent of other work. Ignores the exceptions of listeners.
/// Thread-safe.
/// </summary>
internal sealed class ConsumerOperations(Cluster cluster, string? group)
{
    private readonly TimeProvider time = cluster.Scheduler.Time;

    /// <summary>Gets whether there is a listener.</summary>
    public static bool IsListening => ClientTelemetry.OperationDuration.Enabled || ClientTelemetry.Source.HasListeners();

    /// <summary>Returns the timestamp for the beginning of an operation.</summary>
    public long Begin() => time.GetTimestamp();

    /// <summary>Records a poll, unless it was empty: an idle consumer polls for ever.</summary>
    public void Polled<T>(long began, IReadOnlyList<T> records, Func<T, TracedRecord> traced)
    {
        if (records.Count == 0 || !IsListening)
            return;
        Record(
            new Operation("poll", "receive", records.Select(traced).Select(static record => record.Partition))
            {
                Records = records.Count,
                Links = TraceContext.LinksOf(records.Select(traced)),
            },
            began
        );
    }

    /// <summary>Records a poll that has thrown.</summary>
    public void PollFailed(long began, Exception failure)
    {
        if (IsListening)
            Record(new Operation("poll", "receive", []) { Error = MessagingTags.TypeOf(failure), Reason = failure.Message }, began);
    }

    /// <summary>Records a commit of offsets.</summary>
    public void Committed(long began, IEnumerable<TopicPartition> partitions, Exception? failure)
    {
        string? error = failure is null ? null : MessagingTags.TypeOf(failure);
        if (IsListening)
            Record(new Operation("commit", "settle", partitions) { Error = error, Reason = failure?.Message }, began);
    }

    /// <summary>Records a request of a share consumer with acknowledgements.</summary>
    public void Acknowledged(long began, IEnumerable<TopicPartition> partitions, int records, ErrorCode error) =>
        Record(
            new Operation("ack", "settle", partitions) { Records = records, Error = error == ErrorCode.None ? null : error.KafkaName() },
            began
        );

    private void Record(Operation operation, long began)
    {
        TimeSpan took = time.GetElapsedTime(began);
        TopicPartition[] partitions = [.. operation.Partitions.Distinct()];
        string? topic = partitions.Select(static each => each.Topic).Distinct().ToArray() is [var only] ? only : null;
        TagList tags = cluster.Tags.Of(operation.Name, operation.Type, topic);
        if (partitions is [var partition])
            tags.Add(MessagingTags.Partition, partition.Partition.ToString(CultureInfo.InvariantCulture));
        if (operation.Error is not null)
            tags.Add(MessagingTags.Error, operation.Error);
        if (group is not null)
            tags.Add(MessagingTags.Group, group);
        Activity? caller = Activity.Current;
        try
        {
            if (ClientTelemetry.Source.HasListeners())
                Trace(operation, topic is null ? operation.Name : $"{operation.Name} {topic}", tags, took);
            ClientTelemetry.OperationDuration.Record(took.TotalSeconds, tags);
        }
        catch (Exception)
        {
            // A listener of the application has thrown. The result of the operation does not depend on it.
        }

        Activity.Current = caller;
    }

    private void Trace(Operation operation, string name, TagList tags, TimeSpan took)
    {
        DateTimeOffset now = time.GetUtcNow();
        using Activity? span = ClientTelemetry.Source.StartActivity(
            name,
            ActivityKind.Client,
            parentContext: default,
            cluster.Tags.ForSpan(tags, isTombstone: false),
            operation.Links,
            startTime: now - took
        );
        span?.SetTag(MessagingTags.BatchCount, operation.Records).SetEndTime(now.UtcDateTime);
        if (operation.Error is not null)
            span?.SetStatus(ActivityStatusCode.Error, operation.Reason);
    }

    private sealed record Operation(string Name, string Type, IEnumerable<TopicPartition> Partitions)
    {
        public int? Records { get; init; }

        public IEnumerable<ActivityLink>? Links { get; init; }

        public string? Error { get; init; }

        public string? Reason { get; init; }
    }
}
