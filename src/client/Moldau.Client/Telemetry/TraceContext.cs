using System.Diagnostics;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Telemetry;

/// <summary>Represents the trace context and the baggage in the headers of a record, as W3C defines them.</summary>
/// <param name="Parent">The activity that has sent the record; default if the record names none.</param>
/// <param name="Baggage">The text of the baggage; null if there is none.</param>
internal readonly record struct TraceContext(ActivityContext Parent, string? Baggage)
{
    // W3C lets receivers drop longer baggage.
    private const int HeaderBytesMax = 8192;

    private static readonly DistributedContextPropagator Propagator = DistributedContextPropagator.CreateW3CPropagator();

    private enum Field
    {
        None,
        Parent,
        State,
        Baggage,
    }

    /// <summary>Gets whether there is nothing to pass on.</summary>
    public bool IsEmpty => Parent == default && Baggage is null;

    /// <summary>Returns whether a record has a header of the context, without parsing it.</summary>
    public static bool IsIn(RecordHeaders headers)
    {
        foreach (RecordHeader header in headers)
        {
            if (FieldOf(header) != Field.None)
                return true;
        }

        return false;
    }

    /// <summary>Returns whether a header is part of the context.</summary>
    public static bool IsPart(RecordHeader header) => FieldOf(header) != Field.None;

    /// <summary>Reads the context of a record. Of repeated headers, the last one counts.</summary>
    public static TraceContext Read(RecordHeaders headers) => IsIn(headers) ? Read(headers.ToArray()) : default;

    /// <inheritdoc cref="Read(RecordHeaders)"/>
    public static TraceContext Read(ReadOnlySpan<RecordHeader> headers)
    {
        bool isValid = ActivityContext.TryParse(
            TextOf(headers, Field.Parent),
            TextOf(headers, Field.State),
            isRemote: true,
            out ActivityContext parent
        );
        return new TraceContext(isValid ? parent : default, TextOf(headers, Field.Baggage));
    }

    /// <summary>Returns links to the activities that have sent records.</summary>
    public static IEnumerable<ActivityLink> LinksOf(IEnumerable<TracedRecord> records) =>
        records
            .Select(static record => Read(record.Headers).Parent)
            .Where(static origin => origin != default)
            .Select(static origin => new ActivityLink(origin));

    /// <summary>Returns a copy of headers in which the context of an activity replaces any other.</summary>
    public static RecordHeader[] Replace(ReadOnlySpan<RecordHeader> headers, Activity activity)
    {
        List<RecordHeader> result = new(headers.Length + 1);
        foreach (RecordHeader header in headers)
        {
            if (FieldOf(header) == Field.None)
                result.Add(header);
        }

        Propagator.Inject(activity, result, static (carrier, name, value) =>
            ((List<RecordHeader>)carrier!).Add(new RecordHeader(name, Encoding.UTF8.GetBytes(value)))
        );
        return [.. result];
    }

    /// <summary>Returns an activity that only carries the context to what the application sends next. It is not one of the client's source.</summary>
    public Activity ToCarrier(string name)
    {
        var carrier = new Activity(name);
        if (Parent == default)
            return carrier;
        carrier.TraceStateString = Parent.TraceState;
        return carrier.SetParentId(Parent.TraceId, Parent.SpanId, Parent.TraceFlags);
    }

    /// <summary>Adds the baggage to an activity.</summary>
    public void AddBaggageTo(Activity activity)
    {
        if (Baggage is null)
            return;
        foreach ((string key, string? value) in Propagator.ExtractBaggage(Baggage, GetBaggage) ?? [])
            activity.AddBaggage(key, value);

        static void GetBaggage(object? text, string name, out string? value, out IEnumerable<string>? values) =>
            (value, values) = (name == "baggage" ? (string?)text : null, null);
    }

    private static string? TextOf(ReadOnlySpan<RecordHeader> headers, Field field)
    {
        for (int i = headers.Length - 1; i >= 0; i--)
        {
            if (FieldOf(headers[i]) == field)
                return headers[i].Value.Length is > 0 and <= HeaderBytesMax ? Encoding.UTF8.GetString(headers[i].Value.Span) : null;
        }

        return null;
    }

    private static Field FieldOf(in RecordHeader header) =>
        Ascii.EqualsIgnoreCase(header.Key.Span, "traceparent"u8) ? Field.Parent
        : Ascii.EqualsIgnoreCase(header.Key.Span, "tracestate"u8) ? Field.State
        : Ascii.EqualsIgnoreCase(header.Key.Span, "baggage"u8) ? Field.Baggage
        : Field.None;
}
