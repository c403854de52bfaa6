using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>Records the metrics and activities of producers, if there is a listener.</summary>
internal static class ProducerTelemetry
{
    private const string Send = "send";

    private static readonly Counter<long> Sent = ClientTelemetry.Meter.CreateCounter<long>(
        "messaging.client.sent.messages",
        "{message}",
        "Number of messages that the producer tried to send, delivered or not."
    );

    /// <summary>Gets whether there is a listener for the metrics.</summary>
    public static bool IsMeasured => Sent.Enabled || ClientTelemetry.OperationDuration.Enabled;

    /// <summary>
    /// Starts the activity of a record as a child of the caller's activity. Without one, a record that is passed on continues the trace in
    /// its headers.
    /// </summary>
    /// <param name="record">The record, which gets a copy of its headers with the trace context.</param>
    /// <param name="addsHeaders">Whether to add the trace context.</param>
    /// <param name="client">The attributes of the client.</param>
    /// <returns>The activity; null if no listener wants it. The headers have the context of the caller then.</returns>
    public static Activity? Start(ref ProducerRecord record, bool addsHeaders, ClientTags client)
    {
        Activity? caller = Activity.Current;
        TraceContext passed = caller is null && addsHeaders ? TraceContext.Read(record.Headers.Span) : default;
        Activity? activity = null;
        try
        {
            if (ClientTelemetry.Source.HasListeners())
                activity = ClientTelemetry.Source.StartActivity(
                    $"{Send} {record.Topic}",
                    ActivityKind.Producer,
                    passed.Parent,
                    client.ForSpan(client.Of(Send, Send, record.Topic), isTombstone: !record.Value.HasValue)
                );
        }
        catch (Exception)
        {
            // A listener of the application has thrown. The record is sent without an activity.
        }

        // The record is sent after the call has returned. Activities that the caller starts in the meantime are not children of this one.
        Activity.Current = caller;
        if (activity is not null)
            passed.AddBaggageTo(activity);
        if (addsHeaders && (activity ?? caller) is { IdFormat: ActivityIdFormat.W3C } sender)
            record = record with { Headers = TraceContext.Replace(record.Headers.Span, sender) };
        return activity;
    }

    /// <summary>Ends the activity of a record.</summary>
    public static void Stop(Activity activity, TopicPartition? partition, long offset, Exception? failure)
    {
        if (partition is { } known)
            activity.SetTag(MessagingTags.Partition, known.Partition.ToString(CultureInfo.InvariantCulture));
        if (offset >= 0)
            activity.SetTag(MessagingTags.Offset, offset);
        if (failure is not null)
            activity.SetTag(MessagingTags.Error, MessagingTags.TypeOf(failure)).SetStatus(ActivityStatusCode.Error, failure.Message);
        // Activity.Stop changes Activity.Current, which must not affect this thread: the activity was started elsewhere.
        Activity? current = Activity.Current;
        try
        {
            activity.Stop();
        }
        catch (Exception)
        {
            // A listener of the application has thrown. Deliveries do not depend on it.
        }

        Activity.Current = current;
    }

    /// <summary>Records the delivery or failure of a batch.</summary>
    public static void Record(ClientTags client, ProducerBatch batch, int records, TimeSpan took, long baseOffset, KafkaException? failure)
    {
        TagList tags = client.Of(Send, Send, batch.Partition.Topic);
        tags.Add(MessagingTags.Partition, batch.Partition.Partition.ToString(CultureInfo.InvariantCulture));
        if (failure is not null)
            tags.Add(MessagingTags.Error, MessagingTags.TypeOf(failure));
        Sent.Add(records, tags);
        ClientTelemetry.OperationDuration.Record(took.TotalSeconds, tags);
        foreach ((int index, Activity activity) in batch.Activities ?? [])
            Stop(activity, batch.Partition, baseOffset < 0 ? -1 : baseOffset + index - batch.First, failure);
    }

    /// <summary>Counts a record that has failed before it was in the buffer.</summary>
    public static void CountUnsent(ClientTags client, string? topic, Exception failure)
    {
        try
        {
            TagList tags = client.Of(Send, Send, topic);
            tags.Add(MessagingTags.Error, MessagingTags.TypeOf(failure));
            Sent.Add(1, tags);
        }
        catch (Exception)
        {
            // A listener of the application has thrown. The caller gets the failure of its record.
        }
    }
}
