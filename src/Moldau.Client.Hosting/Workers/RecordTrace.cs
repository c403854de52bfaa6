using System.Diagnostics;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Keeps all attempts for a record, its copies in retry topics and its dead letter in one trace: that in its W3C headers, or otherwise that of
/// its first attempt.
/// </summary>
internal static class RecordTrace
{
    private const string Parent = "traceparent",
        State = "tracestate";

    private static readonly DistributedContextPropagator Propagator = DistributedContextPropagator.CreateW3CPropagator();

    /// <summary>Returns whether a header is part of the trace context.</summary>
    public static bool IsContext(in RecordHeader header) =>
        Ascii.EqualsIgnoreCase(header.Key.Span, Parent)
        || Ascii.EqualsIgnoreCase(header.Key.Span, State)
        || Ascii.EqualsIgnoreCase(header.Key.Span, "baggage");

    /// <summary>
    /// Makes the context and baggage of a record current, also if no listener has sampled its activity. Returns what ends that; null if
    /// nothing has to be ended.
    /// </summary>
    public static IDisposable? Continue(WorkItem<ConsumedRecord> item)
    {
        if (ContextOf(item) is not { } context)
            return null;
        Activity? started = null;
        if (Activity.Current is not { } current)
        {
            current = started = new Activity($"process {item.Partition.Name.Topic}");
            if (ParentIn(context) is var parent && parent != default)
                started.SetParentId(parent.TraceId, parent.SpanId, parent.TraceFlags).TraceStateString = parent.TraceState;
            started.Start();
        }

        foreach ((string key, string? value) in Propagator.ExtractBaggage(context, ReadField) ?? [])
            current.SetBaggage(key, value);
        return started;
    }

    /// <summary>Notes the current activity as the trace of a failed record, unless it has one.</summary>
    public static void Remember(WorkItem<ConsumedRecord> item)
    {
        if (ParentIn(ContextOf(item)) == default && Activity.Current is { IdFormat: ActivityIdFormat.W3C } attempt)
            item.TraceParent = attempt.Id;
    }

    /// <summary>Returns a record with the place of another one and a trace context, from which an activity can begin.</summary>
    public static ConsumedRecord WithParent(in ConsumedRecord record, string parent) =>
        new(record.Partition, record.Offset, default, default, [new RecordHeader(Parent, Encoding.UTF8.GetBytes(parent))]);

    /// <summary>Starts the activity in which a failed record is written to another topic; null without a listener.</summary>
    public static Activity? StartSettling(WorkItem<ConsumedRecord> item) =>
        ClientTelemetry.Source.StartActivity($"settle {item.Partition.Name.Topic}", ActivityKind.Internal, ParentIn(ContextOf(item)));

    /// <summary>Returns the trace context for a copy of a record, with each header once.</summary>
    /// <param name="item">The record.</param>
    /// <param name="mayAdd">Whether a record without a context of its own gets that of its first attempt.</param>
    public static IEnumerable<RecordHeader> HeadersOf(WorkItem<ConsumedRecord> item, bool mayAdd) =>
        (ContextOf(item.Record, mayAdd ? item.TraceParent : null) ?? []).Select(static each => new RecordHeader(
            each.Key,
            Encoding.UTF8.GetBytes(each.Value)
        ));

    private static Dictionary<string, string>? ContextOf(WorkItem<ConsumedRecord> item) => ContextOf(item.Record, item.TraceParent);

    // Of several headers with one name the last one counts, as in Kafka's clients.
    private static Dictionary<string, string>? ContextOf(in ConsumedRecord record, string? parent)
    {
        Dictionary<string, string>? context = null;
        foreach (RecordHeader header in record.Headers)
        {
            if (IsContext(header))
                (context ??= [])[header.KeyText.ToLowerInvariant()] = Encoding.UTF8.GetString(header.Value.Span);
        }

        if (parent is not null)
            (context ??= [])[Parent] = parent;
        return context;
    }

    private static ActivityContext ParentIn(Dictionary<string, string>? context) =>
        ActivityContext.TryParse(
            context?.GetValueOrDefault(Parent),
            context?.GetValueOrDefault(State),
            isRemote: true,
            out ActivityContext parent
        )
            ? parent
            : default;

    private static void ReadField(object? carrier, string name, out string? value, out IEnumerable<string>? values) =>
        (value, values) = (((Dictionary<string, string>)carrier!).GetValueOrDefault(name), null);
}
